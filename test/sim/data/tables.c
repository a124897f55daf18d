/*
 * tables.c - the rules of core/manager/homes/homes.h, as far as they are about
 * the tables. Each transaction is checked when the first manager applies it.
 */
#include <stdio.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"
#include "core/rollout/advance.h"
#include "test/sim/backup/hooks.h"
#include "test/sim/data/data.h"
#include "test/sim/point/point.h"
#include "core/codec/strings.h"
#include "core/manager/node_grace.h"

/* One transaction. */
struct entry {
	struct world *w;
	const struct state *st; /* after it */
	uint64_t index;
	const struct changes *all;
};

uint64_t
tables_assigned(const struct world *w, const char *task_id)
{
	const struct data *d = w->data;

	for (uint32_t i = d->assignments.count; i > 0; i--)
		if (str_eq(d->assignments.v[i - 1].task_id, task_id))
			return d->assignments.v[i - 1].index;
	return 0;
}

struct host *
tables_named(struct world *w, const char *name)
{
	for (int i = 0; i < w->host_count; i++)
		if (str_eq(w->hosts[i].name, name))
			return &w->hosts[i];
	return NULL;
}

struct host *
tables_host(struct world *w, const struct state *st, const char *node_id)
{
	const struct node_object *n =
		state_get(st, OBJECT_NODE, str_or(node_id, ""));

	return n != NULL ? tables_named(w, n->description.hostname) : NULL;
}

/* ---- volumes ------------------------------------------------------------- */

static void
use_word(const struct entry *e, const struct volume_object *o, bool asked)
{
	if (!asked)
		world_fail(e->w, "rule 3: volume %s is %s, and no user asked",
			   o->name,
			   o->news.turn == VOLUME_PROMOTED ? "promoted"
							   : "abandoned");
	rules_turns(e->w, o->name)->by_user = e->index;
}

/* Hosts may bring a forgotten volume back, with an older copy first. */
static bool
catches_up(const struct turns *t, const struct volume_object *o)
{
	return str_eq(t->gone_id, o->head.id) && o->epoch <= t->gone_epoch;
}

/* Returns whether o was switched back together with a volume that the user has
 * promoted. */
static bool
joins_promotion(const struct entry *e, const struct volume_object *o)
{
	for (size_t i = 0; i < e->all->count; i++) {
		const struct volume_object *x = e->all->v[i].after;

		if (e->all->v[i].type == OBJECT_VOLUME && x != NULL &&
		    x->news.turn == VOLUME_PROMOTED && o->news.as_of != 0 &&
		    x->news.as_of == o->news.as_of &&
		    str_eq(x->node_id, o->node_id) &&
		    rules_turns(e->w, x->name)->promotes > 0)
			return true;
	}
	return false;
}

static void
check_news(const struct entry *e, const struct volume_object *o)
{
	struct turns *t = rules_turns(e->w, o->name);

	if (o->news.turn == VOLUME_EMPTIED)
		t->by_event = e->index;
	else if (o->news.lost_ns != 0) /* see standbys_check_takeover() */
		t->by_user = e->index;
	else if (o->news.turn == VOLUME_ABANDONED)
		use_word(e, o, t->abandons > 0);
	else if (o->news.turn == VOLUME_PROMOTED)
		use_word(e, o,
			 t->promotes > 0 || catches_up(t, o) ||
				 joins_promotion(e, o));
}

/* A host that has joined again is another node with the same disk. */
static void
check_epoch(const struct entry *e, const struct volume_object *x,
	    const struct volume_object *y)
{
	bool leaves =
		!str_empty(x->node_id) && !str_eq(x->hostname, y->hostname);
	const struct host *h = tables_named(e->w, y->hostname);

	/* Nothing tells a renamed home from a clone with all known writes. */
	if (leaves && h != NULL && data_of(h)->is_clone &&
	    state_get(e->st, OBJECT_NODE, x->node_id) == NULL) {
		rules_turns(e->w, y->name)->is_reverted = true;
		leaves = false;
	}
	if (y->epoch < x->epoch + leaves)
		world_fail(e->w,
			   "rule 4: volume %s goes from epoch %d on %s to %d "
			   "on %s",
			   x->name, (int)x->epoch, str_or(x->hostname, "-"),
			   (int)y->epoch, str_or(y->hostname, "-"));
}

