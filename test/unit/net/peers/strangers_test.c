/*
 * strangers_test.c - which peers are accepted: nodes by their certificates, and
 * limits for unknown or malicious peers.
 */
#include <errno.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/peers/peers_impl.h"
#include "test/unit/net/peers/pair.h"

/* ---- authentication -------------------------------------------------- */

T(a_peer_without_a_certificate_is_anonymous_and_limited)
{
	static uint8_t m[65537];
	struct node joiner;
	struct pair p;

	pair_open(&p);
	open_nobody(&joiner);
	dial(&joiner, 1, p.b.addr, p.ca.digest);
	UNTIL(joiner.ups == 1 && p.b.ups == 1);
	EQ(p.b.peer.trust, LINK_ANONYMOUS);
	EQ_STR(p.b.peer.node_id, "");
	EQ_STR(p.b.peer.role, "");
	EQ(joiner.peer.trust, LINK_VERIFIED);
	EQ_STR(joiner.peer.node_id, id_b);
	EQ_STR(joiner.root, p.ca.pem);
	send_to(&joiner, 1, m, 65536);
	UNTIL(p.b.messages == 1);
	send_to(&joiner, 1, m, 65537);
	UNTIL(p.b.downs == 1 && joiner.downs == 1);
	EQ(p.b.messages, 1);
	OK(strstr(p.b.err, "at most 65536 are allowed") != NULL);

	dial(&joiner, 2, p.b.addr, p.ca.digest);
	UNTIL(joiner.ups == 2);
	for (int i = 0; i < 65; i++)
		send_to(&joiner, 2, "x", 1);
	UNTIL(p.b.downs == 2);
	EQ(p.b.messages, 65);
	close_node(&joiner);
	pair_close(&p);
}

T(a_pin_replaces_the_roots_and_a_wrong_one_sends_nothing)
{
	struct ca other = ca_make();
	struct node joiner;
	struct pair p;

	pair_open(&p);
	open_nobody(&joiner);
	dial(&joiner, 1, p.b.addr, other.digest);
	send_to(&joiner, 1, "secret", 6);
	UNTIL(joiner.downs == 1);
	EQ(joiner.ups, 0);
	OK(strstr(joiner.err, "does not match fingerprint") != NULL);
	run_for(100);
	EQ(p.b.ups + p.b.messages + p.b.downs, 0);
	dial(&joiner, 2, p.b.addr, "short");
	UNTIL(joiner.downs == 2);
	dial(&joiner, 3, p.b.addr, NULL);
	UNTIL(joiner.downs == 3);
	OK(strstr(joiner.err, "not in a cluster yet") != NULL);
	close_node(&joiner);
	pair_close(&p);
	ca_free(&other);
}

T(an_expired_certificate_is_accepted_as_expired)
{
	struct who old = { .node_id = id_a, .age_ns = 5 * 3600 * NS_PER_S };
	struct pair p;
	struct err e;

	pair_open(&p);
	old.ca = &p.ca;
	EQ(use(&p.a, &old, &e), 0);
	pair_link(&p);
	EQ(p.b.peer.trust, LINK_EXPIRED);
	EQ_STR(p.b.peer.node_id, id_a);
	pair_close(&p);
}

T(nodes_of_another_cluster_are_refused_by_both_sides)
{
	struct ca other = ca_make();
	struct node c;
	struct pair p;

	pair_open(&p);
	open_node(&c, &(struct who){ .ca = &other, .node_id = id_a });
	dial(&c, 1, p.b.addr, NULL);
	UNTIL(c.downs == 1);
	OK(strstr(c.err, "its certificate is invalid") != NULL);
	/* A peer that trusts any node but does not belong to the cluster. */
	close_node(&c);
	ca_free(&other);
	run_for(50);
	EQ(c.ups + p.b.ups + p.b.downs, 0);
	pair_close(&p);
}

/* ---- a custom client ------------------------------------------------- */

