/* standbys.c - see standbys.h. */
#include "core/manager/homes/standbys.h"

#include <string.h>

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/switchover.h"
#include "core/model/compose_names.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/model/reason/reason.h"

/* A standby whose node is down for longer is replaced. */
#define AWAY_NS (300 * NS_PER_S)
/* If so many standbys cannot sync, another one would probably fail, too. */
#define FAILING_MAX 3
#define GROUP_MAX 64  /* volumes that the copier takes at one instant */
#define LOOK_MS 30000 /* retry interval while no node is found */

/* ---- groups -------------------------------------------------------------- */

static int64_t
shorter(int64_t x_ns, int64_t y_ns)
{
	return x_ns < y_ns ? x_ns : y_ns;
}

/* The pause has to be long enough for each volume. */
static void
take_strictest(struct protection *to, struct protection p)
{
	to->is_implied &= p.is_implied;
	to->standbys = max_u64(to->standbys, p.standbys);
	to->every_ns = shorter(to->every_ns, p.every_ns);
	to->fails_over &= p.fails_over;
	to->max_loss_ns = shorter(to->max_loss_ns, p.max_loss_ns);
	to->lease_ns = shorter(to->lease_ns, p.lease_ns);
	to->has_default_lease &= p.has_default_lease;
	if (p.max_pause_ns > to->max_pause_ns)
		to->max_pause_ns = p.max_pause_ns;
}

/* Among the volumes of one task, labels override a level. */
static void
merge_protection(struct protection *to, struct protection p)
{
	if (to->standbys == 0 ||
	    (to->is_implied && !p.is_implied && p.standbys > 0))
		*to = p;
	if (p.standbys > 0 && p.is_implied == to->is_implied)
		take_strictest(to, p);
}

static bool
wants_standbys(const struct homes_view *v, const struct volume_object *o)
{
	return (o->standbys.count > 0 ||
		(o->labels.count > 0 &&
		 protection_of(&o->labels).standbys > 0)) &&
	       o->kind == VOLUME_PLAIN && homes_node(v, o->node_id) != NULL;
}

static struct standby_group
group_of(struct homes_view *v, struct cargo c)
{
	struct standby_group g = { .cargo = c };

	for (uint32_t i = 0; i < c.volumes.count; i++) {
		const struct volume_object *o = c.volumes.v[i];

		if (o->kind != VOLUME_PLAIN)
			continue;
		*array_push(&g.volumes, &v->arena) = o;
		merge_protection(&g.wants, protection_of(&o->labels));
		if (g.id == NULL || strcmp(o->head.id, g.id) < 0)
			g.id = o->head.id;
	}
	return g;
}

/* Returns the stack of all its services, if it can leave its node; or NULL. */
static const char *
stack_of_group(struct homes_view *v, const struct standby_group *g)
{
	const char *stack = claims_stack(v, g->volumes.v[0]);

	for (uint32_t i = 0; stack != NULL && i < g->cargo.passengers.count;
	     i++)
		if (!str_eq(kvs_get(&g->cargo.passengers.v[i].s->spec.labels,
				    STACK_LABEL),
			    stack))
			return NULL;
	return g->wants.standbys > 0 && cargo_fixture(v, &g->cargo) == NULL
		       ? stack
		       : NULL;
}

static bool
suits_another_node(const struct homes_view *v, const struct cargo *c)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (!str_eq(n->head.id, c->from->head.id) && cargo_suits(c, n))
			return true;
	return false;
}

/* A database names the files in another volume of its stack. So both have to
 * fail over to one instant, as after a power cut. A move takes only the volumes
 * of its tasks, and so parts a group. */
static void
add_stack(struct homes_view *v, struct standby_group *g)
{
	const char *stack = stack_of_group(v, g);
	const struct volumes all = stack != NULL ? homes_of_stack(v, stack)
						 : (struct volumes){ 0 };
	struct cargo whole = { .from = g->cargo.from };
	struct protection wants = g->wants;

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		struct standby_group other;
		struct cargo c;

		if (!str_eq(o->node_id, whole.from->head.id) ||
		    !wants_standbys(v, o) || !str_eq(claims_stack(v, o), stack))
			continue;
		cargo_find(v, o, &c);
		other = group_of(v, c);
		if (!str_eq(stack_of_group(v, &other), stack) ||
		    homes_move_of(v, g->id) != homes_move_of(v, other.id))
			continue;
		cargo_add(v, &whole, o);
		take_strictest(&wants, other.wants);
	}
	if (whole.volumes.count <= g->cargo.volumes.count ||
	    whole.volumes.count > GROUP_MAX || !suits_another_node(v, &whole))
		return;
	*g = group_of(v, whole);
	g->wants = wants;
}

