/*
 * listen.c - finds out when a task's program begins to listen on a TCP port.
 * Many programs migrate their data before that, so the leader does not take
 * the errors until then for a broken release (core/manager/update/policy.h).
 */
#include "core/agent/agent_impl.h"
#include "core/base/rhythm.h"
#include "core/base/str.h"
#include "core/model/stack/behavior.h"

/* A worker never listens, so the pauses grow with the container's age. */
#define PAUSE_MIN_MS 250
#define AGE_PART 4

static bool
is_open_question(const struct local_task *lt)
{
	return lt->r.phase == PHASE_RUNNING && lt->task != NULL &&
	       lt->r.status.listened_at == 0 &&
	       lt->health.state != HEALTH_HEALTHY &&
	       !str_empty(lt->task->service_id) &&
	       lt->task->job_iteration == NULL &&
	       behavior_has(&lt->task->service_labels,
			    BEHAVIOR_VERIFIES_ROUTES);
}

uint64_t
listen_deadline(const struct local_task *lt)
{
	return is_open_question(lt)
		       ? max_u64(lt->listen_ms,
				 lt->health.started_ms + PAUSE_MIN_MS)
		       : UINT64_MAX;
}

/* The pause doubles from time to time, and ends on one of its multiples. Tasks
 * of a similar age then share a wake-up, which costs more than their checks. */
static uint64_t
next_check_ms(uint64_t age_ms, uint64_t now_ms)
{
	uint64_t pause_ms = PAUSE_MIN_MS;

	while (pause_ms < age_ms / AGE_PART)
		pause_ms *= 2;
	return rhythm_next_ms(0, pause_ms, now_ms);
}

void
listen_tick(struct agent *a, struct local_task *lt)
{
	const uint64_t now_ms = a->now.mono_ms;

	if (listen_deadline(lt) > now_ms)
		return;
	lt->listen_ms = next_check_ms(now_ms - lt->health.started_ms, now_ms);
	(void)out_order(a, lt, RUNNER_LISTEN, NULL);
}

void
listen_report(const struct agent *a, struct local_task *lt)
{
	if (!is_open_question(lt))
		return;
	lt->r.status.listened_at = a->now.wall_ns;
	lt->row_dirty = lt->status_dirty = true;
}
