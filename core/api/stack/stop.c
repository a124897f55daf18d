/*
 * stop.c - stops, starts and restarts services of a stack. None of these
 * makes a revision of the stack.
 */
#include <string.h>

#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/depends.h"
#include "core/manager/job.h"
#include "core/manager/spec_change.h"
#include "core/manager/update/revision.h"
#include "core/model/schedule.h"

#define TIMEOUT_MAX_S (30 * 86400)

struct members {
	const struct service **v;
	uint32_t count;
};

/* Returns a changed copy of s, or NULL if s stays as it is. */
typedef struct service *verb_fn(struct control *c, const struct service *s);

/* ---- the services of a request ------------------------------------------- */

const struct service *
stack_service_named(struct control *c, const char *name)
{
	const char *names[] = { arena_printf(c->a, "%s_%s", c->r->target, name),
				name };

	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const struct service *s =
			state_named(c->env->state, OBJECT_SERVICE, names[i]);

		if (s != NULL && str_eq(stack_of(&s->head), c->r->target))
			return s;
	}
	control_error(c->ret, 404, "stack %.80s has no service \"%.80s\"",
		      c->r->target, name);
	return NULL;
}

static void
add_member(struct control *c, struct members *all, const struct service *s)
{
	for (uint32_t i = 0; i < all->count; i++)
		if (all->v[i] == s)
			return;
	*array_push(all, c->a) = s;
}

/* Returns false after a reply. */
static bool
read_members(struct control *c, struct members *ret)
{
	const struct strings names = c->r->params.services;

	for (uint32_t i = 0; i < names.count; i++) {
		const struct service *s = stack_service_named(c, names.v[i]);

		if (s == NULL)
			return false;
		add_member(c, ret, s);
	}
	state_each (struct service, s, c->env->state, OBJECT_SERVICE)
		if (names.count == 0 &&
		    str_eq(stack_of(&s->head), c->r->target))
			*array_push(ret, c->a) = s;
	if (ret->count == 0)
		control_error(c->ret, 404, "nothing found in stack: %.80s",
			      c->r->target);
	return ret->count > 0;
}

/* A service would wait for the stopped ones that it depends on. */
static void
add_stopped_needs(struct control *c, struct members *all)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct strings names = depends_names(all->v[i], c->a);

		for (uint32_t k = 0; k < names.count; k++) {
			const struct service *s = state_named(
				c->env->state, OBJECT_SERVICE, names.v[k]);

			if (s != NULL && s->stopped_at != 0 &&
			    str_eq(stack_of(&s->head), c->r->target))
				add_member(c, all, s);
		}
	}
}

/* Gives the parameter "t" to the tasks that the transaction stops or replaces.
 */
static void
note_timeout(struct control *c)
{
	const struct tx *tx = &c->ret->tx;
	const struct opt_i64 seconds = c->r->params.timeout_s;

	if (!seconds.set || seconds.v < 0)
		return;
	for (size_t i = 0; i < tx->count; i++) {
		struct service *s = tx->ops[i].object;
		const struct service *was =
			tx->ops[i].type == OBJECT_SERVICE && s != NULL
				? state_get(c->env->state, OBJECT_SERVICE,
					    s->head.id)
				: NULL;

		if (was == NULL ||
		    (s->stopped_at == 0 && s->moving.count == 0 &&
		     model_equal(&task_spec_type, &was->spec.task,
				 &s->spec.task)))
			continue;
		s->stop_timeout_ns =
			(struct opt_i64){ .v = (int64_t)min_u64(seconds.v,
								TIMEOUT_MAX_S) *
					       NS_PER_S,
					  .set = true };
		s->stop_timeout_at = c->env->now.wall_ns;
	}
}

static void
decide(struct control *c, const struct members *all, verb_fn *verb,
       struct stack_answer answer)
{
	owned(buf_fini) struct buf text = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		const struct service *s = all->v[i];
		struct service *to = verb(c, s);

		if (to != NULL)
			tx_put(&c->ret->tx, to, s->head.version.index);
		*array_push(&answer.changes, c->a) = (struct stack_change){
			object_type_name(OBJECT_SERVICE), s->spec.name,
			s->head.id,
			.action = to != NULL ? STACK_UPDATE : STACK_UNCHANGED
		};
	}
	note_timeout(c);
	model_json_write(&stack_answer_type, &answer, &text);
	buf_putc(&text, '\n');
	if (c->ret->tx.count > 0)
		control_propose(c, 200, buf_cstr(&text));
	else
		control_reply_text(c, buf_cstr(&text));
}

/* ---- stop ---------------------------------------------------------------- */

