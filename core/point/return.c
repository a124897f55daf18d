/* return.c - the request that rolls a stack back to a restore point, with its
 * data, or to a backup. It checks all that it can, reports what will be lost,
 * and starts a fill. */
#include <errno.h>
#include <string.h>

#include "core/api/impact/impact.h"
#include "core/api/stack/stack.h"
#include "core/api/volume/volume.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/codec/strings.h"
#include "core/manager/homes/dependents.h"
#include "core/manager/homes/heritage.h"
#include "core/manager/homes/stay.h"
#include "core/manager/upgrade.h"
#include "core/model/status.h"
#include "core/model/team/user.h"
#include "core/point/closed_copy.h"
#include "core/point/stored.h"
#include "core/point/yield.h"
#include "core/protocol/volume/unnamed.h"

struct planning {
	struct control *c;
	struct homes_view v;
	const char *source; /* the point's stack; may not be the target */
	const struct point *p;
	const char *name, *kind;   /* of p: "1.2", "restore point" */
	struct stored *stored;	   /* NULL: p is no backup */
	const struct point *later; /* that the default passes over, or NULL */
	struct stack_data now;
	struct strings spared; /* volumes of other stacks, or not chosen */
	struct snapshots copied;
	struct fill *f;
	struct stack_answer answer; /* its texts are in c->a */
};

static void
warn(struct planning *w, const char *text)
{
	strings_add(&w->answer.warnings, w->c->a, arena_strdup(w->c->a, text));
}

/* ---- the point ----------------------------------------------------------- */

/* Returns the newest point of the entries between these two, or NULL. */
static const struct point *
point_between(struct planning *w, const struct stack_entry *first,
	      const struct stack_entry *last)
{
	const struct points all = take_list(w->v.state, last->stack, w->c->a);

	for (uint32_t i = all.count; i > 0; i--) {
		const struct point *p = all.v[i - 1];

		if (p->phase == POINT_READY && p->origin != POINT_FOR_COPY &&
		    p->entry > first->number && p->entry < last->number)
			return p;
	}
	return NULL;
}

/* Deployments may have failed between the good entry and the last change. If
 * the good version kept serving after them, its latest data is used. If the
 * last change has also failed, each attempt may have damaged the data. */
static int
choose_point(struct planning *w, struct err *e)
{
	const char *stack = w->source, *to = w->c->r->params.to;
	const struct entries all = history_entries(w->v.state, stack, w->c->a);
	const struct stack_entry *good = rollback_target(all), *last;
	const struct point *later;

	if (!str_empty(to))
		return point_find(&w->v, stack, to, &w->p, e);
	w->p = good == NULL ? recreated_point(&w->v, stack) : NULL;
	if (w->p != NULL)
		return 0;
	if (good == NULL)
		return err_set(
			e, -ENOENT,
			"stack %s has no deployment to roll back: use --to "
			"with a restore point from \"swarm stack point ls %s\"",
			stack, stack);
	last = all.v[rollback_last_change(all)];
	later = point_between(w, good, last);
	if (later != NULL && last->result != ENTRY_FAILED &&
	    good->state != NULL && point_has_version(later, good->state)) {
		w->p = later;
		return 0;
	}
	w->p = point_for_rollback(&w->v, stack);
	w->later = later != w->p ? later : NULL;
	return w->p != NULL
		       ? 0
		       : point_find(
				 &w->v, stack,
				 arena_printf(w->c->a, "%llu",
					      (unsigned long long)good->number),
				 &w->p, e);
}

