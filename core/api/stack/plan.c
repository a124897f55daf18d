/*
 * plan.c - lets a user confirm exactly the rollback that a dry run has shown.
 * Its plan is a hash of the present specifications and of those that replace
 * them. It excludes the state of tasks or updates, which change while the user
 * reads.
 */
#include <string.h>

#include "core/api/stack/stack.h"
#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/manager/spec_change.h"
#include "core/manager/update/revision.h"
#include "core/model/stack/stack_undo.h"

static uint64_t
add_record(uint64_t h, const struct type *type, const void *record)
{
	owned(buf_fini) struct buf packed = { .secret = true };

	model_pack(type, record, &packed);
	return hash_add(h, packed.p, packed.len);
}

static uint64_t
add_text(uint64_t h, const char *s)
{
	return hash_add(h, str_or(s, ""), strlen(str_or(s, "")) + 1);
}

static uint64_t
add_owners(uint64_t h, const struct control *c, enum object_type type)
{
	state_each (struct content_owner, o, c->env->state, type)
		if (str_eq(stack_of(&o->head), c->r->target))
			h = add_text(h, o->content);
	return h;
}

/* Returns the plan, or NULL after a refusal. */
static const char *
agreed(struct control *c, const char *noun, const char *name, uint64_t h)
{
	const char *expected = c->r->params.expect;
	const char *plan = arena_printf(c->a, "%012llx",
					(unsigned long long)hash_mix(h) >> 16);

	if (str_empty(expected) || str_eq(expected, plan))
		return plan;
	control_error(c->ret, 409,
		      "%s %s has changed since that dry run, so nothing was "
		      "rolled back: run it again to see the new plan",
		      noun, name);
	return NULL;
}

const char *
stack_plan(struct control *c, const struct stack_undo *u)
{
	uint64_t h = add_record(HASH_BEGIN, &stack_undo_type, u);

	state_each (struct service, s, c->env->state, OBJECT_SERVICE)
		if (str_eq(stack_of(&s->head), c->r->target))
			h = add_record(h, &service_spec_type, &s->spec);
	h = add_text(h, str_or(c->r->params.point, ""));
	h = add_owners(add_owners(h, c, OBJECT_SECRET), c, OBJECT_CONFIG);
	return agreed(c, "stack", c->r->target, h);
}

static void
preview(struct control *c, const struct service *s, const struct revision *to,
	const char *plan)
{
	struct service *next =
		spec_change_back(c->env->state, s, to, c->env->now.wall_ns);
	struct stack want = { 0 };
	struct stack_work w;

	stack_begin(&w, c, &want);
	w.plan = plan;
	stack_note_tasks(&w, stack_note_service(&w, s, &to->spec), next);
	stack_foresee(&w, next);
	stack_end(&w, true);
}

bool
control_plan_holds(struct control *c, const struct service *s,
		   const struct revision *to)
{
	const uint64_t h = add_record(HASH_BEGIN, &service_spec_type, &s->spec);
	const char *plan = agreed(c, "service", s->spec.name,
				  add_record(h, &service_spec_type, &to->spec));

	if (plan == NULL || !str_eq(c->r->params.rollback, "preview"))
		return plan != NULL;
	preview(c, s, to, plan);
	return false;
}
