/* capture.c - takes the state of a stack from the tables, and replaces leaked
 * data in such a state. */
#include "core/api/impact/impact.h"
#include "core/api/secret.h"
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/history/history.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/homes.h"
#include "core/manager/job.h"
#include "core/manager/references.h"
#include "core/manager/update/policy.h"
#include "core/manager/update/revision.h"
#include "core/manager/upgrade.h"
#include "core/model/schedule.h"
#include "core/state/tags.h"

static bool
is_used(const struct references *used, const struct content_owner *o)
{
	for (uint32_t i = 0; i < used->count; i++)
		if (references_name(&used->v[i], o))
			return true;
	return false;
}

static struct content_owners
owners_of(const struct state *s, enum object_type type, const char *stack,
	  struct reference_list *used)
{
	struct content_owners ret = { 0 };

	state_each (struct content_owner, o, s, type)
		if (str_eq(stack_of(&o->head), stack) || is_used(&used->all, o))
			*array_push(&ret, used->a) = *o;
	return ret;
}

/* A port that opens much later is not a part of the start. */
static bool
has_listened(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (t->status.listened_at != 0 &&
		    t->status.listened_at - t->running_at <
			    POLICY_PATIENCE_NS &&
		    controllers_is_current(state, s, t))
			return upgrade_allows(state, RELEASE_0_8);
	}
	return false;
}

struct stack_state
capture_stack(const struct state *s, const char *stack, struct arena *a)
{
	struct reference_list used = { .a = a };
	const struct stack_entry *last = impact_last_entry(s, stack);
	struct stack_state ret = { .variables = last != NULL ? last->variables
							     : NULL };

	tags_each (struct service, o, s, SERVICES_OF_STACK, stack) {
		struct revision *r = array_push(&ret.services, a);

		*r = revision_pinned(s, o);
		r->never_ran = homes_never_ran(s, o);
		if (has_listened(s, o))
			*array_push(&ret.listeners, a) = o->spec.name;
	}
	state_each (struct network, o, s, OBJECT_NETWORK)
		if (str_eq(stack_of(&o->head), stack))
			*array_push(&ret.networks, a) = *o;
	references_add_stack(&used, stack, &ret);
	ret.secrets = owners_of(s, OBJECT_SECRET, stack, &used);
	ret.configs = owners_of(s, OBJECT_CONFIG, stack, &used);
	return ret;
}

/* Returns whether the service's current version has not been seen to work yet.
 * Only the rollback of a failed update leaves no previous spec. */
static bool
is_unsettled(const struct state *state, const char *service)
{
	const struct service *s = state_named(state, OBJECT_SERVICE, service);

	return s != NULL && !schedule_of(&s->spec, NULL) &&
	       (revision_returns_to_fallback(s) ||
		(s->update_status != NULL && s->previous_spec == NULL) ||
		(s->job != NULL ? job_run_of(state, s) != JOB_AT_REST
				: control_count_failing(state, s) > 0));
}

bool
capture_is_settled(const struct state *s, const struct stack_state *now)
{
	for (uint32_t i = 0; i < now->services.count; i++)
		if (is_unsettled(s, now->services.v[i].spec.name))
			return false;
	return true;
}

/* ---- forgetting ---------------------------------------------------------- */

bool
capture_has_old_data(const struct stack_state *state,
		     const struct content_owner *o)
{
	const struct content_owners *all = stack_owners(state, o->head.type);

	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].head.id, o->head.id) &&
		    !str_eq(all->v[i].content, o->content))
			return true;
	for (uint32_t i = 0; i < state->services.count; i++)
		if (control_secret_is_outdated(&state->services.v[i].spec, o))
			return true;
	return false;
}

void
capture_forget(struct stack_state *state, const struct content_owner *o,
	       struct arena *a)
{
	const struct content_owners *all = stack_owners(state, o->head.type);
	const char *content = arena_strdup(a, o->content);

	for (uint32_t i = 0; i < all->count; i++)
		if (str_eq(all->v[i].head.id, o->head.id))
			all->v[i].content = content;
	for (uint32_t i = 0; i < state->services.count; i++)
		(void)control_secret_pin(&state->services.v[i].spec, o,
					 content);
}

const struct content_owner *
capture_forgotten(const struct control *c)
{
	const struct tx *tx = &c->ret->tx;

	if ((c->r->op != OP_SECRET_UPDATE && c->r->op != OP_CONFIG_UPDATE) ||
	    !c->r->params.forget)
		return NULL;
	for (size_t i = 0; i < tx->count; i++)
		if (tx->ops[i].type == OBJECT_SECRET ||
		    tx->ops[i].type == OBJECT_CONFIG)
			return tx->ops[i].object;
	return NULL;
}