/* The specifications have to pass now, and again at the commit. */
static int
try_specs(struct planning *w, const struct stack_state *to, struct err *e)
{
	struct control_reply reply = { 0 };
	struct request r = *w->c->r;
	struct control c = { w->c->env, &r, &reply, w->c->a };
	int code;

	r.params.dry_run = true;
	r.params.point = w->p->head.id; /* the plan depends on it */
	if (w->stored != NULL) {
		for (uint32_t i = 0; i < w->stored->added.count; i++)
			tx_put(&reply.tx, object_clone(w->stored->added.v[i]),
			       TX_ABSENT);
		r.params.point = w->name;
		r.params.restored = true;
	}
	r.params.data_from = NULL;
	rollback_to_state(&c, to);
	code = reply.status >= 400
		       ? err_set(e, reply.status == 403 ? -EACCES : -EEXIST,
				 "%s", reply.why)
		       : model_json_read(&stack_answer_type, reply.body.p,
					 reply.body.len, c.a, &w->answer, e);
	control_reply_fini(&reply);
	return code;
}

/* ---- the volumes --------------------------------------------------------- */

/* A volume may have been removed since, and made again. */
static const struct volume_object *
replaced_by(struct planning *w, const struct snapshot *s)
{
	const struct volume_object *there =
		homes_at(&w->v, s->name, s->node_id);

	for (uint32_t i = 0; there == NULL && i < w->now.snapshots.count; i++) {
		const struct snapshot *is = &w->now.snapshots.v[i];

		if (str_eq(is->name, s->name) && data_share_use(is, s))
			return homes_get(&w->v, OBJECT_VOLUME, is->volume_id);
	}
	return there != NULL ? there
			     : homes_get(&w->v, OBJECT_VOLUME, s->volume_id);
}

/* Returns the key that the service's anonymous volumes will have, or NULL if it
 * will be a new one. */
static const char *
key_after_return(struct planning *w, const char *service)
{
	const struct service *s =
		state_named(w->v.state, OBJECT_SERVICE, service);
	struct heritage h = { 0 };

	if (s != NULL)
		return unnamed_key_of(s);
	for (uint32_t i = 0; i < w->p->state.services.count; i++)
		if (str_eq(w->p->state.services.v[i].spec.name, service))
			h = heritage_find(w->v.state,
					  &w->p->state.services.v[i].spec,
					  CREATED_BY_ROLLBACK, w->c->a);
	return h.key;
}

static int
check_snapshot(struct planning *w, const struct snapshot *s, struct err *e)
{
	const char *why = w->stored == NULL ? data_trouble(&w->v, s) : NULL;

	for (uint32_t i = 0; why == NULL && i < s->uses.count; i++)
		if (!str_empty(s->uses.v[i].unnamed_of) &&
		    !str_eq(s->uses.v[i].unnamed_of,
			    key_after_return(w, s->uses.v[i].service)))
			why = arena_printf(
				w->c->a,
				"it is anonymous, and its service has since "
				"been removed: get its files with \"swarm %s\"",
				w->stored != NULL ? "backup restore -o"
						  : "volume clone --point");
	return why == NULL ? 0
			   : err_set(e, -EBUSY, "%s %s cannot restore %s: %s",
				     w->kind, w->name,
				     stay_word(s->name, w->c->a), why);
}

/* Only one of two volumes could be in the point that undoes the return. */
static int
check_namesakes(struct planning *w, const struct snapshot *s,
		const struct volume_object *o, struct err *e)
{
	for (uint32_t i = 0; o != NULL && i < w->now.snapshots.count; i++) {
		const struct snapshot *is = &w->now.snapshots.v[i];

		if (str_eq(is->name, s->name) && data_share_use(is, s) &&
		    !str_eq(is->volume_id, o->head.id))
			return err_set(
				e, -EBUSY,
				"the stack now uses %s on %s, and %s has "
				"another with that name: remove that one first",
				stay_word(s->name, w->c->a), is->hostname,
				s->hostname);
	}
	return 0;
}

static bool
is_named_after(const char *name, const char *stack)
{
	return stack != NULL && str_starts(name, stack) &&
	       name[strlen(stack)] == '_';
}

/* A stack that only mounts another stack's volume does not roll that volume
 * back. */
