/* runs.c - jobs whose schedule has not had its effect. Such a problem lasts
 * until a run succeeds. */
#include "core/manager/runs/runs.h"

#include "core/api/cronjob.h"
#include "core/api/problems/finders.h"
#include "core/base/str.h"

bool
find_run_failed(const struct search *s, const struct service *service,
		struct problem *ret)
{
	const struct run *run = history_outcome(service->job->runs);
	const char *name = service->spec.name;

	/* A time may have been missed during the run, or after it. */
	if (run != NULL && run->result == RUN_MISSED &&
	    run > service->job->runs->all.v)
		run--;
	if (run == NULL ||
	    (run->result != RUN_FAILED && run->result != RUN_TIMED_OUT))
		return false;
	ret->since = run->ended_at;
	ret->cause = arena_printf(s->a, "run %llu failed: %s",
				  (unsigned long long)run->number,
				  str_or(run->why, ""));
	ret->remedy = arena_printf(s->a,
				   "check \"swarm service logs %s\" and fix "
				   "the cause; then run: swarm service run %s",
				   name, name);
	return true;
}

static bool
find_unconverted(const struct search *s, const struct service *service,
		 struct problem *ret)
{
	if (!cronjob_is_awaited(&service->spec) ||
	    cronjob_is_there(s->env->state))
		return false;
	ret->cause = "it has swarm-cronjob labels, but swarm-cronjob is not "
		     "running in this cluster";
	ret->remedy = "deploy it again with \"replicas: 0\", which makes it a "
		      "job with that schedule";
	return true;
}

static bool
find_no_zone(const struct search *s, const struct service *service,
	     const struct schedule *is, struct problem *ret)
{
	const char *why = runs_zone(s->env->controllers, service, is->zone,
				    s->env->now.mono_ms)
				  .why;

	if (why == NULL)
		return false;
	ret->cause = arena_printf(s->a, RUNS_NO_ZONE, is->zone, why);
	ret->remedy = "install the package tzdata on all managers";
	return true;
}

/* Returns the due times that a long run has held up for longer than they may be
 * late, or NULL. */
static const struct run *
held_up(const struct search *s, const struct runs *r, const struct schedule *is)
{
	const struct run *last;

	if (runs_current(r) == NULL)
		return NULL;
	last = &r->all.v[r->all.count - 1];
	return last->result == RUN_SKIPPED &&
			       s->env->now.wall_ns - last->due_s * NS_PER_S >
				       is->late_ns
		       ? last
		       : NULL;
}

/* A job that always takes too long would neither fail nor ever succeed. */
static bool
find_cut_short(const struct search *s, const struct service *service,
	       struct problem *ret)
{
	const struct runs *r = service->job->runs;
	const struct run *current = runs_current(r);

	if (current == NULL || current->due_s == 0 || current == r->all.v ||
	    current[-1].result != RUN_REPLACED)
		return false;
	ret->since = current[-1].ended_at;
	ret->cause = "its last run was stopped, because the next was due";
	ret->remedy = arena_printf(s->a,
				   "leave more time between runs, or: swarm "
				   "service update --schedule-overlap queue %s",
				   service->spec.name);
	return true;
}

bool
find_job_missed(const struct search *s, const void *object, struct problem *ret)
{
	const struct service *service = object;
	const char *name = service->spec.name;
	const struct run *run;
	struct schedule is;

	if (service->job == NULL || !schedule_of(&service->spec, &is))
		return find_unconverted(s, service, ret);
	if (is.paused || find_no_zone(s, service, &is, ret))
		return !is.paused;
	if (find_cut_short(s, service, ret))
		return true;
	run = held_up(s, service->job->runs, &is);
	if (run != NULL) {
		ret->since = run->due_s * NS_PER_S;
		ret->cause = "its runs are being skipped, because an earlier "
			     "run has not finished";
		ret->remedy =
			arena_printf(s->a,
				     "see \"swarm service ps %s\"; to stop "
				     "runs that take too long: swarm service "
				     "update --schedule-timeout DURATION %s",
				     name, name);
		return true;
	}
	run = history_outcome(service->job->runs);
	if (run == NULL || run->result != RUN_MISSED ||
	    runs_current(service->job->runs) != NULL)
		return false;
	ret->since = run->due_s * NS_PER_S;
	ret->cause = "it did not start in time, because the cluster had no "
		     "leader, or the clock was changed";
	ret->remedy = arena_printf(s->a, "swarm service run %s", name);
	return true;
}
