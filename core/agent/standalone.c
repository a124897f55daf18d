/*
 * standalone.c - containers without a service, as created by "docker run". The
 * managers know them as tasks that run until they are removed. Meanwhile this
 * node starts and stops them, according to client requests and restart
 * policies.
 */
#include "core/agent/agent_impl.h"
#include "core/base/signal_name.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/stack/origin.h"

#define DOUBLINGS_MAX 16     /* the delay has reached its limit by then */
#define EXIT_NOT_STARTED 127 /* the exit code that a shell uses */
/* From a container of "swarm run" being ready to its start. The client may
 * have to wait for a new leader in between. */
#define START_WAIT_MS UINT64_C(60000)
#define NEVER_NS (INT64_C(86400) * 365 * 100 * NS_PER_S)

bool
standalone_is(const struct local_task *lt)
{
	return lt->task != NULL && lt->task->standalone != NULL;
}

bool
standalone_wanted(const struct local_task *lt)
{
	return !standalone_is(lt) || lt->r.wanted;
}

/* ---- after its end ------------------------------------------------------ */

static bool
policy_restarts(const struct local_task *lt)
{
	const struct standalone *s = lt->task->standalone;

	if (!lt->r.wanted)
		return false;
	switch ((enum rerun)s->rerun) {
	case RERUN_NO:
		return false;
	case RERUN_ON_FAILURE:
		return lt->r.container.exit_code != 0 &&
		       (s->reruns_max == 0 || lt->r.restarts < s->reruns_max);
	case RERUN_ALWAYS:
	case RERUN_UNLESS_STOPPED:
		return true;
	}
	return false;
}

static uint64_t
delay_ms(const struct local_task *lt)
{
	const int64_t ran_ns = lt->r.finished_at - lt->r.started_at;
	int64_t ns = 0;

	for (uint64_t i = 0; i < min_u64(lt->r.restarts, DOUBLINGS_MAX); i++)
		ns = origin_restart_delay_ns(ns, ran_ns);
	return (uint64_t)(ns / NS_PER_MS);
}

void
standalone_rest(struct agent *a, struct local_task *lt)
{
	lt->r.again = false;
	lt->r.phase = PHASE_WAITING;
	lt->r.status.timestamp = a->now.wall_ns;
	lt->r.status.message =
		arena_printf(&lt->arena, "exited (%lld)",
			     (long long)lt->r.container.exit_code);
	lt->row_dirty = lt->status_dirty = true;
}

bool
standalone_rests(struct agent *a, struct local_task *lt)
{
	if (a->leaving || !lt->assigned || str_empty(lt->r.container_id) ||
	    lt->task->desired_state != TASK_RUNNING)
		return false;
	if (!str_empty(lt->r.status.err))
		lt->r.container.exit_code = EXIT_NOT_STARTED;
	lt->restart_ms = UINT64_MAX;
	if (lt->r.again) {
		lt->r.wanted = true;
		lt->restart_ms = a->now.mono_ms;
	} else if (policy_restarts(lt)) {
		lt->r.restarts++;
		lt->restart_ms = a->now.mono_ms + delay_ms(lt);
	} else {
		lt->r.wanted = false;
		if (lt->task->standalone->auto_remove)
			return false; /* the managers remove ended tasks */
	}
	standalone_rest(a, lt);
	return true;
}

/* A container that was never complete is a failed task, which the managers
 * remove. */
bool
standalone_fails(struct agent *a, struct local_task *lt, const char *why)
{
	if (!standalone_is(lt) || lt->r.status.state < TASK_READY ||
	    lt->task->standalone->auto_remove)
		return false;
	task_status_explain(&lt->r.status,
			    (struct why){ REASON_OTHER, .text = why },
			    &lt->arena);
	lt->r.wanted = lt->r.again = false;
	lt->r.unclaimed = lt->task->standalone->for_run &&
			  lt->r.started_at == 0 && lt->r.finished_at == 0;
	lt->r.container.exit_code = EXIT_NOT_STARTED;
	if (local_task_is_live(lt)) {
		/* It rests when the runner reports its end. */
		out_stop(a, lt, NULL, -1);
		return true;
	}
	lt->restart_ms = UINT64_MAX;
	standalone_rest(a, lt);
	return true;
}