static struct service *
stop(struct control *c, const struct service *s)
{
	struct service *to = s->stopped_at == 0 ? object_clone(s) : NULL;

	if (to != NULL)
		to->stopped_at = c->env->now.wall_ns;
	return to;
}

static struct strings
running_one_offs(struct control *c, const struct members *all)
{
	const struct task_span tasks =
		state_tasks_of_service(c->env->state, "");
	struct strings ret = { 0 };

	for (size_t i = 0; i < tasks.count; i++) {
		const struct task *t = tasks.v[i];

		if (!task_is_one_off(t) || task_state_ended(t->status.state))
			continue;
		for (uint32_t k = 0; k < all->count; k++)
			if (str_eq(all->v[k]->spec.name, t->service_name))
				*array_push(&ret, c->a) = arena_printf(
					c->a,
					"the one-off task %s keeps running: to "
					"stop it, run \"swarm stop %s\"",
					t->name, t->name);
	}
	return ret;
}

void
control_stack_stop(struct control *c)
{
	struct members all = { 0 };

	if (read_members(c, &all))
		decide(c, &all, stop,
		       (struct stack_answer){
			       .warnings = running_one_offs(c, &all) });
}

/* ---- start and restart --------------------------------------------------- */

/* A dependency that the request does not name is only started if it is stopped:
 * a start must not repeat a migration. */
static bool
is_to_run_again(struct control *c, const struct service *s)
{
	const struct strings *names = &c->r->params.services;
	const struct state *state = c->env->state;
	bool is_named = names->count == 0;

	if (!c->r->params.all || schedule_of(&s->spec, NULL))
		return false;
	for (uint32_t i = 0; i < names->count; i++)
		is_named |= stack_service_named(c, names->v[i]) == s;
	return is_named &&
	       (stack_has_completed(state, s) ||
		(s->job != NULL && job_run_of(state, s) == JOB_GIVEN_UP));
}

/* Its dependents wait for the new run, as in a deployment. */
static struct service *
run_again(struct control *c, const struct service *s)
{
	struct revision next = revision_pinned(c->env->state, s);
	struct service *to;

	next.spec.task.force_update++;
	to = spec_change_next(c->env->state, s, &next);
	to->ignored_depends =
		strings_copy(&s->ignored_depends, object_arena(to));
	to->stopped_at = 0;
	return to;
}

/* Failed tasks are tried again, as by a deployment. A failed restart is
 * cancelled, so that its failure is not attributed to this start. */
static struct service *
start(struct control *c, const struct service *s)
{
	const bool ends_restart = s->moving.count > 0 && update_is_paused(s);
	struct service *to;

	if (is_to_run_again(c, s))
		return run_again(c, s);
	if (s->stopped_at == 0 && !ends_restart &&
	    control_count_failing(c->env->state, s) == 0)
		return NULL;
	to = object_clone(s);
	to->stopped_at = 0;
	if (ends_restart) {
		to->moving = (struct strings){ 0 };
		to->update_status = NULL;
	}
	if (s->stopped_at != 0)
		return to;
	to->spec_version = s->head.version.index;
	to->retry_at = c->env->now.wall_ns;
	if (!update_is_paused(s) && !update_was_undone(s))
		to->update_status = NULL;
	return to;
}

void
control_stack_start(struct control *c)
{
	struct members all = { 0 };

	if (!read_members(c, &all))
		return;
	add_stopped_needs(c, &all);
	decide(c, &all, start, (struct stack_answer){ 0 });
}

static struct service *
restart(struct control *c, const struct service *s)
{
	const struct task_span tasks =
		state_tasks_of_service(c->env->state, s->head.id);
	struct strings ids = { 0 };
	struct service *to;

	for (size_t i = 0; i < tasks.count; i++)
		if (task_is_wanted(tasks.v[i]))
			*array_push(&ids, c->a) = tasks.v[i]->head.id;
	if (s->stopped_at != 0 || s->job != NULL || ids.count == 0)
		return start(c, s);
	to = object_clone(s);
	control_replace_tasks(c, to, &ids, "restart in progress");
	to->moving_restarts = true;
	to->retry_at = c->env->now.wall_ns;
	return to;
}

/* Returns false after a reply. A restart would finish an update, with the
 * version that may have failed. */
static bool
may_restart(struct control *c, const struct service *s)
{
	const char *why = NULL;

	if (s->stopped_at != 0)
		return true;
	if (s->job != NULL && c->r->params.services.count > 0)
		why = "it is a job: \"swarm service run\" runs it again";
	else if (s->moving.count == 0 && update_is_active(s))
		why = "an update is in progress: wait for it to finish";
	else if (s->moving.count == 0 && update_is_paused(s))
		why = "its update is paused: deploy again, or roll back";
	if (why != NULL)
		control_error(c->ret, 409,
			      "service %s cannot be restarted, because %s",
			      s->spec.name, why);
	return why == NULL;
}

