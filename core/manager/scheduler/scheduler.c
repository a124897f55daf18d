/*
 * scheduler.c - finds a node for each task that has none.
 *
 * Tasks of the same service and spec form a group, see group.h. The
 * scheduler's nodes reflect the tables. The changes of the current step are
 * added before anything is placed, and removed again afterwards, since the
 * transaction may be refused.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/depends.h"
#include "core/manager/homes/alias.h"
#include "core/manager/scheduler/group.h"
#include "core/model/naming.h"
#include "core/manager/update/standby.h"
#include "core/manager/update/fallback.h"

/* Nodes checked per step, for all groups together. */
#define NODE_CHECKS_MAX 200000

/* ---- groups ----------------------------------------------------------- */

static bool
is_preassigned(const struct task *t)
{
	return !str_empty(t->node_id);
}

void
scheduler_assign(struct controllers *m, struct plan *p, struct draft *d,
		 struct sched_node *node, const char *message)
{
	struct task *t = plan_edit(p, d);

	allocator_attach(m, p, node, t);
	sched_generic_assign(m, p, node, t);
	t->node_id = arena_strdup(object_arena(t), node->id);
	succession_place(m->state, t);
	plan_status(p, d, TASK_ASSIGNED, message, "");
	sched_nodes_book_nets(&m->nodes, node, t, 1);
}

void
scheduler_wait_for(struct plan *p, struct draft *d, const struct why *why)
{
	struct why shown = *why;

	shown.text = alias_text(p->homes.state, why->text, &p->arena);
	if (str_eq(draft_task(d)->status.err, shown.text))
		return;
	plan_status(p, d, TASK_PENDING, "pending task scheduling", "");
	task_status_explain(&d->next->status, shown, object_arena(d->next));
}

void
scheduler_wait(struct plan *p, struct draft *d, const char *why)
{
	scheduler_wait_for(p, d, &(struct why){ REASON_OTHER, .text = why });
}

static void
place_group(struct controllers *m, struct plan *p, struct group *g,
	    struct draft **v, size_t count)
{
	struct buf why = { 0 };

	group_rank(g);
	for (size_t i = 0; i < count; i++) {
		struct sched_node *sn = group_next(g);

		if (sn != NULL) {
			group_take(g);
			scheduler_assign(m, p, v[i], sn, SCHEDULER_ASSIGNED);
			continue;
		}
		if (why.len == 0)
			group_explain(g, &why);
		m->awaits_allocation |= g->needs.net_count > 0;
		scheduler_wait(p, v[i], buf_cstr(&why));
	}
	buf_fini(&why);
}

bool
scheduler_fits(struct controllers *m, struct plan *p, struct group *g,
	       struct draft *d)
{
	struct sched_node *sn =
		sched_nodes_get(g->nodes, draft_task(d)->node_id);
	owned(buf_fini) struct buf why = { 0 };
	enum refusal r;

	if (sn == NULL || sn->object == NULL)
		return false;
	g->needs.max_replicas = UINT64_MAX; /* exactly one task runs there, */
	g->needs.images = NULL;		    /* and it can run nowhere else */
	r = group_refuses(g, sn);
	if (r == FITS) {
		group_take_at(g, sn);
		return true;
	}
	group_explain_one(g, r, sn, &why);
	m->awaits_allocation |= g->needs.net_count > 0;
	scheduler_wait(p, d, buf_cstr(&why));
	return false;
}

static void
confirm_group(struct controllers *m, struct plan *p, struct group *g,
	      struct draft **v, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (scheduler_fits(m, p, g, v[i]))
			scheduler_assign(
				m, p, v[i],
				sched_nodes_get(g->nodes,
						draft_task(v[i])->node_id),
				SCHEDULER_CONFIRMED);
}

/* Places the tasks that may belong on a certain node. Moves the others to the
 * front of v and returns their count. */
static size_t
place_singly(struct controllers *m, struct plan *p, struct draft **v,
	     size_t count)
{
	size_t left = 0;

	for (size_t i = 0; i < count; i++) {
		if (homes_may_hold(m, p, draft_task(v[i])))
			homes_place(m, p, v[i]);
		else
			v[left++] = v[i];
	}
	return left;
}

static void
run_alike(struct controllers *m, struct plan *p, struct draft **v, size_t count)
{
	struct group g;

	count = place_singly(m, p, v, count);
	if (count == 0)
		return;
	group_begin(&g, &m->nodes, draft_task(v[0]), p->now);
	if (is_preassigned(draft_task(v[0])))
		confirm_group(m, p, &g, v, count);
	else
		place_group(m, p, &g, v, count);
	group_end(&g);
}

