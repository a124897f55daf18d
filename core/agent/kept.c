/*
 * kept.c - the files of a container without a service are deleted only if its
 * user asks for that. If the managers no longer know it, because they were
 * restored from a backup or this node has left them, it is stopped and kept: it
 * can be listed, read and removed, but not started.
 *
 * A node's rows do not outlive a restore or its membership. So a copy of the
 * row, the record, is among the container's files.
 */
#include "core/agent/container_impl.h"
#include "core/base/str.h"
#include "core/model/naming.h"

bool
kept_is_due(const struct local_task *lt)
{
	/* The task has had a container ID since it was first ready, so with an
	 * ID it may have files. */
	return standalone_is(lt) && !str_empty(lt->r.container.container_id) &&
	       !lt->task->standalone->auto_remove && !lt->r.unclaimed &&
	       !lt->discarded && lt->task->desired_state <= TASK_RUNNING;
}

bool
kept_is_unknown(const struct agent *a, const struct local_task *lt)
{
	return standalone_is(lt) && (lt->r.kept || !lt->assigned || a->leaving);
}

/* Unlike the store, the record is not encrypted, so it omits the
 * environment. */
void
kept_pack_record(const struct local_task *lt, struct buf *out)
{
	struct local_task copy = { .r = lt->r };
	struct task *t = object_clone(lt->task);

	t->spec.container->env = (struct strings){ 0 };
	copy.task = t;
	local_task_pack(&copy, out);
	object_unref(t);
}

void
kept_rest(struct agent *a, struct local_task *lt)
{
	if (!lt->r.kept)
		out_kept(a, lt);
	lt->r.kept = true;
	lt->r.wanted = lt->r.again = false;
	lt->retry_ms = lt->restart_ms = UINT64_MAX;
	status_set(a, lt, TASK_SHUTDOWN, "shutdown", "");
	life_end(a, lt);
}

void
kept_reclaim(struct agent *a, struct local_task *lt, const struct task *t)
{
	if (!lt->r.kept || lt->r.phase != PHASE_ENDED || a->leaving ||
	    !kept_is_due(lt) || task_state_ended(t->status.state) ||
	    t->standalone == NULL)
		return;
	local_task_set_task(lt, t);
	lt->r.kept = false;
	lt->r.name = task_name(t, &lt->arena);
	lt->r.status.state = TASK_RUNNING;
	standalone_rest(a, lt);
}

/* ---- containers that have a record, but no row -------------------------- */

void
kept_found(struct local_task *lt, const struct bytes *record)
{
	struct local_task read = { .id = lt->id };
	struct err ignored;

	lt->has_record = true;
	if (lt->task != NULL)
		return;
	if (local_task_unpack(&read, record->p, record->len, &ignored) < 0 ||
	    !kept_is_due(&read) || read.task->spec.container == NULL) {
		object_unref(read.task);
		arena_fini(&read.arena);
		return;
	}
	arena_fini(&lt->arena);
	lt->arena = read.arena;
	lt->task = read.task;
	lt->r = read.r;
	lt->r.status.container = &lt->r.container;
	lt->r.ports.count = 0;
	lt->from_record = true;
}

/* The record may be older than what the runner has found. */
void
kept_adopt(struct agent *a, struct local_task *lt, enum runner_phase found)
{
	bool runs = found == RUNNER_PHASE_RUNNING;

	lt->from_record = false;
	lt->r.ordered = true;
	if (lt->r.kept && found == RUNNER_PHASE_FILES)
		return;
	lt->r.kept = false;
	if (runs || found == RUNNER_PHASE_CREATED) {
		lt->r.phase = PHASE_STOPPING;
		lt->r.status.state = TASK_RUNNING;
		if (runs)
			lt->r.started_at = lt->found_started_at;
		life_order_stop(a, lt);
		return;
	}
	if (found == RUNNER_PHASE_EXITED) {
		lt->r.container.exit_code = lt->found_code;
		lt->r.finished_at = lt->found_finished_at;
	} else if (local_task_is_live(lt)) {
		lt->r.container.exit_code = EXIT_LOST;
		lt->r.finished_at = a->now.wall_ns;
	}
	lt->r.container.pid = 0;
	status_set(a, lt, TASK_SHUTDOWN, "shutdown", "");
	life_end(a, lt);
	life_step(a, lt);
}
