/*
 * peers_test.c - links between two nodes: messages, connecting, and memory
 * use.
 */
#include "net/peers/peers.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/peers/peers_impl.h"
#include "test/unit/net/peers/pair.h"

T(both_ends_know_the_peers_identity)
{
	struct pair p;

	pair_open(&p);
	pair_link(&p);
	EQ(p.a.peer.trust, LINK_VERIFIED);
	EQ_STR(p.a.peer.node_id, id_b);
	EQ_STR(p.a.peer.role, "swarm-manager");
	EQ_STR(p.a.peer.cluster_id, cluster_id);
	EQ_STR(p.a.peer.ip, "127.0.0.1");
	EQ(p.a.link, 1);
	EQ(p.b.peer.trust, LINK_VERIFIED);
	EQ_STR(p.b.peer.node_id, id_a);
	EQ_STR(p.b.peer.role, "swarm-worker");
	EQ_STR(p.b.peer.ip, "127.0.0.1");
	OK((p.b.link & LINK_INBOUND) != 0);
	EQ(p.a.downs + p.b.downs, 0);
	pair_close(&p);
}

T(messages_of_any_length_arrive_unchanged)
{
	static const size_t lens[] = { 1,	2,	 4091,	 4092,
				       4096,	4097,	 65535,	 65536,
				       1000000, 8388607, 8388608 };
	struct pair p;

	pair_open(&p);
	pair_link(&p);
	p.b.echo = true;
	for (size_t i = 0; i < ARRAY_LEN(lens); i++) {
		uint8_t *m = mem_new(lens[i]);

		for (size_t k = 0; k < lens[i]; k++)
			m[k] = (uint8_t)(k * 31 + k / 256 + i);
		send_to(&p.a, 1, m, lens[i]);
		UNTIL(p.a.messages == (int)i + 1);
		EQ(p.a.got.len, lens[i]);
		OK(memcmp(p.a.got.p, m, lens[i]) == 0);
		mem_free(m);
	}
	EQ(p.a.downs + p.b.downs, 0);
	pair_close(&p);
}

T(ten_thousand_messages_each_way_keep_their_order)
{
	uint8_t m[300] = { 0 };
	struct pair p;

	pair_open(&p);
	pair_link(&p);
	p.a.numbered = p.b.numbered = true;
	for (uint32_t i = 0; i < 10000; i++) {
		memcpy(m, &i, sizeof(i));
		send_to(&p.a, p.a.link, m, 4 + i % 297);
		send_to(&p.b, p.b.link, m, 4 + i % 291);
		if (i % 1000 == 999)
			ev_run(loop, EVRUN_ONCE);
	}
	UNTIL(p.a.messages == 10000 && p.b.messages == 10000);
	OK(p.a.in_order && p.b.in_order);
	pair_close(&p);
}

T(messages_wait_until_the_link_is_up)
{
	struct pair p;

	pair_open(&p);
	dial(&p.a, 1, p.b.addr, NULL);
	send_to(&p.a, 1, "early", 5);
	UNTIL(p.b.messages == 1);
	EQ_STR(buf_cstr(&p.b.got), "early");
	pair_close(&p);
}

T(closing_sends_queued_messages_and_is_reported)
{
	size_t len = 4 << 20;
	uint8_t *m = mem_new(len);
	struct pair p;
	int from;

	pair_open(&p);
	pair_link(&p);
	from = ticks;
	send_to(&p.a, 1, m, len);
	send_to(&p.a, 1, "last", 4);
	order(&p.a, &(struct link_order){ .verb = LINK_CLOSE, .link = 1 });
	send_to(&p.a, 1, "late", 4);
	UNTIL(p.a.downs == 1 && p.b.downs == 1);
	OK(ticks - from < 45); /* it does not wait for the timeout */
	EQ(p.b.messages, 2);
	EQ_STR(buf_cstr(&p.b.got), "last");
	EQ_STR(p.b.err, "link from 127.0.0.1: the other end closed it");
	run_for(50);
	EQ(p.a.downs + p.b.downs, 2);
	mem_free(m);
	pair_close(&p);
}

T(a_link_may_be_closed_while_handling_its_message)
{
	struct pair p;

	pair_open(&p);
	pair_link(&p);
	p.b.close_after = 2;
	p.b.echo = true;
	for (int i = 0; i < 5; i++)
		send_to(&p.a, 1, "abcde", 5);
	UNTIL(p.a.downs == 1 && p.b.downs == 1);
	EQ(p.b.messages, 2);
	EQ(p.a.messages, 2);
	pair_close(&p);
}

T(closing_does_not_wait_for_a_peer_that_does_not_read)
{
	struct pair p;
	uint64_t from;
	uint8_t *m = mem_new(LINK_MESSAGE_MAX);

	pair_open(&p);
	pair_link(&p);
	/* Stop b's watcher, which simulates a stopped process. */
	ev_io_stop(loop,
		   &container_of(p.b.peers->links.next, struct link, node)->io);
	for (int i = 0; i < 2; i++)
		send_to(&p.a, 1, m, LINK_MESSAGE_MAX);
	order(&p.a, &(struct link_order){ .verb = LINK_CLOSE, .link = 1 });
	from = now_ms();
	UNTIL(p.a.downs == 1);
	OK(now_ms() - from >= 500);
	IN_TIME(now_ms() - from < 4900);
	mem_free(m);
	pair_close(&p);
}

