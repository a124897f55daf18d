/*
 * slots.c - the tasks of one service and their volumes: which they use, when
 * they have to stop for them, and when an update has to wait.
 */
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/backed_up.h"
#include "core/manager/homes/follow.h"
#include "core/manager/homes/folder.h"
#include "core/manager/homes/homes.h"
#include "core/manager/homes/identity.h"
#include "core/manager/homes/renewal.h"
#include "core/manager/homes/stay.h"
#include "core/manager/homes/switchover.h"
#include "core/manager/update/standby.h"
#include "core/model/naming.h"

static const struct hold *
hold_of(const struct task *t, const char *name)
{
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (str_eq(t->holds.v[i].name, name))
			return &t->holds.v[i];
	return NULL;
}

static bool
is_global(const struct work *k)
{
	return mode_is_per_node(mode_of(&k->s->spec));
}

/* ---- tasks that were placed without claims ------------------------------- */

/* A prepared task may start running before the leader learns of it. */
static bool
had_container(const struct task *t)
{
	return (t->status.state >= TASK_READY &&
		t->status.state <= TASK_RUNNING) ||
	       (t->status.container != NULL &&
		!str_empty(t->status.container->container_id));
}

/* Returns the volume that t uses by src, or NULL if it has none. */
static const struct volume_object *
used_by(struct work *k, const struct task *t, const struct source *src,
	const char *name)
{
	struct homes_view *v = &k->p->homes;
	const struct volume_object *o = homes_at(v, name, t->node_id);
	const struct volume_report *r = homes_report(v, t->node_id);
	const struct hold *h = hold_of(t, name);
	struct volume_object *made;

	/* A task without the volume's ID has not waited for it to be
	 * created. */
	if (o != NULL && o->state == VOLUME_NEW && had_container(t) &&
	    (h == NULL || str_empty(h->id)))
		((struct volume_object *)homes_edit(v, o))->state =
			VOLUME_FOUND;
	if (o != NULL ||
	    (!task_occupies_node(t) && !src->folder && r != NULL && !r->cut))
		return o;
	made = homes_new_volume(v, homes_new_id(v, k->m->rand_state), name,
				src->folder ? VOLUME_FOLDER : VOLUME_PLAIN, 1);
	volume_set_home(made, homes_node(v, t->node_id),
			had_container(t) ? VOLUME_FOUND : VOLUME_NEW);
	return made;
}

/* The volume of a task that should keep running takes precedence over a volume
 * that the slot has claimed. */
static void
adopt_source(struct work *k, struct draft *d, const struct source *src,
	     const char *name)
{
	struct homes_view *v = &k->p->homes;
	const struct task *t = draft_task(d);
	uint64_t slot = claim_slot(k->s, src, t->slot);
	struct volumes all = homes_named(v, name);
	bool continues = task_occupies_node(t) && task_is_wanted(t);
	const struct volume_object *o;

	for (uint32_t i = 0; i < all.count && !continues; i++)
		if (claim_exists(all.v[i], k->s->spec.name, slot))
			return;
	o = used_by(k, t, src, name);
	if (o == NULL)
		return;
	for (uint32_t i = 0; i < all.count; i++)
		if (!str_eq(all.v[i]->head.id, o->head.id))
			claim_drop(v, all.v[i], k->s->spec.name, slot);
	claim_add(v, o, k->s->spec.name, slot);
	homes_hold(v, plan_edit(k->p, d), src,
		   homes_get(v, OBJECT_VOLUME, o->head.id));
}

/* Releases before 0.3.0 stored holds without an ID. */
static bool
is_missing_claim(struct work *k, const struct task *t, const char *name)
{
	const struct hold *h = hold_of(t, name);

	return h == NULL || (!is_global(k) && str_empty(h->id));
}

static void
adopt_task(struct work *k, struct draft *d)
{
	struct homes_view *v = &k->p->homes;
	const struct task *t = draft_task(d);
	const struct node_object *n = homes_node(v, t->node_id);
	struct sources all = sources_of(k->s, &t->spec, &v->arena);

	for (uint32_t i = 0; i < all.count && n != NULL; i++) {
		const struct source *src = &all.v[i];
		const char *name =
			source_name(src, k->s, t->slot, n, &v->arena);

		if (!is_missing_claim(k, draft_task(d), name) ||
		    !stay_may_tie(v, k->s, src, name) ||
		    !homes_is_local(v, name, n->head.id))
			continue;
		if (src->unnamed != NULL &&
		    (draft_task(d)->follows_data ||
		     homes_unnamed_of(v, t, src->unnamed) == NULL))
			continue;
		if (!is_global(k))
			adopt_source(k, d, src, name);
		else if (src->writes && task_occupies_node(t))
			homes_hold(v, plan_edit(k->p, d), src, NULL);
	}
}

