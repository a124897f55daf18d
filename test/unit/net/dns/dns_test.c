/*
 * dns_test.c - answers on the tasks' sockets, over UDP and TCP, to well-behaved
 * and other clients. For forwarded queries see forward*_test.c.
 */
#include "net/dns/dns.h"

#include <pthread.h>
#include <sys/resource.h>

#include "test/unit/net/dns/rig.h"

/* ---- UDP ------------------------------------------------------------- */

T(a_name_is_answered_by_udp)
{
	struct msg m;
	int fd;

	start(1);
	fd = caller(SOCK_DGRAM, 0);
	question(&m, 0x1234, "WEB.net", DNS_TYPE_A, 0);
	put(fd, &m);
	get(fd, &m);
	EQ(id_of(&m), 0x1234);
	EQ(rcode_of(&m), DNS_NOERROR);
	EQ(count_of(&m), 1);
	EQ(last_ip(&m), VIP);
	OK(memcmp(m.p + 12, "\3WEB\3net", 9) == 0);
	close(fd);
	end();
}

T(simultaneous_queries_get_their_own_answers)
{
	bool seen[100] = { false };
	struct msg m;
	int fds[2];

	start(1);
	fds[0] = caller(SOCK_DGRAM, 0);
	fds[1] = caller(SOCK_DGRAM, 0);
	for (int round = 0; round < 5; round++) {
		memset(seen, 0, sizeof(seen));
		for (uint16_t i = 0; i < 100; i++) {
			question(&m, i, "web", DNS_TYPE_A, 0);
			put(fds[i % 2], &m);
		}
		for (unsigned i = 0; i < 100; i++) {
			get(fds[i % 2], &m);
			EQ(last_ip(&m), VIP);
			EQ(id_of(&m) % 2, i % 2);
			OK(!seen[id_of(&m)]);
			seen[id_of(&m)] = true;
		}
	}
	close(fds[0]);
	close(fds[1]);
	end();
}

T(invalid_packets_are_ignored)
{
	static const char *const rows[] = { "", "x", "123456789012" };
	struct msg m;
	int fd;

	start(1);
	fd = caller(SOCK_DGRAM, 0);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ(send(fd, rows[i], strlen(rows[i]), 0), strlen(rows[i]));
	memset(m.p, 1, 5000); /* longer than any valid query */
	m.len = 5000;
	put(fd, &m);
	question(&m, 9, "web", DNS_TYPE_A, 0);
	m.p[2] |= 0x80; /* an answer instead of a query */
	put(fd, &m);
	question(&m, 10, "web", DNS_TYPE_A, 0);
	put(fd, &m);
	get(fd, &m);
	EQ(rcode_of(&m), DNS_NOTIMP); /* "123456789012" has an unknown opcode */
	get(fd, &m);
	EQ(id_of(&m), 10);
	OK(!readable(fd, 50));
	close(fd);
	end();
}

T(a_long_answer_is_truncated_over_udp_only)
{
	struct msg m;
	int fd;

	start(1);
	fd = caller(SOCK_DGRAM, 0);
	question(&m, 1, "all", DNS_TYPE_A, 0);
	put(fd, &m);
	get(fd, &m);
	OK(m.len <= 512 && (m.p[2] & 2));
	question(&m, 1, "all", DNS_TYPE_A, 4096);
	put(fd, &m);
	get(fd, &m);
	OK(m.len > 512 && !(m.p[2] & 2));
	EQ(count_of(&m), ALL);
	close(fd);
	fd = caller(SOCK_STREAM, 0);
	question(&m, 1, "all", DNS_TYPE_A, 0);
	put_long(fd, &m);
	get_long(fd, &m);
	OK(!(m.p[2] & 2));
	EQ(count_of(&m), ALL);
	close(fd);
	end();
}

/* Sends a query from port 0 with a raw socket: it cannot be answered. */
static void
put_from_nowhere(const struct msg *m)
{
	int fd = socket(AF_INET, SOCK_RAW | SOCK_CLOEXEC, IPPROTO_UDP);
	uint16_t head[] = { 0, rig.at[0].sin_port,
			    htons((uint16_t)(8 + m->len)), 0 };
	struct iovec v[] = { { head, sizeof(head) }, { (void *)m->p, m->len } };
	struct sockaddr_in to = addr(RESOLVER, 0);
	struct msghdr x = { .msg_name = &to,
			    .msg_namelen = sizeof(to),
			    .msg_iov = v,
			    .msg_iovlen = 2 };

	OK(fd >= 0);
	EQ(sendmsg(fd, &x, 0), 8 + m->len);
	close(fd);
}

