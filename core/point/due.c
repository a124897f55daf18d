/* due.c - takes points on a schedule, and deletes old automatic points. */
#include "core/api/stack/stack.h"
#include "core/api/volume/volume.h"
#include "core/backup/backups.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/model/settings.h"
#include "core/point/points.h"

#define RETRY_NS (300 * NS_PER_S)
#define DEPLOYS_KEPT 2

bool
due_is_automatic(const struct point *p)
{
	return p->origin == POINT_BY_SCHEDULE ||
	       p->origin == POINT_BEFORE_DEPLOY;
}

const char *
due_schedule(const struct state *s, const char *stack)
{
	const char *text = data_settings(s, stack).point_schedule;

	return str_eq(text, "off") ? NULL : text;
}

/* ---- retention ----------------------------------------------------------- */

bool
due_is_in_use(const struct state *s, const struct point *p)
{
	state_each (struct fill, f, s, OBJECT_FILL)
		if (f->phase != FILL_ENDED &&
		    (str_eq(f->point_id, p->head.id) ||
		     (!str_empty(f->undo) && str_eq(f->stack, p->stack) &&
		      p->origin == POINT_BEFORE_RETURN)))
			return true;
	return p->stops_deploy;
}

/* Each kind has its own limit. So neither a restart nor repeating a deployment
 * that fails displaces a point of a version that has worked. */
enum kind { KIND_SCHEDULED, KIND_GOOD, KIND_BEFORE_EVENT, KIND_OTHER, KINDS };

/* The entry that followed p may have been deleted. It was an event if no
 * revision has come since. */
static bool
precedes_event(struct entries history, const struct point *p)
{
	const uint32_t next = history_index(history, p->entry + 1);

	if (next < history.count)
		return events_classify(history, next) != ENTRY_REVISES;
	return history.count > 0 &&
	       p->entry < history.v[history.count - 1]->number &&
	       p->entry >= history.v[rollback_last_change(history)]->number;
}

static enum kind
kind_of(struct homes_view *v, const struct point *p)
{
	if (p->origin == POINT_BY_SCHEDULE)
		return KIND_SCHEDULED;
	if (precedes_event(history_entries(v->state, p->stack, &v->arena), p))
		return KIND_BEFORE_EVENT;
	return p->has_worked ? KIND_GOOD : KIND_OTHER;
}

/* A scheduled point is always replaced by a later one. */
static bool
must_stay(struct homes_view *v, const struct point *p)
{
	return due_is_in_use(v->state, p) ||
	       (p->origin == POINT_BEFORE_DEPLOY &&
		p == point_for_rollback(v, p->stack));
}

static int64_t
limit_of(struct homes_view *v, const char *stack, enum kind kind)
{
	const struct kvs keep =
		kvs_with(&(struct kvs){ 0 }, &v->arena, LABEL_POINT_KEEP,
			 str_or(data_settings(v->state, stack).point_keep, ""));

	if (kind != KIND_SCHEDULED)
		return kind == KIND_GOOD ? DEPLOYS_KEPT : 1;
	return due_schedule(v->state, stack) != NULL
		       ? settings_number(&keep, LABEL_POINT_KEEP)
		       : POINTS_MAX;
}

/* A failure stays until the next attempt has ended, and a point without its
 * snapshots until there is a newer one. */
static void
retain(struct homes_view *v, const char *stack)
{
	const struct points all = take_list(v->state, stack, &v->arena);
	bool has_later[POINT_FOUND] = { false }, has_ready = false;
	int64_t left[KINDS];

	for (int kind = 0; kind < KINDS; kind++)
		left[kind] = limit_of(v, stack, (enum kind)kind);
	for (uint32_t i = all.count; i > 0; i--) {
		const struct point *p = all.v[i - 1];

		if (data_is_deleted(p) && p->phase == POINT_READY &&
		    has_ready && !p->is_loss && !must_stay(v, p))
			take_delete(v, p);
		has_ready |= p->phase == POINT_READY;
		if (!due_is_automatic(p) || p->phase == POINT_TAKING ||
		    p->phase == POINT_DELETING || data_is_deleted(p))
			continue;
		if ((p->phase == POINT_READY ? left[kind_of(v, p)]-- <= 0
					     : has_later[p->origin]) &&
		    !must_stay(v, p))
			take_delete(v, p);
		has_later[p->origin] = true;
	}
}

/* The new point may fail. So a later one of the same kind has to stay, and has
 * to be usable. */
const struct point *
due_displaced(struct homes_view *v, const struct point *p)
{
	const struct points all = take_list(v->state, p->stack, &v->arena);
	int64_t left = limit_of(v, p->stack, kind_of(v, p)) - 1;
	bool has_later = false;

	for (uint32_t i = all.count; due_is_automatic(p) && i > 0; i--) {
		const struct point *x = all.v[i - 1];

		if (!due_is_automatic(x) || x->phase != POINT_READY ||
		    kind_of(v, x) != kind_of(v, p))
			continue;
		if (left-- <= 0 && has_later && !must_stay(v, x) &&
		    data_point_is_usable(v, x))
			return x;
		has_later |= data_point_is_usable(v, x);
	}
	return NULL;
}