/* A prepared task may use the resources of the task that it replaces. */
static void
run_group(struct controllers *m, struct plan *p, struct draft **all,
	  size_t count)
{
	struct draft **v = arena_array(&p->arena, count, sizeof(*v));
	size_t left = 0;

	for (size_t i = 0; i < count; i++) {
		if (!standby_is(draft_task(all[i]))) {
			v[left++] = all[i];
			continue;
		}
		standby_book(m, p, draft_task(all[i]), -1);
		run_alike(m, p, &all[i], 1);
		standby_book(m, p, draft_task(all[i]), 1);
	}
	run_alike(m, p, v, left);
}

/* ---- pending tasks ---------------------------------------------------- */

static int
by_group(const void *x, const void *y)
{
	const struct task *a = draft_task(*(struct draft *const *)x);
	const struct task *b = draft_task(*(struct draft *const *)y);
	int r;

	if (is_preassigned(a) != is_preassigned(b))
		return is_preassigned(a) ? -1 : 1;
	r = strcmp(str_or(a->service_id, ""), str_or(b->service_id, ""));
	if (r != 0)
		return r;
	if (a->spec_version != b->spec_version)
		return a->spec_version < b->spec_version ? -1 : 1;
	if (a->slot != b->slot)
		return a->slot < b->slot ? -1 : 1;
	return strcmp(a->head.id, b->head.id);
}

/* Tasks of the same spec may differ if the ingress network was created or
 * removed between them. */
static bool
same_networks(const struct task *a, const struct task *b)
{
	if (a->networks.count != b->networks.count)
		return false;
	for (uint32_t i = 0; i < a->networks.count; i++)
		if (!str_eq(a->networks.v[i].network_id,
			    b->networks.v[i].network_id))
			return false;
	return true;
}

static bool
same_group(const struct draft *x, const struct draft *y)
{
	const struct task *a = draft_task(x), *b = draft_task(y);

	return a->spec_version == b->spec_version &&
	       is_preassigned(a) == is_preassigned(b) &&
	       str_eq(a->service_id, b->service_id) && same_networks(a, b);
}

/* Returns whether the task needs placing. A task that was ordered to stop
 * before it was placed counts as stopped. */
static bool
is_pending(struct plan *p, struct draft *d)
{
	const struct task *t = draft_task(d);

	if (d->deleted || t->status.state > TASK_PENDING)
		return false;
	if (t->desired_state == TASK_SHUTDOWN)
		plan_status(p, d, TASK_SHUTDOWN, "shutdown", "");
	return task_is_wanted(t);
}

/* Tracks the service's tasks that have no node. Returns false if the plan is
 * full and there may be more. */
static bool
track_unplaced(struct controllers *m, struct plan *p, struct watched *w,
	       size_t *tracked)
{
	struct task_span all = state_tasks_of_service(m->state, w->id);

	if (w->cursor_at == 0)
		w->unplaced = false;
	for (size_t i = w->cursor_at; i < all.count; i++) {
		if (all.v[i]->status.state > TASK_PENDING)
			continue;
		w->unplaced = true;
		w->cursor_at = i;
		if (plan_size(p) + *tracked >= PLAN_OPS_MAX)
			return false;
		if (plan_track(p, all.v[i])->next == NULL)
			++*tracked;
	}
	w->cursor_at = 0;
	return true;
}

static void
all_once_more(struct controllers *m)
{
	m->schedule = false;
	for (size_t i = 0; i < m->count; i++) {
		m->v[i]->cursor_at = 0;
		if (!m->v[i]->unplaced)
			continue;
		m->v[i]->to_place = true;
		watched_queue(m, m->v[i]);
	}
}

/* After m->schedule was set, each service is tried once, a limited number per
 * step. A service with more tasks than fit in a step is tried again after the
 * others. */
static void
track_all(struct controllers *m, struct plan *p)
{
	size_t services = NODE_CHECKS_MAX / (m->nodes.count + 1) + 1,
	       tracked = 0;

	if (m->schedule)
		all_once_more(m);
	list_each_safe (it, tmp, &m->todo) {
		struct watched *w = container_of(it, struct watched, todo);

		if (!w->to_place)
			continue;
		if (services-- == 0 || plan_size(p) + tracked >= PLAN_OPS_MAX) {
			m->schedule_more = true;
			return;
		}
		w->to_place = !track_unplaced(m, p, w, &tracked);
		m->schedule_more |= w->to_place;
		watched_requeue(m, w);
	}
}

