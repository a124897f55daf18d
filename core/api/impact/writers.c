/* writers.c - a promotion gives a volume two writers if the host that had it
 * still runs its tasks. */
#include "core/api/impact/impact_impl.h"
#include "core/base/str.h"
#include "core/manager/homes/standbys.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"

/* The impact has the name that the user gave, so one flag accepts it for the
 * whole group. standby is NULL unless a standby replaces o. */
static void
add_if_unfenced(struct assessment *w, const struct volume_object *o,
		const struct node_object *standby)
{
	const char *name = str_or(w->c->r->params.name, o->name);

	if (!takeover_may_leave_writer(&w->v, o, standby))
		return;
	/* A volume inherits the level, and keeps it after a removal. */
	w->is_binding |= behavior_has(&o->labels, BEHAVIOR_REFUSES_RISKS);
	impact_add(w, IMPACT_REFUSED, name,
		   "%s is down, so its tasks cannot be stopped: unless it is "
		   "powered off, they may still accept writes to %s, and those "
		   "writes will be lost",
		   o->hostname, o->name);
}

void
impact_of_takeover(struct assessment *w, const void *before, const void *after)
{
	const struct volume_move *m = after;

	if (w->c->r->op != OP_VOLUME_PROMOTE || before != NULL)
		return;
	for (uint32_t i = 0; i < m->items.count; i++)
		add_if_unfenced(
			w, homes_get(&w->v, OBJECT_VOLUME, m->items.v[i].id),
			homes_node(&w->v, m->to));
}

/* A previous primary copy or a volume of the same name takes over. */
void
impact_of_other_copy(struct assessment *w, const void *before,
		     const void *after)
{
	const struct volume_object *from = before, *to = after;

	if (w->c->r->op == OP_VOLUME_PROMOTE && from != NULL && to != NULL &&
	    !str_empty(from->node_id) && !str_eq(from->node_id, to->node_id))
		add_if_unfenced(w, from, NULL);
}
