/*
 * replicas.c - services that are missing replicas or cannot replace them, and
 * jobs that fail. Each slot is judged by its tasks, the newest first. A slot
 * that is only between two tasks is not a problem, and one whose host is down
 * is a part of that host's problem.
 */
#include <stdlib.h>
#include <string.h>

#include "core/api/problems/finders.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/job.h"
#include "core/manager/verdict/survey.h"
#include "core/model/naming.h"
#include "core/model/run.h"
#include "core/model/stack/origin.h"
#include "core/model/status.h"

/* How long a slot may be without a running task: if no node takes the task, or
 * its restart is delayed; while the task starts; and while something else has
 * the task wait that reports its own failures, such as an update. */
#define PLACE_NS (10 * NS_PER_S)
#define START_NS (60 * NS_PER_S)
#define SLOW_NS (600 * NS_PER_S)
/* Tasks that run for less keep failing if there are so many in a row. */
#define STEADY_NS (30 * NS_PER_S)
#define FAILURES_MIN 2
/* Their successor works once it has outlasted the last of them by this time. */
#define OUTLAST_NS (5 * NS_PER_S)

enum shortfall {
	SHORTFALL_NONE,
	SHORTFALL_OUTDATED, /* a task runs, but its successor finds no node */
	SHORTFALL_WAITS,
	SHORTFALL_UNHEALTHY, /* the task is left running */
	SHORTFALL_FAILS,
	SHORTFALL_GIVEN_UP,
};

struct finding {
	enum shortfall shortfall;
	const struct task *task; /* that has the reason */
	size_t failures;	 /* in a row */
	int64_t since;
	bool is_between_crashes; /* the newest task runs for the moment */
};

/* The tasks of one slot, or of one node for a global service; newest first. */
struct history {
	const struct task *const *v;
	size_t count;
};

/* ---- one slot ----------------------------------------------------------- */

/* A time that a wrong clock has put ahead must not hide a problem. */
static int64_t
age_ns(const struct search *s, int64_t at)
{
	return llabs(s->env->now.wall_ns - at);
}

/* Nodes' clocks may differ from the leader's. */
static int64_t
reported_at(const struct task *t)
{
	return t->status.applied_at != 0 ? t->status.applied_at
					 : t->status.timestamp;
}

/* A command that completes and is started again after a delay of the user's
 * choice works as intended. */
static bool
has_failed(const struct task *t)
{
	const struct restart_policy *r = t->spec.restart;

	if (t->status.state != TASK_COMPLETE)
		return restart_ended_on_its_own(t) && !enforcer_refuses(t);
	return t->job_iteration == NULL &&
	       restart_condition_of(&t->spec) == RESTART_ANY &&
	       (r == NULL || !r->delay_ns.set);
}

/* Counts the latest failures, up to one that ended a steady run. */
static struct finding
count_failures(const struct history *h)
{
	const struct task *newest = h->v[0];
	struct finding v = { .task = newest, .since = newest->head.created_at };

	for (size_t i = !task_state_ended(newest->status.state); i < h->count;
	     i++) {
		const struct task *t = h->v[i];
		bool steady = restart_ran_ns(t) >= STEADY_NS;

		if (!has_failed(t) || t->was_stopped ||
		    t->spec_version != newest->spec_version)
			break;
		if (v.failures++ == 0)
			v.task = t;
		v.since = steady ? reported_at(t) : t->head.created_at;
		if (steady)
			break;
	}
	return v;
}

static bool
runs_steadily(const struct search *s, const struct task *t)
{
	return t->status.state == TASK_RUNNING &&
	       (!t->is_restart || age_ns(s, t->running_at) >= STEADY_NS);
}

/* Returns whether an earlier task still runs, as during an update. */
static bool
has_running(const struct search *s, const struct history *h, bool wanted)
{
	for (size_t i = 1; i < h->count; i++)
		if (state_task_runs(s->env->state, h->v[i]) &&
		    task_is_wanted(h->v[i]) == wanted)
			return true;
	return false;
}

static int64_t
max_wait_ns(const struct search *s, const struct service *service,
	    const struct history *h)
{
	const struct task *t = h->v[0];

	if (has_running(s, h, false))
		return task_stop_grace_ns(t) + SLOW_NS;
	if (t->status.state <= TASK_PENDING)
		return task_waits_for_service(t) ? SLOW_NS : PLACE_NS;
	if (t->is_restart && t->desired_state == TASK_READY)
		return PLACE_NS;
	return update_is_active(service) ? SLOW_NS : START_NS;
}

static bool
is_to_be_replaced(const struct task *t)
{
	const struct restart_policy *r = t->spec.restart;

	return t->job_iteration == NULL &&
	       !(t->has_implied_policy && t->status.state == TASK_FAILED) &&
	       restart_condition_of(&t->spec) != RESTART_NONE &&
	       (t->status.state != TASK_COMPLETE || has_failed(t)) &&
	       (r == NULL || r->max_attempts.v == 0);
}

