/*
 * balance.c - the networks of a node without a cluster, for make bench:
 *
 * balance fill KIND NETNS SERVICES BACKEND...
 * balance want KIND RUN SERVICES BACKENDS CHANGES
 *
 * fill writes a table with this many services into a namespace, through lb.h.
 * Each service has all ports of a VIP (10.96.0.0 and up) and these backends.
 * Prints the time.
 *
 * want gives an empty node a network with this many services, whose backends
 * are on nine other nodes: VIPs, backends, and a peer for each. Then one
 * backend drains and returns, CHANGES times. Prints for each step the time
 * until the view has the facts, and until the overlay's thread has them in the
 * kernel; and the memory that all of it needs. Run as root, in new namespaces.
 */
#include "net/overlay/overlay.h"

#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/overlay/names.h"
#include "core/overlay/view.h"
#include "net/netlink/ethtool.h"
#include "net/netlink/netns.h"

#define VNI 4097
#define WAIT_S 120
#define VIPS UINT32_C(0x0a600000)  /* 10.96.0.0 */
#define TASKS UINT32_C(0x0a800000) /* 10.128.0.0 */
#define OWN UINT32_C(0x0a400002)   /* 10.64.0.2 */
#define LOOPBACK UINT32_C(0x7f000001)

_Noreturn void
check_failed(const char *file, int line, const char *what)
{
	fprintf(stderr, "balance: bug at %s:%d: %s does not hold\n", file, line,
		what);
	abort();
}

_Noreturn void
fatal(const char *why)
{
	fprintf(stderr, "balance: %s\n", why);
	exit(1);
}

static double
now_s(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + (double)t.tv_nsec / 1e9;
}

static size_t
number(const char *text)
{
	return (size_t)strtoul(text, NULL, 10);
}

static enum lb_kind
kind_named(const char *name)
{
	return strcmp(name, lb_name(LB_IPVS)) == 0 ? LB_IPVS : LB_NFT;
}

static struct ip
v4(uint32_t address)
{
	struct ip ip = { { [10] = 0xff, [11] = 0xff } };

	for (int i = 0; i < 4; i++)
		ip.b[12 + i] = (uint8_t)(address >> (24 - 8 * i));
	return ip;
}

/* ---- facts -------------------------------------------------------------- */

static struct fact *
add(struct facts *f, enum fact_kind kind)
{
	struct fact *x;

	f->v = mem_grow(f->v, f->count, &f->cap, sizeof(*f->v));
	x = &f->v[f->count++];
	fact_init(x, kind, VNI);
	return x;
}

static void
add_service(struct facts *f, size_t nth)
{
	add(f, FACT_SERVICE)->key.ip = v4(VIPS + (uint32_t)nth);
}

static void
add_backend(struct facts *f, size_t nth, struct ip to)
{
	struct fact *x = add(f, FACT_BACKEND);

	x->key.ip = v4(VIPS + (uint32_t)nth);
	x->key.to = to;
	x->value.weight = 1;
}

/* ---- fill --------------------------------------------------------------- */

static void
apply(struct lb *lb, const struct facts *f)
{
	struct reconcile_op *ops = mem_new_array(f->count, sizeof(*ops));
	struct reconcile_op **v = mem_new_array(f->count, sizeof(*v));

	for (size_t i = 0; i < f->count; i++) {
		ops[i] = (struct reconcile_op){ .verb = RECONCILE_ADD,
						.fact = f->v[i] };
		v[i] = &ops[i];
	}
	for (size_t at = 0; at < f->count; at += RECONCILE_STEP_MAX) {
		size_t left = f->count - at;

		lb_apply(lb, v + at,
			 left < RECONCILE_STEP_MAX ? left : RECONCILE_STEP_MAX);
	}
	for (size_t i = 0; i < f->count; i++)
		if (ops[i].code != 0)
			fatal(strerror(-ops[i].code));
	mem_free(ops);
	mem_free(v);
}

