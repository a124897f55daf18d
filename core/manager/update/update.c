/*
 * update.c - rolling updates: replaces slots whose tasks differ from the spec,
 * a limited number at a time, with a delay after each.
 *
 * The tables show which slots are dirty. Only the slots that are being replaced
 * (flights) and their deadlines are kept in memory.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/manager/scheduler/constraint.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/scheduler/rebalance.h"
#include "core/model/naming.h"
#include "core/codec/strings.h"
#include "core/manager/drain.h"

#define IN_PROGRESS "update in progress"
#define PROOF_MS 1000 /* how long the first new task has to run */
#define MONITOR_NS (INT64_C(5) * NS_PER_S) /* Docker's default */

/* ---- dirty slots ------------------------------------------------------ */

/* Returns whether only the placement differs, and the task's node satisfies the
 * new one. */
static bool
still_suits(const struct state *state, const struct service *s,
	    const struct task *t)
{
	const struct task_spec *want = &s->spec.task;
	struct task_spec have = t->spec;
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));

	have.placement = want->placement;
	return n != NULL && model_equal(&task_spec_type, want, &have) &&
	       (want->placement == NULL ||
		constraints_match(&want->placement->constraints, n));
}

static bool
is_outdated(const struct state *state, const struct service *s,
	    const struct task *t)
{
	if (t->spec_version == s->spec_version)
		return false;
	if (rebalance_moves(s, t) ||
	    !endpoint_spec_same(s->spec.endpoint, t->endpoint))
		return true;
	return !model_equal(&task_spec_type, &s->spec.task, &t->spec) &&
	       !still_suits(state, s, t);
}

bool
update_is_dirty(const struct work *k, const struct task *t)
{
	return is_outdated(k->m->state, k->s, t);
}

bool
controllers_is_current(const struct state *state, const struct service *s,
		       const struct task *t)
{
	return task_is_current(s, t) ||
	       (s->job == NULL &&
		endpoint_spec_same(s->spec.endpoint, t->endpoint) &&
		still_suits(state, s, t));
}

/* Returns the name that the task and its replacement share. */
static const char *
place_name(const struct state *state, const struct service *s,
	   const struct task *t, struct arena *a)
{
	const struct node_object *n =
		state_get(state, OBJECT_NODE, str_or(t->node_id, ""));

	if (t->slot != 0)
		return arena_printf(a, "%s.%llu", s->spec.name,
				    (unsigned long long)t->slot);
	return arena_printf(
		a, "%s on %s", s->spec.name,
		n != NULL ? str_or(n->description.hostname, n->head.id)
			  : "no node");
}

uint64_t
controllers_outdated(const struct state *s, const struct service *next,
		     struct arena *a, struct strings *ret_names)
{
	struct task_span span = state_tasks_of_service(s, next->head.id);
	struct strings names = { 0 };
	uint64_t count = 0;

	for (size_t i = 0; i < span.count; i++) {
		const struct task *t = span.v[i];

		if (t->desired_state > TASK_RUNNING || !is_outdated(s, next, t))
			continue;
		if (++count <= OUTDATED_NAMES_MAX)
			strings_add(&names, a, place_name(s, next, t, a));
	}
	if (mode_is_per_node(mode_of(&next->spec)) ||
	    count <= service_replicas(&next->spec))
		*ret_names = names;
	else
		count = service_replicas(&next->spec);
	return count;
}

/* The state of a slot, as an update finds it. Clean tasks match the spec, dirty
 * ones do not. */
struct finding {
	bool dirty;	  /* a live task, or else the last one, is dirty */
	bool dirty_waits; /* there are live tasks, and no dirty one ever ran */
	struct draft *clean; /* a live clean task */
	bool clean_has_run;  /* a clean task runs or completed */
	bool clean_runs;     /* the task in clean runs */
	bool spare;	     /* there is a second live clean task */
	bool ended_for_good; /* no task is live, and none will be started */
};

static bool
has_run(const struct task *t)
{
	return t->running_at != 0 || t->status.state >= TASK_RUNNING;
}

static struct finding
inspect_slot(const struct work *k, const struct slot *slot)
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
			f.dirty_waits &= !has_run(t);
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

const struct update_config *
update_config_of(const struct service *s)
{
	static const struct update_config usual = { .parallelism = 1 };
	const struct update_status *u = s->update_status;
	bool back = u != NULL && u->state == UPDATE_ROLLBACK_STARTED;
	const struct update_config *c =
		back ? s->spec.rollback : s->spec.update;

	return c != NULL ? c : &usual;
}

