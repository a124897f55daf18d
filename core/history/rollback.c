/* rollback.c - chooses the entry that a rollback returns to, and lists what
 * differs from it. core/api/stack/rollback.c turns that into a transaction. */
#include "core/api/secret.h"
#include "core/api/stack/stack.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/controllers.h"
#include "core/manager/rotation.h"
#include "core/manager/update/revision.h"
#include "core/model/image/pin.h"
#include "core/model/drill.h"

struct way {
	struct control *c;
	const char *stack;
	struct stack_state to; /* a copy, which may be changed */
	/* Only the objects in which this state differs from "to" are reverted.
	 * NULL means all objects. */
	const struct stack_state *only;
	struct stack_undo undo;
};

/* ---- the differences ----------------------------------------------------- */

static const struct revision *
service_in(const struct stack_state *s, const char *name)
{
	for (uint32_t i = 0; s != NULL && i < s->services.count; i++)
		if (str_cmp_nocase(s->services.v[i].spec.name, name) == 0)
			return &s->services.v[i];
	return NULL;
}

static bool
has_network(const struct stack_state *s, const char *name)
{
	for (uint32_t i = 0; i < s->networks.count; i++)
		if (str_cmp_nocase(s->networks.v[i].name, name) == 0)
			return true;
	return false;
}

/* A service that is not reverted keeps the effects of later events. It is
 * listed all the same, so that its failed tasks are started again. */
static void
add_services(struct way *w)
{
	for (uint32_t i = 0; i < w->to.services.count; i++) {
		const struct revision *r = &w->to.services.v[i];
		const struct revision *left = service_in(w->only, r->spec.name);
		const struct service *s = state_named(
			w->c->env->state, OBJECT_SERVICE, r->spec.name);
		const bool stays =
			s != NULL && left != NULL &&
			image_pin_agrees(left->pin, r->pin) &&
			model_equal(&service_spec_type, &left->spec, &r->spec);

		*array_push(&w->undo.was.services, w->c->a) =
			stays ? revision_of(s) : *r;
	}
}

static void
add_newcomers(struct way *w)
{
	const struct stack_state now =
		capture_stack(w->c->env->state, w->stack, w->c->a);

	for (uint32_t i = 0; i < now.services.count; i++)
		if (service_in(&w->to, now.services.v[i].spec.name) == NULL)
			*array_push(&w->undo.new_services, w->c->a) =
				now.services.v[i].spec.name;
	for (uint32_t i = 0; i < now.networks.count; i++)
		if (!has_network(&w->to, now.networks.v[i].name))
			*array_push(&w->undo.new_networks, w->c->a) =
				now.networks.v[i].name;
}

/* Services of other stacks also get the previous data. */
static void
add_readers(struct way *w, const struct content_owner *was)
{
	const struct state *state = w->c->env->state;

	state_each (struct service, s, state, OBJECT_SERVICE) {
		struct revision *r;

		if (str_eq(stack_of(&s->head), w->stack) ||
		    service_is_of_drill(s) ||
		    !control_secret_is_outdated(&s->spec, was))
			continue;
		r = (struct revision *)service_in(&w->undo.was, s->spec.name);
		if (r == NULL) {
			const struct revision now = revision_pinned(state, s);

			r = array_push(&w->undo.was.services, w->c->a);
			*r = *revision_copy(&now, w->c->a);
		}
		(void)control_secret_pin(&r->spec, was, was->content);
	}
}

/* A secret that was removed and created again has another ID. */
static void
follow_id(struct way *w, struct content_owner *was, const char *id)
{
	for (uint32_t i = 0; i < w->to.services.count; i++) {
		const struct ref_list l = control_secret_list_of(
			w->to.services.v[i].spec.task.container,
			was->head.type);

		for (uint32_t k = 0; k < l.count; k++)
			if (str_eq(l.v[k].id, was->head.id))
				l.v[k].id = id;
	}
	was->head.id = id;
}