static bool
serves_routes(const struct service *s)
{
	const struct route_specs all = routes_of(s->spec.endpoint);

	for (uint32_t i = 0; s->job == NULL && i < all.count; i++)
		if (!route_is_redirect(&all.v[i]))
			return true;
	return false;
}

/* The newest task has ended, or was stopped, and gets no successor. */
static struct finding
judge_ended(const struct search *s, const struct service *service,
	    const struct history *h)
{
	const struct task *t = h->v[0];
	const struct node_object *n =
		state_get(s->env->state, OBJECT_NODE, str_or(t->node_id, ""));
	const bool is_complete = t->status.state == TASK_COMPLETE;
	struct finding v = count_failures(h);

	if ((is_complete && !serves_routes(service)) ||
	    state_task_runs(s->env->state, t))
		return (struct finding){ 0 };
	/* A global service needs no task on a node that it had to leave. */
	if (t->slot == 0 &&
	    (!(has_failed(t) || is_complete) || !task_is_current(service, t) ||
	     (n != NULL && n->spec.availability == NODE_DRAIN) ||
	     state_task_is_lost(s->env->state, t)))
		return (struct finding){ 0 };
	if (is_to_be_replaced(t) && age_ns(s, t->head.updated_at) < PLACE_NS)
		return (struct finding){ 0 };
	v.shortfall = SHORTFALL_GIVEN_UP;
	if (v.failures == 0)
		v.since = t->head.updated_at;
	return v;
}

static bool
is_resting(const struct history *h)
{
	return h->count > 1 && h->v[0]->desired_state == TASK_READY &&
	       h->v[1]->status.state == TASK_COMPLETE && !has_failed(h->v[1]);
}

static bool
has_completed(const struct history *h)
{
	for (size_t i = 0; i < h->count; i++)
		if (job_has_completed(h->v[i]))
			return true;
	return false;
}

/* An earlier task of the slot still runs. */
static struct finding
judge_successor(const struct search *s, const struct service *service,
		const struct history *h)
{
	const struct task *t = h->v[0];

	if (!update_is_active(service) || service->moving.count > 0 ||
	    !task_is_wanted(t) || t->status.state > TASK_PENDING ||
	    age_ns(s, t->head.created_at) < max_wait_ns(s, service, h))
		return (struct finding){ 0 };
	return (struct finding){ SHORTFALL_OUTDATED, t,
				 .since = t->head.created_at };
}

static struct finding
judge(const struct search *s, const struct service *service,
      const struct history *h)
{
	const struct task *t = h->v[0];
	struct finding v;

	if (has_completed(h) || t->was_stopped)
		return (struct finding){ 0 };
	if (has_running(s, h, true))
		return judge_successor(s, service, h);
	if (!task_is_wanted(t))
		return judge_ended(s, service, h);
	if (state_task_runs(s->env->state, t) &&
	    str_eq(t->status.health, "unhealthy") &&
	    origin_survives_bad_health(t))
		return (struct finding){ SHORTFALL_UNHEALTHY, t,
					 .since = reported_at(t) };
	if (runs_steadily(s, t) || is_resting(h) ||
	    state_task_is_lost(s->env->state, t))
		return (struct finding){ 0 };
	v = count_failures(h);
	if (v.failures >= FAILURES_MIN)
		v.shortfall = SHORTFALL_FAILS;
	else if (t->status.state < TASK_RUNNING &&
		 age_ns(s, v.since) >= max_wait_ns(s, service, h) &&
		 !backups_stopped_slot(s->env->state, t,
				       s->env->now.wall_ns - START_NS))
		v.shortfall = SHORTFALL_WAITS;
	/* Its earlier exits may only have been for want of a database. */
	if (v.shortfall == SHORTFALL_FAILS &&
	    t->status.state == TASK_STARTING &&
	    age_ns(s, reported_at(t)) >= START_NS)
		v.shortfall = SHORTFALL_WAITS;
	if (v.shortfall == SHORTFALL_WAITS &&
	    (!str_empty(t->status.err) || t->status.state == TASK_STARTING))
		v.task = t;
	v.is_between_crashes =
		v.shortfall == SHORTFALL_FAILS &&
		t->status.state == TASK_RUNNING &&
		age_ns(s, reported_at(t)) < restart_ran_ns(v.task) + OUTLAST_NS;
	return v;
}

/* ---- all slots of a service --------------------------------------------- */

static int
by_place_and_age(const void *x, const void *y)
{
	const struct task *a = *(const struct task *const *)x;
	const struct task *b = *(const struct task *const *)y;
	int r = task_cmp_place(a, b);

	if (r != 0)
		return r;
	if (a->head.made != b->head.made)
		return a->head.made > b->head.made ? -1 : 1;
	return strcmp(a->head.id, b->head.id);
}

