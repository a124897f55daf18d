/*
 * check.c - invariants of the replicated tables, checked whenever the leader
 * has applied entries, and of the orders that a node gives on its host.
 */
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/node_grace.h"
#include "core/model/follower.h"
#include "core/model/naming.h"
#include "core/model/reason/old.h"
#include "core/model/status.h"
#include "core/model/volumes.h"
#include "core/node/member/member.h"
#include "test/sim/data/data.h"
#include "test/sim/sim.h"
#include "core/manager/update/standby.h"

/* ---- tasks over time ---------------------------------------------------- */

struct seen_task {
	char id[ID_LEN + 1], node_id[ID_LEN + 1];
	int state, desired;
	uint64_t unwanted_us;
	bool there;
};

static struct seen_task *
seen(struct world *w, const char *id)
{
	size_t low = 0, high = w->seen_count;

	while (low < high) {
		size_t mid = low + (high - low) / 2;

		if (strcmp(w->seen[mid].id, id) < 0)
			low = mid + 1;
		else
			high = mid;
	}
	if (low < w->seen_count && strcmp(w->seen[low].id, id) == 0)
		return &w->seen[low];
	w->seen = mem_grow(w->seen, w->seen_count, &w->seen_cap,
			   sizeof(*w->seen));
	memmove(w->seen + low + 1, w->seen + low,
		(w->seen_count - low) * sizeof(*w->seen));
	w->seen_count++;
	w->seen[low] = (struct seen_task){ 0 };
	snprintf(w->seen[low].id, sizeof(w->seen[low].id), "%s", id);
	return &w->seen[low];
}

uint64_t
check_unwanted_us(struct world *w, const char *task_id)
{
	for (size_t i = 0; i < w->seen_count; i++)
		if (strcmp(w->seen[i].id, task_id) == 0)
			return w->seen[i].unwanted_us;
	return 0;
}

/* Log entries that may lie between a decision and the entry that contains
 * it. */
#define IN_FLIGHT_MAX 200

/* An owner gets its hold for a follower's volume only after its placement. */
static bool
has_data(const struct state *s, const struct task *t)
{
	for (size_t i = 0; i < state_count(s, OBJECT_VOLUME); i++) {
		const struct volume_object *o = state_at(s, OBJECT_VOLUME, i);

		for (size_t k = 0; k < state_count(s, OBJECT_SERVICE); k++) {
			const struct service *user =
				state_at(s, OBJECT_SERVICE, k);

			if (str_eq(o->node_id, t->node_id) && t->slot != 0 &&
			    str_eq(follower_owner(&user->spec.task),
				   t->service_name) &&
			    services_mounts(user, t->slot, o->name))
				return true;
		}
	}
	return false;
}

/*
 * A task is placed on a node that was suitable then, as far as the leader knew.
 * If the node changed while the decision was being committed, the next decision
 * corrects it.
 */
static void
check_placed(struct host *h, const struct task *t)
{
	const struct node_object *n =
		state_get(node_state(h->node), OBJECT_NODE, t->node_id);

	if (n == NULL || !str_empty(t->system) ||
	    n->head.version.index + IN_FLIGHT_MAX > t->head.version.index ||
	    t->desired_state > TASK_RUNNING)
		return;
	/* A task stays with data that cannot leave a drained node, and a
	 * follower with its owner. */
	if (n->spec.availability == NODE_PAUSE ||
	    (n->spec.availability == NODE_DRAIN && t->holds.count == 0 &&
	     str_empty(t->owner_id) && !has_data(node_state(h->node), t)))
		world_fail(h->w, "task %s was placed on a node that is %s",
			   t->head.id,
			   n->spec.availability == NODE_PAUSE ? "paused"
							      : "drained");
	if (n->status.state != NODE_READY)
		world_fail(h->w,
			   "task %s was placed on a node that is not "
			   "ready",
			   t->head.id);
	if (n->status.disk == DISK_FULL && t->spec.attachment == NULL)
		world_fail(h->w, "task %s was placed on a full disk",
			   t->head.id);
}

