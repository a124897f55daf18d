/*
 * forward_test.c - queries for unknown names are forwarded to DNS servers,
 * played by the test, and their answers reach the client.
 */
#include "net/dns/dns.h"

#include "test/unit/net/dns/forward.h"

/* ---- one server ------------------------------------------------------ */

T(unknown_names_are_forwarded)
{
	int first, fd;
	struct sockaddr_in from;
	struct msg m;

	start(1);
	first = server(SOCK_DGRAM, FIRST);
	fd = caller(SOCK_DGRAM, 0);
	put_question(fd, 0x1234, "Example.COM");
	get_from(first, &m, &from);
	EQ(m.len, 12 + 13 + 4);
	OK(memcmp(m.p + 2, "\1\0\0\1\0\0\0\0\0\0\7Example\3COM", 22) == 0);
	/* Some servers change the case. */
	memcpy(m.p + 12, "\7eXAMPLE\3com", 13);
	answer_with(&m, ANSWER);
	put_to(first, &m, &from);
	get(fd, &m);
	EQ(id_of(&m), 0x1234);
	EQ(last_ip(&m), ANSWER);
	OK(memcmp(m.p + 12, "\7Example\3COM", 13) == 0);
	close(first);
	close(fd);
	end();
}

/* Both must be unpredictable. */
T(each_forwarded_query_has_a_new_id_and_port)
{
	unsigned same_id = 0, same_port = 0;
	struct sockaddr_in from, before = { 0 };
	struct msg m;
	int first, fd;

	start(1);
	first = server(SOCK_DGRAM, FIRST);
	fd = caller(SOCK_DGRAM, 0);
	for (unsigned i = 0, id = 0x1234; i < 50; i++) {
		put_question(fd, 0x1234, "example.com");
		get_from(first, &m, &from);
		same_id += id_of(&m) == 0x1234 ||
			   abs((int)id_of(&m) - (int)id) < 2;
		same_port += from.sin_port == before.sin_port;
		id = id_of(&m);
		before = from;
		answer_with(&m, ANSWER);
		put_to(first, &m, &from);
		gets_answer(fd, 0x1234, ANSWER);
	}
	OK(same_id < 3 && same_port < 3);
	close(first);
	close(fd);
	end();
}

T(answers_come_in_any_order)
{
	struct sockaddr_in from[50];
	static struct msg m[50];
	bool seen[50] = { false };
	int first, fd;

	start(1);
	first = server(SOCK_DGRAM, FIRST);
	fd = caller(SOCK_DGRAM, 0);
	for (uint16_t i = 0; i < 50; i++)
		put_question(fd, i, "example.com");
	for (int i = 0; i < 50; i++)
		get_from(first, &m[i], &from[i]);
	EQ(web_of(0), VIP); /* known names are answered meanwhile */
	for (int i = 49; i >= 0; i--) {
		answer_with(&m[i], ANSWER);
		put_to(first, &m[i], &from[i]);
	}
	for (int i = 0; i < 50; i++) {
		get(fd, &m[0]);
		EQ(last_ip(&m[0]), ANSWER);
		OK(!seen[id_of(&m[0])]);
		seen[id_of(&m[0])] = true;
	}
	close(first);
	close(fd);
	end();
}

T(no_such_name_is_a_valid_answer)
{
	struct sockaddr_in from;
	struct msg m;
	int first, fd;

	start(1);
	first = server(SOCK_DGRAM, FIRST);
	fd = caller(SOCK_DGRAM, 0);
	put_question(fd, 3, "example.com");
	get_from(first, &m, &from);
	answer_rcode(&m, DNS_NXDOMAIN);
	put_to(first, &m, &from);
	gets_rcode(fd, 3, DNS_NXDOMAIN);
	close(first);
	close(fd);
	end();
}

T(answers_from_others_are_ignored)
{
	static const char *const rows[] = { "id",   "name",    "type", "query",
					    "none", "address", "cut" };
	struct sockaddr_in from;
	struct msg m, bad;
	int first, second, fd;

	start(1);
	first = server(SOCK_DGRAM, FIRST);
	second = server(SOCK_DGRAM, SECOND);
	fd = caller(SOCK_DGRAM, 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i]);
		put_question(fd, 3, "example.com");
		get_from(first, &m, &from);
		bad = m;
		answer_with(&bad, WRONG);
		answer_with(&m, ANSWER);
		switch (i) {
		case 0:
			bad.p[1] ^= 1;
			break;
		case 1:
			bad.p[13] ^= 1;
			break;
		case 2:
			bad.p[26] = 28;
			break;
		case 3:
			bad.p[2] ^= 0x80;
			break;
		case 4:
			bad.p[5] = 0;
			break;
		case 6:
			bad.len = 28;
			break;
		}
		put_to(i == 5 ? second : first, &bad, &from);
		OK(!readable(fd, 50));
		put_to(first, &m, &from);
		gets_answer(fd, 3, ANSWER);
	}
	OK(!readable(second, 0)); /* the second server was not asked */
	close(first);
	close(second);
	close(fd);
	end();
}