static void
keep_rotation(struct way *w, struct content_owner *was,
	      const struct content_owner *is)
{
	was->rotated_after = is->rotated_after;
	if (!rotation_has_replaced(w->c->env->state, is, was->content) ||
	    rotation_is_waived(&w->c->r->params.accept, is->spec.name))
		return;
	was->content = is->content;
	was->spec.templating = is->spec.templating;
}

/* One from outside of the stack is only created again. */
static struct content_owners
owners_to_restore(struct way *w, enum object_type type)
{
	const struct content_owners *all = stack_owners(&w->to, type);
	struct content_owners ret = { 0 };

	for (uint32_t i = 0; i < all->count; i++) {
		struct content_owner *was = &all->v[i];
		const struct content_owner *is =
			state_named(w->c->env->state, type, was->spec.name);

		was->head.type = type;
		if (is != NULL) {
			follow_id(w, was, is->head.id);
			keep_rotation(w, was, is);
		}
		if (is != NULL &&
		    (!str_eq(stack_of(&was->head), w->stack) ||
		     (str_eq(is->content, was->content) &&
		      model_equal(&secret_spec_type, &is->spec, &was->spec))))
			continue;
		*array_push(&ret, w->c->a) = *was;
		add_readers(w, was);
	}
	return ret;
}

static void
go_back(struct control *c, const struct stack_state *to,
	const struct stack_state *only, struct strings warnings)
{
	struct way w = { c, c->r->target, .only = only };

	model_copy(&stack_state_type, to, c->a, &w.to);
	w.undo.was.secrets = owners_to_restore(&w, OBJECT_SECRET);
	w.undo.was.configs = owners_to_restore(&w, OBJECT_CONFIG);
	w.undo.was.networks = w.to.networks;
	c->ret->variables = w.to.variables;
	add_services(&w);
	add_newcomers(&w);
	stack_return(c, &w.undo, warnings);
}

void
rollback_to_state(struct control *c, const struct stack_state *to)
{
	go_back(c, to, NULL, (struct strings){ 0 });
}

static void
keep_networks(const struct state *s, const struct task_spec *t,
	      struct stack_state *to, struct arena *a)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const struct network *n =
			state_get(s, OBJECT_NETWORK, t->networks.v[i].target);

		if (n != NULL && stack_of(&n->head) != NULL &&
		    !has_network(to, n->name))
			*array_push(&to->networks, a) = *n;
	}
}

const struct stack_state *
rollback_except(const struct state *s, const struct stack_state *to,
		const struct strings *kept, struct arena *a)
{
	struct stack_state *ret = arena_dup(a, to, sizeof(*to));

	ret->services.v = NULL;
	ret->networks.v = NULL;
	ret->services.count = ret->networks.count = 0;
	for (uint32_t i = 0; i < to->networks.count; i++)
		*array_push(&ret->networks, a) = to->networks.v[i];
	for (uint32_t i = 0; i < to->services.count; i++) {
		const struct revision *r = &to->services.v[i];
		const struct service *now =
			strings_has(kept, r->spec.name)
				? state_named(s, OBJECT_SERVICE, r->spec.name)
				: NULL;

		*array_push(&ret->services, a) =
			now != NULL ? revision_of(now) : *r;
		if (now != NULL)
			keep_networks(s, &now->spec.task, ret, a);
	}
	return ret;
}

/* ---- which entry --------------------------------------------------------- */

/* The changes alone do not show which revision was chosen, or that it has
 * failed. */
static struct strings
notes_on(const struct control *c, const struct stack_entry *to,
	 const char *warning)
{
	const struct entries all =
		history_entries(c->env->state, to->stack, c->a);
	const uint64_t from = all.v[rollback_last_change(all)]->number;
	struct strings ret = { 0 };

	if (c->r->params.dry_run && to->number < from)
		strings_add(&ret, c->a,
			    arena_printf(c->a,
					 "This rolls back from revision %llu "
					 "to revision %llu.",
					 (unsigned long long)from,
					 (unsigned long long)to->number));
	if (to->result == ENTRY_FAILED)
		strings_add(
			&ret, c->a,
			arena_printf(
				c->a,
				"Revision %llu failed, and may fail again: %s",
				(unsigned long long)to->number,
				str_or(to->why, "no reason is known")));
	if (warning != NULL)
		strings_add(&ret, c->a, warning);
	return ret;
}