T(an_unsendable_answer_does_not_affect_others)
{
	struct msg m;
	int fd;

	start_empty();
	open_task(0);
	fd = caller(SOCK_DGRAM, 0);
	for (uint16_t i = 0; i < 5; i++) { /* queued, to be read as one batch */
		question(&m, i, "web", DNS_TYPE_A, 0);
		put_from_nowhere(&m);
		put(fd, &m);
	}
	dns_names(rig.dns, make_names(1, VIP, NULL));
	for (uint16_t i = 0; i < 5; i++) {
		get(fd, &m);
		EQ(id_of(&m), i);
	}
	close(fd);
	end();
}

/* ---- TCP ------------------------------------------------------------- */

T(queries_on_a_connection_are_pipelined)
{
	struct msg m;
	int fd;

	start(1);
	fd = caller(SOCK_STREAM, 0);
	for (int round = 0; round < 10; round++) {
		for (uint16_t i = 0; i < 500; i++) {
			question(&m, i, "web", DNS_TYPE_A, 0);
			put_long(fd, &m);
		}
		for (uint16_t i = 0; i < 500; i++) {
			get_long(fd, &m);
			EQ(id_of(&m), i);
			EQ(last_ip(&m), VIP);
		}
	}
	close(fd);
	end();
}

T(a_query_may_arrive_byte_by_byte)
{
	struct msg m;
	uint8_t p[64] = { 0 };
	int fd, fd2;

	start(1);
	fd = caller(SOCK_STREAM, 0);
	fd2 = caller(SOCK_STREAM, 0);
	question(&m, 5, "web", DNS_TYPE_A, 0);
	p[1] = (uint8_t)m.len;
	memcpy(p + 2, m.p, m.len);
	for (size_t i = 0; i < m.len + 2; i++) {
		struct msg other;

		EQ(send(fd, p + i, 1, 0), 1);
		question(&other, 6, "web", DNS_TYPE_A, 0);
		/* The other connection is served meanwhile. */
		put_long(fd2, &other);
		get_long(fd2, &other);
		EQ(id_of(&other), 6);
	}
	get_long(fd, &m);
	EQ(id_of(&m), 5);
	close(fd);
	close(fd2);
	end();
}

/* 6 KB of queries cause 4.8 MB of answers. */
T(a_half_closed_connection_gets_its_answers)
{
	struct msg m;
	int fd;

	start(1);
	fd = caller(SOCK_STREAM, 0);
	for (uint16_t i = 0; i < 300; i++) {
		question(&m, i, "most", DNS_TYPE_A, 0);
		put_long(fd, &m);
	}
	OK(shutdown(fd, SHUT_WR) == 0);
	for (uint16_t i = 0; i < 300; i++) {
		get_long(fd, &m);
		EQ(id_of(&m), i);
		EQ(count_of(&m), MOST);
	}
	OK(is_closed(fd));
	close(fd);
	end();
}

/* The client does not read its answers. They fill the kernel's buffers and one
 * of ours, then the client cannot send any more. When it starts to read, all
 * answers arrive. */
T(a_client_that_does_not_read_is_not_read_from)
{
	struct pollfd w = { .events = POLLOUT };
	unsigned asked = 0;
	struct msg m;
	uint8_t p[64] = { 0 };
	size_t len, cut = 0; /* bytes sent of the last query */

	start(1);
	w.fd = caller(SOCK_STREAM, 0);
	/* The default grows to megabytes of queries. */
	EQ(setsockopt(w.fd, SOL_SOCKET, SO_SNDBUF, &(int){ 16384 },
		      sizeof(int)),
	   0);
	question(&m, 5, "most", DNS_TYPE_A, 0);
	p[1] = (uint8_t)m.len;
	memcpy(p + 2, m.p, m.len);
	len = m.len + 2;
	while (cut == 0 && poll(&w, 1, SILENCE_MS) > 0) {
		ssize_t n = send(w.fd, p, len, MSG_DONTWAIT);

		OK(n > 0 || (n < 0 && errno == EAGAIN));
		asked += n == (ssize_t)len;
		cut = n > 0 && n < (ssize_t)len ? (size_t)n : 0;
		OK(asked < 1000000);
	}
	EQ(web_of(0), VIP); /* other tasks are served */
	for (unsigned i = 0; i < asked; i++) {
		get_long(w.fd, &m);
		EQ(count_of(&m), MOST);
	}
	EQ(send(w.fd, p + cut, len - cut, 0), len - cut);
	get_long(w.fd, &m);
	EQ(count_of(&m), MOST);
	OK(!readable(w.fd, 50));
	close(w.fd);
	end();
}

