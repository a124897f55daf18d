/* due.c - the points that a stack's labels ask for: on a schedule, and before
 * each deployment. Only these are deleted without a user. */
#include <errno.h>

#include "core/api/stack/stack.h"
#include "core/api/volume/volume.h"
#include "core/backup/backups.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/update/revision.h"
#include "core/model/disk_space.h"
#include "core/model/naming.h"
#include "core/model/settings.h"
#include "core/model/stack/behavior.h"
#include "core/point/points.h"
#include "core/state/tags.h"

#define RETRY_NS (300 * NS_PER_S)
#define DEPLOYS_KEPT 2

static bool
is_automatic(const struct point *p)
{
	return p->origin == POINT_BY_SCHEDULE ||
	       p->origin == POINT_BEFORE_DEPLOY;
}

static const char *
schedule_of_stack(const struct state *s, const char *stack)
{
	const char *text = data_settings(s, stack).point_schedule;

	return str_eq(text, "off") ? NULL : text;
}

/* ---- retention ----------------------------------------------------------- */

static bool
is_in_use(const struct state *s, const struct point *p)
{
	state_each (struct fill, f, s, OBJECT_FILL)
		if (f->phase != FILL_ENDED && str_eq(f->point_id, p->head.id))
			return true;
	return p->stops_deploy;
}

/* Each kind has its own limit. So repeating a deployment that fails displaces
 * no point of a version that has worked. */
enum kind { KIND_SCHEDULED, KIND_GOOD, KIND_OTHER, KINDS };

static enum kind
kind_of(const struct point *p)
{
	return p->origin == POINT_BY_SCHEDULE ? KIND_SCHEDULED
	       : p->has_worked		      ? KIND_GOOD
					      : KIND_OTHER;
}

static int64_t
limit_of(struct homes_view *v, const char *stack, enum kind kind)
{
	const struct kvs keep =
		kvs_with(&(struct kvs){ 0 }, &v->arena, LABEL_POINT_KEEP,
			 str_or(data_settings(v->state, stack).point_keep, ""));

	if (kind != KIND_SCHEDULED)
		return kind == KIND_GOOD ? DEPLOYS_KEPT : 1;
	return schedule_of_stack(v->state, stack) != NULL
		       ? settings_number(&keep, LABEL_POINT_KEEP)
		       : POINTS_MAX;
}

