/*
 * overlay_world.h - runs the overlay's thread on a real kernel: a host, a
 * network with a local task and a remote peer, and shell commands that damage
 * it. Skipped without root.
 */
#ifndef TEST_UNIT_NET_OVERLAY_WORLD_H
#define TEST_UNIT_NET_OVERLAY_WORLD_H

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/rtnetlink.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/overlay/overlay.h"
#include "net/overlay/overlay_impl.h"
#include "test/t.h"

#define VNI 4097
#define WAIT_MS 30000
#define REPAIR_MS 20000 /* for repairs: above the longest pause of rest.h */
#define TASK_ID "0123456789abcdefghijklmno"

static struct {
	char dir[64];
	struct overlay *o;
	pid_t task;
	struct fact facts[64];
	size_t count;
	uint64_t generation;
	/* set by the overlay's thread */
	pthread_mutex_t mutex;
	uint64_t reported;
	_Atomic size_t failed;
	_Atomic int code;
	_Atomic uint32_t path_mtu;
	_Atomic int udp, tcp;
} w = { .mutex = PTHREAD_MUTEX_INITIALIZER, .udp = -1, .tcp = -1 };

/* ---- setting up ---------------------------------------------------------- */

static inline void
on_overlay_report(void *ctx, const struct overlay_report *n)
{
	(void)ctx;
	pthread_mutex_lock(&w.mutex);
	w.reported = n->generation;
	w.failed = n->failed_count;
	w.path_mtu = n->path_mtu;
	for (size_t i = 0; i < n->failed_count; i++) {
		char text[FACT_TEXT_MAX];

		fact_text(&n->failed[i], text);
		fprintf(stderr, "%s: %s\n", text, strerror(-n->codes[i]));
	}
	w.code = n->failed_count > 0 ? n->codes[0] : 0;
	pthread_mutex_unlock(&w.mutex);
}

static inline void
on_resolver(void *ctx, const char *task_id, int udp, int tcp)
{
	(void)ctx;
	pthread_mutex_lock(&w.mutex);
	OK(str_eq(task_id, TASK_ID));
	if (w.udp >= 0) {
		close(w.udp);
		close(w.tcp);
	}
	w.udp = udp;
	w.tcp = tcp;
	pthread_mutex_unlock(&w.mutex);
}

/* Starts a process with its own network namespace. */
static inline pid_t
new_task(void)
{
	int ready[2];
	char c = 0;
	pid_t pid;

	OK(pipe2(ready, O_CLOEXEC) == 0);
	pid = fork();
	if (pid == 0) {
		prctl(PR_SET_PDEATHSIG, SIGKILL);
		if (unshare(CLONE_NEWNET) == 0 &&
		    system("ip link set lo up") == 0)
			(void)!write(ready[1], "x", 1);
		for (;;)
			pause();
	}
	close(ready[1]);
	OK(read(ready[0], &c, 1) == 1);
	close(ready[0]);
	return pid;
}

static inline uint64_t
born(pid_t pid)
{
	char path[64], text[1024];
	unsigned long long ticks = 0;
	FILE *f;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)pid);
	f = fopen(path, "re");
	OK(f != NULL && fgets(text, sizeof(text), f) != NULL);
	fclose(f);
	OK(sscanf(strrchr(text, ')'),
		  ") %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %*u %*u %*d "
		  "%*d %*d %*d %*d %*d %llu",
		  &ticks) == 1);
	return ticks;
}

static inline void
open_overlay(void)
{
	static const char *const bad[] = { "veth", NULL };
	const struct overlay_config config = { .run = w.dir,
					       .bad_drivers = bad,
					       .bridge = "swarm0",
					       .lb = LB_NFT,
					       .report = on_overlay_report,
					       .resolver = on_resolver };
	struct err e;

	EQ(overlay_open(&config, &w.o, &e), 0);
}

