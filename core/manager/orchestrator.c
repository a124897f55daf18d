/*
 * orchestrator.c - decides how many tasks a service has, and where: a
 * replicated service fills slots 1 to N, a global service has one task per
 * node.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/id.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/former_images.h"
#include "core/manager/homes/follow.h"
#include "core/manager/hostnames.h"
#include "core/manager/node_grace.h"
#include "core/manager/update/fallback.h"
#include "core/manager/update/revision.h"
#include "core/model/stack/hostname.h"
#include "core/model/image/pin.h"
#include "core/model/log_limits.h"
#include "core/model/naming.h"
#include "core/model/schedule.h"
#include "core/protocol/volume/unnamed.h"

/* The stopped tasks of a deleted service can be seen for so long. "docker stack
 * rm --detach=false" counts how often it has seen any, and never ends if they
 * are gone before. */
#define SHOWN_MS 500

static void
copy_endpoint(struct task *t, const struct service_spec *s, struct arena *a)
{
	struct endpoint_spec own;

	if (s->endpoint == NULL)
		return;
	own = *s->endpoint;
	own.routes = routes_ports(s->endpoint, a);
	t->endpoint = model_dup(&endpoint_spec_type, &own, a);
}

static void
copy_log_driver(const struct work *k, struct task *t, struct arena *a)
{
	const struct cluster *c = state_cluster(k->m->state);

	t->log_driver = log_limits_of_task(
		t->spec.log_driver,
		c != NULL ? c->spec.task_defaults.log_driver : NULL, a);
}

static struct kvs
copy_labels(const struct kvs *from, struct arena *a)
{
	struct kvs to = { arena_array(a, from->count, sizeof(struct kv)),
			  from->count };

	for (uint32_t i = 0; i < from->count; i++)
		to.v[i] = (struct kv){ arena_strdup(a, from->v[i].key),
				       arena_strdup(a, from->v[i].value) };
	return to;
}

/* A replacement keeps the slot's update history while the spec is the same. */
static void
inherit(struct task *t, const struct task *old)
{
	if (old == NULL || old->spec_version != t->spec_version)
		return;
	t->took_turn = old->took_turn;
	t->update_failed = old->update_failed;
	t->relieves = old->relieves && old->running_at == 0;
}

enum task_state
orchestrator_goal(const struct service *s)
{
	return s->job != NULL ? TASK_COMPLETE : TASK_RUNNING;
}

static struct draft *
make_task(struct work *k, struct slot *slot, const struct revision *of,
	  enum task_state desired)
{
	struct task *t = object_new(OBJECT_TASK);
	struct arena *a = object_arena(t);
	char id[ID_LEN + 1];
	struct draft *d;

	id_make(k->m->rand_state, id);
	t->head.id = arena_strdup(a, id);
	t->service_id = arena_strdup(a, k->s->head.id);
	t->service_name = arena_strdup(a, k->s->spec.name);
	t->service_labels = copy_labels(&of->spec.labels, a);
	t->has_implied_policy = k->s->has_implied_policy;
	t->slot = slot->number;
	t->node_id = arena_strdup(a, slot->node_id);
	if (hostname_is_stable(&of->spec))
		t->hostname = arena_strdup(a, hostnames_for_task(k, slot));
	t->spec_version = of->spec_version;
	t->pin = image_pin_copy(of->pin, a);
	t->desired_state =
		desired == TASK_RUNNING ? orchestrator_goal(k->s) : desired;
	t->is_ahead = fallback_is_overtaken(k->s, slot);
	model_copy(&task_spec_type, &of->spec.task, a, &t->spec);
	if (t->spec.restart == NULL)
		t->spec.restart = schedule_restart(&of->spec, a);
	copy_endpoint(t, &of->spec, a);
	copy_log_driver(k, t, a);
	if (k->s->job != NULL)
		t->job_iteration = arena_dup(a, &k->s->job->iteration,
					     sizeof(*t->job_iteration));
	t->keeps_unnamed = unnamed_may_last(t);
	t->unnamed_key = arena_strdup(a, k->s->unnamed_key);
	homes_demand_unnamed(k, t);
	d = plan_add(k->p, t);
	plan_status(k->p, d, TASK_NEW, "created", "");
	slot_append(slot, d);
	scheduler_try(k->m, k->w);
	return d;
}

static const struct revision *
current_of(struct work *k)
{
	if (!k->has_current)
		k->current = revision_pinned(k->m->state, k->s);
	k->has_current = true;
	return &k->current;
}

static const struct task *
newest_of(const struct slot *slot)
{
	const struct draft *d = slot_newest(slot);

	return d != NULL ? draft_task(d) : NULL;
}

struct draft *
orchestrator_new_task(struct work *k, struct slot *slot,
		      enum task_state desired)
{
	const struct task *old = newest_of(slot);
	struct draft *d = make_task(k, slot, current_of(k), desired);

	inherit(d->next, old);
	succession_link(k, slot, NULL, d->next);
	return d;
}