/* A failure stays until the next attempt has ended. */
static void
retain(struct homes_view *v, const char *stack)
{
	const struct points all = take_list(v->state, stack, &v->arena);
	bool has_later[POINT_FOUND] = { false };
	int64_t left[KINDS];

	for (int kind = 0; kind < KINDS; kind++)
		left[kind] = limit_of(v, stack, (enum kind)kind);
	for (uint32_t i = all.count; i > 0; i--) {
		const struct point *p = all.v[i - 1];

		if (!is_automatic(p) || p->phase == POINT_TAKING ||
		    p->phase == POINT_DELETING)
			continue;
		if ((p->phase == POINT_READY ? left[kind_of(p)]-- <= 0
					     : has_later[p->origin]) &&
		    !is_in_use(v->state, p))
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
	int64_t left = limit_of(v, p->stack, kind_of(p)) - 1;
	bool has_later = false;

	for (uint32_t i = all.count; is_automatic(p) && i > 0; i--) {
		const struct point *x = all.v[i - 1];

		if (!is_automatic(x) || x->phase != POINT_READY ||
		    kind_of(x) != kind_of(p))
			continue;
		if (left-- <= 0 && has_later && !is_in_use(v->state, x) &&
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

/* The newest point of a stack stays, and so does the last one from before a
 * deployment. */
static bool
can_be_spared(const struct state *s, const struct point *p)
{
	state_each (struct point, x, s, OBJECT_POINT)
		if (x->phase == POINT_READY && str_eq(x->stack, p->stack) &&
		    x->head.made > p->head.made &&
		    x->origin != POINT_FOR_COPY &&
		    (p->origin == POINT_BY_SCHEDULE ||
		     (x->origin == p->origin && x->has_worked)))
			return !is_in_use(s, p);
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
		if (p->phase == POINT_READY && is_automatic(p) &&
		    (oldest == NULL || p->head.made < oldest->head.made) &&
		    can_be_spared(v->state, p))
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
	const char *schedule = schedule_of_stack(v->state, stack);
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
		if (!is_automatic(o) ||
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

bool
find_point_failed(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct point *p = object;

	if (p->phase != POINT_FAILED || !is_automatic(p) || p->is_optional ||
	    (p->origin == POINT_BY_SCHEDULE &&
	     schedule_of_stack(s->env->state, p->stack) == NULL))
		return false;
	ret->since = p->head.updated_at;
	ret->cause = arena_printf(
		s->a, "restore point %s failed%s: %s", point_name(p, s->a),
		p->origin == POINT_BEFORE_DEPLOY
			? ", so the deployment was rolled back"
			: "",
		p->err);
	ret->remedy = arena_printf(s->a,
				   "fix the cause; to dismiss this problem: "
				   "swarm stack point rm %s %s",
				   p->stack, point_name(p, s->a));
	return true;
}

/* ---- deployments --------------------------------------------------------- */

static const struct service *
put_by(const struct tx *tx, size_t at)
{
	return tx->ops[at].type == OBJECT_SERVICE ? tx->ops[at].object : NULL;
}

static bool
starts_new_version(const struct state *state, const struct service *to)
{
	const struct service *from =
		state_get(state, OBJECT_SERVICE, to->head.id);
	struct revision was, is = revision_of(to);

	if (from == NULL)
		return true;
	was = revision_of(from);
	return !revision_same_tasks(&was, &is);
}

/* In the order of their weight. */
enum point_setting {
	SETTING_NONE,
	SETTING_IMPLIED,
	SETTING_DECLINED,
	SETTING_STATED
};

static enum point_setting
setting_of(const struct service *s, const char *stack)
{
	if (s == NULL || !str_eq(stack_of(&s->head), stack))
		return SETTING_NONE;
	if (kvs_get(&s->spec.labels, LABEL_POINT_ON_DEPLOY) != NULL)
		return settings_number(&s->spec.labels, LABEL_POINT_ON_DEPLOY)
			       ? SETTING_STATED
			       : SETTING_DECLINED;
	return behavior_has(&s->spec.labels, BEHAVIOR_CREATES_RESTORE_POINTS)
		       ? SETTING_IMPLIED
		       : SETTING_NONE;
}

/* The labels count as they are after the request. A carry has its point. */
static enum point_setting
point_setting(const struct control *c, const char *stack)
{
	const struct tx *tx = &c->ret->tx;
	struct strings changed = { 0 };
	enum point_setting setting = SETTING_NONE;

	for (size_t i = 0; i < tx->count; i++) {
		const struct service *s = put_by(tx, i);
		const struct fill *f = tx->ops[i].object;

		if (tx->ops[i].type == OBJECT_FILL && f != NULL &&
		    f->purpose == FILL_CARRY)
			return SETTING_DECLINED;
		if (tx->ops[i].type != OBJECT_SERVICE)
			continue;
		*array_push(&changed, c->a) =
			s != NULL ? s->head.id : tx->ops[i].id;
		setting = (enum point_setting)max_u64(setting,
						      setting_of(s, stack));
	}
	if (c->r->params.snapshot != UNSET)
		return c->r->params.snapshot == YES ? SETTING_STATED
						    : SETTING_DECLINED;
	tags_each (struct service, s, c->env->state, SERVICES_OF_STACK, stack)
		if (setting_of(s, stack) > setting &&
		    !strings_has(&changed, s->head.id))
			setting = setting_of(s, stack);
	return setting;
}

/* Its failure has to stop the deployment, too. */
static void
join_point(struct control *c, const struct point *p, bool is_optional,
	   struct stack_answer *said)
{
	struct point *to;

	if (said != NULL)
		said->point = p->head.id;
	if (p->origin == POINT_BEFORE_DEPLOY &&
	    (is_optional || !p->is_optional))
		return;
	to = object_clone(p);
	to->origin = POINT_BEFORE_DEPLOY;
	to->is_optional = is_optional;
	tx_put(&c->ret->tx, to, p->head.version.index);
}

/* Docker's client deploys service by service, and gets one point for all. */
static bool
has_point(struct control *c, const struct point *like,
	  struct stack_answer *said)
{
	const char *stack = like->stack;
	const struct entries history =
		history_entries(c->env->state, stack, c->a);
	const struct points all = take_list(c->env->state, stack, c->a);
	const struct point *p = all.count > 0 ? all.v[all.count - 1] : NULL;

	if (p == NULL || !is_automatic(p))
		return false;
	if (p->phase == POINT_TAKING) {
		join_point(c, p, like->is_optional, said);
		return true;
	}
	return said == NULL && p->origin == POINT_BEFORE_DEPLOY &&
	       p->phase == POINT_READY && history.count > 0 &&
	       history_is_joined(c, history.v[history.count - 1]) &&
	       p->entry + 1 == history.v[history.count - 1]->number;
}

static int
point_before(struct control *c, const struct point *like,
	     struct stack_answer *said, struct err *e)
{
	struct point *made = NULL;
	struct homes_view v;
	int r = 0;

	control_view(c->env, &v);
	if (data_of_stack(&v, like->stack).snapshots.count > 0)
		r = take_stack(&v, c->env->rand_state, like, &made, e);
	if (r == 0 && made != NULL && said != NULL)
		said->point = arena_strdup(c->a, made->head.id);
	homes_view_end(&v, r == 0 ? &c->ret->tx : NULL);
	return r;
}

static void
follow_setting(struct control *c, const char *stack, struct stack_answer *said)
{
	const enum point_setting setting = point_setting(c, stack);
	const struct point like = { .stack = stack,
				    .origin = POINT_BEFORE_DEPLOY,
				    .author = history_author(c),
				    .is_optional = setting == SETTING_IMPLIED };
	struct err e;

	if (setting == SETTING_NONE || setting == SETTING_DECLINED ||
	    has_point(c, &like, said) || point_before(c, &like, said, &e) == 0)
		return;
	if (!like.is_optional)
		control_error(c->ret, 409,
			      "nothing was deployed, because a restore point "
			      "could not be created first (use "
			      "--snapshot=false to deploy without one): %s",
			      e.msg);
	else if (said != NULL)
		strings_add(&said->warnings, c->a,
			    arena_printf(c->a, POINT_OMITTED "%s", e.msg));
}

/* A rollback has to be quick, and gets no point. */
void
due_points_before(struct control *c, struct stack_answer *said)
{
	const enum op op = c->r->op;
	const char *stack =
		op == OP_STACK_DEPLOY && c->r->params.snapshot == YES
			? c->r->target
			: NULL;

	if (!op_row(op)->takes_specs ||
	    str_eq(c->r->params.rollback, "previous"))
		return;
	for (size_t i = 0; i < c->ret->tx.count && stack == NULL; i++) {
		const struct service *s = put_by(&c->ret->tx, i);

		if (s != NULL && starts_new_version(c->env->state, s) &&
		    (said == NULL || str_eq(stack_of(&s->head), c->r->target)))
			stack = stack_of(&s->head);
	}
	if (stack != NULL)
		follow_setting(c, stack, said);
}