static void
trace_parts(const struct entry *e, const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->copies.count; i++) {
		const struct volume_copy *c = &o->copies.v[i];

		world_trace(e->w, "  its copy %d on %.5s:%s%s", (int)c->epoch,
			    c->node_id, c->superseded ? " superseded" : "",
			    c->expired ? " expired" : "");
	}
	for (uint32_t i = 0; i < o->standbys.count; i++) {
		const struct volume_standby *s = &o->standbys.v[i];

		world_trace(e->w, "  its standby %d on %.5s: guard %d%s%s",
			    (int)s->epoch, s->node_id, (int)s->guard,
			    s->armed ? " armed" : "",
			    s->expired ? " expired" : "");
	}
	for (uint32_t i = 0; i < o->claims.count; i++)
		world_trace(e->w, "  its claim %s.%d", o->claims.v[i].service,
			    (int)o->claims.v[i].slot);
}

/* A volume that is missing is forgotten if no task has used it; and one that
 * was lost with its disk, when no service needs it. A folder that is missing
 * while no service names it counts as deleted by the user. */
static void
note_forgotten(const struct entry *e, const struct volume_object *x)
{
	struct host *h = tables_named(e->w, x->hostname);
	const struct copy *c = h != NULL ? copies_live(h, x->name) : NULL;
	struct trail *l = rules_trail(e->w, x->name, 0);

	lineages_forget(e->w, x);
	if (l->task_id == NULL)
		l->known = false;
	if (h != NULL && (c == NULL || !str_eq(c->fact.id, x->head.id)) &&
	    (state_get(e->st, OBJECT_NODE, x->node_id) == NULL ||
	     (x->kind == VOLUME_FOLDER && c == NULL)) &&
	    rules_needed_by(e->w, e->st, l) == NULL)
		rules_turns(e->w, x->name)->by_user = e->index;
}

static void
volume_changed(const struct entry *e, const struct volume_object *x,
	       const struct volume_object *y)
{
	if (x != NULL && (y == NULL || str_empty(y->node_id)))
		note_forgotten(e, x);
	if (y == NULL) {
		struct turns *t = rules_turns(e->w, x->name);

		snprintf(t->gone_id, sizeof(t->gone_id), "%s", x->head.id);
		t->gone_epoch = x->epoch;
		world_trace(e->w, "volume %s %.5s is gone", x->name,
			    x->head.id);
		return;
	}
	world_trace(e->w, "volume %s %.5s.%d on %s (%.5s): state %d, turn %d",
		    y->name, y->head.id, (int)y->epoch,
		    str_or(y->hostname, "-"), str_or(y->node_id, "-"), y->state,
		    y->news.turn);
	trace_parts(e, y);
	lineages_note_known(e->w, y);
	if (x == NULL || x->news.turn != y->news.turn ||
	    x->news.at != y->news.at)
		check_news(e, y);
	if (x != NULL)
		check_epoch(e, x, y);
}

/* ---- moves --------------------------------------------------------------- */

/* A disk that was lost since has no copy, and one that was reverted has an
 * earlier one. */
static void
check_arrival(const struct entry *e, const struct volume_move *m,
	      const struct move_item *item)
{
	struct host *source = tables_host(e->w, e->st, m->from);
	struct host *target = tables_host(e->w, e->st, m->to);
	const struct copy *from = NULL, *to = NULL;

	if (source != NULL && target != NULL) {
		from = copies_find(source, COPY_LIVE, item->id, item->epoch);
		to = m->way == MOVE_BY_STANDBY
			     ? copies_find(target, COPY_STANDBY, item->id, 0)
			     : copies_find(target, COPY_INCOMING, item->id,
					   item->next_epoch);
	}
	if (from != NULL && to != NULL &&
	    !rules_turns(e->w, item->name)->is_reverted &&
	    (to->files.torn || !copies_contain(e->w, to->files, from->files)))
		world_fail(e->w,
			   "rule 6: the move of %s is committed, but %s lacks "
			   "files",
			   item->name, target->name);
}

/* Returns whether the task, and its service as it is now, use the volume. After
 * the task's end, a promotion may have given the service another one. */
static bool
uses(const struct entry *e, const struct task *t, const struct hold *h)
{
	const struct service *s =
		state_get(e->st, OBJECT_SERVICE, t->service_id);
	const struct volume_object *o =
		state_get(e->st, OBJECT_VOLUME, str_or(h->id, ""));

	return s != NULL && s->spec_version == t->spec_version && o != NULL &&
	       t->desired_state != TASK_REMOVE && o->epoch == h->epoch &&
	       (o->claims.count > 0 || !task_state_ended(t->status.state));
}

