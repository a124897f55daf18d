/* status.c - see status.h. */
#include "core/model/status.h"

#include <string.h>

#include "core/base/str.h"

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

bool
update_failure_read(const char *message, struct arena *a,
		    struct update_failure *ret)
{
	static const char before[] = "termination of task ";
	const char *id = strstr(message, before);
	size_t len;

	if (id == NULL)
		return false;
	id += strlen(before);
	len = strcspn(id, ":");
	ret->task_id = arena_strndup(a, id, len);
	ret->reason = task_reason(id + len + strspn(id + len, ": "));
	return true;
}

const char *
task_reason(const char *err)
{
	static const char lead[] = "task: ";

	return str_starts(err, lead) ? err + strlen(lead) : err;
}

bool
text_waits_for_service(const char *err)
{
	return str_starts(str_or(err, ""), "waiting for service ") &&
	       !str_ends(err, "does not exist") &&
	       !str_ends(err, DEPENDENCY_STOPPED);
}

bool
task_waits_for_service(const struct task *t)
{
	return text_waits_for_service(t->status.err);
}

static bool
text_waits_for_data(const char *why)
{
	return str_starts(why, TASK_AWAITS_COPY) ||
	       str_ends(why, TASK_AWAITS_INQUIRY) ||
	       (str_starts(why, "waiting for volume ") &&
		str_ends(why, " to move"));
}

bool
task_waits_for_data(const struct task *t)
{
	return text_waits_for_data(str_or(t->status.err, ""));
}

const char *
update_wait(const struct service *s)
{
	const char *text;

	if (state_of(s) == 0 || str_empty(s->update_status->message))
		return NULL;
	text = s->update_status->message;
	if (state_of(s) == UPDATE_UPDATING)
		return str_ends(text, " in progress") ? NULL : text;
	text = strstr(text, ROLLBACK_WAITS);
	return text != NULL && state_of(s) == UPDATE_ROLLBACK_STARTED
		       ? text + strlen(ROLLBACK_WAITS)
		       : NULL;
}

bool
update_is_stranded(const struct service *s)
{
	const char *why = update_wait(s);

	return why != NULL && s->stopped_at == 0 &&
	       !text_waits_for_service(why) && !text_waits_for_data(why);
}

bool
task_is_pulling(const struct task *t)
{
	return str_starts(str_or(t->status.err, ""), TASK_PULLS);
}

bool
task_outlasts_absence(const struct task *t)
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
	       str_starts(str_or(t->status.err, ""), TASK_UNREACHABLE);
}
