/* esp_udp_test.c - ESP in UDP between two hosts at a provider that carries
 * neither ESP nor fragments. It needs a kernel with ESP, such as test/vm's. */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/netlink.h>
#include <net/if.h>
#include <pthread.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/doctor/doctor_impl.h"
#include "net/netlink/netns.h"
#include "net/overlay/esp_port.h"
#include "net/overlay/overlay_impl.h"
#include "test/t.h"

#define WORD "not-for-the-wire"
#define FULL (1416 - 28) /* bytes of data in a packet of the network's MTU */

/* esp_port_open() starts this program again. */
__attribute__((constructor)) static void
hold_port(int argc, char **argv)
{
	if (argc == 2 && str_eq(argv[1], "esp-port"))
		_exit(esp_port_main(1, argv + 1));
}

struct host {
	unsigned number, peer;
	int netns;
	char run[32], ip[16], peer_ip[16];
	struct esp esp;
	struct peer_finding probes;
};

static void
enter(const struct host *h)
{
	EQ(setns(h->netns, CLONE_NEWNET), 0);
}

static struct host
new_host(unsigned number)
{
	struct host h = { number, 3 - number, .run = "/tmp/swarm-esp.XXXXXX" };
	struct err e;

	t_unshare(CLONE_NEWNET);
	h.netns = netns_open("/proc/thread-self/ns/net", &e);
	OK(h.netns >= 0 && mkdtemp(h.run) != NULL);
	snprintf(h.ip, sizeof(h.ip), "203.0.113.%u", h.number);
	snprintf(h.peer_ip, sizeof(h.peer_ip), "203.0.113.%u", h.peer);
	return h;
}

static int
apply(struct host *h, enum reconcile_verb verb, const struct fact *f)
{
	struct reconcile_op op = { .verb = verb, .fact = *f };

	esp_apply(&h->esp, (struct reconcile_op *[]){ &op }, 1);
	return op.code;
}

static struct fact
fact_of(enum fact_kind kind, const char *from, const char *to, unsigned sender)
{
	struct fact f;

	fact_init(&f, kind, kind == FACT_GUARD ? 4097 : 0);
	f.key.port = kind == FACT_STATE ? 0 : 4789;
	f.value.port = kind == FACT_POLICY ? 0 : 4790;
	if (kind == FACT_GUARD)
		return f;
	OK(ip_parse(from, &f.key.ip) && ip_parse(to, &f.key.to));
	*(kind == FACT_STATE ? &f.key.spi : &f.value.spi) = 1000 + sender;
	f.value.secret[0] = kind == FACT_STATE ? (uint8_t)sender : 0;
	return f;
}

/* Returns false if the kernel has no ESP. */
static bool
encrypt_host(struct host *h)
{
	const struct fact all[] = {
		fact_of(FACT_GUARD, NULL, NULL, 0),
		fact_of(FACT_STATE, h->ip, h->peer_ip, h->number),
		fact_of(FACT_STATE, h->peer_ip, h->ip, h->peer),
		fact_of(FACT_POLICY, h->ip, h->peer_ip, h->number),
	};
	struct facts found = { 0 };
	struct err e;

	enter(h);
	esp_open(&h->esp, h->run);
	if (apply(h, RECONCILE_ADD, &all[0]) == -EPROTONOSUPPORT)
		return false;
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		EQ(apply(h, RECONCILE_ADD, &all[i]), 0);
	EQ(esp_read(&h->esp, &found, &e), 0);
	EQ(found.count, ARRAY_LEN(all));
	for (size_t i = 0; i < found.count; i++) {
		EQ(found.v[i].value.flags, 0);
		EQ(found.v[i].value.port,
		   found.v[i].key.kind == FACT_POLICY ? 0 : 4790);
	}
	mem_free(found.v);
	return true;
}

static void
connect_host(const struct host *h)
{
	char script[1024];

	enter(h);
	snprintf(script, sizeof(script),
		 "ip -b - <<END\n"
		 "addr add %s/24 dev eth0\nlink set eth0 up\n"
		 "link add vx mtu 1416 up type vxlan id 4097 dstport 4789 "
		 "srcport 789 790 local %s remote %s\n"
		 "addr add 10.0.1.%u/24 dev vx\nEND",
		 h->ip, h->ip, h->peer_ip, h->number);
	EQ(system(script), 0);
}