static inline void
new_world(void)
{
	t_needs_root();
	OK(unshare(CLONE_NEWNET | CLONE_NEWNS) == 0);
	OK(mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0);
	snprintf(w.dir, sizeof(w.dir), "/tmp/swarm-overlay-XXXXXX");
	OK(mkdtemp(w.dir) != NULL);
	OK(mount("tmpfs", w.dir, "tmpfs", 0, NULL) == 0);
	EQ(system("ip link set lo up && ip link add swarm0 type bridge && "
		  "ip addr add 172.20.0.1/20 dev swarm0 && "
		  "ip link set swarm0 up"),
	   0);
	w.task = new_task();
	open_overlay();
}

static inline void
end_world(void)
{
	overlay_close(w.o);
	kill(w.task, SIGKILL);
	waitpid(w.task, NULL, 0);
	umount2(w.dir, MNT_DETACH);
	rmdir(w.dir);
}

/* ---- the wanted facts ---------------------------------------------------- */

static inline struct ip
ip(const char *text)
{
	struct ip ret;

	OK(ip_parse(text, &ret));
	return ret;
}

static inline struct fact *
want(enum fact_kind kind)
{
	struct fact *f = &w.facts[w.count];

	OK(w.count++ < ARRAY_LEN(w.facts));
	fact_init(f, kind, VNI);
	return f;
}

static inline void
of_task(struct fact *f)
{
	memcpy(f->key.task, TASK_ID, sizeof(TASK_ID));
	f->value.pid = w.task;
	f->value.born = born(w.task);
}

/* The load balancers are 10.0.1.2 here and .3 on the peer. The service is .4
 * and has two tasks: .5 here and .6 on the peer. */
static inline void
want_network(uint32_t flags)
{
	struct fact *f;

	for (int i = 0; i < 2; i++) {
		f = want(FACT_SENDER);
		f->key.port = 4789;
		f->key.ip = ip(i > 0 ? "127.0.0.9" : "0.0.0.0");
	}
	f = want(FACT_SPACE);
	f->value.flags = flags;
	f->value.mtu = 1450;
	f->value.port = 4789;
	f->value.vtep = ip("127.0.0.1");
	if (flags & FACT_INGRESS) {
		f->value.leg = 0xac140ffe;
		f->value.leg_bits = 20;
	}
	f = want(FACT_ADDRESS);
	f->key.ip = ip("10.0.1.2");
	f->value.bits = 120;
	f = want(FACT_ADDRESS);
	f->key.ip = ip("10.0.1.4");
	f->value.bits = 128;
	if (flags & FACT_INGRESS)
		want(FACT_CALLER)->key.ip = ip("10.0.1.3");
	f = want(FACT_PEER);
	f->key.ip = ip("10.0.1.3");
	f->value.vtep = ip("127.0.0.9");
	f = want(FACT_PEER);
	f->key.ip = ip("10.0.1.6");
	f->value.vtep = ip("127.0.0.9");
	want(FACT_SERVICE)->key.ip = ip("10.0.1.4");
	for (int i = 5; i <= 6; i++) {
		f = want(FACT_BACKEND);
		f->key.ip = ip("10.0.1.4");
		f->key.to = ip(i == 5 ? "10.0.1.5" : "10.0.1.6");
		f->value.weight = 1;
	}
	want(FACT_SELF)->key.ip = ip("10.0.1.5");
}

static inline void
want_task(void)
{
	struct fact *f = want(FACT_TASK);

	of_task(f);
	f->key.ip = ip("10.0.1.5");
	f->value.bits = 120;
	f->value.mtu = 1450;
	for (int i = 2; i <= 3; i++) {
		f = want(FACT_RETURN);
		of_task(f);
		f->key.ip = ip(i == 2 ? "10.0.1.2" : "10.0.1.3");
	}
	f = want(FACT_RESOLVER);
	f->key.vni = 0;
	of_task(f);
}

/* Returns true as soon as cond() does, false after ms. */
static inline bool
within(int ms, bool (*cond)(void))
{
	for (int i = 0; i < ms / 10; i++) {
		if (cond())
			return true;
		nanosleep(&(struct timespec){ 0, 10000000 }, NULL);
	}
	return cond();
}

