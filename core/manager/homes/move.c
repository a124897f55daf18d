/*
 * move.c - takes each move through its phases (core/model/volumes.h), and
 * begins the moves that a drain, a change of constraints or a new path of a
 * project asks for.
 */
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/drain.h"
#include "core/manager/homes/cargo.h"
#include "core/manager/homes/folder.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/switchover.h"
#include "core/model/lineage.h"
#include "core/model/naming.h"
#include "core/manager/depends.h"

#define MOVES_FROM_MAX 2 /* concurrent automatic moves per source node */
#define LOOK_MS 5000	 /* retry interval while no target is found */
/* A switchover is urgent, and free space on a target triggers no step. */
#define SWITCH_LOOK_MS 1000
/* Until a failed move is tried again. It doubles, since each try may stop the
 * tasks for a moment. */
#define RETRY_NS (15 * NS_PER_S)
#define RETRY_DOUBLINGS_MAX 8
/* The longest wait of a switch for the stateless tasks of its node to leave. */
#define STATELESS_NS (60 * NS_PER_S)
#define STATELESS_AT_SHUTDOWN_NS (15 * NS_PER_S)
#define KEPT_NS (2 * 3600 * NS_PER_S) /* a move that has ended */

/* ---- the phases of a move ------------------------------------------------ */

void
move_fail(struct homes_view *v, const struct volume_move *m, const char *why)
{
	const struct node_object *target = homes_node(v, m->to);
	struct volume_move *to = homes_edit(v, m);

	move_end(to, why, v->now.wall_ns);
	/* A user has made the target unavailable, so the next try uses another
	 * node. */
	if (target == NULL || target->spec.availability > NODE_ACTIVE)
		to->failures = 0;
	to->retry_at = v->now.wall_ns +
		       (RETRY_NS << min_u64(to->failures, RETRY_DOUBLINGS_MAX));
}

static const char *
trouble_on(struct homes_view *v, const struct volume_move *m,
	   const char *node_id)
{
	const struct node_object *n = homes_node(v, node_id);
	const struct volume_report *r = homes_report(v, node_id);

	if (n == NULL)
		return "a node was removed";
	if (n->status.state == NODE_DOWN)
		return arena_printf(&v->arena, "node %s went down",
				    node_name(n));
	if (homes_is_lost(v, n))
		return arena_printf(&v->arena, "on %s: %.400s", node_name(n),
				    homes_disk_fault(v, node_id));
	for (uint32_t i = 0; r != NULL && i < r->work.count; i++)
		if (str_eq(r->work.v[i].move, m->head.id) &&
		    !str_empty(r->work.v[i].err))
			return arena_printf(&v->arena, "on %s: %.400s",
					    node_name(n), r->work.v[i].err);
	return NULL;
}

/* Returns why the move cannot continue. Otherwise returns NULL and the move's
 * cargo. */
static const char *
trouble_of(struct homes_view *v, const struct volume_move *m, struct cargo *ret)
{
	const char *why =
		m->way == MOVE_TAKEOVER ? NULL : trouble_on(v, m, m->from);

	if (why == NULL)
		why = trouble_on(v, m, m->to);
	for (uint32_t i = 0; i < m->items.count && why == NULL; i++) {
		const struct move_item *item = &m->items.v[i];
		const struct volume_object *o =
			homes_get(v, OBJECT_VOLUME, item->id);

		if (o == NULL || o->epoch != item->epoch ||
		    !str_eq(o->node_id, m->from))
			return arena_printf(&v->arena,
					    "volume %s was removed or replaced",
					    item->name);
		if (m->way > MOVE_BY_COPY &&
		    !volume_standby_follows(o, volume_standby_on(o, m->to)))
			why = "its standby is gone";
	}
	if (why == NULL && m->way != MOVE_TAKEOVER)
		(void)cargo_of_move(v, m, ret); /* all its volumes are there */
	for (uint32_t i = 0; why == NULL && i < ret->volumes.count; i++)
		if (move_item_of(m, ret->volumes.v[i]->head.id) == NULL)
			why = arena_printf(
				&v->arena, "its tasks now also use %s",
				stay_word(ret->volumes.v[i]->name, &v->arena));
	return why;
}

static bool
is_ready(const struct volume_report *r, const struct volume_move *m,
	 const char *what)
{
	const struct volume_work *w = volume_report_work(r, m->head.id, what);

	return w != NULL && w->ready;
}