bool
standbys_group(struct homes_view *v, const struct volume_object *o,
	       struct standby_group *ret)
{
	struct cargo c;

	if (!wants_standbys(v, o))
		return false;
	cargo_find(v, o, &c);
	*ret = group_of(v, c);
	add_stack(v, ret);
	return true;
}

bool
standbys_group_of_cargo(struct homes_view *v, const struct cargo *c,
			struct standby_group *ret)
{
	for (uint32_t i = 0; i < c->volumes.count; i++)
		if (standbys_group(v, c->volumes.v[i], ret))
			return true;
	return false;
}

const struct volume_fact *
standbys_fact(const struct homes_view *v, const struct volume_object *o,
	      const char *node_id)
{
	const struct volume_report *r = homes_report(v, node_id);

	return r != NULL ? volume_report_copy(r, COPY_STANDBY, o->head.id, 0)
			 : NULL;
}

static void
add_status(struct standby_look *l, const struct standby_status *s)
{
	struct standby_status *to = &l->status;

	to->lapsed &= s != NULL && s->lapsed;
	to->is_final &= s != NULL && s->is_final;
	to->has_short_lease &= s != NULL && s->has_short_lease;
	if (s == NULL)
		return;
	l->halts_tasks |= s->lapsed || s->is_unheard;
	if (!str_empty(s->err)) {
		to->err = s->err;
		to->reason = s->reason;
	}
	to->checked_at = to->checked_at == 0
				 ? s->checked_at
				 : shorter(to->checked_at, s->checked_at);
	to->is_overdue |= s->is_overdue;
	to->is_unheard |= s->is_unheard;
	to->is_late |= s->is_late;
	to->missed_last_sync |= s->missed_last_sync;
	to->freezes_much |= s->freezes_much;
	to->pause_ms = s->pause_ms;
	to->early_ms = s->early_ms;
	to->method = s->method;
	to->method_why = s->method_why;
	to->done_bytes = s->done_bytes;
	to->loss_ms = max_u64(to->loss_ms, s->loss_ms);
	to->tail_ms = max_u64(to->tail_ms, s->tail_ms);
}

struct standby_look
standbys_look(const struct homes_view *v, const struct volumes *all,
	      const struct node_object *n)
{
	const struct volume_report *r = homes_report(v, n->head.id);
	struct standby_look l = { n, .follows = true, .is_one_state = true,
				  .is_armed = true,
				  .status = { .lapsed = true,
					      .is_final = true,
					      .has_short_lease = true } };

	for (uint32_t i = 0; i < all->count; i++) {
		const struct volume_object *o =
			homes_get(v, OBJECT_VOLUME, all->v[i]->head.id);
		const struct volume_standby *s =
			volume_standby_on(o, n->head.id);
		const struct volume_fact *f = standbys_fact(v, o, n->head.id);
		const int64_t as_of = f != NULL && f->complete ? f->as_of : 0;

		if (!volume_standby_follows(o, s))
			return (struct standby_look){ .n = n };
		l.is_one_state &= i == 0 || as_of == l.as_of;
		l.as_of = i == 0 ? as_of : shorter(l.as_of, as_of);
		l.is_sealed |= f != NULL && !str_empty(f->move);
		l.is_guarded |= s->guard != 0;
		l.is_armed &= s->armed;
		add_status(&l, r != NULL ? volume_report_standby(r, o->head.id)
					 : NULL);
	}
	return l;
}

int64_t
standbys_interval_ns(const struct standby_group *g,
		     const struct standby_look *l)
{
	const int64_t rest_ns =
		(int64_t)min_u64(l->status.pause_ms, INT32_MAX) *
		IMPLIED_PAUSE_PART * NS_PER_MS;

	return g->wants.is_implied && rest_ns > g->wants.every_ns
		       ? shorter(rest_ns,
				 protection_longest_interval_ns(g->wants))
		       : g->wants.every_ns;
}

const char *
standbys_damage(const struct homes_view *v, const struct volume_object *o,
		const struct node_object **ret_standby)
{
	for (uint32_t i = 0; i < o->standbys.count; i++) {
		const struct volume_standby *s = &o->standbys.v[i];
		const struct volume_report *r = homes_report(v, s->node_id);
		const struct standby_status *status =
			r != NULL ? volume_report_standby(r, o->head.id) : NULL;

		if (status != NULL && !str_empty(status->damage) &&
		    volume_standby_follows(o, s)) {
			*ret_standby = homes_node(v, s->node_id);
			return status->damage;
		}
	}
	return NULL;
}

