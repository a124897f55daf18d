/*
 * relay_test.c - published ports for IPv6 clients, with real sockets on
 * loopback. Skipped on hosts without IPv6.
 */
#include "net/relay/relay_impl.h"

#include <arpa/inet.h>
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "net/netlink/addr.h"
#include "net/netlink/link.h"
#include "test/t.h"
#include "test/unit/net/netlink/namespaces.h"

#define WAIT_MS 30000
#define PORT 18080
#define BIG 3000000

enum standing { GONE = -1, DRAINS, TAKES };
static void report_tasks(enum standing first, enum standing second);

static bool is_mesh; /* see new_mesh() */
static struct relay *relay;
static char run[] = "/tmp/swarm-relay-XXXXXX";
static int starts;
static int server_tcp, server_udp;
static uint16_t tcp_port, udp_port;

static int
serve(int type, uint16_t *ret_port)
{
	struct sockaddr_in sa = { .sin_family = AF_INET,
				  .sin_addr = { htonl(INADDR_LOOPBACK) } };
	socklen_t len = sizeof(sa);
	int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);

	OK(fd >= 0 && bind(fd, (struct sockaddr *)&sa, len) == 0);
	OK(type == SOCK_DGRAM || listen(fd, 8) == 0);
	OK(getsockname(fd, (struct sockaddr *)&sa, &len) == 0);
	*ret_port = ntohs(sa.sin_port);
	return fd;
}

static void
nap(int ms)
{
	nanosleep(&(struct timespec){ ms / 1000, ms % 1000 * 1000000L }, NULL);
}

/* The test runs the relay as a thread, which shares this process's
 * resources. */
static void *
serve_all(void *dir)
{
	(void)relay_serve(dir);
	free(dir);
	return NULL;
}

static void
start(void *ctx, const char *dir)
{
	pthread_t t;

	(void)ctx;
	starts++;
	OK(pthread_create(&t, NULL, serve_all, strdup(dir)) == 0);
	pthread_detach(t);
	for (int i = 0; i < WAIT_MS && !relay_is_locked(dir); i++)
		nap(1);
}

static struct relay_config config = {
	.run = run, .spaces = "/nowhere/net-", .version = "1", .start = start
};

static void
report_ports(void)
{
	const struct host_port ports[2] = {
		{ .protocol = PROTO_TCP,
		  .published = PORT,
		  .target = tcp_port,
		  .address = "127.0.0.1" },
		{ .protocol = PROTO_UDP,
		  .published = PORT,
		  .target = udp_port,
		  .address = "127.0.0.1" },
	};

	relay_ports(relay, ports, 2);
}

static void
remove_run(void)
{
	char command[80];

	snprintf(command, sizeof(command), "rm -rf %s", run);
	(void)!system(command);
}

/* Avoids conflicts with other users of the port. Without root, uses the host's
 * network. */
static void
own_network(void)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct err e;

	if (unshare(CLONE_NEWNET) < 0)
		return;
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	must(link_up(nl, link_find(nl, "lo", &e), &e), &e);
}

static void
new_relay(void)
{
	if (!is_mesh)
		own_network();
	t_needs_ipv6();
	OK(mkdtemp(run) != NULL);
	OK(atexit(remove_run) == 0);
	server_tcp = serve(SOCK_STREAM, &tcp_port);
	server_udp = serve(SOCK_DGRAM, &udp_port);
	config.loop = ev_loop_new(0);
	relay = relay_open(&config);
	if (is_mesh) /* the relay must know the tasks before it has the port */
		report_tasks(TAKES, GONE);
	report_ports();
}

static bool
is_served(void)
{
	char dir[64];

	snprintf(dir, sizeof(dir), "%s/relay", run);
	return relay_is_locked(dir);
}

static int
dial_at(int type, struct in6_addr at)
{
	const struct sockaddr_in6 sa = { .sin6_family = AF_INET6,
					 .sin6_port = htons(PORT),
					 .sin6_addr = at };
	const struct timeval wait = { WAIT_MS / 1000, 0 };

	for (int i = 0; i < WAIT_MS / 10; i++) {
		int fd = socket(AF_INET6, type | SOCK_CLOEXEC, 0);

		OK(fd >= 0);
		OK(setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &wait,
			      sizeof(wait)) == 0);
		if (connect(fd, (const struct sockaddr *)&sa, sizeof(sa)) == 0)
			return fd;
		close(fd);
		nap(10);
	}
	return -1;
}

