/*
 * generic.c - generic resources (core/model/generic.h): how many of
 * each kind a node has left, and which ones a task gets.
 */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/scheduler/group.h"

static struct generic_list
needed_by(const struct task *t)
{
	const struct resource_requirements *q = t->spec.resources;

	if (q == NULL || q->reservations == NULL)
		return (struct generic_list){ 0 };
	return (struct generic_list){ q->reservations->generic.v,
				      q->reservations->generic.count };
}

static struct generic_list
had_by(const struct sched_node *n)
{
	const struct node_resources *r = &n->object->description.resources;

	return (struct generic_list){ r->generic.v, r->generic.count };
}

/* ---- counting ------------------------------------------------------------ */

static struct sched_use *
use_of(struct sched_node *n, const char *kind)
{
	for (size_t i = 0; i < n->use_count; i++)
		if (str_eq(n->uses[i].kind, kind))
			return &n->uses[i];
	n->uses =
		mem_grow(n->uses, n->use_count, &n->use_cap, sizeof(*n->uses));
	n->uses[n->use_count] = (struct sched_use){ mem_strdup(kind), 0 };
	return &n->uses[n->use_count++];
}

void
sched_node_use(struct sched_node *n, const struct task *t, int sign)
{
	struct generic_list list = needed_by(t);

	for (uint32_t i = 0; i < list.count; i++)
		if (list.v[i].discrete != NULL)
			use_of(n, generic_kind(&list.v[i]))->amount +=
				sign * list.v[i].discrete->value;
}

void
sched_node_uses_fini(struct sched_node *n)
{
	for (size_t i = 0; i < n->use_count; i++)
		mem_free(n->uses[i].kind);
	mem_free(n->uses);
}

const char *
sched_node_lacks_generic(const struct sched_node *n, const struct task *like,
			 int64_t *ret_want)
{
	struct generic_list list = needed_by(like);

	for (uint32_t i = 0; i < list.count; i++) {
		const char *kind = generic_kind(&list.v[i]);
		int64_t left = generic_count(had_by(n), kind);

		for (size_t k = 0; k < n->use_count; k++)
			if (str_eq(n->uses[k].kind, kind))
				left -= n->uses[k].amount;
		*ret_want = generic_count(list, kind);
		if (left < *ret_want)
			return kind;
	}
	return NULL;
}

/* ---- choosing ------------------------------------------------------------ */

static bool
names(const struct task *t, const struct named_resource *r)
{
	for (uint32_t i = 0; i < t->generic.count; i++) {
		const struct named_resource *own = t->generic.v[i].named;

		if (own != NULL && str_eq(own->kind, r->kind) &&
		    str_eq(own->value, r->value))
			return true;
	}
	return false;
}

/* Looks at the committed tasks of the node, and at those that this step puts
 * there. */
static bool
is_taken(const struct controllers *m, const struct plan *p,
	 const struct sched_node *n, const struct named_resource *r)
{
	struct task_span there = state_tasks_of_node(m->state, n->id);

	for (size_t i = 0; i < there.count; i++)
		if (task_occupies_node(there.v[i]) && names(there.v[i], r))
			return true;
	for (size_t i = 0; i < p->count; i++) {
		const struct task *t = draft_task(p->v[i]);

		if (str_eq(t->node_id, n->id) && task_occupies_node(t) &&
		    names(t, r))
			return true;
	}
	return false;
}

static void
give(struct task *t, const struct generic_resource *from)
{
	struct arena *a = object_arena(t);
	struct generic_resource *to = &t->generic.v[t->generic.count++];

	model_copy(&generic_resource_type, from, a, to);
}

/* Gives t this number of a kind: by name if the node names them. */
static void
choose(const struct controllers *m, const struct plan *p,
       const struct sched_node *n, struct task *t,
       const struct generic_resource *need)
{
	struct generic_list all = had_by(n);
	int64_t missing = need->discrete->value;
	bool named = false;

	for (uint32_t i = 0; i < all.count && missing > 0; i++) {
		const struct named_resource *r = all.v[i].named;

		if (r == NULL || !str_eq(r->kind, need->discrete->kind))
			continue;
		named = true;
		if (is_taken(m, p, n, r))
			continue;
		give(t, &all.v[i]);
		missing--;
	}
	if (!named && missing > 0)
		give(t, need);
}

void
sched_generic_assign(const struct controllers *m, const struct plan *p,
		     const struct sched_node *n, struct task *t)
{
	struct generic_list list = needed_by(t);

	if (list.count == 0 || n->object == NULL)
		return;
	t->generic.count = 0;
	t->generic.v =
		arena_array(object_arena(t), list.count + had_by(n).count,
			    sizeof(*t->generic.v));
	for (uint32_t i = 0; i < list.count; i++)
		if (list.v[i].discrete != NULL)
			choose(m, p, n, t, &list.v[i]);
}
