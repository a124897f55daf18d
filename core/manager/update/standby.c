/* standby.c - see standby.h. */
#include "core/manager/update/standby.h"

#include "core/base/str.h"
#include "core/model/naming.h"

bool
standby_is(const struct task *t)
{
	return t->stands_by && t->desired_state == TASK_READY;
}

bool
standby_replaces(const struct task *t, const struct task *other)
{
	return standby_is(t) && task_is_wanted(other) &&
	       !str_eq(t->head.id, other->head.id) &&
	       str_eq(t->service_id, other->service_id) &&
	       task_cmp_place(t, other) == 0;
}

/* Returns a task that t waits for, or NULL. Of two that stand by, the older
 * one has lost the task that it waited for, and goes first. */
static const struct task *
awaited_by(const struct slot *slot, const struct task *t)
{
	for (size_t i = 0; i < slot->count && standby_is(t); i++) {
		const struct task *o = draft_task(slot->v[i]);

		if (!slot->v[i]->deleted && standby_replaces(t, o) &&
		    (!standby_is(o) || o->spec_version < t->spec_version))
			return o;
	}
	return NULL;
}

bool
standby_waits(const struct slot *slot, const struct task *t)
{
	return awaited_by(slot, t) != NULL;
}

/* ---- when it begins and ends --------------------------------------------- */

static bool
has_port(const struct task *t, uint32_t key)
{
	for (uint32_t i = 0; i < host_port_count(t); i++) {
		uint32_t own = host_port_of(t, i);

		if (own != 0 && (key == 0 || own == key))
			return true;
	}
	return false;
}

static bool
is_port_awaited(const struct state *state, const struct task *t, uint32_t key)
{
	state_each (struct task, o, state, OBJECT_TASK)
		if (standby_is(o) && o->status.state == TASK_PENDING &&
		    !str_eq(o->service_id, t->service_id) && has_port(o, key))
			return true;
	return false;
}

/* Two services exchange their host ports. */
static bool
swaps_port(const struct work *k, const struct task *t, const struct task *old)
{
	for (uint32_t i = 0; i < host_port_count(old); i++) {
		uint32_t key = host_port_of(old, i);

		if (key != 0 && !has_port(t, key) && has_port(t, 0) &&
		    is_port_awaited(k->m->state, t, key))
			return true;
	}
	return false;
}

/* In two cases a task gets no node before the old one has stopped. */
bool
standby_is_ready(const struct work *k, const struct slot *slot,
		 const struct task *t)
{
	const struct task *old = awaited_by(slot, t);
	const struct node_object *n =
		state_get(k->m->state, OBJECT_NODE, str_or(t->node_id, ""));

	if (old == NULL)
		return false;
	if (t->status.state == TASK_NEW && !str_empty(t->status.err))
		return k->w->endpoint_why == NULL &&
		       allocator_needs_room_of(k->m, t, old);
	if (t->status.state == TASK_PENDING && !str_empty(t->status.err))
		return swaps_port(k, t, old);
	return t->status.state == TASK_READY && n != NULL &&
	       n->status.state == NODE_READY && !restart_is_displaced(k->m, t);
}

void
standby_cancel(struct work *k, const struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++)
		if (!slot->v[i]->deleted &&
		    standby_waits(slot, draft_task(slot->v[i])))
			plan_desire(k->p, slot->v[i], TASK_SHUTDOWN);
}

/* A relieved task runs until the next one does. If it is up to date, as after a
 * rollback, no update stops it first. */
static bool
waits_forever(const struct work *k, const struct task *t,
	      const struct task *old)
{
	return update_is_dirty(k, t) ||
	       (old->relieved != 0 && !update_is_dirty(k, old));
}

void
standby_sweep(struct work *k)
{
	bool paused = update_is_paused(plan_service(k->p, k->s));

	for (size_t i = 0; i < k->slots.count; i++) {
		const struct slot *slot = k->slots.v[i];

		for (size_t j = 0; j < slot->count; j++) {
			const struct task *t = draft_task(slot->v[j]);
			const struct task *old = awaited_by(slot, t);

			if (!slot->v[j]->deleted && old != NULL &&
			    (paused || waits_forever(k, t, old)))
				plan_desire(k->p, slot->v[j], TASK_SHUTDOWN);
		}
	}
}

/* ---- its place ----------------------------------------------------------- */

void
standby_book(struct controllers *m, struct plan *p, const struct task *t,
	     int sign)
{
	struct task_span all = slot_tasks_with(m->state, t);

	for (size_t i = 0; i < all.count; i++) {
		const struct draft *d = map_get(&p->index, all.v[i]->head.id);
		const struct task *old = d != NULL ? draft_task(d) : all.v[i];

		if ((d == NULL || !d->deleted) && task_occupies_node(old) &&
		    standby_replaces(t, old))
			sched_nodes_book(
				&m->nodes,
				sched_nodes_get(&m->nodes, old->node_id), old,
				sign);
	}
}