static int64_t
wait_deadline(const struct volume_move *m)
{
	return m->head.created_at + (m->cause == MOVE_FOR_SHUTDOWN
					     ? STATELESS_AT_SHUTDOWN_NS
					     : STATELESS_NS);
}

/* A job is not interrupted. Stateless tasks leave a node before its volumes do,
 * because their last requests may need the data. */
static bool
may_stop(struct homes_view *v, const struct volume_move *m,
	 const struct cargo *c)
{
	const struct volume_report *r = homes_report(v, m->to);

	if (v->now.wall_ns < wait_deadline(m) &&
	    m->head.created_at <= v->now.wall_ns &&
	    drain_has_routed_leavers(v, c->from))
		return false;
	for (uint32_t i = 0; i < m->items.count && !m->skips_check; i++)
		if (!is_ready(r, m, m->items.v[i].id))
			return false;
	for (uint32_t i = 0; i < c->passengers.count; i++) {
		const struct passenger *x = &c->passengers.v[i];
		const struct task *t = claim_task(v->state, x->s, x->slot);
		const char *image = cargo_image_for(v, x, m->to);

		if ((image != NULL && !is_ready(r, m, image)) ||
		    (x->s->job != NULL && t != NULL && task_occupies_node(t)))
			return false;
	}
	return true;
}

/* Returns the target's copy of the item, or NULL. */
static const struct volume_fact *
arrival_of(const struct homes_view *v, const struct volume_move *m,
	   const struct move_item *item)
{
	const struct volume_report *r = homes_report(v, m->to);

	if (r == NULL)
		return NULL;
	if (m->way > MOVE_BY_COPY)
		return volume_report_copy(r, COPY_STANDBY, item->id, 0);
	return volume_report_copy(r, COPY_INCOMING, item->id, item->next_epoch);
}

bool
move_has_arrived(const struct homes_view *v, const struct volume_move *m)
{
	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct volume_fact *f = arrival_of(v, m, &m->items.v[i]);

		if (f == NULL || !f->complete || !str_eq(f->move, m->head.id))
			return false;
	}
	return true;
}

static void
leave_source(const struct homes_view *v, const struct volume_move *m,
	     struct volume_object *o)
{
	struct volume_copy *c =
		volume_add_copy(o, m->from, o->epoch, v->now.wall_ns);

	o->news = (struct volume_news){ .turn = VOLUME_MOVED,
					.at = v->now.wall_ns,
					.from = o->hostname,
					.as_of = m->as_of,
					.lost_ns = m->lost_ns,
					.cause = m->cause };
	if (m->way == MOVE_TAKEOVER)
		takeover_note(m, o, c);
	else if (m->skips_check)
		c->was_synced = true;
	else
		c->superseded = true;
}

/* Clocks decide only between copies of releases without lineages. */
static bool
is_behind(const struct volume_move *m, const struct volume_fact *promoted,
	  const struct volume_fact *f)
{
	if (promoted == NULL || str_empty(promoted->lineage) ||
	    str_empty(f->lineage))
		return f->as_of <= m->as_of;
	return lineage_continues(promoted->lineage, f->lineage);
}

/* A standby that may be newer than the promoted standby stays behind. So does
 * a standby on the new home that the move has not used. */
static void
take_standbys_along(const struct homes_view *v, const struct volume_move *m,
		    struct volume_object *o, uint64_t epoch)
{
	for (uint32_t i = o->standbys.count; i > 0; i--) {
		struct volume_standby *s = &o->standbys.v[i - 1];
		const struct volume_fact *f = standbys_fact(v, o, s->node_id);
		const struct node_object *n = homes_node(v, s->node_id);
		const bool is_older =
			m->way != MOVE_TAKEOVER ||
			(f != NULL &&
			 is_behind(m, standbys_fact(v, o, m->to), f) &&
			 n != NULL && n->status.state == NODE_READY);
		const bool is_home = str_eq(s->node_id, m->to);

		if (m->way > MOVE_BY_COPY && is_home)
			*s = o->standbys.v[--o->standbys.count];
		else if (volume_standby_follows(o, s) && is_older && !is_home)
			*s = (struct volume_standby){ s->node_id,
						      .epoch = epoch };
	}
}