static inline bool
is_reported(void)
{
	bool reported;

	pthread_mutex_lock(&w.mutex);
	reported = w.reported >= w.generation;
	pthread_mutex_unlock(&w.mutex);
	return reported;
}

static inline void
send_wanted(void)
{
	w.count = facts_sort(w.facts, w.count);
	overlay_want(w.o,
		     &(struct overlay_wanted){ .facts = w.facts,
					       .count = w.count,
					       .generation = ++w.generation });
}

static inline void
make(void)
{
	send_wanted();
	OK(within(WAIT_MS, is_reported));
	EQ(w.failed, 0);
}

static inline struct fact *
wanted_space(void)
{
	for (size_t i = 0; i < w.count; i++)
		if (w.facts[i].key.kind == FACT_SPACE)
			return &w.facts[i];
	OK(false);
	return NULL;
}

/* ---- checks -------------------------------------------------------------- */

static char probe[1024]; /* a shell command that succeeds if the check holds */

static inline bool
probe_holds(void)
{
	return system(probe) == 0;
}

/* In commands, $D is the directory and $P the task's PID. */
#define SPACE "nsenter --net=$D/netns/net-4097 "

static inline void
set_names(void)
{
	char pid[16];

	snprintf(pid, sizeof(pid), "%d", (int)w.task);
	OK(setenv("D", w.dir, 1) == 0 && setenv("P", pid, 1) == 0);
}

static inline bool
holds(int ms, const char *command)
{
	set_names();
	snprintf(probe, sizeof(probe), "%s", command);
	return within(ms, probe_holds);
}

#define INSIDE "nsenter --net=/proc/$P/ns/net "
#define NF_CALL "/proc/sys/net/bridge/bridge-nf-call-iptables"
/* Timeout of connections whose client has finished sending. */
#define CLOSE_WAIT "/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_close_wait"

static inline void
all_is_there(int ms)
{
	static const char *const all[] = {
		SPACE
		"ip -o link show br0 | grep -q 'mtu 1450.*02:42:0a:00:01:02'",
		SPACE "ip -o link show vx0 | grep -q 'mtu 1450.*master br0'",
		SPACE "ip -o addr show br0 | grep -q '10.0.1.2/24'",
		SPACE "ip -o addr show br0 | grep -q '10.0.1.4/32'",
		SPACE "bridge fdb show dev vx0 | "
		      "grep -q '02:42:0a:00:01:06 dst 127.0.0.9'",
		SPACE "ip neigh show dev vx0 | "
		      "grep -q '10.0.1.3 lladdr 02:42:0a:00:01:03 PERMANENT'",
		SPACE "nft list table ip lb | grep -q 10.0.1.4",
		SPACE "nft list table ip swarm_space | grep -q '10.0.1.5 . "
		      "10.0.1.5'",
		"nft list table ip swarm_senders_0 | grep -q '127.0.0.9'",
		"nft list chain ip swarm_senders_0 input | grep -q drop",
		SPACE "ip -o link show sw0123456789a | grep -q 'master br0'",
		SPACE "grep -q 432000 " CLOSE_WAIT,
		INSIDE "grep -q 432000 " CLOSE_WAIT,
		SPACE "sh -c 'test ! -e " NF_CALL " || grep -q 0 " NF_CALL "'",
		INSIDE "ip -o addr show eth0 | grep -q '10.0.1.5/24'",
		INSIDE "ip rule | grep -c '^100:' | grep -q 2",
		INSIDE "ip route show table all | grep -q 'via 10.0.1.3'",
		INSIDE "nft list table ip swarm_task | grep -q 127.0.0.11",
		INSIDE "nft list table ip swarm_clients | grep -q 'snat to'",
	};

	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		T_ROW(all[i]);
		OK(holds(ms, all[i]));
	}
	T_ROW("");
}

static inline void
run(const char *command)
{
	set_names();
	T_ROW(command);
	EQ(system(command), 0);
	T_ROW("");
}

#endif
