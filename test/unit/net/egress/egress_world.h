/*
 * egress_world.h - a simulated host: each test creates network namespaces for
 * the host, each task and the internet, with real connections between them.
 * Needs root; otherwise tests are skipped.
 */
#ifndef TEST_UNIT_NET_EGRESS_WORLD_H
#define TEST_UNIT_NET_EGRESS_WORLD_H

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "net/egress/egress.h"
#include "net/egress/egress_impl.h"
#include "net/netlink/nl.h"
#include "net/netlink/route.h"
#include "test/unit/net/netlink/namespaces.h"

#define BRIDGE "swarm-test"
#define WAIT_MS 5000
/* How long to wait before concluding that nothing arrives. */
#define SILENCE_MS 700
#define HOST "198.51.100.1"
#define INTERNET "198.51.100.2"

/* ---- namespaces ------------------------------------------------------ */

struct place {
	pid_t pid; /* keeps the namespace alive */
	int fd;
	char path[64];
};

static inline void
die_with_parent(void)
{
	prctl(PR_SET_PDEATHSIG, SIGKILL);
}

static inline struct place
new_place(void)
{
	struct place p;
	int ready[2];
	char c = 0;

	OK(pipe2(ready, O_CLOEXEC) == 0);
	p.pid = fork();
	if (p.pid == 0) {
		die_with_parent();
		if (unshare(CLONE_NEWNET) == 0)
			(void)!write(ready[1], "x", 1);
		close(ready[1]);
		for (;;)
			pause();
	}
	close(ready[1]);
	OK(read(ready[0], &c, 1) == 1);
	close(ready[0]);
	snprintf(p.path, sizeof(p.path), "/proc/%d/ns/net", p.pid);
	p.fd = open(p.path, O_RDONLY | O_CLOEXEC);
	OK(p.fd >= 0);
	return p;
}

static inline void
end_place(struct place *p)
{
	close(p->fd);
	kill(p->pid, SIGKILL);
	waitpid(p->pid, NULL, 0);
}

/* ---- connections ----------------------------------------------------- */

static inline struct sockaddr_in
at(const char *ip, uint16_t port)
{
	struct sockaddr_in sa = { .sin_family = AF_INET,
				  .sin_port = htons(port) };

	OK(inet_pton(AF_INET, ip, &sa.sin_addr) == 1);
	return sa;
}

static inline void
answer_forever(int fd, int type, const char *name)
{
	for (;;) {
		struct sockaddr_in peer;
		socklen_t len = sizeof(peer);
		char text[128], ip[INET_ADDRSTRLEN];
		int c = fd;

		if (type == SOCK_STREAM)
			c = accept(fd, (struct sockaddr *)&peer, &len);
		else if (recvfrom(fd, text, sizeof(text), 0,
				  (struct sockaddr *)&peer, &len) < 0)
			continue;
		inet_ntop(AF_INET, &peer.sin_addr, ip, sizeof(ip));
		snprintf(text, sizeof(text), "%s %s", name, ip);
		(void)!sendto(c, text, strlen(text), MSG_NOSIGNAL,
			      type == SOCK_STREAM ? NULL
						  : (struct sockaddr *)&peer,
			      type == SOCK_STREAM ? 0 : len);
		if (type == SOCK_STREAM)
			close(c);
	}
}

/* Starts a server that answers with its name and the client's address. place
 * NULL: on the host. */
static inline pid_t
serve(const struct place *place, int type, uint16_t port, const char *name)
{
	int ready[2];
	char c = 0;
	pid_t pid;

	OK(pipe2(ready, O_CLOEXEC) == 0);
	pid = fork();
	if (pid == 0) {
		struct sockaddr_in sa = at("0.0.0.0", port);
		int fd;

		die_with_parent();
		close(ready[0]);
		if (place && setns(place->fd, CLONE_NEWNET) < 0)
			_exit(1);
		fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
		if (bind(fd, (struct sockaddr *)&sa, sizeof(sa)) < 0)
			_exit(1);
		if (type == SOCK_STREAM && listen(fd, 16) < 0)
			_exit(1);
		(void)!write(ready[1], "x", 1);
		answer_forever(fd, type, name);
	}
	close(ready[1]);
	OK(read(ready[0], &c, 1) == 1);
	close(ready[0]);
	return pid;
}

static inline void
converse(int fd, const struct sockaddr_in *sa, int wait_ms, char *ret,
	 size_t cap)
{
	struct pollfd pfd = { .fd = fd, .events = POLLIN };
	ssize_t n;

	snprintf(ret, cap, "refused");
	if (connect(fd, (const struct sockaddr *)sa, sizeof(*sa)) < 0 &&
	    errno != EINPROGRESS)
		return;
	(void)send(fd, "?", 1, MSG_NOSIGNAL); /* UDP needs a first datagram */
	snprintf(ret, cap, "silence");
	if (poll(&pfd, 1, wait_ms) <= 0)
		return;
	n = recv(fd, ret, cap - 1, 0);
	/* 0: send() already reported the refusal. */
	if (n <= 0)
		snprintf(ret, cap, "refused");
	else
		ret[n] = '\0';
}

