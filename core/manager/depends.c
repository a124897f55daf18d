/* depends.c - see depends.h. */
#include "core/manager/depends.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/job.h"
#include "core/manager/update/revision.h"
#include "core/manager/validate/validate.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/stack/behavior.h"

/* How long a task waits after an outage: for a dependency that is starting, and
 * for one that has no node yet. */
#define STARTING_WAIT_NS (300 * NS_PER_S)
#define UNPLACED_WAIT_NS (60 * NS_PER_S)
#define REPORT_WAIT_NS (10 * NS_PER_S) /* for a node that has rebooted */

enum condition { STARTED = 1, HEALTHY, COMPLETED };

static const struct {
	const char *word;
	const char *waits_for; /* "waiting for service db ..." */
} conditions[] = {
	[STARTED] = { "service_started", " to run" },
	[HEALTHY] = { "service_healthy", " to be healthy" },
	[COMPLETED] = { "service_completed_successfully", " to complete" },
};

struct dependency {
	char name[SERVICE_NAME_MAX + 1]; /* without the stack's */
	enum condition condition;
	bool optional;
};

/* Returns 0 if the word of this length is not a condition. */
static enum condition
condition_from(const char *word, size_t len)
{
	for (int c = STARTED; c <= COMPLETED; c++)
		if (strlen(conditions[c].word) == len &&
		    memcmp(conditions[c].word, word, len) == 0)
			return (enum condition)c;
	return 0;
}

/* Reads one dependency, "db:service_healthy:false", and advances *at past it.
 * Returns false if it is invalid. */
static bool
read_one(const char **at, struct dependency *ret)
{
	const char *name = *at, *word;
	size_t name_len = strcspn(name, ":,");
	size_t mark_len = strlen(STACK_DEPENDS_OPTIONAL);

	if (name_len == 0 || name_len > SERVICE_NAME_MAX ||
	    name[name_len] != ':')
		return false;
	word = name + name_len + 1;
	ret->condition = condition_from(word, strcspn(word, ":,"));
	memcpy(ret->name, name, name_len);
	ret->name[name_len] = '\0';
	*at = word + strcspn(word, ",");
	ret->optional =
		(size_t)(*at - word) > mark_len &&
		memcmp(*at - mark_len, STACK_DEPENDS_OPTIONAL, mark_len) == 0;
	*at += **at == ',';
	return ret->condition != 0;
}

struct dependencies {
	struct dependency v[DEPENDS_MAX];
	size_t count;
};

/* Returns false if the label is invalid; ret then has what precedes the
 * error. */
static bool
read_all(const struct service_spec *s, struct dependencies *ret)
{
	const char *at = str_or(kvs_get(&s->labels, STACK_DEPENDS_LABEL), "");

	ret->count = 0;
	while (*at != '\0') {
		if (ret->count == DEPENDS_MAX ||
		    !read_one(&at, &ret->v[ret->count]))
			return false;
		ret->count++;
	}
	return true;
}

static const char *
whole_name(const struct service *s, const struct dependency *d, struct arena *a)
{
	const char *stack = kvs_get(&s->spec.labels, STACK_LABEL);

	return str_empty(stack) ? arena_strdup(a, d->name)
				: arena_printf(a, "%s_%s", stack, d->name);
}

struct strings
depends_names(const struct service *s, struct arena *a)
{
	struct dependencies *d = mem_new(sizeof(*d));
	struct strings ret = { 0 };

	(void)read_all(&s->spec, d); /* invalid parts have no effect */
	for (size_t i = 0; i < d->count; i++)
		*array_push(&ret, a) = whole_name(s, &d->v[i], a);
	mem_free(d);
	return ret;
}

bool
depends_is_awaited(const struct state *state, const struct service *s,
		   struct arena *a)
{
	struct dependencies *d = mem_new(sizeof(*d));
	bool ret = false;

	state_each (struct service, other, state, OBJECT_SERVICE) {
		if (!str_eq(service_stack(other), service_stack(s)))
			continue;
		d->count = 0;
		(void)read_all(&other->spec,
			       d); /* invalid parts have no effect */
		for (size_t i = 0; i < d->count; i++)
			ret |= d->v[i].condition == COMPLETED &&
			       str_eq(whole_name(other, &d->v[i], a),
				      s->spec.name);
	}
	mem_free(d);
	return ret;
}