T(a_query_that_is_too_long_ends_the_connection)
{
	uint8_t p[2] = { 0x10, 0x01 }; /* length 4097 */
	struct msg m;
	int fd;

	start(1);
	fd = caller(SOCK_STREAM, 0);
	question(&m, 6, "web", DNS_TYPE_A, 0);
	put_long(fd, &m);
	EQ(send(fd, p, 2, 0), 2);
	get_long(fd, &m); /* earlier queries are answered */
	EQ(id_of(&m), 6);
	OK(is_closed(fd));
	close(fd);
	end();
}

T(an_idle_connection_is_closed)
{
	struct msg m;
	uint64_t began = 0;
	int fd;

	rig.o.tcp_idle_ms = 3000;
	start(1);
	fd = caller(SOCK_STREAM, 0);
	for (int i = 0; i < 15; i++) { /* not idle */
		poll(NULL, 0, 300);
		began = now_ms();
		question(&m, 6, "web", DNS_TYPE_A, 0);
		put_long(fd, &m);
		get_long(fd, &m);
	}
	OK(is_closed(fd));
	OK(now_ms() - began >= 2900);
	close(fd);
	end();
}

T(a_new_connection_replaces_the_longest_idle_one)
{
	int fds[DNS_TCP_EACH + 1];
	struct msg m;

	start(2);
	for (int i = 0; i < DNS_TCP_EACH; i++) {
		fds[i] = caller(SOCK_STREAM, 0);
		question(&m, 6, "web", DNS_TYPE_A, 0);
		put_long(fds[i], &m);
		get_long(fds[i], &m);
	}
	put_long(fds[0], &(struct msg){ { 0 }, 0 }); /* shows activity */
	question(&m, 6, "web", DNS_TYPE_A, 0);
	put_long(fds[0], &m);
	get_long(fds[0], &m);
	fds[DNS_TCP_EACH] = caller(SOCK_STREAM, 0);
	OK(is_closed(fds[1]));
	for (int i = 0; i <= DNS_TCP_EACH; i++) {
		if (i != 1) {
			question(&m, 8, "web", DNS_TYPE_A, 0);
			put_long(fds[i], &m);
			get_long(fds[i], &m);
			EQ(last_ip(&m), VIP);
		}
		close(fds[i]);
	}
	end();
}

/* Out of descriptors, no connection is accepted. Waiting ones are accepted
 * later. */
T(without_descriptors_a_connection_waits)
{
	struct rlimit was, now;
	struct timespec before, after;
	struct msg m;
	int fd;

	start(1);
	EQ(web_of(0), VIP); /* the thread is running and has opened its files */
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	OK(getrlimit(RLIMIT_NOFILE, &was) == 0);
	now = (struct rlimit){ (rlim_t)fd + 1, was.rlim_max };
	OK(setrlimit(RLIMIT_NOFILE, &now) == 0);
	OK(connect(fd, (struct sockaddr *)&rig.at[0], sizeof(rig.at[0])) == 0);
	question(&m, 8, "web", DNS_TYPE_A, 0);
	put_long(fd, &m);
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &before);
	OK(!readable(fd, SILENCE_MS));
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &after);
	IN_TIME((after.tv_sec - before.tv_sec) * NS_PER_S + after.tv_nsec -
			before.tv_nsec <
		SILENCE_MS / 3 * NS_PER_MS); /* no busy loop */
	OK(setrlimit(RLIMIT_NOFILE, &was) == 0);
	get_long(fd, &m);
	EQ(last_ip(&m), VIP);
	close(fd);
	end();
}

/* ---- changes of names and tasks -------------------------------------- */

T(answers_use_the_latest_names)
{
	start(1);
	EQ(web_of(0), VIP);
	for (uint32_t i = 3; i < 50; i++) {
		dns_names(rig.dns, make_names(1, 0x0a010000 + i, NULL));
		/* The thread reads the new names asynchronously, so the first
		 * answers may be old. */
		for (int tries = 0; web_of(0) != 0x0a010000 + i; tries++)
			OK(tries < 1000);
	}
	end();
}

T(a_query_waits_for_the_names)
{
	struct msg m;
	int udp, tcp;

	start_empty();
	open_task(0);
	udp = caller(SOCK_DGRAM, 0);
	tcp = caller(SOCK_STREAM, 0);
	question(&m, 1, "web", DNS_TYPE_A, 0);
	put(udp, &m);
	put_long(tcp, &m);
	OK(!readable(udp, SILENCE_MS));
	/* Without the names of this task. */
	dns_names(rig.dns, make_names(0, VIP, NULL));
	OK(!readable(udp, SILENCE_MS));
	OK(!readable(tcp, 0));
	dns_names(rig.dns, make_names(1, VIP, NULL));
	get(udp, &m);
	EQ(last_ip(&m), VIP);
	get_long(tcp, &m);
	EQ(last_ip(&m), VIP);
	/* a task that was removed gets SERVFAIL */
	dns_names(rig.dns, make_names(0, VIP, NULL));
	do {
		question(&m, 2, "web", DNS_TYPE_A, 0);
		put(udp, &m);
		get(udp, &m);
	} while (rcode_of(&m) == DNS_NOERROR);
	EQ(rcode_of(&m), DNS_SERVFAIL);
	close(udp);
	close(tcp);
	end();
}