T(an_answer_too_long_for_the_client_is_truncated)
{
	static const struct {
		unsigned takes, comes;
		bool cut;
	} rows[] = { { 0, 4000, true },	    { 0, 513, true },
		     { 0, 512, false },	    { 1232, 1233, true },
		     { 1232, 1232, false }, { 4096, 4000, false },
		     { 65000, 4097, true } };
	struct sockaddr_in from;
	struct msg m;
	int first, fd;

	start(1);
	first = server(SOCK_DGRAM, FIRST);
	fd = caller(SOCK_DGRAM, 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		question(&m, 3, "example.com", DNS_TYPE_A, rows[i].takes);
		put(fd, &m);
		get_from(first, &m, &from);
		m.p[11] = 0;
		m.len = 12 + 13 + 4;
		answer_with(&m, ANSWER);
		memset(m.p + m.len, 0, rows[i].comes - m.len);
		m.len = rows[i].comes;
		put_to(first, &m, &from);
		get(fd, &m);
		EQ(id_of(&m), 3);
		EQ((m.p[2] & 2) != 0, rows[i].cut);
		EQ(count_of(&m), !rows[i].cut);
		OK(rows[i].cut ? m.len < 60 : m.len == rows[i].comes);
	}
	close(first);
	close(fd);
	end();
}

/* ---- several servers ------------------------------------------------- */

T(the_next_server_is_asked_after_an_error)
{
	static const unsigned rcodes[] = { DNS_SERVFAIL, DNS_REFUSED };
	struct sockaddr_in from;
	struct msg m;
	int fds[3], fd;

	start(1);
	fds[0] = server(SOCK_DGRAM, FIRST);
	fds[1] = server(SOCK_DGRAM, SECOND);
	fds[2] = server(SOCK_DGRAM, THIRD);
	fd = caller(SOCK_DGRAM, 0);
	for (unsigned i = 0; i < 2; i++) {
		unsigned id;

		put_question(fd, 3, "example.com");
		get_from(fds[0], &m, &from);
		id = id_of(&m);
		answer_rcode(&m, rcodes[i]);
		put_to(fds[0], &m, &from);
		get_from(fds[1], &m, &from);
		/* Equal once in 65536 runs, so not twice. */
		OK(id_of(&m) != id || i == 1);
		OK(!readable(fds[2], 0));
		answer_rcode(&m, rcodes[1 - i]);
		put_to(fds[1], &m, &from);
		get_from(fds[2], &m, &from);
		if (i == 0) {
			answer_with(&m, ANSWER);
			put_to(fds[2], &m, &from);
			gets_answer(fd, 3, ANSWER);
		} else { /* the last server's error is passed on */
			answer_rcode(&m, DNS_REFUSED);
			put_to(fds[2], &m, &from);
			gets_rcode(fd, 3, DNS_REFUSED);
		}
	}
	for (int i = 0; i < 3; i++)
		close(fds[i]);
	close(fd);
	end();
}

/* Then both are asked, and the first answer counts. */
T(the_next_server_is_asked_if_one_is_slow)
{
	struct sockaddr_in from, old;
	struct msg m, late;
	int first, second, fd;

	rig.o.next_ms = 100;
	start(1);
	first = server(SOCK_DGRAM, FIRST);
	second = server(SOCK_DGRAM, SECOND);
	fd = caller(SOCK_DGRAM, 0);
	for (int i = 0; i < 2; i++) {
		put_question(fd, 3, "example.com");
		get_from(first, &late, &old);
		get_from(second, &m, &from);
		answer_with(&late, ANSWER);
		answer_with(&m, ANSWER);
		put_to(i == 0 ? first : second, i == 0 ? &late : &m,
		       i == 0 ? &old : &from);
		gets_answer(fd, 3, ANSWER);
		/* The test query of silent.c. */
		while (readable(first, SILENCE_MS))
			get(first, &m);
	}
	close(first);
	close(second);
	close(fd);
	end();
}

/* Only the first server may know local names. */
T(no_such_name_waits_for_earlier_servers)
{
	struct sockaddr_in from, old;
	struct msg m, late;
	int first, second, fd;

	rig.o.next_ms = 100;
	start(1);
	write_conf("nameserver " FIRST "\nnameserver " SECOND "\n");
	first = server(SOCK_DGRAM, FIRST);
	second = server(SOCK_DGRAM, SECOND);
	fd = caller(SOCK_DGRAM, 0);
	for (int i = 0; i < 2; i++) {
		put_question(fd, 3, "example.com");
		get_from(first, &late, &old);
		get_from(second, &m, &from);
		answer_rcode(&m, DNS_NXDOMAIN);
		put_to(second, &m, &from);
		OK(!readable(fd, 50));
		if (i == 0)
			answer_with(&late, ANSWER);
		else
			answer_rcode(&late, DNS_SERVFAIL);
		put_to(first, &late, &old);
		if (i == 0)
			gets_answer(fd, 3, ANSWER);
		else
			gets_rcode(fd, 3, DNS_NXDOMAIN);
		while (readable(first, SILENCE_MS))
			get(first, &m);
	}
	close(first);
	close(second);
	close(fd);
	end();
}

