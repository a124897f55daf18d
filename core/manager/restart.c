/*
 * restart.c - the restart supervisor: replaces ended tasks if their restart
 * policy requires that. The new task is prepared immediately (desired state
 * READY), and runs after the restart delay once the old one has stopped.
 *
 * Attempts are counted from the tasks in the slot, of which the reaper keeps
 * one more than the maximum. Replacing a task that lost its node does not count
 * as an attempt.
 */
#include <string.h>

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/model/naming.h"
#include "core/model/stack/origin.h"
#include "core/manager/drain.h"
#include "core/manager/node_grace.h"
#include "core/manager/update/fallback.h"
#include "core/manager/update/standby.h"
#include "core/model/proxy/route.h"

/* The maximum delay between restarts if the policy has no window. */
#define DELAY_MAX_NS (60 * NS_PER_S)
/* A program that has run for this long is taken for a worker, not a script. */
#define SERVED_NS (60 * NS_PER_S)
#define EXIT_BY_SIGNAL 128 /* plus the signal's number */

static uint64_t
attempts_max(const struct task_spec *s)
{
	return s->restart == NULL || !s->restart->max_attempts.set
		       ? 0
		       : s->restart->max_attempts.v;
}

static int64_t
window_ns(const struct task_spec *s)
{
	return s->restart == NULL || !s->restart->window_ns.set
		       ? 0
		       : s->restart->window_ns.v;
}

int64_t
restart_ran_ns(const struct task *t)
{
	int64_t ran = t->status.timestamp - t->running_at;

	return t->running_at == 0 || ran < 0 ? 0 : ran;
}

/* Returns how often the slot was restarted with t's spec within t's window. The
 * window covers only the time that tasks were running. If it also covered the
 * delays, no restart would be within a window as long as the delay, and the
 * attempts would never end. */
static uint64_t
restarts_before(const struct slot *slot, const struct task *t)
{
	int64_t window = window_ns(&t->spec), ran = 0;
	bool seen = false; /* saw t: newer tasks do not count */
	uint64_t n = 0;

	for (size_t i = slot->count; i > 0; i--) {
		const struct task *o = draft_task(slot->v[i - 1]);
		int64_t passed = restart_ran_ns(o);

		seen |= str_eq(o->head.id, t->head.id);
		if (!seen || slot->v[i - 1]->deleted ||
		    o->spec_version != t->spec_version)
			continue;
		if (o->was_stopped && !str_eq(o->head.id, t->head.id))
			break;
		if (window != 0 && passed >= window - ran)
			break;
		ran += window != 0 ? passed : 0;
		n += o->is_restart;
	}
	return n;
}

bool
restart_ended_on_its_own(const struct task *t)
{
	return t->status.state == TASK_COMPLETE ||
	       t->status.state == TASK_FAILED ||
	       t->status.state == TASK_REJECTED;
}

static bool
was_restarted(const struct task *t)
{
	return t->status.state == TASK_SHUTDOWN &&
	       task_status_is_restart(&t->status);
}

/* Returns whether anything shows that t is meant to keep running. */
static bool
has_served(const struct task *t)
{
	return t->status.listened_at != 0 || !str_empty(t->status.health) ||
	       (t->endpoint != NULL && (t->endpoint->ports.count > 0 ||
					routes_of(t->endpoint).count > 0)) ||
	       restart_ran_ns(t) >= SERVED_NS ||
	       (t->running_at != 0 && !restart_ended_on_its_own(t));
}

/* Without a policy, Compose runs a program once. A script must not repeat its
 * side effects, so the cluster only restarts a program that has served. */
static bool
is_failed_script(const struct slot *slot, const struct task *t)
{
	const struct container_status *c = t->status.container;

	if (!t->has_implied_policy || t->status.state != TASK_FAILED ||
	    t->is_restart || t->follows_outage || t->relieves || c == NULL ||
	    c->exit_code <= 0 || c->exit_code >= EXIT_BY_SIGNAL ||
	    task_reason_code(t) == REASON_INTERRUPTED)
		return false;
	for (size_t i = 0; i < slot->count; i++)
		if (has_served(draft_task(slot->v[i])))
			return false;
	return true;
}