/* Returns the tasks that count, sorted. The caller frees the array. */
static const struct task **
sorted_tasks(const struct search *s, const struct service *service,
	     size_t *ret_count)
{
	struct task_span all =
		state_tasks_of_service(s->env->state, service->head.id);
	const struct task **v = mem_new_array(all.count + 1, sizeof(*v));
	size_t count = 0;

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->desired_state != TASK_REMOVE &&
		    (service->job == NULL ||
		     task_is_current(service, all.v[i])))
			v[count++] = all.v[i];
	qsort(v, count, sizeof(*v), by_place_and_age);
	*ret_count = count;
	return v;
}

/* The slots whose shortfall is between least and most. */
struct shortfalls {
	size_t count, between_crashes;
	struct finding first; /* the oldest finding */
};

static struct shortfalls
count_shortfalls(const struct search *s, const struct service *service,
		 enum shortfall least, enum shortfall most)
{
	struct shortfalls ret = { 0 };
	size_t count;
	const struct task **v = sorted_tasks(s, service, &count);

	for (size_t i = 0; i < count;) {
		struct history h = { v + i, 1 };
		struct finding it;

		while (i + h.count < count &&
		       task_cmp_place(v[i], v[i + h.count]) == 0)
			h.count++;
		i += h.count;
		it = judge(s, service, &h);
		if (it.shortfall < least || it.shortfall > most)
			continue;
		ret.between_crashes += it.is_between_crashes;
		if (ret.count++ == 0 || it.since < ret.first.since)
			ret.first = it;
	}
	mem_free(v);
	return ret;
}

bool
service_has_finished(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	bool has_succeeded = false;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (t->desired_state == TASK_RUNNING &&
		    !task_state_ended(t->status.state))
			return false;
		has_succeeded |= t->status.state == TASK_COMPLETE &&
				 task_is_current(s, t) && !has_failed(t);
	}
	return has_succeeded && !serves_routes(s) && job_is_complete(state, s);
}

/* Returns whether visitors may still reach a task on a host that is down. */
static bool
answers_unseen(const struct control_env *env, const struct service *s)
{
	const struct survey v = { env->state, env->controllers,
				  .now = env->now };
	const struct task_span all =
		state_tasks_of_service(v.state, s->head.id);

	if (routes_of(s->spec.endpoint).count + s->endpoint.ports.count == 0)
		return false;
	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) &&
		    all.v[i]->status.state == TASK_RUNNING &&
		    survey_may_answer(&v, all.v[i]))
			return true;
	return false;
}

struct service_status
service_count_working(const struct control_env *env, const struct service *s)
{
	const struct shortfalls failing =
		count_shortfalls(&(struct search){ .env = env }, s,
				 SHORTFALL_FAILS, SHORTFALL_GIVEN_UP);
	struct service_status ret;

	control_count_tasks(env->state, s, &ret);
	if (ret.running_tasks == 0)
		ret.running_tasks = answers_unseen(env, s);
	/* A global service no longer counts the tasks that it has given up. */
	ret.desired_tasks = max_u64(ret.desired_tasks, failing.count);
	ret.running_tasks -=
		min_u64(failing.between_crashes, ret.running_tasks);
	return ret;
}

/* ---- words -------------------------------------------------------------- */

static const char *
reason_of(const struct task *t)
{
	if (t->status.state == TASK_COMPLETE)
		return "its command exited with 0, but a service should keep "
		       "running";
	if (str_empty(t->status.err) && str_eq(t->status.health, "starting"))
		return "its health check has not passed yet";
	return task_reason(str_or(t->status.err, str_or(t->status.message,
							"no reason is known")));
}

static const char *
cause_of(const struct search *s, const struct finding *v)
{
	const struct task *t = v->task;
	const char *what = "keeps failing";

	if (v->shortfall == SHORTFALL_UNHEALTHY)
		return arena_printf(s->a,
				    "%s is unhealthy, and is left running "
				    "because its restart policy might not "
				    "replace it",
				    problem_task_name(s, t));
	if (v->shortfall == SHORTFALL_GIVEN_UP && is_to_be_replaced(t))
		return arena_printf(
			s->a,
			"%s has exited, and has not been replaced yet: %s",
			problem_task_name(s, t), reason_of(t));
	if (v->shortfall == SHORTFALL_GIVEN_UP && v->failures == 0 &&
	    t->status.state != TASK_COMPLETE)
		return arena_printf(
			s->a,
			"%s had to leave %s, and its restart policy "
			"does not replace it",
			problem_task_name(s, t),
			problem_host_name(s, t->node_id));
	if (v->shortfall == SHORTFALL_GIVEN_UP &&
	    t->status.state == TASK_COMPLETE)
		what = "has exited, and its restart policy does not replace it";
	else if (v->shortfall == SHORTFALL_GIVEN_UP)
		what = "failed, and its restart policy does not replace it";
	else if (v->shortfall == SHORTFALL_WAITS && has_failed(t))
		what = "failed, and has not run since";
	else if (v->shortfall == SHORTFALL_WAITS)
		what = t->status.state <= TASK_PENDING ? "is pending"
						       : "has not started";
	return arena_printf(s->a, "%s %s: %s", problem_task_name(s, t), what,
			    reason_of(t));
}

