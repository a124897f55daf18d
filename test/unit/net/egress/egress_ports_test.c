/*
 * egress_ports_test.c - host ports: which clients reach the task, and conflicts
 * with other programs. Needs root; otherwise it is skipped.
 */
#include "net/egress/egress.h"

#include <time.h>

#include "test/unit/net/egress/egress_world.h"

static void
check_ports(int type, int protocol)
{
	const struct host_port v[] = {
		host_port(protocol, 8080, "172.20.0.2", 80),
		host_port(protocol, 8081, "172.20.0.3", 80),
	};

	publish(v, ARRAY_LEN(v));
	EQ_STR(w.refusals, "");
	/* from outside, with the client's own address */
	EQ_STR(call(&w.internet, type, HOST, 8080), "one " INTERNET);
	EQ_STR(call(&w.internet, type, HOST, 8081), "two " INTERNET);
	/* from this host */
	EQ_STR(call(NULL, type, HOST, 8080), "one " HOST);
	EQ_STR(call(NULL, type, "127.0.0.1", 8080), "one 172.20.0.1");
	EQ_STR(call(NULL, type, "172.20.0.1", 8080), "one 172.20.0.1");
	EQ_STR(call(NULL, type, "172.20.0.3", 80), "two 172.20.0.1");
	/* from a task to another task and to itself: not the proxy's address */
	EQ_STR(call(&w.one, type, HOST, 8081), "two 172.20.15.253");
	EQ_STR(call(&w.one, type, HOST, 8080), "one 172.20.15.253");
	EQ_STR(call(&w.one, type, "172.20.0.1", 8080), "one 172.20.15.253");
}

T(a_host_port_reaches_its_task_from_everywhere)
{
	const struct host_port web =
		host_port(PROTO_TCP, 9090, "172.20.0.3", 80);
	struct err e;

	begin();
	serve(&w.one, SOCK_STREAM, 80, "one");
	serve(&w.one, SOCK_DGRAM, 80, "one");
	serve(&w.two, SOCK_STREAM, 80, "two");
	serve(&w.two, SOCK_DGRAM, 80, "two");
	check_ports(SOCK_STREAM, PROTO_TCP);
	check_ports(SOCK_DGRAM, PROTO_UDP);
	/* Test without br_netfilter, too. */
	(void)sysctl_set("net/bridge/bridge-nf-call-iptables", "0", &e);
	check_ports(SOCK_STREAM, PROTO_TCP);
	check_ports(SOCK_DGRAM, PROTO_UDP);
	/* The previous ports are closed. */
	publish(&web, 1);
	EQ_STR(call(NULL, SOCK_STREAM, HOST, 9090), "two " HOST);
	EQ_STR(call(NULL, SOCK_STREAM, HOST, 8080), "refused");
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8080), "refused");
	end();
}

static void
route_of_internet(void)
{
	const struct route r = route_v4(0xac140000, 20, 0xc6336401);
	struct nl *nl = NULL;
	struct err e;

	must(nl_open_in(w.internet.fd, NETLINK_ROUTE, &nl, &e), &e);
	must(route_add(nl, &r, &e), &e);
	nl_close(nl);
}

T(a_port_is_open_at_its_address_and_for_its_callers_alone)
{
	static const char *internet[] = { "fd00::/8", "198.51.100.2" };
	static const char *others[] = { "10.0.0.0/8" };
	struct host_port v[] = {
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80),
		host_port(PROTO_TCP, 8080, "172.20.0.3", 80),
		host_port(PROTO_TCP, 8081, "172.20.0.2", 80),
		host_port(PROTO_TCP, 8082, "172.20.0.2", 80),
		host_port(PROTO_TCP, 8083, "172.20.0.2", 80),
		host_port(PROTO_TCP, 8084, "172.20.0.2", 80),
	};
	struct err e;

	begin();
	serve(&w.one, SOCK_STREAM, 80, "one");
	serve(&w.two, SOCK_STREAM, 80, "two");
	v[0].host_ip = "127.0.0.1";
	v[1].host_ip = HOST;
	v[2].host_ip = "198.51.100.0/24";
	v[3].allow = (struct strings){ internet, ARRAY_LEN(internet) };
	v[4].allow = (struct strings){ others, ARRAY_LEN(others) };
	v[5].host_ip = "::1";
	publish(v, ARRAY_LEN(v));
	EQ_STR(w.refusals, "");
	EQ(egress_repair(w.egress, &e), 0);
	EQ_STR(call(NULL, SOCK_STREAM, "127.0.0.1", 8080), "one 172.20.0.1");
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8080), "two " INTERNET);
	EQ_STR(call(&w.one, SOCK_STREAM, "172.20.0.1", 8080), "refused");
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8081), "one " INTERNET);
	EQ_STR(call(NULL, SOCK_STREAM, "127.0.0.1", 8081), "refused");
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8082), "one " INTERNET);
	EQ_STR(call(NULL, SOCK_STREAM, HOST, 8083), "one " HOST);
	EQ_STR(call_for(&w.internet, SOCK_STREAM, HOST, 8083, SILENCE_MS),
	       "silence");
	EQ_STR(call(NULL, SOCK_STREAM, HOST, 8084), "refused");
	/* The sockets of the two addresses make room for that of all. */
	v[0].host_ip = NULL;
	publish(v, 1);
	EQ_STR(w.refusals, "");
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8080), "one " INTERNET);
	end();
}