/* Returns false if all volumes have their new home already. */
static bool
follow_commit(struct homes_view *v, const struct volume_move *m)
{
	const struct node_object *n = homes_node(v, m->to);
	bool any = false;

	for (uint32_t i = 0; i < m->items.count; i++) {
		const struct move_item *item = &m->items.v[i];
		const struct volume_object *o =
			homes_get(v, OBJECT_VOLUME, item->id);
		const struct volume_fact *f = arrival_of(v, m, item);
		struct volume_object *to;

		if (o == NULL || o->epoch != item->epoch)
			continue;
		to = homes_edit(v, o);
		leave_source(v, m, to);
		take_standbys_along(v, m, to, item->next_epoch);
		volume_move_home(to, m, n != NULL ? node_name(n) : m->to);
		if (!str_empty(to->lineage))
			volume_set_lineage(to, f != NULL ? f->lineage : NULL);
		any = true;
	}
	return any;
}

static void
set_phase(struct homes_view *v, const struct volume_move *m,
	  enum move_phase phase)
{
	((struct volume_move *)homes_edit(v, m))->phase = phase;
}

static bool
is_blocked(struct homes_view *v, const struct service *s)
{
	return s->fallback != NULL &&
	       (update_is_paused(s) ||
		depends_wait(v->state, s, &v->arena) != NULL);
}

/* Returns another node whose project files a service of c mounts, or NULL. An
 * update that is blocked does not move the data of the version that runs. */
static const struct node_object *
goal_of(struct homes_view *v, const struct cargo *c)
{
	for (uint32_t i = 0; i < c->passengers.count; i++) {
		const struct service *s = c->passengers.v[i].s;
		const struct node_object *n = folder_needed_node(
			v, s, &homes_user(v, s->spec.name)->sources);

		if (n != NULL && n != c->from && !is_blocked(v, s) &&
		    cargo_suits(c, n) && cargo_fixture(v, c) == NULL)
			return n;
	}
	return NULL;
}

/* Returns why a move that still copies has lost its purpose, or NULL. */
static const char *
why_pointless(struct homes_view *v, const struct volume_move *m,
	      const struct cargo *c)
{
	const struct node_object *to = homes_node(v, m->to);

	if (to->spec.availability == NODE_DRAIN)
		return arena_printf(&v->arena, "%s is drained", node_name(to));
	if (m->cause != 0
		    ? m->cause == (int)switchover_cause(c->from)
		    : m->asked || c->from->spec.availability == NODE_DRAIN ||
			      !cargo_suits(c, c->from) || goal_of(v, c) == to)
		return NULL;
	return "its tasks can now stay where they are";
}

static void
commit(struct homes_view *v, const struct volume_move *m)
{
	set_phase(v, m, MOVE_COMMITTED);
	(void)follow_commit(v, homes_get(v, OBJECT_MOVE, m->head.id));
}

/* The target is checked again before each step. It receives nothing while it
 * has another volume of the same name. */
static void
advance(struct homes_view *v, const struct volume_move *m)
{
	struct cargo c = { 0 };
	const char *why = trouble_of(v, m, &c);
	bool continues;

	if (why == NULL && m->way == MOVE_TAKEOVER) {
		if (takeover_advance(v, m))
			commit(v, m);
		return;
	}
	if (why == NULL && m->phase == MOVE_COPYING)
		why = why_pointless(v, m, &c);
	if (why != NULL) {
		move_fail(v, m, why);
		return;
	}
	if (homes_report(v, m->from) == NULL || homes_report(v, m->to) == NULL)
		return;
	continues = m->phase == MOVE_COPYING
			    ? may_stop(v, m, &c) &&
				      cargo_awaits(v, &c, JOB_SWITCH) == NULL
			    : move_has_arrived(v, m);
	why = cargo_obstacle(v, &c);
	if (why == NULL &&
	    (continues || cargo_namesake(v, &c, m->to) != NULL)) {
		why = cargo_refusal(v, &c, homes_node(v, m->to));
		if (why != NULL)
			why = arena_printf(&v->arena, "%s cannot take it: %s",
					   node_name(homes_node(v, m->to)),
					   why);
	}
	if (why != NULL) {
		move_fail(v, m, why);
	} else if (continues && m->phase == MOVE_COPYING) {
		set_phase(v, m, MOVE_STOPPING);
	} else if (continues) {
		commit(v, m);
	}
}

/* Only the move's object shows that the target's copy is valid. */
static bool
is_needed(const struct homes_view *v, const struct volume_move *m)
{
	const struct volume_report *r = homes_report(v, m->to);

	if (m->phase != MOVE_DONE || homes_node(v, m->to) == NULL)
		return false;
	for (uint32_t i = 0; r != NULL && i < r->facts.count; i++)
		if (str_eq(r->facts.v[i].move, m->head.id))
			return true;
	return r == NULL;
}

