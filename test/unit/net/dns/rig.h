/*
 * rig.h - tasks with DNS, and clients for them: sockets in a private network
 * namespace, in which 127.1.0.0/16 are the DNS servers. The test is client and
 * server in turn. Needs root.
 *
 * Each task tN is on one network, which has "web" with a virtual IP, "all" with
 * 100 tasks, whose answer takes 1.6 KB, and "most" with 1,000 tasks.
 */
#ifndef TEST_UNIT_NET_DNS_RIG_H
#define TEST_UNIT_NET_DNS_RIG_H

#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdarg.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "core/base/arena.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/dns/dns.h"
#include "test/t.h"

#define TASKS 12
#define ALL 100
#define MOST 1000
#define WAIT_MS 30000
/* How long to wait before concluding that nothing arrives. */
#define SILENCE_MS 300
#define VIP 0x0a010002
#define FIRST "127.1.0.1"
#define SECOND "127.1.0.2"
#define THIRD "127.1.0.3"
#define RESOLVER "127.0.0.11"

static struct {
	struct dns *dns;
	char conf[64];
	struct sockaddr_in at[TASKS]; /* UDP and TCP */
	int fds;
	struct dns_options o; /* 0: too long to expire in a test */
} rig;

/* ---- namespaces ------------------------------------------------------ */

static inline void
loopback_up(void)
{
	struct ifreq r = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	OK(ioctl(fd, SIOCSIFFLAGS, &r) == 0);
	close(fd);
}

/* Moves the caller to a new network namespace. Skips the test without root. */
static inline void
new_place(void)
{
	t_unshare(CLONE_NEWNET);
	loopback_up();
}

static inline int
count_fds(void)
{
	DIR *dir = opendir("/proc/self/fd");
	int n = 0;

	while (readdir(dir) != NULL)
		n++;
	closedir(dir);
	return n;
}

static inline uint64_t
now_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (uint64_t)t.tv_sec * 1000 + (uint64_t)t.tv_nsec / 1000000;
}

/* ---- sockets --------------------------------------------------------- */

static inline struct sockaddr_in
addr(const char *ip, uint16_t port)
{
	struct sockaddr_in sa = { .sin_family = AF_INET,
				  .sin_port = htons(port) };

	OK(inet_pton(AF_INET, ip, &sa.sin_addr) == 1);
	return sa;
}

/* Returns -1 if the port is in use. */
static inline int
try_bind(int type, const struct sockaddr_in *sa)
{
	int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0), one = 1;

	OK(fd >= 0);
	OK(setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) == 0);
	if (bind(fd, (const struct sockaddr *)sa, sizeof(*sa)) < 0) {
		close(fd);
		return -1;
	}
	OK(type == SOCK_DGRAM || listen(fd, 64) == 0);
	return fd;
}

static inline int
server(int type, const char *ip)
{
	struct sockaddr_in sa = addr(ip, 53);

	int fd = try_bind(type, &sa);

	OK(fd >= 0);
	return fd;
}

static inline int
caller(int type, int task)
{
	int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);

	OK(connect(fd, (struct sockaddr *)&rig.at[task],
		   sizeof(rig.at[task])) == 0);
	return fd;
}

static inline bool
readable(int fd, int ms)
{
	struct pollfd p = { fd, POLLIN, 0 };

	return poll(&p, 1, ms) == 1;
}

/* ---- messages -------------------------------------------------------- */

struct msg {
	uint8_t p[DNS_TCP_MAX];
	size_t len;
};

/* Creates a query for a name like "web.net". udp_size 0: no EDNS. */
static inline void
question(struct msg *m, uint16_t id, const char *name, unsigned type,
	 unsigned udp_size)
{
	uint8_t *p = m->p;
	size_t at = DNS_HEADER;

	memset(p, 0, 512);
	p[0] = (uint8_t)(id >> 8);
	p[1] = (uint8_t)id;
	p[2] = 1; /* RD */
	p[5] = 1;
	while (*name != '\0') {
		size_t len = strcspn(name, ".");

		p[at] = (uint8_t)len;
		memcpy(p + at + 1, name, len);
		at += len + 1;
		name += len + (name[len] == '.');
	}
	p[at + 2] = (uint8_t)type;
	p[at + 4] = DNS_CLASS_IN;
	m->len = at + 5;
	if (udp_size == 0)
		return;
	p[11] = 1;
	p[m->len + 2] = DNS_TYPE_OPT;
	p[m->len + 3] = (uint8_t)(udp_size >> 8);
	p[m->len + 4] = (uint8_t)udp_size;
	m->len += 11;
}

static inline unsigned
id_of(const struct msg *m)
{
	return (unsigned)m->p[0] << 8 | m->p[1];
}

static inline unsigned
rcode_of(const struct msg *m)
{
	return m->p[3] & 15;
}

