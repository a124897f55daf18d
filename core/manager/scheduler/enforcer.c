/*
 * enforcer.c - checks after a change of a node that its tasks still satisfy the
 * constraints of their services, that their reservations fit, and that the
 * node's owner still allows them. Orphans the tasks of nodes that were deleted,
 * or down for a day.
 */
#include <errno.h>

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/update/standby.h"
#include "core/model/reason/reason.h"

#define REFUSED "assigned node no longer meets constraints"

bool
enforcer_refuses(const struct task *t)
{
	return task_reason_code(t) == REASON_CONSTRAINTS;
}

/* Returns the constraints that apply to t. A task that an update has yet to
 * replace is checked against its own constraints; the updater replaces it in
 * its turn. With those of the new spec, a constraint that no node satisfies
 * would stop all tasks simultaneously. */
static const struct placement *
placement_of(const struct controllers *m, const struct task *t)
{
	const struct service *s =
		state_get(m->state, OBJECT_SERVICE, str_or(t->service_id, ""));

	if (s == NULL || (t->spec_version != s->spec_version &&
			  (update_is_active(s) || update_is_paused(s) ||
			   s->fallback != NULL)))
		return t->spec.placement;
	return s->spec.task.placement;
}

static bool
is_subject(const struct task *t)
{
	return t->desired_state >= TASK_ASSIGNED &&
	       t->desired_state <= TASK_COMPLETE &&
	       t->status.state >= TASK_ASSIGNED &&
	       t->status.state <= TASK_RUNNING && !enforcer_refuses(t);
}

/* Subtracts what t reserves from left. Returns false if there is not enough. */
static bool
reserve(struct node_resources *left, const struct task *t)
{
	const struct resource_requirements *r = t->spec.resources;

	if (r == NULL || r->reservations == NULL)
		return true;
	if (r->reservations->nano_cpus > left->nano_cpus ||
	    r->reservations->memory_bytes > left->memory_bytes)
		return false;
	left->nano_cpus -= r->reservations->nano_cpus;
	left->memory_bytes -= r->reservations->memory_bytes;
	return true;
}

/* A GPU whose file is missing for a moment stops nothing. */
static bool
is_forbidden(const struct task *t, const struct node_object *n)
{
	struct err e;

	return n->description.policy != NULL && t->standalone == NULL &&
	       policy_check(&t->spec, &n->description, &e) == -EPERM;
}

static void
enforce_tasks(struct controllers *m, struct plan *p,
	      const struct sched_node *node)
{
	struct task_span tasks = state_tasks_of_node(m->state, node->id);
	struct node_resources left = node->object->description.resources;

	for (size_t i = 0; i < tasks.count; i++) {
		const struct placement *where;

		if (!is_subject(tasks.v[i]))
			continue;
		where = placement_of(m, tasks.v[i]);
		if ((where == NULL ||
		     sched_nodes_allow(&m->nodes, &where->constraints, node)) &&
		    !is_forbidden(tasks.v[i], node->object) &&
		    (standby_is(tasks.v[i]) || reserve(&left, tasks.v[i])))
			continue;
		plan_status(p, plan_track(p, tasks.v[i]),
			    tasks.v[i]->status.state,
			    "task rejected by constraint enforcer", REFUSED);
		plan_track(p, tasks.v[i])->next->status.reason =
			reason_name(REASON_CONSTRAINTS);
	}
}

static void
orphan_tasks(struct controllers *m, struct plan *p,
	     const struct sched_node *node, const char *why)
{
	struct task_span tasks = state_tasks_of_node(m->state, node->id);

	for (size_t i = 0; i < tasks.count; i++)
		if (task_occupies_node(tasks.v[i]) &&
		    (node->object == NULL ||
		     !task_survives_absence(tasks.v[i])))
			plan_status(p, plan_track(p, tasks.v[i]), TASK_ORPHANED,
				    why, "");
}

static void
enforce(struct controllers *m, struct plan *p, struct sched_node *sn)
{
	const struct node_object *n = sn->object;

	if (n == NULL)
		orphan_tasks(m, p, sn,
			     "Task belonged to a node that has been deleted");
	else if (sn->orphan_at_ms <= p->now.mono_ms)
		orphan_tasks(m, p, sn,
			     "Task belonged to a node that has been down for "
			     "24 hours");
	else if (n->spec.availability == NODE_ACTIVE ||
		 n->spec.availability == 0)
		enforce_tasks(m, p, sn);
}

/* Marks nodes that have been down for a day. */
static void
mark_lost(struct sched_nodes *nodes, uint64_t now_ms)
{
	if (nodes->orphan_at_ms > now_ms)
		return;
	nodes->orphan_at_ms = MONO_NEVER;
	for (size_t i = 0; i < nodes->count; i++) {
		struct sched_node *node = nodes->v[i];

		if (node->orphan_at_ms > now_ms)
			nodes->orphan_at_ms = min_u64(nodes->orphan_at_ms,
						      node->orphan_at_ms);
		else if (node->held > 0)
			sched_nodes_mark(nodes, node);
	}
}

void
enforcer_nodes(struct controllers *m, struct plan *p)
{
	struct sched_nodes *nodes = &m->nodes;
	uint64_t checks = 0;

	mark_lost(nodes, p->now.mono_ms);
	for (size_t i = 0; i < nodes->count && nodes->marked > 0; i++) {
		struct sched_node *node = nodes->v[i];

		if (!node->marked)
			continue;
		if (checks >= PLAN_READS_MAX || plan_is_full(p))
			return;
		checks += node->held + 1;
		enforce(m, p, node);
		node->marked = false;
		nodes->marked--;
		nodes->in_flight += !node->in_flight;
		node->in_flight = true;
	}
}

void
enforcer_remark(struct controllers *m, bool again)
{
	struct sched_nodes *nodes = &m->nodes;

	for (size_t i = 0; i < nodes->count && nodes->in_flight > 0; i++) {
		struct sched_node *node = nodes->v[i];

		if (!node->in_flight)
			continue;
		node->in_flight = false;
		nodes->in_flight--;
		if (again)
			sched_nodes_mark(nodes, node);
	}
}