static void
check_together(const struct entry *e, const struct volume_move *m)
{
	struct task_span all = state_tasks_of_node(e->st, m->from);

	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		for (uint32_t k = 0; k < 2 && t->holds.count == 2; k++) {
			const struct hold *gone = &t->holds.v[k];
			const struct hold *left = &t->holds.v[1 - k];
			const struct move_item *item =
				move_item_of(m, gone->id);

			if (item != NULL && item->epoch == gone->epoch &&
			    move_item_of(m, left->id) == NULL &&
			    uses(e, t, left))
				world_fail(e->w, "rule 6: %s moves without %s",
					   gone->name, left->name);
		}
	}
}

static void
move_changed(const struct entry *e, const struct volume_move *x,
	     const struct volume_move *y)
{
	if (y == NULL)
		return;
	world_trace(e->w,
		    "move %.5s of %s and %d more from %.5s to %.5s: %s %s",
		    y->head.id, y->items.count > 0 ? y->items.v[0].name : "-",
		    (int)y->items.count - 1, str_or(y->from, "-"),
		    str_or(y->to, "-"), enum_name(&move_phase_names, y->phase),
		    str_or(y->why, ""));
	if (y->phase != MOVE_COMMITTED || x->phase == MOVE_COMMITTED)
		return;
	if (y->way == MOVE_TAKEOVER)
		standbys_check_takeover(e->w, e->st, y);
	for (uint32_t i = 0; i < y->items.count && y->way != MOVE_TAKEOVER; i++)
		check_arrival(e, y, &y->items.v[i]);
	if (y->way != MOVE_TAKEOVER || !y->asked)
		check_together(e, y);
}

/* ---- tasks and nodes ----------------------------------------------------- */

/* Returns whether another task of the slot has run since t was created. */
static bool
is_relieved(const struct entry *e, const struct task *t)
{
	struct task_span all =
		state_tasks_of_slot(e->st, t->service_id, t->slot);

	for (size_t i = 0; i < all.count; i++)
		if (all.v[i] != t && all.v[i]->running_at != 0 &&
		    (all.v[i]->head.made > t->head.made ||
		     task_is_wanted(all.v[i])))
			return true;
	return false;
}

/* A reboot does not wait for a successor that no node takes, or that has
 * failed. */
static bool
yields_to_reboot(const struct entry *e, const struct task *t)
{
	const struct rollout *r = rollout_of(e->st, ROLLOUT_REBOOT);
	struct task_span all =
		state_tasks_of_slot(e->st, t->service_id, t->slot);

	for (size_t i = 0; i < all.count; i++)
		if (task_is_wanted(all.v[i]) && !str_empty(all.v[i]->node_id) &&
		    !all.v[i]->is_restart)
			return false;
	return r != NULL && rollout_closes(r, t->node_id);
}

/* t has run until now. A node's last change may have crossed the decision. */
static void
check_drain(const struct entry *e, const struct task *t)
{
	const struct service *s =
		state_get(e->st, OBJECT_SERVICE, t->service_id);
	const struct node_object *n = state_get(e->st, OBJECT_NODE, t->node_id);

	if (s != NULL && s->spec_version == t->spec_version && n != NULL &&
	    n->spec.availability == NODE_DRAIN &&
	    n->status.state == NODE_READY && n->down_since == 0 &&
	    !is_relieved(e, t) && !yields_to_reboot(e, t))
		world_fail(e->w,
			   "drain: task %.5s of %s is stopped before another "
			   "one runs",
			   t->head.id, s->spec.name);
}

/* The leader has found the volumes of a task from before the upgrade. It cannot
 * know that a task has run if its host was lost before it reported. */
static void
note_adopted(const struct entry *e, const struct task *t)
{
	const struct data *d = e->w->data;

	for (uint32_t i = 0; i < t->holds.count; i++)
		for (uint32_t k = 0; k < d->trails.count; k++) {
			struct trail *l = d->trails.v[k];

			l->known |= !str_empty(t->holds.v[i].id) &&
				    t->status.state >= TASK_READY &&
				    t->status.state != TASK_ORPHANED &&
				    str_eq(l->name, t->holds.v[i].name) &&
				    str_eq(l->task_id, t->head.id);
		}
}

