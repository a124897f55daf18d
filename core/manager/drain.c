/* drain.c - see drain.h. */
#include "core/manager/drain.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/depends.h"
#include "core/manager/homes/follow.h"
#include "core/manager/homes/stay.h"
#include "core/model/compose_names.h"
#include "core/model/follower.h"
#include "core/model/net_item.h"
#include "core/model/naming.h"
#include "core/manager/update/standby.h"
#include "core/model/proxy/proxy.h"
#include "core/model/proxy/route.h"
#include "core/model/stack/behavior.h"
#include "core/model/status.h"
#include "core/state/tags.h"

#define SLOW_START_NS (60 * NS_PER_S) /* as long as a deployment waits */

bool
drain_displaces(const struct controllers *m, const struct task *t)
{
	const struct node_object *n =
		state_get(m->state, OBJECT_NODE, t->node_id);

	if (t->slot == 0 || n->status.state == NODE_DOWN)
		return true;
	return t->holds.count == 0 && str_empty(t->owner_id) &&
	       (t->status.state != TASK_RUNNING || t->job_iteration != NULL);
}

/* ---- slots that a node wants back ---------------------------------------- */

static bool
is_slot(const struct left_slot *x, const struct service *s, uint64_t slot)
{
	return x->slot == slot && str_eq(x->service_id, s->head.id);
}

const struct node_object *
drain_wants_back(struct plan *p, const struct service *s, uint64_t slot)
{
	for (uint32_t i = 0; i < p->m->homes.returning.count; i++) {
		const struct node_object *n = state_get(
			p->m->state, OBJECT_NODE, p->m->homes.returning.v[i]);
		const struct node_object *now =
			n != NULL ? plan_node(p, n) : NULL;

		for (uint32_t k = 0; n != NULL && k < now->left.count; k++)
			if (is_slot(&now->left.v[k], s, slot))
				return n;
	}
	return NULL;
}

void
drain_forget(struct plan *p, const struct node_object *n,
	     const struct service *s, uint64_t slot)
{
	struct node_object *to = plan_node_edit(p, n);
	uint32_t kept = 0;

	for (uint32_t i = 0; i < to->left.count; i++)
		if (!is_slot(&to->left.v[i], s, slot))
			to->left.v[kept++] = to->left.v[i];
	to->left.count = kept;
}

static bool
is_any_moving(const struct state *state)
{
	for (size_t i = 0; i < state_count(state, OBJECT_MOVE); i++)
		if (move_is_active(state_at(state, OBJECT_MOVE, i)))
			return true;
	return false;
}

/* A task that no node can take does not return, unless it waits for a move. */
static bool
may_return(struct controllers *m, const struct node_object *n,
	   const struct left_slot *x)
{
	const struct service *s =
		state_get(m->state, OBJECT_SERVICE, x->service_id);
	const struct task *t =
		s != NULL ? claim_task(m->state, s, x->slot) : NULL;

	if (t == NULL || str_eq(t->node_id, n->head.id) ||
	    follower_owner(&t->spec) != NULL || !stay_suits(&s->spec.task, n))
		return false;
	if (str_empty(t->node_id) && !str_empty(t->status.err) &&
	    (!sources_any(s, &t->spec) || !is_any_moving(m->state)))
		return false;
	controllers_mark(m, s->head.id);
	return true;
}

static void
end_returns(struct controllers *m, struct plan *p, const struct node_object *n)
{
	const struct node_object *now = plan_node(p, n);
	struct node_object *to;

	for (uint32_t i = now->left.count; i > 0; i--) {
		if (n->spec.availability == NODE_ACTIVE &&
		    may_return(m, n, &now->left.v[i - 1]))
			continue;
		now = to = plan_node_edit(p, n);
		to->left.v[i - 1] = to->left.v[--to->left.count];
	}
	if (now->left.count == 0)
		plan_node_edit(p, n)->brings_back = false;
}

bool
drain_returns(struct controllers *m, struct plan *p)
{
	struct homes *h = &m->homes;

	state_each (struct node_object, n, m->state, OBJECT_NODE) {
		if (!n->brings_back)
			continue;
		end_returns(m, p, n);
		*array_push(&h->returning, &h->arena) =
			arena_strdup(&h->arena, n->head.id);
	}
	return h->returning.count > 0;
}

/* ---- the tasks of one service -------------------------------------------- */

/* A prepared replacement that is not going to start does not keep the old task
 * on its node. */
static bool
counts(const struct slot *slot, const struct draft *d)
{
	const struct task *t = draft_task(d);

	return !d->deleted && task_is_wanted(t) &&
	       !(standby_waits(slot, t) &&
		 (t->is_restart || t->status.state < TASK_ASSIGNED));
}

static const struct task *
newest_wanted(const struct slot *slot)
{
	for (size_t i = slot->count; i > 0; i--)
		if (counts(slot, slot->v[i - 1]))
			return draft_task(slot->v[i - 1]);
	return NULL;
}

bool
drain_is_relieved(const struct slot *slot, const struct task *t)
{
	const struct task *newest =
		t->relieved != 0 ? newest_wanted(slot) : NULL;

	return newest != NULL && !str_eq(newest->head.id, t->head.id);
}

