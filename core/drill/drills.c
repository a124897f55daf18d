/* drills.c - see drills.h: when a drill is due, its requests and its problems.
 */
#include "core/drill/drills.h"

#include <errno.h>

#include "core/api/volume/volume.h"
#include "core/backup/backups.h"
#include "core/backup/demand.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/system/system.h"
#include "core/model/reason/reason.h"
#include "core/model/settings.h"
#include "core/model/stack/protect.h"

#define RETRY_NS (3600 * NS_PER_S)
#define LOOK_NS (60 * NS_PER_S)
#define RECENT_DAYS 31 /* a drill without a schedule counts so long */

const char *
drill_stack_name(const char *stack, struct arena *a)
{
	return arena_printf(a, "drill-%s", stack);
}

static const struct drill *
drill_of(const struct homes_view *v, const char *stack)
{
	char id[ID_LEN + 1];

	history_id(stack, 0, 0, id);
	return homes_get(v, OBJECT_DRILL, id);
}

struct drill *
drill_edit(struct homes_view *v, const char *stack)
{
	char id[ID_LEN + 1];
	struct drill *d;

	if (drill_of(v, stack) != NULL)
		return homes_edit(v, drill_of(v, stack));
	history_id(stack, 0, 0, id);
	d = homes_new(v, OBJECT_DRILL, id);
	d->stack = arena_strdup(object_arena(d), stack);
	d->phase = DRILL_ENDED;
	return d;
}

const char *
drill_failure(const struct drill *d)
{
	if (str_empty(d->err) || reason_is(d->reason, REASON_CANCELLED) ||
	    reason_is(d->reason, REASON_INTERRUPTED))
		return str_or(d->last_err, NULL);
	return d->err;
}

/* ---- the schedule -------------------------------------------------------- */

static bool
has_scheduled_backups(struct homes_view *v, const char *stack)
{
	const struct volumes all = homes_of_stack(v, stack);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct backup_series *s =
			series_of_volume(v->state, all.v[i]);

		if (s != NULL && s->scheduled_at != 0 && s->good_at != 0 &&
		    str_eq(claims_stack(v, all.v[i]), stack))
			return true;
	}
	return false;
}

static bool
is_implied(const struct state *s, const char *stack)
{
	const struct stack_settings own = data_settings(s, stack);

	return own.is_protected && own.drill_schedule == NULL &&
	       kvs_get(&state_cluster(s)->spec.labels, LABEL_DRILL) == NULL;
}

/* The cluster's setting is for the stacks that have backups. */
static const char *
schedule_of_stack(struct homes_view *v, const char *stack)
{
	const char *own = data_settings(v->state, stack).drill_schedule;
	const char *text =
		str_or(own, settings_text(&state_cluster(v->state)->spec.labels,
					  LABEL_DRILL));

	if (is_implied(v->state, stack))
		text = PROTECT_DRILLS;
	return str_eq(text, "off") ||
			       (own == NULL && !has_scheduled_backups(v, stack))
		       ? NULL
		       : text;
}

static int64_t
first_missed(const struct drill *d, const char *schedule)
{
	return due_next(schedule, d->good_at > d->scheduled_at
					  ? d->good_at
					  : d->scheduled_at);
}

/* A time in the future is from a wrong clock, and must not delay anything. */
static int64_t
due_at(const struct drill *d, const char *schedule, int64_t now_ns)
{
	const int64_t next = due_next(schedule, d->ended_at);

	if (d->ended_at > now_ns + RETRY_NS ||
	    d->scheduled_at > now_ns + RETRY_NS)
		return 0;
	if (str_empty(d->err))
		return first_missed(d, schedule);
	if (reason_is(d->reason, REASON_CANCELLED))
		return next;
	return next < d->ended_at + RETRY_NS ? next : d->ended_at + RETRY_NS;
}

/* The first implied drill is due immediately. A drill that cannot begin waits,
 * and is only a problem once it is overdue. */
static int64_t
implied_at(struct homes_view *v, const struct drill *d, int64_t due_ns)
{
	struct stack_state now;
	struct err ignored;

	if (d->started_at != 0 && due_ns > v->now.wall_ns)
		return due_ns;
	now = capture_stack(v->state, d->stack, &v->arena);
	return capture_is_settled(v->state, &now) &&
			       steps_check(v, d, &ignored) == 0
		       ? 0
		       : v->now.wall_ns + LOOK_NS;
}

