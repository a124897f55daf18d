/* dependents.c - see dependents.h. */
#include "core/manager/homes/dependents.h"

#include "core/base/str.h"
#include "core/base/name_list.h"
#include "core/manager/homes/jobs.h"
#include "core/manager/scheduler/node.h"
#include "core/model/point.h"
#include "core/model/status.h"
#include "core/protocol/stack.h"

struct inquiry {
	struct homes_view *v;
	struct copy_place at;
	unsigned kinds;
	struct dependents all;
};

struct copy_place
place_of_live(const struct volume_object *o)
{
	return (struct copy_place){ o->node_id, o, o->epoch };
}

struct copy_place
place_of_former(const struct volume_object *o, const struct volume_copy *c)
{
	return (struct copy_place){ c->node_id, o, c->epoch };
}

static void
add(struct inquiry *q, enum dependent_kind kind, const char *name,
    const char *stack)
{
	stack = str_or(stack, NULL);
	for (uint32_t i = 0; i < q->all.count; i++)
		if (q->all.v[i].kind == kind &&
		    str_eq(q->all.v[i].name, name) &&
		    str_eq(str_or(q->all.v[i].stack, ""), str_or(stack, "")))
			return;
	if (q->kinds & kind)
		*array_push(&q->all, &q->v->arena) =
			(struct dependent){ kind, name, stack };
}

static bool
mounts(const struct task *t, const char *name)
{
	const struct container_spec *c = t->spec.container;

	for (uint32_t i = 0; t->slot == 0 && i < t->holds.count; i++)
		if (str_eq(t->holds.v[i].name, name))
			return true;
	for (uint32_t i = 0; c != NULL && i < c->mounts.count; i++)
		if (str_eq(c->mounts.v[i].source, name))
			return true;
	return false;
}

static void
add_users(struct inquiry *q, const struct volume_object *o)
{
	const struct task_span tasks =
		state_tasks_of_node(q->v->state, o->node_id);

	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct service *s =
			claim_current(q->v, o, &o->claims.v[i]);

		if (s != NULL)
			add(q, DEPENDS_SERVICE, s->spec.name,
			    kvs_get(&s->spec.labels, STACK_LABEL));
	}
	for (size_t i = 0; i < tasks.count; i++) {
		const struct task *t = tasks.v[i];

		if ((t->standalone != NULL || task_occupies_node(t)) &&
		    mounts(t, o->name))
			add(q, DEPENDS_TASK,
			    str_or(t->service_name, str_or(t->name, "")),
			    kvs_get(&t->service_labels, STACK_LABEL));
	}
}

static void
add_of_live(struct inquiry *q, const struct volume_object *o)
{
	const struct jobs jobs = q->kinds & DEPENDS_BACKUP
					 ? jobs_on_volume(q->v, o->head.id)
					 : (struct jobs){ 0 };

	if (q->kinds & (DEPENDS_SERVICE | DEPENDS_TASK))
		add_users(q, o);
	for (uint32_t i = 0; i < o->standbys.count; i++)
		if (volume_standby_follows(o, &o->standbys.v[i]))
			add(q, DEPENDS_STANDBY, o->standbys.v[i].node_id, NULL);
	for (uint32_t i = 0; i < jobs.count; i++)
		if (jobs.v[i].kind == JOB_BACKUP)
			add(q, DEPENDS_BACKUP, jobs.v[i].id, NULL);
}

/* A snapshot without an ID is a former copy, which a rollback has set aside. */
static bool
is_there(const struct inquiry *q, const struct snapshot *s)
{
	return str_eq(s->node_id, q->at.node_id) &&
	       (q->at.o == NULL || (str_empty(s->id) && str_empty(s->path) &&
				    s->epoch == q->at.epoch &&
				    str_eq(s->volume_id, q->at.o->head.id)));
}

static void
add_readers(struct inquiry *q)
{
	state_each (struct point, p, q->v->state, OBJECT_POINT)
		for (uint32_t i = 0;
		     p->phase == POINT_READY && p->origin != POINT_FOR_COPY &&
		     i < p->snapshots.count;
		     i++)
			if (is_there(q, &p->snapshots.v[i]) &&
			    str_empty(p->snapshots.v[i].deleted_for))
				add(q, DEPENDS_POINT,
				    point_name(p, &q->v->arena), p->stack);
	state_each (struct fill, f, q->v->state, OBJECT_FILL)
		for (uint32_t i = 0;
		     f->phase < FILL_ARRIVING && i < f->items.count; i++)
			if (is_there(q, &f->items.v[i].from))
				add(q, DEPENDS_FILL, f->head.id, f->stack);
}

static void
add_of_node(struct inquiry *q)
{
	const struct volumes all = homes_all(q->v);

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, q->at.node_id))
			add_of_live(q, all.v[i]);
}

struct dependents
dependents_of(struct homes_view *v, struct copy_place at, unsigned kinds)
{
	struct inquiry q = { v, at, .kinds = kinds };

	if (at.o == NULL)
		add_of_node(&q);
	else if (!str_empty(at.node_id) && str_eq(at.node_id, at.o->node_id) &&
		 at.epoch == at.o->epoch)
		add_of_live(&q, at.o);
	if (kinds & (DEPENDS_POINT | DEPENDS_FILL))
		add_readers(&q);
	return q.all;
}

/* A service with a running task is found twice. */
struct dependents
dependents_outside(struct homes_view *v, const struct volume_object *o,
		   const char *stack)
{
	const struct dependents all = dependents_of(
		v, place_of_live(o), DEPENDS_SERVICE | DEPENDS_TASK);
	struct dependents ret = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		bool is_new = stack == NULL || !str_eq(all.v[i].stack, stack);

		for (uint32_t k = 0; k < ret.count; k++)
			is_new &= !str_eq(ret.v[k].name, all.v[i].name);
		if (is_new)
			*array_push(&ret, &v->arena) = all.v[i];
	}
	return ret;
}

const char *
dependents_if_shared(struct homes_view *v, const struct volume_object *o)
{
	const struct dependents all = dependents_outside(v, o, NULL);
	struct name_list names = { 0 };

	if (all.count < 2 ||
	    dependents_outside(v, o, all.v[0].stack).count == 0)
		return NULL;
	for (uint32_t i = 0; i < all.count; i++)
		name_list_add(&names, &v->arena, all.v[i].name);
	return name_list_text(&names, &v->arena);
}