static void
step_move(struct controllers *ctl, struct homes_view *v,
	  const struct volume_move *m)
{
	ctl->homes.watches_tasks |= move_is_active(m);
	if (m->phase == MOVE_COPYING && v->now.wall_ns < wait_deadline(m))
		homes_wake_at(ctl, v->now, wait_deadline(m));
	if (m->phase == MOVE_COMMITTED) {
		if (!follow_commit(v, m))
			move_end(homes_edit(v, m), NULL, v->now.wall_ns);
	} else if (move_is_active(m)) {
		advance(v, m);
	} else if (m->ended_at + KEPT_NS > v->now.wall_ns) {
		homes_wake_at(ctl, v->now, m->ended_at + KEPT_NS);
	} else if (!is_needed(v, m)) {
		homes_delete(v, m);
	}
}

const struct volume_move *
move_last_of(const struct homes_view *v, const char *volume_id)
{
	const struct volume_move *last = NULL;

	state_each (struct volume_move, move, v->state, OBJECT_MOVE) {
		const struct volume_move *m =
			homes_get(v, OBJECT_MOVE, move->head.id);

		if (m != NULL && move_item_of(m, volume_id) != NULL &&
		    (last == NULL || m->head.made > last->head.made))
			last = m;
	}
	return last;
}

/* ---- volumes whose tasks have to leave ----------------------------------- */

struct mover {
	struct controllers *m;
	struct plan *p;
	struct homes_view *v;
	LIST_OF(struct cargo) moving;
};

static void
judge(struct mover *w, const struct cargo *c, enum verdict_kind kind,
      const char *why)
{
	struct homes *h = &w->m->homes;
	struct verdict *x = arena_alloc(&h->arena, sizeof(*x));

	*x = (struct verdict){ kind, arena_strdup(&h->arena, why) };
	for (uint32_t i = 0; i < c->volumes.count; i++)
		(void)map_put(&h->verdicts,
			      arena_strdup(&h->arena, c->volumes.v[i]->head.id),
			      x);
	h->watches_tasks = true;
	if (kind == VERDICT_STAYS ||
	    (kind == VERDICT_MOVES && c->from->keeps_volumes))
		homes_wake_in(w->m, LOOK_MS);
}

static bool
share_service(const struct cargo *x, const struct cargo *y)
{
	for (uint32_t i = 0; i < x->passengers.count; i++)
		for (uint32_t k = 0; k < y->passengers.count; k++)
			if (x->passengers.v[i].s == y->passengers.v[k].s)
				return true;
	return false;
}

/* The replicas of a service move one after the other. */
static bool
has_turn(const struct mover *w, const struct cargo *c)
{
	unsigned from_here = 0;

	for (uint32_t i = 0; i < w->moving.count; i++) {
		if (share_service(c, &w->moving.v[i]))
			return false;
		from_here += w->moving.v[i].from == c->from;
	}
	for (uint32_t i = 0; i < c->passengers.count; i++)
		if (drain_is_busy(w->v->state, c->passengers.v[i].s,
				  c->from->head.id))
			return false;
	return from_here < MOVES_FROM_MAX ||
	       c->from->maintenance == NODE_SHUTS_DOWN;
}

static struct volume_move *
send_to(struct mover *w, const struct cargo *c, const struct node_object *to)
{
	*array_push(&w->moving, &w->v->arena) = *c;
	w->m->homes.watches_tasks = true;
	return cargo_send(w->v, c, to, w->m->rand_state);
}

static bool
is_spread(struct homes_view *v, const struct cargo *c)
{
	for (uint32_t i = 0; i < c->volumes.count; i++)
		if (claims_waiting(v, c->volumes.v[i]) != NULL)
			return false;
	return true;
}

static bool
has_elsewhere(const struct homes_view *v, const struct cargo *c)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (n != c->from && n->spec.availability != NODE_DRAIN &&
		    cargo_suits(c, n))
			return true;
	return false;
}

/* Returns whether it takes only a moment until the move can begin. */
static bool
is_settling(const struct homes_view *v, const struct cargo *c)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (n->status.state == NODE_READY &&
		    homes_report(v, n->head.id) == NULL)
			return true;
	for (uint32_t i = 0; i < c->volumes.count; i++)
		if (c->volumes.v[i]->state != VOLUME_THERE &&
		    c->volumes.v[i]->kind == VOLUME_PLAIN &&
		    homes_has_reported(v, c->from->head.id) &&
		    !homes_is_missing(v, c->volumes.v[i]))
			return true;
	return false;
}