/* A host is given up if it is removed, leaves, is drained while it is down, or
 * is down for a day. */
static void
note_given_up(const struct entry *e, const struct task *t)
{
	const struct node_object *n =
		state_get(e->st, OBJECT_NODE, str_or(t->node_id, ""));

	if (t->job_iteration != NULL && !str_empty(t->node_id) &&
	    (n == NULL || t->status.state == TASK_ORPHANED ||
	     (n->status.state == NODE_DOWN &&
	      (n->spec.availability == NODE_DRAIN ||
	       !node_grace_is_silent(n)))))
		strings_add(&e->w->data->given_up, &e->w->data->arena,
			    data_keep(e->w, t->head.id));
}

static void
node_changed(const struct entry *e, const struct node_object *n)
{
	struct task_span all = state_tasks_of_node(e->st, n->head.id);

	for (size_t i = 0; i < all.count; i++)
		note_given_up(e, all.v[i]);
}

static void
task_changed(const struct entry *e, const struct task *x, const struct task *y)
{
	const struct data_service *d =
		y != NULL ? services_find(y->service_name) : NULL;
	struct data *data = e->w->data;

	if (d == NULL)
		return;
	if (y->status.state >= TASK_ASSIGNED &&
	    (x == NULL || x->status.state < TASK_ASSIGNED))
		*array_push(&data->assignments, &data->arena) =
			(struct assignment){ data_keep(e->w, y->head.id),
					     e->index };
	note_adopted(e, y);
	note_given_up(e, y);
	if (!str_empty(y->status.err) &&
	    (x == NULL || !str_eq(x->status.err, y->status.err)))
		world_trace(e->w, "task %.5s: %s", y->head.id, y->status.err);
	if (d->habit == HABIT_NO_DATA && x != NULL &&
	    x->status.state == TASK_RUNNING &&
	    x->desired_state == TASK_RUNNING &&
	    y->status.state == TASK_RUNNING &&
	    y->desired_state == TASK_SHUTDOWN)
		check_drain(e, y);
}

static bool
has_joined_again(const struct entry *e, const struct node_object *n)
{
	struct object_span all = state_all(e->st, OBJECT_NODE);

	for (size_t i = 0; i < all.count; i++)
		if (str_eq(node_name(all.v[i]), node_name(n)))
			return true;
	return false;
}

/* A user who removes a node gives up the data on it that no service needs. The
 * entry of a host that has joined again is removed automatically. */
static void
node_removed(const struct entry *e, const struct node_object *n)
{
	struct object_span all = state_all(e->st, OBJECT_VOLUME);

	world_trace(e->w, "node %.5s (%s) is removed", n->head.id,
		    node_name(n));
	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];
		const struct trail *l;
		const struct service *s;

		if (!str_eq(o->node_id, n->head.id))
			continue;
		l = rules_trail(e->w, o->name, 0);
		s = rules_needed_by(e->w, e->st, l);
		if (has_joined_again(e, n) &&
		    (s != NULL ||
		     copies_live(tables_named(e->w, node_name(n)), o->name)))
			continue;
		if (s != NULL && str_eq(l->volume_id, o->head.id))
			world_fail(e->w,
				   "rule 7: node %s is removed with %s, which "
				   "service %s needs",
				   node_name(n), o->name, s->spec.name);
		rules_turns(e->w, o->name)->by_user = e->index;
	}
}

void
tables_check(struct host *h, uint64_t index, const struct changes *all)
{
	const struct entry e = { h->w, node_state(h->node), index, all };

	if (index <= h->w->data->index)
		return;
	h->w->data->index = index;
	point_check_changes(h, index, all);
	for (size_t i = 0; i < all->count; i++) {
		const struct change *c = &all->v[i];

		backup_check_change(h, c);
		if (c->type == OBJECT_VOLUME)
			volume_changed(&e, c->before, c->after);
		else if (c->type == OBJECT_MOVE)
			move_changed(&e, c->before, c->after);
		else if (c->type == OBJECT_TASK)
			task_changed(&e, c->before, c->after);
		else if (c->type == OBJECT_NODE && c->after == NULL)
			node_removed(&e, c->before);
		if (c->type == OBJECT_NODE)
			node_changed(&e, c->after ? c->after : c->before);
	}
}