static void *
probe(void *ctx)
{
	struct host *h = ctx;
	struct doctor_check_peer peer = { .index = h->peer,
					  .data_addr = h->peer_ip };
	struct finding findings[DOCTOR_FINDINGS_MAX];
	const atomic_bool stop = false;
	struct doctor_run run = {
		.order = { 1, h->number, h->ip, 4789, { &peer, 1 }, true },
		.found.findings.v = findings,
		.peers = &h->probes,
		.stop = &stop,
	};
	struct err e;

	if (setns(h->netns, CLONE_NEWNET) == 0 &&
	    nl_open(NETLINK_ROUTE, &run.host, &e) == 0)
		doctor_check_paths(&run);
	nl_close(run.host);
	arena_fini(&run.arena);
	return NULL;
}

static void
send_full_packet(const struct host *from, const struct host *to)
{
	const struct sockaddr_in at = {
		AF_INET, htons(9000), { htonl(0x0a000100 + to->number) }, { 0 }
	};
	const struct timeval timeout = { .tv_sec = 20 };
	char data[FULL] = WORD;
	int in, out;

	enter(to);
	in = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	EQ(bind(in, (const struct sockaddr *)&at, sizeof(at)), 0);
	EQ(setsockopt(in, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout)),
	   0);
	enter(from);
	out = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	EQ(sendto(out, data, FULL, 0, (const struct sockaddr *)&at, sizeof(at)),
	   FULL);
	EQ(recv(in, data, FULL, 0), FULL);
	close(in);
	close(out);
}

/* Checks that all IPv4 frames of the capture are whole UDP packets to the port
 * for ESP, and returns their number. */
static unsigned
count_encrypted(int tap)
{
	uint8_t p[2000];
	unsigned count = 0;
	ssize_t n;

	while ((n = recv(tap, p, sizeof(p), MSG_DONTWAIT)) > 0) {
		if (p[12] != ETH_P_IP >> 8 || p[13] != 0)
			continue;
		EQ(p[23], IPPROTO_UDP);
		EQ((p[20] & 0x3f) | p[21], 0); /* no fragment */
		EQ(p[36] << 8 | p[37], 4790);
		OK(memmem(p, (size_t)n, WORD, strlen(WORD)) == NULL);
		count++;
	}
	return count;
}

static int
open_tap(void)
{
	const int fd = socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC, 0);
	const struct sockaddr_ll at = { AF_PACKET, htons(ETH_P_ALL),
					.sll_ifindex =
						(int)if_nametoindex("eth0") };

	EQ(bind(fd, (const struct sockaddr *)&at, sizeof(at)), 0);
	return fd;
}

static void
end_host(struct host *h)
{
	const struct fact guard = fact_of(FACT_GUARD, NULL, NULL, 0);
	const struct fact state =
		fact_of(FACT_STATE, h->peer_ip, h->ip, h->peer);

	enter(h);
	EQ(apply(h, RECONCILE_REMOVE, &state), 0);
	EQ(apply(h, RECONCILE_REMOVE, &guard), 0);
	OK(!esp_port_is_open(h->run, 4790));
	esp_close(&h->esp);
	EQ(rmdir(h->run), 0);
}

T(only_udp_passes_also_without_a_daemon)
{
	struct host a = new_host(1), b = new_host(2);
	char script[128];
	pthread_t other;
	int tap;

	if (!encrypt_host(&a)) {
		esp_close(&a.esp);
		OK(rmdir(a.run) == 0 && rmdir(b.run) == 0);
		T_SKIP("esp", "the kernel has no ESP");
	}
	OK(encrypt_host(&b));
	snprintf(script, sizeof(script),
		 "ip link add eth0 type veth peer name eth0 netns "
		 "/proc/%d/fd/%d",
		 (int)getpid(), a.netns);
	EQ(system(script), 0);
	connect_host(&a);
	connect_host(&b);
	tap = open_tap();

	esp_close(&b.esp); /* as when its daemon ends */
	send_full_packet(&a, &b);
	send_full_packet(&b, &a);
	OK(count_encrypted(tap) >= 2);
	enter(&b);
	b.esp = (struct esp){ 0 };
	esp_open(&b.esp, b.run);

	EQ(pthread_create(&other, NULL, probe, &a), 0);
	probe(&b);
	EQ(pthread_join(other, NULL), 0);
	OK(a.probes.sums && !a.probes.no_vxlan);
	OK(b.probes.sums && !b.probes.no_vxlan);
	OK(count_encrypted(tap) > 0);
	close(tap);
	end_host(&a);
	end_host(&b);
}