/* A clock that was turned back does not prolong the wait. */
bool
move_is_too_early(const struct homes_view *v, const struct volume_move *m)
{
	return m->ended_at <= v->now.wall_ns && v->now.wall_ns < m->retry_at;
}

/* Without a goal, any node will do. */
static void
evacuate(struct mover *w, const struct cargo *c, const struct node_object *goal)
{
	struct homes_view *v = w->v;
	const struct volume_move *last =
		move_last_of(v, c->volumes.v[0]->head.id);
	bool failed = last != NULL && last->phase == MOVE_FAILED;
	const char *why = cargo_obstacle(v, c);
	const struct node_object *to = NULL;

	if (is_settling(v, c) || !has_turn(w, c) ||
	    cargo_awaits(v, c, JOB_MOVE) != NULL) {
		judge(w, c, VERDICT_MOVES, NULL);
		return;
	}
	if (why == NULL && goal == NULL)
		to = cargo_target(v, c, failed ? last->to : NULL, &why);
	else if (why == NULL && (why = cargo_bar(v, c, goal)) == NULL)
		to = goal;
	if (to == NULL) {
		judge(w, c, is_spread(v, c) ? VERDICT_LEAVES : VERDICT_STAYS,
		      why);
	} else if (failed && move_is_too_early(v, last)) {
		judge(w, c, VERDICT_STAYS,
		      arena_printf(&v->arena, "its move failed: %s",
				   last->why));
	} else {
		send_to(w, c, to)->failures = failed ? last->failures + 1 : 0;
		judge(w, c, VERDICT_MOVES, NULL);
	}
}

/* The volumes of a stack that sync together leave a drained node together,
 * unless no node can take them all. */
static struct cargo
with_its_group(struct homes_view *v, const struct cargo *c)
{
	struct standby_group g;
	const char *why;

	if (c->from->spec.availability != NODE_DRAIN ||
	    !standbys_group_of_cargo(v, c, &g) ||
	    g.cargo.volumes.count == c->volumes.count ||
	    cargo_obstacle(v, &g.cargo) != NULL ||
	    cargo_target(v, &g.cargo, NULL, &why) == NULL)
		return *c;
	return g.cargo;
}

/* A service that can run nowhere else stops for a drain, as in Docker. */
static void
leave(struct mover *w, const struct cargo *c)
{
	bool drained = c->from->spec.availability == NODE_DRAIN;
	struct cargo whole;

	if (drained && c->from->keeps_volumes &&
	    drain_needs_data(w->v, c->from))
		judge(w, c, VERDICT_MOVES, NULL); /* waits for its turn */
	else if (drained && c->from->keeps_volumes)
		judge(w, c, VERDICT_STOPS,
		      "the node was drained with --keep-volumes");
	else if (!has_elsewhere(w->v, c))
		judge(w, c, drained ? VERDICT_STOPS : VERDICT_STAYS,
		      "no other node that is not drained satisfies the "
		      "constraints");
	else {
		whole = with_its_group(w->v, c);
		evacuate(w, &whole, NULL);
	}
}

/* Returns false if the volumes stay for now. */
static bool
switch_over(struct mover *w, const struct cargo *part)
{
	struct homes_view *v = w->v;
	const struct volume_move *last;
	const struct node_object *to;
	struct volume_move *m;
	struct switchover x;
	const struct cargo *c = &x.group.cargo;
	bool failed, is_early;

	if (!switchover_find(v, part, &x))
		return false;
	homes_wake_in(w->m, SWITCH_LOOK_MS);
	last = move_last_of(v, x.group.id);
	failed = last != NULL && last->phase == MOVE_FAILED &&
		 last->cause == (int)x.cause;
	if (failed && move_is_too_early(v, last))
		return false;
	is_early = is_settling(v, c);
	to = cargo_obstacle(v, c) == NULL ? switchover_target(v, &x) : NULL;
	if (to == NULL && !is_early)
		return false;
	if (!is_early && has_turn(w, c) &&
	    cargo_awaits(v, c, JOB_MOVE) == NULL) {
		m = send_to(w, c, to);
		m->cause = x.cause;
		m->skips_check = x.skips_check;
		m->failures = failed ? last->failures + 1 : 0;
	}
	judge(w, c, VERDICT_MOVES, NULL);
	return true;
}