void
standalone_adopt(struct agent *a, struct local_task *lt)
{
	if (!standalone_is(lt) || lt->r.phase != PHASE_WAITING ||
	    (!lt->r.wanted && lt->task->standalone->rerun != RERUN_ALWAYS))
		return;
	lt->r.wanted = true;
	lt->restart_ms = a->now.mono_ms;
}

void
standalone_await_start(struct agent *a, struct local_task *lt)
{
	bool waits =
		lt->r.unclaimed && !lt->r.wanted && !lt->abandoned &&
		(lt->r.phase == PHASE_READY || lt->r.phase == PHASE_WAITING);

	if (waits && lt->abandon_ms <= a->now.mono_ms)
		lt->abandoned = true;
	if (!waits || lt->abandoned)
		lt->abandon_ms = UINT64_MAX;
	else if (lt->abandon_ms == UINT64_MAX)
		lt->abandon_ms = a->now.mono_ms + START_WAIT_MS;
}

/* ---- wishes ------------------------------------------------------------- */

static bool
runs_or_begins(const struct local_task *lt)
{
	return lt->r.phase == PHASE_STARTING || lt->r.phase == PHASE_RUNNING;
}

static void
start(struct agent *a, struct local_task *lt)
{
	lt->r.wanted = true;
	lt->r.restarts = 0;
	if (!task_state_ended(lt->r.status.state))
		task_status_explain(&lt->r.status, (struct why){ .text = "" },
				    &lt->arena);
	lt->restart_ms = a->now.mono_ms;
	lt->row_dirty = true;
	if (local_task_is_live(lt) && lt->r.ports.count > 0)
		out_ports(a); /* it has them from now on */
	life_step(a, lt);
}

bool
agent_look(const struct agent *a, const char *task_id,
	   struct container_look *ret)
{
	const struct local_task *lt = local_task_find(a, task_id);

	if (lt == NULL || lt->task == NULL)
		return false;
	*ret = (struct container_look){
		.standalone = standalone_is(lt),
		.unknown = kept_is_unknown(a, lt),
		.runs = runs_or_begins(lt) || lt->r.phase == PHASE_STOPPING ||
			(standalone_is(lt) && lt->restart_ms != UINT64_MAX),
		.started_at = lt->r.started_at,
		.finished_at = lt->r.finished_at,
		.exit_code = lt->r.container.exit_code,
		.err = str_or(lt->r.status.err, ""),
		.is_up = lt->r.phase == PHASE_RUNNING,
		.frozen = lt->r.phase == PHASE_RUNNING && lt->r.frozen,
		.freezes = lt->freezes,
		.freeze_err = lt->freeze_err,
	};
	return true;
}

/* The runner sends SIGKILL after the grace time, which must not happen here. */
void
agent_signal(struct agent *a, const char *task_id, const char *signal,
	     struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);
	int number = signal_number(signal);

	out_begin(a, now);
	if (lt == NULL || !runs_or_begins(lt))
		return;
	if (number == signal_number("KILL") || number == signal_number("TERM"))
		lt->r.wanted = lt->r.again = false;
	lt->row_dirty = true;
	out_stop(a, lt, signal, NEVER_NS);
}

void
agent_command(struct agent *a, const char *task_id, enum agent_command command,
	      const char *signal, int64_t grace_ns, struct now now)
{
	struct local_task *lt = local_task_find(a, task_id);
	bool runs;

	out_begin(a, now);
	if (lt == NULL || lt->task == NULL)
		return;
	runs = runs_or_begins(lt);
	if (standalone_is(lt) && !runs && command != AGENT_STOP) {
		start(a, lt);
		return;
	}
	if (command == AGENT_START)
		return;
	lt->r.again = standalone_is(lt) && command == AGENT_RESTART;
	lt->r.wanted &= lt->r.again;
	lt->restart_ms = UINT64_MAX;
	lt->row_dirty = true;
	lt->stop_asked = runs;
	lt->restart_asked =
		runs && !standalone_is(lt) && command == AGENT_RESTART;
	if (runs)
		out_stop(a, lt, signal, grace_ns);
	out_flush(a, lt);
}