static int
dial(int type)
{
	return dial_at(type, (struct in6_addr)IN6ADDR_LOOPBACK_INIT);
}

/* Echoes until the client has finished sending, then sends "end" and closes. */
static void *
echo(void *arg)
{
	char bytes[8192];
	int fd = accept(server_tcp, NULL, NULL);
	ssize_t n;

	(void)arg;
	while ((n = recv(fd, bytes, sizeof(bytes), 0)) > 0)
		(void)!send(fd, bytes, (size_t)n, MSG_NOSIGNAL);
	(void)!send(fd, "end", 3, MSG_NOSIGNAL);
	close(fd);
	return NULL;
}

static void *
send_big(void *arg)
{
	static char bytes[BIG];
	int fd = *(int *)arg;

	for (size_t i = 0; i < BIG; i++)
		bytes[i] = (char)(i * 7 + i / 251);
	for (size_t at = 0; at < BIG;) {
		ssize_t n = send(fd, bytes + at, BIG - at, MSG_NOSIGNAL);

		OK(n > 0);
		at += (size_t)n;
	}
	OK(shutdown(fd, SHUT_WR) == 0);
	return NULL;
}

T(data_and_the_end_of_each_direction_are_forwarded)
{
	pthread_t server, client;
	char bytes[4096];
	size_t got = 0;
	ssize_t n;
	int fd;

	new_relay();
	OK(pthread_create(&server, NULL, echo, NULL) == 0);
	fd = dial(SOCK_STREAM);
	OK(fd >= 0);
	OK(pthread_create(&client, NULL, send_big, &fd) == 0);
	while ((n = recv(fd, bytes, sizeof(bytes), 0)) > 0) {
		for (size_t i = 0; i < (size_t)n && got + i < BIG; i++)
			EQ(bytes[i], (char)((got + i) * 7 + (got + i) / 251));
		got += (size_t)n;
	}
	EQ(n, 0);
	EQ(got, BIG + 3);
	pthread_join(client, NULL);
	pthread_join(server, NULL);
	close(fd);
	relay_close(relay);
}

static double
cpu_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

/* New connections wait, and the thread does not busy-loop. */
T(running_out_of_descriptors_pauses_the_relay)
{
	struct rlimit old, low;
	pthread_t server;
	double before;
	char byte;
	int fd, first, spare;

	new_relay();
	close(dial(SOCK_STREAM)); /* the relay is listening */
	close(accept(server_tcp, NULL, NULL));
	nap(100);
	fd = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
	first = spare = dup(fd); /* the lowest free descriptor */
	EQ(getrlimit(RLIMIT_NOFILE, &old), 0);
	low = old;
	low.rlim_cur = (rlim_t)first + 1;
	EQ(setrlimit(RLIMIT_NOFILE, &low), 0);
	OK(connect(fd,
		   (const struct sockaddr *)&(struct sockaddr_in6){
			   .sin6_family = AF_INET6,
			   .sin6_port = htons(PORT),
			   .sin6_addr = IN6ADDR_LOOPBACK_INIT },
		   sizeof(struct sockaddr_in6)) == 0);
	before = cpu_s();
	nap(500);
	IN_TIME(cpu_s() - before < 0.1);
	EQ(setrlimit(RLIMIT_NOFILE, &old), 0);
	close(spare);
	OK(pthread_create(&server, NULL, echo, NULL) == 0);
	EQ(send(fd, "a", 1, 0), 1);
	EQ(recv(fd, &byte, 1, 0), 1);
	close(fd);
	pthread_join(server, NULL);
	relay_close(relay);
}

/* Looks for our connection in the kernel's list: established, empty queues,
 * keepalive timer (2). */
static bool
is_kept_alive(void)
{
	FILE *f = fopen("/proc/self/net/tcp6", "re");
	char line[256];
	bool is = false;

	OK(f != NULL);
	while (fgets(line, sizeof(line), f) != NULL)
		if (strstr(line, ":46A0 ") != NULL &&
		    strstr(line, " 01 00000000:00000000 02:") != NULL)
			is = true;
	fclose(f);
	return is;
}

T(keepalive_detects_vanished_clients)
{
	bool is = false;
	int fd;

	new_relay();
	fd = dial(SOCK_STREAM);
	OK(accept(server_tcp, NULL, NULL) >= 0);
	for (int i = 0; i < WAIT_MS / 10 && !is; i++) {
		is = is_kept_alive();
		nap(10);
	}
	OK(is);
	close(fd);
	relay_close(relay);
}

