/* former.c - see former.h. */
#include "core/manager/homes/former.h"

#include "core/base/str.h"
#include "core/manager/homes/standbys.h"

static bool
is_kept(const struct volume_copy *c)
{
	return !c->expired && !c->is_deleted;
}

const struct volume_copy *
former_newest(const struct homes_view *v, const struct volume_object *o)
{
	const struct volume_copy *newest = NULL;

	for (uint32_t i = 0; i < o->copies.count; i++) {
		const struct volume_copy *c = &o->copies.v[i];
		const struct node_object *n = homes_node(v, c->node_id);

		if (is_kept(c) && n != NULL && !homes_is_lost(v, n) &&
		    homes_has_reported(v, c->node_id) &&
		    homes_has_copy(homes_report(v, c->node_id), o, c->epoch) &&
		    (newest == NULL || c->left_at > newest->left_at))
			newest = c;
	}
	return newest;
}

static const struct volume_copy *
left_with(const struct volume_object *o, const struct volume_copy *other)
{
	for (uint32_t i = 0; i < o->copies.count; i++) {
		const struct volume_copy *c = &o->copies.v[i];

		if (is_kept(c) && c->left_at == other->left_at &&
		    str_eq(c->node_id, other->node_id))
			return c;
	}
	return NULL;
}

bool
former_belong_together(struct homes_view *v, const struct volume_object *x,
		       const struct volume_object *y)
{
	struct standby_group g;

	if (claims_current(v, y) == NULL)
		return false;
	if (claims_overlap(x, y))
		return true;
	if (!standbys_group(v, x, &g))
		return false;
	for (uint32_t i = 0; i < g.volumes.count; i++)
		if (str_eq(g.volumes.v[i]->head.id, y->head.id))
			return true;
	return false;
}

static bool
has_name(struct former_copies all, const char *name)
{
	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i].o->name, name))
			return true;
	return false;
}

struct former_copies
former_group(struct homes_view *v, struct former_copy first)
{
	const struct volumes all = homes_all(v);
	struct former_copies group = { 0 };

	*array_push(&group, &v->arena) = first;
	for (uint32_t k = 0; k < group.count; k++)
		for (uint32_t i = 0; i < all.count; i++) {
			const struct former_copy next = {
				all.v[i], left_with(all.v[i], first.copy)
			};

			if (next.copy != NULL &&
			    !str_eq(next.o->node_id, first.copy->node_id) &&
			    !has_name(group, next.o->name) &&
			    former_belong_together(v, group.v[k].o, next.o))
				*array_push(&group, &v->arena) = next;
		}
	return group;
}