static bool
belongs_to_stranger(struct planning *w, const struct volume_object *o)
{
	const struct dependents all = dependents_outside(&w->v, o, w->p->stack);
	const size_t own =
		is_named_after(o->name, w->p->stack) ? strlen(w->p->stack) : 0;

	for (uint32_t i = 0; i < all.count; i++) {
		if (!is_named_after(o->name, all.v[i].stack) ||
		    strlen(all.v[i].stack) <= own)
			continue;
		warn(w, arena_printf(w->c->a,
				     "Volume %s will not be restored: it "
				     "belongs to stack %s, and %s uses it.",
				     o->name, all.v[i].stack, all.v[i].name));
		*array_push(&w->spared, w->c->a) = o->name;
		return true;
	}
	return false;
}

static void
warn_of_protection(struct planning *w, const struct volume_object *o)
{
	const struct dependents all = dependents_of(
		&w->v, place_of_live(o), DEPENDS_STANDBY | DEPENDS_BACKUP);

	for (uint32_t i = 0; i < all.count; i++)
		warn(w,
		     all.v[i].kind == DEPENDS_BACKUP
			     ? arena_printf(
				       w->c->a,
				       "The running backup of %s will be "
				       "cancelled, unless it finishes first.",
				       o->name)
			     : arena_printf(
				       w->c->a,
				       "The standby of %s on %s will be "
				       "resynced.",
				       o->name,
				       control_host(&w->v, all.v[i].name)));
}

/* Without the parameter, all volumes are. */
static bool
is_chosen(const struct planning *w, const char *name)
{
	const struct strings *chosen = &w->c->r->params.data_of;

	return chosen->count == 0 || strings_has(chosen, name);
}

static int
check_choice(const struct planning *w, struct err *e)
{
	const struct strings *chosen = &w->c->r->params.data_of;
	struct name_list names = { 0 };
	struct strings all = { 0 };

	for (uint32_t i = 0; i < w->p->snapshots.count; i++)
		strings_add(&all, w->c->a, w->p->snapshots.v[i].name);
	for (uint32_t i = 0; i < all.count; i++)
		name_list_add(&names, w->c->a, all.v[i]);
	for (uint32_t i = 0; i < chosen->count; i++) {
		const char *name = chosen->v[i];

		if (!strings_has(&all, name))
			return err_set(e, -ENOENT,
				       "%s %s has no volume %.255s; it has: %s",
				       w->kind, w->name, name,
				       str_or(name_list_text(&names, w->c->a),
					      "none"));
	}
	return 0;
}

/* The name in a backup may have gone to another application since, or may come
 * from another cluster. */
static int
check_owner(struct planning *w, const struct volume_object *o, struct err *e)
{
	const struct dependents all = dependents_outside(&w->v, o, w->source);

	for (uint32_t i = 0; i < w->now.snapshots.count; i++)
		if (str_eq(w->now.snapshots.v[i].volume_id, o->head.id))
			return 0;
	return all.count == 0
		       ? 0
		       : err_set(e, -EEXIST,
				 "the backup would replace %s, which %s uses: "
				 "restore under another name with --as",
				 stay_word(o->name, w->c->a), all.v[0].name);
}

static int
add_snapshot(struct planning *w, const struct snapshot *s, struct err *e)
{
	const struct volume_object *o = replaced_by(w, s);
	char when[TIME_TEXT_MAX], age[TIME_TEXT_MAX];
	struct fill_item *item;

	if (!is_chosen(w, s->name)) {
		warn(w, arena_printf(w->c->a,
				     "The %s keeps its current data, which may "
				     "disagree with the restored data.",
				     stay_word(s->name, w->c->a)));
		*array_push(&w->spared, w->c->a) = s->name;
		return 0;
	}
	if (o != NULL && belongs_to_stranger(w, o))
		return 0;
	if (o != NULL && w->stored != NULL && check_owner(w, o, e) < 0)
		return -EEXIST;
	*array_push(&w->copied, w->c->a) = *s;
	if (check_snapshot(w, s, e) < 0 || check_namesakes(w, s, o, e) < 0)
		return -EBUSY;
	item = fill_add(&w->v, w->f, s, s->name, o);
	if (source_is_path(s->name))
		item->aside = arena_strdup(object_arena(w->f),
					   fill_aside(&w->v, w->f, item));
	time_format(s->as_of / NS_PER_S * NS_PER_S, when);
	duration_format((w->v.now.wall_ns - s->as_of) / NS_PER_S * NS_PER_S,
			age);
	warn(w, arena_printf(
			w->c->a, "The %s on %s will be restored %s %s%s.",
			stay_word(s->name, w->c->a), s->hostname,
			/* A backup is dated after its snapshot was taken. */
			w->stored != NULL ? "from its backup of"
					  : "to its state at",
			when,
			w->stored != NULL && !source_is_path(s->name) &&
					(o == NULL || str_empty(o->node_id))
				? ""
				: arena_printf(
					  w->c->a,
					  ", discarding the last %s of writes",
					  age)));
	if (o != NULL)
		warn_of_protection(w, o);
	return 0;
}