struct draft *
orchestrator_replace(struct work *k, struct slot *slot, const struct task *old,
		     enum task_state desired)
{
	bool back = fallback_is_due(k, slot, old);
	struct draft *d = make_task(
		k, slot, back ? k->s->fallback : current_of(k), desired);

	inherit(d->next, old);
	succession_link(k, slot, old, d->next);
	if (!back && old != NULL)
		update_pass_turn(k, slot, old, d->next);
	return d;
}

void
orchestrator_remove_task(struct work *k, struct draft *d)
{
	int state = draft_task(d)->status.state;

	if (d->deleted)
		return;
	if (state < TASK_ASSIGNED || state > TASK_RUNNING)
		plan_delete(k->p, d);
	else
		plan_desire(k->p, d, TASK_REMOVE);
}

static void
remove_slot(struct work *k, struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++)
		orchestrator_remove_task(k, slot->v[i]);
}

/* Returns whether the tasks that have stopped should be deleted now. */
static bool
is_time_to_delete(struct work *k)
{
	uint64_t now_ms = k->p->now.mono_ms;

	if (k->w->delete_ms == 0)
		k->w->delete_ms = now_ms + SHOWN_MS;
	if (k->w->delete_ms <= now_ms)
		return true;
	watched_wake_at(k->w, k->w->delete_ms);
	return false;
}

void
orchestrator_remove(struct work *k, struct task_span tasks)
{
	former_images_note(k->p, tasks);
	for (size_t i = 0; i < tasks.count && !plan_is_full(k->p); i++) {
		const struct task *t = tasks.v[i];

		if (t->status.state <= TASK_RUNNING || is_time_to_delete(k))
			orchestrator_remove_task(k, plan_track(k->p, t));
		else if (t->desired_state !=
			 TASK_REMOVE) /* frees its volumes */
			plan_desire(k->p, plan_track(k->p, t), TASK_REMOVE);
	}
	if (k->w->delete_ms <= k->p->now.mono_ms && !plan_is_full(k->p))
		k->w->delete_ms = 0;
}

/* ---- replicated ------------------------------------------------------- */

struct rank { /* a slot's rank for scaling down: the lowest ranks stay */
	struct slot *slot;
	const char *node_id;
	bool running;
	size_t nth; /* index among the slots on the same node */
};

static struct rank
rank_of(struct slot *slot)
{
	struct rank r = { .slot = slot, .node_id = "" };
	size_t live = 0;

	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (slot->v[i]->deleted || !task_is_wanted(t))
			continue;
		live++;
		r.running |= t->status.state == TASK_RUNNING;
		r.node_id = str_or(t->node_id, "");
	}
	if (live != 1)
		r.node_id = "";
	return r;
}

static int
by_running(const void *x, const void *y)
{
	const struct rank *a = x, *b = y;

	if (a->running != b->running)
		return a->running ? -1 : 1;
	return a->slot->number < b->slot->number ? -1 : 1;
}

static int
by_node(const void *x, const void *y)
{
	const struct rank *a = *(struct rank *const *)x;
	const struct rank *b = *(struct rank *const *)y;
	int r = strcmp(a->node_id, b->node_id);

	return r != 0 ? r : (a < b ? -1 : a > b);
}

static int
by_nth(const void *x, const void *y)
{
	const struct rank *a = x, *b = y;

	return a->nth != b->nth ? (a->nth < b->nth ? -1 : 1) : by_running(x, y);
}

/* Sets nth of all slots. Slots that are not on exactly one node come last. */
static void
rank_count(struct rank *v, size_t count)
{
	struct rank **sorted = mem_new_array(count, sizeof(struct rank *));
	size_t nth = 0;

	for (size_t i = 0; i < count; i++)
		sorted[i] = &v[i];
	qsort(sorted, count, sizeof(struct rank *), by_node);
	for (size_t i = 0; i < count; i++) {
		if (i > 0 && str_eq(sorted[i]->node_id, sorted[i - 1]->node_id))
			nth++;
		else
			nth = 0;
		sorted[i]->nth = sorted[i]->node_id[0] == '\0' ? SIZE_MAX : nth;
	}
	mem_free(sorted);
}

/* A service with data keeps its lowest slots. They existed before it was scaled
 * up, and they come back after it was scaled to zero. */
static bool
has_data(const struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++)
		for (size_t j = 0; j < k->slots.v[i]->count; j++)
			if (draft_task(k->slots.v[i]->v[j])->holds.count > 0)
				return true;
	return false;
}

/* A service whose tasks use their slot numbers also keeps its first slots. */
static bool
has_numbers(const struct container_spec *c)
{
	for (uint32_t i = 0; i < c->env.count; i++)
		if (strstr(str_or(c->env.v[i], ""), ".Task.Slot") != NULL)
			return true;
	return strstr(str_or(c->hostname, ""), ".Task.Slot") != NULL;
}

