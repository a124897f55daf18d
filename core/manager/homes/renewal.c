/* renewal.c - see renewal.h. */
#include "core/manager/homes/renewal.h"

#include "core/base/str.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/source.h"
#include "core/manager/update/standby.h"
#include "core/model/naming.h"
#include "core/model/stack/renewal.h"
#include "core/model/status.h"

/* ---- the request --------------------------------------------------------- */

/* Returns whether o is an anonymous volume of the slot. */
static bool
is_of_slot(const struct state *state, const struct service *s, uint64_t slot,
	   const struct volume_object *o, struct arena *a)
{
	const struct sources all = sources_of(s, &s->spec.task, a);
	const struct node_object *n = state_get(state, OBJECT_NODE, o->node_id);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].unnamed != NULL &&
		    str_eq(o->name, source_name(&all.v[i], s, slot, n, a)))
			return true;
	return false;
}

static void
add_volume(const struct state *state, const struct service *from,
	   const struct volume_object *o, struct service *next)
{
	owned(arena_fini) struct arena a = { 0 };
	struct arena *own = object_arena(next);

	/* The volumes of a global service have no claims, and the slot 0. */
	for (uint32_t i = 0; i <= o->claims.count; i++) {
		const uint64_t slot =
			i < o->claims.count ? o->claims.v[i].slot : 0;

		if (!is_of_slot(state, from, slot, o, &a))
			continue;
		*array_add(&next->renewal->volumes, own) =
			(struct renewed_volume){
				arena_strdup(own, o->head.id), slot,
				.node_id = arena_strdup(own, o->node_id)
			};
		return;
	}
}

void
renewal_begin(const struct state *state, const struct service *from,
	      struct service *next)
{
	if (from->unnamed.count == 0)
		return;
	next->renewal = arena_alloc(object_arena(next), sizeof(*next->renewal));
	next->renewal->force_update = next->spec.task.force_update;
	state_each (struct volume_object, o, state, OBJECT_VOLUME)
		if (!str_empty(o->node_id) && o->kind == VOLUME_PLAIN)
			add_volume(state, from, o, next);
}

bool
renewal_is_undone_by(const struct service *s, const struct service_spec *to)
{
	return s->renewal != NULL &&
	       to->task.force_update < s->renewal->force_update;
}

/* ---- the update ---------------------------------------------------------- */

static struct slot *
slot_of(const struct work *k, const struct renewed_volume *x)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		struct slot *slot = k->slots.v[i];

		if (slot->number == x->slot &&
		    (x->slot != 0 || str_eq(slot->node_id, x->node_id)))
			return slot;
	}
	return NULL;
}

/* Returns whether nothing but the old task holds up the slot's new one. */
static bool
is_due(struct work *k, const struct slot *slot)
{
	const struct task *t = slot != NULL ? slot_newest_wanted(slot) : NULL;

	if (t != NULL &&
	    (t->spec.force_update < k->s->renewal->force_update ||
	     (standby_waits(slot, t) && t->status.state != TASK_READY)))
		return false;
	return !update_is_paused(k->s) &&
	       controllers_hold(k->m, k->w->id, &k->p->arena) == NULL;
}

/* The new task was prepared on the old copy, so it is replaced as well. */
static void
stop_tasks(struct work *k, struct slot *slot)
{
	for (size_t i = 0; slot != NULL && i < slot->count; i++) {
		struct draft *d = slot->v[i];
		const struct task *t = draft_task(d);

		if (d->deleted || !task_is_wanted(t))
			continue;
		if (t->spec.force_update < k->s->renewal->force_update)
			plan_desire(k->p, d, TASK_SHUTDOWN);
		else if (t->holds.count > 0)
			plan_edit(k->p, d)->follows_data = true;
	}
}

static void
renew(struct work *k, uint32_t at)
{
	const struct renewed_volume *x = &k->s->renewal->volumes.v[at];
	struct homes_view *v = &k->p->homes;
	const struct volume_object *o = homes_get(v, OBJECT_VOLUME, x->id);
	struct slot *slot = slot_of(k, x);
	struct renewed_volume *done;
	struct volume_copy *old;
	struct service *s;

	if (o == NULL || str_empty(o->node_id) ||
	    homes_move_of(v, x->id) != NULL || !is_due(k, slot))
		return;
	old = volume_leave_home(homes_edit(v, o), 0, v->now.wall_ns);
	homes_mark_deleted(v, old);
	stop_tasks(k, slot);
	s = plan_service_edit(k->p, k->s);
	done = &s->renewal->volumes.v[at];
	done->node_id = arena_strdup(object_arena(s), old->node_id);
	done->epoch = old->epoch;
	done->is_done = true;
}

/* ---- the rollback -------------------------------------------------------- */

/* The new copy stays until a user removes it. A rollback with data has replaced
 * the volume itself. */
static void
bring_back(struct homes_view *v, const struct renewed_volume *x)
{
	const struct volume_object *o = homes_get(v, OBJECT_VOLUME, x->id);
	const struct node_object *n = homes_node(v, x->node_id);
	const struct volume_copy *c =
		o != NULL ? volume_copy_on(o, x->node_id, x->epoch) : NULL;
	struct volume_object *to;

	if (!x->is_done || c == NULL || c->expired || n == NULL ||
	    homes_is_lost(v, n) || o->news.turn == VOLUME_RESTORED)
		return;
	to = homes_edit(v, o);
	(void)volume_promote(to, n, x->epoch, v->now.wall_ns);
	series_note_return(v, to, x->epoch);
}

/* A client of the API may also lower force_update, and means no rollback. */
void
renewal_step(struct work *k)
{
	const struct volume_renewal *r = k->s->renewal;
	const struct update_status *u = k->s->update_status;
	const bool is_over = renewal_is_undone_by(k->s, &k->s->spec);
	struct service *s;

	for (uint32_t i = 0; r != NULL && i < r->volumes.count; i++)
		if (!is_over && !r->volumes.v[i].is_done)
			renew(k, i);
		else if (is_over && u != NULL &&
			 u->state >= UPDATE_ROLLBACK_STARTED)
			bring_back(&k->p->homes, &r->volumes.v[i]);
	if (!is_over)
		return;
	s = plan_service_edit(k->p, k->s);
	s->renewal = NULL;
	/* The version that is being left must not restart on the old volumes.
	 */
	if (s->fallback != NULL &&
	    !renewal_is_undone_by(k->s, &s->fallback->spec))
		s->fallback = NULL;
}
