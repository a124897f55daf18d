/* requests.c - requests that list, make and delete points, and clone a volume.
 */
#include <errno.h>
#include <string.h>

#include "core/api/stack/stack.h"
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/stay.h"
#include "core/model/text.h"
#include "core/manager/update/revision.h"
#include "core/point/points.h"
#include "core/protocol/volume.h"

void
point_refuse(struct control *c, int code, const struct err *e)
{
	control_error(c->ret,
		      code == -EINVAL	? 400
		      : code == -EACCES ? 403
		      : code == -ENOENT ? 404
					: 409,
		      "%s", e->msg);
}

static void
answer(struct control *c, struct homes_view *v, int code, const struct err *e,
       const char *id)
{
	const char *body =
		arena_printf(c->a, "{\"ID\":\"%s\"}\n", str_or(id, ""));

	homes_view_end(v, code == 0 ? &c->ret->tx : NULL);
	if (code < 0)
		point_refuse(c, code, e);
	else
		control_propose(c, 200, body);
}

bool
point_has_version(const struct point *p, const struct stack_state *state)
{
	const struct stack_state *own = &p->state;
	uint32_t same = 0;

	for (uint32_t i = 0; i < own->services.count; i++)
		for (uint32_t k = 0; k < state->services.count; k++)
			same += str_eq(own->services.v[i].spec.name,
				       state->services.v[k].spec.name) &&
				revision_same_version(&own->services.v[i],
						      &state->services.v[k]);
	return same == own->services.count && same == state->services.count;
}

/* Returns the newest point of a revision and its events, or NULL. A gap in the
 * history may have had other revisions, so the versions are compared. */
static const struct point *
point_of_revision(struct homes_view *v, struct entries history, uint64_t number)
{
	const uint32_t at = history_index(history, number);
	const struct stack_entry *e;
	struct points all;
	uint64_t first, end;

	if (at == history.count)
		return NULL;
	e = history.v[at];
	all = take_list(v->state, e->stack, &v->arena);
	first = history.v[events_revision_of(history, at)]->number;
	end = events_end_of(history, at);
	for (uint32_t i = all.count; i > 0; i--) {
		const struct point *p = all.v[i - 1];

		if (p->phase == POINT_READY &&
		    (p->entry == number ||
		     (p->entry >= first && p->entry < end && e->state != NULL &&
		      point_has_version(p, e->state))))
			return p;
	}
	return NULL;
}

int
point_find(struct homes_view *v, const char *stack, const char *name,
	   const struct point **ret, struct err *e)
{
	const struct points all = take_list(v->state, stack, &v->arena);
	const char *prefix = arena_printf(&v->arena, "%s.", name);
	const struct point *of_event = NULL;
	uint64_t number;

	for (uint32_t i = all.count; i > 0; i--) {
		const struct point *p = all.v[i - 1];
		const char *own = point_name(p, &v->arena);

		if (p->phase == POINT_READY &&
		    (str_eq(own, name) || str_starts(own, prefix))) {
			*ret = p;
			return 0;
		}
	}
	if (str_to_u64(name, &number))
		of_event = point_of_revision(
			v, history_entries(v->state, stack, &v->arena), number);
	if (of_event != NULL) {
		*ret = of_event;
		return 0;
	}
	return err_set(
		e, -ENOENT,
		"stack %s has no restore point %s%.30s: see \"swarm stack "
		"point ls %s\"",
		stack, strchr(name, '.') != NULL ? "" : "for revision ", name,
		stack);
}

const struct point *
point_for_rollback(struct homes_view *v, const char *stack)
{
	const struct entries history =
		history_entries(v->state, stack, &v->arena);
	const struct stack_entry *good = rollback_target(history);

	return good != NULL ? point_of_revision(v, history, good->number)
			    : recreated_point(v, stack);
}

/* ---- points -------------------------------------------------------------- */

static struct point
shown(struct homes_view *v, const struct point *p)
{
	struct point ret = *p;

	ret.snapshots.v =
		arena_extend(&v->arena, p->snapshots.v, p->snapshots.count,
			     sizeof(*p->snapshots.v));
	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		struct snapshot *s = &ret.snapshots.v[i];
		const struct volume_report *r = homes_report(v, s->node_id);
		const struct volume_work *w =
			r != NULL ? volume_report_work(r, p->head.id, s->id)
				  : NULL;
		const struct volume_fact *f = data_fact(v, s);

		/* The volume's last size is only good for showing progress. */
		s->size_bytes = f != NULL ? f->size_bytes.v : data_size(v, s);
		s->done_bytes = w != NULL ? w->done_bytes : 0;
		s->trouble =
			p->phase == POINT_READY ? data_trouble(v, s) : NULL;
	}
	return ret;
}

static bool
matches(const struct filters *f, const struct point *p, struct arena *a)
{
	return filters_match(f, "id", p->head.id) &&
	       filters_match(f, "stack", str_or(p->stack, "")) &&
	       filters_match(f, "name", point_name(p, a)) &&
	       filters_match(f, "origin",
			     enum_name(&point_origin_names, p->origin));
}

