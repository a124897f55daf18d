/*
 * refresh.c - gives running tasks the new files of their project, instead of
 * replacing them. A deployment decides which file bundles allow that
 * (core/api/stack/bundles.c). The task gets the service's spec, and its node
 * reports when the files have arrived (core/agent/refresh.c).
 */
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/feature.h"
#include "core/manager/scheduler/rebalance.h"
#include "core/manager/upgrade.h"
#include "core/model/image/pin.h"
#include "core/model/naming.h"
#include "core/model/secret_data.h"

#define RETRY_MS 100

/* A task that has not started is replaced, so that it starts with the files. */
bool
refresh_is_due(const struct state *state, const struct service *s,
	       const struct task *t)
{
	const struct node_object *n;

	if (s->refreshable.count == 0 || s->job != NULL ||
	    t->spec_version >= s->spec_version ||
	    t->desired_state != TASK_RUNNING ||
	    t->status.state < TASK_STARTING || t->status.state > TASK_RUNNING)
		return false;
	n = state_get(state, OBJECT_NODE, str_or(t->node_id, ""));
	return n != NULL && !upgrade_is_older(n, RELEASE_0_8) &&
	       !rebalance_moves(s, t) &&
	       endpoint_spec_same(s->spec.endpoint, t->endpoint) &&
	       image_pin_agrees(s->pin, image_pin_of(t)) &&
	       secret_data_only_bundles_differ(&t->spec, &s->spec.task,
					       &s->refreshable);
}

bool
controllers_refresh(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (refresh_is_due(state, s, all.v[i]))
			return true;
	return false;
}

/* The restore point of the deployment must not contain the new files. */
static bool
is_held(struct work *k)
{
	const struct why *why = NULL;

	feature_each (f, holds_service)
		why = why
			      ?: (*f)->holds_service(k->m->state, k->s,
						     &k->p->arena);
	return controllers_note_held(k->m, k->s->head.id, why) != NULL;
}

static void
refresh(struct work *k, const struct task *t)
{
	struct task *to = plan_edit(k->p, plan_track(k->p, t));
	const int64_t now_ns = k->p->now.wall_ns;

	model_copy(&task_spec_type, &k->s->spec.task, object_arena(to),
		   &to->spec);
	/* This also resends it to its node. The update has not started it, and
	 * must not monitor it. */
	to->spec_version = k->s->spec_version;
	to->refreshed_at =
		now_ns > t->refreshed_at ? now_ns : t->refreshed_at + 1;
	to->took_turn = to->update_failed = false;
}

void
refresh_tasks(struct work *k, struct task_span tasks)
{
	for (size_t i = 0; i < tasks.count && k->s->refreshable.count > 0;
	     i++) {
		const struct state *state = k->m->state;
		const struct draft *d =
			map_get(&k->p->index, tasks.v[i]->head.id);

		if (!refresh_is_due(state, k->s, tasks.v[i]) ||
		    (d != NULL &&
		     (d->deleted ||
		      !refresh_is_due(state, k->s, draft_task(d)))))
			continue;
		if (is_held(k))
			return;
		if (plan_is_full(k->p))
			watched_wake_at(k->w, k->p->now.mono_ms + RETRY_MS);
		else
			refresh(k, tasks.v[i]);
	}
}
