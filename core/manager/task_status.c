/* task_status.c - stores the status that a worker reports for a task; see
 * controllers.h. */
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/feature.h"
#include "core/model/naming.h"
#include "core/model/reason/old.h"

static bool
same_status(const struct task_status *a, const struct task_status *b)
{
	struct task_status x = *a, y = *b;

	x.applied_at = y.applied_at = 0;
	x.applied_by = y.applied_by = NULL;
	return model_equal(&task_status_type, &x, &y);
}

/* Returns the version of the task that tx writes already, or NULL. */
static struct task *
task_in_tx(struct tx *tx, const char *task_id)
{
	for (size_t i = tx->count; i > 0; i--) {
		struct tx_op *op = &tx->ops[i - 1];
		struct task *t = op->object;

		if (op->type == OBJECT_TASK && t != NULL &&
		    str_eq(t->head.id, task_id))
			return t;
	}
	return NULL;
}

/* Keep the enforcer's reason for stopping the task, because the node only knows
 * that it was ordered to stop it. */
static void
take_status(struct task *t, const struct task_status *status)
{
	struct task_status was = t->status;
	bool refused = enforcer_refuses(t);

	model_copy(&task_status_type, status, object_arena(t), &t->status);
	if (!refused)
		return;
	t->status.message = was.message;
	t->status.err = was.err;
	t->status.reason = was.reason;
	if (task_state_ended(t->status.state))
		t->status.state = TASK_REJECTED;
}

/* Returns the status to store. The feature that asks for proof also ends the
 * wait, and reports what is missing until then. */
static struct task_status
status_for(const struct controllers *m, const struct task *t,
	   const struct task_status *reported)
{
	struct task_status s = *reported;

	s.is_unproved = false;
	if (s.state != TASK_RUNNING || t->status.state >= TASK_RUNNING)
		return s;
	s.is_unproved = t->status.is_unproved;
	feature_each (f, wants_proof)
		s.is_unproved |= (*f)->wants_proof(m->state, t);
	if (s.is_unproved) {
		s.state = TASK_STARTING;
		s.message = "starting";
		s.err = t->status.is_unproved ? t->status.err : NULL;
		s.reason = t->status.is_unproved ? t->status.reason : NULL;
	}
	return s;
}

void
controllers_task_status(struct controllers *m, struct now now,
			const char *from_node, const char *task_id,
			const struct task_status *reported, struct tx *tx)
{
	const struct task *old = state_get(m->state, OBJECT_TASK, task_id);
	struct task *mine = task_in_tx(tx, task_id);
	const struct task *t = mine != NULL ? mine : old;
	owned(arena_fini) struct arena a = { 0 };
	struct task_status status;

	if (t == NULL || !str_eq(t->node_id, from_node))
		return;
	status = status_for(m, t, reported);
	/* A node repeats the status that it has stored, of whatever release. */
	if (old_status_needs_code(&status))
		old_status_add_code(&status, &a);
	if (status.state < t->status.state || status.state < TASK_ACCEPTED ||
	    status.state > TASK_REJECTED || same_status(&t->status, &status))
		return;
	if (mine == NULL) {
		mine = object_clone(old);
		tx_put(tx, mine, old->head.version.index);
	}
	if (mine->running_at == 0 && status.state == TASK_RUNNING)
		mine->running_at = status.timestamp;
	take_status(mine, &status);
	mine->status.applied_at = now.wall_ns;
	mine->status.applied_by = arena_strdup(object_arena(mine), m->node_id);
}
