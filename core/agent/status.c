/* status.c - what the managers are told about a task: its state, its health,
 * and why it has ended. */
#include <stdio.h>

#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"

/* Exit status of a shell, and of our init, for a missing command (POSIX). */
#define EXIT_NOT_FOUND 127

void
status_set(struct agent *a, struct local_task *lt, enum task_state state,
	   const char *message, const char *err)
{
	struct task_status *s = &lt->r.status;

	if (s->state > (int)state)
		return;
	s->state = state;
	s->timestamp = a->now.wall_ns;
	if (message != NULL)
		s->message = message;
	s->err = arena_strdup(&lt->arena, err);
	lt->row_dirty = lt->status_dirty = true;
}

void
status_container(struct local_task *lt)
{
	lt->r.container.container_id = lt->r.container_id;
	lt->row_dirty = true;
}

void
status_health(struct agent *a, struct local_task *lt)
{
	const char *name = health_name(lt->health.state);

	if (str_eq(lt->r.status.health, name))
		return;
	lt->r.status.health = name;
	lt->row_dirty = lt->status_dirty = true;
	event_emit_health(a, lt);
}

void
status_fail(struct agent *a, struct local_task *lt, const char *why)
{
	status_set(a, lt,
		   lt->r.status.state < TASK_STARTING ? TASK_REJECTED
						      : TASK_FAILED,
		   NULL, str_or(why, "the container runner gave no reason"));
}

static void
say_exit(const struct local_task *lt, bool oom, char *out, size_t len)
{
	const char *cause = "";

	if (lt->r.unhealthy && !str_empty(lt->r.complaint)) {
		snprintf(out, len, "task: non-zero exit (%lld): unhealthy: %s",
			 (long long)lt->r.container.exit_code, lt->r.complaint);
		return;
	}
	if (lt->r.unhealthy)
		cause = ": unhealthy container";
	else if (oom)
		cause = ": out of memory";
	else if (lt->r.container.exit_code == EXIT_NOT_FOUND)
		cause = ": command not found";
	snprintf(out, len, "task: non-zero exit (%lld)%s",
		 (long long)lt->r.container.exit_code, cause);
}

void
status_end(struct agent *a, struct local_task *lt)
{
	char why[HEALTH_COMPLAINT_MAX + 80];

	if (lt->r.container.exit_code != 0) {
		say_exit(lt, lt->r.oom_killed, why, sizeof(why));
		status_fail(a, lt, why);
		return;
	}
	status_set(a, lt, TASK_COMPLETE, "finished", "");
}

void
status_last_lines(struct local_task *lt, const struct strings *lines)
{
	if (lt->r.status.state == TASK_FAILED)
		lt->r.status.last_lines = strings_copy(lines, &lt->arena);
}