static void
end_return(struct mover *w, const struct cargo *c, const struct node_object *to)
{
	for (uint32_t i = 0; i < c->passengers.count; i++)
		drain_forget(w->p, to, c->passengers.v[i].s,
			     c->passengers.v[i].slot);
}

/* Returns the node that wants one of its tasks back, or NULL. */
static const struct node_object *
wanted_by(struct mover *w, const struct cargo *c)
{
	const struct node_object *n = NULL;

	for (uint32_t i = 0; i < c->passengers.count && n == NULL; i++)
		n = drain_wants_back(w->p, c->passengers.v[i].s,
				     c->passengers.v[i].slot);
	return n;
}

/* Adds the volumes of its group that return to the same node. */
static struct cargo
with_other_returns(struct mover *w, const struct cargo *part,
		   const struct node_object *to)
{
	struct cargo ret, other;
	struct standby_group g;

	if (!standbys_group_of_cargo(w->v, part, &g))
		return *part;
	cargo_find(w->v, part->volumes.v[0], &ret);
	for (uint32_t i = 0; i < g.volumes.count; i++) {
		cargo_find(w->v, g.volumes.v[i], &other);
		if (wanted_by(w, &other) == to)
			cargo_add(w->v, &ret, g.volumes.v[i]);
	}
	return ret;
}

/* Try only once, because the volume works where it is. */
static void
bring_back(struct mover *w, const struct cargo *part,
	   const struct node_object *to)
{
	const struct cargo whole = with_other_returns(w, part, to), *c = &whole;

	if (switchover_is_final(w->v, c, to)) {
		end_return(w, c, to);
		return;
	}
	if (to->status.state != NODE_READY || is_settling(w->v, c) ||
	    !has_turn(w, c) || cargo_awaits(w->v, c, JOB_MOVE) != NULL)
		return;
	end_return(w, c, to);
	if (cargo_obstacle(w->v, c) == NULL && cargo_suits(c, to) &&
	    cargo_refusal(w->v, c, to) == NULL)
		send_to(w, c, to)->asked = true;
}

/* New constraints do not stop a working task while the update that introduces
 * them is blocked. */
static bool
is_held_up(struct mover *w, const struct cargo *c)
{
	for (uint32_t i = 0; i < c->passengers.count; i++) {
		const struct service *s = c->passengers.v[i].s;

		if (s->fallback == NULL || stay_suits(&s->spec.task, c->from) ||
		    !stay_suits(&s->fallback->spec.task, c->from))
			continue;
		if (is_blocked(w->v, s))
			return true;
	}
	return false;
}

static void
consider(struct mover *w, const struct volume_object *o)
{
	const struct node_object *n = homes_node(w->v, o->node_id), *back;
	const struct verdict *x;
	struct cargo c;

	if (o->claims.count == 0 || n == NULL || n->status.state == NODE_DOWN ||
	    homes_verdict(w->m, o->head.id) != NULL)
		return;
	cargo_find(w->v, o, &c);
	back = wanted_by(w, &c);
	if (c.passengers.count == 0)
		return;
	if (homes_move_of(w->v, o->head.id) != NULL)
		judge(w, &c, VERDICT_MOVES, NULL);
	else if (switch_over(w, &c))
		return;
	else if (n->spec.availability == NODE_DRAIN ||
		 (!cargo_suits(&c, n) && !is_held_up(w, &c)))
		leave(w, &c);
	else if (goal_of(w->v, &c) != NULL && !is_spread(w->v, &c))
		evacuate(w, &c, goal_of(w->v, &c));
	else if (back != NULL && back != n)
		bring_back(w, &c, back);
	x = homes_verdict(w->m, o->head.id);
	if (back != NULL && x != NULL && x->kind != VERDICT_MOVES)
		end_return(w, &c, back);
}

static void
note_moving(struct mover *w, const struct volume_move *m)
{
	struct cargo c;

	if (m != NULL && move_is_active(m) && cargo_of_move(w->v, m, &c))
		*array_push(&w->moving, &w->v->arena) = c;
}

void
homes_move(struct controllers *m, struct plan *p)
{
	struct mover w = { m, p, .v = &p->homes };
	struct volumes all;

	state_each (struct volume_move, move, p->homes.state, OBJECT_MOVE) {
		step_move(m, w.v, move);
		note_moving(&w, homes_get(w.v, OBJECT_MOVE, move->head.id));
	}
	all = homes_in_focus(w.v);
	for (uint32_t i = 0; i < all.count; i++)
		consider(&w, all.v[i]);
}