/* After a rollback, an older task of the slot may make t needless. */
static bool
is_spare(const struct state *s, const struct task *t)
{
	struct task_span all = state_tasks_of_slot(s, t->service_id, t->slot);

	for (size_t i = 0; t->slot != 0 && i < all.count; i++) {
		const struct task *o = all.v[i];

		if (o->head.made < t->head.made && task_is_wanted(o) &&
		    o->status.state == TASK_RUNNING)
			return true;
	}
	return false;
}

/*
 * A task that runs on a silent node, and that no update replaces, stays wanted
 * for as long as its service specifies. Checked only with accurate clocks,
 * because a new leader uses its own clock.
 */
static void
check_patience(struct host *h, const struct task *t)
{
	const struct state *s = node_state(h->node);
	const struct service *v = state_get(s, OBJECT_SERVICE, t->service_id);
	const struct node_object *n = state_get(s, OBJECT_NODE, t->node_id);
	struct now now = host_now(h);
	struct task wanted = *t;

	if (h->w->plan.every_ms[FAULT_CLOCK] != 0 || h->w->plan.drift ||
	    v == NULL || v->spec_version != t->spec_version || n == NULL ||
	    n->spec.availability != NODE_ACTIVE || !str_empty(t->status.err) ||
	    t->follows_data || t->stands_by ||
	    (n->spec_version != 0 &&
	     n->spec_version + IN_FLIGHT_MAX > t->head.version.index))
		return;
	wanted.desired_state = TASK_RUNNING;
	if (node_grace_end_ns(s, &wanted, now) > now.wall_ns + NS_PER_S &&
	    !is_spare(s, t))
		world_fail(h->w, "task %s was given up before its time",
			   t->head.id);
}

static void
trace_task(struct world *w, const struct task *t)
{
	world_trace(
		w, "task %.5s, %s.%d of %d on %.5s: %d, wanted %d%s%s%s",
		t->head.id, t->service_name, (int)t->slot, (int)t->spec_version,
		str_or(t->node_id, "-"), t->status.state, t->desired_state,
		t->took_turn ? ", turn" : "", t->stands_by ? ", stands by" : "",
		t->update_failed ? ", failed" : "");
}

/* A task's state and desired state never go back. */
static void
check_growth(struct host *h, const struct task *t)
{
	struct world *w = h->w;
	struct seen_task *s = seen(w, t->head.id);

	if (t->status.state < s->state)
		world_fail(w, "task %s went back from state %d to %d",
			   t->head.id, s->state, t->status.state);
	if (t->desired_state < s->desired)
		world_fail(w, "task %s is wanted again: %d, then %d",
			   t->head.id, s->desired, t->desired_state);
	if (s->node_id[0] != '\0' && !str_eq(s->node_id, t->node_id))
		world_fail(w, "task %s moved to another node", t->head.id);
	if (t->status.state != s->state || t->desired_state != s->desired)
		trace_task(w, t);
	/* A forced cluster may have a task again that the former one deleted.
	 */
	if (s->state < TASK_ASSIGNED && t->status.state >= TASK_ASSIGNED &&
	    t->status.state <= TASK_RUNNING &&
	    (s->state != 0 || w->forces == 0))
		check_placed(h, t);
	if (s->desired <= TASK_RUNNING && t->desired_state > TASK_RUNNING)
		s->unwanted_us = w->us;
	if (s->desired != 0 && s->desired <= TASK_RUNNING &&
	    t->desired_state == TASK_SHUTDOWN)
		check_patience(h, t);
	s->state = t->status.state;
	s->desired = t->desired_state;
	s->there = true;
	if (s->node_id[0] == '\0' && !str_empty(t->node_id))
		snprintf(s->node_id, sizeof(s->node_id), "%s", t->node_id);
}

