/* runs.c - see runs.h. */
#include "core/manager/runs/runs.h"

#include <stdlib.h>

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/job.h"
#include "core/model/naming.h"
#include "core/model/status.h"

#define ZONE_AGAIN_MS 60000 /* after the host has not had it */
#define CLOCK_SLACK_MS 50
#define COUNTED_MAX 10000 /* due times that were missed */

/* One step of one job. */
struct turn {
	struct work *k;
	struct schedule schedule;
	const struct zone *zone;
	int64_t now_ns, now_s;
};

/* Both are valid until the next edit. */
static const struct runs *
runs_of(const struct turn *t)
{
	return plan_service(t->k->p, t->k->s)->job->runs;
}

static struct service *
edit(const struct turn *t)
{
	return plan_service_edit(t->k->p, t->k->s);
}

/* ---- clocks -------------------------------------------------------------- */

bool
runs_clock_was_set(const struct controllers *m, struct now now)
{
	return m->wall_lead_ms.set &&
	       llabs(now_lead_ms(now) - m->wall_lead_ms.v) > CLOCK_SLACK_MS;
}

void
runs_mark(struct controllers *m)
{
	m->wall_lead_ms.set = false;
	state_each (struct service, s, m->state, OBJECT_SERVICE)
		if (schedule_of(&s->spec, NULL))
			controllers_mark(m, s->head.id);
}

static void
wake_in(const struct turn *t, int64_t ns)
{
	struct work *k = t->k;

	watched_wake_at(k->w,
			k->p->now.mono_ms + (uint64_t)(ns / NS_PER_MS) + 1);
	if (!k->m->wall_lead_ms.set)
		k->m->wall_lead_ms =
			(struct opt_i64){ true, now_lead_ms(k->p->now) };
}

/* ---- the zone ------------------------------------------------------------ */

struct zone_answer
runs_zone(const struct controllers *m, const struct service *s,
	  const char *name, uint64_t now_ms)
{
	const struct runs *r =
		s != NULL && s->job != NULL ? s->job->runs : NULL;
	struct zone_answer ret = { .is_fresh = true };

	if (str_eq(name, ZONE_UTC))
		return ret;
	if (m != NULL)
		ret = zones_get(&m->zones, name, now_ms);
	if (ret.zone != NULL || r == NULL || r->zone == NULL ||
	    !str_eq(r->zone->name, name))
		return ret;
	return (struct zone_answer){ r->zone, NULL, ret.is_fresh };
}

/* Stores the zone for leaders that have no time zone database. Returns false if
 * the zone is unknown. */
static bool
find_zone(struct turn *t)
{
	struct work *k = t->k;
	struct zone_answer found =
		runs_zone(k->m, k->s, t->schedule.zone, k->p->now.mono_ms);
	const struct zone *stored = runs_of(t)->zone;
	struct service *s;

	t->zone = found.zone;
	if (!found.is_fresh)
		zones_want(&k->m->zones, t->schedule.zone);
	if (t->zone == NULL && found.why != NULL)
		watched_wake_at(k->w, k->p->now.mono_ms + ZONE_AGAIN_MS);
	if (t->zone == NULL)
		return str_eq(t->schedule.zone, ZONE_UTC);
	if (stored != NULL && model_equal(&zone_type, stored, t->zone))
		return true;
	s = edit(t);
	s->job->runs->zone = arena_alloc(object_arena(s), sizeof(struct zone));
	model_copy(&zone_type, t->zone, object_arena(s), s->job->runs->zone);
	return true;
}

/* ---- due times ----------------------------------------------------------- */

/* A schedule that is new, changed or resumed begins now. So does one whose
 * clock was wrong when it began. */
static void
follow_plan(const struct turn *t)
{
	const struct schedule *is = &t->schedule;
	const char *plan = is->paused ? ""
				      : arena_printf(&t->k->p->arena, "%s %s",
						     is->zone, is->text);
	struct service *s;

	if (str_eq(plan, runs_of(t)->plan) &&
	    (is->paused || history_taken_until(runs_of(t), t->now_s) != 0))
		return;
	s = edit(t);
	s->job->runs->plan = arena_strdup(object_arena(s), plan);
	history_take(s, t->now_s, t->now_s);
	if (is->paused && s->job->runs->queued_s != 0) {
		history_pass(s, RUN_SKIPPED, s->job->runs->queued_s, 1);
		s->job->runs->queued_s = 0;
	}
}

static void
note_missed(const struct turn *t, int64_t first_s, int64_t until_s)
{
	uint64_t times = 0;

	for (int64_t at_s = first_s; at_s <= until_s && times < COUNTED_MAX;
	     at_s = cron_next(&t->schedule.cron, t->zone, at_s))
		times++;
	if (times > 0)
		history_pass(edit(t), RUN_MISSED, first_s, times);
}