T(closing_does_not_wait_for_a_slow_peer)
{
	struct pair p;
	uint64_t from;
	uint8_t *m = mem_new(LINK_MESSAGE_MAX);
	struct link *l;

	pair_open(&p);
	pair_link(&p);
	l = container_of(p.b.peers->links.next, struct link, node);
	ev_io_stop(loop, &l->io);
	for (int i = 0; i < 2; i++)
		send_to(&p.a, 1, m, LINK_MESSAGE_MAX);
	order(&p.a, &(struct link_order){ .verb = LINK_CLOSE, .link = 1 });
	from = now_ms();
	while (p.a.downs == 0 && now_ms() - from < 20000) {
		(void)!recv(l->fd, m, 65536, MSG_DONTWAIT);
		run_for(100);
	}
	EQ(p.a.downs, 1);
	/* Longer than for a peer that accepts no data. */
	OK(now_ms() - from >= 2000);
	mem_free(m);
	pair_close(&p);
}

T(a_link_with_too_much_queued_data_fails)
{
	struct pair p;
	uint8_t *m = mem_new(LINK_MESSAGE_MAX);

	pair_open(&p);
	pair_link(&p);
	for (int i = 0; i < 8; i++)
		send_to(&p.a, 1, m, LINK_MESSAGE_MAX);
	EQ(p.a.downs, 0);
	UNTIL(p.a.downs == 1);
	OK(strstr(p.a.err, "more than 64 MiB are waiting") != NULL);
	UNTIL(p.b.downs == 1);
	EQ(p.b.messages, 0);
	mem_free(m);
	pair_close(&p);
}

T(a_large_message_does_not_hold_up_other_links)
{
	uint8_t *m = mem_new(LINK_MESSAGE_MAX);
	uint64_t first;
	struct pair p;

	pair_open(&p);
	pair_link(&p);
	first = p.b.link;
	pair_link(&p);
	for (int i = 0; i < 4; i++)
		send_to(&p.b, first, m, LINK_MESSAGE_MAX);
	send_to(&p.b, p.b.link, "small", 5);
	UNTIL(p.a.messages >= 1);
	EQ(p.a.bytes, 5);
	UNTIL(p.a.messages == 5);
	mem_free(m);
	pair_close(&p);
}

T(a_link_uses_a_limited_share_of_a_turn)
{
	uint8_t *m = mem_new(LINK_MESSAGE_MAX);
	int room = 4 << 20;
	struct pair p;
	struct link *l;

	pair_open(&p);
	pair_link(&p);
	l = container_of(p.a.peers->links.next, struct link, node);
	/* Larger than a link's share of a turn. Without root, the buffer is
	 * smaller. */
	(void)setsockopt(l->fd, SOL_SOCKET, SO_SNDBUFFORCE, &room,
			 sizeof(room));
	send_to(&p.a, 1, m, LINK_MESSAGE_MAX);
	ev_run(loop, EVRUN_NOWAIT);
	OK(l->first->sent > 0);
	/* Written at the end of the turn, and again as the socket accepts
	 * more. */
	OK(l->first->sent <= 2 * (TURN_BYTES_MAX + STAGE_LEN));
	UNTIL(p.b.messages == 1);
	mem_free(m);
	pair_close(&p);
}

/* ---- connecting ------------------------------------------------------ */

/* The node queues received messages until it handles them; see
 * TURN_MESSAGES_MAX. */
T(the_messages_per_turn_are_limited)
{
	int most = 0;
	struct pair p;

	pair_open(&p);
	pair_link(&p);
	for (int i = 0; i < 300000; i++)
		send_to(&p.a, p.a.link, "x", 1);
	for (int before = 0; before < 300000; before = p.b.messages) {
		ev_run(loop, EVRUN_ONCE);
		most = p.b.messages - before > most ? p.b.messages - before
						    : most;
	}
	OK(most < 46000);
	pair_close(&p);
}

T(a_closed_port_is_reported_as_refused)
{
	char addr[LINK_ADDR_MAX];
	struct pair p;

	pair_open(&p);
	snprintf(addr, sizeof(addr), "%s", p.b.addr);
	order(&p.b, &(struct link_order){ .verb = LINK_LISTEN });
	dial(&p.a, 1, addr, NULL);
	EQ(p.a.downs, 0); /* never reported from within an order */
	UNTIL(p.a.downs == 1);
	OK(p.a.refused);
	OK(strstr(p.a.err, "Connection refused") != NULL);
	dial(&p.a, 2, "10.0.0.1", NULL);
	UNTIL(p.a.downs == 2);
	OK(!p.a.refused);
	pair_close(&p);
}