static void
list_points(struct control *c)
{
	static const char *const allowed[] = { "id", "name", "origin", "stack",
					       NULL };
	const struct point *p;
	struct control_list l;
	struct homes_view v;
	struct filters f;

	if (!control_filters(c, allowed, &f))
		return;
	control_view(c->env, &v);
	control_list_begin(c, state_all(c->env->state, OBJECT_POINT), &l);
	while ((p = control_list_each(&l)) != NULL) {
		struct point x;

		if (!matches(&f, p, c->a))
			continue;
		x = shown(&v, p);
		control_list_put(&l, &point_type, &x);
	}
	control_list_end(&l);
	homes_view_end(&v, NULL);
}

static void
create_point(struct control *c)
{
	const struct point like = { .stack = c->r->target,
				    .origin = POINT_BY_HAND,
				    .author = history_author(c),
				    .message = c->r->params.message };
	struct point *made = NULL;
	struct homes_view v;
	struct err e;
	int r;

	if (!stack_check_message(c))
		return;
	control_view(c->env, &v);
	r = controllers_has_stack(v.state, like.stack)
		    ? take_stack(&v, c->env->rand_state, &like, &made, &e)
		    : err_set(&e, -ENOENT, "nothing found in stack: %s",
			      like.stack);
	answer(c, &v, r, &e, made != NULL ? made->head.id : NULL);
}

static void
remove_point(struct control *c)
{
	const struct point *p =
		state_get(c->env->state, OBJECT_POINT, c->r->target);
	struct homes_view v;
	struct err e;
	int r = 0;

	if (p == NULL) {
		control_error(c->ret, 404, "there is no restore point %.40s",
			      c->r->target);
		return;
	}

	control_view(c->env, &v);
	state_each (struct fill, f, v.state, OBJECT_FILL)
		if (r == 0 && f->phase != FILL_ENDED &&
		    p->origin != POINT_FOR_COPY &&
		    (str_eq(f->point_id, p->head.id) ||
		     (str_eq(f->stack, p->stack) &&
		      str_eq(f->undo, point_name(p, c->a)))))
			r = err_set(
				&e, -EBUSY,
				"restore point %s is in use by a rollback or a "
				"copy: try again when that has finished",
				point_name(p, c->a));
	if (r == 0)
		take_delete(&v, p);
	answer(c, &v, r, &e, c->r->target);
}

/* ---- clones -------------------------------------------------------------- */

static bool
is_meant(const struct control *c, const struct snapshot *s, const char *name)
{
	const char *on = c->r->params.on;

	return str_eq(s->name, name) &&
	       (str_empty(on) || str_eq(on, s->hostname) ||
		str_eq(on, s->node_id));
}

static int
choose_one(const struct control *c, const struct snapshots *all,
	   const char *name, struct snapshot *ret, struct err *e)
{
	unsigned count = 0;

	for (uint32_t i = 0; i < all->count; i++)
		if (is_meant(c, &all->v[i], name) && count++ == 0)
			*ret = all->v[i];
	if (count > 1)
		return err_set(
			e, -EEXIST,
			"%s exists on several nodes: choose one with --on",
			stay_word(name, c->a));
	return count == 1 ? 0
			  : err_set(e, -ENOENT,
				    "there is no %s to copy: see \"%s\"",
				    stay_word(name, c->a),
				    c->r->params.point == NULL
					    ? "swarm volume ls --all"
					    : "swarm stack point ls");
}

static int
snapshot_now(struct control *c, struct homes_view *v, const char *name,
	     const struct point **ret, struct err *e)
{
	const struct volumes named = homes_named(v, name);
	struct snapshots all = { 0 };
	struct snapshot one;
	struct point *p;
	int r;

	for (uint32_t i = 0; i < named.count; i++)
		if (!str_empty(named.v[i]->node_id) &&
		    named.v[i]->state != VOLUME_NEW &&
		    (named.v[i]->kind == VOLUME_PLAIN ||
		     named.v[i]->kind == VOLUME_FOLDER))
			*array_push(&all, c->a) = data_of_volume(named.v[i]);
	r = choose_one(c, &all, name, &one, e);
	if (r < 0)
		return r;
	*ret = p = take_new(v, &(struct point){ .head.id = homes_new_id(
							v, c->env->rand_state),
						.origin = POINT_FOR_COPY,
						.author = history_author(c) });
	return take_begin(v, c->env->rand_state, p,
			  &(struct stack_data){ .snapshots = { &one, 1 } }, e);
}

/* The point is an ID, or a name among the points that have the volume. */
static int
snapshot_then(struct control *c, struct homes_view *v, const char *name,
	      const struct point **ret, struct err *e)
{
	const char *point = c->r->params.point;

	state_each (struct point, p, v->state, OBJECT_POINT)
		for (uint32_t i = 0; i < p->snapshots.count; i++)
			if (p->phase == POINT_READY &&
			    p->origin != POINT_FOR_COPY &&
			    str_eq(point_name(p, c->a), point) &&
			    (str_eq(p->snapshots.v[i].name, name) ||
			     p->origin == POINT_FOUND))
				*ret = p;
	return *ret != NULL
		       ? 0
		       : err_set(e, -ENOENT,
				 "no restore point %.30s has %s: see \"swarm "
				 "stack point ls\"",
				 point, stay_word(name, c->a));
}