static void
return_to_entry(struct control *c, const struct stack_entry *e,
		const struct stack_state *only, const char *warning)
{
	const bool is_newest =
		e->number == history_newest(c->env->state, e->stack);
	struct request r = *c->r;
	struct control named = *c;
	struct stack_state now;

	if (e->state == NULL && !is_newest) {
		control_error(c->ret, 409,
			      "revision %llu of stack %s was too large to be "
			      "stored: deploy its compose files instead",
			      (unsigned long long)e->number, e->stack);
		return;
	}
	if (is_newest)
		now = capture_stack(c->env->state, e->stack, c->a);
	if (r.params.message == NULL)
		r.params.message = arena_printf(c->a, "back to %llu",
						(unsigned long long)e->number);
	named.r = &r;
	go_back(&named, is_newest ? &now : e->state, only,
		notes_on(c, e, warning));
}

static void
return_to_number(struct control *c, struct entries all, const char *text)
{
	uint64_t number = 0;
	const bool is_number = str_to_u64(text, &number);

	for (uint32_t i = 0; is_number && i < all.count; i++)
		if (all.v[i]->number == number) {
			return_to_entry(c, all.v[i], NULL, NULL);
			return;
		}
	control_error(c->ret, 404,
		      "stack %s has no revision %.20s: see \"swarm stack "
		      "history %s\"",
		      c->r->target, text, c->r->target);
}

uint32_t
rollback_last_change(struct entries all)
{
	return events_revision_of(all, all.count - 1);
}

/* A version that was rolled back may have looked well between two crashes. */
static bool
has_worked(const struct stack_entry *e)
{
	if (e->failure != NULL && !str_empty(e->failure->rollback_id))
		return false;
	return e->was_settled ||
	       (e->result == ENTRY_SUCCEEDED && e->kind != ENTRY_SCALE);
}

/* Returns NULL unless e is an automatic rollback whose target is still kept. */
static const struct stack_entry *
restored_by(struct entries all, const struct stack_entry *e)
{
	for (uint32_t i = 0; e->returns_to.set && i < all.count; i++)
		if (all.v[i]->number == e->returns_to.v)
			return all.v[i];
	return NULL;
}

/* Returns the automatic rollback of e, or NULL. */
static const struct stack_entry *
rollback_of(struct entries all, const struct stack_entry *e)
{
	for (uint32_t i = 0; e->failure != NULL && i < all.count; i++)
		if (str_eq(all.v[i]->head.id, e->failure->rollback_id))
			return all.v[i];
	return NULL;
}

const struct stack_entry *
rollback_undone_for(struct entries all, const struct stack_entry *e)
{
	const struct stack_entry *to = restored_by(all, e);
	const struct stack_entry *back =
		to != NULL ? rollback_of(all, to) : NULL;

	return back != NULL && rollback_of(all, back) == e ? to : NULL;
}

/* Returns the automatic rollback that the last change is, or has undone. */
static const struct stack_entry *
last_automatic(struct entries all)
{
	const struct stack_entry *last = all.v[rollback_last_change(all)];
	const struct stack_entry *deployed = rollback_undone_for(all, last);

	if (deployed != NULL)
		return rollback_of(all, deployed);
	return restored_by(all, last) != NULL ? last : NULL;
}