/* ---- conditions ------------------------------------------------------- */

/* A task with a health check is STARTING until it is healthy. */
static bool
holds_for(const struct task *t, enum condition c)
{
	bool started = t->status.state == TASK_STARTING &&
		       !str_empty(t->status.health);

	return task_node_runs_it(t) || (c == STARTED && started);
}

/* The history of a slot may have tasks with the same spec, from before another
 * one was deployed. */
static bool
is_deployed(const struct state *state, const struct service *s,
	    const struct task *t)
{
	struct task_span all = slot_tasks_with(state, t);

	if (!controllers_is_current(state, s, t))
		return false;
	if (s->job != NULL || t->spec_version == s->spec_version ||
	    task_is_wanted(t))
		return true;
	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->service_id, t->service_id) &&
		    all.v[i]->head.made > t->head.made &&
		    !controllers_is_current(state, s, all.v[i]))
			return false;
	return true;
}

/* Returns whether t's slot has completed in this deployment. */
static bool
is_done(const struct state *state, const struct service *s,
	const struct task *t)
{
	struct task_span all = slot_tasks_with(state, t);

	for (size_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->service_id, t->service_id) &&
		    all.v[i]->status.state == TASK_COMPLETE &&
		    is_deployed(state, s, all.v[i]))
			return true;
	return false;
}

static bool
has_completed(const struct state *state, const struct service *s)
{
	struct task_span tasks = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < tasks.count && s->job == NULL; i++)
		if (tasks.v[i]->status.state == TASK_COMPLETE &&
		    task_is_current(s, tasks.v[i]) &&
		    !is_done(state, s, tasks.v[i]))
			return false;
	return job_is_complete(state, s);
}

static bool
holds(const struct state *state, const struct service *s, enum condition c)
{
	struct task_span tasks = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < tasks.count && c != COMPLETED; i++)
		if (holds_for(tasks.v[i], c) && task_is_wanted(tasks.v[i]) &&
		    !state_task_is_lost(state, tasks.v[i]) &&
		    controllers_is_current(state, s, tasks.v[i]))
			return true;
	if (c != COMPLETED && schedule_of(&s->spec, NULL))
		return true; /* it rests most of the time */
	/* A job may complete before it has been seen running. */
	return (c == COMPLETED || s->job != NULL) && has_completed(state, s);
}

static bool
is_rolled_back(const struct service *s)
{
	return s->update_status != NULL &&
	       s->update_status->state >= UPDATE_ROLLBACK_STARTED;
}

/* Returns whether its update is paused, or the managers have rolled it back.
 * Any later update or deployment of s clears that state. */
static bool
update_has_failed(const struct service *s)
{
	return (update_is_paused(s) && s->fallback != NULL) ||
	       (is_rolled_back(s) && s->previous_spec == NULL);
}

/* A task that is NEW has not been offered to the scheduler. In a new stack, it
 * waits a moment for its network. */
static bool
has_trouble(const struct task *t, enum condition c)
{
	if (t->status.state == TASK_NEW)
		return false;
	if (t->status.state == TASK_COMPLETE)
		return c != COMPLETED;
	if (t->status.state == TASK_STARTING || t->status.state <= TASK_PENDING)
		return !str_empty(t->status.err) &&
		       !task_waits_for_service(t) && !task_waits_for_data(t);
	return restart_ended_on_its_own(t);
}

static bool
has_no_replicas(const struct service *s)
{
	return mode_of(&s->spec) == MODE_REPLICATED &&
	       service_replicas(&s->spec) == 0;
}

/* Returns whether a task has failed or finds no node, or none is wanted. */
static bool
is_hopeless(const struct state *state, const struct service *s,
	    enum condition c)
{
	struct task_span tasks = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < tasks.count; i++)
		if (!tasks.v[i]->was_stopped && has_trouble(tasks.v[i], c) &&
		    is_deployed(state, s, tasks.v[i]))
			return true;
	return has_no_replicas(s);
}

/* Returns when the last task before the last stop was made, or 0. */
static uint64_t
last_stop(const struct state *state, const struct service *s)
{
	struct task_span tasks = state_tasks_of_service(state, s->head.id);
	uint64_t stop = 0;

	for (size_t i = 0; i < tasks.count; i++)
		if (tasks.v[i]->was_stopped)
			stop = max_u64(stop, tasks.v[i]->head.made);
	return stop;
}