static inline unsigned
count_of(const struct msg *m)
{
	return (unsigned)m->p[6] << 8 | m->p[7];
}

/* Returns the address in the last record, which must be of type A. */
static inline uint32_t
last_ip(const struct msg *m)
{
	const uint8_t *p = m->p + m->len - 4;

	return (uint32_t)p[0] << 24 | (uint32_t)p[1] << 16 |
	       (uint32_t)p[2] << 8 | p[3];
}

/* Turns a query without EDNS into an answer with an address. */
static inline void
answer_with(struct msg *m, uint32_t ip)
{
	const uint8_t record[] = { 0xc0,
				   12,
				   0,
				   1,
				   0,
				   1,
				   0,
				   0,
				   0,
				   9,
				   0,
				   4,
				   (uint8_t)(ip >> 24),
				   (uint8_t)(ip >> 16),
				   (uint8_t)(ip >> 8),
				   (uint8_t)ip };

	m->p[2] |= 0x80;
	m->p[7] = 1;
	memcpy(m->p + m->len, record, sizeof(record));
	m->len += sizeof(record);
}

static inline void
answer_rcode(struct msg *m, unsigned rcode)
{
	m->p[2] |= 0x80;
	m->p[3] = (uint8_t)(0x80 | rcode);
}

static inline void
put(int fd, const struct msg *m)
{
	EQ(send(fd, m->p, m->len, MSG_NOSIGNAL), m->len);
}

static inline void
get(int fd, struct msg *m)
{
	ssize_t n;

	OK(readable(fd, WAIT_MS));
	n = recv(fd, m->p, sizeof(m->p), 0);
	OK(n >= 0);
	m->len = (size_t)n;
}

/* Receives a query on a server's socket; from is the sender. */
static inline void
get_from(int fd, struct msg *m, struct sockaddr_in *from)
{
	socklen_t len = sizeof(*from);
	ssize_t n;

	OK(readable(fd, WAIT_MS));
	n = recvfrom(fd, m->p, sizeof(m->p), 0, (struct sockaddr *)from, &len);
	OK(n >= 0);
	m->len = (size_t)n;
}

static inline void
put_to(int fd, const struct msg *m, const struct sockaddr_in *to)
{
	EQ(sendto(fd, m->p, m->len, 0, (const struct sockaddr *)to,
		  sizeof(*to)),
	   m->len);
}

/* Sends a message over TCP. */
static inline void
put_long(int fd, const struct msg *m)
{
	uint8_t p[2 + DNS_TCP_MAX] = { (uint8_t)(m->len >> 8),
				       (uint8_t)m->len };

	memcpy(p + 2, m->p, m->len);
	EQ(send(fd, p, m->len + 2, MSG_NOSIGNAL), m->len + 2);
}

static inline void
get_bytes(int fd, uint8_t *p, size_t len)
{
	while (len > 0) {
		ssize_t n;

		OK(readable(fd, WAIT_MS));
		n = recv(fd, p, len, 0);
		OK(n > 0);
		p += n;
		len -= (size_t)n;
	}
}

static inline void
get_long(int fd, struct msg *m)
{
	get_bytes(fd, m->p, 2);
	m->len = (size_t)m->p[0] << 8 | m->p[1];
	get_bytes(fd, m->p, m->len);
}

/* Returns whether the connection is closed or reset without further data. */
static inline bool
is_closed(int fd)
{
	char c;

	return readable(fd, WAIT_MS) && recv(fd, &c, 1, 0) <= 0;
}

/* ---- the tasks' names ------------------------------------------------ */

static inline const char *
task_id(int i)
{
	static const char *const ids[TASKS] = { "t0", "t1", "t2", "t3",
						"t4", "t5", "t6", "t7",
						"t8", "t9", "ta", "tb" };

	return ids[i];
}

/* Creates the tasks of "all" and "most". */
static inline void
make_tasks(struct arena *a, const struct net_item **ret)
{
	for (unsigned i = 0; i < ALL + MOST; i++) {
		struct net_item *x = arena_alloc(a, sizeof(*x));

		x->type = OBJECT_TASK;
		x->network_id = "n1";
		x->id = arena_printf(a, "i%u", i);
		x->task = arena_alloc(a, sizeof(*x->task));
		x->task->service_id = i < ALL ? "s1" : "s2";
		x->task->name = x->id;
		x->task->state = NET_TASK_UP;
		x->task->addr =
			arena_printf(a, "10.1.%u.%u/16", 9 + i / 256, i % 256);
		ret[i] = x;
	}
}

/* nameserver is the server of the last task. NULL: none; GUEST: its namespace
 * was not created by swarm. */
