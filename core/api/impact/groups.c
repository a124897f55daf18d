/* groups.c - the impact of switching volumes to their previous primary copies,
 * and of switching only some volumes of a group. */
#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/manager/homes/former.h"

static bool
is_changed(const struct assessment *w, const struct volume_object *o)
{
	const struct tx *tx = &w->c->ret->tx;

	for (size_t i = 0; i < tx->count; i++) {
		const struct object *to = tx->ops[i].object;

		if (to != NULL && to->type == OBJECT_VOLUME &&
		    str_eq(to->id, o->head.id))
			return true;
	}
	return false;
}

/* After the loss of a node, a user rescues its volumes one by one. */
static bool
stays_in_use(struct assessment *w, const struct volume_object *o)
{
	const struct node_object *home = homes_node(&w->v, o->node_id);

	return home != NULL && !homes_is_lost(&w->v, home) &&
	       !homes_is_missing(&w->v, o) && !is_changed(w, o);
}

void
impact_of_separation(struct assessment *w, const void *before,
		     const void *after)
{
	const struct volume_object *from = before, *to = after;
	struct volumes all;

	if (w->c->r->op != OP_VOLUME_PROMOTE || from == NULL || to == NULL ||
	    str_empty(to->node_id) || str_eq(from->node_id, to->node_id))
		return;
	all = homes_all(&w->v);
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (!str_eq(o->node_id, from->node_id) || !stays_in_use(w, o) ||
		    !former_belong_together(&w->v, from, o))
			continue;
		impact_add(w, IMPACT_REFUSED,
			   claims_current(&w->v, o)->spec.name,
			   "%s has no copy of volume %s from the same point in "
			   "time as that of %s, so their data would disagree, "
			   "and a service that uses both cannot start until "
			   "they are on one host",
			   to->hostname, o->name, to->name);
	}
}

/* Only a user at a terminal is asked. For a script, naming the copy is the
 * decision, and the reply says where the newer data stays. */
void
impact_of_older_copy(struct assessment *w, const void *before,
		     const void *after)
{
	const struct volume_object *from = before, *to = after;
	char span[TIME_TEXT_MAX];
	const struct service *s;

	if (w->c->r->op != OP_VOLUME_PROMOTE || !w->c->r->params.ask ||
	    from == NULL || to == NULL || to->state != VOLUME_ARRIVING ||
	    to->epoch == from->epoch || str_empty(from->node_id) ||
	    homes_is_missing(&w->v, from))
		return;
	s = claims_current(&w->v, from);
	duration_format((w->v.now.wall_ns - to->news.as_of) / NS_PER_S *
				NS_PER_S,
			span);
	impact_add(w, IMPACT_REFUSED, s != NULL ? s->spec.name : to->name,
		   "services would no longer see what was written to volume %s "
		   "in the last %s; it stays on %s, in a previous primary copy",
		   to->name, span, from->hostname);
}