static bool
has_run_once(const struct state *state, const struct service *s)
{
	struct task_span tasks = state_tasks_of_service(state, s->head.id);
	const uint64_t stop = last_stop(state, s);

	for (size_t i = 0; i < tasks.count; i++) {
		const struct task *t = tasks.v[i];

		if ((stop == 0 || t->head.made > stop) &&
		    (t->running_at != 0 || task_node_runs_it(t)) &&
		    (s->fallback != NULL ? is_deployed(state, s, t)
					 : controllers_is_current(state, s, t)))
			return true;
	}
	return false;
}

static const struct why *
awaits(struct arena *a, enum reason r, const char *name, const char *rest)
{
	struct why *w = why_new(a, r, "waiting for service %s%s", name, rest);

	w->awaited = name;
	return w;
}

static const struct why *
wait_for(const struct state *state, const struct service *s,
	 const struct dependency *d, struct arena *a)
{
	const char *name = whole_name(s, d, a);
	const struct service *to = state_named(state, OBJECT_SERVICE, name);

	if (d->optional &&
	    (to == NULL || to->stopped_at != 0 || update_has_failed(to) ||
	     is_hopeless(state, to, d->condition)))
		return NULL;
	/* A start cannot bring back a service that was removed. */
	if ((to != NULL ? has_no_replicas(to) : last_stop(state, s) != 0) &&
	    behavior_has(&s->spec.labels, BEHAVIOR_SKIPS_EMPTY_DEPENDENCIES))
		return NULL;
	if (to == NULL)
		return awaits(a, REASON_SERVICE_MISSING, name,
			      ", which does not exist");
	if (update_has_failed(to))
		return awaits(a, REASON_SERVICE_FAILED, name,
			      ", whose update has failed");
	if (to->stopped_at != 0 && !holds(state, to, d->condition))
		return awaits(a, REASON_SERVICE_STOPPED, name,
			      ", which is stopped");
	if (!holds(state, to, d->condition))
		return awaits(a, REASON_AWAITS_SERVICE, name,
			      conditions[d->condition].waits_for);
	if (update_is_active(to) && revision_returns_to_fallback(to))
		return awaits(a, REASON_AWAITS_SERVICE, name, " to be updated");
	return NULL;
}

/* A walk along all chains of dependencies from one service. */
struct walk {
	const struct state *state;
	struct strings reached; /* whole names; the first is the origin's */
	bool is_deployment;	/* ignored_depends applies */
	struct arena *a;
};

static const struct why *
wait_for_direct(struct walk *w, const struct service *s, bool are_optional)
{
	struct dependencies *d = mem_new(sizeof(*d));
	const struct why *why = NULL;

	(void)read_all(&s->spec, d); /* invalid parts have no effect */
	for (size_t i = 0; i < d->count && why == NULL; i++) {
		const char *name = whole_name(s, &d->v[i], w->a);

		if (w->is_deployment && strings_has(&s->ignored_depends, name))
			continue;
		d->v[i].optional |= are_optional;
		why = wait_for(w->state, s, &d->v[i], w->a);
		strings_add(&w->reached, w->a, name);
	}
	mem_free(d);
	return why;
}

/* A dependency that is unchanged or has completed does not wait for its own
 * dependencies, so s does that. They count as optional: a service that runs
 * without them shows that it can. */
static const struct why *
wait_for_all(const struct state *state, const struct service *s,
	     bool are_optional, struct arena *a)
{
	struct walk w = { state, .is_deployment = !are_optional, .a = a };
	const struct why *why;

	strings_add(&w.reached, a, s->spec.name);
	why = wait_for_direct(&w, s, are_optional);
	for (uint32_t i = 1; i < w.reached.count && why == NULL; i++) {
		const struct service *next =
			state_named(state, OBJECT_SERVICE, w.reached.v[i]);

		if (next != NULL && next->stopped_at == 0)
			why = wait_for_direct(&w, next, true);
	}
	return why;
}

static bool
is_restarting(const struct service *s)
{
	return s != NULL && s->moving.count > 0 && update_is_active(s);
}