static int
fill(const char *kind, const char *netns, size_t services, char **backends,
     int backend_count)
{
	struct facts f = { 0 };
	struct lb *lb;
	struct err e;
	int fd = netns_open(netns, &e);
	double began;

	if (fd < 0 || lb_open(kind_named(kind), fd, &lb, &e) < 0)
		fatal(e.msg);
	for (size_t i = 0; i < services; i++) {
		add_service(&f, i);
		for (int k = 0; k < backend_count; k++) {
			struct ip to;

			if (!ip_parse(backends[k], &to))
				fatal(backends[k]);
			add_backend(&f, i, to);
		}
	}
	f.count = facts_sort(f.v, f.count);
	began = now_s();
	apply(lb, &f);
	printf("{\"seconds\": %.6f}\n", now_s() - began);
	lb_close(lb);
	mem_free(f.v);
	return 0;
}

/* ---- want --------------------------------------------------------------- */

#define NETWORK "n"
#define NODES 10
#define TEXT 32

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t heard = PTHREAD_COND_INITIALIZER;
static uint64_t reported;

static void
on_report(void *ctx, const struct overlay_report *n)
{
	(void)ctx;
	if (n->failed_count > 0) {
		char text[FACT_TEXT_MAX];

		fact_text(&n->failed[0], text);
		fprintf(stderr, "balance: %zu failed: %s: %s\n",
			n->failed_count, text, strerror(-n->codes[0]));
		exit(1);
	}
	pthread_mutex_lock(&mutex);
	reported = n->generation;
	pthread_cond_signal(&heard);
	pthread_mutex_unlock(&mutex);
}

static void
on_resolver(void *ctx, const char *task_id, int udp, int tcp)
{
	(void)ctx;
	(void)task_id;
	(void)udp;
	(void)tcp;
}

static void
wait_for(uint64_t generation)
{
	struct timespec until;
	int r = 0;

	clock_gettime(CLOCK_REALTIME, &until);
	until.tv_sec += WAIT_S;
	pthread_mutex_lock(&mutex);
	while (reported < generation && r == 0)
		r = pthread_cond_timedwait(&heard, &mutex, &until);
	pthread_mutex_unlock(&mutex);
	if (r != 0)
		fatal("no news");
}

static const char *
text_of(char room[TEXT], const char *format, size_t n)
{
	snprintf(room, TEXT, format, n);
	return room;
}

static const char *
ip_text(char room[TEXT], uint32_t address, const char *bits)
{
	snprintf(room, TEXT, "%u.%u.%u.%u%s", address >> 24,
		 address >> 16 & 255, address >> 8 & 255, address & 255, bits);
	return room;
}

static void
put_network(struct view *v)
{
	struct net_network n = { .name = NETWORK,
				 .subnet = "10.64.0.0/10",
				 .gateway = "10.64.0.1",
				 .vni = VNI };

	view_put(v, &(struct net_item){ .type = OBJECT_NETWORK,
					.network_id = NETWORK,
					.id = NETWORK,
					.network = &n });
}

static void
put_node(struct view *v, size_t nth)
{
	char id[TEXT], addr[TEXT], data_addr[TEXT];
	struct net_node n = {
		.addr = ip_text(addr, OWN + (uint32_t)nth, "/10"),
		.data_addr = ip_text(data_addr, LOOPBACK + (uint32_t)nth, ""),
	};

	view_put(v, &(struct net_item){ .type = OBJECT_NODE,
					.network_id = NETWORK,
					.id = text_of(id, "node%zu", nth),
					.node = &n });
}

static void
put_service(struct view *v, size_t nth)
{
	char id[TEXT], vip[TEXT];
	struct net_service n = { .name = text_of(id, "service%zu", nth),
				 .vip = ip_text(vip, VIPS + (uint32_t)nth,
						"") };

	view_put(v, &(struct net_item){ .type = OBJECT_SERVICE,
					.network_id = NETWORK,
					.id = id,
					.service = &n });
}

