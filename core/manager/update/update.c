/*
 * update.c - rolling updates: replaces slots whose tasks differ from the spec,
 * a limited number at a time, with a delay after each. Slots that a failed
 * update has left without a working task come first, and count towards that
 * number.
 *
 * The tables show which slots are dirty. Only the slots that are being replaced
 * (flights) and their deadlines are kept in memory.
 */

#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/model/naming.h"
#include "core/manager/update/fallback.h"
#include "core/manager/update/standby.h"
#include "core/manager/update/flight.h"
#include "core/model/stack/behavior.h"

#define IN_PROGRESS "update in progress"
#define ROLLBACK_WAITS "; the rollback waits: "
#define PROOF_MS 1000 /* how long the first new task has to run */
#define MONITOR_NS (INT64_C(5) * NS_PER_S) /* Docker's default */

/* ---- settings --------------------------------------------------------- */

const struct update_config *
update_config_or_usual(const struct update_config *c)
{
	static const struct update_config usual = { .parallelism = 1 };

	return c != NULL ? c : &usual;
}

const struct update_config *
update_config_of(const struct service *s)
{
	const struct update_status *u = s->update_status;
	bool back = u != NULL && u->state == UPDATE_ROLLBACK_STARTED;

	return update_config_or_usual(back ? s->spec.rollback : s->spec.update);
}

int64_t
update_monitor_ns(const struct service *s)
{
	int64_t given = update_config_of(s)->monitor_ns;

	return given > 0 ? given : MONITOR_NS;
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
	update_status_wait(s->update_status, NULL, a);
}

/* Returns the message of a rollback without the reason of its wait. */
static const char *
cause_of_rollback(const struct service *s, struct arena *a)
{
	const char *text = str_or(s->update_status->message, "");
	const char *why = update_wait(s);
	size_t len = strlen(text);

	if (why != NULL)
		len -= min_u64(len, strlen(ROLLBACK_WAITS) + strlen(why));
	return arena_strndup(a, text, len);
}

static const char *
message_of(struct work *k, const struct service *s)
{
	struct arena *a = &k->p->arena;

	if (state_of(s) == UPDATE_UPDATING)
		return k->held != NULL ? k->held->text : IN_PROGRESS;
	if (k->held == NULL)
		return cause_of_rollback(s, a);
	return arena_printf(a, "%s" ROLLBACK_WAITS "%s",
			    cause_of_rollback(s, a), k->held->text);
}

/* Shows why the update or rollback waits. */
static void
explain_wait(struct work *k)
{
	const struct service *s = plan_service(k->p, k->s);
	struct service *next;
	const char *text;

	if (!update_is_active(s) || s->moving.count > 0)
		return;
	k->held = k->held ?: k->doubt;
	text = message_of(k, s);
	if (str_eq(str_or(s->update_status->message, ""), text))
		return;
	next = plan_service_edit(k->p, k->s);
	next->update_status->message = arena_strdup(object_arena(next), text);
	update_status_wait(next->update_status, k->held, object_arena(next));
}

