/*
 * reach.c - the ways between the hosts' public addresses, and the guards of
 * core/manager/verdict and core/proxy/health.h:
 *
 *  reach   A host that serves its visitors keeps its record, even if a firewall
 *          for a CDN or NAT without hairpinning keeps the other hosts out. A
 *          host that no visitor reaches loses it.
 *  health  A proxy fails its health check only if a leader has seen its host
 *          go down. So a lost quorum fails none.
 */
#include "core/codec/strings.h"
#include "core/manager/system/system.h"
#include "core/protocol/address_probe.h"
#include "core/proxy/table.h"
#include "test/sim/address/address.h"

#define TRIAL_S 120

struct public_ways {
	bool admits_only_cdn; /* the firewalls of all hosts */
	bool has_nat;	      /* every second host is behind one gateway */
	struct public_way {
		bool is_walled;	 /* neither visitors nor hosts get through */
		bool has_failed; /* it was walled or off, during a probe */
		bool was_down;	 /* in the tables of a leader */
	} hosts[HOSTS_MAX];
};

void
reach_init(struct world *w)
{
	w->public_ways = arena_alloc(&w->arena, sizeof(*w->public_ways));
	w->public_ways->has_nat = dice(w, 4) == 0;
}

/* Returns NULL if no host has the address. */
static struct host *
host_at(struct world *w, const char *address)
{
	for (int i = 0; i < w->host_count; i++)
		if (str_eq(public_dns_address(&w->hosts[i]), address))
			return &w->hosts[i];
	return NULL;
}

static bool
answers(const struct host *from, const struct host *to)
{
	struct public_ways *ways = from->w->public_ways;
	struct public_way *way = &ways->hosts[to->index];

	way->has_failed |= to->off || way->is_walled;
	return !to->off && !way->is_walled && !ways->admits_only_cdn &&
	       !(ways->has_nat && from->index % 2 == 0 && to->index % 2 == 0);
}

const char *
reach_probe(struct host *h, const void *request, void *result)
{
	struct address_probe_run *run = result;

	*run = *(const struct address_probe_run *)request;
	for (uint32_t i = 0; i < run->all.count; i++) {
		const struct host *to = host_at(h->w, run->all.v[i].address);

		if (to == h)
			world_fail(h->w, "reach: %s probes itself", h->name);
		if (to != NULL && answers(h, to))
			run->all.v[i].passed = PORTS_BOTH;
	}
	return NULL;
}

void
reach_disturb(struct world *w)
{
	struct public_ways *ways = w->public_ways;
	const uint64_t at = dice(w, 24);

	if (at == 0)
		ways->admits_only_cdn = !ways->admits_only_cdn;
	else if (at == 1)
		ways->hosts[dice(w, (uint64_t)w->host_count)].is_walled ^= true;
}

void
reach_heal(struct world *w)
{
	for (int i = 0; i < w->host_count; i++)
		w->public_ways->hosts[i].is_walled = false;
}

/* ---- the rules ----------------------------------------------------------- */

void
reach_check_removal(struct world *w, const struct state *s,
		    const struct dns_host *x)
{
	const struct node_object *n = state_get(s, OBJECT_NODE, x->node_id);
	const struct proxy_status *status =
		proxy_status_of(proxy_task_on(s, x->node_id));
	const struct host *h = host_at(w, x->address);

	if (n != NULL && n->status.state == NODE_READY && status != NULL &&
	    status->serves && !w->public_ways->hosts[h->index].has_failed)
		world_fail(w, "reach: %s serves, but loses its record",
			   h->name);
}

void
reach_note_leader(struct world *w, const struct state *s)
{
	for (int i = 0; w->public_ways != NULL && i < w->host_count; i++)
		state_each (struct node_object, n, s, OBJECT_NODE)
			w->public_ways->hosts[i].was_down |=
				n->status.state == NODE_DOWN &&
				str_eq(n->description.hostname,
				       w->hosts[i].name);
}

void
reach_check_health(struct host *h)
{
	const struct public_ways *ways = h->w->public_ways;

	if (ways != NULL && h->proxy != NULL && h->proxy->order.is_outdated &&
	    !ways->hosts[h->index].was_down)
		world_fail(h->w,
			   "health: %s fails its check, but was never down",
			   h->name);
}

/* First the firewalls of all hosts close, and then only that of one. */
void
reach_trial(struct world *w, const struct strings *records)
{
	struct public_ways *ways = w->public_ways;
	const uint32_t count = records->count;
	const char *address;

	if (count < 2 || ways->has_nat || w->host_count > 8)
		return;
	ways->admits_only_cdn = false;
	if (!user_wait(w, TRIAL_S / 4))
		return;
	ways->admits_only_cdn = true;
	if (!user_wait(w, TRIAL_S))
		return;
	if (records->count < count)
		world_fail(w, "reach: a firewall for a CDN costs a record");
	ways->admits_only_cdn = false;
	address = records->v[dice(w, records->count)];
	ways->hosts[host_at(w, address)->index].is_walled = true;
	if (user_wait(w, TRIAL_S) && strings_has(records, address))
		world_fail(w, "reach: %s keeps its record behind a firewall",
			   address);
}
