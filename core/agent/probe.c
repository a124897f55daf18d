/*
 * probe.c - orders a task's health checks when they are due, and takes results.
 */
#include <stdio.h>

#include "core/agent/agent_impl.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/origin.h"

void
probe_order(struct agent *a, struct local_task *lt)
{
	struct runner_order *o;

	if (lt->r.phase != PHASE_RUNNING || lt->drain_ms != UINT64_MAX ||
	    !health_due(&lt->health, a->now.mono_ms, a->last_probe + 1))
		return;
	o = out_order(a, lt, RUNNER_PROBE, NULL);
	o->probe_id = ++a->last_probe;
	o->timeout_ns = lt->health.check.timeout_ns;
	check(health_argv(&lt->health.check, &a->out_arena, &o->argv));
}

/* For docker inspect. Call it before health_result(). */
static void
keep_output(const struct agent *a, struct local_task *lt,
	    const struct runner_report *r)
{
	uint64_t took_ms = a->now.mono_ms - lt->health.probe_ms;
	struct health_entry entry = {
		.started_at = a->now.wall_ns - (int64_t)took_ms * NS_PER_MS,
		.finished_at = a->now.wall_ns,
		.exit_code = r->exit_code,
		.output = r->err,
	};
	struct buf text = { 0 };
	char limit[TIME_TEXT_MAX];

	if (r->timed_out) {
		duration_format(lt->health.check.timeout_ns, limit);
		buf_printf(&text, "Health check exceeded timeout (%s)%s%s",
			   limit, str_empty(r->err) ? "" : ": ",
			   str_or(r->err, ""));
		entry.exit_code = -1;
		entry.output = buf_cstr(&text);
	}
	health_log_add(&lt->health_log, &entry);
	buf_fini(&text);
}

/* Compose stops no container for its health, so its files often allow a program
 * too little time to start. */
static bool
may_start_slowly(const struct local_task *lt)
{
	return lt->r.status.state < TASK_RUNNING &&
	       behavior_has(&lt->task->service_labels,
			    BEHAVIOR_AWAITS_FIRST_HEALTH);
}

static void
unhealthy(struct agent *a, struct local_task *lt)
{
	char complaint[HEALTH_COMPLAINT_MAX];
	char why[HEALTH_COMPLAINT_MAX + 20];

	if (lt->r.status.state == TASK_RUNNING &&
	    origin_survives_bad_health(lt->task))
		return;
	health_log_complaint(&lt->health_log, complaint);
	if (!may_start_slowly(lt)) {
		lt->r.complaint = arena_strdup(&lt->arena, complaint);
		lt->r.unhealthy = true;
		life_order_stop(a, lt);
	} else if (str_empty(lt->r.status.err)) {
		snprintf(why, sizeof(why), "not healthy yet%s%s",
			 complaint[0] != '\0' ? ": " : "", complaint);
		status_set(a, lt, TASK_STARTING, "starting", why);
	}
}

void
probe_report(struct agent *a, struct local_task *lt,
	     const struct runner_report *r)
{
	if (lt->r.phase != PHASE_RUNNING || life_is_unwanted(a, lt) ||
	    lt->health.probe_id == 0 || r->probe_id != lt->health.probe_id)
		return;
	if (r->frozen) {
		health_hold(&lt->health);
		health_resume(&lt->health, a->now.mono_ms);
		return;
	}
	keep_output(a, lt, r);
	health_result(&lt->health, a->now.mono_ms,
		      !r->timed_out && r->exit_code == 0);
	status_health(a, lt);
	if (lt->health.state == HEALTH_HEALTHY &&
	    lt->r.status.state < TASK_RUNNING)
		status_set(a, lt, TASK_RUNNING, "started", "");
	if (lt->health.state == HEALTH_UNHEALTHY && !standalone_is(lt))
		unhealthy(a, lt);
}