/* A failed task has an error message. */
static void
check_shown(struct host *h, const struct task *t)
{
	bool bad = t->status.state == TASK_FAILED ||
		   t->status.state == TASK_REJECTED;

	if (bad && str_empty(t->status.err))
		world_fail(h->w, "task %s is in state %d without a message",
			   t->head.id, t->status.state);
}

/* Each error has a code, so rewording it changes no decision. While its words
 * are those of an earlier release, both mean the same. */
static void
check_reason(struct host *h, const struct task *t)
{
	const enum reason old = old_why(t->status.err, NULL).reason;

	if (old != REASON_NONE &&
	    (str_empty(t->status.reason) ||
	     (old != REASON_OTHER && old != task_reason_code(t))))
		world_fail(h->w, "task %s has the code \"%s\" for \"%s\"",
			   t->head.id, str_or(t->status.reason, ""),
			   t->status.err);
}

static void
forget_gone(struct world *w)
{
	size_t kept = 0;

	for (size_t i = 0; i < w->seen_count; i++) {
		if (w->seen[i].there)
			w->seen[kept++] = w->seen[i];
		else
			world_trace(w, "task %.5s is gone", w->seen[i].id);
	}
	w->seen_count = kept;
	for (size_t i = 0; i < kept; i++)
		w->seen[i].there = false;
}

/* ---- services ----------------------------------------------------------- */

static bool
is_live(const struct task *t)
{
	return t->desired_state <= TASK_RUNNING &&
	       t->status.state <= TASK_RUNNING;
}

/*
 * A slot never has two wanted tasks of the same version of its service. With
 * start-first, an old task may run alongside a new one, also in a drain. Tasks
 * of a node that is down are not wanted any more, though they may still run.
 */
static void
check_slot(struct host *h, const struct task_span *span, size_t i)
{
	const struct task *t = span->v[i];
	int live = 0;

	for (size_t k = 0; k < span->count; k++)
		if (span->v[k]->slot == t->slot && is_live(span->v[k]) &&
		    (t->slot != 0 || str_eq(span->v[k]->node_id, t->node_id)) &&
		    span->v[k]->spec_version == t->spec_version &&
		    span->v[k]->relieved == 0)
			live++;
	if (live > 1)
		world_fail(h->w, "%d tasks live in slot %d of %s", live,
			   (int)t->slot, t->service_name);
}

/* No node has more tasks of a service than MaxReplicas. */
static void
check_max_replicas(struct host *h, const struct task_span *span, size_t i)
{
	const struct task *t = span->v[i];
	const struct placement *p = t->spec.placement;
	uint64_t count = 0;

	if (p == NULL || p->max_replicas == 0 || str_empty(t->node_id) ||
	    t->status.state < TASK_ASSIGNED)
		return;
	for (size_t k = 0; k < span->count; k++)
		count += is_live(span->v[k]) &&
			 span->v[k]->status.state >= TASK_ASSIGNED &&
			 span->v[k]->spec_version == t->spec_version &&
			 str_eq(span->v[k]->node_id, t->node_id);
	if (count > p->max_replicas)
		world_fail(h->w,
			   "%d tasks of %s are on one node, at most %d "
			   "may be",
			   (int)count, t->service_name, (int)p->max_replicas);
}

static void
check_service(struct host *h, const struct service *s)
{
	struct task_span span =
		state_tasks_of_service(node_state(h->node), s->head.id);

	for (size_t i = 0; i < span.count; i++) {
		if (!is_live(span.v[i]))
			continue;
		check_slot(h, &span, i);
		check_max_replicas(h, &span, i);
	}
	check_update(h, s, span);
}

/* Reserved resources never exceed those of the node. A task that stands by
 * uses none yet. */
