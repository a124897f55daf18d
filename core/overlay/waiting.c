/* waiting.c - see waiting.h. The headers are those of RFC 791 and RFC 9293. */
#include "core/overlay/waiting.h"

#include <string.h>

#include "core/base/mem.h"

#define HEADER_MIN 20 /* of IPv4, and of TCP */
#define IP_LEN 2
#define IP_FRAGMENT 6
#define IP_FRAGMENT_BITS 0x3fff /* "more fragments", and the offset */
#define IP_TTL 8
#define IP_PROTOCOL 9
#define IP_SUM 10
#define IP_FROM 12
#define IP_TO 16
#define IP_TCP 6
#define TCP_TO 2
#define TCP_NUMBER 4
#define TCP_ACKED 8
#define TCP_OFFSET 12
#define TCP_FLAGS 13
#define TCP_SUM 16
#define FLAG_FIN 0x01
#define FLAG_SYN 0x02
#define FLAG_RST 0x04
#define FLAG_ACK 0x10

struct endpoint {
	uint32_t address, port;
};

struct segment {
	struct endpoint from, to;
	uint32_t number, flags;
};

struct waiter {
	struct segment syn;
	struct waiting_packet packet;
	uint64_t since_ms, due_ms;
};

/* ---- packets ------------------------------------------------------------- */

static uint32_t
get(const uint8_t *p, size_t len)
{
	uint32_t v = 0;

	for (size_t i = 0; i < len; i++)
		v = v << 8 | p[i];
	return v;
}

static void
put(uint8_t *p, size_t len, uint32_t v)
{
	for (size_t i = len; i > 0; i--, v >>= 8)
		p[i - 1] = (uint8_t)v;
}

static size_t
ip_header_len(const struct waiting_packet *x)
{
	return (size_t)(x->p[0] & 15) * 4;
}

/* Returns false unless x has the headers of a TCP segment. */
static bool
read_segment(const struct waiting_packet *x, struct segment *ret)
{
	const uint8_t *tcp = x->p + ip_header_len(x);

	if (x->len > sizeof(x->p) || x->p[0] >> 4 != 4 ||
	    ip_header_len(x) < HEADER_MIN ||
	    ip_header_len(x) + HEADER_MIN > x->len ||
	    x->p[IP_PROTOCOL] != IP_TCP ||
	    (get(x->p + IP_FRAGMENT, 2) & IP_FRAGMENT_BITS) != 0)
		return false;
	*ret = (struct segment){
		.from = { get(x->p + IP_FROM, 4), get(tcp, 2) },
		.to = { get(x->p + IP_TO, 4), get(tcp + TCP_TO, 2) },
		.number = get(tcp + TCP_NUMBER, 4),
		.flags = tcp[TCP_FLAGS] &
			 (FLAG_FIN | FLAG_SYN | FLAG_RST | FLAG_ACK),
	};
	return true;
}

/* RFC 1071. */
static uint32_t
add_words(uint32_t sum, const uint8_t *p, size_t len)
{
	for (size_t i = 0; i < len; i++)
		sum += i % 2 == 0 ? (uint32_t)p[i] << 8 : p[i];
	while (sum > UINT16_MAX)
		sum = (sum & UINT16_MAX) + (sum >> 16);
	return sum;
}

/* A packet from a veth device has no complete TCP checksum yet. */
static void
set_checksums(struct waiting_packet *x)
{
	const size_t head = ip_header_len(x), len = x->len - head;
	const uint32_t pseudo =
		add_words(IP_TCP + (uint32_t)len, x->p + IP_FROM, 8);
	uint8_t *tcp = x->p + head;

	put(x->p + IP_SUM, 2, 0);
	put(x->p + IP_SUM, 2, ~add_words(0, x->p, head));
	put(tcp + TCP_SUM, 2, 0);
	put(tcp + TCP_SUM, 2, ~add_words(pseudo, tcp, len));
}

static struct waiting_packet
packet_of(struct endpoint from, struct endpoint to, uint32_t acked,
	  uint8_t flags)
{
	struct waiting_packet x = { .p = { 0x45 }, .len = 2 * HEADER_MIN };
	uint8_t *tcp = x.p + HEADER_MIN;

	put(x.p + IP_LEN, 2, (uint32_t)x.len);
	x.p[IP_TTL] = 64;
	x.p[IP_PROTOCOL] = IP_TCP;
	put(x.p + IP_FROM, 4, from.address);
	put(x.p + IP_TO, 4, to.address);
	put(tcp, 2, from.port);
	put(tcp + TCP_TO, 2, to.port);
	put(tcp + TCP_ACKED, 4, acked);
	tcp[TCP_OFFSET] = HEADER_MIN / 4 << 4;
	tcp[TCP_FLAGS] = flags;
	set_checksums(&x);
	return x;
}