/* The neighbour has a route to 127.0.0.1 through this host. */
T(a_neighbour_does_not_reach_a_port_at_the_loopback_address)
{
	const struct route r = route_v4(0x7f000001, 32, 0xc6336401);
	struct host_port p = host_port(PROTO_TCP, 8080, "172.20.0.2", 80);
	struct nl *nl = NULL;
	struct err e;

	begin();
	serve(&w.one, SOCK_STREAM, 80, "one");
	must(sysctl_set_in(w.internet.fd, "net/ipv4/conf/all/route_localnet",
			   "1", &e),
	     &e);
	must(nl_open_in(w.internet.fd, NETLINK_ROUTE, &nl, &e), &e);
	must(route_add(nl, &r, &e), &e);
	nl_close(nl);
	p.bypasses_firewall = true;
	publish(&p, 1);
	EQ_STR(call(&w.internet, SOCK_STREAM, "127.0.0.1", 8080),
	       "one " INTERNET);
	p.host_ip = "127.0.0.1";
	publish(&p, 1);
	EQ_STR(call_for(&w.internet, SOCK_STREAM, "127.0.0.1", 8080,
			SILENCE_MS),
	       "silence");
	end();
}

T(a_udp_flow_ends_when_its_caller_is_no_longer_allowed)
{
	static const char *others[] = { "10.0.0.0/8" };
	struct host_port p = host_port(PROTO_UDP, 8080, "172.20.0.2", 80);
	const struct sockaddr_in to = at(HOST, 8080);
	int here, fd;
	char said[64];

	begin();
	here = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	serve(&w.one, SOCK_DGRAM, 80, "one");
	EQ(setns(w.internet.fd, CLONE_NEWNET), 0);
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	EQ(setns(here, CLONE_NEWNET), 0);
	publish(&p, 1);
	converse(fd, &to, WAIT_MS, said, sizeof(said));
	EQ_STR(said, "one " INTERNET);
	p.allow = (struct strings){ others, ARRAY_LEN(others) };
	publish(&p, 1);
	converse(fd, &to, SILENCE_MS, said, sizeof(said));
	EQ_STR(said, "silence");
	close(fd);
	close(here);
	end();
}

T(unpublished_ports_are_not_forwarded)
{
	const struct host_port web =
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80);

	begin();
	route_of_internet();
	serve(&w.one, SOCK_STREAM, 80, "one");
	serve(&w.one, SOCK_STREAM, 81, "secret");
	publish(&web, 1);
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8080), "one " INTERNET);
	EQ_STR(call_for(&w.internet, SOCK_STREAM, "172.20.0.2", 81, SILENCE_MS),
	       "silence");
	EQ_STR(call_for(&w.internet, SOCK_STREAM, "172.20.0.2", 80, SILENCE_MS),
	       "silence");
	end();
}

static void
end_server(pid_t pid)
{
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
}

T(a_used_port_is_refused_with_its_holder)
{
	const struct host_port v[] = {
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80),
		host_port(PROTO_UDP, 8080, "172.20.0.2", 80),
		host_port(PROTO_TCP, 8082, "172.20.0.3", 80),
		host_port(PROTO_TCP, 8082, "172.20.0.2", 80),
		host_port(PROTO_SCTP, 8083, "172.20.0.2", 80),
		host_port(PROTO_TCP, 8084, "", 80),
	};
	char want[1024];
	pid_t tcp, udp;

	begin();
	prctl(PR_SET_NAME, "squatter");
	tcp = serve(NULL, SOCK_STREAM, 8080, "squatter");
	udp = serve(NULL, SOCK_DGRAM, 8080, "squatter");
	serve(&w.two, SOCK_STREAM, 80, "two");
	publish(v, ARRAY_LEN(v));
	snprintf(want, sizeof(want),
		 "t: Host port 8080/tcp is already in use by squatter (pid "
		 "%d); stop it or publish another port.\n"
		 "t: Host port 8082/tcp is already published by service web "
		 "on this host.\n"
		 "t: The task has no IPv4 address.\n"
		 "t: Host port 8080/udp is already in use by squatter (pid "
		 "%d); stop it or publish another port.\n",
		 tcp, udp);
	EQ_STR(w.refusals, want);
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8082), "two " INTERNET);
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 8080),
	       "squatter " INTERNET);
	end_server(tcp);
	end_server(udp);
	publish(v, 2); /* taken once it is free */
	EQ_STR(w.refusals, "");
	end();
}