static void
warn_of_the_rest(struct planning *w)
{
	struct strings rest = strings_copy(&w->p->uncovered, w->c->a);

	for (uint32_t i = 0; i < w->now.snapshots.count; i++) {
		bool is_filled =
			strings_has(&w->spared, w->now.snapshots.v[i].name);

		for (uint32_t k = 0; k < w->f->items.count; k++)
			is_filled |= str_eq(w->f->items.v[k].volume_id,
					    w->now.snapshots.v[i].volume_id);
		if (!is_filled)
			strings_add(&rest, w->c->a, w->now.snapshots.v[i].name);
	}
	for (uint32_t i = 0; i < rest.count; i++)
		warn(w, arena_printf(w->c->a,
				     "The %s has no copy of %s, so it will not "
				     "be restored.",
				     w->kind, rest.v[i]));
	if (w->later != NULL)
		warn(w,
		     arena_printf(
			     w->c->a,
			     "A later restore point would lose less data, but "
			     "was created after a failed deployment: --to %s",
			     point_name(w->later, w->c->a)));
	for (uint32_t i = 0; w->stored != NULL && i < w->stored->warnings.count;
	     i++)
		warn(w, w->stored->warnings.v[i]);
	if (w->stored == NULL || controllers_has_stack(w->v.state, w->p->stack))
		warn(w, "All tasks of the stack will restart. Its current "
			"state is "
			"saved as a new restore point, which is kept until its "
			"disk space is needed.");
}

static bool
runs_now(const struct state *state, const char *name)
{
	const struct service *s = state_named(state, OBJECT_SERVICE, name);
	const struct task_span all =
		s != NULL ? state_tasks_of_service(state, s->head.id)
			  : (struct task_span){ 0 };

	for (size_t i = 0; i < all.count; i++)
		if (state_task_runs(state, all.v[i]))
			return true;
	return false;
}

/* The stack is not stopped for a version that could not start. */
static int
check_places(struct planning *w, struct err *e)
{
	for (uint32_t i = 0; i < w->p->state.services.count; i++) {
		const struct service_spec *spec =
			&w->p->state.services.v[i].spec;
		bool has_place = !runs_now(w->v.state, spec->name);

		state_each (struct node_object, n, w->v.state, OBJECT_NODE)
			has_place |= n->status.state == NODE_READY &&
				     n->spec.availability == NODE_ACTIVE &&
				     stay_suits(&spec->task, n);
		if (!has_place)
			return err_set(e, -EBUSY,
				       "no ready and active node can run %s as "
				       "it was at %s %s: activate a "
				       "node that satisfies its constraints",
				       spec->name, w->kind, w->name);
	}
	return 0;
}

/* ---- a preview ----------------------------------------------------------- */

static bool
is_beside(const struct planning *w)
{
	return !str_empty(w->c->r->params.data_from);
}

static bool
has_volume(struct planning *w, const char *name)
{
	const struct volumes all = homes_named(&w->v, name);

	for (uint32_t i = 0; i < all.count; i++)
		if (!str_empty(all.v[i]->node_id))
			return true;
	return false;
}