/* ---- which nodes --------------------------------------------------------- */

static bool
is_away(const struct homes_view *v, const struct node_object *n)
{
	return n->status.state == NODE_DOWN &&
	       v->now.wall_ns >= n->down_since + AWAY_NS;
}

/* A node keeps its standbys through a reboot, and then gets only the changes.
 */
static bool
may_keep_standby(struct homes_view *v, const struct standby_group *g,
		 const struct node_object *n)
{
	if (n == g->cargo.from ||
	    (n->spec.availability == NODE_DRAIN && n->maintenance == 0) ||
	    !cargo_suits(&g->cargo, n) ||
	    homes_disk_fault(v, n->head.id) != NULL)
		return false;
	if (n->status.state == NODE_DOWN)
		return !is_away(v, n);
	return homes_report(v, n->head.id) == NULL ||
	       cargo_namesake(v, &g->cargo, n->head.id) == NULL;
}

/* Returns whether its syncs keep failing, and another node might do better. */
static bool
cannot_sync(const struct homes_view *v, const struct standby_group *g,
	    const struct standby_look *l)
{
	const enum reason why = failure_reason(l->status.reason, l->status.err);
	const struct node_object *witness;

	if (why == REASON_NONE || why == REASON_PAUSE_TOO_SHORT ||
	    why == REASON_PAUSE_BROKEN || why == REASON_STANDBY_IS_AHEAD)
		return false;
	for (uint32_t i = 0; i < g->volumes.count; i++)
		if (standbys_damage(v, g->volumes.v[i], &witness) != NULL)
			return false;
	return l->status.is_overdue ||
	       disk_level_of_volumes(&l->n->status) == DISK_FULL;
}

/* Returns whether its node is in service, but would refuse the failover. */
static bool
cannot_take_over(struct homes_view *v, const struct standby_group *g,
		 const struct standby_look *l)
{
	return l->is_armed && l->n->status.state == NODE_READY &&
	       l->n->maintenance == 0 && l->status.err == NULL &&
	       homes_report(v, l->n->head.id) != NULL &&
	       cargo_refusal(v, &g->cargo, l->n) != NULL;
}

/* This alone decides whether a standby has to be replaced. */
static bool
is_usable(struct homes_view *v, const struct standby_group *g,
	  const struct standby_look *l)
{
	return may_keep_standby(v, g, l->n) && !cannot_sync(v, g, l) &&
	       !cannot_take_over(v, g, l);
}

static const char *
refusal_of(struct homes_view *v, const struct standby_group *g,
	   const struct node_object *n)
{
	for (uint32_t i = 0; i < g->volumes.count; i++) {
		const struct volume_object *o = g->volumes.v[i];
		const struct volume_standby *s =
			volume_standby_on(o, n->head.id);

		if (!volume_standby_follows(o, s) &&
		    (s != NULL || standbys_fact(v, o, n->head.id) != NULL))
			return "it still has an old standby";
	}
	if (!standbys_look(v, &g->volumes, n).follows &&
	    disk_level_of_volumes(&n->status) == DISK_FULL)
		return "its disk is full";
	if (g->wants.is_implied && !standbys_look(v, &g->volumes, n).follows &&
	    disk_level_of_volumes(&n->status) != DISK_FINE)
		return "its disk is nearly full";
	/* The data is worth a copy even if a folder holds its tasks. */
	if (cargo_fixture(v, &g->cargo) != NULL)
		return cargo_refusal(
			v,
			&(struct cargo){ g->cargo.from, .volumes = g->volumes },
			n);
	return cargo_refusal(v, &g->cargo, n);
}

/* Returns about how many tasks n would get if all its standbys took over. */
static uint64_t
standby_load(const struct volumes *all, const struct node_object *n)
{
	uint64_t load = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		const struct volume_object *o = all->v[i];

		if (volume_standby_follows(o, volume_standby_on(o, n->head.id)))
			load += max_u64(o->claims.count, 1);
	}
	return load;
}

/* Without the managers, the tasks keep running only while the standby is up.
 * The standby should therefore not be a manager. */
static uint64_t
rank_of(struct homes_view *v, const struct standby_group *g,
	const struct volumes *all, const struct node_object *n)
{
	const bool is_risky = g->wants.fails_over && n->role == ROLE_MANAGER;

	return cargo_rank(v, &g->cargo, n) + standby_load(all, n) +
	       ((uint64_t)is_risky << 31) +
	       ((uint64_t)(cargo_refusal(v, &g->cargo, n) != NULL) << 35);
}

