/* event_task.c - reports failed tasks, and the managers' decisions about tasks,
 * as events. Docker has none of these. */
#include "core/base/str.h"
#include "core/api/control_impl.h"
#include "core/manager/spread.h"
#include "core/manager/controllers_impl.h"
#include "core/model/naming.h"
#include "core/model/status.h"

/* Returns whether the task ended on its own and unsuccessfully. */
static bool
has_failed(const struct task *before, const struct task *after)
{
	return before != NULL && !task_state_ended(before->status.state) &&
	       (after->status.state == TASK_FAILED ||
		after->status.state == TASK_REJECTED);
}

static bool
got_node(const struct task *before, const struct task *after)
{
	return (before == NULL || before->status.state < TASK_ASSIGNED) &&
	       after->status.state >= TASK_ASSIGNED &&
	       after->status.state <= TASK_RUNNING;
}

/* Returns the task that t replaces, or NULL: the service got a new one. */
static const struct task *
replaced_by(const struct state *s, const struct task *t)
{
	const struct task *old = restart_predecessor(s, t);

	return old != NULL && old->desired_state < TASK_REMOVE ? old : NULL;
}

static const char *
host_name(const struct state *s, const char *node_id)
{
	const struct node_object *n =
		state_get(s, OBJECT_NODE, str_or(node_id, ""));

	return n != NULL && !str_empty(n->description.hostname)
		       ? n->description.hostname
		       : str_or(node_id, "");
}

/* Why old had to be replaced by t. */
static const char *
reason(const struct state *s, const struct task *old, const struct task *t,
       struct arena *a)
{
	const struct node_object *n =
		state_get(s, OBJECT_NODE, str_or(old->node_id, ""));

	/* Other labels, for example, make a version that needs no new tasks. */
	if (old->spec_version != t->spec_version &&
	    !model_equal(&task_spec_type, &old->spec, &t->spec))
		return "the service was updated";
	if (restart_ended_on_its_own(old))
		return str_empty(old->status.err) ? "it had exited"
						  : old->status.err;
	if (!str_empty(old->owner_id) && old->follows_data)
		return "the task whose network it shares was replaced";
	if (old->status.state == TASK_SHUTDOWN &&
	    task_status_is_restart(&old->status))
		return "a user restarted it";
	if (enforcer_refuses(old))
		return old->status.err;
	if (n == NULL)
		return "its node was removed";
	if (old->follows_data && n->spec.availability != NODE_DRAIN)
		return "its data moved to another node";
	if (n->spec.availability == NODE_DRAIN)
		return arena_printf(a, "node %s is drained",
				    host_name(s, old->node_id));
	if (n->status.state == NODE_DOWN)
		return arena_printf(a, "node %s is down",
				    host_name(s, old->node_id));
	if (old->relieved == SPREAD_RELIEVED)
		return arena_printf(a, "all replicas were on node %s",
				    host_name(s, old->node_id));
	return "the service's tasks were rebalanced";
}

static void
put_failure(struct api_event *n, struct arena *a, const struct task *t)
{
	const struct container_status *c = t->status.container;

	n->action = "fail";
	if (c != NULL && c->exit_code != 0)
		api_event_put(n, a, "exitCode",
			      arena_printf(a, "%lld", (long long)c->exit_code));
	api_event_put(n, a, "error", t->status.err);
}

static void
put_move(struct api_event *n, struct arena *a, const struct state *s,
	 const struct task *old, const struct task *t)
{
	n->action = str_eq(old->node_id, t->node_id) ? "replace" : "move";
	api_event_put(n, a, "replaced", old->head.id);
	api_event_put(n, a, "host.old", host_name(s, old->node_id));
	api_event_put(n, a, "host.new", host_name(s, t->node_id));
	api_event_put(n, a, "reason", reason(s, old, t, a));
	api_event_about(n, a, "node", old->node_id);
	api_event_about(n, a, "node", host_name(s, old->node_id));
	api_event_about(n, a, "node", host_name(s, t->node_id));
}

/* "web.1" */
static const char *
place_name(const struct task *t, struct arena *a)
{
	if (t->slot == 0)
		return arena_printf(a, "%s.%s", str_or(t->service_name, ""),
				    str_or(t->node_id, ""));
	return arena_printf(a, "%s.%llu", str_or(t->service_name, ""),
			    (unsigned long long)t->slot);
}

bool
control_event_task(const struct state *s, const struct change *c,
		   struct arena *a, struct api_event *ret)
{
	const struct task *before = c->before, *t = c->after, *old = NULL;

	if (t == NULL || str_empty(t->service_id))
		return false;
	if (s != NULL && got_node(before, t))
		old = replaced_by(s, t);
	if (old != NULL)
		put_move(ret, a, s, old, t);
	else if (has_failed(before, t))
		put_failure(ret, a, t);
	else
		return false;
	ret->type = "task";
	ret->actor.id = arena_strdup(a, t->head.id);
	api_event_put(ret, a, "name", place_name(t, a));
	api_event_put(ret, a, "service", t->service_name);
	api_event_put(ret, a, "node", t->node_id);
	api_event_about(ret, a, "service", t->service_id);
	api_event_about(ret, a, "service", t->service_name);
	api_event_about(ret, a, "node", t->node_id);
	return true;
}
