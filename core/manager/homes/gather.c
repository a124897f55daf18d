/* gather.c - see gather.h. */
#include "core/manager/homes/gather.h"

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/cargo.h"
#include "core/manager/homes/together.h"
#include "core/manager/scheduler/group.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/protect.h"
#include "core/model/status.h"
#include "core/protocol/volume/protection.h"
#include "core/protocol/volume/unnamed.h"
#include "core/state/tags.h"

/* ---- which volumes ------------------------------------------------------- */

static bool
is_replicated(struct homes_view *v, const struct service *s,
	      const struct source *src)
{
	const struct kvs labels =
		protect_inherit(src->labels, &s->spec.labels, &v->arena);

	return !src->folder && src->may_tie && !src->per_node &&
	       !mode_is_per_node(mode_of(&s->spec)) &&
	       protection_of(&labels).standbys > 0;
}

static bool
is_per_replica(struct homes_view *v, const struct service *s,
	       const struct source *src)
{
	return (src->per_slot && stay_replicas(s) > 1) ||
	       stay_is_spread(v, s, src);
}

static bool
has_volume(struct homes_view *v, const struct service *s)
{
	const struct sources all = sources_of(s, &s->spec.task, &v->arena);
	bool any = false;

	for (uint32_t i = 0; i < all.count; i++) {
		if (!is_replicated(v, s, &all.v[i]))
			continue;
		if (is_per_replica(v, s, &all.v[i]))
			return false;
		any = true;
	}
	return any;
}

/* Returns the service of the stack that has o, or NULL. */
static const struct service *
user_of(struct homes_view *v, const struct volume_object *o, const char *stack)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct service *s = claim_current(v, o, &o->claims.v[i]);

		if (s != NULL && str_eq(service_stack(s), stack) &&
		    is_replicated(v, s, claim_source(v, o, &o->claims.v[i])))
			return o->kind == VOLUME_PLAIN &&
					       homes_node(v, o->node_id) != NULL
				       ? s
				       : NULL;
	}
	return NULL;
}

/* ---- new volumes --------------------------------------------------------- */

bool
gather_may_get_volume(const struct state *state, const struct service *s,
		      const struct task *t)
{
	struct task_span all;

	if (s == NULL || !unnamed_may_last(t) || t->slot == 0 ||
	    stay_replicas(s) != 1 ||
	    !behavior_has(&s->spec.labels, BEHAVIOR_GATHERS_VOLUMES))
		return false;
	all = state_tasks_of_service(state, s->head.id);
	for (size_t i = 0; i < all.count; i++)
		if (!str_empty(all.v[i]->node_id))
			return false;
	return true;
}

/* Returns the node with the most of them, or NULL. */
static const struct node_object *
node_of_volumes(struct homes_view *v, const char *stack)
{
	const struct volumes all = homes_of_stack(v, stack);
	const struct node_object *best = NULL;
	struct volumes own = { 0 };
	uint32_t most = 0;

	for (uint32_t i = 0; i < all.count; i++) {
		const struct service *s = user_of(v, all.v[i], stack);

		if (s != NULL && has_volume(v, s))
			*array_push(&own, &v->arena) = all.v[i];
	}
	for (uint32_t i = 0; i < own.count; i++) {
		uint32_t count = 0;

		for (uint32_t k = 0; k < own.count; k++)
			count += str_eq(own.v[i]->node_id, own.v[k]->node_id);
		if (count > most)
			best = homes_node(v, own.v[i]->node_id);
		most = (uint32_t)max_u64(most, count);
	}
	return best;
}

/* A service that has started before the first volume may have one, too. */
static const struct node_object *
node_of_tasks(struct plan *p, const char *stack)
{
	const struct node_object *n = NULL;

	tags_each (struct service, s, p->m->state, SERVICES_OF_STACK, stack)
		if (n == NULL && s->job == NULL && stay_replicas(s) == 1 &&
		    !mode_is_per_node(mode_of(&s->spec)) &&
		    behavior_has(&s->spec.labels, BEHAVIOR_GATHERS_VOLUMES))
			n = together_node_of(&p->homes, p, s);
	return n;
}

struct services {
	LIST_OF(const struct service *) all;
};

/* A one-off task may have created a volume before its service was deployed. */
static const struct node_object *
node_of_unclaimed(struct homes_view *v, const struct service *s)
{
	const struct sources all = sources_of(s, &s->spec.task, &v->arena);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volumes found =
			homes_named(v, str_or(all.v[i].text, ""));

		if (is_replicated(v, s, &all.v[i]) && found.count == 1 &&
		    found.v[0]->kind == VOLUME_PLAIN)
			return homes_node(v, found.v[0]->node_id);
	}
	return NULL;
}