T(published_ports_are_held)
{
	const struct host_port v[] = {
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80),
		host_port(PROTO_UDP, 8080, "172.20.0.2", 80),
	};
	struct sockaddr_in sa = at("0.0.0.0", 8080);
	static const int types[] = { SOCK_STREAM, SOCK_DGRAM };
	const int on = 1;

	begin();
	publish(v, ARRAY_LEN(v));
	EQ_STR(w.refusals, "");
	for (size_t i = 0; i < ARRAY_LEN(types); i++) {
		int fd = socket(AF_INET, types[i] | SOCK_CLOEXEC, 0);

		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
		EQ(bind(fd, (struct sockaddr *)&sa, sizeof(sa)), -1);
		EQ(errno, EADDRINUSE);
		close(fd);
	}
	end();
}

/* Sends again from the same UDP socket, like a real client. */
static const char *
ask_again(int fd)
{
	static char text[128];
	struct sockaddr_in sa = at("127.0.0.1", 8053);

	converse(fd, &sa, WAIT_MS, text, sizeof(text));
	return text;
}

static int
listen_here(void *ctx, struct err *e)
{
	const struct sockaddr_in sa = at("0.0.0.0", 80);
	int *fd = ctx;

	(void)e;
	*fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	EQ(bind(*fd, (const struct sockaddr *)&sa, sizeof(sa)), 0);
	return listen(*fd, 1);
}

/* Returns the kernel's timeout in seconds for a connection whose client has
 * finished sending, or 0 if there is none. */
static unsigned
timeout_now(void)
{
	char line[512];
	unsigned seconds = 0;
	FILE *f = fopen("/proc/net/nf_conntrack", "re");

	OK(f != NULL);
	while (fgets(line, sizeof(line), f) != NULL)
		if (strstr(line, " CLOSE_WAIT ") != NULL)
			OK(sscanf(line, "%*s %*s tcp %*s %u", &seconds) == 1);
	fclose(f);
	return seconds;
}

static unsigned
timeouts(void)
{
	const struct timespec pause = { .tv_nsec = 10000000 };
	unsigned seconds = 0;

	for (int ms = 0; seconds == 0 && ms < WAIT_MS; ms += 10) {
		(void)nanosleep(&pause, NULL);
		seconds = timeout_now();
	}
	return seconds;
}

T(half_closed_connections_last_for_days)
{
	const struct host_port web =
		host_port(PROTO_TCP, 8080, "172.20.0.2", 80);
	const struct sockaddr_in sa = at("127.0.0.1", 8080);
	int fd, task = -1;
	struct err e;

	begin();
	publish(&web, 1);
	must(netns_do(w.one.fd, listen_here, &task, &e), &e);
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	EQ(connect(fd, (const struct sockaddr *)&sa, sizeof(sa)), 0);
	EQ(shutdown(fd, SHUT_WR), 0);
	OK(timeouts() > 86400);
	publish(&web, 1); /* other ports do not affect it */
	OK(timeouts() > 86400);
	close(fd);
	close(task);
	end();
}

T(a_udp_flow_moves_with_its_port)
{
	const struct host_port one =
		host_port(PROTO_UDP, 8053, "172.20.0.2", 53);
	const struct host_port two =
		host_port(PROTO_UDP, 8053, "172.20.0.3", 53);
	int fd;

	begin();
	serve(&w.one, SOCK_DGRAM, 53, "one");
	serve(&w.two, SOCK_DGRAM, 53, "two");
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	publish(&one, 1);
	EQ_STR(ask_again(fd), "one 172.20.0.1");
	publish(&two, 1);
	EQ_STR(ask_again(fd), "two 172.20.0.1");
	close(fd);
	end();
}

T(thousands_of_ports_fit_one_transaction)
{
	static struct host_port v[3000];

	begin();
	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		v[i] = host_port(i % 2 ? PROTO_TCP : PROTO_UDP,
				 (uint16_t)(20000 + i), "172.20.0.2", 80);
	serve(&w.one, SOCK_STREAM, 80, "one");
	publish(v, ARRAY_LEN(v));
	EQ_STR(w.refusals, "");
	EQ_STR(call(&w.internet, SOCK_STREAM, HOST, 22999), "one " INTERNET);
	end();
}
