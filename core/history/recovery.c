/*
 * recovery.c - carries out core/manager/update/policy.h for a stack whose
 * deployment has failed. A rollback restores the specifications, images,
 * secrets and variables from just before the deployment, and never any data. If
 * there is an obstacle, the entry names it.
 */
#include "core/api/stack/stack.h"
#include "core/base/check.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/controllers.h"
#include "core/manager/homes/renewal.h"
#include "core/manager/homes/source.h"
#include "core/manager/update/commands.h"
#include "core/manager/update/startup.h"
#include "core/model/image/load.h"
#include "core/model/image/pin.h"
#include "core/model/status.h"
#include "core/progress/remains.h"

struct way_back {
	const struct stack_entry *to; /* NULL: there is nowhere to go */
	const char *obstacle;	      /* NULL: none */
	struct strings
		kept; /* the names of the services that stay as they are */
	enum point_standing point;
	/* The decision depends on a node that has not reported yet. */
	bool awaits_report;
};

/* ---- whether and where --------------------------------------------------- */

static enum point_standing
find_point(const struct control_env *env, const struct stack_entry *of)
{
	feature_each (f, find_point)
		return (*f)->find_point(env, of->stack, of->number);
	return POINT_IS_ABSENT;
}

static bool
has_run_since(const struct task *t, int64_t since)
{
	return t->head.created_at >= since &&
	       (t->status.state == TASK_STARTING || t->running_at != 0 ||
		t->status.container != NULL);
}

static bool
has_used_data(const struct state *state, const struct service *s, int64_t since,
	      struct arena *a)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (has_run_since(all.v[i], since))
			return startup_writes_data(s, a);
	return false;
}

/* Returns a source that a task has been able to change since then, and that a
 * restore point could have; or NULL. */
static const char *
exposed_source(const struct state *state, const struct service *s,
	       const struct revision *was, int64_t since, struct arena *a)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	const bool is_renewed = renewal_is_undone_by(s, &was->spec);

	for (size_t i = 0; i < all.count; i++) {
		struct sources sources;

		if (!has_run_since(all.v[i], since))
			continue;
		sources = sources_of(s, &all.v[i]->spec, a);
		for (uint32_t k = 0; k < sources.count; k++)
			if (sources.v[k].writes && sources.v[k].may_tie &&
			    (sources.v[k].unnamed == NULL || !is_renewed))
				return sources.v[k].unnamed
					       ?: sources.v[k].text;
	}
	return NULL;
}

static const struct revision *
revision_in(const struct stack_entry *to, const struct service *s)
{
	for (uint32_t i = 0; i < to->state->services.count; i++)
		if (str_eq(to->state->services.v[i].spec.name, s->spec.name))
			return &to->state->services.v[i];
	return NULL;
}

/* A database often cannot read its files after a newer version has run. */
static bool
stays(const struct service *s, const struct revision *was, bool is_exposed,
      const struct service *culprit)
{
	const bool has_new_image =
		!str_eq(spec_image(&s->spec), spec_image(&was->spec)) ||
		!image_pin_agrees(s->pin, was->pin);

	return culprit != NULL && s->job == NULL && !update_is_paused(s) &&
	       policy_decide((struct policy_facts){
		       SYMPTOM_BYSTANDER,
		       .has_upgraded_data = has_new_image && is_exposed,
		       .shares_failed_image = startup_shares_image(
			       s, culprit) }) == POLICY_LEAVE;
}

/* Chooses the services that stay, and checks the data of the others. */
static void
weigh_data(const struct state *state, const struct stack_entry *e,
	   struct way_back *w, struct arena *a)
{
	const struct service *culprit =
		state_get(state, OBJECT_SERVICE, e->failure->service_id);
	const char *risk = NULL;
	bool reverts = false;

