/*
 * stop.c - stops the tasks of a service that a user has stopped. Its spec
 * stays, and with it the number of replicas and the claims on volumes.
 *
 * The last task of each slot is marked. The restart supervisor takes a marked
 * slot for empty, so the orchestrator fills it once the service is started.
 */
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/depends.h"

/* The longest wait for the services that depend on this one. Labels may even
 * form a cycle. */
#define ORDER_NS (120 * NS_PER_S)
#define LOOK_MS 100

static bool
has_running_task(const struct controllers *m, const struct service *s)
{
	const struct task_span all =
		state_tasks_of_service(m->state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (!restart_has_stopped(m, all.v[i]))
			return true;
	return false;
}

/* Returns whether a service that needs this one is still stopping. */
static bool
awaits_dependents(const struct work *k)
{
	const int64_t passed = k->p->now.wall_ns - k->s->stopped_at;

	if (passed < 0 || passed >= ORDER_NS)
		return false;
	state_each (struct service, s, k->m->state, OBJECT_SERVICE) {
		struct strings needs;

		if (s->stopped_at == 0 || s == k->s ||
		    !has_running_task(k->m, s))
			continue;
		needs = depends_names(s, &k->p->arena);
		if (strings_has(&needs, k->s->spec.name))
			return true;
	}
	return false;
}

/* A task that has completed is not marked, unless its policy restarts it: a
 * start must not repeat a migration. */
static void
stop_slot(struct work *k, const struct slot *slot)
{
	const struct draft *newest = slot_newest(slot);

	for (size_t i = 0; i < slot->count && !plan_is_full(k->p); i++) {
		struct draft *d = slot->v[i];
		const struct task *t = draft_task(d);
		const bool is_done = t->status.state == TASK_COMPLETE &&
				     !restart_is_wanted(slot, t);

		if (d->deleted || job_has_completed(t))
			continue;
		if (!t->was_stopped && !is_done &&
		    (d == newest || task_is_wanted(t)))
			plan_edit(k->p, d)->was_stopped = true;
		if (task_is_wanted(t))
			plan_desire(k->p, d, TASK_SHUTDOWN);
	}
}

static bool
is_live(const struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++)
		if (slot_is_live(k->slots.v[i]))
			return true;
	return false;
}

/* After a quick start, new tasks must not run concurrently with those that are
 * still stopping. */
static bool
is_still_stopping(const struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		const struct draft *d = slot_newest(k->slots.v[i]);

		if (d != NULL && draft_task(d)->was_stopped &&
		    !restart_has_stopped(k->m, draft_task(d)))
			return !is_live(k);
	}
	return false;
}

bool
stop_slots(struct work *k)
{
	if (k->s->stopped_at == 0)
		return is_still_stopping(k);
	if (is_live(k) && awaits_dependents(k)) {
		watched_wake_at(k->w, k->p->now.mono_ms + LOOK_MS);
		return true;
	}
	update_forget(k->w);
	k->w->watched_until_ms = 0;
	for (size_t i = 0; i < k->slots.count; i++)
		stop_slot(k, k->slots.v[i]);
	return true;
}
