/* status.c - the task status that is reported to the managers: its state, its
 * health, and why it ended. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/agent/agent_impl.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/proxy/proxy.h"
#include "core/model/reason/old.h"
#include "core/model/stack/behavior.h"
#include "core/model/status.h"
#include "core/protocol/host_check.h"
#include "core/protocol/stack.h"

#define OOM_REPORT_NS (10 * NS_PER_S)
/* Exit status of a shell, and of our init, for a missing command (POSIX). */
#define EXIT_NOT_FOUND 127

void
status_set(struct agent *a, struct local_task *lt, enum task_state state,
	   const char *message, const char *err)
{
	struct task_status *s = &lt->r.status;

	if (s->state > (int)state)
		return;
	if (state > TASK_RUNNING && s->state <= TASK_RUNNING)
		lt->r.ended_unready = s->state < TASK_RUNNING;
	s->state = state;
	s->timestamp = a->now.wall_ns;
	if (message != NULL)
		s->message = message;
	task_status_explain(s, (struct why){ REASON_OTHER, .text = err },
			    &lt->arena);
	lt->row_dirty = lt->status_dirty = true;
}

void
status_shutdown(struct agent *a, struct local_task *lt, enum reason r)
{
	if (lt->r.status.state > TASK_SHUTDOWN)
		return;
	status_set(a, lt, TASK_SHUTDOWN,
		   r == REASON_RESTARTED ? TASK_RESTARTED : "shutdown", "");
	lt->r.status.reason = reason_name(r);
}

void
status_container(struct local_task *lt)
{
	lt->r.container.container_id = lt->r.container_id;
	lt->row_dirty = true;
}

void
status_hurry_health(struct agent *a, struct local_task *lt)
{
	const struct container_spec *c = lt->task->spec.container;

	if (c != NULL && behavior_has(&lt->task->service_labels,
				      BEHAVIOR_CHECKS_HEALTH_EARLY))
		health_hurry(&lt->health, c->healthcheck, lt->r.image_check,
			     a->now.mono_ms);
	if (view_holds(a->view, str_or(lt->task->service_id, "")))
		health_await(&lt->health, a->now.mono_ms);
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

/* Each new status is a write to the cluster's state, so most kills of a burst
 * are left out. */
void
status_oom(struct agent *a, struct local_task *lt)
{
	if (llabs(a->now.wall_ns - lt->r.status.oom_at) < OOM_REPORT_NS)
		return;
	lt->r.status.oom_at = a->now.wall_ns;
	lt->row_dirty = lt->status_dirty = true;
}

/* Returns whether both name the same repository. */
static bool
is_from(const char *image, const struct image_ref *pulled, struct arena *a)
{
	struct image_ref ref;
	struct err ignored;

	return image_ref_parse(image, a, &ref, &ignored) == 0 &&
	       str_eq(ref.domain, pulled->domain) &&
	       str_eq(ref.path, pulled->path);
}

void
status_pin(struct agent *a, struct local_task *lt)
{
	const struct container_spec *c = lt->task->spec.container;
	const struct runner_image *has = lt->r.image;
	owned(arena_fini) struct arena arena = { 0 };
	struct image_pin pin = { 0 };
	struct image_ref pulled;
	struct err ignored;

	if (has != NULL && !str_empty(lt->task->system)) {
		lt->r.status.image_id = arena_strdup(&lt->arena, has->id);
		lt->r.status.image_built_at =
			has->created > 0 ? has->created : 0;
	}
	if (has == NULL || c == NULL || standalone_is(lt) ||
	    lt->task->pin != NULL || !image_pin_is_wanted(c->image))
		return;
	if (str_empty(has->repo_digest))
		pin = (struct image_pin){
			has->id,
			arch_name(str_or(a->description->platform.architecture,
					 ""))
		};
	else if (image_ref_parse(has->repo_digest, &arena, &pulled, &ignored) ==
			 0 &&
		 is_from(c->image, &pulled, &arena))
		pin.digest = pulled.digest;
	if (!str_empty(pin.digest))
		lt->r.status.pin = image_pin_copy(&pin, &lt->arena);
}

void
status_fail(struct agent *a, struct local_task *lt, const char *why)
{
	status_set(a, lt,
		   lt->r.status.state < TASK_STARTING ? TASK_REJECTED
						      : TASK_FAILED,
		   NULL, str_or(why, "the container runner gave no reason"));
}

void
status_fail_again(struct agent *a, struct local_task *lt)
{
	const char *reason = lt->r.status.reason;

	status_fail(a, lt, lt->r.status.err);
	lt->r.status.reason = str_or(reason, lt->r.status.reason);
}

/* Many programs exit with 0 when they are stopped for being unhealthy. */
static void
describe_exit(const struct local_task *lt, bool oom, char *out, size_t len)
{
	int64_t code = lt->r.container.exit_code;
	const char *cause = "", *complaint = "";
	char head[48] = "task";

	if (lt->r.unhealthy && !str_empty(lt->r.complaint)) {
		cause = old_after(lt->r.complaint, PHRASE_HEALTH_SILENT) ==
					lt->r.complaint + strlen(HEALTH_SILENT)
				? ": unhealthy container: "
				: ": unhealthy: ";
		complaint = lt->r.complaint;
	} else if (lt->r.unhealthy) {
		cause = ": unhealthy container";
	} else if (oom) {
		cause = ": out of memory";
	} else if (code == EXIT_NOT_FOUND) {
		cause = ": command not found";
	}
	if (code != 0)
		snprintf(head, sizeof(head), "task: non-zero exit (%lld)",
			 (long long)code);
	snprintf(out, len, "%s%s%s", head, cause, complaint);
}

void
status_end(struct agent *a, struct local_task *lt)
{
	char why[HEALTH_COMPLAINT_MAX + 80];

	if (lt->is_evicted) {
		status_fail(a, lt,
			    "evicted: files in its writable layer were filling "
			    "a disk that other stacks need");
		return;
	}
	if (lt->r.container.exit_code != 0 || lt->r.unhealthy) {
		describe_exit(lt, lt->r.oom_killed, why, sizeof(why));
		status_fail(a, lt, why);
		return;
	}
	status_set(a, lt, TASK_COMPLETE, "finished", "");
}

void
status_last_lines(struct local_task *lt, const struct strings *lines)
{
	if (lt->r.status.state == TASK_FAILED || !str_empty(lt->task->system))
		lt->r.status.last_lines = strings_copy(lines, &lt->arena);
}

bool
agent_task_runs(const struct agent *a, const char *task_id)
{
	const struct local_task *lt = local_task_find(a, task_id);

	return lt != NULL && lt->r.phase == PHASE_RUNNING &&
	       !life_is_unwanted(a, lt);
}

/* In a terminal, a shell stops its jobs on purpose. */
void
agent_list_programs(const struct agent *a, struct arena *arena,
		    struct host_check_order *o)
{
	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];
		const struct container_spec *c =
			lt->task != NULL ? lt->task->spec.container : NULL;

		if (c != NULL && !c->tty && lt->r.phase == PHASE_RUNNING &&
		    !life_is_unwanted(a, lt) &&
		    !str_empty(lt->task->service_id))
			*array_push(&o->programs,
				    arena) = (struct checked_program){
				task_name(lt->task, arena),
				.pid = lt->r.container.pid,
				.task_id =
					arena_strdup(arena, lt->task->head.id)
			};
	}
}

