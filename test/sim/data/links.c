/*
 * links.c - links fail in one direction or in both, and stay so. A primary that
 * is still connected to the quorum keeps its volume and serves. Otherwise it
 * serves under its lease, or a standby that is connected takes over. Seeds draw
 * the links in any cluster, and "sim links" tries all of them in one.
 */
#include "core/base/str.h"
#include "core/manager/homes/standbys.h"
#include "core/node/node_impl.h"
#include "test/sim/data/scenes.h"
#include "test/sim/models.h"

#define SETTLE_S 65 /* until a former leader may ask to lead again */
#define BROKEN_S 70
#define PATTERN_S 30 /* for a long lease to expire, and a failover */

static int
count_managers(const struct world *w)
{
	int count = 0;

	for (int i = 0; i < w->host_count; i++)
		count += admin_is_manager(&w->hosts[i]);
	return count;
}

/* TCP needs both directions. */
static bool
are_linked(const struct host *x, const struct host *y)
{
	return x != y && x->w->cut[x->index][y->index] == 0 &&
	       x->w->cut[y->index][x->index] == 0;
}

/* Any two of three managers are a quorum. */
static bool
is_in_quorum(const struct host *h)
{
	bool has_other = count_managers(h->w) == 1;

	for (int i = 0; i < h->w->host_count; i++)
		has_other |= admin_is_manager(&h->w->hosts[i]) &&
			     are_linked(h, &h->w->hosts[i]);
	return admin_is_manager(h) && has_other;
}

static bool
is_connected(const struct host *h)
{
	for (int i = 0; i < h->w->host_count && !admin_is_manager(h); i++)
		if (is_in_quorum(&h->w->hosts[i]) &&
		    are_linked(h, &h->w->hosts[i]))
			return true;
	return is_in_quorum(h);
}

/* A drained manager does not lead, so it connects no others. */
static bool
is_healthy(const struct state *s)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (n->status.state != NODE_READY ||
		    n->spec.availability == NODE_DRAIN)
			return false;
	return true;
}

/* Half of the time, each link of the primary fails with a chance of a half. */
static void
break_links(struct world *w, const struct host *home)
{
	const uint64_t one_in = 2 + dice(w, 6);
	const bool prefers_home = dice(w, 2) == 0;

	for (int x = 0; x < w->host_count; x++)
		for (int y = 0; y < w->host_count; y++) {
			const bool is_likely =
				prefers_home &&
				(x == home->index || y == home->index);

			if (x == y || dice(w, is_likely ? 2 : one_in) != 0)
				continue;
			world_trace(w, "links: %s cannot send to %s",
				    w->hosts[x].name, w->hosts[y].name);
			net_cut(w, x, y, true);
		}
}

static bool
has_connected_standby(struct world *w, const struct host *leader,
		      const struct volume_object *o)
{
	bool found = false;
	struct standby_group g;
	struct homes_view v;
	const char *why;

	homes_view_init(&v, leader->node->state, leader->node->controllers,
			host_now(leader));
	(void)standbys_group(&v, o, &g); /* it is protected */
	state_each (struct node_object, n, v.state, OBJECT_NODE)
		found |=
			takeover_choose(&v, &g, TAKEOVER_BY_LABEL, n, &why).n !=
				NULL &&
			is_connected(tables_host(w, v.state, n->head.id));
	homes_view_end(&v, NULL);
	return found;
}

static bool
has_failed_over(struct world *w, const char *id, uint64_t epoch)
{
	for (int i = 0; i < w->host_count; i++) {
		const struct copy *c =
			copies_find(&w->hosts[i], COPY_LIVE, id, 0);

		if (c != NULL && c->fact.epoch > epoch)
			return true;
	}
	return false;
}

static bool
has_leases(const struct host *home, const char *name)
{
	const struct volume_gate *g = &home->node->volumes.gate;

	for (uint32_t i = 0; i < g->leases.count; i++)
		if (str_eq(g->leases.v[i].name, name) &&
		    g->leases.v[i].until_ms <= host_now(home).mono_ms)
			return false;
	return true;
}

/* A standby that still gets the primary's requests grants leases until it is
 * sealed. With long leases, that can exceed the small limit of these volumes.
 */
static bool
would_lose_too_much(struct world *w, const char *id)
{
	const struct host *leader = admin_leader(w);
	const char *why = "";
	struct standby_group g;
	struct homes_view v;
	bool ret = false;

	if (leader == NULL)
		return false;
	homes_view_init(&v, leader->node->state, leader->node->controllers,
			host_now(leader));
	(void)standbys_group(&v, homes_get(&v, OBJECT_VOLUME, id), &g);
	state_each (struct node_object, n, v.state, OBJECT_NODE)
		ret |= standbys_look(&v, &g.volumes, n).status.is_unheard &&
		       takeover_choose(&v, &g, TAKEOVER_BY_LABEL, n, &why).n ==
			       NULL &&
		       str_ends(why, LABEL_MAX_LOSS);
	homes_view_end(&v, NULL);
	return ret;
}

