/*
 * verdict.c - decides whether a deployment has succeeded or failed. It fails
 * if one of its services will not converge (core/progress), if a new task
 * crashes while it runs, or if a feature keeps objecting, as the proxies do
 * about a route that does not work. It succeeds when all services are settled.
 * core/manager/update/policy.h excuses some exits, and slow starts.
 */
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/history/verdict_impl.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/depends.h"
#include "core/manager/update/revision.h"
#include "core/model/drill.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/port.h"
#include "core/model/stack/behavior.h"
#include "core/model/status.h"

#define LOOK_MS 100
#define MONITOR_NS (5 * NS_PER_S)

struct objection_clock {
	int64_t began_ns, failing_since_ns;
};

/* ---- clocks -------------------------------------------------------------- */

static void *
clock_of(struct trial *t, const char *what, size_t size)
{
	const char *key = arena_printf(t->a, "%s/%llu/%s", t->of->id,
				       (unsigned long long)t->of->made, what);
	void *c = t->judge != NULL ? map_get(&t->judge->clocks, key) : NULL;

	if (t->keeper == NULL)
		return c != NULL ? arena_dup(t->a, c, size)
				 : arena_alloc(t->a, size);
	if (c != NULL)
		return c;
	c = arena_alloc(&t->keeper->arena, size);
	(void)map_put(&t->keeper->clocks, arena_strdup(&t->keeper->arena, key),
		      c);
	return c;
}

/* ---- one service --------------------------------------------------------- */

struct task_list
verdict_tasks(const struct state *state, const struct service *s,
	      struct arena *a)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	struct task_list ret = { arena_array(a, all.count, sizeof(*ret.v)), 0 };

	for (size_t i = 0; i < all.count; i++) {
		struct task *t = &ret.v[ret.count];

		if (!controllers_is_current(state, s, all.v[i]))
			continue;
		*t = *all.v[i];
		/* progress_look() expects the slots as the API shows them. */
		t->slot -= s->job != NULL && t->slot > 0;
		t->status.lost = !task_state_ended(t->status.state) &&
				 state_task_is_lost(state, t);
		ret.count++;
	}
	return ret;
}

static struct subject
subject_of(const struct state *state, const struct service *s, struct arena *a)
{
	struct subject x = { s, .tasks = verdict_tasks(state, s, a) };

	progress_look(s, &x.tasks, a, &x.view);
	return x;
}

static bool
has_failed_tasks(const struct progress_view *v)
{
	return v->outcome.given_up > 0 || v->outcome.failure != NULL ||
	       v->outcome.old_failure != NULL;
}

bool
verdict_is_failing(const struct state *state, const struct service *s,
		   struct arena *a)
{
	const struct subject x = subject_of(state, s, a);

	return x.view.running < x.view.wanted || has_failed_tasks(&x.view) ||
	       update_is_paused(s);
}

static enum progress_state
judge_progress(struct trial *t, struct subject *x, struct progress_clock *c)
{
	enum progress_state state;
	const char *text;

	/* A change by a user would have superseded the entry. Any other change,
	 * such as a new certificate, is part of it. */
	if (c->version != 0)
		c->version = x->view.version;
	if (!x->is_awaited)
		c->wanted = 0;
	state = progress_judge(c, &x->view, mono_ns(t), t->a, &text, &x->why);
	if (state == PROGRESS_WAITS && (c->stable_since != 0 || c->saw_failure))
		wake_in(t, LOOK_MS);
	else if (c->stuck_since != 0 || c->old_since != 0)
		wake_in(t, SLOW_LOOK_MS);
	return state;
}

enum progress_state
verdict_on_service(struct judge *j, struct plan *p, const struct object *o,
		   const struct service *s)
{
	const struct control_env env = { p->m->state, p->m, .now = p->now };
	struct trial t = { j, j, &env, o, .a = &p->arena };
	struct subject x = subject_of(env.state, s, t.a);
	struct service_clock *c = clock_of(&t, s->head.id, sizeof(*c));
	enum progress_state state;

	x.is_awaited = true;
	state = judge_progress(&t, &x, &c->progress);
	if (t.ret.wake_ms != 0)
		plan_wake_in(p, t.ret.wake_ms);
	return state;
}

/* ---- crashes ------------------------------------------------------------- */

