/* members.c - the services that an entry's verdict covers, with the facts about
 * them that are only known at the time of the request. */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/update/revision.h"

const struct entry_member *
members_find(const struct stack_entry *e, const char *id)
{
	for (uint32_t i = 0; i < e->members.count; i++)
		if (str_eq(e->members.v[i].id, id))
			return &e->members.v[i];
	return NULL;
}

static bool
gets_new_version(const struct tx *tx, const struct service *from)
{
	for (size_t i = 0; i < tx->count; i++) {
		const struct service *to = tx->ops[i].object;
		struct revision was, is;

		if (tx->ops[i].type != OBJECT_SERVICE || to == NULL ||
		    !str_eq(to->head.id, from->head.id))
			continue;
		was = revision_of(from);
		is = revision_of(to);
		return !revision_same_tasks(&was, &is);
	}
	return false;
}

void
members_record(const struct control *c, const struct stack_answer *said,
	       struct stack_entry *e)
{
	const struct state *state = c->env->state;
	struct arena *a = object_arena(e);

	for (uint32_t i = 0; i < said->changes.count; i++) {
		const struct stack_change *x = &said->changes.v[i];
		const struct service *s =
			state_get(state, OBJECT_SERVICE, str_or(x->id, ""));

		if (!str_eq(x->type, object_type_name(OBJECT_SERVICE)) ||
		    x->action == STACK_REMOVE)
			continue;
		/* A rollback does not repeat such a job, even if it failed. */
		if (e->returns_to.set && x->action == STACK_UNCHANGED &&
		    s != NULL && s->job != NULL)
			continue;
		*array_push(&e->members, a) = (struct entry_member){
			arena_strdup(a, x->id), s != NULL ? s->spec_version : 0,
			s == NULL || gets_new_version(&c->ret->tx, s),
			s != NULL && verdict_is_failing(state, s, c->a),
			strings_has(&said->roll_back, x->name)
		};
	}
}
