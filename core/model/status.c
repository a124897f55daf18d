/* status.c - see status.h. */
#include "core/model/status.h"

#include <string.h>

#include "core/base/str.h"
#include "core/model/reason/old.h"

static int
state_of(const struct service *s)
{
	return s->update_status != NULL ? s->update_status->state : 0;
}

bool
update_is_paused(const struct service *s)
{
	return state_of(s) == UPDATE_PAUSED ||
	       state_of(s) == UPDATE_ROLLBACK_PAUSED;
}

/* After a user's rollback there is a previous spec. */
bool
update_was_undone(const struct service *s)
{
	return state_of(s) == UPDATE_ROLLBACK_COMPLETED &&
	       s->previous_spec == NULL;
}

struct why
update_why(const struct service *s)
{
	const struct update_status *u = s->update_status;

	if (state_of(s) != UPDATE_UPDATING &&
	    state_of(s) != UPDATE_ROLLBACK_STARTED)
		return (struct why){ REASON_NONE, .text = "" };
	if (str_empty(u->waits))
		return (struct why){ REASON_NONE, .text = "" };
	return (struct why){ reason_named(u->reason), u->waits,
			     str_or(u->awaited, NULL) };
}

const char *
update_wait(const struct service *s)
{
	return str_or(update_why(s).text, NULL);
}

bool
update_is_stranded(const struct service *s)
{
	const enum reason r = update_why(s).reason;

	return r != REASON_NONE && s->stopped_at == 0 &&
	       !reason_awaits_service(r) && r != REASON_AWAITS_DATA &&
	       r != REASON_AWAITS_APPLICATION;
}

void
update_status_wait(struct update_status *u, const struct why *why,
		   struct arena *a)
{
	u->awaited = u->waits = NULL;
	u->reason = reason_name(str_empty(u->failed_task) ? REASON_PROGRESSING
							  : REASON_TASK_FAILED);
	if (why == NULL)
		return;
	u->reason = reason_name(why->reason);
	u->awaited = arena_strdup(a, why->awaited);
	u->waits = arena_strdup(a, why->text);
}

bool
update_failure_of(const struct service *s, struct update_failure *ret)
{
	const struct update_status *u = s->update_status;

	if (u == NULL || str_empty(u->failed_task))
		return false;
	*ret = (struct update_failure){ u->failed_task,
					task_reason(str_or(u->failure, "")) };
	return true;
}

void
update_status_fail(struct update_status *u, const char *task_id,
		   const char *text, struct arena *a)
{
	u->failed_task = arena_strdup(a, task_id);
	u->failure = arena_strdup(a, text);
	update_status_wait(u, NULL, a);
}

struct why
task_status_why(const struct task_status *s)
{
	return (struct why){ failure_reason(s->reason, s->err),
			     str_or(s->err, ""), str_or(s->awaited, NULL) };
}

enum reason
task_reason_code(const struct task *t)
{
	return task_status_why(&t->status).reason;
}

void
task_status_explain(struct task_status *s, struct why why, struct arena *a)
{
	if (why.reason == REASON_OTHER && str_empty(why.text))
		why.reason = REASON_NONE;
	s->err = arena_strdup(a, why.text);
	s->reason = reason_name(why.reason);
	s->awaited = why.awaited != NULL ? arena_strdup(a, why.awaited) : NULL;
}

const char *
task_reason(const char *err)
{
	return old_without_prefix(err);
}

bool
task_waits_for_service(const struct task *t)
{
	return reason_awaits_service(task_reason_code(t));
}

bool
task_waits_for_data(const struct task *t)
{
	return task_reason_code(t) == REASON_AWAITS_DATA;
}

bool
task_is_pulling(const struct task *t)
{
	return task_reason_code(t) == REASON_PULLING;
}

bool
task_status_is_restart(const struct task_status *s)
{
	return reason_is(s->reason, REASON_RESTARTED);
}

bool
task_survives_absence(const struct task *t)
{
	return t->standalone != NULL && t->desired_state <= TASK_RUNNING;
}

bool
task_is_one_off(const struct task *t)
{
	return t->standalone != NULL && !str_empty(t->service_name);
}

int
task_cmp_place(const struct task *a, const struct task *b)
{
	if (a->slot != b->slot)
		return a->slot < b->slot ? -1 : 1;
	if (a->slot != 0)
		return 0;
	return strcmp(str_or(a->node_id, ""), str_or(b->node_id, ""));
}

bool
task_node_runs_it(const struct task *t)
{
	return t->status.state == TASK_RUNNING ||
	       (t->status.state == TASK_STARTING && t->status.is_unproved);
}

bool
task_is_unreachable(const struct task *t)
{
	return t->status.state == TASK_STARTING &&
	       task_reason_code(t) == REASON_UNREACHABLE;
}