const struct node_object *
standbys_choose(struct homes_view *v, const struct standby_group *g,
		const char **ret_why)
{
	struct object_span all = state_all(v->state, OBJECT_NODE);
	const struct volumes volumes = homes_all(v);
	const struct node_object *best = NULL;
	uint64_t best_rank = UINT64_MAX;

	*ret_why = "no other node satisfies the constraints of its services";
	if (all.count <= g->wants.standbys)
		*ret_why = "the cluster has too few nodes";
	for (size_t i = 0; i < all.count; i++) {
		const struct node_object *n = all.v[i];
		const char *why;
		uint64_t rank;

		if (n == g->cargo.from || !cargo_suits(&g->cargo, n))
			continue;
		why = refusal_of(v, g, n);
		if (why != NULL)
			*ret_why = arena_printf(&v->arena,
						"%s cannot hold a standby: %s",
						node_name(n), why);
		if (why != NULL || standbys_look(v, &g->volumes, n).follows)
			continue;
		rank = rank_of(v, g, &volumes, n);
		if (rank < best_rank) {
			best = n;
			best_rank = rank;
		}
	}
	return best;
}

static void
add_on(struct homes_view *v, const struct standby_group *g, const char *node_id)
{
	for (uint32_t i = 0; i < g->volumes.count; i++)
		volume_add_standby(homes_edit(v, g->volumes.v[i]), node_id,
				   g->volumes.v[i]->epoch);
}

static void
expire_on(struct homes_view *v, const struct standby_group *g,
	  const char *node_id)
{
	for (uint32_t i = 0; i < g->volumes.count; i++) {
		const struct volume_object *o = g->volumes.v[i];

		if (volume_standby_follows(o, volume_standby_on(o, node_id)))
			volume_standby_on(homes_edit(v, o), node_id)->expired =
				true;
	}
}

/* A standby is deleted only when enough others have a state. */
static void
place(struct controllers *m, struct homes_view *v,
      const struct standby_group *g)
{
	struct object_span all = state_all(v->state, OBJECT_NODE);
	bool *stays = arena_array(&v->arena, all.count, sizeof(*stays));
	uint64_t useful = 0, complete = 0, failing = 0;
	const struct node_object *n;
	const char *why;

	for (size_t i = 0; i < all.count; i++) {
		const struct standby_look l =
			standbys_look(v, &g->volumes, all.v[i]);

		if (!l.follows || !is_usable(v, g, &l)) {
			failing += l.follows && cannot_sync(v, g, &l);
			continue;
		}
		useful++;
		stays[i] = l.as_of != 0 && l.status.err == NULL &&
			   l.n->status.state == NODE_READY &&
			   complete < g->wants.standbys;
		complete += stays[i];
		if (l.n->status.state == NODE_DOWN)
			homes_wake_at(m, v->now, l.n->down_since + AWAY_NS);
	}
	for (size_t i = 0; i < all.count && complete == g->wants.standbys; i++)
		if (!stays[i])
			expire_on(v, g, ((const struct object *)all.v[i])->id);
	if (useful >= g->wants.standbys || failing >= FAILING_MAX)
		return;
	n = switchover_source(v, g);
	if (n == NULL || !may_keep_standby(v, g, n))
		n = standbys_choose(v, g, &why);
	if (n != NULL)
		add_on(v, g, n->head.id);
	homes_wake_in(m, LOOK_MS);
}

/* ---- guards -------------------------------------------------------------- */

const char *
standbys_no_failover(struct homes_view *v, const struct standby_group *g)
{
	const struct node_object *home = g->cargo.from;

	if (!g->wants.fails_over)
		return "its label " LABEL_ON_LOSS " is not \"standby\"";
	if (g->cargo.passengers.count == 0)
		return "no service uses it";
	if (home->spec.availability == NODE_DRAIN && home->keeps_volumes)
		return "its node was drained with --keep-volumes";
	return cargo_fixture(v, &g->cargo);
}

/* A manager that is down only briefly, as for a reboot, still counts. */
static bool
is_needed_for_majority(const struct homes_view *v, const struct node_object *n)
{
	unsigned managers = 0, others = 0;

	if (n->role != ROLE_MANAGER)
		return false;
	state_each (struct node_object, o, v->state, OBJECT_NODE) {
		if (o->role != ROLE_MANAGER)
			continue;
		managers++;
		others += !str_eq(o->head.id, n->head.id) && !is_away(v, o);
	}
	return 2 * others <= managers;
}