/* Of several, it returns the last that was changed. */
static struct agent_proxy
find_proxy(const struct agent *a, const char *feature)
{
	const struct local_task *found = NULL;

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		if (lt->task != NULL && str_eq(lt->task->system, feature) &&
		    lt->r.phase == PHASE_RUNNING && !life_is_unwanted(a, lt) &&
		    (found == NULL ||
		     lt->task->spec_version > found->task->spec_version))
			found = lt;
	}
	if (found == NULL)
		return (struct agent_proxy){ 0 };
	return (struct agent_proxy){ found->id, found->r.container.pid,
				     found->r.status.proxy != NULL &&
					     found->r.status.proxy->serves };
}

struct agent_proxy
agent_proxy_former(const struct agent *a)
{
	return find_proxy(a, PROXY_FORMER);
}

struct agent_proxy
agent_proxy(const struct agent *a)
{
	const struct agent_proxy next = find_proxy(a, PROXY_NEXT);

	return next.serves ? next : find_proxy(a, PROXY_FEATURE);
}

struct agent_proxy
agent_proxy_next(const struct agent *a)
{
	const struct agent_proxy next = find_proxy(a, PROXY_NEXT);

	if (next.serves)
		return (struct agent_proxy){ 0 };
	return next;
}

void
agent_proxy_status(struct agent *a, const char *task_id,
		   const struct proxy_status *s, struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);
	struct proxy_status **own;

	out_begin(a, now);
	if (lt == NULL || lt->r.phase != PHASE_RUNNING)
		return;
	own = &lt->r.status.proxy;
	if (*own != NULL && model_equal(&proxy_status_type, *own, s))
		return;
	lt->row_dirty |= *own == NULL || (*own)->serves != s->serves;
	lt->status_dirty = true;
	arena_fini(&lt->proxy_arena);
	*own = arena_alloc(&lt->proxy_arena, sizeof(*s));
	model_copy(&proxy_status_type, s, &lt->proxy_arena, *own);
	life_step(a, lt);
}