/* Of the services that one command restarts, those that must be healthy go
 * first. */
static const struct why *
wait_in_restart(const struct state *state, const struct service *s,
		struct arena *a)
{
	struct dependencies *d = mem_new(sizeof(*d));
	const struct why *why = NULL;

	(void)read_all(&s->spec, d); /* invalid parts have no effect */
	for (size_t i = 0; i < d->count && why == NULL; i++) {
		const struct service *to = state_named(
			state, OBJECT_SERVICE, whole_name(s, &d->v[i], a));

		if (d->v[i].condition == HEALTHY && is_restarting(to) &&
		    to != s &&
		    to->update_status->started_at ==
			    s->update_status->started_at &&
		    !is_hopeless(state, to, HEALTHY))
			why = awaits(a, REASON_AWAITS_SERVICE, to->spec.name,
				     " to be updated");
	}
	mem_free(d);
	return why;
}

/* A rollback must not wait for the migration that has failed. */
const struct why *
depends_wait(const struct state *state, const struct service *s,
	     struct arena *a)
{
	if (str_empty(kvs_get(&s->spec.labels, STACK_DEPENDS_LABEL)) ||
	    is_rolled_back(s))
		return NULL;
	if (has_run_once(state, s))
		return is_restarting(s) ? wait_in_restart(state, s, a) : NULL;
	return wait_for_all(state, s, false, a);
}

const struct why *
depends_wait_if_coming(const struct state *state, const struct service *s,
		       struct arena *a)
{
	return wait_for_all(state, s, true, a);
}

const struct why *
depends_wait_after_stop(const struct state *state, const struct service *s,
			struct arena *a)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	uint64_t stop = 0;

	if (!str_empty(kvs_get(&s->spec.labels, STACK_DEPENDS_LABEL)))
		stop = last_stop(state, s);
	if (stop == 0)
		return NULL;
	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->head.made > stop &&
		    all.v[i]->status.state >= TASK_STARTING)
			return NULL;
	return wait_for_all(state, s, true, a);
}

/* ---- after an outage -------------------------------------------------- */

/* After a power cut, a task still counts as running until its node reports. */
static bool
is_on_ready_node(const struct state *state, const struct task *t)
{
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));

	return n != NULL && n->status.state == NODE_READY;
}

/* A node that has rebooted reports its lost tasks one by one. */
static bool
is_report_due(const struct state *state, const struct task *t,
	      const struct task *waiter)
{
	const struct task_span all =
		state_tasks_of_slot(state, waiter->service_id, waiter->slot);

	for (size_t i = 0; i < all.count; i++)
		if (task_reason_code(all.v[i]) == REASON_INTERRUPTED &&
		    str_eq(all.v[i]->node_id, t->node_id) &&
		    t->status.timestamp < all.v[i]->status.timestamp &&
		    t->head.created_at < all.v[i]->status.applied_at)
			return true;
	return false;
}

/* Returns how long after its creation the waiter waits for this service. That
 * is 0 if the service is up, is not coming, or has failed since. */
static int64_t
patience_ns(const struct state *state, const struct service *to,
	    enum condition c, const struct task *waiter)
{
	const struct task_span all = state_tasks_of_service(state, to->head.id);
	int64_t ns = 0;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		const bool is_here = is_on_ready_node(state, t);

		if (restart_ended_on_its_own(t) && waiter->head.made != 0 &&
		    t->head.made >= waiter->head.made)
			return 0;
		if (!task_is_wanted(t))
			continue;
		if (is_here &&
		    (holds_for(t, c) ||
		     (t->status.state == TASK_STARTING && has_trouble(t, c))))
			return is_report_due(state, t, waiter) ? REPORT_WAIT_NS
							       : 0;
		if (is_here || task_waits_for_service(t) ||
		    task_waits_for_data(t))
			ns = STARTING_WAIT_NS;
		else if (ns == 0)
			ns = UNPLACED_WAIT_NS;
	}
	return ns;
}

