/*
 * deploy.c - the point before a deployment. A deployment that cannot begin its
 * point is refused. If the point fails later, no task of the new version has
 * started (take_hold()), and commit.c rolls the deployment back.
 */
#include <errno.h>

#include "core/api/impact/impact_impl.h"
#include "core/api/stack/stack.h"
#include "core/api/volume/volume.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/renewal.h"
#include "core/manager/update/revision.h"
#include "core/model/image/load.h"
#include "core/model/settings.h"
#include "core/model/stack/behavior.h"
#include "core/point/yield.h"
#include "core/state/tags.h"

#define POINT_IMPACT "restore-point"
#define POINT_ACCEPT "data:" POINT_IMPACT

/* ---- the request --------------------------------------------------------- */

static const struct service *
put_by(const struct tx *tx, size_t at)
{
	return tx->ops[at].type == OBJECT_SERVICE ? tx->ops[at].object : NULL;
}

/* In the order of their weight. */
enum task_change { TASKS_STAY, TASKS_MAY_CHANGE, TASKS_GET_NEW_VERSION };

/* A restart looks up a tag without a digest again, and may renew volumes. */
static bool
only_restarts(const struct service *from, const struct service *to)
{
	return service_digest(to) != NULL &&
	       str_eq(service_digest(from), service_digest(to)) &&
	       !renewal_is_undone_by(to, &from->spec);
}