static int
check_new_name(struct homes_view *v, const char *name, struct err *e)
{
	const struct volumes all = homes_named(v, name);
	bool is_taken = false;

	for (uint32_t i = 0; i < all.count; i++)
		is_taken |= !str_empty(all.v[i]->node_id);
	state_each (struct fill, f, v->state, OBJECT_FILL)
		for (uint32_t i = 0;
		     f->phase < FILL_CLEANING && i < f->items.count; i++)
			is_taken |= str_eq(f->items.v[i].name, name);
	return is_taken ? err_set(e, -EEXIST,
				  "volume %s already exists: give the copy a "
				  "new name",
				  name)
			: volume_check_name(name, e);
}

static int
plan_clone(struct control *c, struct homes_view *v, const char **ret_id,
	   struct err *e)
{
	const char *given = str_or(c->r->params.name, ""),
		   *to = str_or(c->r->params.to, "");
	const char *name = str_or(path_clean(given, c->a), given), *why;
	const bool is_old = c->r->params.point != NULL;
	const struct point *p = NULL;
	struct snapshot s = { 0 };
	struct fill *f;
	int r = check_new_name(v, to, e);

	if (r == 0)
		r = (is_old ? snapshot_then : snapshot_now)(c, v, name, &p, e);
	if (r != 0 || p == NULL)
		return r;
	if (p->origin == POINT_FOUND)
		s = p->snapshots.v[0];
	else
		r = choose_one(c, &p->snapshots, name, &s, e);
	why = r == 0 && is_old ? data_trouble(v, &s) : NULL;
	if (why != NULL)
		return err_set(e, -EBUSY, "cannot copy that snapshot: %s", why);
	if (r < 0)
		return r;
	s.uses.count = 0;
	f = fill_new(v, c->env->rand_state,
		     &(struct fill){ .purpose = FILL_CLONE,
				     .point_id = p->head.id,
				     .author = history_author(c) });
	(void)fill_add(v, f, &s, to, NULL);
	*ret_id = f->head.id;
	return data_check_copies(v, &(struct snapshots){ &s, 1 }, e);
}

static void
clone_volume(struct control *c)
{
	const char *id = NULL;
	struct homes_view v;
	struct err e;
	int r;

	control_view(c->env, &v);
	r = plan_clone(c, &v, &id, &e);
	answer(c, &v, r, &e, id);
}

/* ---- fills --------------------------------------------------------------- */

static void
add_progress(const struct homes_view *v, const struct fill_item *item,
	     struct fill *to)
{
	const struct volume_report *r = homes_report(v, item->from.node_id);
	const struct volume_work *w =
		r == NULL ? NULL
		: to->phase == FILL_WAITING
			? volume_report_work(r, to->point_id, item->from.id)
			: volume_report_work(r, to->head.id, item->volume_id);

	to->total_bytes += data_size(v, &item->from);
	if (w != NULL)
		to->done_bytes +=
			w->ready ? data_size(v, &item->from) : w->done_bytes;
}

static void
inspect_fill(struct control *c)
{
	const struct fill *f = control_find(c, OBJECT_FILL, c->r->target);
	struct homes_view v;
	struct fill x;

	if (f == NULL)
		return;
	x = *f;
	control_view(c->env, &v);
	for (uint32_t i = 0; i < f->items.count; i++)
		add_progress(&v, &f->items.v[i], &x);
	control_reply_object(c, &fill_type, &x);
	homes_view_end(&v, NULL);
}

/* The target may be the stack. */
static void
cancel_fill(struct control *c)
{
	const struct fill *f = fill_of(c->env->state, c->r->target);
	struct fill *to;

	if (f == NULL)
		f = state_get(c->env->state, OBJECT_FILL, c->r->target);
	if (f == NULL || f->phase >= FILL_ARRIVING ||
	    (f->phase == FILL_COMMITTING && fill_uses_up(f))) {
		control_error(c->ret, 409,
			      "no data is being copied for %.80s, or it is too "
			      "late to cancel: see \"swarm stack history\"",
			      c->r->target);
		return;
	}
	to = object_clone(f);
	fill_fail(to, "a user cancelled it");
	tx_put(&c->ret->tx, to, f->head.version.index);
	control_propose(c, 200, "");
}

const struct control_handler point_handlers[] = {
	{ OP_POINT_LIST, list_points },	   { OP_POINT_CREATE, create_point },
	{ OP_POINT_REMOVE, remove_point }, { OP_STACK_RESTORE, return_request },
	{ OP_VOLUME_CLONE, clone_volume }, { OP_FILL_INSPECT, inspect_fill },
	{ OP_FILL_CANCEL, cancel_fill },   { 0 },
};