/* The maximum number of attempts applies to tasks that end, not to those that
 * have to move to another node. No policy applies to a user's restart, nor to
 * a task that follows its data or was stopped with its service. */
bool
restart_is_wanted(const struct slot *slot, const struct task *t)
{
	enum restart_condition c = restart_condition_of(&t->spec);
	uint64_t max = attempts_max(&t->spec);

	if (was_restarted(t) || (t->follows_data && !job_has_completed(t)))
		return true;
	if (t->was_stopped &&
	    (t->status.state != TASK_COMPLETE || c == RESTART_ANY))
		return job_restarts(slot, t);
	if (c == RESTART_NONE || !job_restarts(slot, t))
		return false;
	if (c == RESTART_ON_FAILURE &&
	    (t->status.state == TASK_COMPLETE || is_failed_script(slot, t)))
		return false;
	return max == 0 || !restart_ended_on_its_own(t) ||
	       restarts_before(slot, t) < max;
}

/* Returns whether the slot counts as filled: it has a live task, or its last
 * task ended permanently. */
bool
restart_slot_is_held(const struct slot *slot)
{
	const struct draft *newest = slot_newest(slot);

	if (newest == NULL)
		return false;
	if (slot_is_live(slot))
		return true;
	return !restart_is_wanted(slot, draft_task(newest));
}

bool
restart_is_displaced(const struct controllers *m, const struct task *t)
{
	const struct node_object *n;

	if (str_empty(t->node_id) || t->status.state < TASK_ASSIGNED)
		return false;
	if (enforcer_refuses(t) || t->follows_data)
		return true;
	n = state_get(m->state, OBJECT_NODE, t->node_id);
	if (n == NULL)
		return true;
	if (n->spec.availability == NODE_DRAIN)
		return drain_displaces(m, t);
	if (n->status.state != NODE_DOWN || node_grace_is_endless(m->state, t))
		return false;
	return node_grace_wait_ms(m, str_or(t->service_id, ""), t->node_id) ==
	       0;
}

/* A node whose disk hangs cannot report the end of a task. An automatic
 * failover has waited for the task's lease, so the task no longer writes. */
static bool
is_fenced(const struct controllers *m, const struct task *t)
{
	const struct sched_node *n = sched_nodes_get(&m->nodes, t->node_id);

	if (n == NULL || n->volumes == NULL ||
	    str_empty(n->volumes->report.disk_fault))
		return false;
	for (uint32_t i = 0; i < t->holds.count; i++) {
		const struct hold *h = &t->holds.v[i];
		const struct volume_object *o =
			state_get(m->state, OBJECT_VOLUME, str_or(h->id, ""));

		if (o != NULL && o->epoch > h->epoch &&
		    o->news.turn == VOLUME_FAILED_OVER)
			return true;
	}
	return false;
}

bool
restart_has_stopped(const struct controllers *m, const struct task *t)
{
	const struct node_object *n;

	if (t->status.state < TASK_ASSIGNED ||
	    task_state_ended(t->status.state))
		return true;
	n = state_get(m->state, OBJECT_NODE, str_or(t->node_id, ""));
	if (n == NULL)
		return true;
	return n->status.state == NODE_DOWN ? !node_grace_holds_job(m->state, t)
					    : is_fenced(m, t);
}

/* ---- timers of tasks with the desired state READY --------------------- */

/* Returns the index of the first timer that is not before task_id. */
static size_t
timer_place(const struct watched *w, const char *task_id)
{
	return sorted_place(w->timer_count, i,
			    strcmp(w->timers[i].task_id, task_id) < 0);
}

static struct ready_timer *
timer_find(struct watched *w, const char *task_id)
{
	size_t at = timer_place(w, task_id);

	return at < w->timer_count && str_eq(w->timers[at].task_id, task_id)
		       ? &w->timers[at]
		       : NULL;
}

static void
timer_drop(struct watched *w, struct ready_timer *t)
{
	size_t at = (size_t)(t - w->timers);

	mem_free(t->task_id);
	w->timer_count--;
	memmove(t, t + 1, (w->timer_count - at) * sizeof(*t));
}

