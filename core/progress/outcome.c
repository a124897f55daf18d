/* outcome.c - predicts the outcome of starting a service; see outcome.h. */
#include "core/progress/outcome.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/reason/old.h"
#include "core/model/stack/behavior.h"
#include "core/model/status.h"

/* Failures with a greater distance are considered unrelated. */
#define TOGETHER_NS (10 * 60 * NS_PER_S)

/* With Docker's short delays, failures in a row must span this time. A program
 * may crash until its database is ready. */
#define QUICK_SPAN_NS (10 * NS_PER_S)

/* A crash loop has tasks that exist for less than this, including the restart
 * delay. */
#define CRASH_LOOP_NS (40 * NS_PER_S)

/* Sorts by slot or node, then newest first. */
static int
by_place_and_age(const void *x, const void *y)
{
	const struct task *a = x, *b = y;
	int r = task_cmp_place(a, b);

	if (r != 0)
		return r;
	if (a->head.created_at != b->head.created_at)
		return a->head.created_at > b->head.created_at ? -1 : 1;
	return strcmp(str_or(a->head.id, ""), str_or(b->head.id, ""));
}

/* Returns for example "web.1". */
static const char *
name_of(const struct service *s, const struct task *t, struct arena *a)
{
	if (t->slot == 0)
		return arena_printf(a, "%s.%.12s", s->spec.name,
				    str_or(t->node_id, ""));
	return arena_printf(a, "%s.%llu", s->spec.name,
			    (unsigned long long)t->slot);
}

/* Returns for example "ended with status 2". */
static const char *
end_of(const struct task *t, struct arena *a)
{
	const struct container_status *c = t->status.container;

	if (t->status.state == TASK_COMPLETE)
		return "completed";
	if (c != NULL && c->exit_code != 0)
		return arena_printf(a, "exited with status %lld",
				    (long long)c->exit_code);
	return "failed";
}

/* Returns details that the exit status does not contain. */
static const char *
details_of(const struct task *t, struct arena *a)
{
	const struct container_status *c = t->status.container;
	const char *err = str_or(t->status.err, "");

	if (c != NULL && c->exit_code != 0)
		err = old_exit_details(err);
	return *err == '\0' ? "" : arena_printf(a, ": %s", err);
}

static bool
has_failed(const struct task *t)
{
	return t->status.state == TASK_FAILED ||
	       t->status.state == TASK_REJECTED;
}

/* Logs exist only if the task's program ran. */
static const char *
where_to_look(const struct service *s, const struct task *t, struct arena *a)
{
	const struct container_status *c = t->status.container;

	return arena_printf(a, "see: swarm service %s %s",
			    c != NULL && c->exit_code != 0 ? "logs" : "ps",
			    s->spec.name);
}

/* The tasks of one slot or node, newest first. */
struct group {
	const struct task *v;
	uint32_t count;
};

/* Returns whether t ended like the task after it. The tasks of a job should
 * complete, and those of other services should keep running. */
static bool
ended_likewise(const struct task *t, const struct task *next)
{
	if (next->status.state == TASK_COMPLETE)
		return t->status.state == TASK_COMPLETE &&
		       t->job_iteration == NULL;
	return has_failed(t);
}

/* Returns when the service was changed, if the managers have not reacted yet.
 */
static int64_t
changed_at(const struct service *s)
{
	const struct update_status *u = s->update_status;

	if (u == NULL)
		return s->head.updated_at;
	return u->completed_at == 0 ? u->started_at : 0;
}

/* Returns how many of the latest tasks failed in a row, or completed. If the
 * newest is from after the last change, older ones do not count: their cause
 * may have been fixed. */
static uint32_t
ends_in_a_row(const struct service *s, const struct group *g)
{
	int64_t since =
		g->v[0].head.created_at >= changed_at(s) ? changed_at(s) : 0;
	uint32_t n = 0, first = 0;

	if (!task_state_ended(g->v[0].status.state))
		first = 1; /* its replacement exists already */
	for (uint32_t i = first; i < g->count; i++, n++)
		if (g->v[i].head.created_at < since || g->v[i].was_stopped ||
		    !ended_likewise(&g->v[i], &g->v[first]) ||
		    g->v[first].status.timestamp - g->v[i].status.timestamp >
			    TOGETHER_NS)
			break;
	return n;
}

