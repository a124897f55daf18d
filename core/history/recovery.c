/*
 * recovery.c - rolls a stack back after its deployment has failed. That
 * restores the specifications, images, secrets and variables from just before
 * the deployment, and never any data. If there is an obstacle, the entry names
 * it.
 */
#include "core/api/stack/stack.h"
#include "core/base/check.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/history/history.h"
#include "core/manager/controllers.h"
#include "core/manager/homes/source.h"
#include "core/model/point.h"
#include "core/progress/remains.h"

struct way_back {
	const struct stack_entry *to; /* NULL: there is no earlier version */
	const char *obstacle;	      /* NULL: none */
};

/* ---- whether and where --------------------------------------------------- */

static bool
has_restore_point(const struct state *s, const struct stack_entry *to)
{
	state_each (struct point, p, s, OBJECT_POINT)
		if (p->origin == POINT_BEFORE_DEPLOY &&
		    p->phase == POINT_READY && p->entry == to->number &&
		    str_eq(p->stack, to->stack))
			return true;
	return false;
}

/* Returns a source that a task has been able to change since then, or NULL. */
static const char *
exposed_source(const struct state *state, const struct service *s,
	       int64_t since, struct arena *a)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];
		struct sources sources;

		if (t->head.created_at < since ||
		    (t->status.state != TASK_STARTING && t->running_at == 0 &&
		     t->status.container == NULL))
			continue;
		sources = sources_of(s, &t->spec, a);
		for (uint32_t k = 0; k < sources.count; k++)
			if (sources.v[k].writes && sources.v[k].may_tie)
				return sources.v[k].text;
	}
	return NULL;
}

static bool
existed_in(const struct stack_entry *to, const struct service *s)
{
	for (uint32_t i = 0; i < to->state->services.count; i++)
		if (str_eq(to->state->services.v[i].spec.name, s->spec.name))
			return true;
	return false;
}

/* A new version may convert its data to a format that the old one damages. */
static const char *
data_obstacle(const struct state *state, const struct stack_entry *e,
	      const struct stack_entry *to, struct arena *a)
{
	for (uint32_t i = 0; i < e->members.count; i++) {
		const struct service *s =
			state_get(state, OBJECT_SERVICE, e->members.v[i].id);
		const char *source =
			s != NULL && e->members.v[i].is_new && existed_in(to, s)
				? exposed_source(state, s, e->changed_at, a)
				: NULL;

		if (source != NULL)
			return arena_printf(a,
					    "the new version of %s may have "
					    "changed %s, and there is no "
					    "restore point",
					    s->spec.name, source);
	}
	return NULL;
}

static bool
has_ever_worked(struct entries all, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
		if (all.v[i]->was_settled ||
		    all.v[i]->result == ENTRY_SUCCEEDED)
			return true;
	return false;
}

static struct way_back
find_way(const struct state *s, const struct stack_entry *e, struct arena *a)
{
	const struct entries all = history_entries(s, e->stack, a);
	const struct entry_member *culprit =
		members_find(e, e->failure->service_id);
	const struct stack_entry *last = all.v[rollback_last_change(all)];
	struct way_back w = { 0 };
	uint32_t at = 0, before;

	while (all.v[at]->number != e->number)
		at++;
	if (!has_ever_worked(all, at))
		return w;
	/* A deployment that was overtaken has never proved to work. */
	before = --at;
	while (at > 0 && all.v[at]->kind == ENTRY_DEPLOY &&
	       all.v[at]->result == ENTRY_OVERTAKEN && !all.v[at]->was_settled)
		at--;
	w.to = all.v[at];
	if (last->number != e->number)
		w.obstacle = arena_printf(a, "%s has changed the stack since",
					  last->author);
	else if (w.to->state == NULL)
		w.obstacle = "the earlier version was too large to be kept";
	else if (w.to->state->services.count == 0)
		w.to = NULL;
	else if (culprit->was_failing && at == before)
		w.obstacle = arena_printf(
			a, "%s was already failing before this deployment",
			e->failure->service);
	else if (!has_restore_point(s, w.to))
		w.obstacle = data_obstacle(s, e, w.to, a);
	return w;
}