/* Returns the task of s that has failed last since the entry began, or NULL.
 * After a failed update, s may have its earlier spec again. */
static const struct task *
last_failure(const struct trial *t, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(t->env->state, s->head.id);
	const struct task *ret = NULL;
	struct update_failure f = { 0 };

	(void)update_failure_of(s, &f); /* or no task is named */
	for (size_t i = 0; i < all.count; i++) {
		const struct task *k = all.v[i];

		/* Its replacements are marked, too, but may have no log yet. */
		if (str_eq(k->head.id, f.task_id) &&
		    k->head.created_at >= t->e->changed_at &&
		    (update_is_paused(s) || update_was_undone(s)))
			return k;
		if (k->status.applied_at < t->e->changed_at ||
		    (!k->update_failed && k->status.state != TASK_FAILED &&
		     k->status.state != TASK_REJECTED))
			continue;
		if (ret == NULL || k->update_failed > ret->update_failed ||
		    (k->update_failed == ret->update_failed &&
		     k->status.applied_at > ret->status.applied_at))
			ret = k;
	}
	return ret;
}

static const char *
name_of(const struct service *s, const struct task *k, struct arena *a)
{
	return k->slot != 0 && s->job == NULL
		       ? arena_printf(a, "%s.%llu", s->spec.name,
				      (unsigned long long)k->slot)
		       : arena_printf(a, "task %.12s", k->head.id);
}

static bool
has_exit_status(const struct task *k)
{
	return k->status.container != NULL &&
	       k->status.container->exit_code != 0;
}

/* The updater counts only the failures within the monitor period. Returns a
 * new task that has crashed later, or NULL. */
static const struct task *
late_crash(const struct trial *t, const struct subject *x)
{
	if (!x->member.rolls_back || !x->member.is_new || x->s->job != NULL ||
	    update_config_or_usual(x->s->spec.update)->max_failure_ratio > 0)
		return NULL;
	for (uint32_t i = 0; i < x->tasks.count; i++) {
		const struct task *k = &x->tasks.v[i];

		if (k->head.created_at >= t->e->changed_at &&
		    k->status.state == TASK_FAILED && has_exit_status(k) &&
		    !k->was_stopped &&
		    restart_ran_ns(k) > update_monitor_ns(x->s) &&
		    !patience_excuses(x, k))
			return k;
	}
	return NULL;
}

/* Returns whether a service gets new tasks, and not all of them run yet. */
static bool
is_rolling_out(const struct trial *t, const struct subject *x)
{
	return x->member.is_new &&
	       (x->view.running < x->view.wanted || update_is_active(x->s)) &&
	       !depends_wait(t->env->state, x->s, t->a);
}

/* An unchanged service may crash for as long as one that it calls is being
 * replaced. Only its later crashes count. */
static void
ignore_crashes(struct trial *t, struct subject *x, struct service_clock *c,
	       bool others_roll_out)
{
	if (!x->member.is_new && others_roll_out && x->s->job == NULL)
		c->counted_from = t->env->now.wall_ns;
	if (x->crash == NULL || x->view.outcome.given_up > 0 ||
	    x->crash->status.applied_at > c->counted_from)
		return;
	x->view.outcome.failure = x->view.outcome.old_failure = NULL;
	wake_in(t, SLOW_LOOK_MS);
}

/* ---- conditions ---------------------------------------------------------- */

/* A failed dependency is never retried if the deployment did not include it.
 * Returns why x would therefore wait forever, or NULL. */
static const char *
lost_dependency(const struct trial *t, const struct subject *x)
{
	const struct state *state = t->env->state;
	const struct strings names = depends_names(x->s, t->a);

	for (uint32_t i = 0; t->e->members.count > 0 && i < names.count; i++) {
		const struct service *s =
			state_named(state, OBJECT_SERVICE, names.v[i]);
		struct subject other;

		if (s == NULL || members_find(t->e, s->head.id) != NULL)
			continue;
		other = subject_of(state, s, t->a);
		if (has_failed_tasks(&other.view) && other.view.running == 0 &&
		    depends_wait(state, x->s, t->a))
			return arena_printf(
				t->a,
				"%s depends on %s, which has failed: deploy "
				"the whole stack, or roll it back",
				x->s->spec.name, s->spec.name);
	}
	return NULL;
}

