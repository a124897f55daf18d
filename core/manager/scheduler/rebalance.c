/* rebalance.c - see rebalance.h. */
#include "core/manager/scheduler/rebalance.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/scheduler/group.h"

bool
rebalance_moves(const struct service *s, const struct task *t)
{
	const struct strings *m = &s->moving;
	size_t at;

	if (t->desired_state > TASK_RUNNING)
		return false;
	at = sorted_place(m->count, i, strcmp(m->v[i], t->head.id) < 0);
	return at < m->count && strcmp(m->v[at], t->head.id) == 0;
}

/* Compares where the tasks are with where they would be placed now. The counts
 * are indexed by the node's slot. */
struct finder {
	struct sched_nodes nodes;
	const struct task **tasks; /* tasks that may move */
	size_t count;
	uint32_t *want; /* tasks that would be there */
	uint32_t *have;
};

/* Tasks with data stay on the node that has it, and followers with their
 * owners. */
static bool
may_move(const struct finder *f, const struct task *t)
{
	const struct sched_node *n;

	if (t->holds.count > 0 || !str_empty(t->owner_id) ||
	    !task_occupies_node(t) || t->desired_state > TASK_RUNNING)
		return false;
	n = sched_nodes_get(&f->nodes, t->node_id);
	return n != NULL && bit_get(f->nodes.ready, n->slot);
}

/* Removes all tasks that may move from their nodes. */
static void
lift(struct finder *f, struct task_span all)
{
	f->tasks = mem_new_array(all.count + 1, sizeof(*f->tasks));
	f->want = mem_new_array(f->nodes.slot_cap + 1, sizeof(*f->want));
	f->have = mem_new_array(f->nodes.slot_cap + 1, sizeof(*f->have));
	for (size_t i = 0; i < all.count; i++)
		if (may_move(f, all.v[i]))
			f->tasks[f->count++] = all.v[i];
	for (size_t i = 0; i < f->count; i++) {
		struct sched_node *n =
			sched_nodes_get(&f->nodes, f->tasks[i]->node_id);

		sched_nodes_task(&f->nodes, f->tasks[i], NULL);
		f->have[n->slot]++;
		n->stay++;
	}
}

/* Places the same number of new tasks of the service. */
static void
place_again(struct finder *f, const struct service *s, struct now now)
{
	struct task *like = object_new(OBJECT_TASK);
	struct group g;
	struct sched_node *n;

	like->head.id = "";
	like->service_id = s->head.id;
	like->spec_version = s->spec_version;
	like->desired_state = TASK_RUNNING;
	like->spec = s->spec.task;
	like->endpoint = s->spec.endpoint;
	group_begin(&g, &f->nodes, like, now);
	group_rank(&g);
	for (size_t i = 0; i < f->count; i++) {
		n = group_next(&g);
		if (n == NULL)
			break;
		group_take(&g);
		f->want[n->slot]++;
	}
	group_end(&g);
	object_unref(like);
}

/* Orders the tasks of a node that has too many: the first ones move. */
static int
by_readiness_to_go(const void *x, const void *y)
{
	const struct task *a = *(const struct task *const *)x;
	const struct task *b = *(const struct task *const *)y;
	bool a_runs = a->status.state == TASK_RUNNING;
	bool b_runs = b->status.state == TASK_RUNNING;

	if (a_runs != b_runs)
		return a_runs ? 1 : -1;
	if (a->slot != b->slot)
		return a->slot > b->slot ? -1 : 1;
	return strcmp(a->head.id, b->head.id);
}

static int
by_slot(const void *x, const void *y)
{
	const struct rebalance_move *a = x, *b = y;

	if (a->task->slot != b->task->slot)
		return a->task->slot < b->task->slot ? -1 : 1;
	return strcmp(a->task->head.id, b->task->head.id);
}

/* Moves tasks from nodes with too many to nodes with too few, ordered by ID. */
static size_t
pair(struct finder *f, struct rebalance_move *moves)
{
	size_t count = 0, at = 0;

	qsort(f->tasks, f->count, sizeof(*f->tasks), by_readiness_to_go);
	for (size_t i = 0; i < f->count; i++) {
		struct sched_node *from =
			sched_nodes_get(&f->nodes, f->tasks[i]->node_id);
		struct sched_node *to;

		if (f->have[from->slot] <= f->want[from->slot])
			continue;
		while (at < f->nodes.count &&
		       f->have[f->nodes.v[at]->slot] >=
			       f->want[f->nodes.v[at]->slot])
			at++;
		if (at == f->nodes.count)
			break; /* no other node has room */
		to = f->nodes.v[at];
		f->have[from->slot]--;
		f->have[to->slot]++;
		moves[count++] = (struct rebalance_move){ f->tasks[i],
							  to->object->head.id };
	}
	return count;
}

size_t
rebalance_find(const struct rebalance_question *q, struct arena *a,
	       struct rebalance_move **ret)
{
	struct finder f = { 0 };
	size_t count;

	sched_nodes_init(&f.nodes, q->hash_seed);
	sched_nodes_load(&f.nodes, q->state, q->now);
	if (q->controllers != NULL)
		sched_nodes_copy_images(&f.nodes, &q->controllers->nodes);
	lift(&f, state_tasks_of_service(q->state, q->service->head.id));
	place_again(&f, q->service, q->now);
	*ret = arena_array(a, f.count, sizeof(**ret));
	count = pair(&f, *ret);
	check(count <= f.count);
	qsort(*ret, count, sizeof(**ret), by_slot);
	mem_free(f.tasks);
	mem_free(f.want);
	mem_free(f.have);
	sched_nodes_fini(&f.nodes);
	return count;
}