/* The latest due time replaces a queued due time. */
static void
arrive(const struct turn *t, int64_t due_s)
{
	struct service *s = edit(t);
	struct runs *r = s->job->runs;

	if (r->queued_s != 0)
		history_pass(s, RUN_SKIPPED, r->queued_s, 1);
	r->queued_s = 0;
	if (runs_current(r) == NULL || t->schedule.overlap == OVERLAP_REPLACE)
		history_start(s, due_s, t->now_ns);
	else if (t->schedule.overlap == OVERLAP_QUEUE)
		r->queued_s = due_s;
	else
		history_pass(s, RUN_SKIPPED, due_s, 1);
}

static void
take_due(const struct turn *t)
{
	const struct cron *c = &t->schedule.cron;
	int64_t taken_s = history_taken_until(runs_of(t), t->now_s);
	int64_t first_s = cron_next(c, t->zone, taken_s), last_s;
	bool is_late;

	if (first_s > t->now_s) {
		if (first_s != CRON_NEVER)
			wake_in(t, first_s * NS_PER_S - t->now_ns);
		return;
	}
	last_s = cron_last(c, t->zone, first_s, t->now_s);
	is_late = t->now_ns - last_s * NS_PER_S > t->schedule.late_ns;
	history_take(edit(t), last_s == first_s && !is_late ? taken_s : last_s,
		     last_s);
	note_missed(t, first_s, is_late ? last_s : last_s - 1);
	if (!is_late)
		arrive(t, last_s);
}

/* ---- the current run ----------------------------------------------------- */

static const char *
timeout_text(const struct turn *t)
{
	const struct task *held = job_trouble(t->k->m->state, t->k->s);
	char limit[TIME_TEXT_MAX];

	duration_format(t->schedule.timeout_ns, limit);
	return arena_printf(&t->k->p->arena, "it did not finish within %s%s%s",
			    limit, held != NULL ? ": " : "",
			    held != NULL ? task_reason(held->status.err) : "");
}

static void
check_time_limit(const struct turn *t)
{
	const struct run *run = runs_current(runs_of(t));
	const int64_t limit_ns = t->schedule.timeout_ns;
	int64_t ran_ns;

	if (run == NULL || limit_ns == 0)
		return;
	ran_ns = t->now_ns > run->started_at ? t->now_ns - run->started_at : 0;
	if (ran_ns < limit_ns) {
		wake_in(t, limit_ns - ran_ns);
		return;
	}
	if (job_is_complete(t->k->m->state, t->k->s))
		return; /* it is about to end */
	(void)history_end(edit(t), RUN_TIMED_OUT, timeout_text(t), t->now_ns);
}

static void
start_queued(const struct turn *t)
{
	int64_t due_s = runs_of(t)->queued_s;

	if (due_s == 0 || runs_current(runs_of(t)) != NULL)
		return;
	history_start(edit(t), due_s, t->now_ns);
	edit(t)->job->runs->queued_s = 0;
}

/* The job may have been running when it got its schedule. */
static void
begin_history(const struct turn *t)
{
	(void)history_of(edit(t));
	if (job_run_of(t->k->m->state, t->k->s) == JOB_BUSY)
		history_adopt(edit(t), t->now_ns);
}

enum runs_verdict
runs_step(struct work *k)
{
	struct turn t = { k, .now_ns = k->p->now.wall_ns };
	const struct service *s;

	if (!schedule_of(&k->s->spec, &t.schedule))
		return RUNS_CONTINUE;
	t.now_s = t.now_ns / NS_PER_S;
	t.schedule.paused |= k->s->stopped_at != 0;
	if (k->s->job->runs == NULL)
		begin_history(&t);
	if (k->s->stopped_at != 0 && runs_current(runs_of(&t)) != NULL)
		(void)history_end(edit(&t), RUN_STOPPED,
				  "the service was stopped", t.now_ns);
	follow_plan(&t);
	check_time_limit(&t);
	if (find_zone(&t) && !t.schedule.paused)
		take_due(&t);
	start_queued(&t);
	s = plan_service(k->p, k->s);
	if (s != k->s) {
		history_trim(edit(&t), t.schedule.keep);
		return RUNS_CHANGED;
	}
	return runs_current(s->job->runs) != NULL ? RUNS_CONTINUE : RUNS_REST;
}

void
runs_finish(struct work *k)
{
	const struct state *state = k->m->state;
	const struct task *failed = job_trouble(state, k->s);
	const char *why = "a task was stopped before it completed";
	struct schedule schedule;
	struct service *s;
	struct run *run;

	if (!schedule_of(&k->s->spec, &schedule))
		return;
	s = plan_service_edit(k->p, k->s);
	if (job_is_complete(state, k->s)) {
		(void)history_end(s, RUN_SUCCEEDED, "", k->p->now.wall_ns);
		history_trim(s, schedule.keep);
		return;
	}
	if (failed != NULL)
		why = task_reason(failed->status.err);
	else if (job_run_of(state, k->s) == JOB_AT_REST)
		why = "no node is suitable for the job";
	run = history_end(s, RUN_FAILED, why, k->p->now.wall_ns);
	if (failed != NULL && failed->status.container != NULL)
		run->exit_code = failed->status.container->exit_code;
	history_trim(s, schedule.keep);
}
