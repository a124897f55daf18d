/* requests.c - records what a manager has loaded, removed or pulled. */
#include <string.h>
#include <errno.h>

#include "core/api/rights/tags.h"
#include "core/api/stack/stack.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/images/images_impl.h"
#include "core/model/naming.h"
#include "core/model/team/user.h"
#include "core/codec/strings.h"

#define UNUSED_MAX 256 /* loads of one deployer that nothing needs */

static void
set_state(struct edits *all, const struct load_record *l, enum load_state state)
{
	if (l->state < (int)state)
		((struct load_record *)edits_change(all, l))->state =
			(int)state;
}

/* An admin's load replaces those of all users. u is NULL for an admin. */
static void
add_load(struct control *c, struct edits *all, const struct team_user *u,
	 struct load_record next)
{
	const struct object_span earlier =
		state_all_named(c->env->state, OBJECT_LOAD, next.name);
	struct load_record *to;
	char id[ID_LEN + 1];

	id_make(c->env->rand_state, id);
	next.head = (struct object){ .id = id };
	next.user_id = u != NULL ? u->head.id : NULL;
	next.user = u != NULL ? u->spec.name : NULL;
	next.stacks = u != NULL ? u->spec.stacks : (struct strings){ 0 };
	next.state = LOAD_CURRENT;
	for (size_t i = 0; i < earlier.count; i++) {
		const struct load_record *l =
			edits_get(all, OBJECT_LOAD,
				  ((const struct object *)earlier.v[i])->id);

		if (l == NULL || !str_eq(l->name, next.name))
			continue;
		if (str_eq(l->user_id, next.user_id) &&
		    str_eq(l->digest, next.digest)) {
			next.added_bytes =
				max_u64(next.added_bytes, l->added_bytes);
			next.was_used =
				l->was_used &&
				images_need_load(c->env->controllers, l);
			edits_delete(all, l);
		} else if (u == NULL || str_eq(l->user_id, next.user_id)) {
			set_state(all, l, LOAD_REPLACED);
		}
	}
	to = edits_new(all, OBJECT_LOAD, id);
	model_copy(&load_record_type, &next, object_arena(to), to);
}

static int
check_deployer(const struct control *c, const struct load_change *x,
	       struct err *e)
{
	size_t unused = x->loaded.count;

	if (state_get(c->env->state, OBJECT_USER, x->user_id) == NULL)
		return err_set(
			e, -ENOENT,
			"the user of this key was removed: ask an admin");
	state_each (struct load_record, l, c->env->state, OBJECT_LOAD)
		unused += !l->was_used && l->dropped_at == 0 &&
			  str_eq(l->user_id, x->user_id);
	if (x->loaded.count > 0 && unused > UNUSED_MAX)
		return err_set(e, -ENOSPC,
			       "a deployer can have at most %d uploaded images "
			       "that were never deployed: remove some with "
			       "\"swarm image rm\"",
			       UNUSED_MAX);
	return 0;
}

void
image_loads_record(struct control *c)
{
	const struct state *state = c->env->state;
	struct load_change x;
	struct edits all;
	struct err e;

	if (!control_body(c, &load_change_type, &x))
		return;
	if (!str_empty(x.user_id) && check_deployer(c, &x, &e) < 0) {
		control_error(c->ret, 409, "%s", e.msg);
		return;
	}
	edits_init(&all, state, 0);
	state_each (struct load_record, l, state, OBJECT_LOAD)
		if (strings_has(&x.removed, l->head.id) ||
		    strings_has(&x.pulled, l->name))
			set_state(&all, l, LOAD_REMOVED);
	for (uint32_t i = 0; i < x.loaded.count; i++)
		if (strchr(str_or(x.loaded.v[i].name, ""), ':') != NULL &&
		    !str_empty(x.loaded.v[i].digest))
			add_load(c, &all,
				 state_get(state, OBJECT_USER,
					   str_or(x.user_id, "")),
				 x.loaded.v[i]);
	edits_end(&all, &c->ret->tx);
	if (c->ret->tx.count > 0)
		control_propose(c, 200, "");
	else
		control_reply_text(c, "");
}

/* A client that names no service may have received the tag of another one. */
static void
guard_digests(struct control *c)
{
	const struct tx *tx = &c->ret->tx;
	struct err e;

	if (!op_row(c->r->op)->takes_specs || params_roll_back(&c->r->params))
		return;
	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = tx->ops[i].object;

		if (tx->ops[i].type == OBJECT_SERVICE && s != NULL &&
		    tags_check_digest(c->env, &s->spec, service_digest(s), &e) <
			    0)
			control_error(c->ret, 409, "%s", e.msg);
	}
}

static void
mark_load(struct edits *all, const struct load_record *l, const char *stack,
	  bool is_rolled_back)
{
	struct load_record *to;
	struct strings left = { 0 };

	if (strings_has(&l->rolled_back_in, stack) == is_rolled_back)
		return;
	to = edits_change(all, l);
	for (uint32_t i = 0; i < to->rolled_back_in.count; i++)
		if (!str_eq(to->rolled_back_in.v[i], stack))
			*array_push(&left, object_arena(to)) =
				to->rolled_back_in.v[i];
	if (is_rolled_back)
		*array_push(&left, object_arena(to)) =
			arena_strdup(object_arena(to), stack);
	to->rolled_back_in = left;
}

/* The next deployment must not bring back the image that a rollback has
 * replaced. Other stacks keep the tag's meaning, and a new load ends the mark.
 */
static void
roll_tags_back(struct control *c)
{
	const struct state *state = c->env->state;
	const struct tx *tx = &c->ret->tx;
	struct edits all;

	edits_init(&all, state, 0);
	for (size_t i = 0; i < tx->count; i++) {
		const struct service *to = tx->ops[i].object, *from;

		if (tx->ops[i].type != OBJECT_SERVICE || to == NULL ||
		    !str_eq(stack_of(&to->head), c->r->target))
			continue;
		from = state_get(state, OBJECT_SERVICE, to->head.id);
		if (str_eq(service_digest(from), service_digest(to)))
			continue;
		state_each (struct load_record, l, state, OBJECT_LOAD)
			if (load_has_digest(l, service_digest(to)))
				mark_load(&all, l, c->r->target, false);
			else if (load_has_digest(l, service_digest(from)) &&
				 str_eq(l->name,
					image_full_tag(spec_image(&to->spec),
						       c->a)))
				mark_load(&all, l, c->r->target, true);
	}
	edits_end(&all, &c->ret->tx);
}

/* After an automatic rollback, no user has rejected the image. */
static bool
is_automatic(const struct control *c)
{
	return c->env->record != NULL && c->env->record->request == NULL;
}

void
image_loads_amend(struct control *c, struct stack_answer *said)
{
	const enum op op = c->r->op;

	if (op != OP_STACK_ROLLBACK && op != OP_STACK_RESTORE)
		guard_digests(c);
	else if (said != NULL && !is_automatic(c))
		roll_tags_back(c);
}
