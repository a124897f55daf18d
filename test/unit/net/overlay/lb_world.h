/*
 * lb_world.h - a network for the load balancer's tests: a namespace for the
 * load balancer with a bridge and three tasks on it, and a client that is
 * connected to it by a separate link. Each task answers every message with
 * "NAME CALLER" and closes the connection after "!". Needs root.
 */
#ifndef TEST_UNIT_NET_OVERLAY_LB_WORLD_H
#define TEST_UNIT_NET_OVERLAY_LB_WORLD_H

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "net/overlay/lb.h"
#include "test/t.h"

#define TASKS 3
#define VIP "10.9.9.9"
#define OTHER_VIP "10.9.9.10"
#define THIRD_VIP "10.9.9.11"
#define LEG "10.9.1.1"
#define CLIENT "10.9.1.2"
#define NETWORK 4097
#define WAIT_MS 5000
#define TALKS_MAX 256

#define TCP IPPROTO_TCP
#define UDP IPPROTO_UDP
#define SCTP IPPROTO_SCTP

/* Defines a test for each load balancer with the same body. */
#define BOTH(id)                                                               \
	static void both_##id(void);                                           \
	T(nftables_##id)                                                       \
	{                                                                      \
		new_world(LB_NFT);                                             \
		both_##id();                                                   \
	}                                                                      \
	T(ipvs_##id)                                                           \
	{                                                                      \
		new_world(LB_IPVS);                                            \
		both_##id();                                                   \
	}                                                                      \
	static void both_##id(void)

struct netns {
	pid_t pid; /* process that keeps the namespace */
	int fd;
};

static struct {
	int home;
	struct netns lb, client, tasks[TASKS];
	/* where connections come from; normally the client */
	const struct netns *caller;
	enum lb_kind kind;
	struct lb *balancer;
} w;

static const char *const task_ips[TASKS] = { "10.9.2.11", "10.9.2.12",
					     "10.9.2.13" };

/* ---- namespaces ---------------------------------------------------------- */

static inline struct netns
new_netns(void)
{
	struct netns p;
	char path[64], c = 0;
	int ready[2];

	OK(pipe2(ready, O_CLOEXEC) == 0);
	p.pid = fork();
	if (p.pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (unshare(CLONE_NEWNET) == 0)
			(void)!write(ready[1], "x", 1);
		close(ready[1]);
		for (;;)
			pause();
	}
	close(ready[1]);
	OK(read(ready[0], &c, 1) == 1);
	close(ready[0]);
	snprintf(path, sizeof(path), "/proc/%d/ns/net", p.pid);
	p.fd = open(path, O_RDONLY | O_CLOEXEC);
	OK(p.fd >= 0);
	return p;
}

static inline void
enter(const struct netns *p)
{
	OK(setns(p ? p->fd : w.home, CLONE_NEWNET) == 0);
}

/* Runs a shell command in a namespace. */
static inline void in(const struct netns *p, const char *fmt,
		      ...)printf_like(2, 3);

static inline void
in(const struct netns *p, const char *fmt, ...)
{
	char command[4096];
	va_list ap;

	va_start(ap, fmt);
	OK(vsnprintf(command, sizeof(command), fmt, ap) < (int)sizeof(command));
	va_end(ap);
	enter(p);
	T_ROW(command);
	EQ(system(command), 0);
	T_ROW("");
	enter(NULL);
}

/* ---- tasks --------------------------------------------------------------- */

static inline int
listen_at(int protocol, uint16_t port)
{
	const struct sockaddr_in sa = { .sin_family = AF_INET,
					.sin_port = htons(port) };
	const int on = 1;
	int type = protocol == IPPROTO_UDP ? SOCK_DGRAM : SOCK_STREAM;
	int fd = socket(AF_INET, type | SOCK_CLOEXEC, protocol);

	if (fd < 0)
		return -1; /* the kernel has no SCTP */
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(fd, (const struct sockaddr *)&sa, sizeof(sa)) < 0)
		return -1;
	if (type == SOCK_STREAM && listen(fd, 128) < 0)
		return -1;
	return fd;
}

static inline void
answer(int fd, const char *name, const struct sockaddr_in *peer, bool to)
{
	char text[64], ip[INET_ADDRSTRLEN];

	inet_ntop(AF_INET, &peer->sin_addr, ip, sizeof(ip));
	snprintf(text, sizeof(text), "%s %s", name, ip);
	(void)!sendto(fd, text, strlen(text), MSG_NOSIGNAL,
		      to ? (const struct sockaddr *)peer : NULL,
		      to ? sizeof(*peer) : 0);
}

/* Returns false if the connection must be closed. */
static inline bool
hear(int fd, const char *name, bool datagram)
{
	struct sockaddr_in peer;
	socklen_t len = sizeof(peer);
	char text[128];
	ssize_t n;

	if (datagram) {
		if (recvfrom(fd, text, sizeof(text), 0,
			     (struct sockaddr *)&peer, &len) >= 0)
			answer(fd, name, &peer, true);
		return true;
	}
	n = recv(fd, text, sizeof(text), 0);
	if (n > 0 && text[0] != '!' &&
	    getpeername(fd, (struct sockaddr *)&peer, &len) == 0)
		answer(fd, name, &peer, false);
	return n > 0 && text[0] != '!';
}

static inline void
serve_forever(const char *name, struct pollfd *p, int listeners, int udp)
{
	nfds_t count = (nfds_t)listeners;

	for (;;) {
		(void)poll(p, count, -1);
		for (nfds_t i = 0; i < count; i++) {
			if (p[i].revents == 0)
				continue;
			if ((int)i < listeners && (int)i != udp) {
				int fd = accept(p[i].fd, NULL, NULL);

				if (fd >= 0 && count < TALKS_MAX)
					p[count++] =
						(struct pollfd){ fd, POLLIN,
								 0 };
				else
					close(fd);
			} else if (!hear(p[i].fd, name, (int)i == udp)) {
				close(p[i].fd);
				p[i] = p[--count];
			}
		}
	}
}

/* Listens on TCP 80 and 81, UDP 53, and SCTP 90 if the kernel has it. */
static inline void
start_task(const struct netns *p, int i)
{
	static struct pollfd polls[TALKS_MAX];
	int ready[2], listeners = 3;
	char name[8], c = 0;

	OK(pipe2(ready, O_CLOEXEC) == 0);
	if (fork() == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		enter(p);
		snprintf(name, sizeof(name), "b%d", i);
		polls[0] = (struct pollfd){ listen_at(IPPROTO_UDP, 53), POLLIN,
					    0 };
		polls[1] = (struct pollfd){ listen_at(IPPROTO_TCP, 80), POLLIN,
					    0 };
		polls[2] = (struct pollfd){ listen_at(IPPROTO_TCP, 81), POLLIN,
					    0 };
		polls[3] = (struct pollfd){ listen_at(IPPROTO_SCTP, 90), POLLIN,
					    0 };
		listeners += polls[3].fd >= 0;
		if (polls[0].fd >= 0 && polls[1].fd >= 0 && polls[2].fd >= 0)
			(void)!write(ready[1], "x", 1);
		serve_forever(name, polls, listeners, 0);
	}
	close(ready[1]);
	OK(read(ready[0], &c, 1) == 1);
	close(ready[0]);
}

/* ---- setting up ---------------------------------------------------------- */

/* Runs few programs, since starting one is slow in an emulator. */
static inline void
wire(void)
{
	in(&w.lb,
	   "echo 1 >/proc/sys/net/ipv4/ip_forward; ip -batch - <<E\n"
	   "link set lo up\n"
	   "link add br0 type bridge\n"
	   "addr add 10.9.2.1/24 dev br0\n"
	   "addr add " VIP "/32 dev br0\n"
	   "addr add " OTHER_VIP "/32 dev br0\n"
	   "addr add " THIRD_VIP "/32 dev br0\n"
	   "link set br0 up\n"
	   "link add leg type veth peer name eth0 netns %d\n"
	   "link add b0 type veth peer name eth0 netns %d\n"
	   "link add b1 type veth peer name eth0 netns %d\n"
	   "link add b2 type veth peer name eth0 netns %d\n"
	   "link set b0 master br0 up\n"
	   "link set b1 master br0 up\n"
	   "link set b2 master br0 up\n"
	   "addr add " LEG "/24 dev leg\n"
	   "link set leg up\n"
	   "E",
	   w.client.pid, w.tasks[0].pid, w.tasks[1].pid, w.tasks[2].pid);
	for (int i = -1; i < TASKS; i++)
		in(i < 0 ? &w.client : &w.tasks[i],
		   "ip -batch - <<E\n"
		   "link set lo up\n"
		   "addr add %s/24 dev eth0\n"
		   "link set eth0 up\n"
		   "route add default via %s\n"
		   "E",
		   i < 0 ? CLIENT : task_ips[i], i < 0 ? LEG : "10.9.2.1");
	for (int i = 0; i < TASKS; i++)
		start_task(&w.tasks[i], i + 1);
}

/* Asks the kernel, without the code under test. */
static inline bool
has(enum lb_kind kind)
{
	if (kind == LB_IPVS)
		return system("test -e /proc/net/ip_vs || "
			      "modprobe -q ip_vs 2>/dev/null") == 0;
	t_needs_program("nft");
	return system("nft list tables >/dev/null") == 0;
}

static inline void
new_world(enum lb_kind kind)
{
	struct err e;

	t_unshare(CLONE_NEWNET);
	w.home = open("/proc/self/ns/net", O_RDONLY | O_CLOEXEC);
	if (kind == LB_IPVS && !has(kind))
		T_SKIP("ipvs", "this kernel has no IPVS");
	if (kind != LB_IPVS && !has(kind))
		T_SKIP("nftables", "this kernel has no nftables");
	w.kind = kind;
	w.lb = new_netns();
	w.client = new_netns();
	w.caller = &w.client;
	for (int i = 0; i < TASKS; i++)
		w.tasks[i] = new_netns();
	wire();
	EQ(lb_open(kind, w.lb.fd, &w.balancer, &e), 0);
}

/* ---- facts --------------------------------------------------------------- */

static inline struct fact
service(const char *vip, uint8_t proto, uint16_t port)
{
	struct fact f;

	fact_init(&f, FACT_SERVICE, NETWORK);
	OK(ip_parse(vip, &f.key.ip));
	f.key.proto = proto;
	f.key.port = port;
	return f;
}

static inline struct fact
backend(struct fact of, const char *to, uint16_t to_port, uint16_t weight)
{
	struct fact f = of;

	f.key.kind = FACT_BACKEND;
	OK(ip_parse(to, &f.key.to));
	f.key.to_port = to_port;
	f.value.weight = weight;
	return f;
}

static inline int
apply(enum reconcile_verb verb, struct fact f)
{
	struct reconcile_op op = { .verb = verb, .fact = f, .code = 1 };
	struct reconcile_op *ops[] = { &op };

	lb_apply(w.balancer, ops, 1);
	return op.code;
}

static inline void
add(struct fact f)
{
	EQ(apply(RECONCILE_ADD, f), 0);
}

static inline void
drop(struct fact f)
{
	EQ(apply(RECONCILE_REMOVE, f), 0);
}

/* Adds a service with the first count tasks as backends. */
static inline void
balance(struct fact s, uint16_t to_port, int count)
{
	add(s);
	for (int i = 0; i < count; i++)
		add(backend(s, task_ips[i], to_port, 1));
}

/* The lists are freed when the test's process ends. */
struct kept_facts {
	struct fact *v;
	size_t count, cap;
	size_t kept;
};
#define KEPT_MAX 1024
static struct fact *kept[KEPT_MAX];
static size_t kept_count;

static inline void
put(void *ctx, const struct fact *fact)
{
	struct kept_facts *f = ctx;

	if (f->count == f->cap) {
		if (f->cap == 0)
			f->kept = kept_count++;
		OK(f->kept < KEPT_MAX);
		f->cap = f->cap ? f->cap * 2 : 64;
		f->v = realloc(f->v, f->cap * sizeof(*f->v));
		kept[f->kept] = f->v;
	}
	f->v[f->count++] = *fact;
}

static inline struct kept_facts
there(void)
{
	struct kept_facts f = { 0 };
	struct err e;

	EQ(lb_read(w.balancer, NETWORK, put, &f, &e), 0);
	if (f.count > 0)
		f.count = facts_sort(f.v, f.count);
	return f;
}

static inline void
must_all(enum reconcile_verb verb, const struct kept_facts *f)
{
	struct reconcile_op *v = calloc(f->count + 1, sizeof(*v));
	struct reconcile_op **ops = calloc(f->count + 1, sizeof(*ops));

	for (size_t i = 0; i < f->count; i++) {
		v[i] = (struct reconcile_op){ verb, f->v[i], 1 };
		ops[i] = &v[i];
	}
	lb_apply(w.balancer, ops, f->count);
	for (size_t i = 0; i < f->count; i++)
		EQ(v[i].code, 0);
	free(v);
	free(ops);
}

static inline void
same_facts(const struct kept_facts *got, const struct kept_facts *want)
{
	char text[FACT_TEXT_MAX];

	for (size_t i = 0; i < got->count && i < want->count; i++) {
		fact_text(&want->v[i], text);
		T_ROW(text);
		EQ(fact_compare_keys(&got->v[i].key, &want->v[i].key), 0);
		OK(fact_same_value(&got->v[i], &want->v[i]));
	}
	T_ROW("");
	EQ(got->count, want->count);
}

static inline bool
is_there(struct fact f, bool broken)
{
	struct kept_facts all = there();
	bool found = false;

	f.value.flags = broken ? FACT_BROKEN : 0;
	for (size_t i = 0; i < all.count && !found; i++)
		found = fact_compare_keys(&all.v[i].key, &f.key) == 0 &&
			fact_same_value(&all.v[i], &f);
	return found;
}

/* ---- the client ---------------------------------------------------------- */

/* Opens a connected socket in the client's namespace. Returns -errno if that
 * fails. from is the source port. */
static inline int
dial_from(int protocol, const char *ip, uint16_t port, uint16_t from)
{
	struct sockaddr_in sa = { .sin_family = AF_INET,
				  .sin_port = htons(port) };
	const struct sockaddr_in self = { .sin_family = AF_INET,
					  .sin_port = htons(from) };
	const int on = 1;
	int type = protocol == IPPROTO_UDP ? SOCK_DGRAM : SOCK_STREAM;
	struct pollfd p = { .events = POLLOUT };
	socklen_t len = sizeof(int);
	int code = 0;

	OK(inet_pton(AF_INET, ip, &sa.sin_addr) == 1);
	enter(w.caller);
	p.fd = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
	enter(NULL);
	OK(p.fd >= 0);
	(void)setsockopt(p.fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	OK(bind(p.fd, (const struct sockaddr *)&self, sizeof(self)) == 0);
	if (connect(p.fd, (const struct sockaddr *)&sa, sizeof(sa)) == 0)
		return p.fd;
	if (errno == EINPROGRESS) {
		code = ETIMEDOUT;
		if (poll(&p, 1, WAIT_MS) == 1)
			(void)getsockopt(p.fd, SOL_SOCKET, SO_ERROR, &code,
					 &len);
	} else {
		code = errno;
	}
	if (code == 0)
		return p.fd;
	close(p.fd);
	return -code;
}

/* Each call has a port of its own. The kernel draws them at random, and a
 * datagram from a port that it drew before follows the earlier one. */
static inline int
dial(int protocol, const char *ip, uint16_t port)
{
	static uint16_t from = 10000;

	return dial_from(protocol, ip, port, from++);
}

/* Sends a message and returns the answer. */
static inline const char *
say_for(int fd, int wait_ms)
{
	static char text[128];
	struct pollfd p = { .fd = fd, .events = POLLIN };
	ssize_t n;

	if (fd < 0)
		return fd == -ECONNREFUSED ? "refused" : strerror(-fd);
	if (send(fd, "?", 1, MSG_NOSIGNAL) < 0)
		return errno == EPIPE || errno == ECONNRESET ? "reset"
							     : strerror(errno);
	if (poll(&p, 1, wait_ms) <= 0)
		return "silence";
	n = recv(fd, text, sizeof(text) - 1, 0);
	if (n < 0 && errno == ECONNRESET)
		return "reset";
	if (n < 0 && errno == ECONNREFUSED)
		return "refused";
	if (n <= 0)
		return "end";
	text[n] = '\0';
	return text;
}

static inline const char *
say(int fd)
{
	return say_for(fd, WAIT_MS);
}

static inline const char *
call(int protocol, const char *ip, uint16_t port)
{
	int fd = dial(protocol, ip, port);
	const char *heard = say(fd);

	if (fd >= 0)
		close(fd);
	return heard;
}

static inline int
task_in(const char *heard)
{
	char want[64];

	for (int i = 0; i < TASKS; i++) {
		snprintf(want, sizeof(want), "b%d " CLIENT, i + 1);
		if (strcmp(heard, want) == 0)
			return i;
	}
	T_ROW(heard);
	OK(false); /* the answer must come from a task and name the client */
	return -1;
}

/* Connects the given number of times and counts the answers of each task. */
static inline void
call_often(int protocol, const char *ip, uint16_t port, int times,
	   int ret[TASKS])
{
	for (int i = 0; i < TASKS; i++)
		ret[i] = 0;
	for (int i = 0; i < times; i++)
		ret[task_in(call(protocol, ip, port))]++;
}

static inline void
each_answers(int protocol, const char *ip, uint16_t port, int times)
{
	int count[TASKS];

	call_often(protocol, ip, port, TASKS * times, count);
	for (int i = 0; i < TASKS; i++)
		EQ(count[i], times);
}

#endif