static void
adopt_slot(struct work *k, const struct slot *slot)
{
	for (size_t i = slot->count; i > 0; i--) {
		const struct task *t = draft_task(slot->v[i - 1]);

		if (slot->v[i - 1]->deleted ||
		    !(task_occupies_node(t) || had_container(t)))
			continue;
		adopt_task(k, slot->v[i - 1]);
		return;
	}
}

/* ---- tasks that have to stop --------------------------------------------- */

static const struct volume_object *
volume_of(struct homes_view *v, const struct task *t, const struct hold *h)
{
	return str_empty(h->id) ? homes_at(v, h->name, t->node_id)
				: homes_get(v, OBJECT_VOLUME, h->id);
}

static const struct verdict *
verdict_on_holds(struct homes_view *v, const struct task *t)
{
	for (uint32_t i = 0; t != NULL && i < t->holds.count; i++) {
		const struct volume_object *o = volume_of(v, t, &t->holds.v[i]);

		if (o != NULL && homes_verdict(v->m, o->head.id) != NULL)
			return homes_verdict(v->m, o->head.id);
	}
	return NULL;
}

const struct verdict *
homes_verdict_of(struct homes_view *v, const struct task *t)
{
	if (t->holds.count == 0 && !str_empty(t->owner_id))
		t = state_get(v->state, OBJECT_TASK, t->owner_id);
	return verdict_on_holds(v, t);
}

static bool
is_outdated(struct homes_view *v, const struct task *t, const struct hold *h)
{
	const struct volume_object *o = homes_get(v, OBJECT_VOLUME, h->id);
	const struct volume_move *m;

	if (str_empty(h->id))
		return false;
	if (o == NULL || o->epoch != h->epoch ||
	    !str_eq(o->node_id, t->node_id) ||
	    backups_stop_users(v->state, h->id))
		return true;
	m = homes_move_of(v, h->id);
	return m != NULL && m->phase == MOVE_STOPPING &&
	       !switchover_stops_later(v, m, t);
}

/* The task of a global service has no ID in its hold. Such a task prevents its
 * node from renaming a copy that has been replaced. */
static bool
has_lost_copy(struct homes_view *v, const struct task *t)
{
	const struct volume_report *r = homes_report(v, t->node_id);

	for (uint32_t i = 0; r != NULL && i < t->holds.count; i++) {
		const struct volume_fact *f =
			volume_report_live(r, t->holds.v[i].name);
		const struct volume_object *o =
			f != NULL ? homes_get(v, OBJECT_VOLUME, f->id) : NULL;

		if (o != NULL &&
		    volume_copy_on(o, t->node_id, f->epoch) != NULL)
			return task_node_runs_it(t);
	}
	return false;
}

/* It has started before the leader could know better. */
static bool
runs_on_old_data(struct homes_view *v, const struct task *t)
{
	for (uint32_t i = 0;
	     t->status.state == TASK_RUNNING && i < t->holds.count; i++) {
		const struct volume_object *o = volume_of(v, t, &t->holds.v[i]);

		if (o != NULL && identity_is_behind(v, o))
			return true;
	}
	return false;
}

static bool
has_to_stop(struct homes_view *v, const struct task *t)
{
	const struct verdict *x = homes_verdict_of(v, t);

	for (uint32_t i = 0; i < t->holds.count; i++)
		if (is_outdated(v, t, &t->holds.v[i]))
			return true;
	return x != NULL && x->kind == VERDICT_STOPS;
}

/* Its node lets t start only when the other one has ended. */
static bool
waits_for(const struct task *t, const struct task *other)
{
	for (uint32_t i = 0; i < t->holds.count; i++)
		if (t->holds.v[i].sole &&
		    hold_of(other, t->holds.v[i].name) != NULL)
			return str_eq(t->node_id, other->node_id);
	return false;
}

static bool
is_active(const struct draft *d)
{
	return !d->deleted && task_is_wanted(draft_task(d)) &&
	       task_occupies_node(draft_task(d));
}

/* A running task continues until its successor is prepared, because their node
 * prevents the two from writing concurrently. */
static bool
is_its_turn(struct work *k, const struct task *next, const struct task *old)
{
	const struct node_object *n = homes_node(&k->p->homes, old->node_id);

	return next->status.state >= TASK_READY ||
	       old->status.state != TASK_RUNNING || n == NULL;
}

static void
stop_for_data(struct work *k, const struct slot *slot)
{
	const struct task *newest = NULL;

	for (size_t i = slot->count; i > 0; i--) {
		struct draft *d = slot->v[i - 1];
		const struct task *t = draft_task(d);
		bool waits = standby_waits(slot, t);

		if (!is_active(d) || t->holds.count == 0)
			continue;
		if (newest != NULL && !waits &&
		    ((waits_for(newest, t) && is_its_turn(k, newest, t)) ||
		     (t->status.state < TASK_STARTING && waits_for(t, newest))))
			plan_desire(k->p, d, TASK_SHUTDOWN);
		else if (!t->follows_data &&
			 (runs_on_old_data(&k->p->homes, t) ||
			  (is_global(k) ? has_lost_copy(&k->p->homes, t)
					: has_to_stop(&k->p->homes, t))))
			plan_edit(k->p, d)->follows_data = true;
		if (newest == NULL && !waits)
			newest = t;
	}
}

