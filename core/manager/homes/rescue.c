/* rescue.c - see rescue.h. */
#include "core/manager/homes/rescue.h"

#include <stdlib.h>

#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/homes.h"
#include "core/model/stack/behavior.h"
#include "core/protocol/volume/unnamed.h"

#define POLL_MS 500

static bool
is_wanted(const struct service *s, const struct task *t, const char *path)
{
	return str_starts(str_or(path, ""), "/") &&
	       !unnamed_is_ephemeral(&s->spec.labels, path) &&
	       !unnamed_is_ephemeral(&t->service_labels, path);
}

static bool
needs_mark(const struct work *k, const struct task *t)
{
	bool has_data = false;

	if (t->keeps_unnamed || t->status.keeps_unnamed || t->rescued_at != 0)
		return false;
	for (uint32_t i = 0; i < t->status.unnamed.count; i++)
		has_data |= is_wanted(k->s, t, t->status.unnamed.v[i]);
	return has_data && state_get(k->m->state, OBJECT_NODE,
				     str_or(t->node_id, "")) != NULL;
}

/* The successor of a global task runs on the same node in any case. */
static bool
is_adopted(struct work *k, const struct task *t)
{
	for (uint32_t i = 0; t->slot != 0 && i < t->status.unnamed.count; i++) {
		const char *path = t->status.unnamed.v[i];

		if (is_wanted(k->s, t, path) &&
		    (!strings_has(&k->s->unnamed, path) ||
		     homes_unnamed_of(&k->p->homes, t, path) == NULL))
			return false;
	}
	return t->status.keeps_unnamed;
}

/* Returns whether the task is awaited. */
static bool
rescue_task(struct work *k, const struct task *t)
{
	const int64_t now_ns = k->p->now.wall_ns;

	if (t->status.unnamed.count == 0 || task_state_ended(t->status.state))
		return false;
	if (needs_mark(k, t) && !plan_track(k->p, t)->deleted) {
		if (!plan_is_full(k->p))
			plan_edit(k->p, plan_track(k->p, t))->rescued_at =
				now_ns;
		return true;
	}
	return t->rescued_at != 0 && t->status.state >= TASK_STARTING &&
	       llabs(now_ns - t->rescued_at) < RESCUE_WAIT_NS &&
	       !state_task_is_lost(k->m->state, t) && !is_adopted(k, t);
}

bool
rescue_slots(struct work *k)
{
	struct task_span all;
	bool waits = false;

	if (k->s->job != NULL ||
	    !behavior_has(&k->s->spec.labels, BEHAVIOR_KEEPS_ANONYMOUS_VOLUMES))
		return false;
	all = state_tasks_of_service(k->m->state, k->s->head.id);
	for (size_t i = 0; i < all.count; i++)
		waits |= rescue_task(k, all.v[i]);
	if (waits)
		k->w->wake_ms =
			min_u64(k->w->wake_ms, k->p->now.mono_ms + POLL_MS);
	return waits;
}
