/* standbys.c - what has to hold when a standby takes over, and when the
 * managers, a standby or a home are lost. */
#include "core/base/str.h"
#include "core/manager/homes/standbys.h"
#include "core/node/node_impl.h"
#include "test/sim/data/data.h"

#define SETTLE_S 25 /* for two rounds */
#define OUTAGE_S 25
#define SHUTDOWN_S 60

bool
standbys_is_halted(const struct host *h, const struct container *c)
{
	return c->lease_ms != 0 && c->lease_ms <= host_now(h).mono_ms;
}

/* The reported value is a bound, by a clock that may be slow. */
static void
check_loss(struct world *w, const struct volume_move *m,
	   const struct copy *from, const struct copy *to)
{
	const uint64_t said_us = (uint64_t)m->lost_ns / 1000;

	if (said_us == 0 && !copies_contain(w, to->files, from->files))
		world_fail(w, "last sync: %s is said to lose nothing",
			   from->fact.name);
	if (from->state_us >
	    to->state_us + min_u64(said_us, MAX_LOSS_S * US_PER_S) * 10 / 9)
		world_fail(w,
			   "max-loss: %s loses %d ms, and is said to lose %d",
			   from->fact.name,
			   (int)((from->state_us - to->state_us) / US_PER_MS),
			   (int)(said_us / US_PER_MS));
}

void
standbys_check_takeover(struct world *w, const struct state *st,
			const struct volume_move *m)
{
	struct host *source = tables_host(w, st, m->from),
		    *target = tables_host(w, st, m->to);
	uint64_t state_us = 0;

	world_trace(w, "takeover %s", m->asked ? "by a user" : "by itself");
	for (uint32_t i = 0; i < m->items.count && !m->asked &&
			     source != NULL && target != NULL;
	     i++) {
		const struct move_item *item = &m->items.v[i];
		struct copy *from =
			copies_find(source, COPY_LIVE, item->id, item->epoch);
		const struct copy *to =
			copies_find(target, COPY_STANDBY, item->id, 0);

		if (from == NULL || to == NULL)
			continue; /* a disk was lost */
		/* An entry of the log may commit long after it was proposed.
		 * No task starts on a copy that has lost its seal since. */
		if (rules_turns(w, item->name)->is_reverted &&
		    !str_eq(to->fact.move, m->head.id))
			continue;
		if (state_us != 0 && to->state_us != state_us)
			world_fail(w, "rule 6: %s is of another instant",
				   item->name);
		state_us = to->state_us;
		check_loss(w, m, from, to);
		from->has_lost = true;
		mounts_write(source);
	}
}

/* ---- outages ------------------------------------------------------------- */

/* With two managers, the loss of either ends the quorum. A lease between them
 * could only freeze a healthy primary. */
static bool
are_the_only_managers(const struct homes_view *v, const struct node_object *x,
		      const struct node_object *y)
{
	unsigned count = 0;

	state_each (struct node_object, n, v->state, OBJECT_NODE)
		count += n->role == ROLE_MANAGER;
	return count == 2 && x->role == ROLE_MANAGER && y->role == ROLE_MANAGER;
}

static bool
may_arm(struct homes_view *v, const struct standby_group *g)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (standbys_look(v, &g->volumes, n).follows &&
		    are_the_only_managers(v, g->cargo.from, n))
			return false;
	return true;
}

static void
check_futile_leases(struct world *w, struct homes_view *v,
		    const struct standby_group *g)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (standbys_look(v, &g->volumes, n).is_guarded &&
		    are_the_only_managers(v, g->cargo.from, n))
			world_fail(w, "outage: %s has a lease, but no failover",
				   g->volumes.v[0]->name);
}

const struct volume_object *
standbys_find_protected(struct world *w, const struct host *leader)
{
	const struct volume_object *found = NULL;
	struct standby_group g;
	struct homes_view v;
	struct volumes all;
	const char *why;

	homes_view_init(&v, leader->node->state, leader->node->controllers,
			host_now(leader));
	all = homes_all(&v);
	for (uint32_t i = 0; i < all.count; i++) {
		if (!standbys_group(&v, all.v[i], &g) ||
		    standbys_no_failover(&v, &g) != NULL ||
		    takeover_is_due(&v, &g) ||
		    takeover_choose(&v, &g, TAKEOVER_BY_USER, NULL, &why).n ==
			    NULL)
			continue;
		check_futile_leases(w, &v, &g);
		if (takeover_choose(&v, &g, TAKEOVER_BY_LABEL, NULL, &why).n !=
		    NULL)
			found = all.v[i];
		else if (str_ends(why, "have stopped") && may_arm(&v, &g) &&
			 homes_move_of(&v, g.id) == NULL &&
			 all.v[i]->news.at + 15 * NS_PER_S < v.now.wall_ns)
			world_fail(w, "outage: %s is not armed",
				   all.v[i]->name);
	}
	homes_view_end(&v, NULL);
	return found;
}