static bool
keeps_ending(const struct service *s, const struct group *g)
{
	const struct task *last =
		&g->v[!task_state_ended(g->v[0].status.state)];
	const struct restart_policy *r = s->spec.task.restart;
	const uint32_t count = ends_in_a_row(s, g);

	if (count < OUTCOME_ENDS_MAX)
		return false;
	return !behavior_has(&s->spec.labels, BEHAVIOR_RESTARTS_QUICKLY) ||
	       s->job != NULL || (r != NULL && r->delay_ns.set) ||
	       last->status.timestamp - last[count - 1].status.timestamp >=
		       QUICK_SPAN_NS;
}

/* Returns whether t belongs to a job that gives up after a number of failures.
 * The job may need all of its attempts. */
static bool
has_limit(const struct task *t)
{
	const struct restart_policy *r = t->spec.restart;

	return t->job_iteration != NULL && r != NULL && r->max_attempts.set &&
	       r->max_attempts.v > 0;
}

/* Returns whether t waits for something that may never come, unlike another
 * service, which reports its own failures, or a move. */
static bool
is_stranded(const struct task *t)
{
	return t->status.state <= TASK_PENDING && !str_empty(t->status.err) &&
	       !task_waits_for_service(t) && !task_waits_for_data(t);
}

/* Returns NULL if t runs, or is on its way. */
static const char *
why_waiting(const struct service *s, const struct task *t, struct arena *a)
{
	if (is_stranded(t))
		return arena_printf(
			a, "%s is still pending: %s; see: swarm service ps %s",
			name_of(s, t, a), t->status.err, s->spec.name);
	if (t->status.lost)
		return arena_printf(
			a, "%s is on a host that is down; see: swarm problems",
			name_of(s, t, a));
	if (t->status.state == TASK_STARTING && !str_empty(t->status.err) &&
	    task_reason_code(t) != REASON_AWAITS_PROXY)
		return arena_printf(a, "%s is %s; see: swarm service logs %s",
				    name_of(s, t, a), t->status.err,
				    s->spec.name);
	return NULL;
}

/* Returns whether a drain or the loss of its node has stopped the task of a job
 * that is never restarted. */
static bool
was_displaced(const struct group *g)
{
	const struct task *t = &g->v[0];

	for (uint32_t i = 0; i < g->count; i++)
		if (task_is_wanted(&g->v[i]) ||
		    g->v[i].status.state == TASK_COMPLETE)
			return false;
	return t->job_iteration != NULL && t->slot != 0 && !t->follows_data &&
	       t->desired_state == TASK_SHUTDOWN &&
	       restart_condition_of(&t->spec) == RESTART_NONE;
}

/* Returns why the slot will not reach the desired state, or NULL. */
static const char *
look_at(const struct service *s, const struct group *g, struct arena *a,
	struct outcome *ret)
{
	const struct task *t = &g->v[0];
	const struct task *last = t;