static int
add_beside(struct planning *w, struct snapshot s, struct err *e)
{
	const char *why = w->stored == NULL ? data_trouble(&w->v, &s) : NULL;
	const char *name;

	if (!beside_needs(&s))
		return 0;
	if (why != NULL)
		return err_set(e, -EBUSY, "cannot copy %s: %s",
			       stay_word(s.name, w->c->a), why);
	name = beside_rename(&s, w->source, w->f->stack, w->c->a);
	/* A global service has this volume on each node. */
	for (uint32_t i = 0; i < w->f->items.count; i++)
		if (str_eq(w->f->items.v[i].name, name))
			return 0;
	if (has_volume(w, name))
		return err_set(e, -EEXIST,
			       "volume %s already exists: give the preview "
			       "another name, or remove the volume",
			       name);
	*array_push(&w->copied, w->c->a) = s;
	(void)fill_add(&w->v, w->f, &s, name, NULL);
	return 0;
}

static int
plan_beside(struct planning *w, struct err *e)
{
	const char *stack = w->f->stack;
	struct stack_state to;
	int r = 0;

	if (str_eq(stack, w->source) ||
	    controllers_has_stack(w->v.state, stack))
		return err_set(e, -EEXIST,
			       "the name %s is taken: give the preview a new "
			       "one",
			       stack);
	for (uint32_t i = 0; r == 0 && i < w->p->snapshots.count; i++)
		r = add_beside(w, w->p->snapshots.v[i], e);
	if (r < 0)
		return r;
	to = beside_state(w->v.state, w->p, w->f, w->c->a);
	r = try_specs(w, &to, e);
	for (uint32_t i = 0; i < w->p->uncovered.count; i++)
		warn(w, arena_printf(w->c->a, "The preview gets no copy of %s.",
				     w->p->uncovered.v[i]));
	warn(w,
	     arena_printf(w->c->a,
			  "Stack %s stays unchanged. The preview has no "
			  "ports, routes, schedules or outside access: reach "
			  "it with \"swarm forward\" or \"swarm exec\", and "
			  "delete it with \"swarm stack rm --volumes %s\".",
			  w->source, stack));
	return r;
}

/* ---- disk space ---------------------------------------------------------- */

/* The fill has an item for each copied snapshot, in the same order. */
static int
plan_room(struct planning *w, struct err *e)
{
	const struct snapshots sized = data_sized(
		&w->v, &w->copied,
		w->stored != NULL ? DATA_IS_RESTORED : DATA_IS_COPIED);
	const bool may_use_up = w->stored == NULL && !is_beside(w);
	struct points doomed = { 0 };
	const enum room room =
		yield_judge_all(&w->v, fill_need(w->f), &sized, &doomed);

	for (uint32_t i = 0; i < sized.count; i++)
		w->f->items.v[i].from.size_bytes = sized.v[i].size_bytes;
	if (room != ROOM_IS_FREE && may_use_up)
		warn(w,
		     arena_printf(
			     w->c->a,
			     room == ROOM_IS_MISSING
				     ? "The disk has no room for another copy, "
				       "so the rollback uses up restore point "
				       "%s."
				     : "Unless enough disk space becomes free, "
				       "the rollback uses up restore point %s.",
			     w->name));
	if (room == ROOM_IS_MISSING && may_use_up) {
		fill_use_up(w->f);
		return 0;
	}
	if (room == ROOM_IS_FREE || room == ROOM_IS_MISSING)
		return data_check_sized(&w->v, &sized, e);
	w->f->awaits_room = true;
	w->f->waits = DEMAND_WAITS;
	for (uint32_t i = 0; i < doomed.count; i++)
		if (str_eq(doomed.v[i]->stack, w->source))
			warn(w, arena_printf(w->c->a,
					     "Restore point %s will be deleted "
					     "first, to make room.",
					     point_name(doomed.v[i], w->c->a)));
	return 0;
}

