/* dirty.c - which tasks an update has to replace. */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/scheduler/constraint.h"
#include "core/manager/scheduler/rebalance.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"

/* Returns whether only the placement differs, and the task's node satisfies the
 * new one. */
static bool
still_suits(const struct state *state, const struct service *s,
	    const struct task *t)
{
	const struct task_spec *want = &s->spec.task;
	struct task_spec have = t->spec;
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));

	have.placement = want->placement;
	return n != NULL && model_equal(&task_spec_type, want, &have) &&
	       (want->placement == NULL ||
		constraints_match(&want->placement->constraints, n));
}

static bool
has_only_more_routes(const struct endpoint_spec *want,
		     const struct endpoint_spec *have)
{
	const struct route_specs had = routes_of(have);
	struct endpoint_spec before;

	if (want == NULL || routes_same_ports(want, have))
		return false;
	for (uint32_t i = 0; i < had.count; i++)
		if (routes_find_port(want->routes, had.v[i].port) < 0)
			return false;
	before = *want;
	before.routes = had;
	return endpoint_spec_same(&before, have);
}

/* Without an overlay network, a container's eth0 leads out of the cluster. */
bool
controllers_adds_routes(const struct state *state, const struct service *s,
			const struct task *t)
{
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));

	return t->spec_version < s->spec_version && s->job == NULL &&
	       has_only_more_routes(s->spec.endpoint, t->endpoint) &&
	       t->desired_state == TASK_RUNNING && t->networks.count > 0 &&
	       t->status.state >= TASK_ASSIGNED &&
	       t->status.state <= TASK_RUNNING && n != NULL &&
	       !rebalance_moves(s, t) &&
	       image_pin_agrees(s->pin, image_pin_of(t)) &&
	       model_equal(&task_spec_type, &s->spec.task, &t->spec);
}

bool
controllers_replaces(const struct state *state, const struct service *s,
		     const struct task *t)
{
	if (t->spec_version == s->spec_version ||
	    controllers_adds_routes(state, s, t) || refresh_is_due(state, s, t))
		return false;
	if (rebalance_moves(s, t) ||
	    !endpoint_spec_same(s->spec.endpoint, t->endpoint) ||
	    !image_pin_agrees(s->pin, image_pin_of(t)))
		return true;
	return !model_equal(&task_spec_type, &s->spec.task, &t->spec) &&
	       !still_suits(state, s, t);
}

bool
update_is_dirty(const struct work *k, const struct task *t)
{
	return controllers_replaces(k->m->state, k->s, t);
}

bool
controllers_is_current(const struct state *state, const struct service *s,
		       const struct task *t)
{
	return task_is_current(s, t) ||
	       (s->job == NULL &&
		endpoint_spec_same(s->spec.endpoint, t->endpoint) &&
		image_pin_agrees(s->pin, image_pin_of(t)) &&
		still_suits(state, s, t));
}

/* Returns the name that the task and its replacement share. */
static const char *
place_name(const struct state *state, const struct service *s,
	   const struct task *t, struct arena *a)
{
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));

	if (t->slot != 0)
		return arena_printf(a, "%s.%llu", s->spec.name,
				    (unsigned long long)t->slot);
	return arena_printf(
		a, "%s on %s", s->spec.name,
		n != NULL ? str_or(n->description.hostname, n->head.id)
			  : "no node");
}

uint64_t
controllers_outdated(const struct state *s, const struct service *next,
		     struct arena *a, struct strings *ret_names)
{
	struct task_span span = state_tasks_of_service(s, next->head.id);
	struct strings names = { 0 };
	uint64_t count = 0;

	for (size_t i = 0; i < span.count; i++) {
		const struct task *t = span.v[i];

		if (t->desired_state > TASK_RUNNING ||
		    !controllers_replaces(s, next, t))
			continue;
		if (++count <= OUTDATED_NAMES_MAX)
			strings_add(&names, a, place_name(s, next, t, a));
	}
	if (mode_is_per_node(mode_of(&next->spec)) ||
	    count <= service_replicas(&next->spec))
		*ret_names = names;
	else
		count = service_replicas(&next->spec);
	return count;
}