/* Returns whether it has begun a drill. */
static bool
follow_schedule(struct plan *p, const char *stack, bool may_begin)
{
	struct homes_view *v = &p->homes;
	const char *schedule = schedule_of_stack(v, stack);
	const struct drill *d = drill_of(v, stack);
	struct err e;
	int64_t at;

	if ((schedule != NULL) != (d != NULL && d->scheduled_at != 0))
		drill_edit(v, stack)->scheduled_at =
			schedule != NULL ? v->now.wall_ns : 0;
	d = drill_of(v, stack);
	at = schedule != NULL && may_begin ? due_at(d, schedule, v->now.wall_ns)
					   : BACKUP_NEVER;
	at = demand_defer(v, stack, schedule, at);
	if (at != BACKUP_NEVER && is_implied(v->state, stack))
		at = implied_at(v, d, at);
	if (at == 0 && d->started_at == 0)
		at = demand_defer(v, stack, schedule, v->now.wall_ns);
	if (at > v->now.wall_ns) {
		if (at != BACKUP_NEVER)
			plan_wake_at(p, at);
		return false;
	}
	drill_edit(v, stack)->scheduled_at =
		(int64_t)min_u64(d->scheduled_at, v->now.wall_ns);
	if (steps_begin(v, drill_edit(v, stack), &e) < 0)
		steps_fail(drill_edit(v, stack), e.msg);
	return true;
}

/* One drill runs at a time, since each takes the free memory. */
static void
step(struct controllers *m, struct plan *p)
{
	const bool for_all = kvs_get(&state_cluster(m->state)->spec.labels,
				     LABEL_DRILL) != NULL;
	struct strings stacks =
		data_stacks(&p->homes, for_all ? NULL : LABEL_DRILL);
	struct strings tasks = { 0 };
	const struct strings leveled = data_stacks(&p->homes, LABEL_PROTECT);
	bool may_begin = true;

	for (uint32_t i = 0;
	     backups_target(m->state) != NULL && i < leveled.count; i++)
		strings_add(&stacks, &p->arena, leveled.v[i]);
	state_each (struct drill, d, m->state, OBJECT_DRILL) {
		*array_push(&tasks, &p->arena) = str_or(d->task_id, "");
		may_begin &= d->phase == DRILL_ENDED;
		steps_take(p, d);
		if (!focus_has(p->homes.focus, FOCUS_STACK, d->stack))
			continue;
		if (d->phase == DRILL_ENDED &&
		    !controllers_has_stack(m->state, d->stack))
			homes_delete(&p->homes, d);
		else if (!strings_has(&stacks, d->stack))
			strings_add(&stacks, &p->arena, d->stack);
	}
	if (may_begin && tasks.count > 0)
		steps_remove_returned(&p->homes);
	for (uint32_t i = 0; i < stacks.count; i++)
		may_begin &= !follow_schedule(p, stacks.v[i], may_begin);
	if (tasks.count > 0)
		system_sweep(p, drill_feature.name, &tasks);
}

/* ---- problems ------------------------------------------------------------ */

static bool
find_failed(const struct search *s, const void *object, struct problem *ret)
{
	const struct drill *d = object;
	const char *why = drill_failure(d);

	if (why == NULL)
		return false;
	ret->since = d->failing_since;
	ret->cause = arena_printf(s->a, "its restore test failed: %s", why);
	ret->remedy = arena_printf(
		s->a, "fix the cause, then run: swarm backup drill %s",
		d->stack);
	return true;
}

/* Returns NULL if nothing prevents the drill. */
static const char *
obstacle_of(const struct search *s, const struct drill *d)
{
	struct err e;

	return s->homes->m != NULL && steps_check(s->homes, d, &e) < 0
		       ? arena_strdup(s->a, e.msg)
		       : NULL;
}

static bool
find_overdue(const struct search *s, const void *object, struct problem *ret)
{
	const struct drill *d = object;
	const char *schedule = schedule_of_stack(s->homes, d->stack);
	const char *why;

	if (schedule == NULL || d->scheduled_at == 0 ||
	    find_failed(s, d, &(struct problem){ 0 }))
		return false;
	ret->since = due_late_at(
		schedule,
		d->started_at == 0 && is_implied(s->env->state, d->stack)
			? d->scheduled_at
			: first_missed(d, schedule));
	if (s->env->now.wall_ns < ret->since)
		return false;
	if (d->phase != DRILL_ENDED) {
		ret->cause = "its restore test did not finish in time";
		ret->remedy = "see what it is waiting for: swarm backup drills";
		return true;
	}
	why = obstacle_of(s, d);
	ret->cause = arena_printf(s->a, "its last restore test was skipped%s%s",
				  why != NULL ? ": " : "", str_or(why, ""));
	ret->remedy = arena_printf(
		s->a, "%sswarm backup drill %s",
		why != NULL ? "fix the cause, then run: " : "", d->stack);
	return true;
}

static bool
drill_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	const struct drill *d = object;

	(void)s;
	*ret_at = d->good_at;
	return true;
}

/* ---- the checklist ------------------------------------------------------- */

/* A scheduled drill that is left out is a problem. */
static bool
is_unproved(const struct audit *au, const char *stack)
{
	const struct drill *d = drill_of(au->homes, stack);

	if (str_eq(data_settings(au->env->state, stack).drill_schedule,
		   "off") ||
	    (d != NULL && checklist_has_problem(au, &d->head)))
		return false;
	return d == NULL || d->good_at == 0 ||
	       ((schedule_of_stack(au->homes, stack) == NULL ||
		 is_implied(au->env->state, stack)) &&
		au->env->now.wall_ns - d->good_at >
			RECENT_DAYS * (24 * 3600 * NS_PER_S));
}