	if (t->was_stopped && (t->status.state != TASK_COMPLETE ||
			       restart_condition_of(&t->spec) == RESTART_ANY))
		return NULL; /* it is replaced when its service starts */
	if (t->status.state == TASK_COMPLETE &&
	    t->desired_state >= TASK_COMPLETE) {
		ret->completed++;
	} else if (task_is_wanted(t) && task_is_unreachable(t)) {
		return arena_printf(a, "%s is %s", name_of(s, t, a),
				    t->status.err);
	} else if (task_is_wanted(t)) {
		if (ret->waiting == NULL)
			ret->waiting = why_waiting(s, t, a);
		if (t->status.state == TASK_RUNNING || has_limit(t) ||
		    !keeps_ending(s, g))
			return NULL;
		last += !task_state_ended(t->status.state);
		if (last->status.state == TASK_COMPLETE)
			return arena_printf(
				a,
				"%s exited with 0 three times and was "
				"restarted each time, because a service should "
				"keep running; see: swarm service logs %s",
				name_of(s, last, a), s->spec.name);
		return arena_printf(a, "%s %s three times%s; %s",
				    name_of(s, t, a), end_of(last, a),
				    details_of(last, a),
				    where_to_look(s, last, a));
	} else if (has_failed(t)) {
		ret->given_up++;
		return arena_printf(a,
				    "%s %s%s, and its restart policy does not "
				    "replace it; %s",
				    name_of(s, t, a), end_of(t, a),
				    details_of(t, a), where_to_look(s, t, a));
	} else if (was_displaced(g) && task_state_ended(t->status.state)) {
		ret->given_up++;
		return arena_printf(
			a,
			"%s was interrupted before it completed, and its "
			"restart policy does not replace it; see: swarm "
			"service ps %s",
			name_of(s, t, a), s->spec.name);
	} else if (was_displaced(g) && t->status.lost) {
		ret->waiting = ret->waiting ?: why_waiting(s, t, a);
	}
	return NULL;
}

static bool
is_starting(const struct task *t)
{
	return t->desired_state == TASK_RUNNING &&
	       t->status.state < TASK_RUNNING && !task_is_unreachable(t);
}

static bool
is_old(const struct service *s, const struct group *g)
{
	const struct task *ended = &g->v[0];

	if (g->count > 1 && !task_state_ended(ended->status.state))
		ended++;
	return ended->head.created_at < changed_at(s);
}

/* Returns whether the job has to complete, but may not run a task. */
static bool
is_suspended(const struct service_spec *s)
{
	return mode_of(s) == MODE_REPLICATED_JOB && job_concurrent(s) == 0 &&
	       job_completions(s) > 0;
}

/* A new leader's clock may be behind, so a replacement can look older than the
 * task that it has replaced. */
static void
put_replacement_first(struct task *v, uint32_t count)
{
	for (uint32_t i = 1; i < count && task_state_ended(v[0].status.state);
	     i++) {
		const struct task t = v[i];

		if (task_state_ended(t.status.state) || !task_is_wanted(&t) ||
		    t.head.version.index < v[0].head.version.index)
			continue;
		memmove(v + 1, v, i * sizeof(*v));
		v[0] = t;
	}
}

int64_t
outcome_crash_ns(const struct task *tasks, uint32_t count, int64_t now)
{
	int64_t ret = 0;

	for (const struct task *t = tasks; t < tasks + count; t++) {
		const int64_t life = t->status.timestamp - t->head.created_at;

		if (t->status.state == TASK_FAILED && !t->was_stopped &&
		    t->job_iteration == NULL && life > ret &&
		    life < CRASH_LOOP_NS &&
		    llabs(now - t->status.timestamp) < 2 * CRASH_LOOP_NS)
			ret = life;
	}
	return ret;
}

void
outcome_of(const struct service *s, struct task *tasks, uint32_t count,
	   struct arena *a, struct outcome *ret)
{
	*ret = (struct outcome){ 0 };
	if (is_suspended(&s->spec))
		ret->failure = arena_printf(a,
					    "%s runs no task while "
					    "--max-concurrent is 0",
					    s->spec.name);
	if (count > 1)
		qsort(tasks, count, sizeof(*tasks), by_place_and_age);
	for (uint32_t i = 0; i < count;) {
		struct group g = { &tasks[i], 1 };
		const char *why, **ret_why;

		while (i + g.count < count &&
		       task_cmp_place(&tasks[i], &tasks[i + g.count]) == 0)
			g.count++;
		put_replacement_first(&tasks[i], g.count);
		why = look_at(s, &g, a, ret);
		ret_why = is_old(s, &g) ? &ret->old_failure : &ret->failure;
		if (why != NULL && ret->failure == NULL &&
		    ret->old_failure == NULL && is_starting(&tasks[i]))
			ret->attempt_at = tasks[i].head.created_at;
		if (*ret_why == NULL)
			*ret_why = why;
		i += g.count;
	}
}
