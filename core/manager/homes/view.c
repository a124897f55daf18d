/* view.c - see view.h. */
#include "core/manager/homes/view.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/identity.h"
#include "core/model/compose_names.h"
#include "core/model/follower.h"
#include "core/protocol/volume/protection.h"
#include "core/state/tags.h"

void
homes_view_init(struct homes_view *v, const struct state *state,
		const struct controllers *m, struct now now)
{
	uint64_t seed = m != NULL ? m->index.seed : 0;

	*v = (struct homes_view){ state, m, .now = now };
	edits_init(&v->own, v->state, seed);
	v->edits = &v->own;
	map_init(&v->created, seed);
	map_init(&v->user_index, seed);
}

void
homes_view_end(struct homes_view *v, struct tx *tx)
{
	edits_end(&v->own, tx);
	map_fini(&v->created);
	map_fini(&v->user_index);
	arena_fini(&v->arena);
}

/* ---- changes ------------------------------------------------------------- */

const void *
homes_get(const struct homes_view *v, enum object_type type, const char *id)
{
	return edits_get(v->edits, type, id);
}

void *
homes_edit(struct homes_view *v, const void *object)
{
	v->has_edits = true;
	return edits_change(v->edits, object);
}

void
homes_delete(struct homes_view *v, const void *object)
{
	v->has_edits = true;
	edits_delete(v->edits, object);
}

void *
homes_new(struct homes_view *v, enum object_type type, const char *id)
{
	v->has_edits = true;
	return edits_new(v->edits, type, id);
}

struct volume_move *
homes_new_move(struct homes_view *v, const char *id)
{
	return homes_new(v, OBJECT_MOVE, id);
}

struct volume_object *
homes_new_volume(struct homes_view *v, const char *id, const char *name,
		 enum volume_kind kind, uint64_t epoch)
{
	struct volume_object *o = homes_new(v, OBJECT_VOLUME, id);
	struct volumes *same = map_get(&v->created, name);

	volume_begin(o, name, kind, epoch);
	if (same == NULL) {
		same = arena_alloc(&v->arena, sizeof(*same));
		(void)map_put(&v->created, o->name, same);
	}
	*array_push(same, &v->arena) = o;
	return o;
}

/* ---- volumes ------------------------------------------------------------- */

static void
add_current(struct homes_view *v, const struct volume_object *o,
	    struct volumes *to)
{
	o = homes_get(v, OBJECT_VOLUME, o->head.id);
	if (o != NULL)
		*array_push(to, &v->arena) = o;
}

static void
add_new(struct homes_view *v, struct volumes *to)
{
	for (uint32_t i = 0; i < v->edits->all.count; i++) {
		const void *o = edits_new_at(v->edits, OBJECT_VOLUME, i);

		if (o != NULL)
			add_current(v, o, to);
	}
}

struct volumes
homes_all(struct homes_view *v)
{
	struct volumes ret = { 0 };

	state_each (struct volume_object, o, v->state, OBJECT_VOLUME)
		if (v->edits->all.count > 0)
			add_current(v, o, &ret);
		else
			*array_push(&ret, &v->arena) = o;
	add_new(v, &ret);
	return ret;
}

static int
by_id(const void *x, const void *y)
{
	return strcmp((*(const struct object *const *)x)->id,
		      (*(const struct object *const *)y)->id);
}

static bool
is_claimed_in(struct homes_view *v, const struct volume_object *o,
	      const char *stack)
{
	for (uint32_t i = 0; i < o->claims.count; i++) {
		const struct user *u = homes_user(v, o->claims.v[i].service);

		if (u != NULL &&
		    str_eq(kvs_get(&u->s->spec.labels, STACK_LABEL), stack))
			return true;
	}
	return false;
}

/* Returns these volumes, those that the view has created, and those of the
 * stack that it has changed. A stack of NULL means all stacks. */
static struct volumes
with_edited(struct homes_view *v, struct volumes some, const char *stack)
{
	struct volumes ret = { 0 };

	for (uint32_t i = 0; i < v->edits->all.count; i++) {
		const void *o = edits_changed_at(v->edits, OBJECT_VOLUME, i);

		if (o != NULL && (stack == NULL || is_claimed_in(v, o, stack)))
			*array_push(&some, &v->arena) = o;
	}
	if (some.count > 1)
		qsort(some.v, some.count, sizeof(const void *), by_id);
	for (uint32_t i = 0; i < some.count; i++)
		if (i == 0 || by_id(&some.v[i - 1], &some.v[i]) != 0)
			add_current(v, some.v[i], &ret);
	add_new(v, &ret);
	return ret;
}

