/* runs.c - jobs with a schedule: checks their zone, lists their runs, and
 * starts one on request. */
#include "core/manager/runs/runs.h"

#include <stdio.h>

#include "core/api/control_impl.h"
#include "core/base/json.h"
#include "core/base/str.h"
#include "core/manager/job.h"
#include "core/manager/spec_change.h"
#include "core/model/status.h"

#define NEXT_SHOWN 3

/* If the zone is not loaded yet, the request is processed again once the host
 * has read it. */
static struct zone_answer
find_zone(struct control *c, const struct service *s, const char *name)
{
	struct zone_answer found =
		runs_zone(c->env->controllers, s, name, c->env->now.mono_ms);

	if (found.is_fresh || found.zone != NULL)
		return found;
	snprintf(c->ret->zone, sizeof(c->ret->zone), "%s", name);
	return (struct zone_answer){ 0 };
}

bool
control_zone_exists(struct control *c, const struct service *from,
		    const struct service_spec *spec)
{
	struct schedule schedule;
	const char *why;

	if (!schedule_of(spec, &schedule))
		return true;
	why = find_zone(c, from, schedule.zone).why;
	if (why != NULL)
		control_error(c->ret, 400, RUNS_NO_ZONE, schedule.zone, why);
	return why == NULL;
}

/* ---- the list ------------------------------------------------------------ */

static void
put_time(struct json *w, const char *key, const struct zone *z, int64_t at_s)
{
	char text[TIME_TEXT_MAX];

	if (at_s == 0)
		return;
	zone_format(z, at_s, text);
	json_put_str(w, key, text);
}

static const char *
reason_of(struct control *c, const struct service *s, const struct run *run)
{
	const struct task *t;

	if (run->result == RUN_SKIPPED)
		return "the previous run had not finished";
	if (run->result == RUN_MISSED)
		return "the cluster had no leader, or the clock was changed";
	t = run->result == RUN_RUNNING ? job_trouble(c->env->state, s) : NULL;
	return t != NULL ? task_reason(t->status.err) : str_or(run->why, "");
}

static void
put_run(struct json *w, const struct zone *z, const struct run *run,
	const char *reason)
{
	json_open(w, '{');
	json_put_u64(w, "Number", run->number);
	json_put_str(w, "Result", enum_name(&run_result_names, run->result));
	put_time(w, "Due", z, run->due_s);
	json_put_u64(w, "Times", max_u64(run->times, 1));
	put_time(w, "Started", z, run->started_at / NS_PER_S);
	if (run->ended_at != 0)
		json_put_i64(w, "Duration",
			     run->ended_at > run->started_at
				     ? run->ended_at - run->started_at
				     : 0);
	json_put_i64(w, "ExitCode", run->exit_code);
	json_put_str(w, "Reason", reason);
	json_close(w, '}');
}

static void
put_next(struct json *w, const struct schedule *is, const struct zone *z,
	 int64_t at_s)
{
	char text[TIME_TEXT_MAX];

	for (int i = 0; i < NEXT_SHOWN; i++) {
		at_s = cron_next(&is->cron, z, at_s);
		if (at_s == CRON_NEVER)
			return;
		zone_format(z, at_s, text);
		json_str(w, text);
	}
}

static void
put_runs(struct control *c, const struct service *s, const struct schedule *is,
	 const struct filters *f)
{
	const struct zone_answer found = find_zone(c, s, is->zone);
	const int64_t now_s = c->env->now.wall_ns / NS_PER_S;
	const struct runs *r = s->job->runs;
	const int64_t taken_s = history_taken_until(r, now_s);
	const bool rests = is->paused || s->stopped_at != 0;
	struct json w = { .out = &c->ret->body };

	json_open(&w, '{');
	json_put_str(&w, "Schedule", is->text);
	json_put_str(&w, "Zone", is->zone);
	json_put_bool(&w, "Paused", rests);
	put_time(&w, "Queued", found.zone, r != NULL ? r->queued_s : 0);
	json_put_open(&w, "Next", '[');
	if (!rests && found.why == NULL)
		put_next(&w, is, found.zone, taken_s > now_s ? taken_s : now_s);
	json_close(&w, ']');
	json_put_open(&w, "Runs", '[');
	for (uint32_t i = r != NULL ? r->all.count : 0; i > 0; i--) {
		const struct run *run = &r->all.v[i - 1];

		if (filters_match(f, "result",
				  enum_name(&run_result_names, run->result)))
			put_run(&w, found.zone, run, reason_of(c, s, run));
	}
	json_close(&w, ']');
	json_close(&w, '}');
	control_reply_text(c, "\n");
}

void
control_service_runs(struct control *c)
{
	static const char *const allowed[] = { "result", NULL };
	const struct service *s = control_find(c, OBJECT_SERVICE, c->r->target);
	const char *results[RUN_STOPPED + 1] = { 0 };
	struct schedule schedule;
	struct filters f;

	for (int i = RUN_RUNNING; i <= RUN_STOPPED; i++)
		results[i - 1] = enum_name(&run_result_names, i);
	if (s == NULL || !control_filters(c, allowed, &f) ||
	    !control_filter_words(c, &f, "result", results))
		return;
	if (s->job != NULL && schedule_of(&s->spec, &schedule))
		put_runs(c, s, &schedule, &f);
	else
		control_error(c->ret, 409,
			      "service %s has no schedule: \"swarm service ps "
			      "%s\" shows its tasks",
			      s->spec.name, s->spec.name);
}

/* ---- a run on request ---------------------------------------------------- */

/* schedule is NULL if the job has none. */
static bool
may_start(const struct state *state, const struct service *s,
	  const struct schedule *schedule)
{
	if (schedule != NULL && s->job->runs != NULL)
		return runs_current(s->job->runs) == NULL ||
		       schedule->overlap == OVERLAP_REPLACE;
	return job_run_of(state, s) != JOB_BUSY;
}

void
control_service_run(struct control *c)
{
	const struct service *s = control_find(c, OBJECT_SERVICE, c->r->target);
	struct schedule schedule;
	struct service *next;
	bool has;

	if (s == NULL)
		return;
	has = schedule_of(&s->spec, &schedule);
	if (s->job == NULL) {
		control_error(c->ret, 409,
			      "service %s is not a job: \"swarm service update "
			      "--force %s\" restarts its tasks",
			      s->spec.name, s->spec.name);
		return;
	}
	if (s->stopped_at != 0) {
		control_error(c->ret, 409, "%s", control_stopped_text(s, c->a));
		return;
	}
	if (!may_start(c->env->state, s, has ? &schedule : NULL)) {
		control_error(c->ret, 409,
			      "job %s is running: wait for it to finish; "
			      "\"swarm service ps %s\" shows its tasks",
			      s->spec.name, s->spec.name);
		return;
	}
	next = object_clone(s);
	if (has) {
		history_start(next, 0, c->env->now.wall_ns);
		history_trim(next, schedule.keep);
	} else {
		spec_change_run_again(next);
	}
	tx_put(&c->ret->tx, next, s->head.version.index);
	control_propose(
		c, 200,
		arena_printf(c->a, "{\"Number\":%llu,\"HasSchedule\":%s}\n",
			     (unsigned long long)next->job->iteration.index,
			     has ? "true" : "false"));
}