/* The message of an automatic rollback still names its cause. */
static const char *
end_of_rollback(const struct service *s, struct arena *a)
{
	if (s->previous_spec != NULL)
		return "rollback completed";
	return arena_printf(a, "rollback completed: %s",
			    cause_of_rollback(s, a));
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
	update_status_wait(u, NULL, a);
	if (str_empty(u->failed_task))
		u->reason = NULL;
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

/* Returns the task that this update created for the slot, or its replacement,
 * or NULL. */
static const struct task *
made_for(const struct work *k, const struct slot *slot)
{
	for (size_t i = slot->count; i > 0; i--) {
		const struct task *t = draft_task(slot->v[i - 1]);

		if (!slot->v[i - 1]->deleted &&
		    t->spec_version == k->s->spec_version)
			return t;
	}
	return NULL;
}

/* Returns that task if it ended and its policy does not restart it, else NULL.
 * The old task continues then, and the update cannot. */
static const struct task *
gave_up(const struct work *k, const struct slot *slot)
{
	const struct task *last = made_for(k, slot);

	if (last == NULL || !task_state_ended(last->status.state) ||
	    (last->stands_by && last->status.state == TASK_SHUTDOWN) ||
	    restart_is_wanted(slot, last))
		return NULL;
	return last;
}

static bool
is_old_one(const struct work *k, const struct draft *d)
{
	return !d->deleted && update_is_dirty(k, draft_task(d)) &&
	       draft_task(d)->desired_state <= TASK_RUNNING;
}

/* Returns how much speaks for keeping an old task until its successor is ready;
 * 0: nothing. */
static int
worth_of(const struct work *k, const struct task *t)
{
	bool stuck =
		t->status.state < TASK_ASSIGNED && !str_empty(t->status.err);

	return 2 * (t->status.state == TASK_RUNNING) +
	       (fallback_has(k->s, t) && !stuck);
}

/* Returns whether d will replace keep, which leaves its node. */
static bool
is_relief(const struct slot *slot, const struct draft *d,
	  const struct draft *keep)
{
	return draft_task(keep)->relieved != 0 &&
	       draft_task(d) == slot_newest_wanted(slot);
}

/* Overlapping updates may leave several old tasks. Keeps only the best, since
 * the new task may have to wait for a long time. Returns it, or NULL. */
static const struct task *
keep_one(struct work *k, struct slot *slot)
{
	const struct draft *keep = NULL;
	int best = 1;

	for (size_t i = 0; i < slot->count; i++) {
		if (!is_old_one(k, slot->v[i]) ||
		    worth_of(k, draft_task(slot->v[i])) < best)
			continue;
		keep = slot->v[i];
		best = worth_of(k, draft_task(keep));
	}
	for (size_t i = 0; keep != NULL && i < slot->count; i++)
		if (slot->v[i] != keep && is_old_one(k, slot->v[i]) &&
		    !is_relief(slot, slot->v[i], keep))
			plan_desire(k->p, slot->v[i], TASK_SHUTDOWN);
	return keep != NULL ? draft_task(keep) : NULL;
}

/* An old task that has no node and has never worked would only wait alongside
 * the new one, with an error that no longer applies. */
static void
retire_unplaced(struct work *k, struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (is_old_one(k, slot->v[i]) &&
		    t->status.state < TASK_ASSIGNED && !fallback_has(k->s, t))
			plan_desire(k->p, slot->v[i], TASK_SHUTDOWN);
	}
}

/* Returns whether an update has given up a working task for t, or for a task
 * before it, and has not succeeded since. */
static bool
has_cost(const struct work *k, const struct task *t)
{
	return t != NULL && t->took_turn && k->s->fallback != NULL &&
	       !fallback_has(k->s, t);
}

/* Returns whether t still has a turn that it took before the spec got its
 * version, as by scaling or by resuming. */
static bool
keeps_turn(const struct work *k, const struct task *t)
{
	return t != NULL && t->spec_version != k->s->spec_version &&
	       has_cost(k, t) &&
	       (t->status.state != TASK_RUNNING ||
		(t->update_failed && !update_has_lasted(k, t))) &&
	       !update_is_dirty(k, t);
}

void
update_pass_turn(struct work *k, const struct slot *slot,
		 const struct task *old, struct task *next)
{
	if (!keeps_turn(k, old))
		return;
	next->took_turn = true;
	flight_add(k->w, slot, 0);
}

/* old is the task to keep, or NULL. It also keeps running while its successor
 * would have to wait for its data. */
static void
slot_start(struct work *k, struct slot *slot, const struct task *old,
	   bool interrupts)
{
	bool takes_turn = interrupts || has_cost(k, slot_newest_wanted(slot));
	bool stops_first;
	const struct why *why = homes_holds_update(k, slot, &stops_first);
	struct task *t;

	if (why != NULL && interrupts) {
		k->held = why;
		return;
	}
	stops_first |= update_config_of(k->s)->order != ORDER_START_FIRST;
	if (succession_restarts(k, old)) {
		stops_first = true;
		old = NULL;
	}
	if (stops_first && old == NULL)
		retire_dirty(k, slot);
	retire_unplaced(k, slot);
	t = orchestrator_new_task(k, slot,
				  stops_first ? TASK_READY : TASK_RUNNING)
		    ->next;
	t->stands_by = stops_first && old != NULL;
	t->took_turn = takes_turn;
	flight_add(k->w, slot, 0);
	k->busy += takes_turn;
}

/* Returns the task that keeps the slot's turn, or NULL. It need not be the
 * newest: a task of the fallback may have been added since. */