const struct why *
depends_wait_after_outage(const struct state *state, const struct task *t,
			  int64_t now_ns, struct arena *a, int64_t *ret_left_ns)
{
	const struct service *s =
		state_get(state, OBJECT_SERVICE, str_or(t->service_id, ""));
	/* The clock may have been turned back. */
	const int64_t passed_ns =
		t->head.made != 0 ? llabs(now_ns - t->head.created_at) : 0;
	const struct why *why = NULL;
	struct dependencies *d;

	if (!t->follows_outage || s == NULL)
		return NULL;
	d = mem_new(sizeof(*d));
	(void)read_all(&s->spec, d); /* invalid parts have no effect */
	for (size_t i = 0; i < d->count && why == NULL; i++) {
		const enum condition c = d->v[i].condition;
		const struct service *to = state_named(
			state, OBJECT_SERVICE, whole_name(s, &d->v[i], a));
		int64_t limit_ns;

		if (c == COMPLETED || to == NULL || to->job != NULL)
			continue;
		limit_ns = patience_ns(state, to, c, t);
		if (passed_ns >= limit_ns)
			continue;
		*ret_left_ns = limit_ns - passed_ns;
		why = awaits(a, REASON_AWAITS_SERVICE, to->spec.name,
			     conditions[c].waits_for);
	}
	mem_free(d);
	return why;
}

/* ---- circles ---------------------------------------------------------- */

/* Returns the index of the stack's service, or the number of services. */
static size_t
place_of(const struct stack *stack, const char *name)
{
	const char *prefix = str_or(stack->name, "");
	size_t len = strlen(prefix), i;

	for (i = 0; i < stack->services.count; i++) {
		const char *full = str_or(stack->services.v[i].spec.name, "");

		if (strncmp(full, prefix, len) == 0 && full[len] == '_' &&
		    strcmp(full + len + 1, name) == 0)
			break;
	}
	return i;
}

/* Returns the first dependency of service i that is not done, or the number of
 * services. */
static size_t
first_open(const struct stack *stack, size_t i, const bool *done)
{
	size_t count = stack->services.count, found = count;
	struct dependencies *d = mem_new(sizeof(*d));

	(void)read_all(&stack->services.v[i].spec, d); /* checked before */
	for (size_t j = 0; j < d->count && found == count; j++) {
		size_t to = place_of(stack, d->v[j].name);

		if (to < count && !done[to])
			found = to;
	}
	mem_free(d);
	return found;
}

/* Fails with the services of a circle. Each service that is not done has a
 * dependency that is not done, so after one step per service the walk is within
 * a circle. */
static int
name_circle(const struct stack *stack, size_t at, const bool *done,
	    struct err *e)
{
	owned(buf_fini) struct buf text = { 0 };
	size_t start;

	for (size_t i = 0; i < stack->services.count; i++)
		at = first_open(stack, at, done);
	start = at;
	do {
		buf_printf(&text, "%s waits for ",
			   stack->services.v[at].spec.name);
		at = first_open(stack, at, done);
	} while (at != start);
	return err_set(e, -EINVAL,
		       "depends_on: the services depend on each other in a "
		       "cycle: %s%s",
		       buf_cstr(&text), stack->services.v[start].spec.name);
}

static int
check_labels(const struct stack *stack, struct err *e)
{
	struct dependencies *d = mem_new(sizeof(*d));
	int r = 0;

	for (size_t i = 0; i < stack->services.count && r == 0; i++)
		if (!read_all(&stack->services.v[i].spec, d))
			r = err_set(e, -EINVAL,
				    "service %s: the label %s is invalid: want "
				    "at most %d of NAME:CONDITION, and as "
				    "condition service_started, "
				    "service_healthy or "
				    "service_completed_successfully",
				    stack->services.v[i].spec.name,
				    STACK_DEPENDS_LABEL, DEPENDS_MAX);
	mem_free(d);
	return r;
}

int
depends_check(const struct stack *stack, struct err *e)
{
	size_t count = stack->services.count;
	bool *done = mem_new_array(count + 1, sizeof(*done)), more = true;
	int r = check_labels(stack, e);

	/* A service is done if all services that it waits for are. */
	while (more && r == 0) {
		more = false;
		for (size_t i = 0; i < count; i++)
			if (!done[i] && first_open(stack, i, done) == count)
				done[i] = more = true;
	}
	for (size_t i = 0; i < count && r == 0; i++)
		if (!done[i])
			r = name_circle(stack, i, done, e);
	mem_free(done);
	return r;
}