T(a_port_without_a_server_ends_the_connection)
{
	char c;
	int fd;

	new_relay();
	fd = dial(SOCK_STREAM);
	OK(fd >= 0);
	close(server_tcp);
	close(fd);
	fd = dial(SOCK_STREAM);
	OK(fd >= 0);
	OK(recv(fd, &c, 1, 0) <= 0);
	close(fd);
	relay_close(relay);
}

/* Datagrams sent too early are lost, so wait until the kernel lists the
 * port. */
static void
wait_for_udp(void)
{
	char line[256];
	bool is = false;

	for (int i = 0; i < WAIT_MS / 10 && !is; i++) {
		FILE *f = fopen("/proc/self/net/udp6", "re");

		OK(f != NULL);
		while (fgets(line, sizeof(line), f) != NULL)
			is |= strstr(line, ":46A0 ") != NULL;
		fclose(f);
		nap(10);
	}
	OK(is);
}

T(datagrams_are_answered_to_their_sender)
{
	struct sockaddr_in from;
	socklen_t len = sizeof(from);
	char bytes[16];
	int one, two;

	new_relay();
	wait_for_udp();
	one = dial(SOCK_DGRAM);
	two = dial(SOCK_DGRAM);
	EQ(send(one, "one", 3, 0), 3);
	EQ(recvfrom(server_udp, bytes, sizeof(bytes), 0,
		    (struct sockaddr *)&from, &len),
	   3);
	EQ(send(two, "two!", 4, 0), 4);
	EQ(sendto(server_udp, "eno", 3, 0, (struct sockaddr *)&from, len), 3);
	EQ(recvfrom(server_udp, bytes, sizeof(bytes), 0,
		    (struct sockaddr *)&from, &len),
	   4);
	EQ(sendto(server_udp, "!owt", 4, 0, (struct sockaddr *)&from, len), 4);
	EQ(recv(one, bytes, sizeof(bytes), 0), 3);
	OK(memcmp(bytes, "eno", 3) == 0);
	EQ(recv(two, bytes, sizeof(bytes), 0), 4);
	OK(memcmp(bytes, "!owt", 4) == 0);
	relay_close(relay);
}

T(connections_survive_their_port)
{
	pthread_t server;
	char bytes[8];
	int fd, other;

	new_relay();
	OK(pthread_create(&server, NULL, echo, NULL) == 0);
	fd = dial(SOCK_STREAM);
	EQ(send(fd, "a", 1, 0), 1);
	EQ(recv(fd, bytes, sizeof(bytes), 0), 1);
	relay_ports(relay, NULL, 0);
	for (int i = 0, code = 0; code == 0; i++) {
		OK(i < WAIT_MS / 10);
		nap(10);
		other = socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
		code = connect(other,
			       (const struct sockaddr *)&(struct sockaddr_in6){
				       .sin6_family = AF_INET6,
				       .sin6_port = htons(PORT),
				       .sin6_addr = IN6ADDR_LOOPBACK_INIT },
			       sizeof(struct sockaddr_in6));
		close(other);
	}
	EQ(send(fd, "b", 1, 0), 1);
	EQ(recv(fd, bytes, sizeof(bytes), 0), 1);
	close(fd);
	pthread_join(server, NULL);
	relay_close(relay);
}

/* A later daemon finds the running process. A daemon of another version lets it
 * finish its connections. */
T(connections_survive_the_daemon_and_its_version)
{
	pthread_t server;
	char byte;
	int fd;

	new_relay();
	OK(pthread_create(&server, NULL, echo, NULL) == 0);
	fd = dial(SOCK_STREAM);
	EQ(starts, 1);
	for (int i = 0; i < 3; i++) {
		relay_close(relay);
		EQ(send(fd, "a", 1, 0), 1);
		EQ(recv(fd, &byte, 1, 0), 1);
		if (i == 1)
			config.version = "2";
		relay = relay_open(&config);
		report_ports();
		EQ(send(fd, "a", 1, 0), 1);
		EQ(recv(fd, &byte, 1, 0), 1);
		EQ(starts, i < 1 ? 1 : 2);
	}
	close(fd);
	pthread_join(server, NULL);
	fd = dial(SOCK_STREAM); /* the new process has the port now */
	OK(fd >= 0);
	close(fd);
	relay_ports(relay, NULL, 0);
	for (int i = 0; i < WAIT_MS / 10 && is_served(); i++)
		nap(10);
	OK(!is_served()); /* exits when nothing is left to do */
	relay_close(relay);
}