	for (uint32_t i = 0; i < e->members.count; i++) {
		const struct service *s =
			state_get(state, OBJECT_SERVICE, e->members.v[i].id);
		const struct revision *was;
		const char *source;

		if (s == NULL || !e->members.v[i].is_new)
			continue;
		was = revision_in(w->to, s);
		source = was != NULL ? exposed_source(state, s, was,
						      e->changed_at, a)
				     : NULL;
		if (was != NULL &&
		    stays(s, was, has_used_data(state, s, e->changed_at, a),
			  culprit)) {
			strings_add(&w->kept, a, s->spec.name);
			continue;
		}
		reverts = true;
		if (source != NULL && risk == NULL)
			risk = arena_printf(a,
					    "the new version of %s may have "
					    "changed %s, and there is no "
					    "restore point that can be used",
					    s->spec.name, source);
	}
	w->awaits_report = risk != NULL && w->point == POINT_IS_UNKNOWN;
	if (!reverts && w->kept.count > 0)
		w->obstacle = arena_printf(
			a, "the new image of %s may have upgraded its data",
			w->kept.v[0]);
	else if (policy_decide((struct policy_facts){
			 SYMPTOM_FAILED, .has_exposed_data = risk != NULL,
			 .has_usable_point = w->point != POINT_IS_ABSENT }) ==
		 POLICY_LEAVE)
		w->obstacle = risk;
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
find_way_back(const struct control_env *env, struct entries all,
	      const struct stack_entry *e, struct arena *a)
{
	const struct entry_member *culprit =
		members_find(e, e->failure->service_id);
	struct way_back w = { 0 };
	uint32_t at = history_index(all, e->number), before;

	if (!has_ever_worked(all, at))
		return w;
	/* A deployment that was overtaken has never proved to work. */
	before = --at;
	while (at > 0 && all.v[at]->kind == ENTRY_DEPLOY &&
	       all.v[at]->result == ENTRY_OVERTAKEN && !all.v[at]->was_settled)
		at--;
	/* A failed event has no other version to return to. */
	if (events_end_of(all, at) > e->number)
		return w;
	w.to = all.v[at];
	w.point = find_point(env, w.to);
	if (w.to->state == NULL)
		return w;
	if (w.to->state->services.count == 0)
		w.to = NULL;
	else if (culprit->was_failing && at == before)
		w.obstacle = arena_printf(
			a, "%s was already failing before this deployment",
			e->failure->service);
	else
		weigh_data(env->state, e, &w, a);
	return w;
}

/* Leads from a failed automatic rollback to the deployment that it has undone.
 * There is no such way from that return, so the stack does not oscillate. */
static struct way_back
find_way_forward(const struct control_env *env, struct entries all,
		 const struct stack_entry *e)
{
	struct way_back w = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct stack_entry *x = all.v[i];

		if (x->number == e->returns_to.v)
			w.point = find_point(env, x);
		if (x->kind == ENTRY_DEPLOY && x->failure != NULL &&
		    str_eq(x->failure->rollback_id, e->head.id))
			w.to = x;
	}
	return w;
}

/* The command may be a migration. Afterwards, the new version may work, and the
 * old one may not. So the rollback does not wait for it either. */
static void
spare_commands(const struct control_env *env, const struct stack_entry *e,
	       struct way_back *w, struct arena *a)
{
	const struct user_commands c =
		commands_in(env->controllers, e->stack, e->changed_at);

	w->awaits_report |= env->now.mono_ms < c.unknown_until_ms;
	if (c.service != NULL)
		w->obstacle = arena_printf(
			a, "a command is running in the new version of %s",
			c.service);
}

static struct way_back
find_way(const struct control_env *env, const struct stack_entry *e,
	 struct arena *a)
{
	const struct entries all = history_entries(env->state, e->stack, a);
	const struct stack_entry *last = all.v[history_last_request(all)];
	struct way_back w = e->returns_to.set ? find_way_forward(env, all, e)
					      : find_way_back(env, all, e, a);