struct volumes
homes_in_focus(struct homes_view *v)
{
	struct volumes some = { 0 };

	if (focus_is_wide(v->focus))
		return homes_all(v);
	for (uint32_t i = 0; i < v->focus->names[FOCUS_VOLUME].count; i++) {
		const struct object_span all =
			state_all_named(v->state, OBJECT_VOLUME,
					v->focus->names[FOCUS_VOLUME].v[i]);

		for (size_t k = 0; k < all.count; k++)
			*array_push(&some, &v->arena) = all.v[k];
	}
	return with_edited(v, some, NULL);
}

struct volumes
homes_of_stack(struct homes_view *v, const char *stack)
{
	struct volumes some = { 0 };

	tags_each (struct service, s, v->state, SERVICES_OF_STACK, stack)
		tags_each (struct volume_object, o, v->state,
			   VOLUMES_CLAIMED_BY, s->spec.name)
			*array_push(&some, &v->arena) = o;
	return with_edited(v, some, stack);
}

struct volumes
homes_named(struct homes_view *v, const char *name)
{
	struct object_span all = state_all_named(v->state, OBJECT_VOLUME, name);
	const struct volumes *created = map_get(&v->created, name);
	struct volumes ret = { 0 };

	for (size_t i = 0; i < all.count; i++)
		if (str_eq(((const struct volume_object *)all.v[i])->name,
			   name))
			add_current(v, all.v[i], &ret);
	for (uint32_t i = 0; created != NULL && i < created->count; i++)
		add_current(v, created->v[i], &ret);
	return ret;
}

/* A node has two volumes with the same name if it lost the first, and created
 * another. */
const struct volume_object *
homes_at(struct homes_view *v, const char *name, const char *node_id)
{
	struct volumes all = homes_named(v, name);
	const struct volume_object *found = NULL;

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, node_id) &&
		    (found == NULL || homes_is_missing(v, found)))
			found = all.v[i];
	return found;
}

static bool
moves(const struct volume_move *m, const char *volume_id)
{
	return m != NULL && move_is_active(m) &&
	       move_item_of(m, volume_id) != NULL;
}

const struct volume_move *
homes_move_of(const struct homes_view *v, const char *volume_id)
{
	state_each (struct volume_move, m, v->state, OBJECT_MOVE) {
		if (!moves(m, volume_id))
			continue;
		m = homes_get(v, OBJECT_MOVE, m->head.id);
		if (moves(m, volume_id))
			return m;
	}
	for (uint32_t i = 0; i < v->edits->all.count; i++) {
		const void *m = edits_new_at(v->edits, OBJECT_MOVE, i);

		if (moves(m, volume_id))
			return m;
	}
	return NULL;
}

/* ---- nodes --------------------------------------------------------------- */

const struct node_object *
homes_node(const struct homes_view *v, const char *node_id)
{
	return state_get(v->state, OBJECT_NODE, str_or(node_id, ""));
}

static const struct host_volumes *
host_of(const struct homes_view *v, const char *node_id)
{
	const struct sched_node *n =
		v->m != NULL
			? sched_nodes_get(&v->m->nodes, str_or(node_id, ""))
			: NULL;

	return n != NULL && n->object != NULL ? n->volumes : NULL;
}

const struct volume_report *
homes_report(const struct homes_view *v, const char *node_id)
{
	const struct host_volumes *h = host_of(v, node_id);

	return h != NULL ? &h->report : NULL;
}

bool
homes_has_reported(const struct homes_view *v, const char *node_id)
{
	return host_of(v, node_id) != NULL;
}

const char *
homes_disk_fault(const struct homes_view *v, const char *node_id)
{
	const struct volume_report *r = homes_report(v, node_id);

	return r != NULL ? str_or(r->disk_fault, NULL) : NULL;
}

bool
homes_is_on_failed_disk(const struct homes_view *v,
			const struct volume_object *o)
{
	return o->kind == VOLUME_PLAIN &&
	       homes_disk_fault(v, o->node_id) != NULL;
}

bool
homes_is_lost(const struct homes_view *v, const struct node_object *n)
{
	return n->status.state == NODE_DOWN ||
	       homes_disk_fault(v, n->head.id) != NULL;
}