static void
timer_add(struct watched *w, const char *task_id, uint64_t due_ms)
{
	size_t at = timer_place(w, task_id);
	struct ready_timer *t;

	w->timers = mem_grow(w->timers, w->timer_count, &w->timer_cap,
			     sizeof(struct ready_timer));
	t = &w->timers[at];
	memmove(t + 1, t, (w->timer_count - at) * sizeof(*t));
	*t = (struct ready_timer){ mem_strdup(task_id), due_ms };
	w->timer_count++;
}

const struct task *
restart_predecessor(const struct state *s, const struct task *t)
{
	struct task_span all = state_tasks_of_slot(s, t->service_id, t->slot);
	const struct task *found = NULL;

	for (size_t i = 0; i < all.count; i++) {
		const struct task *o = all.v[i];

		if (o == t || o->head.made > t->head.made ||
		    str_eq(o->head.id, t->head.id))
			continue;
		if (t->slot == 0 && !str_eq(o->node_id, t->node_id))
			continue;
		if (found == NULL || o->head.made > found->head.made)
			found = o;
	}
	return found;
}

/* There is no delay if the old task did not end on its own, but was replaced by
 * an update, restarted by a user, or its node was drained, down, removed or
 * unsuitable. A
 * delay that began under another leader continues. If the old task is missing,
 * it was reaped immediately, so it had ended on its own. */
static uint64_t
delay_left_ms(struct controllers *m, const struct task *t, struct now now)
{
	const struct task *old = restart_predecessor(m->state, t);
	int64_t delay = t->restart_delay_ns != 0 ? t->restart_delay_ns
						 : restart_delay_ns(&t->spec);
	int64_t passed = now.wall_ns - t->head.created_at;

	if (t->relieves && !t->is_restart)
		return 0;
	/* The version that worked returns after a failed update. */
	if (old != NULL && old->update_failed &&
	    old->spec_version > t->spec_version)
		return 0;
	if (old != NULL && (old->spec_version < t->spec_version ||
			    was_restarted(old) || restart_is_displaced(m, old)))
		return 0;
	if (passed < 0)
		passed = 0; /* the clock was turned back */
	if (passed >= delay)
		return 0;
	return (uint64_t)((delay - passed - 1) / NS_PER_MS + 1);
}

void
restart_task_changed(struct controllers *m, struct watched *w,
		     const struct task *before, const struct task *after,
		     struct now now)
{
	const char *id = after != NULL ? after->head.id : before->head.id;
	struct ready_timer *t = timer_find(w, id);

	if (after == NULL || after->desired_state != TASK_READY) {
		if (t != NULL)
			timer_drop(w, t);
		return;
	}
	if (t == NULL)
		timer_add(w, id, now.mono_ms + delay_left_ms(m, after, now));
}

/* ---- restarting tasks ------------------------------------------------- */

/* A task of the update holds the slot for one of the fallback only when it is
 * about to run. */
static bool
holds_slot(const struct work *k, const struct task *t, bool for_fallback)
{
	if (!task_is_wanted(t) || t->relieved != 0 ||
	    task_state_ended(t->status.state))
		return false;
	if (!for_fallback)
		return t->spec_version == k->s->spec_version || standby_is(t);
	return update_is_dirty(k, t) || fallback_has(k->s, t) ||
	       (t->status.state >= TASK_READY &&
		!restart_is_displaced(k->m, t));
}

/* Returns whether the slot has another task that continues in t's place. */
static bool
has_other_live(struct work *k, const struct slot *slot, const struct task *t)
{
	bool for_fallback = fallback_is_due(k, slot, t);

	for (size_t i = 0; i < slot->count; i++)
		if (!slot->v[i]->deleted &&
		    holds_slot(k, draft_task(slot->v[i]), for_fallback))
			return true;
	return false;
}

/* A task that failed before its delay was over waits for the delay, which
 * prevents a tight loop. */
static bool
still_delayed(struct work *k, const struct task *t)
{
	const struct ready_timer *r;

	if (t->desired_state != TASK_READY)
		return false;
	r = timer_find(k->w, t->head.id);
	if (r == NULL || r->due_ms <= k->p->now.mono_ms)
		return false;
	watched_wake_at(k->w, r->due_ms);
	return true;
}

/* A slot of a global service belongs to a node, so the task cannot run
 * elsewhere. */
