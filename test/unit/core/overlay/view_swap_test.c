/*
 * view_swap_test.c - incremental updates of a view: the reported difference is
 * the real one, and computing it does not take all facts again.
 */
#include "core/overlay/view.h"

#include <time.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "test/fact_changes.h"
#include "test/t.h"
#include "test/unit/core/overlay/view_text.h"

/* ---- changes ------------------------------------------------------------ */

#define NODES 4

struct history {
	struct view *v;
	uint64_t rand_state;
	enum doubt doubts[NODES + 1]; /* by node; index 0 is unused */
	struct facts kept;	      /* the previous facts */
	unsigned patched;
};

static unsigned
dice(struct history *h, unsigned sides)
{
	return (unsigned)(rand_next(&h->rand_state) >> 8) % sides;
}

/* Sometimes gives two tasks the same address. */
static void
change_a_task(struct history *h, const char *net, const char *id,
	      const char *at)
{
	unsigned host = 10 + (unsigned)(id[1] - '0') + (dice(h, 20) == 0);
	char addr[32], key[32];

	snprintf(addr, sizeof(addr), "10.0.%d.%u/24", net[0] == 'n', host);
	snprintf(key, sizeof(key), "4/%s/%s", net, id);
	if (dice(h, 4) == 0)
		view_remove(h->v, key);
	else
		task(h->v, net, id, at, dice(h, 2) ? "web" : "db", addr,
		     1 + (int)dice(h, 3));
}

static void
change_at_random(struct history *h)
{
	const char *net = dice(h, 2) ? "net" : "ingress";
	unsigned nth = 1 + dice(h, NODES);
	char id[16], at[16], addr[32];

	snprintf(id, sizeof(id), "t%u", dice(h, 9));
	snprintf(at, sizeof(at), "node%u", nth);
	switch (dice(h, 60)) {
	case 0:
		service(h->v, net, dice(h, 2) ? "web" : "db", "10.0.1.100",
			1000 * dice(h, 3));
		return;
	case 1:
		snprintf(addr, sizeof(addr), "10.0.%d.%u/24", net[0] == 'n',
			 1 + nth);
		node(h->v, net, at, addr, "192.168.50.9");
		return;
	case 2:
		h->doubts[nth] = (enum doubt)dice(h, 3);
		view_doubt(h->v, at, h->doubts[nth]);
		return;
	case 3:
		view_remove(h->v, "3/net/db");
		return;
	}
	change_a_task(h, net, id, at);
}

/* Checks that the reported difference is the real one. */
static bool
take_facts(struct history *h)
{
	struct facts now = { 0 }, put = { 0 }, gone = { 0 };
	struct fact_changes c;
	size_t count;
	const struct fact *f = view_facts(h->v, &count);
	bool same = true;

	for (size_t i = 0; i < count; i++)
		facts_add(&now, &f[i]);
	if (view_changes(h->v, &c)) {
		changes_between(&h->kept, &now, &put, &gone);
		same = same_facts(put.v, put.count, c.put, c.put_count) &&
		       same_facts(gone.v, gone.count, c.gone, c.gone_count);
		h->patched++;
	}
	mem_free(put.v);
	mem_free(gone.v);
	mem_free(h->kept.v);
	h->kept = now;
	return same;
}

/* Checks that a new view with the same data has the same facts. */
static bool
matches_fresh_view(const struct history *h)
{
	struct view *fresh = start();
	struct buf b = { 0 };
	const struct fact *f;
	struct err e;
	size_t count;
	bool same;

	view_pack(h->v, &b);
	EQ(view_unpack(fresh, b.p, b.len, &e), 0);
	for (unsigned i = 1; i <= NODES; i++) {
		char at[16];

		snprintf(at, sizeof(at), "node%u", i);
		view_doubt(fresh, at, h->doubts[i]);
	}
	f = view_facts(fresh, &count);
	same = same_facts(f, count, h->kept.v, h->kept.count);
	view_free(fresh);
	buf_fini(&b);
	return same;
}

T(reported_changes_are_the_real_ones)
{
	unsigned patched = 0;
	char row[64];

	for (uint64_t seed = 1; seed <= 200; seed++) {
		struct history h = { .v = start(), .rand_state = seed };

		one_network(h.v);
		network(h.v, "ingress",
			(struct net_network){ .vni = 4096, .ingress = true });
		node(h.v, "ingress", "node1", "10.0.0.2/24", "192.168.50.1");
		for (int i = 0; i < 40; i++) {
			for (unsigned n = dice(&h, 5); n > 0; n--)
				change_at_random(&h);
			snprintf(row, sizeof(row), "seed %d, change %d",
				 (int)seed, i);
			T_ROW(row);
			OK(!view_changed(h.v) || take_facts(&h));
			OK(matches_fresh_view(&h));
		}
		patched += h.patched;
		mem_free(h.kept.v);
		view_free(h.v);
	}
	OK(patched > 2000);
}

/* With 5 backends each, on 100 nodes. A change took 4 ms when this was written;
 * a quadratic algorithm would exceed the limit. */
T(updates_are_fast_with_a_thousand_services)
{
	struct view *v = start();
	struct timespec from, to;
	char id[32], addr[32], at[32];
	size_t count;
	double ms;

	network(v, "net", (struct net_network){ .vni = 4097 });
	for (int i = 1; i <= 100; i++) {
		snprintf(id, sizeof(id), "node%d", i);
		snprintf(addr, sizeof(addr), "10.1.0.%d/16", i);
		snprintf(at, sizeof(at), "192.168.50.%d", i);
		node(v, "net", id, addr, at);
	}
	for (int i = 0; i < 1000; i++) {
		snprintf(id, sizeof(id), "%dservice", i * 7919 % 1000);
		snprintf(addr, sizeof(addr), "10.1.%d.%d", 10 + i / 250,
			 i % 250);
		service(v, "net", id, addr, 0);
	}
	for (int i = 0; i < 5000; i++) {
		char of[32];

		snprintf(id, sizeof(id), "%dtask", i * 7919 % 5000);
		snprintf(at, sizeof(at), "node%d", 1 + i % 100);
		snprintf(of, sizeof(of), "%dservice", i % 1000);
		snprintf(addr, sizeof(addr), "10.1.%d.%d/16", 100 + i / 250,
			 i % 250);
		task(v, "net", id, at, of, addr, NET_TASK_UP);
	}
	view_facts(v, &count);
	EQ(count, 100 + 1 + 1 + 99 + 1000 + 4950 + 1000 + 5000 + 50);
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &from);
	for (int i = 0; i < 10; i++) {
		task(v, "net", "0task", "node1", "0service", "10.1.100.0/16",
		     i % 2 == 0 ? NET_TASK_DRAINING : NET_TASK_UP);
		view_facts(v, &count);
	}
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &to);
	ms = (double)(to.tv_sec - from.tv_sec) * 100 +
	     (double)(to.tv_nsec - from.tv_nsec) / 1e7;
	IN_TIME(ms < 200); /* enough for sanitizers on a busy host */
	view_free(v);
}