static bool
is_missing_drills(const struct audit *au, struct unmet_item *ret)
{
	const struct volumes data = checklist_data(au);
	struct strings stacks = { 0 };
	const struct drill *d;

	for (uint32_t i = 0; i < data.count; i++) {
		const char *stack = claims_stack(au->homes, data.v[i]);

		if (stack != NULL && !backups_are_declined(data.v[i]) &&
		    is_unproved(au, stack))
			checklist_add(au, &stacks, stack);
	}
	ret->text = arena_printf(
		au->a, "%s not passed a restore test in the last %d days",
		checklist_subject(au, "stack", &stacks), RECENT_DAYS);
	ret->remedy =
		arena_printf(au->a,
			     "swarm backup drill %s; to run it regularly: "
			     "swarm update --backup-drill @weekly",
			     checklist_argument(&stacks, "STACK"));
	d = stacks.count == 1 ? drill_of(au->homes, stacks.v[0]) : NULL;
	if (d != NULL && d->phase != DRILL_ENDED)
		ret->remedy = "a restore test is running: swarm backup drills";
	else if (stacks.count == 1 && is_implied(au->env->state, stacks.v[0]))
		ret->remedy = arena_printf(
			au->a,
			"a restore test runs automatically after the first "
			"backup; to run one now: swarm backup drill %s",
			stacks.v[0]);
	return stacks.count > 0;
}

/* ---- requests ------------------------------------------------------------ */

static void
list_drills(struct control *c)
{
	static const char *const allowed[] = { "stack", NULL };
	const struct drill *d;
	struct control_list l;
	struct filters f;

	if (!control_filters(c, allowed, &f))
		return;
	control_list_begin(c, state_all(c->env->state, OBJECT_DRILL), &l);
	while ((d = control_list_each(&l)) != NULL)
		if (filters_match(&f, "stack", d->stack))
			control_list_put(&l, &drill_type, d);
	control_list_end(&l);
}

static int
begin(struct homes_view *v, const char *stack, struct err *e)
{
	if (!controllers_has_stack(v->state, stack))
		return err_set(e, -ENOENT, "nothing found in stack: %s", stack);
	state_each (struct drill, d, v->state, OBJECT_DRILL)
		if (d->phase != DRILL_ENDED)
			return err_set(
				e, -EBUSY,
				"a restore test of stack %s is already "
				"running: wait for it, or cancel it with "
				"\"swarm backup drill --cancel %s\"",
				d->stack, d->stack);
	return steps_begin(v, drill_edit(v, stack), e);
}

static void
start_drill(struct control *c)
{
	struct homes_view v;
	struct err e;
	int r;

	control_view(c->env, &v);
	r = begin(&v, c->r->target, &e);
	homes_view_end(&v, r == 0 ? &c->ret->tx : NULL);
	if (r < 0)
		point_refuse(c, r, &e);
	else
		control_propose(c, 200, "");
}

static void
cancel_drill(struct control *c)
{
	const struct drill *d;
	struct homes_view v;

	control_view(c->env, &v);
	d = drill_of(&v, c->r->target);
	if (d != NULL && d->phase < DRILL_REMOVING) {
		struct drill *to = homes_edit(&v, d);

		if (str_empty(to->err))
			to->reason = reason_name(REASON_CANCELLED);
		steps_fail(to, BACKUP_CANCELLED);
	}
	homes_view_end(&v, &c->ret->tx);
	if (c->ret->tx.count > 0)
		control_propose(c, 200, "");
	else
		control_error(c->ret, 409,
			      "no restore test of stack %.80s is running",
			      c->r->target);
}

static const struct control_handler handlers[] = {
	{ OP_DRILL_LIST, list_drills },
	{ OP_DRILL_START, start_drill },
	{ OP_DRILL_CANCEL, cancel_drill },
	{ 0 },
};

static const struct finder problems[] = {
	{ 412, "drill-failed", OBJECT_DRILL, find_failed },
	{ 413, "drill-overdue", OBJECT_DRILL, find_overdue },
	{ 0 },
};

static const struct promise promises[] = {
	{ "drill",
	  OBJECT_DRILL,
	  "the stack starts from its backup",
	  "a restore test",
	  drill_proved,
	  { "drill-failed", "drill-overdue" } },
	{ 0 },
};

static const struct checklist_item checklist[] = {
	{ 70, "drills", is_missing_drills },
	{ 0 },
};

const struct feature drill_feature = {
	.name = "drill",
	.wakes = ON_VOLUMES | ON_SYSTEM_TASKS | ON(DRILL) | ON(SERVICE) |
		 ON(ENTRY) | ON(BACKUP_JOB) | ON(SERIES) | ON(CLUSTER) |
		 ON(NODE) | ON(POINT) | ON(FILL),
	.step = step,
	.uses_focus = true,
	.part = &copy_part,
	.handlers = handlers,
	.problems = problems,
	.promises = promises,
	.checklist = checklist,
};