bool
standbys_lease_is_futile(const struct homes_view *v,
			 const struct standby_group *g,
			 const struct node_object *standby)
{
	return is_needed_for_majority(v, g->cargo.from) &&
	       is_needed_for_majority(v, standby);
}

/* Returns the desired state of the standby s of o. */
static struct volume_standby
next_guard(const struct homes_view *v, const struct volume_object *o,
	   struct volume_standby s, bool wanted)
{
	const struct volume_fact *f = standbys_fact(v, o, s.node_id);
	const struct node_object *n = homes_node(v, s.node_id);
	const struct volume_guard *g =
		volume_fact_guard(homes_fact(v, o), s.node_id, s.guard);

	if (!wanted || (g != NULL ? g->unanswered : s.armed)) {
		if (s.guard != 0 && wanted && f != NULL)
			s.failed_as_of = f->as_of;
		s.guard = 0;
		s.armed = false;
	} else if (s.guard != 0) {
		s.armed |= g != NULL && g->enforced;
	} else if (volume_fact_is(f, o->head.id, o->epoch) && f->complete &&
		   f->as_of != s.failed_as_of && str_empty(f->move) &&
		   n != NULL && n->status.state == NODE_READY) {
		s.guard = o->last_guard + 1;
	}
	return s;
}

/* Tasks must not depend on the lease of a standby that is about to go down. */
static bool
may_promise(const struct homes_view *v, const struct standby_group *g,
	    const char *node_id)
{
	const struct node_object *n = homes_node(v, node_id);

	return homes_disk_fault(v, node_id) == NULL &&
	       (n == NULL ||
		(n->maintenance == 0 && !standbys_lease_is_futile(v, g, n)));
}

static void
guard(struct homes_view *v, const struct standby_group *g,
      const struct volume_object *o, bool wanted)
{
	for (uint32_t i = 0; i < o->standbys.count; i++) {
		const struct volume_standby *had = &o->standbys.v[i];
		const struct volume_standby s =
			next_guard(v, o, *had,
				   wanted && volume_standby_follows(o, had) &&
					   may_promise(v, g, had->node_id));
		struct volume_object *to;

		if (s.guard == had->guard && s.armed == had->armed)
			continue;
		o = to = homes_edit(v, o);
		to->standbys.v[i].guard = s.guard;
		to->standbys.v[i].armed = s.armed;
		to->standbys.v[i].failed_as_of = s.failed_as_of;
		to->last_guard = max_u64(to->last_guard, s.guard);
	}
}

/* ---- a step -------------------------------------------------------------- */

static void
await_lost_managers(struct controllers *m, const struct homes_view *v)
{
	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (n->role == ROLE_MANAGER && n->status.state == NODE_DOWN &&
		    !is_away(v, n))
			homes_wake_at(m, v->now, n->down_since + AWAY_NS);
}

static void
step_group(struct controllers *m, struct homes_view *v,
	   const struct standby_group *g)
{
	const bool guarded = standbys_no_failover(v, g) == NULL;
	bool is_settled = true, moves = false;

	for (uint32_t i = 0; i < g->volumes.count; i++) {
		const struct volume_object *o = g->volumes.v[i];

		moves |= homes_move_of(v, o->head.id) != NULL;
		is_settled &=
			o->state == VOLUME_THERE && homes_fact(v, o) != NULL;
	}
	if (takeover_is_due(v, g)) {
		if (guarded && !moves)
			takeover_consider(m, v, g);
		return;
	}
	if (!homes_has_reported(v, g->cargo.from->head.id))
		return;
	if (is_settled && !moves)
		place(m, v, g);
	for (uint32_t i = 0; i < g->volumes.count; i++)
		guard(v, g,
		      homes_get(v, OBJECT_VOLUME, g->volumes.v[i]->head.id),
		      guarded);
	if (guarded && g->cargo.from->role == ROLE_MANAGER)
		await_lost_managers(m, v);
}

void
standbys_step(struct controllers *m, struct plan *p)
{
	struct homes_view *v = &p->homes;
	struct volumes all = homes_in_focus(v);
	struct standby_group g;
	struct map seen;

	map_init(&seen, m->index.seed);
	for (uint32_t i = 0; i < all.count && !plan_is_full(p); i++) {
		if (map_get(&seen, all.v[i]->head.id) != NULL ||
		    !standbys_group(v, all.v[i], &g))
			continue;
		for (uint32_t k = 0; k < g.volumes.count; k++)
			(void)map_put(&seen, g.volumes.v[k]->head.id, v);
		step_group(m, v, &g);
	}
	map_fini(&seen);
}
