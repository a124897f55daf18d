/* flight.c - see flight.h. */
#include "core/manager/update/flight.h"

#include <string.h>

#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/manager/drain.h"

bool
flight_has_run(const struct task *t)
{
	return t->running_at != 0 || t->status.state >= TASK_RUNNING;
}

struct finding
flight_inspect(const struct work *k, const struct slot *slot)
{
	struct draft *newest = slot_newest(slot);
	struct finding f = { .dirty_waits = slot_is_live(slot) };

	for (size_t i = 0; i < slot->count; i++) {
		struct draft *d = slot->v[i];
		const struct task *t = draft_task(d);
		bool live = t->desired_state <= TASK_RUNNING;

		if (d->deleted ||
		    (!live && (d != newest || slot_is_live(slot))))
			continue;
		if (update_is_dirty(k, t)) {
			f.dirty = true;
			f.dirty_waits &= !flight_has_run(t);
			continue;
		}
		if (drain_is_relieved(slot, t))
			continue;
		f.clean_has_run |= t->status.state == TASK_RUNNING ||
				   t->status.state == TASK_COMPLETE;
		if (!live)
			continue;
		/* Keep the older one, unless only the newer one runs. */
		f.spare = f.clean != NULL;
		if (f.clean == NULL ||
		    (!f.clean_runs && t->status.state == TASK_RUNNING)) {
			f.clean = d;
			f.clean_runs = t->status.state == TASK_RUNNING;
		}
	}
	f.ended_for_good = !slot_is_live(slot) && restart_slot_is_held(slot);
	return f;
}

/* ---- flights ---------------------------------------------------------- */

void
update_forget(struct watched *w)
{
	for (size_t i = 0; i < w->flight_count; i++)
		mem_free(w->flights[i].node_id);
	w->flight_count = 0;
}

static bool
is_before(const struct flight *f, const struct slot *slot)
{
	if (f->number != slot->number)
		return f->number < slot->number;
	return strcmp(f->node_id, slot->node_id) < 0;
}

/* Returns the index of the slot's flight, or where to insert it. Sorted by
 * number, then by node. */
static size_t
flight_place(const struct watched *w, const struct slot *slot)
{
	return sorted_place(w->flight_count, i,
			    is_before(&w->flights[i], slot));
}

struct flight *
flight_of(const struct watched *w, const struct slot *slot)
{
	size_t at = flight_place(w, slot);

	if (at == w->flight_count || w->flights[at].number != slot->number ||
	    !str_eq(w->flights[at].node_id, slot->node_id))
		return NULL;
	return &w->flights[at];
}

void
flight_add(struct watched *w, const struct slot *slot, uint64_t until_ms)
{
	size_t at = flight_place(w, slot);

	if (flight_of(w, slot) != NULL)
		return;
	w->flights = mem_grow(w->flights, w->flight_count, &w->flight_cap,
			      sizeof(struct flight));
	memmove(&w->flights[at + 1], &w->flights[at],
		(w->flight_count - at) * sizeof(struct flight));
	w->flight_count++;
	w->flights[at] = (struct flight){
		.number = slot->number,
		.node_id = mem_strdup(slot->node_id),
		.until_ms = until_ms,
	};
}

/* Returns whether the new task has no node, and cannot get one before the
 * slot's node accepts tasks again. */
static bool
is_stranded(const struct work *k, const struct slot *slot,
	    const struct finding *f)
{
	return f->clean != NULL &&
	       draft_task(f->clean)->status.state < TASK_ASSIGNED &&
	       !restart_place_takes_more(k, slot);
}

/* Returns whether the slot is finished and the delay after it has passed. */
static bool
flight_is_over(struct work *k, struct flight *f, const struct slot *slot)
{
	int64_t delay = update_config_of(k->s)->delay_ns;
	struct finding found;

	if (f->until_ms == 0) {
		found = flight_inspect(k, slot);
		/* The slot is empty and no task was created for it: the global
		 * service no longer runs on this node. The slot of a replica
		 * is filled or removed in the next step. */
		if (!slot_is_live(slot) && !restart_slot_is_held(slot))
			return slot->number == 0;
		/* Only the old task exists: the transaction that would have
		 * started the flight was refused. */
		if (found.dirty && found.clean == NULL && slot_is_live(slot))
			return true;
		if (is_stranded(k, slot, &found))
			return true;
		if (!found.clean_has_run && !found.ended_for_good &&
		    !update_failed_in(k, slot))
			return false;
		f->until_ms = k->p->now.mono_ms +
			      (uint64_t)((delay < 0 ? 0 : delay) / NS_PER_MS);
	}
	if (f->until_ms > k->p->now.mono_ms) {
		watched_wake_at(k->w, f->until_ms);
		return false;
	}
	return true;
}

/* The step's transaction may be refused, and its flight must not be lost then.
 * Another step follows in either case. */
static bool
is_changing(const struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++)
		if (slot->v[i]->next != NULL)
			return true;
	return false;
}

void
flights_land(struct work *k)
{
	struct watched *w = k->w;
	size_t kept = 0;

	for (size_t i = 0; i < k->slots.count; i++) {
		struct flight *f = flight_of(w, k->slots.v[i]);

		if (f != NULL)
			f->continues = is_changing(k->slots.v[i]) ||
				       !flight_is_over(k, f, k->slots.v[i]);
	}
	for (size_t i = 0; i < w->flight_count; i++) {
		if (w->flights[i].continues)
			w->flights[kept++] = w->flights[i];
		else
			mem_free(w->flights[i].node_id);
	}
	w->flight_count = kept;
	for (size_t i = 0; i < kept; i++)
		w->flights[i].continues = false;
}

/* Returns whether the new task has lost its node before it ran. Its replacement
 * inherits the turn. */
static bool
awaits_replacement(const struct work *k, const struct slot *slot)
{
	const struct draft *d = slot_newest(slot);
	const struct task *t = d != NULL ? draft_task(d) : NULL;

	return t != NULL && t->spec_version == k->s->spec_version &&
	       t->took_turn && t->running_at == 0 && !t->update_failed;
}

void
flights_rebuild(struct work *k)
{
	int64_t delay = update_config_of(k->s)->delay_ns;

	for (size_t i = 0; i < k->slots.count; i++) {
		struct slot *slot = k->slots.v[i];
		struct finding f = flight_inspect(k, slot);
		const struct task *t;
		int64_t passed;

		if (awaits_replacement(k, slot))
			flight_add(k->w, slot, 0);
		if (f.clean == NULL)
			continue;
		t = draft_task(f.clean);
		passed = k->p->now.wall_ns - t->status.applied_at;
		if (t->status.state < TASK_RUNNING || f.dirty)
			flight_add(k->w, slot, 0);
		else if (passed >= 0 && passed < delay)
			flight_add(k->w, slot,
				   k->p->now.mono_ms +
					   (uint64_t)((delay - passed) /
						      NS_PER_MS));
	}
}
