/*
 * lb_ipvs_begin.c - selects the backend of a service's first connection.
 *
 * The kernel's scheduler (net/netfilter/ipvs/ip_vs_rr.c) starts with the
 * backend that was added last. That would be the same one on all nodes, so a
 * client that connects to one node after the other would always reach the same
 * backend. Therefore each node removes a different backend and adds it again,
 * as the last one.
 *
 * This is done only while the service has no connections: removing a backend
 * would reset its connections, and by then the scheduler has started anyway.
 */
#include <stdlib.h>

#include "core/base/mem.h"
#include "net/netlink/batch.h"
#include "net/overlay/lb_impl.h"

struct dests {
	/* backends that take new connections, last added first */
	struct ipvs_dest *v;
	size_t count, cap;
	bool busy; /* some backend has connections or is not ours */
};

static bool
keep_dest(void *ctx, const struct ipvs_dest *d, bool like_ours)
{
	struct dests *all = ctx;

	all->busy |= d->connections > 0 || !like_ours;
	if (d->weight > 0) {
		all->v = mem_grow(all->v, all->count, &all->cap,
				  sizeof(*all->v));
		all->v[all->count++] = *d;
	}
	return !all->busy;
}

static int
by_address(const void *a, const void *b)
{
	const struct ipvs_dest *x = a, *y = b;

	if (x->address != y->address)
		return x->address < y->address ? -1 : 1;
	return (x->port > y->port) - (x->port < y->port);
}

/* Both requests are in one send, so that the backend is missing for
 * microseconds only. If the second one fails, the next reading notices. */
static void
add_again(struct lb *lb, const struct ipvs_service *s,
	  const struct ipvs_dest *d)
{
	owned(nl_batch_freep) struct nl_batch *b = nl_batch_new(lb->generic);
	struct err ignored;

	ipvs_dest_request(nl_batch_next(b), &lb->ipvs, IPVS_DELETE, s, d);
	ipvs_dest_request(nl_batch_next(b), &lb->ipvs, IPVS_ADD, s, d);
	(void)nl_batch_send(b, NULL, NULL, &ignored);
}

static void
begin(struct lb *lb, const struct ipvs_service *s)
{
	struct dests all = { 0 };
	struct ipvs_dest first;
	struct err ignored;

	if (ipvs_each_dest(&lb->ipvs, s, keep_dest, &all, &ignored) == 0 &&
	    !all.busy && all.count > 1) {
		first = all.v[0];
		qsort(all.v, all.count, sizeof(*all.v), by_address);
		if (by_address(&first, &all.v[lb->offset % all.count]) != 0)
			add_again(lb, s, &all.v[lb->offset % all.count]);
	}
	mem_free(all.v);
}

void
lb_ipvs_begin(struct lb *lb, struct reconcile_op **ops, size_t count)
{
	struct lb_key last = { 0 };

	for (size_t i = 0; i < count; i++) {
		struct ipvs_service s;
		struct lb_backend b;
		struct lb_key k;

		if (ops[i]->fact.key.kind != FACT_BACKEND ||
		    ops[i]->verb == RECONCILE_REMOVE || ops[i]->code < 0 ||
		    lb_from_fact(&ops[i]->fact, &k, &b) < 0 || b.weight == 0 ||
		    lb_compare_keys(&k, &last) == 0)
			continue;
		last = k;
		s = lb_ipvs_service(&k);
		begin(lb, &s);
	}
}
