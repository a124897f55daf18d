/* recreate.c - the services that a deployment gives new tasks, although their
 * settings have not changed. */
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/secret_data.h"
#include "core/model/status.h"

bool
stack_has_completed(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	const struct task *newest = NULL;

	if (restart_condition_of(&s->spec.task) == RESTART_ANY ||
	    schedule_of(&s->spec, NULL))
		return false;
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (task_is_wanted(t) && !task_state_ended(t->status.state))
			return false;
		if (newest == NULL || t->head.made > newest->head.made)
			newest = t;
	}
	return newest != NULL && newest->status.state == TASK_COMPLETE;
}

static bool
is_replaced(const struct stack_work *w, const struct stack_service *x,
	    const struct service *from)
{
	const struct service *next =
		from != NULL
			? state_get(w->branch, OBJECT_SERVICE, from->head.id)
			: NULL;

	return next != NULL &&
	       !model_equal(&task_spec_type, &from->spec.task, &x->spec.task) &&
	       !secret_data_only_bundles_differ(&from->spec.task, &x->spec.task,
						&next->refreshable);
}

/* Compose also recreates a container whose ports have changed. */
static bool
is_recreated(const struct stack_work *w, const struct stack_service *x,
	     const struct service *from)
{
	return is_replaced(w, x, from) ||
	       (from != NULL &&
		!endpoint_spec_same(from->spec.endpoint, x->spec.endpoint));
}

static bool
is_due(const struct stack_work *w, const struct service *const *from,
       uint32_t at)
{
	const struct stack_service *all = w->want->services.v;

	for (uint32_t i = 0; i < w->want->services.count; i++)
		if (strings_has(&all[at].restarts_with, all[i].spec.name) &&
		    is_recreated(w, &all[i], from[i]))
			return true;
	return all[at].recreates ||
	       bundles_are_stale(w->c->env->state, from[at]);
}

static void
force(struct stack_work *w, struct stack_service *x, const struct service *from)
{
	x->spec.task.force_update++;
	stack_service_foresee(w, from, &x->spec);
}

/* Compose only starts such a container again, which restarts no dependent. */
static void
start_completed(struct stack_work *w, const struct service *const *from)
{
	for (uint32_t i = 0; i < w->want->services.count; i++) {
		struct stack_service *x = &w->want->services.v[i];

		if (from[i] != NULL && !is_replaced(w, x, from[i]) &&
		    stack_has_completed(w->c->env->state, from[i]))
			force(w, x, from[i]);
	}
}

/* Each round but the last recreates another service. */
void
stack_recreate(struct stack_work *w, const struct service *const *from)
{
	const bool is_valid = w->refusal.problems.count == 0;
	bool continues = is_valid;

	while (continues) {
		continues = false;
		for (uint32_t i = 0; i < w->want->services.count; i++) {
			struct stack_service *x = &w->want->services.v[i];

			if (from[i] == NULL || is_replaced(w, x, from[i]) ||
			    !is_due(w, from, i))
				continue;
			force(w, x, from[i]);
			continues = true;
		}
	}
	if (is_valid && str_eq(w->c->r->params.start, "true"))
		start_completed(w, from);
}