/* ---- the record ---------------------------------------------------------- */

static void
set_outcome(struct stack_entry *e, const char *outcome)
{
	struct arena *a = object_arena(e);

	if (outcome != NULL)
		e->why = arena_printf(a, "%s. %s",
				      e->failure != NULL ? e->failure->cause
							 : e->why,
				      outcome);
	if (e->failure == NULL)
		return;
	e->failure->is_rollback_due = false;
	e->failure->outcome = arena_strdup(a, outcome);
}

/* why may be NULL. */
static void
leave_as_is(const struct state *s, struct stack_entry *e, const char *why,
	    struct arena *a)
{
	struct remains r = { 0 };

	for (uint32_t i = 0; e->kind == ENTRY_DEPLOY && i < e->changes.count;
	     i++)
		remains_add(&r, &e->changes.v[i],
			    state_get(s, OBJECT_SERVICE, e->changes.v[i].id),
			    a);
	set_outcome(e, why != NULL || (r.has_earlier && r.names.count > 0)
			       ? remains_text(&r, why, e->stack, a)
			       : NULL);
}

static bool
has_new_version(const struct stack_entry *e)
{
	for (uint32_t i = 0; i < e->members.count; i++)
		if (e->members.v[i].is_new)
			return true;
	return false;
}

static struct entry_failure
failure_of(const struct entry_verdict *v)
{
	struct entry_failure f = { .cause = v->why };

	if (v->culprit != NULL) {
		f.service = v->culprit->spec.name;
		f.service_id = v->culprit->head.id;
	}
	if (v->task != NULL) {
		f.task_id = v->task->head.id;
		f.last_lines = v->task->status.last_lines;
	}
	return f;
}

/* A failure without a culprit, such as a proxy that is down, is not the fault
 * of the new version. */
void
recovery_plan(const struct state *s, struct stack_entry *e,
	      const struct entry_verdict *v, struct arena *a)
{
	const struct entry_failure f = failure_of(v);
	const struct entry_member *culprit = members_find(e, f.service_id);
	struct way_back w = { 0 };

	if (e->members.count > 0)
		e->failure =
			model_dup(&entry_failure_type, &f, object_arena(e));
	if (culprit != NULL && culprit->rolls_back && has_new_version(e))
		w = find_way(s, e, a);
	if (w.to != NULL && w.obstacle == NULL)
		e->failure->is_rollback_due = true;
	else
		leave_as_is(s, e, w.obstacle, a);
}

/* ---- the rollback -------------------------------------------------------- */

void
recovery_give_up(struct control *c, const char *why)
{
	struct stack_entry *e = object_clone(c->env->record);

	leave_as_is(c->env->state, e, why, c->a);
	control_reply_fini(c->ret);
	tx_put(&c->ret->tx, e, c->env->record->head.version.index);
}

/* An unchanged service may only get its failed tasks replaced. */
static bool
changes_version(const struct stack_entry *e, const struct stack_change *x)
{
	const struct entry_member *m = members_find(e, x->id);

	return m == NULL || m->is_new;
}