/* A program may be migrating its data, and a pull would begin again. */
static bool
is_starting(const struct task *t)
{
	return task_is_wanted(t) &&
	       (t->status.state == TASK_STARTING || task_is_pulling(t));
}

/* Logs exist only if the task's program ran. */
static const char *
remedy_of(const struct search *s, const struct service *service,
	  const struct finding *v)
{
	const struct task *t = v->task;
	const char *name = service->spec.name;
	bool has_logs = t->running_at != 0 ||
			t->status.state == TASK_STARTING ||
			(t->status.container != NULL &&
			 t->status.container->exit_code != 0);

	if (t->status.state <= TASK_PENDING && v->shortfall <= SHORTFALL_WAITS)
		return arena_printf(
			s->a,
			"provide what the task is waiting for, or change the "
			"service: swarm service update OPTIONS %s",
			name);
	if (is_starting(t))
		return arena_printf(
			s->a,
			"follow its start with \"swarm service %s %s\", and do "
			"not interrupt it while it makes progress; if it is "
			"stuck, fix the cause and deploy again",
			has_logs ? "logs -f" : "ps --no-trunc", name);
	return arena_printf(s->a,
			    "check \"swarm service %s %s\" and fix the cause; "
			    "then run: swarm service update --force %s",
			    has_logs ? "logs" : "ps --no-trunc", name, name);
}

static bool
describe(const struct search *s, const struct service *service,
	 struct shortfalls l, struct problem *ret)
{
	if (l.count == 0)
		return false;
	ret->since = l.first.since;
	ret->cause = cause_of(s, &l.first);
	if (l.count > 1)
		ret->cause = arena_printf(s->a, "%zu tasks are missing; %s",
					  l.count, ret->cause);
	ret->remedy = remedy_of(s, service, &l.first);
	return true;
}

/* ---- the finders -------------------------------------------------------- */

bool
find_too_few_replicas(const struct search *s, const void *object,
		      struct problem *ret)
{
	const struct service *service = object;
	enum shortfall most =
		service->job != NULL ? SHORTFALL_WAITS : SHORTFALL_GIVEN_UP;

	return describe(s, service,
			count_shortfalls(s, service, SHORTFALL_WAITS, most),
			ret);
}

bool
find_job_failed(const struct search *s, const void *object, struct problem *ret)
{
	const struct service *service = object;

	if (service->job == NULL)
		return false;
	if (service->job->runs != NULL && find_run_failed(s, service, ret))
		return true;
	return (service->job->runs == NULL ||
		runs_current(service->job->runs) != NULL) &&
	       describe(s, service,
			count_shortfalls(s, service, SHORTFALL_FAILS,
					 SHORTFALL_GIVEN_UP),
			ret);
}

/* The update makes no new task, as when its volumes are on two hosts. */
static bool
find_update_held(const struct search *s, const struct service *service,
		 struct problem *ret)
{
	if (!update_is_stranded(service) ||
	    age_ns(s, service->head.updated_at) < START_NS)
		return false;
	ret->since = service->head.updated_at;
	if (service->update_status->state == UPDATE_ROLLBACK_STARTED) {
		ret->cause = arena_printf(s->a, "it cannot be rolled back: %s",
					  update_wait(service));
		ret->remedy = "fix the cause, and the rollback will continue";
		return true;
	}
	ret->cause = arena_printf(s->a, "the old version is still running: %s",
				  update_wait(service));
	ret->can_roll_back = true;
	ret->remedy = arena_printf(
		s->a, "fix the cause, or roll back: swarm service rollback %s",
		service->spec.name);
	return true;
}

bool
find_update_stuck(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct service *service = object;
	struct finding v = { 0 };

	if (update_is_active(service))
		v = count_shortfalls(s, service, SHORTFALL_OUTDATED,
				     SHORTFALL_OUTDATED)
			    .first;
	if (v.task == NULL)
		return find_update_held(s, service, ret);
	ret->since = v.since;
	ret->cause =
		arena_printf(s->a,
			     "the old version is still running, because the "
			     "new %s is pending: %s",
			     problem_task_name(s, v.task), reason_of(v.task));
	ret->remedy = remedy_of(s, service, &v);
	return true;
}