static bool
reaches_guards(const struct host *h)
{
	for (uint32_t i = 0; i < data_of(h)->copies.count; i++) {
		const struct volume_fact *f = &data_of(h)->copies.v[i].fact;
		uint32_t up = 0;

		for (int k = 0; k < h->w->host_count; k++)
			for (uint32_t g = 0; g < f->guards.count; g++)
				up += h->w->hosts[k].node != NULL &&
				      str_eq(node_id(h->w->hosts[k].node),
					     f->guards.v[g].peer);
		if (up < f->guards.count)
			return false;
	}
	return true;
}

void
standbys_check_none_halted(struct world *w, bool has_leader)
{
	for (int i = 0; i < w->host_count; i++) {
		const struct host *h = &w->hosts[i];

		for (size_t k = 0; k < h->container_count; k++)
			if (h->containers[k].phase == RUNNER_PHASE_RUNNING &&
			    standbys_is_halted(h, &h->containers[k]) &&
			    (has_leader || reaches_guards(h)))
				world_fail(w, "outage: %s halts task %.5s",
					   h->name, h->containers[k].task_id);
	}
}

/* A disk that has become read-only can still be backed up. The user then
 * chooses between that backup and the standby. */
static bool
has_newer_backup(const struct host *leader, const char *id)
{
	const char *why = "";
	struct standby_group g;
	struct homes_view v;
	bool ret;

	homes_view_init(&v, leader->node->state, leader->node->controllers,
			host_now(leader));
	ret = standbys_group(&v, homes_get(&v, OBJECT_VOLUME, id), &g) &&
	      takeover_choose(&v, &g, TAKEOVER_BY_LABEL, NULL, &why).n ==
		      NULL &&
	      str_ends(why, " is newer");
	homes_view_end(&v, NULL);
	return ret;
}

static void
check_taken_over(struct world *w, const char *id, uint64_t epoch)
{
	for (int i = 0; i < w->host_count; i++) {
		const struct copy *c =
			copies_find(&w->hosts[i], COPY_LIVE, id, 0);

		if (c != NULL && c->fact.epoch > epoch)
			return;
	}
	world_fail(w, "outage: no standby has taken over %.5s", id);
}

bool
standbys_can_lose(const struct host *h)
{
	int count = 0;

	for (int i = 0; i < h->w->host_count; i++)
		count += admin_is_manager(&h->w->hosts[i]);
	return !admin_is_manager(h) || count >= 3;
}

void
standbys_run_without(struct world *w, const struct host *victim)
{
	world_trace(w, "outage of %s",
		    victim != NULL ? victim->name : "the managers");
	for (int i = 0; i < w->host_count; i++) {
		struct host *h = &w->hosts[i];

		h->gone = victim != NULL ? h == victim : admin_is_manager(h);
		if (h->gone)
			host_die(h);
	}
	for (int i = 0; i < OUTAGE_S && !w->failed; i++) {
		world_run(w, w->us + US_PER_S);
		standbys_check_none_halted(w, victim != NULL);
	}
	for (int i = 0; i < w->host_count; i++)
		w->hosts[i].gone = false;
}

bool
standbys_hands_over(const struct world *w)
{
	return w->seed % 2 == 0;
}

/* check_arrival() covers a copy that a move has sealed. */
void
standbys_shut_down(struct host *h, const char *id)
{
	struct world *w = h->w;
	const uint64_t until_us = w->us + SHUTDOWN_S * US_PER_S;
	const struct copy *live;

	world_trace(w, "%s shuts down", h->name);
	host_poke(h, EVENT_HOST_DOWN);
	while (h->node != NULL && !h->node->stop.done && !w->failed &&
	       w->us < until_us)
		world_run(w, w->us + US_PER_MS / 2);
	mounts_write(h);
	live = copies_find(h, COPY_LIVE, id, 0);
	if (w->us >= until_us)
		world_fail(w, "shutdown: %s takes more than a minute", h->name);
	for (int i = 0;
	     i < w->host_count && live != NULL && str_empty(live->fact.move);
	     i++) {
		const struct copy *c =
			copies_find(&w->hosts[i], COPY_STANDBY, id, 0);

		if (c != NULL && !copies_contain(w, c->files, live->files))
			world_fail(w, "last sync: %s lacks writes to %s",
				   w->hosts[i].name, live->fact.name);
	}
}

/* ---- a clean shutdown of all hosts --------------------------------------- */

struct blackout {
	const char *id;
	struct files written; /* the most that a live copy had at its end */
	bool has_files;
};

/* Returns how many hosts still have power. */
static int
power_off_stopped(struct world *w, struct blackout *b)
{
	int left = 0;

	for (int i = 0; i < w->host_count; i++) {
		struct host *h = &w->hosts[i];
		const struct copy *c;

		if (h->off || (h->node != NULL && !h->node->stop.done)) {
			left += !h->off;
			continue;
		}
		mounts_write(h);
		c = copies_find(h, COPY_LIVE, b->id, 0);
		if (c != NULL &&
		    (!b->has_files || copies_contain(w, c->files, b->written)))
			*b = (struct blackout){ b->id, c->files, true };
		h->gone = true;
		host_die(h);
	}
	return left;
}

