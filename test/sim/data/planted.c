/*
 * planted.c - a deliberate bug for each rule on data; see test/sim/planted.c.
 * Always: each transaction of the log is checked.
 */
#include "core/agent/agent_impl.h"
#include "core/api/impact/impact.h"
#include "core/api/problems/finders.h"
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/manager/homes/cargo.h"
#include "core/manager/homes/gather.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/node/node_impl.h"
#include "core/protocol/volume/tracking.h"
#include "test/sim/data/data.h"
#include "core/manager/node_grace.h"

WRAP(int, state_apply, struct state *s, struct tx *tx, uint64_t index,
     struct changes *changes, struct err *e)
{
	int r = __real_state_apply(s, tx, index, changes, e);
	struct host *h = planted_stepped();

	if (r < 0 || h->node == NULL || s != node_state(h->node))
		return r;
	transitions_check(h->w, changes);
	deploy_check_entry(h, index, changes);
	if (h->w->data != NULL)
		tables_check(h, index, changes);
	return r;
}

/* ---- the node ------------------------------------------------------------ */

/* The shim does not check either: see mounts.c. */
WRAP(bool, gate_lets_prepare, struct agent *a, struct local_task *lt)
{
	return planted_bug == BUG_OLD_COPY || __real_gate_lets_prepare(a, lt);
}

WRAP(bool, gate_lets_start, struct agent *a, struct local_task *lt)
{
	return planted_bug == BUG_TWO_WRITERS || __real_gate_lets_start(a, lt);
}

WRAP(bool, agent_uses_volume, const struct agent *a, const char *name)
{
	return planted_bug != BUG_SEAL && __real_agent_uses_volume(a, name);
}

WRAP(bool, node_volume_is_needed, const struct node *n, const char *name)
{
	return planted_bug != BUG_PRUNE &&
	       __real_node_volume_is_needed(n, name);
}

/* ---- the leader ---------------------------------------------------------- */

WRAP(bool, stay_is_spread, struct homes_view *v, const struct service *s,
     const struct source *src)
{
	return planted_bug == BUG_EMPTY || __real_stay_is_spread(v, s, src);
}

static void
use_former(struct homes_view *v, const struct volume_object *o)
{
	const struct volume_copy former = o->copies.v[0];
	const struct node_object *n = homes_node(v, former.node_id);
	struct volume_object *to;

	if (n == NULL || n->status.state != NODE_READY)
		return;
	to = homes_edit(v, o);
	to->copies.v[0] = to->copies.v[--to->copies.count];
	(void)volume_leave_home(to, VOLUME_MOVED, v->now.wall_ns);
	volume_set_home(to, n, VOLUME_ARRIVING);
	to->was_epoch = former.epoch;
}

/* Otherwise the copy that a move leaves is deleted before a host is lost. */
static void
keep_former(struct homes_view *v, const struct volume_object *o)
{
	struct volume_object *to = homes_edit(v, o);

	to->copies.v[0].superseded = to->copies.v[0].expired = false;
}

WRAP(void, homes_view_end, struct homes_view *v, struct tx *tx)
{
	struct volumes all = { 0 };

	/* A controller's step has no tx here: it adds to the plan's edits. */
	if (planted_bug == BUG_FAILOVER && (tx != NULL || v->edits != &v->own))
		all = homes_all(v);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct node_object *home =
			homes_node(v, all.v[i]->node_id);

		if (home == NULL || all.v[i]->copies.count == 0)
			continue;
		if (home->status.state == NODE_DOWN)
			use_former(v, all.v[i]);
		else if (all.v[i]->copies.v[0].superseded)
			keep_former(v, all.v[i]);
	}
	__real_homes_view_end(v, tx);
}

/* The original checks that it raises the epoch, so the bug comes after it. */
WRAP(void, volume_move_home, struct volume_object *v,
     const struct volume_move *m, const char *hostname)
{
	const uint64_t before = v->epoch;

	__real_volume_move_home(v, m, hostname);
	if (planted_bug == BUG_EPOCH)
		v->epoch = v->was_epoch = before;
}

WRAP(struct volume_copy *, volume_leave_home, struct volume_object *v,
     enum volume_turn turn, int64_t now_ns)
{
	struct volume_copy *c = __real_volume_leave_home(v, turn, now_ns);

	if (c != NULL && planted_bug == BUG_LOSER)
		c->expired = true;
	return c;
}

WRAP(void, cargo_find, struct homes_view *v, const struct volume_object *o,
     struct cargo *ret)
{
	__real_cargo_find(v, o, ret);
	if (planted_bug == BUG_APART)
		ret->volumes.count = 1;
}