/* Does a blocking handshake with any certificate, valid or not. */
static int
shake_by_hand(const char *addr, struct tls_identity *i, struct tls_roots *r,
	      const char *pin)
{
	struct handshake s = {
		.client = true, .identity = i, .roots = r, .pin = (char *)pin
	};
	struct chain_config config = { .roots = r,
				       .pin = pin,
				       .now_ns = wall_ns() };
	struct sockaddr_storage sa;
	struct addr at;
	struct ip ip;
	uint32_t len;
	int fd, error;

	OK(addr_split(addr, &at) && ip_parse(at.host, &ip));
	len = ip_to_socket(&ip, at.port, false, &sa);
	fd = socket(AF_INET, SOCK_STREAM, 0);
	EQ(connect(fd, (struct sockaddr *)&sa, len), 0);
	s.chain = chain_new(&config);
	s.engine = handshake_engine_new(&s);
	for (;;) {
		unsigned state = br_ssl_engine_current_state(s.engine);
		size_t room;
		uint8_t *p;
		ssize_t n;

		ev_run(loop, EVRUN_NOWAIT);
		if (state == BR_SSL_CLOSED || (state & BR_SSL_SENDAPP))
			break;
		if (state & BR_SSL_SENDREC) {
			p = br_ssl_engine_sendrec_buf(s.engine, &room);
			n = send(fd, p, room, MSG_NOSIGNAL);
			if (n <= 0)
				break;
			br_ssl_engine_sendrec_ack(s.engine, (size_t)n);
			continue;
		}
		p = br_ssl_engine_recvrec_buf(s.engine, &room);
		n = recv(fd, p, room, MSG_DONTWAIT);
		if (n < 0 && errno == EAGAIN)
			continue;
		if (n <= 0)
			break;
		br_ssl_engine_recvrec_ack(s.engine, (size_t)n);
	}
	error = br_ssl_engine_current_state(s.engine) & BR_SSL_SENDAPP
			? 0
			: br_ssl_engine_last_error(s.engine);
	close(fd);
	engine_free(s.engine);
	chain_free(s.chain);
	return error;
}

T(a_certificate_of_another_root_ends_the_handshake)
{
	struct cert_subject s = { id_a, cluster_id, true };
	struct buf csr = { 0 }, pem = { 0 }, der = { 0 };
	struct ca other = ca_make();
	struct tls_identity *i;
	struct tls_roots *roots;
	struct cert_key key;
	struct pair p;
	struct err e;

	pair_open(&p);
	cert_key_make(&key);
	cert_make_request(&key, &csr);
	EQ(cert_sign(&other.key, other.pem, csr.p, csr.len, &s, wall_ns(),
		     3600 * NS_PER_S, &pem, &e),
	   0);
	cert_key_write(&key, &der);
	EQ(tls_identity_new(buf_cstr(&pem), other.pem, der.p, der.len, &i, &e),
	   0);
	EQ(tls_roots_new(p.ca.pem, &roots, &e), 0);
	EQ(shake_by_hand(p.b.addr, NULL, roots, NULL), 0);
	UNTIL(p.b.ups == 1);
	EQ(p.b.peer.trust, LINK_ANONYMOUS);
	EQ(shake_by_hand(p.b.addr, i, roots, NULL),
	   BR_ERR_RECV_FATAL_ALERT + 42);
	run_for(50);
	EQ(p.b.ups, 1);
	tls_identity_unref(i);
	tls_roots_unref(roots);
	buf_fini(&csr);
	buf_fini(&pem);
	buf_fini(&der);
	ca_free(&other);
	pair_close(&p);
}

/* ---- unknown peers --------------------------------------------------- */

static int
connect_to(const char *addr)
{
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	struct sockaddr_storage sa;
	struct addr at;
	struct ip ip;
	uint32_t len;

	OK(fd >= 0 && addr_split(addr, &at) && ip_parse(at.host, &ip));
	len = ip_to_socket(&ip, at.port, false, &sa);
	EQ(connect(fd, (struct sockaddr *)&sa, len), 0);
	return fd;
}

/* Returns whether the peer closed the connection, possibly after sending
 * data. */
static bool
is_closed(int fd)
{
	char bytes[256];
	ssize_t n = recv(fd, bytes, sizeof(bytes), MSG_DONTWAIT);

	return n == 0 || (n < 0 && errno != EAGAIN);
}

T(invalid_data_closes_the_connection_without_a_report)
{
	char junk[512];
	struct pair p;
	int fd;

	pair_open(&p);
	for (int i = 0; i < 8; i++) {
		for (size_t k = 0; k < sizeof(junk); k++)
			junk[k] = (char)(k * 7 + (size_t)i * 13 + (i == 0));
		fd = connect_to(p.b.addr);
		OK(send(fd, junk, sizeof(junk), MSG_NOSIGNAL) > 0);
		UNTIL(is_closed(fd));
		close(fd);
	}
	EQ(p.b.ups + p.b.downs, 0);
	pair_link(&p);
	pair_close(&p);
}

