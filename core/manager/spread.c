/* spread.c - see spread.h. */
#include "core/manager/spread.h"

#include <stdlib.h>

#include "core/base/str.h"
#include "core/manager/homes/follow.h"
#include "core/manager/homes/together.h"
#include "core/manager/scheduler/rebalance.h"
#include "core/model/rollout.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/layer.h"
#include "core/model/status.h"
#include "core/protocol/volume/unnamed.h"

#define RETRY_MS 30000 /* while a host is unfit, or other work is under way */

/* ---- the service --------------------------------------------------------- */

static bool
has_data(const struct work *k, const struct task *t)
{
	const struct container_spec *c = t->spec.container;
	const struct layer_sum files =
		unnamed_unsaved_files(t, &k->s->spec.labels, &k->p->arena);

	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (!str_empty(c->mounts.v[i].source) &&
		    !c->mounts.v[i].read_only)
			return true;
	return t->holds.count > 0 || t->status.unnamed.count > 0 ||
	       layer_is_large(&files);
}

/* Returns the slot's task if it runs and is the only one, or else NULL. */
static struct draft *
settled_task(const struct work *k, const struct slot *slot)
{
	struct draft *only = NULL;

	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (slot->v[i]->deleted || !task_is_wanted(t))
			continue;
		if (only != NULL || !state_task_runs(k->m->state, t))
			return NULL;
		only = slot->v[i];
	}
	return only;
}

/* Returns the ID of the node that runs all replicas, if there are several and
 * all may move. Otherwise returns NULL. */
static const char *
only_node(struct work *k)
{
	const char *node_id = NULL;
	size_t count = 0;

	for (size_t i = 0; i < k->slots.count; i++) {
		const struct slot *slot = k->slots.v[i];
		const struct draft *d = settled_task(k, slot);
		const struct task *t = d != NULL ? draft_task(d) : NULL;

		if (!slot_is_live(slot))
			continue;
		if (t == NULL ||
		    (count++ > 0 && !str_eq(node_id, t->node_id)) ||
		    !str_empty(t->owner_id) || has_data(k, t) ||
		    !restart_is_wanted(slot, t))
			return NULL;
		node_id = t->node_id;
	}
	return count > 1 && together_name(k->s) == NULL &&
			       !follow_is_tied(&k->p->homes, k->s->spec.name)
		       ? node_id
		       : NULL;
}

/* ---- the hosts ----------------------------------------------------------- */

/* A new leader does not know when a host has returned. It relies on the history
 * of the slots, so that an election or an upgrade alone moves nothing. */
static bool
has_left_recently(const struct work *k, const struct sched_node *n)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		const struct slot *slot = k->slots.v[i];
		const struct task *t;

		if (slot->count < 2)
			continue;
		t = draft_task(slot->v[slot->count - 1]);
		if (str_eq(draft_task(slot->v[slot->count - 2])->node_id,
			   n->id) &&
		    llabs(k->p->now.wall_ns - t->head.created_at) <
			    SPREAD_MEMORY_MS * NS_PER_MS)
			return true;
	}
	return false;
}

static uint64_t
wait_ms(const struct work *k)
{
	const struct watched *w = k->w;

	return k->p->now.mono_ms < w->spread_ms + SPREAD_MEMORY_MS
		       ? (uint64_t)SPREAD_WAIT_MS
				 << min_u64(w->spreads, SPREAD_DOUBLINGS_MAX)
		       : SPREAD_WAIT_MS;
}

/* Returns when the next attempt is due, or MONO_NEVER. */
static uint64_t
due_ms(const struct work *k, const char *node_id)
{
	const struct sched_nodes *all = &k->m->nodes;
	uint64_t at = MONO_NEVER;

	for (size_t i = 0; i < all->count; i++) {
		const struct sched_node *n = all->v[i];

		if (bit_get(all->ready, n->slot) && !str_eq(n->id, node_id) &&
		    n->ready_ms > k->w->looked_ms &&
		    (n->has_returned || has_left_recently(k, n)))
			at = min_u64(at, n->ready_ms + wait_ms(k));
	}
	return at;
}

