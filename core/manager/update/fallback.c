/* fallback.c - see fallback.h. */
#include "core/manager/update/fallback.h"

#include "core/base/str.h"
#include "core/manager/homes/source.h"
#include "core/manager/homes/stay.h"
#include "core/manager/update/revision.h"
#include "core/model/naming.h"

/* ---- from a change until its success ------------------------------------- */

/* A task that is meant to exit, such as a migration, is not a version to fall
 * back to. */
static bool
has_worked(const struct service *s, const struct task *t)
{
	return t->status.state == TASK_RUNNING ||
	       (t->status.state != TASK_COMPLETE &&
		restart_ran_ns(t) > update_monitor_ns(s));
}

static bool
current_has_worked(const struct state *state, const struct service *s)
{
	struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (has_worked(s, all.v[i]) &&
		    controllers_is_current(state, s, all.v[i]))
			return true;
	return false;
}

static const struct task *
find_running(const struct state *state, const struct service *s,
	     const struct revision *r)
{
	struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->status.state == TASK_RUNNING &&
		    revision_made(r, all.v[i]))
			return all.v[i];
	return NULL;
}

/* An unfinished update has no fallback if it began before any task ran, or
 * under an earlier release. Only a running task has kept the networks of the
 * previous spec. */
static struct revision *
from_previous(const struct state *state, const struct service *s,
	      struct arena *a)
{
	int now = s->update_status != NULL ? s->update_status->state : 0;
	const struct task *t;
	struct revision r;

	if ((now != UPDATE_UPDATING && now != UPDATE_PAUSED) ||
	    s->previous_spec == NULL || s->moving.count > 0)
		return NULL;
	r = (struct revision){ *s->previous_spec, UINT64_MAX,
			       s->previous_registry_auth,
			       .pin = s->previous_pin };
	t = find_running(state, s, &r);
	if (t == NULL || t->spec_version == s->spec_version)
		return NULL;
	r.spec_version = t->spec_version;
	return revision_copy(&r, a);
}

void
fallback_choose(const struct state *state, const struct service *from,
		struct service *next)
{
	struct revision was, is = revision_of(next);
	struct arena *a = object_arena(next);

	if (from->fallback != NULL || from->job != NULL)
		return;
	next->fallback = from_previous(state, from, a);
	was = revision_pinned(state, from);
	if (next->fallback == NULL && !revision_same_tasks(&was, &is) &&
	    current_has_worked(state, from))
		next->fallback = revision_copy(&was, a);
}

void
fallback_settle(struct work *k)
{
	bool proved = false;

	for (size_t i = 0; i < k->slots.count && k->s->fallback != NULL; i++) {
		const struct task *t = slot_newest_wanted(k->slots.v[i]);
		const struct draft *last = slot_newest(k->slots.v[i]);

		if (t == NULL && last != NULL)
			t = draft_task(last);
		if (t == NULL || update_is_dirty(k, t))
			continue;
		if (t->status.state == TASK_COMPLETE ? !t->update_failed
						     : update_has_lasted(k, t))
			proved = true;
		else if (t->update_failed && task_is_wanted(t))
			return;
	}
	if (proved)
		plan_service_edit(k->p, k->s)->fallback = NULL;
}

/* ---- new tasks ----------------------------------------------------------- */

bool
fallback_has(const struct service *s, const struct task *t)
{
	return s->fallback != NULL &&
	       (t->spec_version <= s->fallback->spec_version ||
		revision_made(s->fallback, t));
}

static bool
has_started(const struct task *t)
{
	const struct container_status *c = t->status.container;

	return t->status.state == TASK_STARTING || t->running_at != 0 ||
	       (c != NULL && !str_empty(c->container_id));
}

/* A read-only mount converts no data. */
static bool
may_have_written(const struct service *s, const struct task *t)
{
	owned(arena_fini) struct arena a = { 0 };
	struct sources all;

	if (t->holds.count == 0 || !has_started(t))
		return false;
	all = sources_of(s, &t->spec, &a);
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].writes && !all.v[i].device)
			return true;
	return false;
}

bool
fallback_is_overtaken(const struct service *s, const struct slot *slot)
{
	for (size_t i = slot->count; i > 0 && s->fallback != NULL; i--) {
		const struct task *t = draft_task(slot->v[i - 1]);

		if (!fallback_has(s, t) &&
		    (t->is_ahead || may_have_written(s, t)))
			return true;
		/* A rollback has given the data back to the fallback. */
		if (fallback_has(s, t) && t->holds.count > 0 && has_started(t))
			return false;
	}
	return false;
}

/* The data moves to a node that the new constraints allow. */
static bool
leaves_for_update(const struct work *k, const struct task *t)
{
	const struct node_object *n =
		state_get(k->m->state, OBJECT_NODE, str_or(t->node_id, ""));

	return t->follows_data && n != NULL && !stay_suits(&k->s->spec.task, n);
}

bool
fallback_is_due(struct work *k, const struct slot *slot, const struct task *old)
{
	const struct service *s = plan_service(k->p, k->s);

	if (!revision_returns_to_fallback(s) ||
	    (s->update_status != NULL && s->update_status->completed_at != 0) ||
	    fallback_is_overtaken(s, slot) ||
	    (old != NULL && leaves_for_update(k, old)))
		return false;
	if (update_is_paused(s))
		return true;
	/* A start interrupts nothing, so it takes the current version. */
	if (old != NULL)
		return !old->was_stopped && update_is_dirty(k, old);
	/* A new replica belongs to the update; a new node does not. */
	return slot->number == 0 &&
	       controllers_hold(k->m, k->w->id, &k->p->arena) != NULL;
}
