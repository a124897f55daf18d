/*
 * dns_fuzz.c - DNS in both directions. As a task's query: an answer must belong
 * to the query, be readable for a stub resolver and not exceed the client's
 * limit; only well-formed queries may be forwarded. As a server's answer: it is
 * passed on only if it belongs to the query.
 *
 * The first byte selects the direction, the second the task and the buffer
 * size.
 */
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/overlay/names.h"
#include "net/socket/dns.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define NET "n"
#define TASKS 60 /* their addresses exceed 512 bytes */

static const char *const askers[] = { "out", "in", "own", "local", "none" };

static struct net_network network = { .name = "net" };
static const char *aliases[] = { "b", "a.b" };
static struct net_service services[] = {
	{ .name = "web", .vip = "10.0.0.2", .aliases = { aliases, 2 } },
	{ .name = "db", .aliases = { aliases, 1 } },
};
static struct net_task tasks[TASKS];
static char texts[TASKS][24];

static struct names *
make(void)
{
	static struct net_item items[3 + TASKS] = {
		{ OBJECT_NETWORK, NET, NET, .network = &network },
		{ OBJECT_SERVICE, NET, "0", .service = &services[0] },
		{ OBJECT_SERVICE, NET, "1", .service = &services[1] },
	};
	static const char *nets[] = { NET }, *servers[] = { "9.9.9.9" };
	const struct net_item *all[3 + TASKS];
	struct names_task t[4] = { 0 };

	for (int i = 0; i < TASKS; i++) {
		snprintf(texts[i], sizeof(texts[i]), "10.0.1.%d", i);
		tasks[i] = (struct net_task){ .service_id = "1",
					      .addr = texts[i],
					      .state = 1 + i % 8 / 3 % 3,
					      .name = texts[i] };
		items[3 + i] = (struct net_item){ OBJECT_TASK, NET, texts[i],
						  .task = &tasks[i] };
	}
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		all[i] = &items[i];
	for (size_t i = 0; i < ARRAY_LEN(t); i++) {
		t[i].task_id = askers[i];
		t[i].networks = (struct strings){ nets, 1 };
		t[i].forward = i != 1;
	}
	t[2].nameservers = (struct strings){ servers, 1 };
	return names_new(all, ARRAY_LEN(all), NULL, t, ARRAY_LEN(t));
}

static bool
is_up(const struct ip *ip)
{
	uint32_t v4 = ip_v4(ip);

	return v4 == 0x0a000002 || (v4 >> 8 == 0x0a0001 && (v4 & 255) < TASKS &&
				    tasks[v4 & 255].state == NET_TASK_UP);
}

/* Checks the answer like a stub resolver, which compares the question and
 * ignores the ID. */
static void
read_back(const uint8_t *p, size_t len, const uint8_t *query, size_t end)
{
	struct ip ips[DNS_ADDRESSES_MAX];
	size_t count = 0;
	int r = dns_answer(p, len, query, end, ips, &count);

	check(r != -EINVAL && r != -ENOENT);
	for (size_t i = 0; i < count; i++)
		check(is_up(&ips[i]));
}

static void
ask(const struct names *n, const uint8_t *query, size_t len, uint8_t choice)
{
	static uint8_t room[DNS_TCP_MAX + 1];
	bool tcp = (choice & 8) != 0;
	uint64_t rand_state = choice;
	struct names_reply r = { .p = room, .size = DNS_UDP_MIN };
	struct dns_question q;
	bool is_query = dns_question_read(query, len, &q);
	enum names_answer a;

	r.size = choice & 16 ? DNS_UDP_MIN : tcp ? DNS_TCP_MAX : DNS_UDP_MAX;
	room[r.size] = 0xaa;
	a = names_ask(n, askers[choice % ARRAY_LEN(askers)], query, len, tcp,
		      &rand_state, &r);
	check(room[r.size] == 0xaa);
	check(is_query == (a != NAMES_DROP));
	if (a == NAMES_FORWARD)
		check(q.rcode == DNS_NOERROR);
	if (a != NAMES_ANSWER)
		return;
	check(r.len >= DNS_HEADER && r.len <= r.size);
	check(tcp || r.len <= q.udp_size);
	check(memcmp(room, query, 2) == 0);
	if (q.rcode == DNS_NOERROR)
		read_back(room, r.len, query, q.end);
}

/* Like forward.c; the first checks are bypassed in some cases. */
static void
relay(const uint8_t *p, size_t len, uint8_t choice)
{
	static const uint8_t query[] = "\x12\x34\1\0\0\1\0\0\0\0\0\1"
				       "\3wEb\3nEt\0\0\1\0\1"
				       "\0\0\x29\4\xd0\0\0\0\0\0";
	const uint16_t id = 0x3030;
	struct dns_question q;
	enum dns_reply reply;
	uint8_t *copy = mem_dup(p, len);
	size_t fit;

	check(dns_question_read(query, sizeof(query), &q));
	check(q.rcode == DNS_NOERROR && q.udp_size == 1232);
	if ((choice & 1) && len >= q.end) {
		memcpy(copy, query, q.end);
		copy[0] = copy[1] = 0x30;
		copy[2] = p[2] | 0x80;
		copy[3] = p[3];
	}
	reply = dns_reply_read(copy, len, query, &q, id);
	if (reply != DNS_REPLY_STRANGE) {
		fit = dns_reply_fit(copy, len, query, &q,
				    choice & 2 ? DNS_TCP_MAX : q.udp_size);
		check(fit <= len && ((choice & 2) || fit <= q.udp_size));
		check(memcmp(copy, query, 2) == 0 && (copy[2] & 0x80));
		check(memcmp(copy + DNS_HEADER, query + DNS_HEADER,
			     q.end - DNS_HEADER) == 0);
		check(fit == len || (copy[2] & 2));
	}
	mem_free(copy);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static struct names *names;
	uint8_t *p;

	if (size < 2)
		return 0;
	if (names == NULL)
		names = make();
	/* A separate allocation, so that the sanitizer finds reads behind
	 * it. */
	p = mem_dup(data + 2, size - 2);
	if (data[0] & 1)
		ask(names, p, size - 2, data[1]);
	else
		relay(p, size - 2, data[1]);
	mem_free(p);
	return 0;
}