static bool
is_fit(const struct work *k, const char *node_id)
{
	const struct sched_node *n = sched_nodes_get(&k->m->nodes, node_id);

	return n->object->failed_checks.count == 0 &&
	       n->object->status.disk == DISK_FINE &&
	       n->ready_ms + wait_ms(k) <= k->p->now.mono_ms;
}

static bool
must_wait(struct work *k)
{
	state_each (struct node_object, n, k->m->state, OBJECT_NODE)
		if (n->status.state == NODE_READY &&
		    (n->maintenance != 0 || n->brings_back))
			return true;
	state_each (struct rollout, r, k->m->state, OBJECT_ROLLOUT)
		if (rollout_has_work(r))
			return true;
	return update_is_active(plan_service(k->p, k->s)) ||
	       update_is_paused(k->s) ||
	       controllers_hold(k->m, k->w->id, &k->p->arena) != NULL;
}

/* ---- the moves ----------------------------------------------------------- */

/* drain_slots() stops the old task once the new one runs. */
static void
move(struct work *k, const struct task *t)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		struct slot *slot = k->slots.v[i];
		struct draft *d = settled_task(k, slot);

		if (d == NULL || !str_eq(draft_task(d)->head.id, t->head.id))
			continue;
		plan_edit(k->p, d)->relieved = SPREAD_RELIEVED;
		orchestrator_replace(k, slot, draft_task(d), TASK_RUNNING)
			->next->relieves = true;
	}
}

/* Returns false if it has to be tried again later. */
static bool
attempt(struct work *k)
{
	const struct rebalance_question q = { k->m->state, k->s, k->m,
					      k->p->now, k->m->index.seed };
	struct rebalance_move *moves;
	const size_t count = rebalance_find(&q, &k->p->arena, &moves);

	for (size_t i = 0; i < count; i++)
		if (!is_fit(k, moves[i].to))
			return false;
	for (size_t i = 0; i < count && !plan_is_full(k->p); i++)
		move(k, moves[i].task);
	return true;
}

/* A transaction may be refused, so an attempt counts only once the tables show
 * it. */
static void
note_attempt(struct work *k)
{
	struct watched *w = k->w;
	bool is_moving = false;

	for (size_t i = 0; i < k->slots.count; i++)
		for (size_t j = 0; j < k->slots.v[i]->count; j++) {
			const struct task *t = draft_task(k->slots.v[i]->v[j]);

			is_moving |= t->relieved == SPREAD_RELIEVED &&
				     task_is_wanted(t);
		}
	if (!is_moving || !w->is_spreading)
		return;
	w->spreads = wait_ms(k) == SPREAD_WAIT_MS ? 1 : w->spreads + 1;
	w->spread_ms = w->looked_ms = k->p->now.mono_ms;
	w->is_spreading = false;
}

void
spread_slots(struct work *k)
{
	struct watched *w = k->w;
	const uint64_t now_ms = k->p->now.mono_ms;
	const size_t size = plan_size(k->p);
	const char *node_id;
	uint64_t at;

	w->is_crowded = false;
	if (!behavior_has(&k->s->spec.labels, BEHAVIOR_SPREADS_REPLICAS))
		return;
	note_attempt(k);
	node_id = only_node(k);
	if (node_id == NULL)
		return;
	w->is_crowded = true;
	at = due_ms(k, node_id);
	if (at > now_ms || plan_is_full(k->p))
		watched_wake_at(w, at);
	else if (must_wait(k) || !attempt(k))
		watched_wake_at(w, now_ms + RETRY_MS);
	else if (plan_size(k->p) > size)
		w->is_spreading = true;
	else
		w->looked_ms = now_ms; /* no other host suits it */
}
