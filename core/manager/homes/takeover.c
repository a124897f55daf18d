/* takeover.c - a standby becomes the live copy; see standbys.h. */
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/node_grace.h"
#include "core/model/lineage.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"
#include "core/model/status.h"

#define LOOK_MS 5000 /* while no standby can be used */
#define DOWN_NS (20 * NS_PER_S)
#define LOSS_MAX_MS (UINT64_C(1) << 41)

_Static_assert(DOWN_NS > LEASE_PROMISE_MS * NS_PER_MS &&
		       LEASE_PROMISE_MS > LEASE_MS,
	       "a node that is down for this long must have lost its lease");

bool
takeover_is_due(const struct homes_view *v, const struct standby_group *g)
{
	for (uint32_t i = 0; i < g->volumes.count; i++)
		if (homes_is_missing(v, g->volumes.v[i]))
			return true;
	return homes_is_lost(v, g->cargo.from);
}

/* A home that is silent may still acknowledge writes until its lease expires,
 * or until now if it has no lease. */
int64_t
takeover_loss_ns(const struct homes_view *v, const struct standby_group *g,
		 const struct standby_look *l)
{
	const uint64_t tail_ms =
		l->status.tail_ms
			?: (uint64_t)(g->wants.lease_ns / NS_PER_MS) *
				   LEASE_PROMISE_MS / LEASE_MS;
	int64_t ns = v->now.wall_ns - l->as_of;

	if (l->is_armed && l->status.is_final)
		return 0;
	if (l->is_armed && l->status.lapsed)
		ns = (int64_t)(min_u64(l->status.loss_ms, LOSS_MAX_MS) +
			       min_u64(tail_ms, LOSS_MAX_MS)) *
		     NS_PER_MS;
	return ns < 0 ? NS_PER_S : (ns / NS_PER_S + 1) * NS_PER_S;
}

static const char *
why_only_by_user(struct homes_view *v, const struct standby_group *g,
		 const struct standby_look *l)
{
	char loss[TIME_TEXT_MAX];

	if (!l->is_armed)
		return "there is no guarantee that the tasks have stopped";
	if (l->status.missed_last_sync)
		return "it missed the last sync before a clean shutdown";
	if (!l->is_one_state)
		return "its volumes were not synced at the same point in time";
	for (uint32_t i = 0; i < g->volumes.count && !l->status.is_final; i++) {
		const struct volume_object *o = g->volumes.v[i];

		if (series_is_ahead_of(
			    v, o, standbys_fact(v, o, l->n->head.id)->lineage))
			return arena_printf(&v->arena,
					    "the backup of %s is newer",
					    o->name);
	}
	if ((!l->status.lapsed && !l->status.is_unheard) ||
	    takeover_loss_ns(v, g, l) <= g->wants.max_loss_ns)
		return standbys_no_failover(v, g);
	duration_format(takeover_loss_ns(v, g, l), loss);
	return arena_printf(&v->arena,
			    "it may be missing %s of writes, which is more "
			    "than " LABEL_MAX_LOSS,
			    loss);
}

/* A user may make room for the tasks afterwards. */
static const char *
refusal_of(struct homes_view *v, const struct standby_group *g,
	   const struct standby_look *l, enum takeover_by by)
{
	struct cargo c = g->cargo;
	const char *why;

	if (by == TAKEOVER_BY_USER)
		c = (struct cargo){ c.from, .volumes = g->volumes };
	why = cargo_refusal(v, &c, l->n);
	if (why == NULL && l->as_of == 0)
		why = "it has not completed its first sync";
	if (why == NULL && by == TAKEOVER_BY_LABEL)
		why = why_only_by_user(v, g, l);
	return why == NULL ? NULL
			   : arena_printf(&v->arena,
					  "the standby on %s is not used: %s",
					  node_name(l->n), why);
}

/* Both standbys are complete. Their timestamps come from different clocks, so
 * they are compared last. */
static bool
is_newer(const struct homes_view *v, const struct standby_group *g,
	 const struct standby_look *x, const struct standby_look *y)
{
	const struct volume_object *o = g->volumes.v[0];
	const char *of_x = standbys_fact(v, o, x->n->head.id)->lineage;
	const char *of_y = standbys_fact(v, o, y->n->head.id)->lineage;

	if (x->status.is_final != y->status.is_final)
		return x->status.is_final;
	if (!str_empty(of_x) && !str_empty(of_y) &&
	    lineage_continues(of_x, of_y) != lineage_continues(of_y, of_x))
		return lineage_continues(of_x, of_y);
	return x->as_of > y->as_of;
}

struct standby_look
takeover_choose(struct homes_view *v, const struct standby_group *g,
		enum takeover_by by, const struct node_object *on,
		const char **ret_why)
{
	struct object_span all = state_all(v->state, OBJECT_NODE);
	struct standby_look best = { 0 };

	*ret_why = "no single node has standbys of all the volumes that its "
		   "tasks use";
	for (size_t i = 0; i < all.count; i++) {
		const struct standby_look l =
			standbys_look(v, &g->volumes, all.v[i]);
		const char *why;

		if (!l.follows || (on != NULL && on != l.n))
			continue;
		why = refusal_of(v, g, &l, by);
		if (why != NULL)
			*ret_why = why;
		else if (best.n == NULL || is_newer(v, g, &l, &best))
			best = l;
	}
	return best;
}

/* Its service may have been stopped or removed without its node knowing. */
static bool
may_still_write(const struct task *t, const struct volume_object *o)
{
	if (task_state_ended(t->status.state) &&
	    t->status.state != TASK_ORPHANED)
		return false;
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (str_eq(t->holds.v[i].name, o->name))
			return true;
	return false;
}