static void
scale_down(struct work *k, struct slot *const *held, size_t count, size_t keep)
{
	struct rank *v = mem_new_array(count, sizeof(struct rank));

	check(keep < count);
	for (size_t i = 0; i < count; i++)
		v[i] = rank_of(held[i]);
	if (!has_data(k) && !has_numbers(k->s->spec.task.container) &&
	    !follow_is_tied(&k->p->homes, k->s->spec.name)) {
		qsort(v, count, sizeof(struct rank), by_running);
		rank_count(v, count);
		qsort(v, count, sizeof(struct rank), by_nth);
	}
	for (size_t i = keep; i < count && !plan_is_full(k->p); i++)
		remove_slot(k, v[i].slot);
	mem_free(v);
}

void
orchestrator_fill(struct work *k, uint64_t missing)
{
	size_t at = 0, count = k->slots.count; /* sorted by number */

	for (uint64_t n = k->done + 1; missing > 0 && !plan_is_full(k->p);
	     n++) {
		struct slot *slot = NULL;

		while (at < count && k->slots.v[at]->number < n)
			at++;
		if (at < count && k->slots.v[at]->number == n)
			slot = k->slots.v[at];
		if (slot != NULL && restart_slot_is_held(slot))
			continue;
		if (slot == NULL)
			slot = slots_add(&k->slots, n, "");
		orchestrator_replace(k, slot, newest_of(slot), TASK_RUNNING);
		missing--;
	}
}

void
orchestrator_replicated(struct work *k)
{
	uint64_t want = service_replicas(&k->s->spec);
	struct slot **held =
		mem_new_array(k->slots.count + 1, sizeof(struct slot *));
	size_t count = 0;

	for (size_t i = 0; i < k->slots.count; i++)
		if (restart_slot_is_held(k->slots.v[i]))
			held[count++] = k->slots.v[i];
	if (count > want)
		scale_down(k, held, count, (size_t)want);
	else if (count < want)
		orchestrator_fill(k, want - count);
	mem_free(held);
	for (size_t i = 0; i < k->slots.count && !plan_is_full(k->p); i++)
		if (!restart_slot_is_held(k->slots.v[i]))
			remove_slot(k, k->slots.v[i]);
}

/* ---- global ----------------------------------------------------------- */

/* Searches only the first count slots, which are sorted by node. */
static struct slot *
slot_of_node(const struct work *k, size_t count, const char *node_id)
{
	struct slot **v = k->slots.v;
	size_t at = sorted_place(count, i, strcmp(v[i]->node_id, node_id) < 0);

	return at < count && strcmp(v[at]->node_id, node_id) == 0 ? v[at]
								  : NULL;
}

static bool
node_is_wanted(const struct work *k, const struct node_object *n)
{
	const struct placement *p = k->s->spec.task.placement;
	struct sched_nodes *nodes = &k->m->nodes;

	return (n->status.state != NODE_DOWN ||
		node_grace_wait_ms(k->m, k->w->id, n->head.id) != 0) &&
	       n->spec.availability != NODE_DRAIN &&
	       (p == NULL ||
		sched_nodes_allow(nodes, &p->constraints,
				  sched_nodes_get(nodes, n->head.id)));
}

static void
shut_slot(struct work *k, struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++)
		if (!slot->v[i]->deleted &&
		    !job_has_completed(draft_task(slot->v[i])) &&
		    !node_grace_holds_job(k->m->state, draft_task(slot->v[i])))
			plan_desire(k->p, slot->v[i], TASK_SHUTDOWN);
}

static void
leave_nodes(struct work *k)
{
	for (size_t i = 0; i < k->slots.count && !plan_is_full(k->p); i++) {
		struct slot *slot = k->slots.v[i];
		const struct node_object *n =
			state_get(k->m->state, OBJECT_NODE, slot->node_id);

		if (n == NULL)
			for (size_t j = 0; j < slot->count; j++)
				plan_delete(k->p, slot->v[j]);
		else if (!node_is_wanted(k, n))
			shut_slot(k, slot);
	}
}

static void
cover_node(struct work *k, size_t sorted, const struct node_object *n)
{
	struct slot *slot = slot_of_node(k, sorted, n->head.id);

	if (n->spec.availability == NODE_PAUSE ||
	    n->status.state == NODE_DOWN || !node_is_wanted(k, n))
		return;
	if (slot != NULL && restart_slot_is_held(slot))
		return;
	if (slot == NULL)
		slot = slots_add(&k->slots, 0, n->head.id);
	orchestrator_replace(k, slot, newest_of(slot), TASK_RUNNING);
}

void
orchestrator_global(struct work *k)
{
	size_t count = state_count(k->m->state, OBJECT_NODE);
	size_t sorted = k->slots.count;

	leave_nodes(k);
	for (size_t i = 0; i < count && !plan_is_full(k->p); i++)
		cover_node(k, sorted, state_at(k->m->state, OBJECT_NODE, i));
}