T(an_incomplete_configuration_is_rejected)
{
	struct relay_goal goal = { .port = 80, .target = 80 };
	struct relay_settings w = { .goals = &goal, .goal_count = 1 }, got;
	struct buf b = { 0 };

	relay_version = "1";
	relay_settings_pack(&w, &b);
	EQ(relay_settings_unpack(b.p, b.len, &got), 0);
	EQ(got.goal_count, 1);
	EQ(got.goals[0].port, 80);
	relay_settings_fini(&got);
	for (size_t len = 0; len < b.len; len++)
		EQ(relay_settings_unpack(b.p, len, &got), -EPROTO);
	relay_version = "2";
	EQ(relay_settings_unpack(b.p, b.len, &got), -EPROTO);
	buf_fini(&b);
}

/* A symbolic link is not followed, so it simulates a file that cannot be
 * opened. */
T(an_unreadable_configuration_is_retried_without_load)
{
	char dir[] = "/tmp/swarm-relay-XXXXXX", path[64];
	struct timespec used;
	pthread_t server;

	relay_version = "1";
	OK(mkdtemp(dir) != NULL);
	snprintf(path, sizeof(path), "%s/wish", dir);
	EQ(symlink("/", path), 0);
	EQ(pthread_create(&server, NULL, serve_all, strdup(dir)), 0);
	nap(500);
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
	EQ(unlink(path), 0);
	EQ(pthread_join(server, NULL), 0);
	snprintf(path, sizeof(path), "%s/lock-1", dir);
	EQ(unlink(path), 0);
	EQ(rmdir(dir), 0);
	IN_TIME(used.tv_sec == 0 && used.tv_nsec < 100000000);
}

/* ---- restarts -------------------------------------------------------- */

static pid_t process;

/* Starts a real process, except that the first start fails. */
static void
start_process(void *ctx, const char *dir)
{
	(void)ctx;
	if (starts++ == 0)
		return;
	process = fork();
	if (process == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		_exit(relay_serve(dir));
	}
}

static void
run_until_served(void)
{
	for (int i = 0; i < WAIT_MS / 10 && !is_served(); i++) {
		ev_run(config.loop, EVRUN_NOWAIT);
		nap(10);
	}
	OK(is_served());
}

T(a_failed_or_killed_process_is_restarted)
{
	ev_tstamp killed;
	bool reported = false;
	int fd;

	config.start = start_process;
	new_relay();
	OK(!is_served());
	/* Retried, because this process may have been delayed. */
	for (int i = 0; i < 5 && !reported; i++) {
		run_until_served();
		ev_run(config.loop, EVRUN_NOWAIT);
		EQ(kill(process, SIGKILL), 0);
		EQ(waitpid(process, NULL, 0), process);
		OK(!is_served());
		killed = ev_time();
		ev_run(config.loop, EVRUN_ONCE);
		reported = ev_time() - killed < 1.;
	}
	IN_TIME(reported); /* inotify reported it, not the timer */
	run_until_served();
	fd = dial(SOCK_STREAM);
	OK(fd >= 0);
	EQ(kill(process, SIGKILL), 0);
	relay_close(relay);
}

/* ---- connecting with the client's address ---------------------------- */

#define TARGET 9000

static const struct in6_addr host = { { { 0xfd, [15] = 1 } } };

static struct ip
address_of(int task)
{
	struct ip v4;

	OK(ip_parse(task == 0 ? "10.0.0.10" : "10.0.0.11", &v4));
	return v4;
}

static bool
is_readable(int fd, int ms)
{
	return poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, ms) == 1;
}

/* The kernel adds an IPv6 address's local route in the background, which takes
 * long while other network namespaces change. Until then, packets are lost. */
static void
await_local_route(const struct ip *ip)
{
	struct sockaddr_in6 sa = { .sin6_family = AF_INET6 };
	socklen_t len = sizeof(sa);
	int fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	memcpy(&sa.sin6_addr, ip, sizeof(*ip));
	OK(bind(fd, (struct sockaddr *)&sa, len) == 0);
	OK(getsockname(fd, (struct sockaddr *)&sa, &len) == 0);
	for (int i = 0; i < WAIT_MS / 10 && !is_readable(fd, 10); i++)
		(void)!sendto(fd, "a", 1, 0, (struct sockaddr *)&sa, len);
	OK(is_readable(fd, 0));
	close(fd);
}