static struct waiting_packet
refusal_of(const struct waiter *w)
{
	struct waiting_packet x = packet_of(
		w->syn.to, w->syn.from, w->syn.number + 1, FLAG_RST | FLAG_ACK);

	memcpy(x.client_mac, w->packet.client_mac, sizeof(x.client_mac));
	return x;
}

struct waiting_packet
waiting_syn_ack(uint32_t from, uint16_t from_port, uint32_t to,
		uint16_t to_port)
{
	return packet_of((struct endpoint){ from, from_port },
			 (struct endpoint){ to, to_port }, 0,
			 FLAG_SYN | FLAG_ACK);
}

/* ---- connections --------------------------------------------------------- */

static bool
is_held(const struct waiting *w, struct endpoint service)
{
	for (size_t i = 0; i < w->holds.count; i++) {
		const struct fact_key *k = &w->holds.v[i].key;

		if (ip_v4(&k->ip) == service.address &&
		    (k->port == 0 || k->port == service.port))
			return true;
	}
	return false;
}

static bool
is_same(struct endpoint a, struct endpoint b)
{
	return a.address == b.address && a.port == b.port;
}

static struct waiter *
find(const struct waiting *w, struct endpoint client, struct endpoint service)
{
	for (size_t i = 0; i < w->count; i++)
		if (is_same(w->v[i].syn.from, client) &&
		    is_same(w->v[i].syn.to, service))
			return &w->v[i];
	return NULL;
}

/* A retransmission keeps its time; a new connection from the port does not. */
static void
keep(struct waiting *w, const struct segment *s,
     const struct waiting_packet *packet, uint64_t now_ms)
{
	struct waiter *x = find(w, s->from, s->to);
	const size_t len = get(packet->p + IP_LEN, 2);

	if (len > packet->len || len < ip_header_len(packet) + HEADER_MIN ||
	    (x != NULL ? x->syn.number == s->number : w->count == WAITING_MAX))
		return;
	if (x == NULL) {
		w->v = mem_grow(w->v, w->count, &w->cap, sizeof(*w->v));
		x = &w->v[w->count++];
	}
	*x = (struct waiter){ *s, *packet, now_ms, now_ms + WAITING_REPLAY_MS };
	x->packet.len = len; /* without the padding of its frame */
	set_checksums(&x->packet);
}

void
waiting_see(struct waiting *w, const struct waiting_packet *packet,
	    uint64_t now_ms)
{
	struct segment s;
	struct waiter *x;

	if (!read_segment(packet, &s))
		return;
	if (s.flags == FLAG_SYN && is_held(w, s.to))
		keep(w, &s, packet, now_ms);
	if (s.flags != (FLAG_SYN | FLAG_ACK))
		return;
	x = find(w, s.to, s.from);
	if (x != NULL)
		*x = w->v[--w->count];
}

/* Returns whether x still waits. */
static bool
step_one(const struct waiting *w, struct waiter *x, uint64_t now_ms,
	 waiting_send_fn *send, void *ctx)
{
	const bool continues = is_held(w, x->syn.to);

	if (continues && now_ms < x->due_ms)
		return true;
	if (now_ms - x->since_ms >= WAITING_LIMIT_MS) {
		const struct waiting_packet refusal = refusal_of(x);

		send(ctx, WAITING_TO_CLIENT, &refusal);
		return false;
	}
	send(ctx, WAITING_TO_BALANCER, &x->packet);
	x->due_ms = now_ms + WAITING_REPLAY_MS;
	return continues;
}

void
waiting_step(struct waiting *w, uint64_t now_ms, waiting_send_fn *send,
	     void *ctx)
{
	size_t kept = 0;

	for (size_t i = 0; i < w->count; i++)
		if (step_one(w, &w->v[i], now_ms, send, ctx))
			w->v[kept++] = w->v[i];
	w->count = kept;
}

uint64_t
waiting_deadline(const struct waiting *w)
{
	uint64_t at = UINT64_MAX;

	for (size_t i = 0; i < w->count; i++)
		at = min_u64(at, w->v[i].due_ms);
	return at;
}

void
waiting_fini(struct waiting *w)
{
	mem_free(w->holds.v);
	mem_free(w->v);
	*w = (struct waiting){ 0 };
}
