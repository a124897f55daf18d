/* updates.c - updates that have failed. */
#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/model/status.h"
#include "core/manager/update/revision.h"

/* Returns "the update was stopped, because web.1 failed: non-zero exit (1)". */
static const char *
cause_of(const struct search *s, const struct service *service,
	 const char *what)
{
	const char *message = str_or(service->update_status->message, what);
	struct update_failure failure;
	const struct task *t;

	if (!update_failure_of(service, &failure))
		return arena_strdup(s->a, message);
	t = state_get(s->env->state, OBJECT_TASK, failure.task_id);
	return arena_printf(s->a, "%s, because %s failed: %s", what,
			    t != NULL ? problem_task_name(s, t) : "a new task",
			    failure.text);
}

bool
find_update_paused(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct service *service = object;
	const char *name = service->spec.name;
	bool back;

	if (!update_is_paused(service))
		return false;
	back = service->update_status->state == UPDATE_ROLLBACK_PAUSED;
	/* The next change of the service ends the pause. */
	ret->since = service->head.updated_at;
	ret->cause = cause_of(s, service,
			      back ? "the rollback is paused"
				   : "the update is paused");
	ret->remedy = arena_printf(s->a,
				   "fix the service and deploy it again, or "
				   "retry: swarm service update %s",
				   name);
	ret->can_roll_back = !back && revision_has_earlier(service);
	if (ret->can_roll_back)
		ret->remedy =
			arena_printf(s->a,
				     "fix the service and deploy it again, or "
				     "roll back: swarm service rollback %s",
				     name);
	return true;
}

bool
find_update_rolled_back(const struct search *s, const void *object,
			struct problem *ret)
{
	const struct service *service = object;

	if (!update_was_undone(service))
		return false;
	ret->since = service->update_status->completed_at;
	ret->cause = cause_of(s, service, "the update was rolled back");
	ret->can_keep = true;
	ret->remedy =
		arena_printf(s->a,
			     "fix the service and deploy it again, or keep the "
			     "running version: swarm service update %s",
			     service->spec.name);
	return true;
}
