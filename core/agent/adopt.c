/*
 * adopt.c - after a restart of the daemon, continues the life of each task from
 * what the runner has found of its container.
 */
#include "core/agent/agent_impl.h"
#include "core/model/naming.h"

/* A container without a service stays, as after any other end. */
static bool
rests_when_lost(struct agent *a, struct local_task *lt)
{
	return standalone_is(lt) && local_task_is_live(lt) &&
	       life_waits_alone(a, lt);
}

void
adopt_lost(struct agent *a, struct local_task *lt)
{
	if (local_task_is_live(lt)) {
		lt->r.container.exit_code = EXIT_LOST;
		lt->r.finished_at = a->now.wall_ns;
	}
	if (rests_when_lost(a, lt))
		return;
	if (life_is_unwanted(a, lt)) {
		status_set(a, lt, TASK_SHUTDOWN, "shutdown", "");
	} else if (!task_state_ended(lt->r.status.state)) {
		status_set(a, lt, TASK_FAILED, NULL,
			   "container lost: was the host restarted?");
		lt->r.status.reason = reason_name(REASON_INTERRUPTED);
	}
	life_end(a, lt);
}

static void
adopt_missing(struct agent *a, struct local_task *lt)
{
	if (lt->r.phase >= PHASE_PREPARING && lt->r.phase <= PHASE_READY)
		life_enter(a, lt, PHASE_NEW);
	else if (local_task_is_live(lt))
		adopt_lost(a, lt);
	else if (lt->r.phase == PHASE_REMOVING)
		life_order_remove(a, lt);
}

static void
adopt_created(struct agent *a, struct local_task *lt)
{
	if (lt->r.phase <= PHASE_RUNNING)
		life_plug(a, lt, lt->found_pid, lt->found_born);
	else if (lt->r.phase == PHASE_STOPPING)
		life_order_stop(a, lt);
	else if (lt->r.phase == PHASE_REMOVING)
		life_order_remove(a, lt); /* the order may have been lost */
}

static void
adopt_running(struct agent *a, struct local_task *lt)
{
	bool unhealthy = lt->r.unhealthy;

	if (!local_task_is_live(lt)) {
		life_order_remove(a, lt);
		return;
	}
	(void)plug_in(a, lt, lt->found_pid,
		      /* Ignore a failure: the container runs already. */
		      lt->found_born);
	if (lt->r.phase == PHASE_STOPPING) {
		life_order_stop(a, lt); /* the order may have been lost */
		return;
	}
	status_set(a, lt, TASK_STARTING, "starting", "");
	life_runs(a, lt, lt->found_pid, lt->found_started_at);
	if (unhealthy)
		life_order_stop(a, lt);
}

static void
adopt_exited(struct agent *a, struct local_task *lt)
{
	struct runner_report r = {
		.event = RUNNER_EXITED,
		.exit_code = lt->found_code,
		.started_at = lt->found_started_at,
		.finished_at = lt->found_finished_at,
		.oom_killed = lt->found_oom,
		.last_lines = lt->found_lines,
	};

	if (lt->r.phase == PHASE_REMOVING)
		life_order_remove(a, lt);
	else
		life_exited(a, lt, &r);
}

/* The supervisor died, and the container's state was lost with it. Remove what
 * is left. */
static void
adopt_gone(struct agent *a, struct local_task *lt)
{
	if (lt->r.phase >= PHASE_STARTING && local_task_is_live(lt) &&
	    !rests_when_lost(a, lt)) {
		if (lt->r.phase == PHASE_STOPPING && !lt->r.unhealthy)
			status_set(a, lt, TASK_SHUTDOWN, "shutdown", "");
		else
			status_set(a, lt, TASK_FAILED, NULL, "supervisor lost");
		life_end(a, lt);
	}
	life_order_remove(a, lt);
}

void
adopt_task(struct agent *a, struct local_task *lt)
{
	enum runner_phase what = lt->found;

	lt->found = 0;
	if (lt->task == NULL && lt->has_record)
		out_kept(a, lt);
	if (lt->task == NULL) {
		life_order_remove(a, lt);
		return;
	}
	if (lt->from_record) {
		kept_adopt(a, lt, what);
		return;
	}
	/* The managers may not have received the last status. */
	lt->status_dirty = lt->assigned;
	/* A container that release 0.2.0 started has no record. */
	lt->row_dirty |= kept_is_due(lt) && !lt->has_record;
	if (what != 0)
		lt->r.ordered = true;
	if (what == 0) {
		adopt_missing(a, lt);
		standalone_adopt(a, lt);
		life_step(a, lt);
		return;
	}
	switch (what) {
	case RUNNER_PHASE_CREATED:
		adopt_created(a, lt);
		break;
	case RUNNER_PHASE_RUNNING:
		adopt_running(a, lt);
		break;
	case RUNNER_PHASE_EXITED:
		adopt_exited(a, lt);
		break;
	case RUNNER_PHASE_GONE:
		adopt_gone(a, lt);
		break;
	case RUNNER_PHASE_FILES:
		adopt_missing(a, lt);
		break;
	}
	standalone_adopt(a, lt);
	life_step(a, lt);
}
