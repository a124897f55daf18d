/*
 * reaper.c - limits the history of each slot by deleting its oldest ended
 * tasks. (Tasks with the desired state REMOVE are deleted in slots_build().)
 * Attachments, and containers without a service, have no history: they are
 * deleted when they end.
 */
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/model/naming.h"
#include "core/protocol/one_off.h"

#define HISTORY_LIMIT 5 /* as in Docker, if the cluster has no setting */
#define ATTACHMENT_WAIT_NS (30 * NS_PER_S) /* longer than its node waits */
/* A container without a service that no node can run: its client is gone. */
#define SINGLE_WAIT_NS (3600 * NS_PER_S)
#define LINGER_NS (60 * NS_PER_S)
#define ONE_OFF_WAIT_NS (120 * NS_PER_S) /* longer than its client waits */

uint64_t
reaper_history_limit(const struct state *state)
{
	const struct cluster *c = state_cluster(state);
	int64_t limit = HISTORY_LIMIT;

	if (c != NULL && c->spec.orchestration.task_history_limit.set)
		limit = c->spec.orchestration.task_history_limit.v;
	return limit < 0 ? UINT64_MAX : (uint64_t)limit;
}

/* Returns how many tasks a slot may keep, including the live one. */
static uint64_t
history_limit(const struct work *k)
{
	const struct restart_policy *r = k->s->spec.task.restart;

	if (r != NULL && r->max_attempts.set && r->max_attempts.v > 0)
		return r->max_attempts.v < UINT64_MAX ? r->max_attempts.v + 1
						      : UINT64_MAX;
	return reaper_history_limit(k->m->state);
}

static bool
is_history(const struct task *t)
{
	if (task_is_wanted(t))
		return false;
	return task_state_ended(t->status.state) ||
	       t->status.state < TASK_ASSIGNED;
}

/* The last task of a slot without a live one stays whatever the limit. It shows
 * that the slot is finished; without it the slot would be filled again. */
static void
reap_slot(struct work *k, const struct slot *slot, uint64_t limit)
{
	const struct draft *last =
		slot_is_live(slot) ? NULL : slot_newest(slot);
	uint64_t count = 0;

	for (size_t i = 0; i < slot->count; i++)
		count += !slot->v[i]->deleted;
	for (size_t i = 0; i < slot->count && count > limit; i++)
		if (slot->v[i] != last && !slot->v[i]->deleted &&
		    is_history(draft_task(slot->v[i])) &&
		    !succession_needs(slot, i)) {
			plan_delete(k->p, slot->v[i]);
			count--;
		}
}

void
reaper_slots(struct work *k)
{
	uint64_t limit = history_limit(k);

	for (size_t i = 0; i < k->slots.count && !plan_is_full(k->p); i++)
		reap_slot(k, k->slots.v[i], limit);
}

/* Returns whether the wait that began at "from" is still running. If that time
 * is far in the future, an earlier leader's clock was wrong, and the wait
 * ends. */
static bool
is_waiting(struct work *k, int64_t wait, int64_t from)
{
	int64_t passed = k->p->now.wall_ns - from;

	if (passed >= wait || passed < -wait)
		return false;
	watched_wake_at(k->w, k->p->now.mono_ms +
				      (uint64_t)((wait - passed) / NS_PER_MS) +
				      1);
	return true;
}

/* Returns whether the attachment was not placed in time. Its node has stopped
 * waiting by then, or may be dead. */
static bool
is_late(struct work *k, const struct task *t)
{
	int64_t wait = task_is_one_off(t)      ? ONE_OFF_WAIT_NS
		       : t->standalone != NULL ? SINGLE_WAIT_NS
					       : ATTACHMENT_WAIT_NS;

	return t->status.state < TASK_ASSIGNED &&
	       !is_waiting(k, wait, t->head.created_at);
}

/* Returns whether its client may still ask how it ended. */
static bool
lingers(struct work *k, const struct task *t)
{
	const struct standalone *s = t->standalone;

	if (!str_empty(t->system))
		return t->desired_state != TASK_REMOVE;
	if (task_is_one_off(t))
		return t->desired_state != TASK_REMOVE &&
		       is_waiting(k, ONE_OFF_KEPT_NS, t->status.applied_at);
	if (s == NULL || t->desired_state > TASK_RUNNING ||
	    t->status.state == TASK_SHUTDOWN)
		return false;
	return (s->lingers ||
		(s->lingers_if_rejected && t->status.state == TASK_REJECTED)) &&
	       is_waiting(k, LINGER_NS, t->status.applied_at);
}

/* Returns whether the attachment no longer exists on its node, or the node is
 * gone. */
static bool
is_over(struct work *k, const struct task *t)
{
	return (task_state_ended(t->status.state) && !lingers(k, t)) ||
	       is_late(k, t) ||
	       (t->status.state < TASK_ASSIGNED &&
		t->desired_state > TASK_RUNNING) ||
	       (!str_empty(t->node_id) &&
		state_get(k->m->state, OBJECT_NODE, t->node_id) == NULL);
}

static bool
is_same_attachment(const struct task *a, const struct task *b)
{
	return a->spec.attachment != NULL && b->spec.attachment != NULL &&
	       str_eq(a->spec.attachment->container_id,
		      b->spec.attachment->container_id) &&
	       a->spec.networks.count > 0 && b->spec.networks.count > 0 &&
	       str_eq(a->spec.networks.v[0].target,
		      b->spec.networks.v[0].target);
}

/* A client that never learned the outcome of its request may have connected the
 * same process again. The new task t replaces the earlier one. */
static void
replace_earlier(struct work *k, const struct task *t)
{
	struct task_span all = state_tasks_of_node(k->m->state, t->node_id);

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i]->head.made < t->head.made &&
		    is_same_attachment(all.v[i], t))
			orchestrator_remove_task(k, plan_track(k->p, all.v[i]));
}

void
reaper_attachments(struct work *k, struct task_span tasks)
{
	for (size_t i = 0; i < tasks.count && !plan_is_full(k->p); i++) {
		const struct task *t = tasks.v[i];

		if (is_over(k, t))
			plan_delete(k->p, plan_track(k->p, t));
		else if (t->spec.attachment != NULL &&
			 t->status.state == TASK_NEW && !str_empty(t->node_id))
			replace_earlier(k, t);
	}
}