WRAP(bool, cargo_of_move, struct homes_view *v, const struct volume_move *m,
     struct cargo *ret)
{
	bool found = __real_cargo_of_move(v, m, ret);

	if (found && planted_bug == BUG_APART)
		ret->volumes.count = 1;
	return found;
}

/* The leader looks up incoming copies only to see whether they are complete. */
WRAP(const struct volume_fact *, volume_report_copy,
     const struct volume_report *r, enum copy_role role, const char *id,
     uint64_t epoch)
{
	const struct volume_fact *f =
		__real_volume_report_copy(r, role, id, epoch);

	if (planted_bug == BUG_INCOMPLETE && f != NULL &&
	    role == COPY_INCOMING && epoch != 0)
		((struct volume_fact *)(uintptr_t)f)->complete = true;
	return f;
}

WRAP(bool, impact_allows, struct control *c, const struct impacts *all)
{
	return (planted_bug == BUG_NODE_RM && c->r->op == OP_NODE_REMOVE) ||
	       __real_impact_allows(c, all);
}

WRAP(bool, drain_displaces, const struct controllers *m, const struct task *t)
{
	return (planted_bug == BUG_STOP_FIRST && t->holds.count == 0) ||
	       __real_drain_displaces(m, t);
}

WRAP(bool, node_grace_holds_job, const struct state *state,
     const struct task *t)
{
	return planted_bug != BUG_JOB_TWICE &&
	       __real_node_grace_holds_job(state, t);
}

WRAP(bool, node_grace_is_endless, const struct state *state,
     const struct task *t)
{
	return (planted_bug != BUG_JOB_TWICE || t->holds.count > 0) &&
	       __real_node_grace_is_endless(state, t);
}

/* ---- standbys ------------------------------------------------------------ */

WRAP(const char *, writers_missing_lease, const struct agent *a,
     const struct local_task *lt)
{
	return planted_bug == BUG_NO_LEASE
		       ? NULL
		       : __real_writers_missing_lease(a, lt);
}

WRAP(uint64_t, agent_writers, const struct agent *a, const char *name,
     struct arena *arena, struct strings *to)
{
	return planted_bug == BUG_NO_PAUSE
		       ? 0
		       : __real_agent_writers(a, name, arena, to);
}

WRAP(bool, lease_take_packet, struct node *n, const struct gossip_packet *p)
{
	return (planted_bug != BUG_LEADER_ONLY ||
		admin_leader(planted_stepped()->w) != NULL) &&
	       __real_lease_take_packet(n, p);
}

WRAP(struct standby_look, standbys_look, const struct homes_view *v,
     const struct volumes *all, const struct node_object *n)
{
	struct standby_look l = __real_standbys_look(v, all, n);

	l.status.lapsed |= planted_bug == BUG_NO_WAIT;
	l.halts_tasks |= l.status.lapsed;
	l.is_armed |= planted_bug == BUG_UNARMED && l.follows;
	if (planted_bug == BUG_ANY_AGE)
		l.status.loss_ms = 0;
	if (planted_bug == BUG_NO_TAIL)
		l.status.tail_ms = 1;
	return l;
}

WRAP(bool, last_sync_begin, struct node *n)
{
	return planted_bug != BUG_NO_LAST_SYNC && __real_last_sync_begin(n);
}

WRAP(uint64_t, features_shutdown_ms, const struct node *n)
{
	return standbys_hands_over(planted_stepped()->w)
		       ? __real_features_shutdown_ms(n)
		       : 0;
}

WRAP(struct sched_node *, gather_place, struct plan *p, const struct group *g,
     const struct task *t)
{
	return planted_bug == BUG_SPREAD ? NULL : __real_gather_place(p, g, t);
}

/* ---- lineages ------------------------------------------------------------ */

WRAP(enum copy_standing, tracking_standing, const struct volume_orders *orders,
     const struct volume_report *r, const char *name)
{
	if (planted_bug == BUG_REVERTED || planted_bug == BUG_SYNC_BACK)
		return STANDING_GOOD;
	return __real_tracking_standing(orders, r, name);
}

WRAP(bool, tracking_may_sync, const struct volume_order *o, const char *source,
     const struct volume_fact *standby)
{
	return planted_bug == BUG_SYNC_BACK ||
	       __real_tracking_may_sync(o, source, standby);
}

WRAP(void, lineages_fill_job, struct node *n, struct volume_job *j)
{
	n->volumes.is_advance_due &= planted_bug != BUG_UNCOUNTED;
	__real_lineages_fill_job(n, j);
}

WRAP(bool, find_standby_old, const struct search *s, const void *object,
     struct problem *ret)
{
	return planted_bug != BUG_OLD_STANDBY &&
	       __real_find_standby_old(s, object, ret);
}