static const struct task *
turn_keeper(const struct work *k, const struct slot *slot)
{
	for (size_t i = slot->count; i > 0; i--) {
		const struct task *t = draft_task(slot->v[i - 1]);

		if (!slot->v[i - 1]->deleted && task_is_wanted(t) &&
		    keeps_turn(k, t))
			return t;
	}
	return NULL;
}

/* Returns the new task of the slot if that has a turn, else NULL. A task that
 * has stood by after a failure has no flight, but needs a turn to take over. */
static const struct task *
in_turn(const struct work *k, const struct slot *slot)
{
	const struct task *keeper = turn_keeper(k, slot);
	const struct task *t =
		keeper != NULL ? keeper : slot_newest_wanted(slot);

	if (t != NULL && restart_place_takes_more(k, slot) &&
	    (keeper != NULL ||
	     (t->stands_by && t->status.state < TASK_RUNNING &&
	      !standby_waits(slot, t) && !update_is_dirty(k, t))))
		return t;
	t = made_for(k, slot);
	return t != NULL && t->took_turn && flight_of(k->w, slot) != NULL
		       ? t
		       : NULL;
}

/* Counts the slots that count towards the parallelism. A task without a node
 * does not count if a task runs in another slot where nothing ran before: then
 * as many tasks run as before the update. */
static size_t
count_busy(const struct work *k)
{
	size_t placed = 0, unplaced = 0, gained = 0;

	for (size_t i = 0; i < k->slots.count; i++) {
		const struct task *t = in_turn(k, k->slots.v[i]);

		if (t != NULL) {
			unplaced += t->status.state < TASK_ASSIGNED;
			placed += t->status.state >= TASK_ASSIGNED;
			continue;
		}
		t = made_for(k, k->slots.v[i]);
		gained += t != NULL && !t->took_turn &&
			  t->status.state == TASK_RUNNING;
	}
	return placed + (unplaced > gained ? unplaced - gained : 0);
}

/* With Compose's rules, the first new task is a canary: it has to survive the
 * monitor period, unless the file sets the pace of the update. */
static uint64_t
proof_ms(const struct service *s)
{
	const struct update_config *c = update_config_of(s);

	if (!behavior_has(&s->spec.labels, BEHAVIOR_HAS_CANARY) ||
	    c->parallelism != 1 || c->delay_ns != 0 || c->monitor_ns != 0)
		return PROOF_MS;
	return (uint64_t)(update_monitor_ns(s) / NS_PER_MS);
}

/* Returns whether the first task of a new spec has run for less than that.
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

		if (t != NULL && t->took_turn && flight_has_run(t))
			w->first_ran_ms = k->p->now.mono_ms;
	}
	return w->first_ran_ms != 0 &&
	       k->p->now.mono_ms < w->first_ran_ms + proof_ms(k->s);
}

static bool
has_room(const struct work *k)
{
	uint64_t max = update_config_of(k->s)->parallelism;

	if (k->held != NULL || k->is_retrying || (max != 0 && k->busy >= max))
		return false;
	if (k->on_trial)
		watched_wake_at(k->w, k->w->first_ran_ms + proof_ms(k->s));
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

/* The order in which slots get their turns. */
enum urgency { NOTHING_RUNS, UNPROVED_RUNS, PROVED_RUNS, URGENCIES };

static enum urgency
urgency_of(const struct work *k, const struct slot *slot)
{
	enum urgency u = NOTHING_RUNS;

	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (slot->v[i]->deleted || !task_is_wanted(t) ||
		    t->status.state != TASK_RUNNING)
			continue;
		if (k->s->fallback == NULL || fallback_has(k->s, t))
			return PROVED_RUNS;
		u = t->update_failed ? NOTHING_RUNS : UNPROVED_RUNS;
	}
	return u;
}

/* Returns whether a task of an abandoned version runs in a slot that is only
 * waiting for its turn. */
static bool
unproved_waits(const struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		const struct slot *slot = k->slots.v[i];
		struct finding f;

		if (urgency_of(k, slot) != UNPROVED_RUNS)
			continue;
		f = flight_inspect(k, slot);
		if (f.dirty && f.clean == NULL && restart_slot_is_held(slot) &&
		    restart_place_takes_more(k, slot) &&
		    gave_up(k, slot) == NULL)
			return true;
	}
	return false;
}

