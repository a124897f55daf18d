/* waiting_test.c - SYNs are kept, replayed, and at last refused. */
#include "core/overlay/waiting.h"

#include "test/t.h"

#define SYN 0x02
#define SYN_ACK 0x12
#define FLAGS_AT 33

struct wire {
	struct waiting w;
	size_t replays, refusals;
	struct waiting_packet last;
};

static void
wire_fini(struct wire *x)
{
	waiting_fini(&x->w);
}

static void
sent(void *ctx, enum waiting_way way, const struct waiting_packet *p)
{
	struct wire *x = ctx;

	x->replays += way == WAITING_TO_BALANCER;
	x->refusals += way == WAITING_TO_CLIENT;
	x->last = *p;
}

static void
hold(struct wire *x, const char *address, uint16_t port)
{
	struct fact f;

	fact_init(&f, FACT_HOLD, 4097);
	OK(ip_parse(address, &f.key.ip));
	f.key.port = port;
	facts_add(&x->w.holds, &f);
}

/* From 10.0.1.5 to 10.0.1.100:80, with the sequence number 0x010203ff. */
static struct waiting_packet
syn_from(uint16_t port)
{
	struct waiting_packet x = {
		"\x45\0\0\x28\0\0\x40\0\x40\x06\0\0\x0a\0\x01\x05\x0a\0\x01\x64"
		"\0\0\0\x50\x01\x02\x03\xff\0\0\0\0\x50\x02\xff\xff\0\0\0\0",
		40, "\x02\x42\x0a\0\x01\x05"
	};

	x.p[20] = (uint8_t)(port >> 8);
	x.p[21] = (uint8_t)port;
	return x;
}

static struct waiting_packet
answer_to(struct waiting_packet syn, uint8_t flags)
{
	struct waiting_packet x = syn;

	memcpy(x.p + 12, syn.p + 16, 4);
	memcpy(x.p + 16, syn.p + 12, 4);
	memcpy(x.p + 20, syn.p + 22, 2);
	memcpy(x.p + 22, syn.p + 20, 2);
	x.p[FLAGS_AT] = flags;
	return x;
}

static void
see(struct wire *x, struct waiting_packet p, uint64_t now_ms)
{
	waiting_see(&x->w, &p, now_ms);
}

static size_t
replays_at(struct wire *x, uint64_t now_ms)
{
	x->replays = 0;
	waiting_step(&x->w, now_ms, sent, x);
	return x->replays;
}

/* A correct checksum makes the words a multiple of 65535 (RFC 1071). */
static bool
has_checksums(const struct waiting_packet *x)
{
	unsigned head = 0, tcp = 6 + 20;

	for (size_t i = 0; i < 40; i += 2) {
		head += i < 20 ? (unsigned)x->p[i] << 8 | x->p[i + 1] : 0;
		tcp += i >= 12 ? (unsigned)x->p[i] << 8 | x->p[i + 1] : 0;
	}
	return head % 65535 == 0 && tcp % 65535 == 0;
}

T(a_syn_is_replayed_until_it_is_accepted)
{
	owned(wire_fini) struct wire x = { 0 };

	hold(&x, "10.0.1.100", 0);
	see(&x, syn_from(1), 1000);
	see(&x, syn_from(2), 1000);
	see(&x, answer_to(syn_from(2), SYN_ACK), 1001);
	EQ(waiting_deadline(&x.w), 1000 + WAITING_REPLAY_MS);
	EQ(replays_at(&x, 1050), 0);
	EQ(replays_at(&x, 1100), 1);
	OK(x.last.p[21] == 1 && has_checksums(&x.last));
	see(&x, syn_from(1), 2000);
	EQ(replays_at(&x, 2000), 1);
	see(&x, answer_to(syn_from(1), SYN_ACK), 2001);
	EQ(waiting_deadline(&x.w), UINT64_MAX);
}

T(retransmissions_do_not_postpone_the_refusal)
{
	owned(wire_fini) struct wire x = { 0 };

	hold(&x, "10.0.1.100", 80);
	see(&x, syn_from(1), 0);
	see(&x, syn_from(1), 15000);
	EQ(replays_at(&x, WAITING_LIMIT_MS), 0);
	EQ(x.refusals, 1);
	OK(memcmp(x.last.p + 12,
		  "\x0a\0\x01\x64\x0a\0\x01\x05\0\x50\0\x01\0\0\0\0"
		  "\x01\x02\x04\0\x50\x14",
		  22) == 0);
	OK(has_checksums(&x.last) && x.last.client_mac[5] == 5);
	EQ(x.w.count, 0);
}

T(the_end_of_a_hold_replays_once_more)
{
	owned(wire_fini) struct wire x = { 0 };

	hold(&x, "10.0.1.100", 0);
	see(&x, syn_from(1), 0);
	x.w.holds.count = 0;
	EQ(replays_at(&x, 1), 1);
	EQ(x.w.count, 0);
}

T(only_whole_syns_to_held_services_are_kept)
{
	static const struct {
		const char *name;
		size_t at;
		uint8_t byte;
	} rows[] = {
		{ "IPv6", 0, 0x65 },	    { "short header", 0, 0x44 },
		{ "long header", 0, 0x4f }, { "cut off", 3, 200 },
		{ "too short", 3, 30 },	    { "fragment", 7, 1 },
		{ "UDP", 9, 17 },	    { "other address", 19, 101 },
		{ "other port", 23, 81 },   { "reset", FLAGS_AT, SYN | 4 },
	};
	owned(wire_fini) struct wire x = { 0 };

	hold(&x, "10.0.1.100", 80);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct waiting_packet p = syn_from(1);

		T_ROW(rows[i].name);
		p.p[rows[i].at] = rows[i].byte;
		see(&x, p, 0);
		EQ(x.w.count, 0);
	}
	for (uint16_t port = 1; port < 2 * WAITING_MAX; port++)
		see(&x, syn_from(port), 0);
	EQ(x.w.count, WAITING_MAX);
}