/* Connects from a place and returns the server's answer. */
static inline const char *
call_for(const struct place *place, int type, const char *ip, uint16_t port,
	 int wait_ms)
{
	static char text[128];
	struct sockaddr_in sa = at(ip, port);
	int out[2];
	ssize_t n;
	pid_t pid;

	OK(pipe2(out, O_CLOEXEC) == 0);
	pid = fork();
	if (pid == 0) {
		int fd;

		if (place && setns(place->fd, CLONE_NEWNET) < 0)
			_exit(1);
		fd = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
		converse(fd, &sa, wait_ms, text, sizeof(text));
		(void)!write(out[1], text, strlen(text));
		_exit(0);
	}
	close(out[1]);
	n = read(out[0], text, sizeof(text) - 1);
	OK(n > 0);
	text[n] = '\0';
	close(out[0]);
	waitpid(pid, NULL, 0);
	return text;
}

static inline const char *
call(const struct place *place, int type, const char *ip, uint16_t port)
{
	return call_for(place, type, ip, port, WAIT_MS);
}

/* ---- the world ------------------------------------------------------- */

static struct {
	struct egress *egress;
	const char *subnet;
	struct place one, two, internet;
	char refusals[1024];
} w;

#define ID_ONE "aaaaaaaaaaaaaaaaaaaaaaaaa"
#define ID_TWO "bbbbbbbbbbbbbbbbbbbbbbbbb"

/* Creates the host's namespace. Skips the test without root. */
static inline void
new_host(void)
{
	struct nl *nl = NULL;
	struct err e;

	t_unshare(CLONE_NEWNET);
	/* A namespace inherits it from the machine. */
	must(sysctl_set("net/ipv4/ip_forward", "0", &e), &e);
	EQ(nl_open(NETLINK_ROUTE, &nl, &e), 0);
	EQ(link_up(nl, link_find(nl, "lo", &e), &e), 0);
	nl_close(nl);
}

static inline struct route
route_v4(uint32_t to, unsigned bits, uint32_t via)
{
	const struct subnet s = { to, bits };

	return (struct route){ .to = subnet_net(&s), .via = nl_ip_v4(via) };
}

static inline void
give_address(struct nl *nl, const char *name, uint32_t address)
{
	const struct subnet s = { address, 24 };
	struct err e;
	const struct addr a = { link_find(nl, name, &e),
				.net = subnet_net(&s) };

	must(addr_add(nl, &a, &e), &e);
}

static inline void
route_by_host(const struct place *p, uint32_t host)
{
	const struct route r = route_v4(0, 0, host);
	owned(nl_closep) struct nl *nl = NULL;
	struct err e;

	must(nl_open_in(p->fd, NETLINK_ROUTE, &nl, &e), &e);
	must(route_add(nl, &r, &e), &e);
}

static inline void
add_internet(void)
{
	struct veth v = {
		.near = { .name = "up0", .netns_fd = LINK_HERE, .up = true },
		.far = { .name = "eth0", .mac = { 2, 0, 0, 0, 0, 9 } },
	};
	struct nl *nl = NULL;
	struct err e;

	w.internet = new_place();
	v.far.netns_fd = w.internet.fd;
	must(nl_open(NETLINK_ROUTE, &nl, &e), &e);
	must(link_add_veth(nl, &v, &e), &e);
	give_address(nl, "up0", 0xc6336401);
	nl_close(nl);
	must(nl_open_in(w.internet.fd, NETLINK_ROUTE, &nl, &e), &e);
	give_address(nl, "eth0", 0xc6336402);
	must(link_up(nl, link_find(nl, "eth0", &e), &e), &e);
	nl_close(nl);
}

static inline void
begin(void)
{
	struct err e;

	new_host();
	add_internet();
	must(egress_open(BRIDGE, NULL, &w.egress, &w.subnet, &e), &e);
	EQ_STR(w.subnet, "172.20.0.0/20");
	w.one = new_place();
	w.two = new_place();
	must(egress_attach(BRIDGE, ID_ONE, w.one.path, "eth0", "172.20.0.2/20",
			   "172.20.0.1", &e),
	     &e);
	must(egress_attach(BRIDGE, ID_TWO, w.two.path, "eth0", "172.20.0.3/20",
			   "172.20.0.1", &e),
	     &e);
}

static inline void
end(void)
{
	egress_close(w.egress);
	end_place(&w.one);
	end_place(&w.two);
	end_place(&w.internet);
}

static inline void
note_refusal(void *ctx, const struct host_port *p, const char *why)
{
	size_t len = strlen(w.refusals);

	OK(ctx == &w);
	snprintf(w.refusals + len, sizeof(w.refusals) - len, "%s: %s\n",
		 p->task_id, why);
}

static inline struct host_port
host_port(int protocol, uint16_t published, const char *address,
	  uint16_t target)
{
	return (struct host_port){ .task_id = "t",
				   .service_name = "web",
				   .protocol = protocol,
				   .published = published,
				   .target = target,
				   .address = address };
}

static inline void
publish(const struct host_port *v, size_t count)
{
	w.refusals[0] = '\0';
	egress_ports(w.egress, v, count, note_refusal, &w);
}

#endif