/* All tasks run on other nodes. */
static void
put_task(struct view *v, size_t service, size_t nth, enum net_task_state state)
{
	char id[TEXT], of[TEXT], node[TEXT], addr[TEXT];
	struct net_task n = {
		.node_id = text_of(node, "node%zu", 1 + nth % (NODES - 1)),
		.service_id = text_of(of, "service%zu", service),
		.addr = ip_text(addr, TASKS + (uint32_t)nth, "/10"),
		.state = state,
		.name = text_of(id, "task%zu", nth),
	};

	view_put(v, &(struct net_item){ .type = OBJECT_TASK,
					.network_id = NETWORK,
					.id = id,
					.task = &n });
}

struct took {
	double view, kernel, names; /* seconds, one after the other */
};

/* Measures from the view's change to the report that the kernel has it, and
 * then the DNS names, which follow (core/node/network.c). */
static struct took
carry_out(struct view *v, struct overlay *o, size_t *ret_facts)
{
	double began = now_s(), wanted, there;
	struct fact_changes c;
	const struct fact *f = view_facts(v, ret_facts);

	wanted = now_s();
	overlay_want(o, &(struct overlay_wanted){
				f, *ret_facts, view_changes(v, &c) ? &c : NULL,
				view_generation(v) });
	wait_for(view_generation(v));
	there = now_s();
	names_unref(view_names(v));
	return (struct took){ wanted - began, there - wanted, now_s() - there };
}

static long
memory_kib(const char *field)
{
	char line[256];
	FILE *f = fopen("/proc/self/status", "re");
	long kib = -1;

	while (f != NULL && fgets(line, sizeof(line), f) != NULL)
		if (strncmp(line, field, strlen(field)) == 0)
			kib = strtol(line + strlen(field), NULL, 10);
	if (f != NULL)
		fclose(f);
	return kib;
}

static void
change(struct view *v, struct overlay *o, size_t service, size_t task,
       size_t changes)
{
	size_t count;

	printf("\"changes\": [");
	for (size_t i = 0; i < changes; i++) {
		struct took t;

		put_task(v, service, task,
			 i % 2 ? NET_TASK_UP : NET_TASK_DRAINING);
		t = carry_out(v, o, &count);
		printf("%s[%.6f, %.6f, %.6f]", i > 0 ? ", " : "", t.view,
		       t.kernel, t.names);
		usleep(20000); /* lets delayed effects finish */
	}
	printf("]");
}

static int
want(const char *kind, const char *run, size_t services, size_t backends,
     size_t changes)
{
	const struct overlay_config config = { .run = run,
					       .bad_drivers =
						       ethtool_bad_drivers,
					       .bridge = "swarm0",
					       .lb = kind_named(kind),
					       .report = on_report,
					       .resolver = on_resolver };
	long before = memory_kib("VmRSS:");
	struct view *v = view_new("node0", "172.30.0.0/24");
	struct overlay *o;
	struct took t;
	struct err e;
	size_t count;

	if (overlay_open(&config, &o, &e) < 0)
		fatal(e.msg);
	put_network(v);
	for (size_t i = 0; i < NODES; i++)
		put_node(v, i);
	for (size_t i = 0; i < services; i++)
		put_service(v, i);
	for (size_t i = 0; i < services * backends; i++)
		put_task(v, i / backends, i, NET_TASK_UP);
	t = carry_out(v, o, &count);
	printf("{\"all\": [%.6f, %.6f, %.6f], ", t.view, t.kernel, t.names);
	change(v, o, services / 2, services / 2 * backends, changes);
	sleep(1); /* until everything was read again */
	printf(", \"facts\": %zu, \"kib\": %ld}\n", count,
	       memory_kib("VmRSS:") - before);
	fflush(stdout);
	overlay_close(o);
	view_free(v);
	return 0;
}

int
main(int argc, char **argv)
{
	if (argc > 5 && strcmp(argv[1], "fill") == 0)
		return fill(argv[2], argv[3], number(argv[4]), argv + 5,
			    argc - 5);
	if (argc == 7 && strcmp(argv[1], "want") == 0)
		return want(argv[2], argv[3], number(argv[4]), number(argv[5]),
			    number(argv[6]));
	fprintf(stderr, "balance: see the head of balance.c\n");
	return 2;
}