/* ---- the request --------------------------------------------------------- */

static int
plan_in_place(struct planning *w, struct err *e)
{
	int r = check_choice(w, e) ?: try_specs(w, &w->p->state, e);

	if (r == 0)
		r = check_places(w, e);
	w->now = data_of_stack(&w->v, w->source);
	for (uint32_t i = 0; r == 0 && i < w->p->snapshots.count; i++)
		r = add_snapshot(w, &w->p->snapshots.v[i], e);
	return r;
}

static int
find_source(struct planning *w, struct err *e)
{
	const int role = w->c->r->role;
	int r;

	if ((w->stored != NULL || is_beside(w)) && role != 0 &&
	    role != USER_ADMIN)
		return err_set(e, -EACCES,
			       "only an admin can restore from a backup, or "
			       "under another name");
	if ((w->stored != NULL || is_beside(w)) &&
	    upgrade_check(w->v.state, RELEASE_0_8, e) < 0)
		return -EBUSY;
	r = w->stored != NULL ? stored_begin(w->stored, &w->p, e)
			      : choose_point(w, e);
	if (r < 0)
		return r;
	w->kind = w->stored != NULL ? "backup" : "restore point";
	w->name = w->stored != NULL ? w->stored->backup.name
				    : point_name(w->p, w->c->a);
	return 0;
}

static int
plan_return(struct planning *w, struct err *e)
{
	struct control *c = w->c;
	const char *why;
	int r = jobs_check(&w->v, jobs_on_stack(&w->v, c->r->target),
			   JOB_ROLLBACK, e);

	r = r ?: find_source(w, e);
	if (r < 0)
		return r;
	w->f = fill_new(
		&w->v, c->env->rand_state,
		&(struct fill){
			.purpose = FILL_RETURN,
			.stack = c->r->target,
			.point_id = w->p->head.id,
			.author = history_author(c),
			.listeners =
				capture_stack(w->v.state, c->r->target, c->a)
					.listeners,
			.message = str_or(
				c->r->params.message,
				arena_printf(c->a, "back to %s%s, with data",
					     w->stored != NULL ? "backup " : "",
					     w->name)) });
	r = is_beside(w) ? plan_beside(w, e) : plan_in_place(w, e);
	why = r == 0 ? fill_obstacle(&w->v, w->f) : NULL;
	if (why != NULL)
		return err_set(e, -EBUSY, "%s", why);
	if (r < 0)
		return r;
	if (w->stored != NULL)
		stored_start(w->stored, w->f);
	if (!is_beside(w))
		warn_of_the_rest(w);
	return plan_room(w, e);
}

void
return_request(struct control *c)
{
	const bool dry_run = c->r->params.dry_run;
	owned(buf_fini) struct buf text = { 0 };
	struct planning w = { c, .source = str_or(c->r->params.data_from,
						  c->r->target) };
	struct stored stored = { c, &w.v, .stack = w.source };
	struct err e;
	int r;

	if (!stack_check_message(c))
		return;
	control_view(c->env, &w.v);
	w.stored =
		str_eq(c->r->params.to, STACK_BACKUP_TO) && c->r->body_len > 0
			? &stored
			: NULL;
	r = plan_return(&w, &e);
	if (r == 0) {
		w.answer.point = w.name;
		w.answer.fill = dry_run ? NULL : w.f->head.id;
		w.answer.plan = dry_run ? w.answer.plan : NULL;
	}
	homes_view_end(&w.v, r == 0 ? &c->ret->tx : NULL);
	if (r < 0) {
		point_refuse(c, r, &e);
		return;
	}
	impact_of(c, &w.answer.impacts);
	model_json_write(&stack_answer_type, &w.answer, &text);
	if (dry_run) {
		tx_fini(&c->ret->tx);
		c->ret->tx = (struct tx){ 0 };
		control_reply_text(c, buf_cstr(&text));
	} else if (impact_allows(c, &w.answer.impacts)) {
		control_propose(c, 200, buf_cstr(&text));
	}
}