static void
check_resources(struct host *h, const struct node_object *n)
{
	struct task_span span =
		state_tasks_of_node(node_state(h->node), n->head.id);
	int64_t cpus = 0;

	for (size_t i = 0; i < span.count; i++) {
		const struct task *t = span.v[i];
		const struct resource_requirements *r = t->spec.resources;

		if (is_live(t) && t->status.state >= TASK_ASSIGNED &&
		    !standby_is(t) && r != NULL && r->reservations != NULL)
			cpus += r->reservations->nano_cpus;
	}
	if (cpus > n->description.resources.nano_cpus &&
	    n->description.resources.nano_cpus != 0)
		world_fail(h->w, "more is reserved on node %s than it has",
			   n->head.id);
}

void
check_tables(struct host *h)
{
	const struct state *s = node_state(h->node);

	for (size_t i = 0; i < state_count(s, OBJECT_TASK); i++) {
		check_growth(h, state_at(s, OBJECT_TASK, i));
		check_shown(h, state_at(s, OBJECT_TASK, i));
		check_reason(h, state_at(s, OBJECT_TASK, i));
	}
	forget_gone(h->w);
	for (size_t i = 0; i < state_count(s, OBJECT_SERVICE); i++)
		check_service(h, state_at(s, OBJECT_SERVICE, i));
	for (size_t i = 0; i < state_count(s, OBJECT_NODE); i++)
		check_resources(h, state_at(s, OBJECT_NODE, i));
	check_networks(h);
	stack_check(h);
	secret_check(h);
}

/* ---- orders ------------------------------------------------------------- */

/* A host port leads to one task only. */
void
check_ports(struct host *h, const struct host_port *v, size_t count)
{
	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; k < i; k++)
			if (v[i].published == v[k].published &&
			    v[i].protocol == v[k].protocol)
				world_fail(
					h->w,
					"%s: port %d belongs to %s and to %s",
					h->name, v[i].published,
					str_or(v[i].task_id, "the mesh"),
					str_or(v[k].task_id, "the mesh"));
}

/* A node runs only tasks that were assigned to it. */
void
check_order(struct host *h, const struct runner_order *o)
{
	const char *id = node_id(h->node);

	if (o->verb != RUNNER_PREPARE)
		return;
	if (id == NULL || !str_eq(o->task->node_id, id))
		world_fail(h->w, "%s prepares %s, which is for another node",
			   h->name, o->task_id);
}

/* Once everything is written, a crash must not undo a leave that has begun. */
static void
check_leaving(struct host *h)
{
	if (h->node->phase == NODE_LEAVING && h->disk.pending_count == 0 &&
	    h->node->waited == 0 &&
	    disk_row(&h->disk, TABLE_IDENTITY, ROW_LEAVING) == NULL)
		world_fail(h->w,
			   "%s: the disk does not say that the cluster is "
			   "being left",
			   h->name);
}

void
check_step(struct host *h)
{
	struct world *w = h->w;
	const char *bad = w->steps % 16 == 0 ? disk_check(&h->disk) : NULL;

	if (bad != NULL)
		world_fail(w, "%s: on the disk: %s", h->name, bad);
	check_leaving(h);
	clones_check_step(h);
	if (check_is_obsolete(h))
		return;
	check_session(h);
	raft_view_step(h);
	/* After an election, the leader is behind the last checked entry for a
	 * while. */
	if (!w->failed && node_is_leader(h->node) &&
	    h->node->disk.applied > w->seen_applied) {
		check_tables(h);
		w->seen_applied = h->node->disk.applied;
	}
}

void
check_started(struct host *h)
{
	if (!check_is_obsolete(h))
		raft_view_started(h);
}

/* After force-new-cluster, the lost members may form a cluster of their own
 * until they learn of the new one. That cluster's actions are ignored. */
bool
check_is_obsolete(const struct host *h)
{
	if (h == h->w->copy)
		return true; /* it has rules of its own */
	return h->w->forces > 0 && h->node != NULL &&
	       force_new_cluster_known(h->node) < h->w->forces;
}

void
check_init(struct world *w)
{
	raft_view_init(w);
}

void
check_fini(struct world *w)
{
	raft_view_fini(w);
	mem_free(w->seen);
	mem_free(w->started);
	buf_fini(&w->removals);
}