#define GUEST "guest"
static inline struct names *
make_names(int tasks, uint32_t vip, const char *nameserver)
{
	struct names_task t[TASKS] = { 0 }, *last;
	struct net_network n = { .name = "net" };
	struct net_service s[] = { { .name = "web" },
				   { .name = "all" },
				   { .name = "most" } };
	struct net_item fixed[] = {
		{ OBJECT_NETWORK, "n1", "n1", .network = &n },
		{ OBJECT_SERVICE, "n1", "s0", .service = &s[0] },
		{ OBJECT_SERVICE, "n1", "s1", .service = &s[1] },
		{ OBJECT_SERVICE, "n1", "s2", .service = &s[2] },
	};
	const struct net_item *items[ARRAY_LEN(fixed) + ALL + MOST];
	const char *nets[] = { "n1" }, *servers[] = { nameserver };
	struct names *ret;
	struct arena a;

	arena_init(&a);
	s[0].vip = arena_printf(&a, "10.1.%u.%u", vip >> 8 & 255, vip & 255);
	for (size_t i = 0; i < ARRAY_LEN(fixed); i++)
		items[i] = &fixed[i];
	make_tasks(&a, items + ARRAY_LEN(fixed));
	for (int i = 0; i < tasks; i++) {
		t[i].task_id = task_id(i);
		t[i].networks = (struct strings){ nets, 1 };
		t[i].forward = true;
	}
	last = &t[tasks > 0 ? tasks - 1 : 0];
	last->guest = str_eq(nameserver, GUEST);
	if (nameserver != NULL && !last->guest)
		last->nameservers = (struct strings){ servers, 1 };
	ret = names_new(items, ARRAY_LEN(items), NULL, t, (size_t)tasks);
	arena_fini(&a);
	return ret;
}

static inline void
open_task(int i)
{
	struct sockaddr_in sa;
	socklen_t len = sizeof(sa);
	int udp, tcp = -1;

	while (tcp < 0) {
		sa = addr(RESOLVER, 0);
		udp = try_bind(SOCK_DGRAM, &sa);
		OK(udp >= 0);
		OK(getsockname(udp, (struct sockaddr *)&sa, &len) == 0);
		tcp = try_bind(SOCK_STREAM, &sa);
		if (tcp < 0)
			close(udp);
	}
	OK(fcntl(udp, F_SETFL, O_NONBLOCK) == 0);
	OK(fcntl(tcp, F_SETFL, O_NONBLOCK) == 0);
	rig.at[i] = sa;
	dns_task(rig.dns, task_id(i), udp, tcp);
}

static inline void
write_conf(const char *text)
{
	char next[80];
	int fd;

	snprintf(next, sizeof(next), "%s.new", rig.conf);
	fd = open(next, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	EQ(write(fd, text, strlen(text)), strlen(text));
	close(fd);
	OK(rename(next, rig.conf) == 0);
}

static inline unsigned
or_long(unsigned ms)
{
	return ms != 0 ? ms : 60000;
}

/* Starts the thread with the options in rig.o, without tasks and names. Skips
 * the test without root. */
static inline void
start_empty(void)
{
	struct err e;

	new_place();
	rig.fds = count_fds();
	snprintf(rig.conf, sizeof(rig.conf), "/tmp/dns-test-%d", getpid());
	write_conf("# ours\nsearch x\n nameserver " FIRST
		   "\nnameserver\nnameserver not-an-address\nnameserver " SECOND
		   "\nnameserver " THIRD "\nnameserver 127.1.0.4\n");
	rig.o.resolv_conf = rig.conf;
	rig.o.next_ms = or_long(rig.o.next_ms);
	rig.o.silent_ms = or_long(rig.o.silent_ms);
	rig.o.forward_ms = or_long(rig.o.forward_ms);
	rig.o.timeout_ms = or_long(rig.o.timeout_ms);
	rig.o.tcp_idle_ms = or_long(rig.o.tcp_idle_ms);
	OK(dns_open(&rig.o, &rig.dns, &e) == 0);
}

/* Starts the thread with tasks. Forwarded queries go to FIRST, SECOND and
 * THIRD. */
static inline void
start(int tasks)
{
	start_empty();
	dns_names(rig.dns, make_names(TASKS, VIP, NULL));
	for (int i = 0; i < tasks; i++)
		open_task(i);
}

/* The test must have closed its own sockets. */
static inline void
end(void)
{
	dns_close(rig.dns);
	EQ(count_fds(), rig.fds);
	unlink(rig.conf);
}

/* ---- common cases ---------------------------------------------------- */

/* Returns the address that a task gets for "web" over UDP. */
static inline uint32_t
web_of(int task)
{
	int fd = caller(SOCK_DGRAM, task);
	struct msg m;

	question(&m, 7, "web", DNS_TYPE_A, 0);
	put(fd, &m);
	get(fd, &m);
	close(fd);
	return count_of(&m) == 1 ? last_ip(&m) : 0;
}

#endif
