/* undo.c - whether a service works, and the removal of stored undo notes
 * (core/model/stack/stack_undo.h). */
#include "core/api/stack/stack.h"
#include "core/manager/job.h"
#include "core/manager/update/revision.h"
#include "core/model/schedule.h"
#include "core/model/stack/stack_undo.h"

/* Only the rollback of a failed update leaves no previous spec. */
bool
stack_service_is_unsettled(const struct state *state, const char *service)
{
	const struct service *s = state_named(state, OBJECT_SERVICE, service);

	return s != NULL && !schedule_of(&s->spec, NULL) &&
	       (revision_returns_to_fallback(s) ||
		(s->update_status != NULL && s->previous_spec == NULL) ||
		(s->job != NULL ? job_run_of(state, s) != JOB_AT_REST
				: control_count_failing(state, s) > 0));
}

void
stack_undo_drop(struct stack_work *w)
{
	const struct stack_undo *old =
		state_named(w->c->env->state, OBJECT_STACK, w->name);

	if (old != NULL)
		tx_delete(&w->c->ret->tx, OBJECT_STACK, old->head.id,
			  TX_PRESENT);
}