/* Docker's message for a failed update is not a sentence. */
static const char *
explain_update(const struct subject *x, struct arena *a)
{
	const struct update_status *u = x->s->update_status;
	const struct task *k = x->crash;
	struct update_failure f;

	if (k == NULL || !(update_is_paused(x->s) || x->view.undone) ||
	    !update_failure_of(x->s, &f))
		return x->why;
	/* The updater's text may say that only a user can roll back. */
	if (x->member.rolls_back &&
	    (k->status.state == TASK_FAILED || k->update_failed) &&
	    !str_empty(k->status.err))
		f.text = task_reason(k->status.err);
	return arena_printf(
		a, "%s, because %s failed: %s; see: swarm service %s %s",
		u->state == UPDATE_ROLLBACK_PAUSED ? "the rollback is paused"
		: x->view.undone       ? "the update was rolled back"
		: x->member.rolls_back ? "the update was stopped"
				       : "the update is paused",
		name_of(x->s, k, a), f.text, has_exit_status(k) ? "logs" : "ps",
		x->s->spec.name);
}

static bool
has_new_seed(const struct service *s)
{
	const struct container_spec *c = s->spec.task.container;
	const struct container_spec *old =
		s->previous_spec != NULL ? s->previous_spec->task.container
					 : NULL;

	for (uint32_t i = 0; c != NULL && i < c->secrets.count; i++) {
		bool is_new = c->secrets.v[i].is_seed;

		for (uint32_t k = 0; old != NULL && k < old->secrets.count; k++)
			is_new &= !str_eq(old->secrets.v[k].content,
					  c->secrets.v[i].content);
		if (is_new)
			return true;
	}
	return false;
}

/* Returns why the entry's project files have not arrived, or NULL. */
static const char *
files_conflict(const struct trial *t, const struct subject *x)
{
	for (uint32_t i = 0; x->member.is_new && i < x->tasks.count; i++) {
		const struct task *k = &x->tasks.v[i];

		if (!str_empty(k->status.conflict) &&
		    (k->head.created_at >= t->e->changed_at ||
		     k->status.refreshed_at >= t->e->changed_at) &&
		    has_new_seed(x->s))
			return arena_printf(
				t->a,
				"its project files were not updated, because a "
				"service has changed %s; deploy from the "
				"project's directory to see your options",
				k->status.conflict);
	}
	return NULL;
}

/* Returns why a running task has older files than its spec, or NULL. */
static const char *
refresh_failure(const struct trial *t, const struct subject *x)
{
	for (uint32_t i = 0; i < x->tasks.count; i++) {
		const struct task *k = &x->tasks.v[i];

		if (task_is_wanted(k) && k->status.state == TASK_RUNNING &&
		    k->status.refreshed_at == k->refreshed_at &&
		    !str_empty(k->status.refresh_err))
			return arena_printf(
				t->a,
				"its project files could not be updated while "
				"it runs: %s; to replace its containers, "
				"deploy again without --no-recreate",
				k->status.refresh_err);
	}
	return NULL;
}

static bool
awaits_files(const struct subject *x)
{
	for (uint32_t i = 0; i < x->tasks.count; i++) {
		const struct task *k = &x->tasks.v[i];

		if (task_is_wanted(k) && k->status.state == TASK_RUNNING &&
		    !k->status.lost &&
		    k->status.refreshed_at != k->refreshed_at)
			return true;
	}
	return false;
}

/* A migration is not ready while it runs, even if the services that wait for it
 * are unchanged. */
static bool
has_to_complete(const struct trial *t, const struct subject *x)
{
	return t->e->kind == ENTRY_DEPLOY && !x->view.is_job &&
	       !x->view.is_stopped &&
	       restart_condition_of(&x->s->spec.task) != RESTART_ANY &&
	       depends_is_awaited(t->env->state, x->s, t->a);
}