bool
restart_place_takes_more(const struct work *k, const struct slot *slot)
{
	const struct node_object *n;

	if (slot->node_id[0] == '\0')
		return true;
	n = state_get(k->m->state, OBJECT_NODE, slot->node_id);
	return n != NULL && n->spec.availability != NODE_PAUSE &&
	       n->spec.availability != NODE_DRAIN &&
	       n->status.state != NODE_DOWN;
}

/* Returns whether replacing t by next counts as an attempt. It does not if t
 * lost its node, or if next is of another spec. */
static bool
costs_attempt(const struct work *k, const struct task *t,
	      const struct task *next)
{
	return restart_ended_on_its_own(t) &&
	       t->spec_version == next->spec_version &&
	       !restart_is_displaced(k->m, t);
}

/* t's node is silent: checks again when t is to be replaced. */
static void
wake_if_absent(struct work *k, const struct task *t)
{
	uint64_t end = str_empty(t->node_id)
			       ? 0
			       : node_grace_wait_ms(k->m, k->w->id, t->node_id);

	if (end != 0)
		watched_wake_at(k->w, end);
}

/* Returns the delay before t's replacement runs if the user set none; 0 means
 * the default. It doubles with each failure up to the restart window, and
 * starts again after a task that ran for that long. The jitter spreads tasks
 * that failed together. With Compose's rules, the delays are Docker's, unless
 * the node has rejected the task. */
static int64_t
grown_delay_ns(const struct work *k, const struct task *t)
{
	const struct restart_policy *r = t->spec.restart;
	int64_t usual = restart_delay_ns(&t->spec), most = window_ns(&t->spec);
	int64_t delay = t->restart_delay_ns != 0 ? t->restart_delay_ns : usual;

	if (origin_restarts_quickly(t) && t->status.state != TASK_REJECTED)
		return origin_restart_delay_ns(t->restart_delay_ns,
					       restart_ran_ns(t));
	if (most == 0)
		most = DELAY_MAX_NS;
	if ((r != NULL && r->delay_ns.set) || !t->is_restart ||
	    t->status.state == TASK_COMPLETE || restart_ran_ns(t) >= most)
		return 0;
	delay = delay < most / 2 ? delay * 2 : most;
	delay -= (int64_t)(rand_next(k->m->rand_state) %
			   (uint64_t)(delay / 4 + 1));
	return delay > usual ? delay : 0;
}

static bool
has_failed(const struct task *t)
{
	return t != NULL && (t->status.state == TASK_FAILED ||
			     t->status.state == TASK_REJECTED);
}

static bool
has_successor(const struct state *s, const struct task *t)
{
	struct task_span all = slot_tasks_with(s, t);

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i] != t &&
		    str_eq(all.v[i]->service_id, t->service_id) &&
		    (all.v[i]->head.made > t->head.made ||
		     task_is_wanted(all.v[i])))
			return true;
	return false;
}

bool
restart_needs_retry(const struct state *s, const struct task *t)
{
	const struct node_object *n;
	bool rests = t->is_restart && t->desired_state == TASK_READY &&
		     !task_state_ended(t->status.state);

	if (t->desired_state == TASK_REMOVE || t->was_stopped ||
	    !has_failed(rests ? restart_predecessor(s, t) : t))
		return false;
	n = state_get(s, OBJECT_NODE, str_or(t->node_id, ""));
	if (t->slot == 0 && (n == NULL || n->status.state != NODE_READY ||
			     n->spec.availability > NODE_ACTIVE))
		return false;
	return !has_successor(s, t);
}

/* The updater replaces a task that is outdated. */
static bool
is_retried(const struct work *k, const struct draft *d)
{
	const struct task *t = d->base;

	return t != NULL && t->status.applied_at <= k->s->retry_at &&
	       t->spec_version < k->s->spec_version &&
	       restart_needs_retry(k->m->state, t) && !update_is_dirty(k, t);
}

/* Returns whether t has failed an update that stopped a task of the fallback
 * for it. The fallback task is restored, whatever t's restart policy says. */
static bool
yields_to_fallback(struct work *k, const struct slot *slot,
		   const struct task *t)
{
	return t->update_failed && t->took_turn && !fallback_has(k->s, t) &&
	       update_is_paused(plan_service(k->p, k->s)) &&
	       fallback_is_due(k, slot, t);
}