bool
drain_is_busy(const struct state *state, const struct service *s,
	      const char *node_id)
{
	struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count && s->job == NULL; i++) {
		const struct task *t = all.v[i];
		const struct node_object *n =
			state_get(state, OBJECT_NODE, str_or(t->node_id, ""));

		if (task_is_wanted(t) && task_occupies_node(t) &&
		    t->status.state < TASK_RUNNING && !t->is_restart &&
		    !standby_is(t) &&
		    (str_empty(t->status.err) || task_is_pulling(t)) &&
		    !str_eq(t->node_id, node_id) && n != NULL &&
		    n->status.state == NODE_READY)
			return true;
	}
	return false;
}

bool
drain_may_still_start(const struct homes_view *v, const struct task *t)
{
	return task_is_pulling(t) ||
	       (t->status.state == TASK_STARTING &&
		v->now.wall_ns - t->head.updated_at < SLOW_START_NS);
}

const struct task *
drain_successor(const struct state *state, const struct service *s,
		const struct task *t)
{
	const struct task *newest = claim_task(state, s, t->slot);
	struct task_span all = slot_tasks_with(state, t);

	if (newest != t)
		return newest;
	for (size_t i = 0; i < all.count; i++) {
		const struct task *other = all.v[i];

		if (other != t && task_is_wanted(other) && !standby_is(other) &&
		    other->status.state < TASK_RUNNING)
			return other;
	}
	return NULL;
}

/* A task whose successor fails, or finds no node, is not leaving. A prepared
 * successor is cancelled when it is t's turn. */
static bool
is_leaving(const struct homes_view *v, const struct service *s,
	   const struct node_object *n, const struct task *t)
{
	const struct task *next;

	if (!task_is_wanted(t) || t->slot == 0)
		return true;
	next = drain_successor(v->state, s, t);
	if (t->relieved != n->spec_version + 1 &&
	    (next == NULL || standby_is(next)))
		return true;
	return next != NULL && !next->is_restart &&
	       (str_empty(next->status.err) || drain_may_still_start(v, next));
}

/* Tasks with data that have stopped do not start again for a later job. */
static bool
job_would_prolong(struct task_span all)
{
	bool has_job = false, has_data = false;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		has_job |= !str_empty(t->system) &&
			   !str_starts(t->system, PROXY_FEATURE) &&
			   t->spec.container != NULL && task_occupies_node(t);
		has_data |= !str_empty(t->service_id) && t->holds.count > 0 &&
			    task_is_wanted(t) &&
			    t->status.state == TASK_RUNNING;
	}
	return has_job && has_data;
}

static bool
has_other_node(const struct state *state, const struct service *s,
	       const struct task *t)
{
	state_each (struct node_object, n, state, OBJECT_NODE)
		if (n->status.state == NODE_READY && n->maintenance == 0 &&
		    n->spec.availability <= NODE_ACTIVE &&
		    !str_eq(n->head.id, t->node_id) &&
		    stay_suits(&s->spec.task, n))
			return true;
	return false;
}

static bool
is_stateless(struct homes_view *v, const struct service *s,
	     const struct task *t)
{
	return t->holds.count == 0 && str_empty(t->owner_id) &&
	       !follow_is_tied(v, s->spec.name);
}

/* A shutdown only does early what the loss of the host would do anyway. */
static bool
leaves_at_shutdown(struct homes_view *v, const struct service *s,
		   const struct task *t)
{
	return t->slot != 0 && s->job == NULL && is_stateless(v, s, t) &&
	       restart_condition_of(&t->spec) != RESTART_NONE &&
	       kvs_get(&s->spec.labels, LABEL_RESCHEDULE_AFTER) == NULL &&
	       has_other_node(v->state, s, t);
}

bool
drain_is_leaving(struct homes_view *v, const struct node_object *n,
		 const struct task *t)
{
	const struct service *s =
		state_get(v->state, OBJECT_SERVICE, str_or(t->service_id, ""));

	if (s == NULL || t->status.state != TASK_RUNNING ||
	    !is_stateless(v, s, t))
		return false;
	return (n->spec.availability == NODE_DRAIN ||
		(n->maintenance == NODE_SHUTS_DOWN &&
		 leaves_at_shutdown(v, s, t))) &&
	       is_leaving(v, s, n, t);
}