static enum condition
condition_of(struct trial *t, struct subject *x, bool others_roll_out)
{
	struct service_clock *c = clock_of(t, x->s->head.id, sizeof(*c));
	const struct task *late;
	enum progress_state state;

	x->crash = last_failure(t, x->s);
	x->slow = slow_explain(t->env, x->tasks);
	patience_with_start(t, x, c);
	late = late_crash(t, x);
	ignore_crashes(t, x, c, others_roll_out);
	if (!x->is_awaited) {
		x->view.undone &= x->s->spec_version != x->member.spec_version;
		x->view.monitor_ns =
			x->crash != NULL && !x->view.is_job ? MONITOR_NS : 0;
	}
	patience_with_exits(t, x);
	if (has_to_complete(t, x))
		x->view.running = x->view.outcome.completed;
	state = judge_progress(t, x, &c->progress);
	if (x->is_out_of_patience) {
		x->why = x->slow.text;
	} else if (state == PROGRESS_FAILED) {
		x->why = explain_update(x, t->a);
	} else if (late != NULL) {
		x->crash = late;
		x->why = arena_printf(
			t->a, "%s crashed %lld seconds after it started: %s",
			name_of(x->s, late, t->a),
			(long long)(restart_ran_ns(late) / NS_PER_S),
			task_reason(late->status.err));
	} else if (state == PROGRESS_WAITS) {
		x->why = lost_dependency(t, x);
	}
	x->why = x->why ?: files_conflict(t, x) ?: refresh_failure(t, x);
	if (x->why != NULL)
		return CONDITION_FAILED;
	if (awaits_files(x)) {
		wake_in(t, LOOK_MS);
		return CONDITION_STARTING;
	}
	if (state == PROGRESS_WAITS)
		return c->progress.stable_since != 0 ? CONDITION_VERIFYING
						     : CONDITION_STARTING;
	return x->view.is_stopped     ? CONDITION_STOPPED
	       : x->view.has_schedule ? CONDITION_SCHEDULED
	       : x->view.is_job	      ? CONDITION_COMPLETED
				      : CONDITION_READY;
}

/* Returns the unsettled dependency of x that holds it up, or else x. */
static const struct subject *
root_of(const struct trial *t, const struct subject *x)
{
	for (uint32_t depth = 0; depth < t->all.count; depth++) {
		const struct strings names = depends_names(x->s, t->a);
		const struct subject *next = NULL;

		for (uint32_t i = 0; i < t->all.count && next == NULL; i++)
			if (!condition_is_settled(t->all.v[i].condition) &&
			    (x->condition != CONDITION_FAILED ||
			     t->all.v[i].condition == CONDITION_FAILED) &&
			    strings_has(&names, t->all.v[i].s->spec.name))
				next = &t->all.v[i];
		if (next == NULL)
			break;
		x = next;
	}
	return x;
}

/* Returns NULL if no service has this condition. */
static const struct subject *
first_with(const struct trial *t, enum condition c)
{
	for (uint32_t i = 0; i < t->all.count; i++)
		if (t->all.v[i].condition == c)
			return root_of(t, &t->all.v[i]);
	return NULL;
}

static void
show(struct trial *t, const struct subject *x)
{
	const struct container_spec *c = x->s->spec.task.container;
	struct service_progress *p = array_push(&t->ret.shown.services, t->a);

	*p = (struct service_progress){
		x->s->head.id,
		x->s->spec.name,
		(int)x->condition,
		x->view.running,
		x->view.wanted,
		.has_warnings = (c != NULL && c->mounts.count > 0) ||
				endpoint_has_ports(x->s->spec.endpoint) ||
				behavior_has(&x->s->spec.labels,
					     BEHAVIOR_REPORTS_UNSAVED_FILES)
	};
	for (uint32_t i = 0; i < x->view.bar_count && str_empty(p->detail); i++)
		p->detail = x->view.bars[i].err;
	if (x->condition == CONDITION_FAILED)
		return;
	if (!condition_is_settled(x->condition))
		p->detail = str_or(p->detail, x->slow.text);
	if (x->slow.task != NULL &&
	    x->slow.task->head.created_at >= t->e->changed_at)
		p->task_id = x->slow.task->head.id;
}

/* ---- the whole entry ----------------------------------------------------- */

static void
conclude(struct trial *t, enum entry_result result, const char *why)
{
	if (t->ret.result != ENTRY_RUNNING)
		return;
	t->ret.result = (int)result;
	t->ret.why = why;
}

/* The entry does not depend on a service that it has not changed, so another
 * user may remove or stop such a service. */