static void
add_address(const struct ip *ip)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct addr a = { .net = { *ip, 128 } };
	struct err e;

	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	a.link = link_find(nl, "lo", &e);
	must(link_up(nl, a.link, &e), &e);
	must(addr_add(nl, &a, &e), &e);
	await_local_route(ip);
}

/* Simulates a host that is also the ingress network, with two tasks. */
static void
new_mesh(int type, int ret_tasks[2])
{
	struct ip ip;

	t_needs_ipv6();
	ns_host();
	memcpy(&ip, &host, sizeof(ip));
	add_address(&ip);
	EQ(symlink("/proc/self/ns/net", NETNS_DIR "/net-7"), 0);
	config.spaces = NETNS_DIR "/net-";
	for (int i = 0; i < 2; i++) {
		struct sockaddr_in6 sa = { .sin6_family = AF_INET6,
					   .sin6_port = htons(TARGET) };

		ip = address_of(i);
		ip = fact_ipv6(&ip);
		add_address(&ip);
		memcpy(&sa.sin6_addr, &ip, sizeof(ip));
		ret_tasks[i] = socket(AF_INET6, type | SOCK_CLOEXEC, 0);
		OK(bind(ret_tasks[i], (struct sockaddr *)&sa, sizeof(sa)) == 0);
		OK(type == SOCK_DGRAM || listen(ret_tasks[i], 8) == 0);
	}
	is_mesh = true;
	new_relay();
}

static void
report_tasks(enum standing first, enum standing second)
{
	const enum standing all[] = { first, second };
	struct facts f = { 0 };

	for (int i = 0; i < 4; i++) {
		struct fact x;

		fact_init(&x, FACT_BACKEND, 7);
		x.key.proto = i < 2 ? IPPROTO_TCP : IPPROTO_UDP;
		x.key.port = i < 2 ? tcp_port : udp_port;
		x.key.to = address_of(i % 2);
		x.key.to_port = TARGET;
		x.value.weight = all[i % 2] == TAKES;
		if (all[i % 2] != GONE)
			facts_add(&f, &x);
	}
	relay_tasks(relay, f.v, f.count);
	mem_free(f.v);
}

/* Sends repeatedly until the task receives a datagram. */
static bool
gets_to(int client, int task)
{
	char byte;

	for (int i = 0; i < WAIT_MS / 100; i++) {
		(void)!send(client, "a", 1, 0);
		if (is_readable(task, 100))
			return recv(task, &byte, 1, 0) == 1;
	}
	return false;
}

/*
 * Creates a client whose datagrams reach that task. If this machine stalls for
 * a moment, the relay assumes that the task does not answer, and sends this
 * client's datagrams elsewhere for good. A second later, a new client reaches
 * the task.
 */
static int
client_of(int task)
{
	for (int i = 0; i < WAIT_MS / 1000; i++) {
		int client = dial_at(SOCK_DGRAM, host);
		char byte;

		for (int k = 0; k < 10; k++) {
			(void)!send(client, "a", 1, 0);
			if (is_readable(task, 100)) {
				EQ(recv(task, &byte, 1, 0), 1);
				return client;
			}
		}
		close(client);
	}
	return -1;
}

T(datagrams_move_when_their_task_is_removed)
{
	int tasks[2], client;

	new_mesh(SOCK_DGRAM, tasks);
	client = client_of(tasks[0]);
	OK(client >= 0);
	report_tasks(DRAINS, TAKES);
	nap(200);
	OK(gets_to(client, tasks[0]));
	report_tasks(GONE, TAKES);
	OK(gets_to(client, tasks[1]));
	relay_close(relay);
}

T(a_connection_is_reset_when_its_task_is_removed)
{
	int tasks[2], client, task;
	char byte;

	new_mesh(SOCK_STREAM, tasks);
	client = dial_at(SOCK_STREAM, host);
	OK(is_readable(tasks[0], WAIT_MS));
	task = accept(tasks[0], NULL, NULL);
	report_tasks(DRAINS, TAKES);
	nap(200);
	OK(gets_to(client, task));
	EQ(send(task, "b", 1, 0), 1);
	EQ(recv(client, &byte, 1, 0), 1);
	report_tasks(GONE, TAKES);
	EQ(recv(client, &byte, 1, 0), -1);
	EQ(errno, ECONNRESET);
	relay_close(relay);
}