static bool
keeps_crashing(const struct control *c, const struct service *s)
{
	const struct task_span tasks =
		state_tasks_of_service(c->env->state, s->head.id);

	for (size_t i = 0; i < tasks.count; i++)
		if (task_is_wanted(tasks.v[i]) &&
		    succession_keeps_crashing(c->env->state, tasks.v[i],
					      c->env->now.wall_ns))
			return true;
	return false;
}

static struct strings
new_containers(const struct control *c, const struct members *all)
{
	struct strings ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++)
		if (keeps_crashing(c, all->v[i]))
			*array_push(&ret, c->a) = arena_printf(
				c->a,
				"%s keeps crashing, so it gets a new "
				"container; to get the old one's files: swarm "
				"service recover %s",
				all->v[i]->spec.name, all->v[i]->spec.name);
	return ret;
}

void
control_stack_restart(struct control *c)
{
	struct members all = { 0 };

	if (!read_members(c, &all))
		return;
	for (uint32_t i = 0; i < all.count; i++)
		if (!may_restart(c, all.v[i]))
			return;
	add_stopped_needs(c, &all);
	decide(c, &all, restart,
	       (struct stack_answer){ .warnings = new_containers(c, &all) });
}

/* ---- deployments and rollbacks ------------------------------------------- */

static bool
is_all_stopped(const struct stack_work *w)
{
	bool any = false;

	state_each (struct service, s, w->c->env->state, OBJECT_SERVICE) {
		if (!str_eq(stack_of(&s->head), w->name))
			continue;
		if (s->stopped_at == 0)
			return false;
		any = true;
	}
	return any;
}

/* Returns the service as the transaction will write it. */
static struct service *
edit_service(struct tx *tx, const struct service *s)
{
	struct service *to;

	for (size_t i = 0; i < tx->count; i++) {
		to = tx->ops[i].object;
		if (tx->ops[i].type == OBJECT_SERVICE && to != NULL &&
		    str_eq(to->head.id, s->head.id))
			return to;
	}
	to = object_clone(s);
	tx_put(tx, to, s->head.version.index);
	return to;
}

static void
start_deployed(struct stack_work *w)
{
	for (size_t i = 0; i < w->count; i++) {
		struct stack_change *x = &w->changes[i];
		const struct service *s =
			state_get(w->c->env->state, OBJECT_SERVICE, x->id);

		if (s == NULL || s->stopped_at == 0 ||
		    x->action == STACK_REMOVE)
			continue;
		edit_service(&w->c->ret->tx, s)->stopped_at = 0;
		x->action = STACK_UPDATE;
		*array_add(&x->fields, w->c->a) =
			(struct stack_field){ FIELD_TASKS, "stopped",
					      "started" };
	}
}

void
stack_keep_stopped(struct stack_work *w)
{
	const struct state *state = w->c->env->state;
	const struct tx *tx = &w->c->ret->tx;
	const char *start = w->c->r->params.start;
	const bool is_asked = str_eq(start, "false");
	const bool is_stopped = is_asked || is_all_stopped(w);

	note_timeout(w->c);
	if (str_eq(start, START_IF_ALL_STOPPED)
		    ? is_stopped && w->c->r->params.only.count == 0
		    : start != NULL && !is_asked) {
		start_deployed(w);
		return;
	}
	for (size_t i = 0; i < tx->count; i++) {
		struct service *s = tx->ops[i].object;
		const struct service *was;

		if (tx->ops[i].type != OBJECT_SERVICE || s == NULL ||
		    state_get(state, OBJECT_SERVICE, s->head.id) != NULL)
			continue;
		was = state_named(state, OBJECT_SERVICE, s->spec.name);
		if (!is_stopped && (was == NULL || was->stopped_at == 0))
			continue;
		s->stopped_at = w->env.now.wall_ns;
		if (!is_asked)
			strings_add(&w->warnings, w->c->a,
				    control_stopped_text(s, w->c->a));
	}
	for (size_t i = 0; i < w->count && !is_asked; i++) {
		const struct service *s =
			state_get(state, OBJECT_SERVICE, w->changes[i].id);

		if (s != NULL && s->stopped_at != 0 &&
		    w->changes[i].action != STACK_REMOVE)
			strings_add(&w->warnings, w->c->a,
				    control_stopped_text(s, w->c->a));
	}
}