void
homes_slots(struct work *k)
{
	bool has_sources = sources_any(k->s, &k->s->spec.task);

	renewal_step(k);
	follow_slots(k);
	homes_learn_unnamed(k);
	for (size_t i = 0; i < k->slots.count && !plan_is_full(k->p); i++) {
		if (has_sources)
			adopt_slot(k, k->slots.v[i]);
		stop_for_data(k, k->slots.v[i]);
	}
}

bool
homes_waits_for_host(const struct service *s, const struct task *t)
{
	return s != NULL && t->holds.count > 0 && t->slot != 0 &&
	       (stay_replicas(s) <= 1 || s->job != NULL) &&
	       kvs_get(&s->spec.labels, LABEL_RESCHEDULE_AFTER) == NULL;
}

/* ---- updates ------------------------------------------------------------- */

/* Returns the remedy for a volume that is apart from the project's files, or
 * "".
 */
static const char *
move_to_project(struct homes_view *v, const struct stay *st)
{
	const struct node_object *n = folder_project_node(v, st->s);
	const struct volume_object *o = st->anchor;
	bool needs_project = false;

	for (uint32_t i = 0; i < st->sources.count; i++)
		needs_project |= st->sources.v[i].in_project;
	if (!needs_project || n == NULL || o->kind != VOLUME_PLAIN ||
	    str_eq(o->node_id, n->head.id))
		return "";
	return arena_printf(&v->arena,
			    ": move the volume there with \"swarm volume move "
			    "%s %s\"",
			    o->name, node_name(n));
}

static const struct why *
why_not_at_home(struct homes_view *v, const struct stay *st)
{
	const struct volume_object *o = st->anchor;
	const struct node_object *n = homes_node(v, o->node_id);
	const struct verdict *x = homes_verdict(v->m, o->head.id);
	const char *it = stay_word(o->name, &v->arena), *bar;
	bool suits;

	if (n == NULL || n->status.state != NODE_READY ||
	    (x != NULL && x->kind == VERDICT_LEAVES))
		return NULL;
	suits = stay_suits(st->spec, n);
	if (!suits && (x == NULL || x->why == NULL))
		return why_new(&v->arena,
			       source_is_path(o->name) ? REASON_OTHER
						       : REASON_AWAITS_DATA,
			       "waiting for %s to move", it);
	if (!suits)
		return why_new(&v->arena, REASON_OTHER,
			       "the constraints exclude node %s, which has %s, "
			       "and it cannot move: %s; to continue without "
			       "its data: \"swarm volume abandon %s --on %s\"",
			       o->hostname, it, x->why,
			       shell_word_show(&v->arena, o->name),
			       o->hostname);
	bar = stay_bar(v, st, n);
	return bar == NULL
		       ? NULL
		       : why_new(&v->arena, REASON_OTHER,
				 "waiting for node %s, which has %s: %s%s",
				 o->hostname, it, bar, move_to_project(v, st));
}

static bool
writes_alone(struct work *k, const struct stay *st, const struct task *old)
{
	struct homes_view *v = &k->p->homes;

	for (uint32_t i = 0; i < st->sources.count; i++) {
		const struct source *src = &st->sources.v[i];
		const struct hold *h =
			hold_of(old, source_name(src, k->s, st->slot,
						 homes_node(v, old->node_id),
						 &v->arena));

		if (h != NULL && src->writes && src->may_tie &&
		    homes_is_sole(v, k->s, st->slot,
				  is_global(k) ? NULL : volume_of(v, old, h)))
			return true;
	}
	return false;
}

const struct why *
homes_holds_update(struct work *k, const struct slot *slot,
		   bool *ret_stops_first)
{
	struct stay st = { k->s, &k->s->spec.task, .slot = slot->number };
	struct homes_view *v = &k->p->homes;
	bool active = false;

	*ret_stops_first = follow_is_tied(v, k->s->spec.name);
	if (!sources_any(st.s, st.spec))
		return NULL;
	stay_find(v, &st);
	for (size_t i = 0; i < slot->count; i++) {
		if (!is_active(slot->v[i]))
			continue;
		active = true;
		*ret_stops_first |=
			writes_alone(k, &st, draft_task(slot->v[i]));
	}
	if (!active || st.why != NULL)
		return active ? why_other(&v->arena, st.why) : NULL;
	for (uint32_t i = 0; i < st.ties.count; i++)
		if (st.ties.v[i].volume != NULL)
			claim_add(v, st.ties.v[i].volume, k->s->spec.name,
				  st.ties.v[i].slot);
	return st.anchor != NULL ? why_not_at_home(v, &st) : NULL;
}