static void
try_volume(struct world *w, const struct host *leader,
	   const struct volume_object *o)
{
	struct host *home = tables_host(w, leader->node->state, o->node_id);
	const char *id = data_keep(w, o->head.id);
	const char *name = data_keep(w, o->name);
	const uint64_t epoch = o->epoch;
	bool is_kept, has_standby;

	world_trace(w, "links: %s leads, and %s has %s", leader->name,
		    home->name, name);
	break_links(w, home);
	is_kept = is_connected(home);
	has_standby = has_connected_standby(w, leader, o);
	w->keeps_cuts = true;
	world_run(w, w->us + BROKEN_S * US_PER_S);
	w->keeps_cuts = false;
	mounts_write(home);
	if (w->failed || home->node == NULL)
		return;
	if (has_failed_over(w, id, epoch) && is_kept)
		world_fail(w, "links: %s has failed over from a connected host",
			   name);
	if (!has_failed_over(w, id, epoch) && !has_leases(home, name) &&
	    (is_kept || (has_standby && !would_lose_too_much(w, id))))
		world_fail(w, "links: %s stays frozen", name);
}

bool
data_try_links(struct world *w)
{
	const struct volume_object *o = NULL;
	const struct host *leader;

	if (count_managers(w) != 1 && count_managers(w) != 3)
		return false;
	world_run(w, w->us + SETTLE_S * US_PER_S);
	leader = admin_leader(w);
	if (!w->failed && leader != NULL && is_healthy(leader->node->state))
		o = standbys_find_protected(w, leader);
	if (o != NULL && !w->failed)
		try_volume(w, leader, o);
	return !w->failed;
}

/* ---- every combination --------------------------------------------------- */

enum place { LEADER, FOLLOWER, OTHER_FOLLOWER, WORKER };

static struct host *
host_at(struct world *w, enum place p)
{
	return &w->hosts[p == WORKER ? SCENE_MANAGERS
				     : (admin_leader(w)->index + (int)p) %
					       SCENE_MANAGERS];
}

void
links_place(struct world *w, unsigned placement)
{
	static const struct {
		enum place primary, standby;
	} rows[LINKS_PLACEMENTS] = {
		{ LEADER, FOLLOWER }, { LEADER, WORKER },
		{ FOLLOWER, LEADER }, { FOLLOWER, OTHER_FOLLOWER },
		{ FOLLOWER, WORKER }, { WORKER, LEADER },
		{ WORKER, FOLLOWER },
	};
	const struct host *leader = admin_leader(w);

	scene_place(host_at(w, rows[placement].primary),
		    host_at(w, rows[placement].standby));
	if (!user_wait(w, SETTLE_S) || admin_leader(w) != leader)
		world_fail(w, "links: another manager leads");
}

static void
cut_pattern(struct world *w, unsigned pattern)
{
	for (int x = 0; x < w->host_count; x++)
		for (int y = 0; y < w->host_count; y++) {
			if (x == y)
				continue;
			if (pattern % 2 != 0) {
				world_trace(w, "links: %s cannot send to %s",
					    w->hosts[x].name, w->hosts[y].name);
				net_cut(w, x, y, true);
			}
			pattern /= 2;
		}
}

/* While a third host still hears the primary, the leader is slow to give up. */
static void
await_return(struct world *w, const struct host *standby)
{
	for (int s = PATTERN_S;
	     !w->failed && is_connected(standby) && scene_server(w, 0) == NULL;
	     s++) {
		world_run(w, w->us + US_PER_S);
		if (s == BROKEN_S)
			world_fail(w, "links: the site does not return");
	}
}

void
links_try(struct world *w, unsigned pattern)
{
	const struct host *primary = scene_server(w, 0),
			  *standby = scene_standby(w);
	const char *id = data_keep(w, scene_volume(w, 0)->head.id);
	const uint64_t epoch = scene_volume(w, 0)->epoch;

	world_trace(w, "links: %s leads, %s serves, and %s has the standby",
		    admin_leader(w)->name, primary->name, standby->name);
	cut_pattern(w, pattern);
	world_run(w, w->us + PATTERN_S * US_PER_S);
	if (!is_connected(primary) && !are_linked(primary, standby))
		await_return(w, standby);
	else if (has_failed_over(w, id, epoch) || scene_server(w, 0) != primary)
		world_fail(w, "links: the primary is not kept");
}