/* A task that was reaped has not been seen to stop, so a service that should
 * run counts even without a task. */
static bool
may_have_writer(struct homes_view *v, const struct volume_object *o)
{
	const struct task_span all = state_tasks_of_node(v->state, o->node_id);

	for (size_t i = 0; i < all.count; i++)
		if (may_still_write(all.v[i], o))
			return true;
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct service *s = claim_current(v, o, &o->claims.v[i]);

		if (s != NULL && s->stopped_at == 0)
			return true;
	}
	return false;
}

/* By resuming a restored cluster, its user has declared the hosts lost that
 * have not joined it. The restore created its first node. */
static bool
was_lost_with_cluster(const struct state *state, const struct node_object *home)
{
	const struct cluster *c = state_cluster(state);

	if (c == NULL || c->incarnation == 0 || c->held_since != 0)
		return false;
	state_each (struct node_object, n, state, OBJECT_NODE)
		if (lineage_id_of(n->head.id) == c->incarnation)
			return home->down_since <= n->head.created_at;
	return false;
}

/* The leader stops the tasks of a node that it can reach, and a node that has
 * left has stopped its own. An armed standby waits for the end of its lease. */
bool
takeover_may_leave_writer(struct homes_view *v, const struct volume_object *o,
			  const struct node_object *standby)
{
	const struct node_object *home = homes_node(v, o->node_id);

	return home != NULL && node_grace_is_silent(home) &&
	       !was_lost_with_cluster(v->state, home) &&
	       (standby == NULL ||
		!standbys_look(v, &(struct volumes){ &o, 1 }, standby)
			 .is_armed) &&
	       may_have_writer(v, o);
}

struct volume_move *
takeover_begin(struct homes_view *v, const struct standby_group *g,
	       const struct node_object *to, uint64_t *rand_state)
{
	const struct cargo c = { g->cargo.from, .volumes = g->volumes };
	struct volume_move *m = cargo_send(v, &c, to, rand_state);

	m->way = MOVE_TAKEOVER;
	return m;
}

/* One promise that is missing halts the tasks. */
static bool
is_halted(const struct homes_view *v, const struct standby_group *g)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		const struct standby_look l = standbys_look(v, &g->volumes, n);

		if (l.is_armed &&
		    (l.halts_tasks ||
		     (l.n->status.state == NODE_DOWN &&
		      v->now.wall_ns >= l.n->down_since + DOWN_NS)))
			return true;
	}
	return false;
}

static void
await(struct controllers *m, const struct homes_view *v, int64_t at_ns)
{
	if (at_ns > v->now.wall_ns)
		homes_wake_at(m, v->now, at_ns);
}

void
takeover_consider(struct controllers *m, struct homes_view *v,
		  const struct standby_group *g)
{
	const struct volume_move *last = move_last_of(v, g->id);
	const char *why;
	const struct standby_look l =
		takeover_choose(v, g, TAKEOVER_BY_LABEL, NULL, &why);

	homes_wake_in(m, LOOK_MS);
	await(m, v, last != NULL ? last->retry_at : 0);
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (n->status.state == NODE_DOWN)
			await(m, v, n->down_since + DOWN_NS);
	if (last != NULL && last->way == MOVE_TAKEOVER &&
	    move_is_too_early(v, last) &&
	    !reason_is(last->reason, REASON_NODE_BACK))
		return;
	if (l.n != NULL && !l.is_sealed && is_halted(v, g))
		(void)takeover_begin(v, g, l.n, m->rand_state);
}

/* A user's takeover may leave out volumes that have no standby. */
static const char *
find_group(struct homes_view *v, const struct volume_move *m,
	   struct standby_group *ret)
{
	struct volumes own = { 0 };

	for (uint32_t i = 0; i < m->items.count; i++)
		*array_push(&own, &v->arena) =
			homes_get(v, OBJECT_VOLUME, m->items.v[i].id);
	if (own.count == 0 || !standbys_group(v, own.v[0], ret))
		return "its standby is gone";
	if (!takeover_is_due(v, ret) && homes_report(v, m->from) != NULL) {
		((struct volume_move *)homes_edit(v, m))->reason =
			reason_name(REASON_NODE_BACK);
		return "its host is back";
	}
	if (!m->asked && own.count != ret->volumes.count)
		return "its tasks now use other volumes";
	ret->volumes = own;
	return NULL;
}

bool
takeover_advance(struct homes_view *v, const struct volume_move *m)
{
	struct standby_look l = { 0 };
	struct volume_move *to;
	struct standby_group g;
	const char *why = find_group(v, m, &g);

	if (why == NULL && homes_report(v, m->to) == NULL)
		return false;
	if (why == NULL)
		l = takeover_choose(
			v, &g, m->asked ? TAKEOVER_BY_USER : TAKEOVER_BY_LABEL,
			homes_node(v, m->to), &why);
	if (l.n == NULL) {
		move_fail(v, m, why);
		return false;
	}
	if (!move_has_arrived(v, m) || (l.is_guarded && !l.status.lapsed))
		return false;
	to = homes_edit(v, m);
	to->as_of = l.as_of;
	to->lost_ns = takeover_loss_ns(v, &g, &l);
	return true;
}

void
takeover_note(const struct volume_move *m, struct volume_object *o,
	      struct volume_copy *loser)
{
	o->news.turn = m->asked ? VOLUME_PROMOTED : VOLUME_FAILED_OVER;
	if (m->lost_ns == 0) {
		loser->was_synced = true;
		return;
	}
	volume_keep_copies(o);
	if (m->asked)
		return;
	loser->lost_ns = m->lost_ns;
	o->loss = arena_dup(object_arena(o), &o->news, sizeof(o->news));
}