T(a_reset_ends_the_link)
{
	struct linger now = { 1, 0 };
	struct pair p;
	struct link *l;

	pair_open(&p);
	pair_link(&p);
	l = container_of(p.b.peers->links.next, struct link, node);
	EQ(setsockopt(l->fd, SOL_SOCKET, SO_LINGER, &now, sizeof(now)), 0);
	close_node(&p.b);
	open_nobody(&p.b);
	UNTIL(p.a.downs == 1);
	OK(strstr(p.a.err, "reset") != NULL);
	pair_close(&p);
}

T(a_silent_server_times_out)
{
	struct pair p;
	struct sockaddr_in sa = { .sin_family = AF_INET,
				  .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t len = sizeof(sa);
	char addr[LINK_ADDR_MAX];
	uint64_t from = now_ms();
	int fd;

	pair_open(&p);
	fd = socket(AF_INET, SOCK_STREAM, 0);
	EQ(bind(fd, (struct sockaddr *)&sa, sizeof(sa)), 0);
	EQ(listen(fd, 1), 0);
	EQ(getsockname(fd, (struct sockaddr *)&sa, &len), 0);
	snprintf(addr, sizeof(addr), "127.0.0.1:%u", ntohs(sa.sin_port));
	dial(&p.a, 1, addr, NULL);
	UNTIL(p.a.downs == 1);
	OK(now_ms() - from >= 4900);
	OK(strstr(p.a.err, "more than 5 seconds") != NULL);
	close(fd);
	pair_close(&p);
}

T(names_are_resolved_off_the_loop)
{
	char addr[LINK_ADDR_MAX];
	struct pair p;

	pair_open(&p);
	snprintf(addr, sizeof(addr), "localhost:%s",
		 strrchr(p.b.addr, ':') + 1);
	dial(&p.a, 1, addr, NULL);
	UNTIL(p.a.ups == 1);
	dial(&p.a, 2, "no-such-host.invalid:1", NULL);
	UNTIL(p.a.downs == 1);
	OK(strstr(p.a.err, "name") != NULL);
	dial(&p.a, 3, "..:1", NULL);
	UNTIL(p.a.downs == 2);
	/* Closing does not wait for a pending name lookup. */
	dial(&p.a, 4, "another.invalid:1", NULL);
	pair_close(&p);
}

T(a_listener_accepts_both_families_and_can_move)
{
	char addr[LINK_ADDR_MAX];
	const char *port;
	struct pair p;

	pair_open(&p);
	listen_at(&p.b, "[::]:0");
	port = strrchr(p.b.addr, ':') + 1;
	snprintf(addr, sizeof(addr), "127.0.0.1:%s", port);
	dial(&p.a, 1, addr, NULL);
	UNTIL(p.b.ups == 1);
	EQ_STR(p.b.peer.ip, "127.0.0.1");
	snprintf(addr, sizeof(addr), "[::1]:%s", port);
	dial(&p.a, 2, addr, NULL);
	UNTIL(p.b.ups == 2);
	EQ_STR(p.b.peer.ip, "::1");
	snprintf(addr, sizeof(addr), "[::]:%s", port);
	listen_at(&p.b, addr);
	snprintf(addr, sizeof(addr), "127.0.0.1:%s", port);
	listen_at(&p.b, addr); /* overlaps the current address */
	EQ_STR(p.b.addr, addr);
	listen_at(&p.b, addr); /* the same address again */
	EQ(p.a.downs + p.b.downs, 0);
	order(&p.b, &(struct link_order){ .verb = LINK_LISTEN,
					  .addr = "192.0.2.1:1" });
	UNTIL(p.b.failures == 1);
	/* The old listener stays until the new one works. */
	dial(&p.a, 3, addr, NULL);
	UNTIL(p.b.ups == 3);
	pair_close(&p);
}

/* ---- memory use ------------------------------------------------------ */

static long
resident_bytes(void)
{
	long all = 0, resident = 0;
	FILE *f = fopen("/proc/self/statm", "re");

	OK(f != NULL && fscanf(f, "%ld %ld", &all, &resident) == 2);
	fclose(f);
	return resident * sysconf(_SC_PAGESIZE);
}

/* Both ends are in this process, so each link counts twice. */
T(an_idle_link_costs_less_than_4_KB)
{
	struct rlimit files = { 4096, 4096 };
	uint64_t id = 100, last = 600;
	struct pair p;
	long before;

	(void)getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	EQ(setrlimit(RLIMIT_NOFILE, &files), 0);
	pair_open(&p);
	for (int i = 0; i < 4; i++)
		pair_link(&p);
	before = resident_bytes();
	while (p.a.ups < 504) {
		/* Few at a time, because handshakes have a timeout. */
		while (id < last && id - 96 - (uint64_t)p.a.ups < 8)
			dial(&p.a, id++, p.b.addr, NULL);
		ev_run(loop, EVRUN_ONCE);
		EQ(p.a.downs, 0);
	}
	UNTIL(p.b.ups == 504);
	/* A sanitizer keeps what was freed. */
	OK(t_is_sanitized() || (resident_bytes() - before) / 1000 < 4 * 1024);
	pair_close(&p);
}