static enum task_change
task_change_of(const struct control *c, const struct service *to)
{
	const struct service *from =
		state_get(c->env->state, OBJECT_SERVICE, to->head.id);
	struct revision was, is = revision_of(to);

	if (from == NULL)
		return recreated_is_unchanged(c, to) ? TASKS_STAY
						     : TASKS_GET_NEW_VERSION;
	was = revision_of(from);
	if (revision_same_tasks(&was, &is))
		return TASKS_STAY;
	if (!revision_same_version(&was, &is))
		return TASKS_GET_NEW_VERSION;
	return only_restarts(from, to) ? TASKS_STAY : TASKS_MAY_CHANGE;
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

bool
deploy_creates_point(const struct state *state, const char *stack)
{
	enum point_setting setting = SETTING_NONE;

	tags_each (struct service, s, state, SERVICES_OF_STACK, stack)
		if (setting_of(s, stack) > setting)
			setting = setting_of(s, stack);
	return setting == SETTING_IMPLIED || setting == SETTING_STATED;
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

/* The point that a request needs. */
struct need {
	const char *stack; /* NULL: it needs none */
	bool is_stated;	   /* by a label or a flag, which --accept does not
			      override */
	bool is_restart;   /* no other version is known to start */
};

/* A rollback has to be quick and to work on a full disk, so it gets no point.
 */
static struct need
need_of(const struct control *c)
{
	const struct request *r = c->r;
	const char *target = r->op == OP_STACK_DEPLOY ? r->target : NULL;
	const char *stack = r->params.snapshot == YES ? target : NULL;
	enum task_change most = TASKS_STAY;
	enum point_setting setting;

	if (!op_row(r->op)->takes_specs ||
	    str_eq(r->params.rollback, "previous"))
		return (struct need){ 0 };
	for (size_t i = 0; i < c->ret->tx.count; i++) {
		const struct service *s = put_by(&c->ret->tx, i);
		const char *own = s != NULL ? stack_of(&s->head) : NULL;
		enum task_change change;

		if (own == NULL || (target != NULL && !str_eq(own, target)))
			continue;
		change = task_change_of(c, s);
		if (change > most) {
			most = change;
			stack = own;
		}
	}
	setting = stack != NULL ? point_setting(c, stack) : SETTING_NONE;
	if (setting == SETTING_NONE || setting == SETTING_DECLINED)
		return (struct need){ 0 };
	return (struct need){ stack, setting == SETTING_STATED,
			      most == TASKS_MAY_CHANGE };
}

/* Returns a point that also serves this request, or NULL. Docker's client
 * deploys service by service, and gets one point for all. */
static const struct point *
shared_point(const struct control *c, const char *stack)
{
	const struct entries history =
		history_entries(c->env->state, stack, c->a);
	const struct points all = take_list(c->env->state, stack, c->a);
	const struct point *p = all.count > 0 ? all.v[all.count - 1] : NULL;

	if (p == NULL || !due_is_automatic(p))
		return NULL;
	if (p->phase == POINT_TAKING)
		return p;
	return c->r->op != OP_STACK_DEPLOY &&
			       p->origin == POINT_BEFORE_DEPLOY &&
			       p->phase == POINT_READY && history.count > 0 &&
			       history_is_joined(
				       c, history.v[history.count - 1]) &&
			       p->entry + 1 ==
				       history.v[history.count - 1]->number
		       ? p
		       : NULL;
}

/* ---- the impact ---------------------------------------------------------- */

static bool
awaits_job(struct homes_view *v, const char *stack,
	   const struct stack_data *data)
{
	for (uint32_t i = 0; i < data->snapshots.count; i++)
		if (jobs_conflict(
			    jobs_on_volume(v, data->snapshots.v[i].volume_id),
			    JOB_SNAPSHOT, NULL)
			    .is_refused)
			return true;
	return jobs_conflict(jobs_on_stack(v, stack), JOB_POINT, NULL)
		.is_refused;
}

/* After a failed version, the data from before it is worth more than the
 * current data. Returns that point if the disk cannot hold both, or NULL. */
static const struct point *
kept_instead(struct homes_view *v, const struct point *p,
	     const struct stack_data *data)
{
	const struct snapshots sized =
		data_sized(v, &data->snapshots, DATA_IS_COPIED);
	struct room_need need = take_need(p);
	struct points doomed = { 0 };

	need.is_failing = false;
	return !p->has_worked && yield_judge_all(v, need, &sized, &doomed) ==
					 ROOM_COSTS_POINTS
		       ? doomed.v[doomed.count - 1]
		       : NULL;
}

struct beginning {
	uint64_t *rand_state;
	struct point *made;
	const struct point *kept; /* see kept_instead() */
};

static int
begin_point(struct homes_view *v, const struct point *like,
	    const struct stack_data *data, struct beginning *ret, struct err *e)
{
	const int r = take_reserve(v, like, &ret->made, e)
			      ?: take_begin_yielding(v, ret->rand_state,
						     ret->made, data, e);

	ret->kept = r == -ENOSPC ? kept_instead(v, ret->made, data) : NULL;
	return r;
}

/* It begins the point in a view that is then dropped. */
void
deploy_assess(struct assessment *w)
{
	const struct need need = need_of(w->c);
	const struct point like = { .stack = need.stack,
				    .origin = POINT_BEFORE_DEPLOY };
	uint64_t rand_state = 1;
	struct stack_data data;
	struct homes_view v;
	struct beginning b = { .rand_state = &rand_state };
	struct err e;

	if (need.stack == NULL || need.is_stated || need.is_restart ||
	    shared_point(w->c, need.stack) != NULL)
		return;
	data = recreated_data(w->c, need.stack);
	control_view(w->c->env, &v);
	if (data.snapshots.count > 0 &&
	    begin_point(&v, &like, &data, &b, &e) < 0 && b.kept == NULL)
		impact_add(
			w,
			awaits_job(&w->v, need.stack, &data) ? IMPACT_WAITS
							     : IMPACT_REFUSED,
			POINT_IMPACT,
			"stack %s cannot get a restore point (%s), so the "
			"new version's changes to its data could not be "
			"undone; to always deploy without restore points, "
			"set the service label " LABEL_POINT_ON_DEPLOY "=false",
			need.stack, e.msg);
	homes_view_end(&v, NULL);
}

/* ---- the point ----------------------------------------------------------- */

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

static int
point_before(struct control *c, const struct point *like, bool is_stated,
	     struct stack_answer *said, struct err *e)
{
	const struct point *shared = shared_point(c, like->stack);
	struct beginning b = { .rand_state = c->env->rand_state };
	struct stack_data data;
	struct homes_view v;
	int r = 0;

	if (shared != NULL) {
		if (shared->phase == POINT_TAKING)
			join_point(c, shared, like->is_optional, said);
		return 0;
	}
	data = recreated_data(c, like->stack);
	control_view(c->env, &v);
	if (data.snapshots.count > 0)
		r = begin_point(&v, like, &data, &b, e);
	if (r == 0 && b.made != NULL && said != NULL)
		said->point = arena_strdup(c->a, b.made->head.id);
	if (is_stated)
		b.kept = NULL;
	if (b.kept != NULL && said != NULL)
		strings_add(
			&said->warnings, c->a,
			arena_printf(c->a,
				     "The disk has room for only one restore "
				     "point, so this deployment creates none: "
				     "%s stays, "
				     "with the data from before the failure.",
				     point_name(b.kept, c->a)));
	homes_view_end(&v, r == 0 ? &c->ret->tx : NULL);
	return b.kept != NULL ? 0 : r;
}

static bool
is_accepted(const struct request *r)
{
	return strings_has(&r->params.accept, "data") ||
	       strings_has(&r->params.accept, POINT_ACCEPT);
}

/* A user who accepts the risk still gets a point if it can be created. */
void
deploy_amend(struct control *c, struct stack_answer *said)
{
	const struct need need = need_of(c);
	struct point like = { .stack = need.stack,
			      .origin = POINT_BEFORE_DEPLOY };
	struct err e;

	if (need.stack == NULL)
		return;
	recreated_describe(c, &like);
	like.author = history_author(c);
	like.is_optional =
		!need.is_stated && (need.is_restart || is_accepted(c->r));
	if (point_before(c, &like, need.is_stated, said, &e) < 0 &&
	    !like.is_optional)
		control_error(c->ret, 409,
			      "nothing was deployed, because a restore point "
			      "could not be created first (use "
			      "--snapshot=false to deploy without one): %s",
			      e.msg);
}