T(a_query_waits_for_the_names_for_a_limited_time)
{
	struct msg m;
	uint64_t began;
	int fd;

	rig.o.timeout_ms = SILENCE_MS;
	start_empty();
	began = now_ms();
	open_task(0);
	fd = caller(SOCK_DGRAM, 0);
	question(&m, 1, "web", DNS_TYPE_A, 0);
	put(fd, &m);
	get(fd, &m);
	EQ(rcode_of(&m), DNS_SERVFAIL);
	OK(now_ms() - began >= SILENCE_MS - 50);
	dns_names(rig.dns, make_names(1, VIP, NULL));
	while (web_of(0) != VIP)
		IN_TIME(now_ms() - began < WAIT_MS);
	close(fd);
	end();
}

/* Datagrams to a closed socket are refused. */
static bool
is_refused(int fd)
{
	for (uint64_t began = now_ms(); now_ms() - began < WAIT_MS;
	     poll(NULL, 0, 1))
		if (send(fd, "x", 1, MSG_NOSIGNAL) < 0)
			return errno == ECONNREFUSED;
	return false;
}

T(sockets_of_a_removed_task_are_closed)
{
	int udp, tcp;

	start(2);
	EQ(web_of(0), VIP);
	udp = caller(SOCK_DGRAM, 0);
	tcp = caller(SOCK_STREAM, 0);
	dns_task(rig.dns, task_id(0), -1, -1);
	OK(is_refused(udp));
	OK(is_closed(tcp));
	EQ(web_of(1), VIP);
	/* Closing it twice has no effect. */
	dns_task(rig.dns, task_id(0), -1, -1);
	EQ(web_of(1), VIP);
	close(udp);
	close(tcp);
	end();
}

T(new_sockets_of_a_task_replace_the_old_ones)
{
	int udp, tcp;

	start(1);
	udp = caller(SOCK_DGRAM, 0);
	tcp = caller(SOCK_STREAM, 0);
	open_task(0);
	OK(is_refused(udp));
	OK(is_closed(tcp));
	EQ(web_of(0), VIP);
	close(udp);
	close(tcp);
	end();
}

T(closing_closes_all_sockets)
{
	int tcp[3], udp;

	start(3);
	for (int i = 0; i < 3; i++)
		tcp[i] = caller(SOCK_STREAM, i);
	udp = caller(SOCK_DGRAM, 2);
	EQ(web_of(2), VIP);
	dns_names(rig.dns, make_names(2, VIP, NULL));
	open_task(3); /* the thread may not have read this yet */
	dns_close(rig.dns);
	for (int i = 0; i < 3; i++) {
		OK(is_closed(tcp[i]));
		close(tcp[i]);
	}
	OK(is_refused(udp));
	close(udp);
	EQ(count_fds(), rig.fds);
	unlink(rig.conf);
}

T(closing_works_without_a_thread)
{
	start_empty();
	dns_names(rig.dns, make_names(1, VIP, NULL));
	dns_names(rig.dns, make_names(2, VIP, NULL));
	end();
	dns_close(NULL);
}

/* ---- concurrency ----------------------------------------------------- */

static void *
change_names(void *arg)
{
	(void)arg;
	for (uint32_t i = 0; i < 300; i++)
		dns_names(rig.dns, make_names(TASKS, VIP, NULL));
	return NULL;
}

static void *
come_and_go(void *arg)
{
	(void)arg;
	for (int i = 0; i < 300; i++) {
		open_task(3);
		if (i % 3 == 0)
			dns_task(rig.dns, task_id(3), -1, -1);
	}
	return NULL;
}

T(names_and_tasks_may_change_concurrently)
{
	pthread_t threads[2];

	start(3);
	OK(pthread_create(&threads[0], NULL, change_names, NULL) == 0);
	OK(pthread_create(&threads[1], NULL, come_and_go, NULL) == 0);
	for (int i = 0; i < 500; i++)
		EQ(web_of(i % 3), VIP);
	OK(pthread_join(threads[0], NULL) == 0);
	OK(pthread_join(threads[1], NULL) == 0);
	end();
}