/* Returns the stack of a task that may create one of its volumes, or NULL. */
static const char *
stack_to_join(struct homes_view *v, const struct task *t)
{
	const struct service *s =
		state_get(v->state, OBJECT_SERVICE, str_or(t->service_id, ""));
	struct sources all;

	if (s != NULL)
		return has_volume(v, s) || gather_may_get_volume(v->state, s, t)
			       ? service_stack(s)
			       : NULL;
	all = sources_of(NULL, &t->spec, &v->arena);
	for (uint32_t i = 0; i < all.count && task_is_one_off(t); i++)
		if (!all.v[i].folder && all.v[i].may_tie)
			return kvs_get(&t->service_labels, STACK_LABEL);
	return NULL;
}

static bool
suits_all(const struct services *users, const struct node_object *n)
{
	for (uint32_t i = 0; i < users->all.count; i++)
		if (!stay_suits(&users->all.v[i]->spec.task, n))
			return false;
	return true;
}

/* Returns NULL if the constraints of the other services exclude no node. */
static struct sched_node *
first_node(const struct group *g, const struct services *users)
{
	struct sched_node *best = NULL;
	bool excludes = false;

	for (size_t i = 0; i < g->nodes->count; i++) {
		struct sched_node *n = g->nodes->v[i];

		if (n->object == NULL || group_refuses(g, n) != FITS)
			continue;
		if (!suits_all(users, n->object))
			excludes = true;
		else if (best == NULL || n->tasks < best->tasks)
			best = n;
	}
	return excludes ? best : NULL;
}

struct sched_node *
gather_place(struct plan *p, const struct group *g, const struct task *t)
{
	struct homes_view *v = &p->homes;
	const char *stack = stack_to_join(v, t);
	struct services users = { 0 };
	const struct node_object *n;
	struct sched_node *sn;

	if (str_empty(stack))
		return NULL;
	tags_each (struct service, other, v->state, SERVICES_OF_STACK, stack)
		if (has_volume(v, other))
			*array_push(&users.all, &v->arena) = other;
	if (users.all.count == 0)
		return NULL;
	n = node_of_volumes(v, stack);
	for (uint32_t i = 0; i < users.all.count && n == NULL; i++)
		n = node_of_unclaimed(v, users.all.v[i]);
	if (n == NULL && (n = node_of_tasks(p, stack)) != NULL &&
	    !suits_all(&users, n))
		n = NULL;
	sn = n != NULL ? sched_nodes_get(g->nodes, n->head.id) : NULL;
	return sn != NULL && group_refuses(g, sn) == FITS
		       ? sn
		       : first_node(g, &users);
}

/* ---- existing volumes ---------------------------------------------------- */

struct parts {
	LIST_OF(struct cargo) all;
};

/* Returns why n cannot take the parts of the other nodes, or NULL. */
static const char *
refusal_of(struct homes_view *v, const struct parts *parts,
	   const struct node_object *n)
{
	for (uint32_t i = 0; i < parts->all.count; i++) {
		const struct cargo *c = &parts->all.v[i];
		const char *why = NULL;

		if (c->from == n)
			continue;
		why = cargo_suits(c, n)
			      ? cargo_fixture(v, c) ?: cargo_refusal(v, c, n)
			      : "the constraints exclude it";
		if (why != NULL)
			return arena_printf(
				&v->arena, "%s cannot move to %s: %s",
				c->volumes.v[0]->name, node_name(n), why);
	}
	return NULL;
}

/* The node that needs the least data is best. */
static void
choose_node(struct homes_view *v, const struct parts *parts,
	    struct gathering *to)
{
	uint64_t most = 0;

	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		uint64_t weight = 0;
		const char *why;

		for (uint32_t i = 0; i < parts->all.count; i++)
			if (parts->all.v[i].from == n)
				weight += 1 + cargo_bytes(v, &parts->all.v[i]);
		if (to->node != NULL && weight <= most)
			continue;
		why = refusal_of(v, parts, n);
		if (why == NULL) {
			to->node = n;
			most = weight;
		} else if (weight > 0 && to->why == NULL) {
			to->why = why;
		}
	}
}

struct gathering
gather_plan(struct homes_view *v, const char *stack)
{
	const struct volumes all = homes_of_stack(v, stack);
	struct gathering ret = { 0 };
	struct strings seen = { 0 };
	struct parts parts = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		const struct service *s = user_of(v, o, stack);
		struct cargo *c;

		if (s == NULL || strings_has(&seen, o->head.id))
			continue;
		if (!has_volume(v, s)) {
			ret.sharded = s;
			continue;
		}
		c = array_push(&parts.all, &v->arena);
		cargo_find(v, o, c);
		for (uint32_t k = 0; k < c->volumes.count; k++)
			strings_add(&seen, &v->arena, c->volumes.v[k]->head.id);
		*array_push(&ret.parts, &v->arena) = o;
		ret.is_spread |= c->from != parts.all.v[0].from;
	}
	if (ret.is_spread)
		choose_node(v, &parts, &ret);
	return ret;
}