static void
replace(struct work *k, struct slot *slot, const struct task *t)
{
	struct task *next = orchestrator_replace(k, slot, t, TASK_READY)->next;

	next->stands_by = t->stands_by && next->spec_version >= t->spec_version;
	next->stands_by = standby_waits(slot, next);
	next->is_restart = costs_attempt(k, t, next);
	next->follows_outage = state_task_is_lost(k->m->state, t) ||
			       task_reason_code(t) == REASON_INTERRUPTED ||
			       (t->follows_data && t->running_at != 0);
	next->relieves |= t->follows_data && t->running_at != 0;
	if (next->is_restart)
		next->restart_delay_ns = grown_delay_ns(k, t);
}

static void
restart_task(struct work *k, struct slot *slot, struct draft *d)
{
	const struct task *t = draft_task(d);
	bool ended = task_state_ended(t->status.state), forced;

	if (d->deleted)
		return;
	forced = is_retried(k, d);
	if (!forced && (!task_is_wanted(t) || job_has_completed(t)))
		return;
	forced |= yields_to_fallback(k, slot, t) &&
		  (ended || update_has_stalled(k, t));
	if (!forced && !ended && !restart_is_displaced(k->m, t)) {
		wake_if_absent(k, t);
		return;
	}
	if (!forced && ended && still_delayed(k, t))
		return;
	plan_desire(k->p, d, TASK_SHUTDOWN);
	t = draft_task(d);
	if (!has_other_live(k, slot, t) && restart_place_takes_more(k, slot) &&
	    (forced || restart_is_wanted(slot, t)))
		replace(k, slot, t);
}

void
restart_slots(struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		struct slot *slot = k->slots.v[i];
		size_t count = slot->count; /* excludes tasks added below */

		for (size_t j = 0; j < count && !plan_is_full(k->p); j++)
			restart_task(k, slot, slot->v[j]);
	}
}

static bool
old_ones_stopped(const struct work *k, const struct slot *slot,
		 const struct draft *d)
{
	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (slot->v[i] != d && !slot->v[i]->deleted &&
		    !task_is_wanted(t) && !restart_has_stopped(k->m, t))
			return false;
	}
	return true;
}

/* Returns whether this step stops the task that t has stood by for. */
static bool
takes_over(const struct slot *slot, const struct task *t)
{
	for (size_t i = 0; i < slot->count; i++)
		if (slot->v[i]->base != NULL &&
		    standby_replaces(t, slot->v[i]->base))
			return !standby_is(slot->v[i]->base);
	return false;
}

/* Only a node that hangs takes longer. Requests may drain for as long as the
 * grace period, before that begins. */
static uint64_t
timeout_ms(const struct work *k, const struct slot *slot)
{
	uint64_t ms = OLD_TASK_WAIT_MS;

	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (!task_is_wanted(t) && !restart_has_stopped(k->m, t))
			ms = max_u64(ms, 2 * (uint64_t)(task_stop_grace_ns(t) /
							NS_PER_MS) +
						 OLD_TASK_WAIT_MS / 2);
	}
	return ms;
}

static void
start_ready(struct work *k, const struct slot *slot, struct draft *d)
{
	const struct task *t = draft_task(d);
	struct ready_timer *r;
	uint64_t now = k->p->now.mono_ms;

	if (d->deleted || d->base == NULL || t->desired_state != TASK_READY ||
	    task_state_ended(t->status.state) || standby_waits(slot, t))
		return;
	r = timer_find(k->w, t->head.id);
	if (r != NULL && takes_over(slot, t))
		r->due_ms = now;
	if (r != NULL && r->due_ms > now) {
		watched_wake_at(k->w, r->due_ms);
		return;
	}
	if (r != NULL &&
	    (k->s->job != NULL || now < r->due_ms + timeout_ms(k, slot)) &&
	    !old_ones_stopped(k, slot, d)) {
		if (k->s->job == NULL)
			watched_wake_at(k->w, r->due_ms + timeout_ms(k, slot));
		return;
	}
	plan_desire(k->p, d, orchestrator_goal(k->s));
}

void
restart_start_ready(struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++)
		for (size_t j = 0; j < k->slots.v[i]->count; j++)
			start_ready(k, k->slots.v[i], k->slots.v[i]->v[j]);
}