bool
homes_is_neighbour(const struct homes_view *v, const struct volume_object *o,
		   const struct volume_fact *f)
{
	const struct volume_object *owner = homes_get(v, OBJECT_VOLUME, f->id);

	return owner != NULL && !str_eq(f->id, o->head.id) &&
	       owner->epoch == f->epoch && str_eq(owner->name, o->name) &&
	       str_eq(owner->node_id, o->node_id);
}

const struct volume_fact *
homes_fact(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_report *r = homes_report(v, o->node_id);
	const struct volume_fact *f =
		r != NULL ? volume_report_live(r, o->name) : NULL;

	if (f == NULL || o->state == VOLUME_NEW)
		return f;
	if (o->state == VOLUME_FOUND)
		return homes_is_neighbour(v, o, f) ? NULL : f;
	if (identity_is_wrong(v, o))
		return NULL;
	if (o->state == VOLUME_THERE && str_empty(f->id))
		return f;
	return volume_fact_is(f, o->head.id, o->epoch) ? f : NULL;
}

bool
homes_has_copy(const struct volume_report *r, const struct volume_object *o,
	       uint64_t epoch)
{
	const char *id = o->head.id;
	const struct volume_fact *standby =
		volume_report_copy(r, COPY_STANDBY, id, 0);

	/* It gets its new epoch when it is renamed. */
	if (standby != NULL && !str_empty(standby->move) && standby->complete &&
	    standby->epoch < epoch)
		return true;
	return volume_fact_is(volume_report_live(r, o->name), id, epoch) ||
	       volume_report_copy(r, COPY_FORMER, id, epoch) != NULL ||
	       volume_report_copy(r, COPY_INCOMING, id, epoch) != NULL;
}

bool
homes_is_missing(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_report *r = homes_report(v, o->node_id);
	const struct path_fact *path;

	if (r == NULL || o->state == VOLUME_NEW)
		return false;
	if (o->state == VOLUME_ARRIVING && homes_has_copy(r, o, o->was_epoch))
		return false;
	if (o->kind != VOLUME_FOLDER)
		return !r->cut && homes_fact(v, o) == NULL;
	path = volume_report_path(r, o->name);
	return path != NULL && (!path->exists || identity_is_wrong(v, o));
}

bool
homes_fails_over(const struct volume_object *o)
{
	return volume_has_standby(o) && protection_of(&o->labels).fails_over;
}

/* ---- services ------------------------------------------------------------ */

static struct user *
user_of(struct homes_view *v, const struct service *s)
{
	struct user *u = map_get(&v->user_index, str_or(s->spec.name, ""));

	if (u != NULL)
		return u;
	u = arena_alloc(&v->arena, sizeof(*u));
	*u = (struct user){ s, .sources = sources_of(s, &s->spec.task,
						     &v->arena) };
	(void)map_put(&v->user_index, str_or(s->spec.name, ""), u);
	return u;
}

static struct user *
add_user(struct homes_view *v, const struct service *s)
{
	struct user *u = user_of(v, s);

	if (!u->is_listed)
		*array_push(&v->users, &v->arena) = u;
	u->is_listed = true;
	return u;
}

void
homes_find_users(struct homes_view *v)
{
	struct object_span all = state_all(v->state, OBJECT_SERVICE);

	for (size_t i = 0; i < all.count && !v->has_users; i++) {
		const struct service *s = all.v[i], *owner;

		if (sources_any(s, &s->spec.task))
			(void)add_user(v, s);
		if (follower_owner(&s->spec.task) == NULL)
			continue;
		add_user(v, s)->is_tied = true;
		owner = state_named(v->state, OBJECT_SERVICE,
				    follower_owner(&s->spec.task));
		if (owner != NULL)
			add_user(v, owner)->is_tied = true;
	}
	v->has_users = true;
}

const struct user *
homes_user(struct homes_view *v, const char *service_name)
{
	const struct user *u =
		map_get(&v->user_index, str_or(service_name, ""));
	const struct service *s;

	if (u != NULL || v->has_users)
		return u;
	s = state_named(v->state, OBJECT_SERVICE, service_name);
	if (s == NULL || !str_eq(s->spec.name, service_name))
		return NULL;
	if (follower_owner(&s->spec.task) != NULL ||
	    tags_find(v->state, SERVICES_FOLLOWING, service_name).count > 0)
		homes_find_users(v);
	else if (!sources_any(s, &s->spec.task))
		return NULL;
	return user_of(v, s);
}
