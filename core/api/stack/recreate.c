/* recreate.c - the services that a deployment gives new tasks, although their
 * settings have not changed. */
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/model/status.h"

/* Returns whether the service ran to completion, and nothing will restart
 * it. */
static bool
has_completed(const struct state *state, const struct service *s)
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
is_replaced(const struct stack_service *x, const struct service *from)
{
	return from != NULL &&
	       !model_equal(&task_spec_type, &from->spec.task, &x->spec.task);
}

static bool
is_due(const struct stack_work *w, const struct service *const *from,
       uint32_t at)
{
	const struct stack_service *all = w->want->services.v;

	for (uint32_t i = 0; i < w->want->services.count; i++)
		if (strings_has(&all[at].restarts_with, all[i].spec.name) &&
		    is_replaced(&all[i], from[i]))
			return true;
	return all[at].recreates ||
	       (str_eq(request_query(w->c->r, "start"), "true") &&
		has_completed(w->c->env->state, from[at]));
}

/* Each round but the last recreates another service. */
void
stack_recreate(struct stack_work *w, const struct service *const *from)
{
	bool continues = w->refusal.problems.count == 0;

	while (continues) {
		continues = false;
		for (uint32_t i = 0; i < w->want->services.count; i++) {
			struct stack_service *x = &w->want->services.v[i];

			if (from[i] == NULL || is_replaced(x, from[i]) ||
			    !is_due(w, from, i))
				continue;
			x->spec.task.force_update++;
			stack_service_foresee(w, from[i], &x->spec);
			continues = true;
		}
	}
}
