/* local_task.c - the tasks of this node, and how they are stored. */
#include <errno.h>
#include <string.h>

#include "core/agent/agent_impl.h"
#include "core/base/check.h"
#include "core/base/id.h"
#include "core/base/ip.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct container_status
LOCAL_TYPE(local_container, "LocalContainer",
	STRING(container_id, "ContainerID", 1, OMIT),
	I64(pid, "PID", 2, OMIT),
	I64(exit_code, "ExitCode", 3, OMIT));
#undef THIS

#define THIS struct local_task_row
LOCAL_TYPE(local_task_row, "LocalTaskRow",
	BYTES(task, "Task", 1, OMIT),
	U64(phase, "Phase", 2, OMIT),
	STRING(container_id, "ContainerID", 3, OMIT),
	STRING(name, "Name", 4, OMIT),
	STRING(address, "Address", 5, OMIT),
	LIST(ports, "Ports", 6, OMIT, port_config),
	I64(started_at, "StartedAt", 7, OMIT),
	I64(finished_at, "FinishedAt", 8, OMIT),
	BOOL(oom_killed, "OOMKilled", 9, OMIT),
	BOOL(unhealthy, "Unhealthy", 10, OMIT),
	BOOL(ordered, "Ordered", 11, OMIT),
	STRUCT(status, "Status", 12, OMIT, task_status),
	ROW(container, "Container", 13, FIELD_STRUCT, OMIT, 1,
	    &local_container_type, NULL),
	PTR(image_check, "ImageCheck", 14, OMIT, healthcheck),
	PTR(image, "Image", 15, OMIT, runner_image),
	U64(restarts, "Restarts", 16, OMIT),
	TIME(restarts_since, "RestartsSince", 17, OMIT),
	STRING(complaint, "Complaint", 18, OMIT),
	BOOL(wanted, "Wanted", 19, OMIT),
	BOOL(again, "Again", 20, OMIT),
	BOOL(frozen, "Frozen", 21, OMIT),
	BOOL(kept, "Kept", 22, OMIT),
	BOOL(unclaimed, "Unclaimed", 23, OMIT),
	BOOL(ended_unready, "EndedUnready", 24, OMIT));
#undef THIS
/* clang-format on */

static size_t
place_in(const struct agent *a, const char *task_id)
{
	return sorted_place(a->count, i, strcmp(a->tasks[i]->id, task_id) < 0);
}

struct local_task *
local_task_find(const struct agent *a, const char *task_id)
{
	size_t at = place_in(a, task_id);

	return at < a->count && str_eq(a->tasks[at]->id, task_id) ? a->tasks[at]
								  : NULL;
}

struct local_task *
local_task_add(struct agent *a, const char *task_id)
{
	size_t at = place_in(a, task_id);
	struct local_task *lt = mem_new(sizeof(*lt));

	check(a->count < LOCAL_TASKS_MAX &&
	      local_task_find(a, task_id) == NULL);
	arena_init(&lt->arena);
	lt->id = mem_strdup(task_id);
	lt->r.phase = PHASE_NEW;
	/* Docker's clients expect ContainerStatus in every task. */
	lt->r.status.container = &lt->r.container;
	lt->retry_ms = UINT64_MAX;
	lt->restart_ms = UINT64_MAX;
	lt->abandon_ms = UINT64_MAX;
	lt->drain_ms = UINT64_MAX;
	lt->plug_failed_ms = UINT64_MAX;
	lt->health.next_ms = UINT64_MAX;
	a->tasks = mem_grow(a->tasks, a->count, &a->cap,
			    sizeof(struct local_task *));
	memmove(&a->tasks[at + 1], &a->tasks[at],
		(a->count - at) * sizeof(struct local_task *));
	a->tasks[at] = lt;
	a->count++;
	return lt;
}

void
local_task_free(struct local_task *lt)
{
	mem_free(lt->pull_error);
	object_unref(lt->task);
	health_log_clear(&lt->health_log);
	arena_fini(&lt->arena);
	arena_fini(&lt->proxy_arena);
	mem_free(lt->id);
	mem_free(lt);
}

void
local_task_drop(struct agent *a, struct local_task *lt)
{
	size_t at = place_in(a, lt->id);

	check(at < a->count && a->tasks[at] == lt);
	memmove(&a->tasks[at], &a->tasks[at + 1],
		(a->count - at - 1) * sizeof(struct local_task *));
	a->count--;
	local_task_free(lt);
}

void
local_task_set_task(struct local_task *lt, const struct task *t)
{
	const struct task *old = lt->task;

	lt->task = object_ref(t);
	object_unref(old);
}

bool
local_task_is_live(const struct local_task *lt)
{
	return lt->r.phase >= PHASE_PREPARING && lt->r.phase <= PHASE_STOPPING;
}

/* Each container leaves its prepared and reported data in the arena, which
 * would grow with every restart. */
void
local_task_tidy(struct local_task *lt)
{
	struct arena old = lt->arena;
	struct local_task_row was = lt->r;

	check(!local_task_is_live(lt) && lt->health.state == HEALTH_NONE);
	arena_init(&lt->arena);
	model_copy(&local_task_row_type, &was, &lt->arena, &lt->r);
	lt->r.status.container = &lt->r.container;
	lt->plug_error = lt->freeze_err = NULL;
	arena_fini(&old);
}

void
local_task_pack(const struct local_task *lt, struct buf *out)
{
	struct local_task_row r = lt->r;
	owned(buf_fini) struct buf task = { 0 };

	check(lt->task != NULL);
	object_pack(lt->task, &task);
	r.task = (struct bytes){ (const uint8_t *)task.p, task.len };
	model_pack(&local_task_row_type, &r, out);
}

/* Rejects values that the agent never writes. */
static int
check_row(const struct local_task_row *r, struct err *e)
{
	struct ip_net n;

	if (r->phase < PHASE_NEW || r->phase > PHASE_WAITING)
		return err_set(e, -EINVAL, "unknown phase");
	if (r->task.len == 0)
		return err_set(e, -EINVAL, "the row has no task");
	if (!str_empty(r->address) &&
	    (!ip_net_parse(r->address, &n) || !ip_is_v4(&n.ip)))
		return err_set(e, -EINVAL, "the address is not IPv4");
	if (!str_empty(r->container_id) &&
	    strlen(r->container_id) != CONTAINER_ID_LEN)
		return err_set(e, -EINVAL, "the container's id is malformed");
	return 0;
}

int
local_task_unpack(struct local_task *lt, const void *row, size_t len,
		  struct err *e)
{
	void *task;
	int r = model_unpack(&local_task_row_type, row, len, &lt->arena, &lt->r,
			     e);

	if (r < 0)
		return r;
	r = check_row(&lt->r, e);
	if (r < 0)
		return r;
	r = object_unpack(OBJECT_TASK, lt->r.task.p, lt->r.task.len, &task, e);
	if (r < 0)
		return r;
	lt->task = task;
	lt->r.task = (struct bytes){ 0 };
	if (!str_eq(lt->task->head.id, lt->id))
		return err_set(e, -EINVAL, "the row is of task %s",
			       lt->task->head.id);
	return 0;
}