bool
drain_has_routed_leavers(struct homes_view *v, const struct node_object *n)
{
	struct task_span all = state_tasks_of_node(v->state, n->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (routes_of(all.v[i]->endpoint).count > 0 &&
		    drain_is_leaving(v, n, all.v[i]))
			return true;
	return false;
}

bool
drain_needs_data(struct homes_view *v, const struct node_object *n)
{
	return drain_has_routed_leavers(v, n) ||
	       job_would_prolong(state_tasks_of_node(v->state, n->head.id));
}

/* A task that no node can take does not block the drain. A task that waits for
 * another service does, because that service may just be moving. */
static bool
takes_turn(struct work *k, const struct slot *slot)
{
	const struct task *t = newest_wanted(slot);

	if (t == NULL || !t->relieves || t->running_at != 0)
		return false;
	return t->status.state >= TASK_ASSIGNED || str_empty(t->status.err) ||
	       controllers_hold(k->m, k->w->id, &k->p->arena) != NULL;
}

/* Returns the node because of which t has to leave its own, or NULL. */
static const struct node_object *
cause_of(struct work *k, const struct task *t)
{
	const struct node_object *n =
		state_get(k->m->state, OBJECT_NODE, str_or(t->node_id, ""));
	const struct verdict *x;

	/* A follower leaves when its owner does. */
	if (n == NULL || n->status.state == NODE_DOWN ||
	    !str_empty(t->owner_id))
		return NULL;
	if (n->spec.availability == NODE_DRAIN) {
		x = homes_verdict_of(&k->p->homes, t);
		return x == NULL || x->kind == VERDICT_LEAVES ? n : NULL;
	}
	if (n->maintenance == NODE_SHUTS_DOWN)
		return leaves_at_shutdown(&k->p->homes, k->s, t) ? n : NULL;
	n = t->holds.count == 0 ? drain_wants_back(k->p, k->s, t->slot) : NULL;
	return n != NULL && n->status.state == NODE_READY &&
			       !str_eq(n->head.id, t->node_id)
		       ? n
		       : NULL;
}

/* The update order counts, also during a rollback. */
static const struct update_config *
config_of(const struct work *k)
{
	return update_config_or_usual(k->s->spec.update);
}

static bool
has_fixed_address(const struct task_spec *spec)
{
	for (uint32_t i = 0; i < spec->networks.count; i++)
		if (!str_empty(spec->networks.v[i].address))
			return true;
	return false;
}

/* Without a health check, a new task counts as ready before it listens. */
static bool
serves_its_stack(struct work *k, const struct task *t)
{
	struct strings names;

	tags_each (struct service, s, k->m->state, SERVICES_OF_STACK,
		   str_or(service_stack(k->s), "")) {
		names = depends_names(s, &k->p->arena);
		if (strings_has(&names, k->s->spec.name))
			return !str_empty(t->status.health);
	}
	return false;
}

/* Compose has no update order. A stateless server starts first, so that it
 * stays reachable. Any other program may rely on running only once. */
static bool
starts_first(struct work *k, const struct task *t)
{
	if (follow_is_tied(&k->p->homes, k->s->spec.name))
		return false;
	if (k->s->spec.update != NULL)
		return k->s->spec.update->order == ORDER_START_FIRST;
	return behavior_has(&k->s->spec.labels, BEHAVIOR_DRAINS_START_FIRST) &&
	       t->holds.count == 0 && !has_fixed_address(&t->spec) &&
	       (routes_of(t->endpoint).count > 0 ||
		endpoint_uses_ingress(t->endpoint, &t->spec) ||
		serves_its_stack(k, t)) &&
	       has_other_node(k->m->state, k->s, t);
}

static void
relieve(struct work *k, struct slot *slot, struct draft *d,
	const struct node_object *cause)
{
	bool stops_first = !starts_first(k, draft_task(d));
	bool follows = restart_is_wanted(slot, draft_task(d));

	standby_cancel(k, slot);
	plan_edit(k->p, d)->relieved = cause->spec_version + 1;
	if (stops_first || !follows)
		plan_desire(k->p, d, TASK_SHUTDOWN);
	if (follows)
		orchestrator_replace(k, slot, draft_task(d),
				     stops_first ? TASK_READY : TASK_RUNNING)
			->next->relieves = true;
}

/* Returns the slot's only task that should run, or NULL. Stops the tasks that
 * have been replaced. */
static struct draft *
finish(struct work *k, const struct slot *slot)
{
	const struct task *newest = newest_wanted(slot);
	struct draft *only = NULL;
	size_t count = 0;

	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (!counts(slot, slot->v[i]))
			continue;
		if (drain_is_relieved(slot, t) &&
		    newest->status.state == TASK_RUNNING) {
			plan_desire(k->p, slot->v[i], TASK_SHUTDOWN);
			continue;
		}
		only = slot->v[i];
		count++;
	}
	return count == 1 ? only : NULL;
}

/* A task whose successor has failed permanently stays, until the node is
 * drained again. */
void
drain_slots(struct work *k)
{
	uint64_t most = config_of(k)->parallelism, busy = 0;

	for (size_t i = 0; i < k->slots.count; i++)
		busy += takes_turn(k, k->slots.v[i]);
	for (size_t i = 0; i < k->slots.count && !plan_is_full(k->p); i++) {
		struct draft *d = finish(k, k->slots.v[i]);
		const struct task *t = d != NULL ? draft_task(d) : NULL;
		const struct node_object *cause =
			t != NULL && task_occupies_node(t) ? cause_of(k, t)
							   : NULL;

		if (cause == NULL || (most != 0 && busy >= most))
			continue;
		if (t->relieved != cause->spec_version + 1) {
			relieve(k, k->slots.v[i], d, cause);
			busy++;
		} else if (cause->brings_back) {
			drain_forget(k->p, cause, k->s, t->slot);
		}
	}
}