static void
add_subject(struct trial *t, const struct entry_member *m, bool is_awaited)
{
	const struct service *s =
		state_get(t->env->state, OBJECT_SERVICE, m->id);
	struct subject *x;

	if (s == NULL && is_awaited)
		conclude(t, ENTRY_FAILED, "a service was removed");
	if (s == NULL)
		return;
	if (s->stopped_at != 0 && is_awaited)
		conclude(t, ENTRY_OVERTAKEN,
			 arena_printf(t->a, "%s was stopped", s->spec.name));
	x = array_push(&t->all, t->a);
	*x = subject_of(t->env->state, s, t->a);
	x->member = *m;
	x->is_awaited = is_awaited;
	if (t->e->members.count > 0)
		(void)startup_of(t->env->state, s, t->a, &x->startup);
}

/* An entry without members covers only the services that it has changed. */
static void
add_subjects(struct trial *t)
{
	const struct stack_entry *e = t->e;

	for (uint32_t i = 0; i < e->members.count; i++)
		add_subject(t, &e->members.v[i],
			    strings_has(&e->awaited, e->members.v[i].id));
	for (uint32_t i = 0; e->members.count == 0 && i < e->awaited.count; i++)
		add_subject(t,
			    &(struct entry_member){ e->awaited.v[i],
						    .is_new = true },
			    true);
}

struct objection
verdict_objection(const struct control_env *env, struct object_span services,
		  struct arena *a)
{
	struct objection ret = { 0 };

	feature_each (f, check_deployed) {
		const struct objection o =
			(*f)->check_deployed(env, services, a);

		if (o.weight > ret.weight)
			ret = o;
	}
	for (size_t i = 0; i < services.count && ret.weight == 0; i++)
		ret = slow_objection(env, services.v[i], a);
	return ret;
}

/* Returns the rollback with data that has created the entry, or NULL. */
static const struct fill *
fill_of_entry(const struct trial *t)
{
	state_each (struct fill, f, t->env->state, OBJECT_FILL)
		if (f->entry == t->e->number && str_eq(f->stack, t->e->stack))
			return f;
	return NULL;
}

/* Returns whether the restored services listen, as they did before. A database
 * may need minutes to recover from a snapshot. */
static bool
hear_listeners(struct trial *t)
{
	const struct fill *f = fill_of_entry(t);
	const char *name =
		f != NULL ? slow_find_silent(t->env->state, &f->listeners)
			  : NULL;
	char limit[TIME_TEXT_MAX];
	int64_t *since;

	if (name == NULL)
		return true;
	since = clock_of(t, "listeners", sizeof(*since));
	*since = *since ?: mono_ns(t);
	t->ret.shown.waits =
		arena_printf(t->a, "%s is not listening on a port yet", name);
	duration_format(POLICY_PATIENCE_NS, limit);
	if (mono_ns(t) - *since >= POLICY_PATIENCE_NS)
		conclude(t, ENTRY_FAILED,
			 arena_printf(t->a,
				      "the data was restored, but %s is still "
				      "not listening on a port after %s; see: "
				      "swarm service logs %s",
				      name, limit, name));
	wake_in(t, LOOK_MS);
	return false;
}

/* Returns whether no feature holds the success back. */
static bool
hear_objections(struct trial *t)
{
	LIST_OF(const void *) all = { 0 };
	struct objection_clock *c = clock_of(t, "objections", sizeof(*c));
	struct objection o;
	bool is_over;

	for (uint32_t i = 0; t->e->members.count > 0 && i < t->all.count; i++)
		if (t->all.v[i].s->stopped_at == 0 &&
		    !service_is_of_drill(t->all.v[i].s))
			*array_push(&all, t->a) = t->all.v[i].s;
	o = verdict_objection(t->env, (struct object_span){ all.v, all.count },
			      t->a);
	c->began_ns = c->began_ns ?: mono_ns(t);
	c->failing_since_ns = o.weight == OBJECTION_FAILS
				      ? c->failing_since_ns ?: mono_ns(t)
				      : 0;
	is_over = o.max_wait_ns != 0 &&
		  mono_ns(t) - (c->failing_since_ns ?: c->began_ns) >=
			  o.max_wait_ns;
	if (o.weight == OBJECTION_WARNS)
		t->ret.shown.warning = o.text;
	if (o.weight != OBJECTION_WARNS || o.max_wait_ns > MONITOR_NS)
		t->ret.shown.waits = o.text;
	if (o.weight == 0 || (o.weight == OBJECTION_WARNS && is_over))
		return true;
	if (is_over)
		conclude(t, ENTRY_FAILED, o.failure);
	wake_in(t, LOOK_MS);
	return false;
}