static struct draft **
pending_collect(struct controllers *m, struct plan *p, size_t *ret_count)
{
	struct draft **v = NULL;
	size_t count = 0, cap = 0;

	m->schedule_more = false;
	track_all(m, p);
	for (size_t i = 0; i < p->count; i++) {
		if (!is_pending(p, p->v[i]))
			continue;
		v = mem_grow(v, count, &cap, sizeof(struct draft *));
		v[count++] = p->v[i];
	}
	if (count > 1)
		qsort(v, count, sizeof(struct draft *), by_group);
	*ret_count = count;
	return v;
}

void
scheduler_try(struct controllers *m, struct watched *w)
{
	w->unplaced = w->to_place = true;
	w->cursor_at = 0;
	m->schedule_more = true;
	watched_queue(m, w);
}

/* The next step shows whether the transaction with these tasks was applied. */
static void
note_placing(struct controllers *m, struct draft *const *v, size_t count)
{
	struct watched *w =
		map_get(&m->index, str_or(draft_task(v[0])->service_id, ""));

	for (size_t i = 0; i < count && w != NULL && !w->placing; i++)
		w->placing = v[i]->next != NULL;
	if (w != NULL && w->placing)
		watched_queue(m, w);
}

/* The service's remaining tasks wait for the next step. */
static void
put_off(struct controllers *m, const struct task *t)
{
	struct watched *w = map_get(&m->index, str_or(t->service_id, ""));

	if (w == NULL)
		return;
	w->unplaced = w->to_place = true;
	m->schedule_more = true;
	watched_queue(m, w);
}

static const struct why *
hold_after_outage(struct controllers *m, struct plan *p, const struct task *t)
{
	int64_t left_ns = 0;
	const struct why *why = depends_wait_after_outage(
		m->state, t, p->now.wall_ns, &p->arena, &left_ns);
	const uint64_t end_ms =
		p->now.mono_ms + (uint64_t)(left_ns / NS_PER_MS) + 1;

	if (why != NULL)
		m->schedule_ms = min_u64(m->schedule_ms, end_ms);
	return controllers_note_held(m, str_or(t->service_id, ""), why);
}

/* Returns true if the tasks wait for another service. */
static bool
hold_back(struct controllers *m, struct plan *p, struct draft **v, size_t count)
{
	const struct task *t = draft_task(v[0]);
	const struct service *s =
		state_get(m->state, OBJECT_SERVICE, str_or(t->service_id, ""));
	const struct why *why = NULL;

	if (s != NULL)
		why = fallback_has(s, t)
			      ? controllers_stop(m, s, &p->arena)
			      : controllers_hold(m, s->head.id, &p->arena);
	for (size_t i = 0; i < count && why == NULL; i++)
		why = hold_after_outage(m, p, draft_task(v[i]));
	for (size_t i = 0; i < count && why != NULL; i++)
		scheduler_wait_for(p, v[i], why);
	return why != NULL;
}

static void
place_all(struct controllers *m, struct plan *p, struct draft **v, size_t count)
{
	size_t left = NODE_CHECKS_MAX, end;

	for (size_t i = 0; i < count; i = end) {
		end = i + 1;
		while (end < count && same_group(v[i], v[end]))
			end++;
		if (left == 0) {
			put_off(m, draft_task(v[i]));
			continue;
		}
		if (!hold_back(m, p, v + i, end - i))
			run_group(m, p, v + i, end - i);
		note_placing(m, v + i, end - i);
		left -= min_u64(left, m->nodes.count);
	}
}

/* Adds (forth) or removes the changes of this step: new tasks have no node
 * yet, changed ones are counted as they will be. */
static void
count_drafts(struct sched_nodes *nodes, const struct plan *p, bool forth)
{
	for (size_t i = 0; i < p->count; i++) {
		const struct draft *d = p->v[i];
		const struct task *now = d->deleted ? NULL : draft_task(d);

		if (!d->deleted && d->next == NULL)
			continue;
		if (forth)
			sched_nodes_task(nodes, d->base, now);
		else
			sched_nodes_task(nodes, now, d->base);
	}
}

void
scheduler_run(struct controllers *m, struct plan *p)
{
	size_t count;
	struct draft **v = pending_collect(m, p, &count);

	if (count > 0) {
		count = allocator_tasks(m, p, v, count);
		count_drafts(&m->nodes, p, true);
		place_all(m, p, v, count);
		count_drafts(&m->nodes, p, false);
	}
	mem_free(v);
}

bool
scheduler_is_due(const struct controllers *m)
{
	return m->schedule || m->schedule_more;
}
