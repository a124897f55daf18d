/*
 * generic.c - generic resources (core/model/generic.h): how many of
 * each kind a node has left, and which ones a task gets. A reservation excludes
 * other reservations. A request for GPUs excludes nothing, because the services
 * of a compose file expect to share them; it gets those with the fewest tasks.
 */
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/scheduler/group.h"
#include "core/model/host/gpus.h"
#include "core/manager/update/standby.h"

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
sched_node_missing_generic(const struct sched_node *n, const struct task *like,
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

/* The tasks that have a named resource. */
struct users {
	size_t count;
	bool reserved;
};

static void
count_user(const struct task *t, const struct named_resource *r,
	   struct users *to)
{
	if (!task_occupies_node(t) || !names(t, r))
		return;
	to->count++;
	to->reserved |= generic_count(needed_by(t), r->kind) > 0;
}

struct choice {
	const struct controllers *m;
	const struct plan *p;
	const struct sched_node *n;
	struct task *t;
};

/* Looks at the committed tasks of the node, and at those that this step puts
 * there. */
static struct users
users_of(const struct choice *c, const struct named_resource *r)
{
	struct task_span there = state_tasks_of_node(c->m->state, c->n->id);
	struct users all = { 0 };

	for (size_t i = 0; i < there.count; i++)
		if (!standby_replaces(c->t, there.v[i]))
			count_user(there.v[i], r, &all);
	for (size_t i = 0; i < c->p->count; i++) {
		const struct draft *d = c->p->v[i];

		if (str_eq(draft_task(d)->node_id, c->n->id) &&
		    (d->base == NULL || !task_occupies_node(d->base)))
			count_user(draft_task(d), r, &all);
	}
	return all;
}

static void
give(struct task *t, const struct generic_resource *from)
{
	struct arena *a = object_arena(t);

	model_copy(&generic_resource_type, from, a, array_add(&t->generic, a));
}

/* Gives the task the name of this kind with the fewest tasks. Returns false if
 * there is none. */
static bool
give_one(const struct choice *c, const char *kind)
{
	bool reserves = generic_count(needed_by(c->t), kind) > 0;
	const struct generic_resource *best = NULL;
	struct generic_list all = had_by(c->n);
	size_t fewest = SIZE_MAX;

	for (uint32_t i = 0; i < all.count && fewest > 0; i++) {
		const struct named_resource *r = all.v[i].named;
		struct users u;

		if (r == NULL || !str_eq(r->kind, kind) || names(c->t, r))
			continue;
		u = users_of(c, r);
		if (u.reserved && !reserves)
			u.count += UINT32_MAX; /* only as the last resort */
		if (u.count < fewest && !(u.reserved && reserves)) {
			fewest = u.count;
			best = &all.v[i];
		}
	}
	if (best != NULL)
		give(c->t, best);
	return best != NULL;
}

/* Returns whether the task got any name. */
static bool
give_names(const struct choice *c, const char *kind, int64_t count)
{
	int64_t given = 0;

	while (given < count && give_one(c, kind))
		given++;
	return given > 0;
}

void
sched_generic_assign(const struct controllers *m, const struct plan *p,
		     const struct sched_node *n, struct task *t)
{
	const struct host_config *h = host_config_of(t->spec.container);
	struct generic_list list = needed_by(t);
	const struct choice c = { m, p, n, t };

	if (n->object == NULL)
		return;
	t->generic.count = 0;
	for (uint32_t i = 0; i < list.count; i++) {
		const struct discrete_resource *d = list.v[i].discrete;

		if (d != NULL && d->value > 0 &&
		    !give_names(&c, d->kind, d->value))
			give(t, &list.v[i]);
	}
	for (uint32_t i = 0; i < h->requests.count; i++) {
		const struct device_request *q = &h->requests.v[i];
		const char *kind = gpus_kind(q, &n->object->description);

		if (kind != NULL)
			(void)give_names(&c, kind, q->count);
	}
}