/* It may have been started before the leader looked. */
static bool
was_stopped(const struct stack_entry *e, const struct service *s)
{
	for (uint32_t i = 0; i < e->changes.count; i++)
		if (str_eq(e->changes.v[i].id, s->head.id))
			return !strings_has(&e->awaited, s->head.id);
	return false;
}

/* A rollback must not choose an entry whose version has not run. */
static void
succeed(struct trial *t)
{
	state_each (struct service, s, t->env->state, OBJECT_SERVICE)
		if ((s->stopped_at != 0 || was_stopped(t->e, s)) &&
		    revision_returns_to_fallback(s) &&
		    str_eq(stack_of(&s->head), t->e->stack))
			conclude(t, ENTRY_UNTRIED,
				 arena_printf(t->a,
					      "%s was stopped, before its new "
					      "version had run",
					      s->spec.name));
	conclude(t, ENTRY_SUCCEEDED, NULL);
}

static void
fail(struct trial *t, const struct subject *x)
{
	const char *name = x->s->spec.name;

	if (t->ret.result != ENTRY_RUNNING)
		return;
	t->ret.culprit = x->s;
	t->ret.task = x->crash;
	t->ret.facts = (struct policy_facts){
		x->is_out_of_patience ? SYMPTOM_NOT_READY : SYMPTOM_FAILED,
		.is_overdue = true, .is_out_of_patience = true,
		.has_data = patience_has_data(t)
	};
	conclude(t, ENTRY_FAILED,
		 str_starts(x->why, name)
			 ? x->why
			 : arena_printf(t->a, "%s: %s", name, x->why));
}

static void
fail_or_wait(struct trial *t, const struct subject *failed)
{
	const struct subject *slow = patience_protected(t, failed);

	if (slow == NULL || slow->is_out_of_patience) {
		fail(t, slow ?: failed);
		return;
	}
	t->ret.shown.blocker = slow->s->spec.name;
	t->ret.shown.waits = arena_printf(
		t->a, "%s has failed, but the start of %s is not interrupted",
		failed->s->spec.name, slow->s->spec.name);
}

/* A rollback with data commits before its copies are live. If one of them is
 * then lost, the tasks may start on other data. */
static void
check_data(struct trial *t)
{
	const struct fill *f = fill_of_entry(t);

	if (f != NULL && !str_empty(f->err))
		conclude(t, ENTRY_FAILED, f->err);
}

static struct entry_verdict
try_entry(struct trial *t)
{
	const struct subject *failed, *open;
	bool rolls_out = false;

	t->ret.result = ENTRY_RUNNING;
	check_data(t);
	add_subjects(t);
	for (uint32_t i = 0; i < t->all.count; i++)
		rolls_out |= is_rolling_out(t, &t->all.v[i]);
	for (uint32_t i = 0; i < t->all.count; i++) {
		t->all.v[i].condition =
			condition_of(t, &t->all.v[i], rolls_out);
		show(t, &t->all.v[i]);
	}
	failed = first_with(t, CONDITION_FAILED);
	open = first_with(t, CONDITION_STARTING);
	t->ret.is_verifying = open == NULL;
	open = open ?: first_with(t, CONDITION_VERIFYING);
	if (failed != NULL)
		fail_or_wait(t, failed);
	else if (open != NULL)
		t->ret.shown.blocker = open->s->spec.name;
	else if (hear_listeners(t) && hear_objections(t))
		succeed(t);
	return t->ret;
}

struct entry_verdict
verdict_reach(struct judge *j, const struct control_env *env,
	      const struct stack_entry *e, struct arena *a)
{
	return try_entry(&(struct trial){ j, j, env, &e->head, e, .a = a });
}

struct entry_verdict
verdict_peek(const struct judge *j, const struct control_env *env,
	     const struct stack_entry *e, struct arena *a)
{
	return try_entry(&(struct trial){ j, NULL, env, &e->head, e, .a = a });
}