/* Returns a random host of those whose bits are not set yet, and sets its bit.
 */
static struct host *
draw_host(struct world *w, uint64_t *drawn)
{
	uint64_t i = dice(w, (uint64_t)w->host_count);

	while ((*drawn >> i & 1) != 0)
		i = (i + 1) % (uint64_t)w->host_count;
	*drawn |= UINT64_C(1) << i;
	return &w->hosts[i];
}

static void
shut_down_all(struct world *w, struct blackout *b)
{
	const uint64_t gap_us = dice(w, 2) == 0 ? US_PER_S / 4 : 8 * US_PER_S;
	uint64_t drawn = 0;

	for (int i = 1; i <= w->host_count && !w->failed; i++) {
		struct host *h = draw_host(w, &drawn);
		const uint64_t until_us =
			w->us + (i < w->host_count ? dice(w, gap_us)
						   : SHUTDOWN_S * US_PER_S);

		world_trace(w, "%s shuts down, like all hosts", h->name);
		if (h->node != NULL)
			host_poke(h, EVENT_HOST_DOWN);
		while (power_off_stopped(w, b) > 0 && w->us < until_us &&
		       !w->failed)
			world_run(w, w->us + US_PER_MS / 2);
	}
	if (power_off_stopped(w, b) > 0)
		world_fail(w, "shutdown: a host takes more than a minute");
}

static void
boot_after(struct host *h, uint64_t us)
{
	world_run(h->w, h->w->us + us);
	h->gone = false;
	host_power_on(h);
}

/* The hosts shut down and return in any order. One is late, mostly the home. */
static void
try_blackout(struct host *home, const char *id)
{
	struct world *w = home->w;
	struct host *late =
		dice(w, 4) != 0 ? home : draw_host(w, &(uint64_t){ 0 });
	struct blackout b = { .id = id };
	const struct copy *live = NULL;
	uint64_t drawn = 0;

	shut_down_all(w, &b);
	for (int i = 0; i < w->host_count && !w->failed; i++) {
		struct host *h = draw_host(w, &drawn);

		if (h != late)
			boot_after(h, dice(w, US_PER_S));
	}
	boot_after(late, dice(w, 2 * OUTAGE_S * US_PER_S));
	world_run(w, w->us + OUTAGE_S * US_PER_S);
	for (int i = 0; i < w->host_count; i++) {
		const struct copy *c =
			copies_find(&w->hosts[i], COPY_LIVE, id, 0);

		if (c != NULL &&
		    (live == NULL || c->fact.epoch > live->fact.epoch))
			live = c;
	}
	if (!w->failed && b.has_files &&
	    (live == NULL || !copies_contain(w, live->files, b.written)))
		world_fail(w,
			   "last sync: a shutdown of all hosts loses writes");
}

/* ---- an outage of each kind ---------------------------------------------- */

/* It hears nothing of the takeover, so only the lease keeps its tasks still. */
static void
boot_cut_off(struct host *h)
{
	struct world *w = h->w;

	for (int i = 0; i < w->host_count; i++) {
		net_cut(w, h->index, i, i != h->index);
		net_cut(w, i, h->index, i != h->index);
	}
	world_trace(w, "%s boots, cut off", h->name);
	host_die(h);
	runner_forget_writers(h); /* so that the agent starts them again */
	host_power_on(h);
	w->keeps_cuts = true;
	world_run(w, w->us + OUTAGE_S * US_PER_S);
	w->keeps_cuts = false;
	mounts_write(h);
}

bool
data_try_outage(struct world *w)
{
	const uint64_t kind = dice(w, 4);
	const struct volume_object *o = NULL;
	const struct host *leader;
	struct host *victim;
	const char *id;
	uint64_t epoch;

	world_run(w, w->us + SETTLE_S * US_PER_S);
	leader = admin_leader(w);
	if (leader != NULL)
		o = standbys_find_protected(w, leader);
	if (o == NULL || w->failed)
		return !w->failed;
	id = data_keep(w, o->head.id);
	epoch = o->epoch;
	if (kind == 3) {
		try_blackout(tables_host(w, leader->node->state, o->node_id),
			     id);
		return !w->failed;
	}
	victim = tables_host(w, leader->node->state,
			     kind == 0 ? o->node_id : o->standbys.v[0].node_id);
	if (kind == 0 && dice(w, 3) == 0) {
		if (dead_disks_outage(victim, OUTAGE_S) &&
		    (admin_leader(w) == NULL ||
		     !has_newer_backup(admin_leader(w), id)))
			check_taken_over(w, id, epoch);
		return !w->failed;
	}
	if (kind == 2 || !standbys_can_lose(victim))
		victim = NULL;
	if (kind == 0 && victim != NULL && dice(w, 2) == 0)
		standbys_shut_down(victim, id);
	if (kind == 0 && victim != NULL && dice(w, 3) == 0)
		boot_cut_off(victim);
	else
		standbys_run_without(w, victim);
	if (kind == 0 && victim != NULL)
		check_taken_over(w, id, epoch);
	return !w->failed;
}
