/* witness.c - see witness.h. */
#include "core/manager/homes/witness.h"

#include "core/base/str.h"
#include "core/manager/homes/standbys.h"
#include "core/manager/node_grace.h"

const struct node_object *
witness_of_volume(struct homes_view *v, const struct volume_object *o)
{
	const struct node_object *home = homes_node(v, o->node_id);

	if (home == NULL || !node_grace_is_silent(home))
		return NULL;
	for (uint32_t i = 0; i < o->standbys.count; i++) {
		const struct node_object *n =
			homes_node(v, o->standbys.v[i].node_id);
		struct standby_look l;

		if (n == NULL || homes_is_lost(v, n))
			continue;
		l = standbys_look(v, &(struct volumes){ &o, 1 }, n);
		if (l.is_armed && !l.halts_tasks && l.as_of > home->down_since)
			return n;
	}
	return NULL;
}

const struct node_object *
witness_of_node(struct homes_view *v, const struct node_object *n)
{
	const struct node_object *ret = NULL;

	state_each (struct volume_object, o, v->state, OBJECT_VOLUME)
		if (ret == NULL && str_eq(o->node_id, n->head.id))
			ret = witness_of_volume(v, o);
	return ret;
}