	if (w.to != NULL && last->number != e->number)
		w.obstacle = arena_printf(a, "%s has changed the stack since",
					  last->author);
	else if (w.to != NULL && w.to->state == NULL)
		w.obstacle = "the earlier version was too large to be kept";
	if (w.to != NULL && w.obstacle == NULL)
		spare_commands(env, e, &w, a);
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
	const struct entries all = history_entries(s, e->stack, a);
	const uint32_t at = history_index(all, e->number);
	const bool deploys_version = e->kind == ENTRY_DEPLOY &&
				     at < all.count &&
				     events_revision_of(all, at) == at;
	struct remains r = { 0 };

	for (uint32_t i = 0; deploys_version && i < e->changes.count; i++)
		remains_add(&r, &e->changes.v[i],
			    state_get(s, OBJECT_SERVICE, e->changes.v[i].id),
			    a);
	if (e->returns_to.set)
		why = NULL;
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

/* An old version that finds no node or no image says nothing about the data. */
static bool
asks_for_action(const struct stack_entry *e, const struct entry_verdict *v,
		const struct entry_member *culprit)
{
	if (culprit == NULL || !has_new_version(e))
		return false;
	if (!e->returns_to.set)
		return culprit->rolls_back;
	return v->facts.symptom == SYMPTOM_NOT_READY ||
	       (v->task != NULL && startup_has_exited(v->task));
}

/* A failure without a culprit, such as a proxy that is down, is not the fault
 * of the new version. */
void
recovery_plan(const struct control_env *env, struct stack_entry *e,
	      const struct entry_verdict *v, struct arena *a)
{
	const struct entry_failure f = failure_of(v);
	struct policy_facts facts = v->facts;
	struct way_back w = { 0 };

	if (e->members.count > 0)
		e->failure =
			model_dup(&entry_failure_type, &f, object_arena(e));
	if (asks_for_action(e, v, members_find(e, f.service_id)))
		w = find_way(env, e, a);
	facts.is_rollback = e->returns_to.set;
	if (w.to != NULL && policy_decide(facts) == POLICY_LEAVE)
		w.obstacle = arena_printf(a,
					  "%s may be migrating data, and was "
					  "left running",
					  f.service);
	if (w.to != NULL && w.obstacle == NULL)
		e->failure->is_rollback_due = true;
	else
		leave_as_is(env->state, e, w.obstacle, a);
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

static const char *
back_text(const struct stack_entry *made, const struct way_back *w,
	  struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct name_list names = { 0 };

	for (uint32_t i = 0; i < made->changes.count; i++)
		if (changes_version(made, &made->changes.v[i]))
			name_list_add(&names, a, made->changes.v[i].name);
	buf_printf(&text, "Rolled back to revision %llu%s%s. ",
		   (unsigned long long)w->to->number,
		   names.count > 0 ? ": " : "", name_list_text(&names, a));
	for (uint32_t i = 0; i < w->kept.count; i++)
		buf_printf(&text,
			   "%s was not downgraded, because its new image may "
			   "have upgraded its data. ",
			   w->kept.v[i]);
	buf_puts(&text, "Data was not rolled back");
	if (w->point == POINT_IS_USABLE)
		buf_printf(&text,
			   "; to restore it, too: swarm stack rollback "
			   "--with-data %s",
			   made->stack);
	else
		buf_putc(&text, '.');
	return arena_strdup(a, buf_cstr(&text));
}

static const char *
forward_advice(const char *stack, enum point_standing point, struct arena *a)
{
	return point != POINT_IS_ABSENT
		       ? arena_printf(a,
				      "restore the old version with its data: "
				      "swarm stack rollback --with-data %s",
				      stack)
		       : "restore a backup, because there is no restore point "
			 "that can be used";
}

static const char *
forward_text(const struct way_back *w, struct arena *a)
{
	return arena_printf(a,
			    "The old version does not start on the current "
			    "data, so the stack was returned to revision %llu. "
			    "Deploy a fix, or %s",
			    (unsigned long long)w->to->number,
			    forward_advice(w->to->stack, w->point, a));
}

/* An automatic action is not a user's verdict. So the broken version does not
 * become the previous one, to which "service rollback" goes. And a version that
 * has failed on the data is none to fall back to. */
static void
keep_versions(const struct control *c)
{
	const struct tx *tx = &c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		struct service *s = tx->ops[i].object;
		const struct service *from;

		if (tx->ops[i].type != OBJECT_SERVICE || s == NULL)
			continue;
		from = state_get(c->env->state, OBJECT_SERVICE, s->head.id);
		if (c->env->record->returns_to.set) {
			s->fallback = NULL;
		} else if (from != NULL &&
			   (!model_equal(&service_spec_type, &from->spec,
					 &s->spec) ||
			    !image_pin_agrees(from->pin, s->pin))) {
			s->previous_spec = model_dup(&service_spec_type,
						     &s->spec, object_arena(s));
			s->previous_pin = s->pin;
			s->previous_registry_auth = s->registry_auth;
			s->previous_never_ran = s->never_ran;
		}
	}
}

/* Links the failed entry and the rollback's, in the same transaction. */
static void
link_entries(struct control *c, const struct way_back *w)
{
	const struct stack_entry *to = w->to;
	const struct tx *tx = &c->ret->tx;
	struct stack_entry *failed = NULL, *made = NULL;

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
	made->kept = strings_copy(&w->kept, object_arena(made));
	made->failure = model_dup(
		&entry_failure_type,
		&(struct entry_failure){ .cause = failed->failure->cause },
		object_arena(made));
	failed->failure->rollback_id =
		arena_strdup(object_arena(failed), made->head.id);
	set_outcome(failed, failed->returns_to.set ? forward_text(w, c->a)
						   : back_text(made, w, c->a));
}

/* It accepts the loss of the new values, but it neither ends a running job nor
 * puts data at risk. */
void
recovery_run(struct control *c)
{
	const struct stack_entry *e = c->env->record;
	const struct way_back w = find_way(c->env, e, c->a);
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
	if (w.awaits_report)
		return;
	strings_add(&r.params.accept, c->a, "value");
	r.params.message =
		arena_printf(c->a, "back to %llu, because %llu failed",
			     (unsigned long long)w.to->number,
			     (unsigned long long)e->number);
	asked.r = &r;
	rollback_to_state(&asked, rollback_except(c->env->state, w.to->state,
						  &w.kept, c->a));
	if (c->ret->status < 400) {
		keep_versions(c);
		link_entries(c, &w);
	} else if (queue_reason(c->ret, c->a) == NULL) {
		recovery_give_up(c, arena_strdup(c->a, c->ret->why));
	}
}

/* ---- the problem --------------------------------------------------------- */

/* Returns the stack's last change if it is an automatic rollback that still
 * names the cause of the failure; or NULL. */
static const struct stack_entry *
unanswered(const struct state *s, const char *stack, struct arena *a)
{
	const struct entries all = history_entries(s, stack, a);
	const struct stack_entry *e =
		all.count > 0 ? all.v[history_last_request(all)] : NULL;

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
	if (rollback_undone_for(history_entries(s->env->state, e->stack, s->a),
				e) != NULL) {
		ret->cause = arena_printf(
			s->a,
			"its last deployment failed, but is in place again, "
			"because the rollback failed too: %s",
			e->failure->cause);
		ret->remedy = arena_printf(s->a,
					   "deploy again, or return to the old "
					   "version with its data: swarm stack "
					   "rollback --with-data %s",
					   e->stack);
		return true;
	}
	ret->cause = arena_printf(s->a,
				  "its last deployment failed and was rolled "
				  "back: %s",
				  e->failure->cause);
	ret->can_keep = true;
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