int64_t
update_monitor_ns(const struct service *s)
{
	int64_t given = update_config_of(s)->monitor_ns;

	return given > 0 ? given : MONITOR_NS;
}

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

static struct flight *
flight_of(const struct watched *w, const struct slot *slot)
{
	size_t at = flight_place(w, slot);

	if (at == w->flight_count || w->flights[at].number != slot->number ||
	    !str_eq(w->flights[at].node_id, slot->node_id))
		return NULL;
	return &w->flights[at];
}

static void
flight_add(struct watched *w, const struct slot *slot, uint64_t until_ms)
{
	size_t at = flight_place(w, slot);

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
		found = inspect_slot(k, slot);
		/* The slot is empty and no task was created for it: the global
		 * service no longer runs on this node. */
		if (!slot_is_live(slot) && !restart_slot_is_held(slot))
			return true;
		/* Only the old task exists: the transaction that was to start
		 * the flight was refused. */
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

/* Removes finished flights and those whose slot is gone. */
static void
flights_land(struct work *k)
{
	struct watched *w = k->w;
	size_t kept = 0;

	for (size_t i = 0; i < k->slots.count; i++) {
		struct flight *f = flight_of(w, k->slots.v[i]);

		if (f != NULL)
			f->goes_on = !flight_is_over(k, f, k->slots.v[i]);
	}
	for (size_t i = 0; i < w->flight_count; i++) {
		if (w->flights[i].goes_on)
			w->flights[kept++] = w->flights[i];
		else
			mem_free(w->flights[i].node_id);
	}
	w->flight_count = kept;
	for (size_t i = 0; i < kept; i++)
		w->flights[i].goes_on = false;
}

/* For a new leader: a clean task that does not run yet, or started within the
 * delay, belongs to a flight of the previous leader. */
static void
flights_rebuild(struct work *k)
{
	int64_t delay = update_config_of(k->s)->delay_ns;

	for (size_t i = 0; i < k->slots.count; i++) {
		struct slot *slot = k->slots.v[i];
		struct finding f = inspect_slot(k, slot);
		const struct task *t;
		int64_t passed;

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

/* ---- the service's update status -------------------------------------- */

static int
state_of(const struct service *s)
{
	return s->update_status == NULL ? 0 : s->update_status->state;
}

bool
update_is_active(const struct service *s)
{
	return state_of(s) == UPDATE_UPDATING ||
	       state_of(s) == UPDATE_ROLLBACK_STARTED;
}

static void
begin(struct work *k)
{
	struct service *s = plan_service_edit(k->p, k->s);
	struct arena *a = object_arena(s);

	s->update_status = arena_alloc(a, sizeof(*s->update_status));
	s->update_status->state = UPDATE_UPDATING;
	s->update_status->started_at = k->p->now.wall_ns;
	s->update_status->message = arena_strdup(a, IN_PROGRESS);
}

/* Shows what the update waits for. */
static void
explain_wait(struct work *k)
{
	const struct service *s = plan_service(k->p, k->s);
	const char *text = k->held != NULL ? k->held : IN_PROGRESS;
	struct service *next;

	if (state_of(s) != UPDATE_UPDATING || s->moving.count > 0 ||
	    str_eq(s->update_status->message, text))
		return;
	next = plan_service_edit(k->p, k->s);
	next->update_status->message = arena_strdup(object_arena(next), text);
}

/* The message of an automatic rollback still names its cause. */
static const char *
end_of_rollback(const struct service *s, struct arena *a)
{
	if (s->previous_spec != NULL)
		return "rollback completed";
	return arena_printf(a, "rollback completed: %s",
			    str_or(s->update_status->message, ""));
}

static void
complete(struct work *k)
{
	struct service *s = plan_service_edit(k->p, k->s);
	struct update_status *u = s->update_status;
	struct arena *a = object_arena(s);

	check(u != NULL);
	s->moving = (struct strings){ 0 };
	u->completed_at = k->p->now.wall_ns;
	if (u->state == UPDATE_ROLLBACK_STARTED) {
		u->message = end_of_rollback(s, a);
		u->state = UPDATE_ROLLBACK_COMPLETED;
	} else {
		u->message = "update completed";
		u->state = UPDATE_COMPLETED;
	}
}

/* After the last slot, monitors the tasks for the monitoring period before the
 * update is called complete: clients that wait for an update rely on that. */
static bool
was_watched(struct work *k)
{
	int64_t period = update_monitor_ns(k->s);

	if (k->w->watched_until_ms == 0)
		k->w->watched_until_ms =
			k->p->now.mono_ms + (uint64_t)(period / NS_PER_MS);
	if (k->w->watched_until_ms <= k->p->now.mono_ms)
		return true;
	watched_wake_at(k->w, k->w->watched_until_ms);
	return false;
}

/* ---- updating a slot -------------------------------------------------- */

/* Stops the dirty tasks of the slot; the clean ones continue. */
static void
retire_dirty(struct work *k, struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++)
		if (!slot->v[i]->deleted &&
		    update_is_dirty(k, draft_task(slot->v[i])))
			plan_desire(k->p, slot->v[i], TASK_SHUTDOWN);
}

/* Two overlapping start-first updates can leave two clean tasks in a slot.
 * Stops all but keep. */
static void
retire_spare(struct work *k, struct slot *slot, const struct draft *keep)
{
	for (size_t i = 0; i < slot->count; i++)
		if (slot->v[i] != keep && !slot->v[i]->deleted &&
		    draft_task(slot->v[i])->desired_state <= TASK_RUNNING)
			plan_desire(k->p, slot->v[i], TASK_SHUTDOWN);
}

/* Returns the new task of a start-first update if it ended and its policy does
 * not restart it, else NULL. The old task continues then, and the update
 * cannot. A task that ended before this update began does not count, even if
 * its spec was the same. */
static const struct task *
gave_up(const struct work *k, const struct slot *slot)
{
	const struct task *last = NULL;

	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (!slot->v[i]->deleted &&
		    t->spec_version == k->s->spec_version)
			last = t;
	}
	if (last == NULL || !task_state_ended(last->status.state) ||
	    restart_is_wanted(slot, last))
		return NULL;
	return last;
}

/* A running task goes on while the next one would have to wait for its data. */
static void
slot_start(struct work *k, struct slot *slot, bool takes_turn)
{
	bool stops_first;
	const char *why = homes_holds_update(k, slot, &stops_first);
	struct draft *d;

	if (why != NULL && takes_turn) {
		k->held = why;
		return;
	}
	if (update_config_of(k->s)->order == ORDER_START_FIRST &&
	    !stops_first) {
		d = orchestrator_new_task(k, slot, TASK_RUNNING);
	} else {
		retire_dirty(k, slot);
		d = orchestrator_new_task(k, slot, TASK_READY);
	}
	plan_edit(k->p, d)->took_turn = takes_turn;
	flight_add(k->w, slot, 0);
	k->busy += takes_turn;
}

/* Returns the task that this update created for the slot, or its replacement,
 * or NULL. */
static const struct task *
made_for(const struct work *k, const struct slot *slot)
{
	const struct draft *d = slot_newest(slot);

	if (d == NULL || draft_task(d)->spec_version != k->s->spec_version)
		return NULL;
	return draft_task(d);
}

/* Counts the slots that count towards the parallelism: those whose running task
 * was stopped and whose new task does not run yet. A task without a node does
 * not count if a task runs in another slot where nothing ran before: then as
 * many tasks run as before the update. */
static size_t
count_busy(const struct work *k)
{
	size_t placed = 0, unplaced = 0, gained = 0;

	for (size_t i = 0; i < k->slots.count; i++) {
		const struct slot *slot = k->slots.v[i];
		const struct task *t = made_for(k, slot);

		if (t == NULL)
			continue;
		if (!t->took_turn)
			gained += t->status.state == TASK_RUNNING;
		else if (flight_of(k->w, slot) == NULL)
			continue;
		else if (t->status.state < TASK_ASSIGNED)
			unplaced++;
		else
			placed++;
	}
	return placed + (unplaced > gained ? unplaced - gained : 0);
}

/* Returns whether the first task of a new spec has run for less than PROOF_MS.
 * No other slot is started meanwhile: a program that exits right after its
 * start would otherwise take down the next task before the failure is known. */
static bool
is_on_trial(struct work *k)
{
	struct watched *w = k->w;

	if (state_of(k->s) == UPDATE_ROLLBACK_STARTED ||
	    k->s->moving.count > 0 ||
	    update_config_of(k->s)->failure_action == FAILURE_CONTINUE)
		return false;
	for (size_t i = 0; i < k->slots.count && w->first_ran_ms == 0; i++) {
		const struct task *t = made_for(k, k->slots.v[i]);

		if (t != NULL && t->took_turn && has_run(t))
			w->first_ran_ms = k->p->now.mono_ms;
	}
	return w->first_ran_ms != 0 &&
	       k->p->now.mono_ms < w->first_ran_ms + PROOF_MS;
}

static bool
has_room(const struct work *k)
{
	uint64_t max = update_config_of(k->s)->parallelism;

	if (k->held != NULL || (max != 0 && k->busy >= max))
		return false;
	if (k->on_trial)
		watched_wake_at(k->w, k->w->first_ran_ms + PROOF_MS);
	return !k->on_trial;
}

/* Finishes a slot that was started, even if the update is paused: once the new
 * task runs, the old one is stopped. Returns true if there was one to stop. */
static bool
slot_finish(struct work *k, struct slot *slot, const struct finding *f)
{
	if (!f->clean_runs || !(f->dirty || f->spare))
		return false;
	if (f->dirty)
		retire_dirty(k, slot);
	else
		retire_spare(k, slot, f->clean);
	return true;
}

static bool
is_old_one(const struct work *k, const struct draft *d)
{
	return !d->deleted && update_is_dirty(k, draft_task(d)) &&
	       draft_task(d)->desired_state <= TASK_RUNNING;
}

/* Overlapping updates may leave several old tasks running. Keeps only one of
 * them, since the new task may have to wait for a long time. */
static void
keep_one(struct work *k, struct slot *slot)
{
	const struct draft *keep = NULL;

	for (size_t i = 0; i < slot->count; i++)
		if (is_old_one(k, slot->v[i]) &&
		    draft_task(slot->v[i])->status.state == TASK_RUNNING)
			keep = slot->v[i];
	for (size_t i = 0; keep != NULL && i < slot->count; i++)
		if (slot->v[i] != keep && is_old_one(k, slot->v[i]))
			plan_desire(k->p, slot->v[i], TASK_SHUTDOWN);
}

/* Returns true if the slot needs more work. */
static bool
slot_update(struct work *k, struct slot *slot, bool paused)
{
	struct finding f = inspect_slot(k, slot);

	if (slot_finish(k, slot, &f))
		return true;
	if (!f.dirty || !restart_slot_is_held(slot))
		return false;
	keep_one(k, slot);
	/* The update continues without a paused node, whose slot is updated
	 * when the node is active again, even if the update is complete by
	 * then. */
	if (!restart_place_takes_more(k, slot))
		return false;
	if (gave_up(k, slot) != NULL)
		return false;
	/* If nothing has run in the slot yet, replacing it interrupts nothing
	 * and needs no turn. */
	if (!paused && f.clean == NULL && (f.dirty_waits || has_room(k)) &&
	    flight_of(k->w, slot) == NULL && !plan_is_full(k->p))
		slot_start(k, slot, !f.dirty_waits);
	return true;
}

/* Returns a task that was given up without being a failure, because it lost its
 * node: nothing would ever replace the old task. NULL if there is none. */
static const struct task *
find_stuck(const struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		const struct slot *slot = k->slots.v[i];
		struct finding f = inspect_slot(k, slot);
		const struct task *t = gave_up(k, slot);

		if (f.dirty && f.clean == NULL && slot_is_live(slot) &&
		    t != NULL && !t->update_failed)
			return t;
	}
	return NULL;
}