const struct stack_entry *
rollback_target(struct entries all)
{
	const uint32_t last = all.count > 0 ? rollback_last_change(all) : 0;
	uint32_t to;

	/* "swarm up || swarm rollback" means that same version. */
	if (all.count > 0 && last_automatic(all) != NULL)
		return restored_by(all, last_automatic(all));
	if (last == 0 || all.v[last]->kind == ENTRY_ROLLBACK)
		return NULL;
	to = last - 1;
	while (to > 0 && !has_worked(all.v[to]))
		to--;
	return all.v[to]->state == NULL || all.v[to]->state->services.count > 0
		       ? all.v[to]
		       : NULL;
}

/* Returns the index of the newest deployment; all.count if there is none, or if
 * a rollback came after it. */
static uint32_t
last_deployment(struct entries all)
{
	for (uint32_t i = all.count; i > 0; i--) {
		const int kind = all.v[i - 1]->kind;

		if (events_classify(all, i - 1) != ENTRY_REVISES)
			continue;
		if (kind == ENTRY_DEPLOY || kind == ENTRY_FOUND)
			return i - 1;
		if (kind == ENTRY_ROLLBACK)
			break;
	}
	return all.count;
}

/* A user may mean to undo the last deployment. Returns NULL unless a rollback
 * to this entry leaves that in effect. */
static const char *
what_stays(struct entries all, const struct stack_entry *to, struct arena *a)
{
	const struct stack_entry *last = all.v[rollback_last_change(all)];
	const uint32_t at = last_deployment(all);
	const struct stack_entry *before;
	struct name_list names = { 0 };

	if (at == all.count || all.v[at]->number > to->number)
		return NULL;
	before = rollback_target((struct entries){ all.v, at + 1, all.state });
	if (before == NULL)
		return NULL;
	for (uint32_t i = 0; i < last->changes.count; i++)
		name_list_add(&names, a, last->changes.v[i].name);
	return arena_printf(
		a,
		"This undoes revision %llu, a change of %s. The deployment of "
		"revision %llu stays in place; to undo that as well: swarm "
		"stack rollback --to %llu %s",
		(unsigned long long)last->number, name_list_text(&names, a),
		(unsigned long long)all.v[at]->number,
		(unsigned long long)before->number, to->stack);
}

static void
take_last_back(struct control *c, struct entries all)
{
	const struct stack_entry *to = rollback_target(all);
	const struct stack_entry *automatic = last_automatic(all);
	struct stack_entry partly;

	/* It downgrades no service that the automatic rollback has spared. */
	if (automatic != NULL && to->state != NULL) {
		partly = *to;
		partly.state = (struct stack_state *)rollback_except(
			c->env->state, to->state, &automatic->kept, c->a);
		to = &partly;
	}
	if (to != NULL)
		return_to_entry(c, to, all.v[rollback_last_change(all)]->state,
				what_stays(all, to, c->a));
	else if (all.v[rollback_last_change(all)]->kind == ENTRY_ROLLBACK)
		control_error(
			c->ret, 409,
			"the last change of stack %s was a rollback, so it is "
			"not clear which version you mean: use --to with a "
			"revision from \"swarm stack history %s\"",
			c->r->target, c->r->target);
	else
		control_error(
			c->ret, 409,
			"stack %s has no earlier version to roll back to: "
			"deploy its earlier compose files, or use --to with a "
			"revision from \"swarm stack history %s\"",
			c->r->target, c->r->target);
}

void
rollback_request(struct control *c)
{
	const struct entries all =
		history_entries(c->env->state, c->r->target, c->a);
	const char *to = c->r->params.to;

	if (!stack_check_message(c))
		return;
	if (!str_empty(to))
		return_to_number(c, all, to);
	else if (all.count > 0)
		take_last_back(c, all);
	else if (!controllers_has_stack(c->env->state, c->r->target))
		control_error(c->ret, 404, "nothing found in stack: %s",
			      c->r->target);
	else
		control_error(c->ret, 409,
			      "stack %s has no earlier version to roll back "
			      "to: deploy its earlier compose files, or use "
			      "\"swarm service rollback\"",
			      c->r->target);
}