T(a_silent_server_is_asked_last_until_it_answers)
{
	struct sockaddr_in from;
	struct msg m;
	int first, second, fd;

	rig.o.next_ms = 50;
	rig.o.forward_ms = 200;
	rig.o.silent_ms = 100;
	start(1);
	write_conf("nameserver " FIRST "\nnameserver " SECOND "\n");
	first = server(SOCK_DGRAM, FIRST);
	second = server(SOCK_DGRAM, SECOND);
	fd = caller(SOCK_DGRAM, 0);
	is_served(fd, 3, second);
	get(first, &m); /* the query, and the test query */
	get(first, &m);
	OK(!readable(first, 500));
	is_served(fd, 4, second);
	get_from(first, &m, &from); /* after silent_ms */
	put_to(first, &m, &from);
	nanosleep(&(struct timespec){ 0, 50000000 }, NULL);
	is_served(fd, 5, first);
	IN_TIME(!readable(second, 0)); /* it is asked after next_ms */
	close(first);
	close(second);
	close(fd);
	end();
}

/* A closed port is detected immediately. */
T(the_next_server_is_asked_if_a_port_is_closed)
{
	struct sockaddr_in from;
	uint64_t began;
	struct msg m;
	int third, fd;

	start(1);
	third = server(SOCK_DGRAM, THIRD);
	fd = caller(SOCK_DGRAM, 0);
	began = now_ms();
	put_question(fd, 3, "example.com");
	get_from(third, &m, &from);
	IN_TIME(now_ms() - began < rig.o.forward_ms);
	answer_with(&m, ANSWER);
	put_to(third, &m, &from);
	gets_answer(fd, 3, ANSWER);
	close(third);
	close(fd);
	end();
}

T(silence_of_all_servers_gives_an_error)
{
	uint64_t began;
	struct msg m;
	int fds[4], fd;

	rig.o.forward_ms = rig.o.next_ms = 250;
	start(1);
	fds[0] = server(SOCK_DGRAM, FIRST);
	fds[1] = server(SOCK_DGRAM, SECOND);
	fds[2] = server(SOCK_DGRAM, THIRD);
	fds[3] = server(SOCK_DGRAM, "127.1.0.4");
	fd = caller(SOCK_DGRAM, 0);
	began = now_ms();
	put_question(fd, 3, "example.com");
	gets_rcode(fd, 3, DNS_SERVFAIL);
	OK(now_ms() - began >= 3 * 250 - 50);
	for (int i = 0; i < 3; i++)
		get(fds[i], &m);
	OK(!readable(fds[3], 0)); /* the limit is three servers */
	for (int i = 0; i < 4; i++)
		close(fds[i]);
	close(fd);
	end();
}

T(without_a_server_the_error_comes_immediately)
{
	uint64_t began;
	int fd;

	start(1);
	fd = caller(SOCK_DGRAM, 0);
	began = now_ms();
	put_question(fd, 3, "example.com"); /* no server is running */
	gets_rcode(fd, 3, DNS_SERVFAIL);
	write_conf("search x\n");
	put_question(fd, 4, "example.com");
	gets_rcode(fd, 4, DNS_SERVFAIL); /* neither is one on this host */
	IN_TIME(now_ms() - began < rig.o.forward_ms);
	close(fd);
	end();
}

T(resolv_conf_may_change)
{
	static const struct {
		const char *text, *ip;
	} rows[] = {
		{ "nameserver " SECOND "\n", SECOND },
		{ "nameserver " THIRD, THIRD },
		{ ";nameserver " THIRD "\r\n\tnameserver\t" FIRST "\n", FIRST },
		{ "nameserver fe80::1%lo\nnameserver x\nnameserver " SECOND,
		  SECOND },
		{ "options timeout:1 attempts:1\nnameserver " FIRST, FIRST },
		{ "nameserver fe80::1%none\nnameserver 127.0.0.53\n",
		  "127.0.0.53" },
		{ "search x\n", "127.0.0.1" },
		{ "", "127.0.0.1" },
	};
	int fd;

	start(1);
	fd = caller(SOCK_DGRAM, 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		int s = server(SOCK_DGRAM, rows[i].ip);

		T_ROW(rows[i].text);
		write_conf(rows[i].text);
		is_served(fd, 3, s);
		unlink(rig.conf); /* the file may be missing for a moment */
		is_served(fd, 4, s);
		close(s);
	}
	close(fd);
	end();
}

T(option_rotate_alternates_the_servers)
{
	int fds[2], fd;

	start(1);
	write_conf("nameserver " FIRST
		   "\noptions edns0 rotate\nnameserver " SECOND "\n");
	fds[0] = server(SOCK_DGRAM, FIRST);
	fds[1] = server(SOCK_DGRAM, SECOND);
	fd = caller(SOCK_DGRAM, 0);
	for (uint16_t i = 0; i < 4; i++)
		is_served(fd, i, fds[i % 2]);
	close(fds[0]);
	close(fds[1]);
	close(fd);
	end();
}