/* Returns whether no further slot may be started. */
static bool
is_paused(struct work *k)
{
	const struct task *stuck;

	if (update_is_paused(plan_service(k->p, k->s)))
		return true;
	if (!update_is_active(k->s) ||
	    update_config_of(k->s)->failure_action == FAILURE_CONTINUE)
		return false;
	stuck = find_stuck(k);
	if (stuck != NULL)
		update_pause(k, stuck, "");
	return stuck != NULL;
}

void
update_slots(struct work *k)
{
	bool active = update_is_active(k->s), paused, left = false;

	if (k->w->flights_of != k->s->spec_version) {
		update_forget(k->w);
		k->w->watched_until_ms = 0;
		k->w->flights_of = k->s->spec_version;
		k->w->first_ran_ms = 0;
		if (active)
			flights_rebuild(k);
	}
	paused = is_paused(k);
	flights_land(k);
	k->busy = count_busy(k);
	k->on_trial = is_on_trial(k);
	k->held = controllers_hold(k->m, k->w->id, &k->p->arena);
	for (size_t i = 0; i < k->slots.count; i++)
		left |= slot_update(k, k->slots.v[i], paused);
	if (left && state_of(k->s) == 0)
		begin(k);
	explain_wait(k);
	if (left || !active || paused || k->w->flight_count > 0)
		k->w->watched_until_ms = 0;
	else if (was_watched(k))
		complete(k);
}