/* Stops the old task if its successor t is ready. If the old task is proved,
 * and a task of an abandoned version still runs, t gives its turn back. */
static void
hand_over(struct work *k, struct slot *slot, const struct task *t)
{
	bool has_turn = in_turn(k, slot) != NULL;

	if (!standby_is_ready(k, slot, t) || !(has_turn || has_room(k)))
		return;
	if (urgency_of(k, slot) == PROVED_RUNS && unproved_waits(k)) {
		standby_cancel(k, slot);
		return;
	}
	retire_dirty(k, slot);
	k->busy += !has_turn;
}

/* Returns true if the slot needs more work. */
static bool
slot_update(struct work *k, struct slot *slot, bool paused)
{
	struct finding f = flight_inspect(k, slot);
	const struct task *old;
	bool is_free;

	if (slot_finish(k, slot, &f))
		return true;
	if (!f.dirty || !restart_slot_is_held(slot))
		return keeps_turn(k, slot_newest_wanted(slot)) &&
		       restart_place_takes_more(k, slot);
	old = keep_one(k, slot);
	if (f.clean != NULL && !paused)
		hand_over(k, slot, draft_task(f.clean));
	/* The update continues without a paused node, whose slot is updated
	 * when the node is active again, even if the update is complete by
	 * then. */
	if (!restart_place_takes_more(k, slot))
		return false;
	if (gave_up(k, slot) != NULL)
		return false;
	/* If nothing has run in the slot yet, replacing it interrupts nothing
	 * and needs no room. */
	is_free = f.dirty_waits && old == NULL &&
		  (k->held == NULL || k->s->fallback == NULL);
	if (!paused && f.clean == NULL && (is_free || has_room(k)) &&
	    flight_of(k->w, slot) == NULL && !plan_is_full(k->p))
		slot_start(k, slot, old, !is_free);
	return true;
}

/* Returns true if any slot needs more work. */
static bool
update_all(struct work *k, bool paused)
{
	uint8_t *urgency = arena_alloc(&k->p->arena, k->slots.count + 1);
	bool left = false;

	for (size_t i = 0; i < k->slots.count; i++)
		urgency[i] = (uint8_t)urgency_of(k, k->slots.v[i]);
	for (int u = NOTHING_RUNS; u < URGENCIES; u++)
		for (size_t i = 0; i < k->slots.count; i++)
			if (urgency[i] == u)
				left |= slot_update(k, k->slots.v[i], paused);
	return left;
}

/* Returns a task that was given up without being a failure, because it lost its
 * node: nothing would ever replace the old task. NULL if there is none. */
static const struct task *
find_stuck(const struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		const struct slot *slot = k->slots.v[i];
		struct finding f = flight_inspect(k, slot);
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

/* A restart may bring the new version to a slot before the update does. A
 * paused update never gets there, and the waiting old task would keep the slot
 * from being filled again. */
static void
retire_bypassed(struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		const struct draft *newest = slot_newest(k->slots.v[i]);

		if (newest != NULL && !update_is_dirty(k, draft_task(newest)))
			retire_unplaced(k, k->slots.v[i]);
	}
}

void
update_begin(struct work *k)
{
	standby_sweep(k);
	if (update_is_paused(k->s))
		retire_bypassed(k);
	if (k->w->flights_of == k->s->spec_version)
		return;
	update_forget(k->w);
	k->w->watched_until_ms = 0;
	k->w->flights_of = k->s->spec_version;
	k->w->first_ran_ms = 0;
	if (update_is_active(k->s))
		flights_rebuild(k);
}

void
update_slots(struct work *k)
{
	bool active = update_is_active(k->s), paused = is_paused(k), left;

	flights_land(k);
	k->busy = count_busy(k);
	k->on_trial = is_on_trial(k);
	k->held = controllers_hold(k->m, k->w->id, &k->p->arena);
	left = update_all(k, paused);
	if (left && state_of(k->s) == 0)
		begin(k);
	explain_wait(k);
	if (left || !active || paused || k->w->flight_count > 0)
		k->w->watched_until_ms = 0;
	else if (was_watched(k) && !k->is_doubted && !k->is_retrying)
		complete(k);
	if (!left && !paused && !update_is_active(plan_service(k->p, k->s)))
		fallback_settle(k);
}