static bool
is_on(const struct point *p, const char *node_id)
{
	for (uint32_t i = 0; i < p->snapshots.count; i++)
		if (str_eq(p->snapshots.v[i].node_id, node_id))
			return true;
	return false;
}

/* The newest point of a stack stays, and so do the last one from before a
 * deployment and the one that a rollback would use. */
bool
due_is_superseded(struct homes_view *v, const struct point *p)
{
	const struct state *s = v->state;

	state_each (struct point, x, s, OBJECT_POINT)
		if (x->phase == POINT_READY && str_eq(x->stack, p->stack) &&
		    x->head.made > p->head.made &&
		    x->origin != POINT_FOR_COPY && !data_is_deleted(x) &&
		    (p->origin == POINT_BY_SCHEDULE ||
		     (x->origin == p->origin && x->has_worked)))
			return !due_is_in_use(s, p) &&
			       p != point_for_rollback(v, p->stack);
	return false;
}

/* One at a time, since each may free enough. */
static void
make_room(struct homes_view *v, const struct node_object *n)
{
	const struct point *oldest = NULL;

	state_each (struct point, p, v->state, OBJECT_POINT) {
		if (!is_on(p, n->head.id))
			continue;
		if (p->phase == POINT_DELETING)
			return;
		if (p->phase == POINT_READY && due_is_automatic(p) &&
		    (oldest == NULL || p->head.made < oldest->head.made) &&
		    !data_is_deleted(p) && due_is_superseded(v, p))
			oldest = p;
	}
	if (oldest != NULL)
		take_delete(v, oldest);
}

/* ---- the schedule -------------------------------------------------------- */

/* A time in the future is from a wrong clock, and must not delay anything. */
static int64_t
due_at(struct homes_view *v, const char *stack, const char *schedule)
{
	const struct points all = take_list(v->state, stack, &v->arena);

	for (uint32_t i = all.count; i > 0; i--) {
		const struct point *p = all.v[i - 1];
		const int64_t at = p->head.created_at,
			      next = due_next(schedule, at);

		if (p->origin != POINT_BY_SCHEDULE ||
		    at > v->now.wall_ns + RETRY_NS)
			continue;
		return p->phase == POINT_FAILED && at + RETRY_NS < next
			       ? at + RETRY_NS
			       : next;
	}
	return 0;
}

static bool
is_changing(struct homes_view *v, const char *stack)
{
	const struct entries all = history_entries(v->state, stack, &v->arena);

	return (all.count > 0 &&
		all.v[all.count - 1]->result == ENTRY_RUNNING) ||
	       jobs_conflict(jobs_on_stack(v, stack), JOB_POINT, NULL).job !=
		       NULL;
}

/* A point from before a volume is made would return to nothing. */
static bool
awaits_data(struct homes_view *v, const char *stack)
{
	homes_find_users(v);
	for (uint32_t i = 0; i < v->users.count; i++) {
		const struct user *u = v->users.v[i];

		for (uint32_t k = 0; k < u->sources.count; k++)
			if (u->sources.v[k].writes && !u->sources.v[k].folder &&
			    str_eq(stack_of(&u->s->head), stack)) {
				const struct stack_data data =
					data_of_stack(v, stack);

				return data.snapshots.count +
					       data.uncovered.count ==
				       0;
			}
	}
	return false;
}

static void
follow_schedule(struct controllers *m, struct plan *p, const char *stack)
{
	struct homes_view *v = &p->homes;
	const char *schedule = due_schedule(v->state, stack);
	const struct point like = { .stack = stack,
				    .origin = POINT_BY_SCHEDULE };
	const int64_t at = due_at(v, stack, schedule);
	struct point *made = NULL;
	struct err e;

	if (schedule == NULL || at == BACKUP_NEVER || is_changing(v, stack))
		return;
	if (at > v->now.wall_ns)
		plan_wake_at(p, at);
	else if (awaits_data(v, stack))
		return;
	else if (take_stack(v, m->rand_state, &like, &made, &e) < 0)
		take_fail(made != NULL ? made : take_new(v, &like), e.msg);
}

void
due_points_step(struct controllers *m, struct plan *p)
{
	struct homes_view *v = &p->homes;
	const struct strings scheduled = data_stacks(v, LABEL_POINT);
	struct strings seen = { 0 };

	state_each (struct point, o, m->state, OBJECT_POINT) {
		if (!(due_is_automatic(o) || data_is_deleted(o)) ||
		    !focus_has(v->focus, FOCUS_STACK, o->stack) ||
		    strings_has(&seen, o->stack))
			continue;
		*array_push(&seen, &v->arena) = o->stack;
		retain(v, o->stack);
	}
	state_each (struct node_object, n, m->state, OBJECT_NODE)
		if (disk_level_of_volumes(&n->status) != DISK_FINE &&
		    n->status.state != NODE_DOWN)
			make_room(v, n);
	for (uint32_t i = 0; i < scheduled.count; i++)
		follow_schedule(m, p, scheduled.v[i]);
}