/* Links the failed entry and the rollback's, in the same transaction. */
static void
link_entries(struct control *c, const struct stack_entry *to)
{
	const struct tx *tx = &c->ret->tx;
	struct stack_entry *failed = NULL, *made = NULL;
	struct name_list names = { 0 };

	for (size_t i = 0; i < tx->count; i++) {
		struct stack_entry *e = tx->ops[i].object;

		if (tx->ops[i].type != OBJECT_ENTRY || e == NULL ||
		    !str_eq(e->stack, to->stack))
			continue;
		if (str_eq(e->head.id, c->env->record->head.id))
			failed = e;
		if (made == NULL || e->number > made->number)
			made = e;
	}
	check(failed != NULL && made != failed);
	made->returns_to.v = to->number;
	made->failure = model_dup(
		&entry_failure_type,
		&(struct entry_failure){ .cause = failed->failure->cause },
		object_arena(made));
	failed->failure->rollback_id =
		arena_strdup(object_arena(failed), made->head.id);
	for (uint32_t i = 0; i < made->changes.count; i++)
		if (changes_version(made, &made->changes.v[i]))
			name_list_add(&names, c->a, made->changes.v[i].name);
	set_outcome(failed,
		    arena_printf(c->a,
				 "Rolled back to revision %llu%s%s. Data was "
				 "not rolled back%s",
				 (unsigned long long)to->number,
				 names.count > 0 ? ": " : "",
				 name_list_text(&names, c->a),
				 has_restore_point(c->env->state, to)
					 ? arena_printf(c->a,
							"; to restore it, too: "
							"swarm stack rollback "
							"--with-data %s",
							to->stack)
					 : "."));
}

/* It accepts the loss of the new values, but it neither ends a running job nor
 * puts data at risk. */
void
recovery_run(struct control *c)
{
	const struct stack_entry *e = c->env->record;
	const struct way_back w = find_way(c->env->state, e, c->a);
	struct request r = { .op = OP_STACK_ROLLBACK,
			     .target = e->stack,
			     .api_minor = API_MINOR_MAX,
			     .login = "swarm",
			     .node_id = "-" };
	struct control asked = *c;

	if (w.to == NULL || w.obstacle != NULL) {
		recovery_give_up(c, w.obstacle);
		return;
	}
	r.query = kvs_with(&r.query, c->a, "accept", "value");
	r.query =
		kvs_with(&r.query, c->a, "message",
			 arena_printf(c->a, "back to %llu, because %llu failed",
				      (unsigned long long)w.to->number,
				      (unsigned long long)e->number));
	asked.r = &r;
	rollback_to_state(&asked, w.to->state);
	if (c->ret->status < 400)
		link_entries(c, w.to);
	else if (queue_reason(c->ret, c->a) == NULL)
		recovery_give_up(c, arena_strdup(c->a, c->ret->why));
}

/* ---- the problem --------------------------------------------------------- */

/* Returns the stack's last change if it is an automatic rollback that still
 * names the cause of the failure; or NULL. */
static const struct stack_entry *
unanswered(const struct state *s, const char *stack, struct arena *a)
{
	const struct entries all = history_entries(s, stack, a);
	const struct stack_entry *e =
		all.count > 0 ? all.v[rollback_last_change(all)] : NULL;

	return e != NULL && e->returns_to.set && e->failure != NULL &&
			       e->result != ENTRY_FAILED
		       ? e
		       : NULL;
}

void
recovery_acknowledge(const struct control *c, struct edits *edits)
{
	const struct stack_entry *e =
		unanswered(c->env->state, c->r->target, c->a);

	if (e != NULL)
		((struct stack_entry *)edits_change(edits, e))->failure = NULL;
}

/* Without this problem, a rollback after "swarm up -d" would go unnoticed. */
static bool
find_rolled_back(const struct search *s, const void *object,
		 struct problem *ret)
{
	const struct stack_entry *e = object;

	if (!e->returns_to.set ||
	    unanswered(s->env->state, e->stack, s->a) != e)
		return false;
	ret->since = e->head.created_at;
	ret->cause = arena_printf(s->a,
				  "its last deployment failed and was rolled "
				  "back: %s",
				  e->failure->cause);
	ret->remedy = arena_printf(s->a,
				   "fix the cause and deploy again, or keep "
				   "this version: swarm stack rollback %s",
				   e->stack);
	return true;
}

const struct finder recovery_problems[] = {
	{ 472, "deployment-rolled-back", OBJECT_ENTRY, find_rolled_back },
	{ 0 },
};