T(unfinished_handshakes_time_out_and_block_nobody)
{
	static const uint8_t start[] = { 0x16, 0x03, 0x01, 0x00 };
	uint64_t from, last = 0;
	int fds[200], open = 0;
	struct pair p;

	pair_open(&p);
	pair_link(&p);
	from = now_ms();
	for (int i = 0; i < 200; i++)
		fds[i] = connect_to(p.b.addr);
	pair_link(&p); /* a node can still connect */
	for (int i = 0; i < 200; i++)
		open += !is_closed(fds[i]);
	EQ(open, 200);
	send_to(&p.b, p.b.link, "x", 1);
	UNTIL(p.a.messages == 1);
	/* Sending a byte now and then does not extend the timeout. */
	for (size_t i = 0; i < sizeof(start); i++) {
		EQ(send(fds[0], start + i, 1, MSG_NOSIGNAL), 1);
		last = now_ms();
		run_for(1000);
	}
	UNTIL(is_closed(fds[0]));
	OK(now_ms() - from >= 4900);
	IN_TIME(now_ms() - last < 4900);
	UNTIL(p.b.peers->inbound_count == 2);
	for (int i = 0; i < 200; i++) {
		open -= is_closed(fds[i]);
		close(fds[i]);
	}
	EQ(open, 0);
	EQ(p.a.downs + p.b.downs, 0);
	EQ(p.b.peers->door.count, 0);
	EQ(p.b.peers->inbound_count, 2);
	pair_close(&p);
}

T(unknown_connections_per_address_are_limited)
{
	int fds[UNKNOWN_PER_ADDRESS_MAX + 10], closed = 0;
	struct pair p;

	pair_open(&p);
	pair_link(&p);
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		fds[i] = connect_to(p.b.addr);
	UNTIL(p.b.peers->door.count == UNKNOWN_PER_ADDRESS_MAX);
	run_for(100);
	EQ(p.b.peers->door.count, UNKNOWN_PER_ADDRESS_MAX);
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		closed += is_closed(fds[i]);
	EQ(closed, 10);
	send_to(&p.a, 1, "x", 1);
	UNTIL(p.b.messages == 1); /* established links are not affected */
	for (size_t i = 0; i < ARRAY_LEN(fds); i++)
		close(fds[i]);
	UNTIL(p.b.peers->door.count == 0);
	pair_link(&p);
	pair_close(&p);
}

/* The connection may be closed or wait, but must not cause a busy loop. */
T(running_out_of_descriptors_pauses_accepting)
{
	struct rlimit old, low;
	struct pair p;
	int fd, turns = 0;
	uint64_t until;

	pair_open(&p);
	EQ(getrlimit(RLIMIT_NOFILE, &old), 0);
	fd = connect_to(p.b.addr);
	low = (struct rlimit){ (rlim_t)fd + 1, old.rlim_max };
	EQ(setrlimit(RLIMIT_NOFILE, &low), 0);
	until = now_ms() + 400;
	for (; now_ms() < until; turns++)
		ev_run(loop, EVRUN_ONCE);
	EQ(setrlimit(RLIMIT_NOFILE, &old), 0);
	OK(turns < 100);
	close(fd);
	pair_link(&p);
	pair_close(&p);
}

/* ---- this node's identity -------------------------------------------- */

T(a_renewal_keeps_links_and_forgetting_ends_them)
{
	struct who again = { .node_id = id_b, .manager = true };
	struct pair p;
	struct err e;

	pair_open(&p);
	pair_link(&p);
	again.ca = &p.ca;
	EQ(use(&p.b, &again, &e), 0);
	send_to(&p.a, 1, "still here", 10);
	UNTIL(p.b.messages == 1);
	pair_link(&p);
	EQ(peers_identity(p.b.peers,
			  &(struct trust_order){ .verb = TRUST_FORGET }, &e),
	   0);
	EQ(p.b.downs, 0);
	UNTIL(p.b.downs == 2 && p.a.downs == 2);
	/* A node without an identity does not listen. */
	dial(&p.a, 3, p.b.addr, NULL);
	UNTIL(p.a.downs == 3);
	EQ(p.b.ups, 2);
	pair_close(&p);
}

T(an_invalid_identity_changes_nothing)
{
	struct ca other = ca_make();
	struct who bad = { .node_id = id_b, .manager = true };
	struct pair p;
	struct err e;

	pair_open(&p);
	bad.ca = &other;
	bad.trusts = &p.ca;
	EQ(use(&p.b, &bad, &e), -EINVAL);
	pair_link(&p);
	pair_close(&p);
	ca_free(&other);
}
