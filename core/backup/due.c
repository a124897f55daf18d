/*
 * due.c - starts the jobs that are due. A due time that was missed is made up
 * for, however late. A failure is tried again after a minute, then ever more
 * rarely, down to once an hour.
 */
#include <string.h>

#include "core/backup/backups_impl.h"
#include "core/backup/demand.h"
#include "core/base/str.h"
#include "core/calendar/cron.h"
#include "core/codec/strings.h"
#include "core/images/images.h"
#include "core/manager/homes/cargo.h"
#include "core/model/compose_names.h"
#include "core/model/reason/reason.h"
#include "core/model/stack/protect.h"
#include "core/model/stack_entry.h"
#include "core/state/tags.h"

#define GRACE_MAX_NS (6 * HOUR_NS)
#define MONTH_NS (HOUR_NS * 24 * 30)
#define YIELD_NS (20 * NS_PER_S)
/* Before its first backup, a new database has this time to create its files. */
#define FIRST_BACKUP_DELAY_NS MINUTE_NS
/* After so many recent backups of images, a new image waits as long. */
#define RUSH_JOBS 8
/* The wait after a rollback, so that one backup covers a whole stack's. */
#define ROLLBACK_NS MINUTE_NS
#define DOUBLINGS_MAX 6
#define RESTORES_MAX 4 /* lost volumes and images restored concurrently */

int64_t
due_next(const char *schedule, int64_t after_ns)
{
	struct err ignored;
	struct cron c;
	int64_t at_s;

	if (schedule == NULL || after_ns == BACKUP_NEVER ||
	    cron_parse(schedule, &c, &ignored) < 0)
		return BACKUP_NEVER;
	at_s = cron_next(&c, NULL, after_ns / NS_PER_S);
	return at_s >= (BACKUP_NEVER - GRACE_MAX_NS) / NS_PER_S
		       ? BACKUP_NEVER
		       : at_s * NS_PER_S;
}

/* A time in the future is from a wrong clock, and must not delay anything. */
static int64_t
past(const struct homes_view *v, int64_t ns)
{
	return ns > v->now.wall_ns + HOUR_NS ? 0 : ns;
}

/* In a run of deployments, most images are replaced before long. */
static bool
images_are_rushing(const struct state *state)
{
	unsigned count = 0;

	state_each (struct backup_job, j, state, OBJECT_BACKUP_JOB)
		count +=
			j->of.kind == BACKUP_OF_IMAGE && j->verb == BACKUP_SAVE;
	return count >= RUSH_JOBS;
}

/* A user's schedule also decides when the first backup is made. */
static bool
starts_immediately(const struct state *state, const struct volume_object *o)
{
	const struct cluster *c = state_cluster(state);

	return protect_is_on(&o->labels)
		       ? backup_policy_of(c, o).mode != BACKUP_STOP
		       : !backup_has_label(c, o);
}

static int64_t
first_missed(const struct homes_view *v, const struct backup_series *s,
	     const char *schedule)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);

	if (s->scheduled_at == 0)
		return BACKUP_NEVER;
	if (s->good_at == 0 && o != NULL && starts_immediately(v->state, o))
		return (int64_t)max_u64(past(v, s->scheduled_at),
					past(v, o->head.created_at) +
						FIRST_BACKUP_DELAY_NS);
	/* A task may be about to pull the image. */
	if (s->good_at == 0 && s->of.kind == BACKUP_OF_IMAGE &&
	    (images_are_rushing(v->state) ||
	     series_image_node(v, s->of.name) == NULL))
		return past(v, s->scheduled_at) + FIRST_BACKUP_DELAY_NS;
	if (s->good_at == 0 && s->of.kind != BACKUP_OF_VOLUME)
		return past(v, s->scheduled_at);
	return due_next(schedule, past(v, s->good_at != 0 ? s->good_at
							  : s->scheduled_at));
}

/* It has time until the next one is due, within limits. */
int64_t
due_late_at(const char *schedule, int64_t due_ns)
{
	int64_t grace = due_next(schedule, due_ns) - due_ns;

	if (due_ns == BACKUP_NEVER)
		return due_ns;
	return due_ns +
	       (int64_t)min_u64(max_u64(grace, MINUTE_NS), GRACE_MAX_NS);
}

int64_t
due_too_old_at(struct homes_view *v, const struct backup_series *s)
{
	const char *schedule = series_policy(v, &s->of).schedule;
	const int64_t due_ns = first_missed(v, s, schedule);

	return due_ns > v->now.wall_ns ? BACKUP_NEVER
				       : due_late_at(schedule, due_ns);
}

uint64_t
due_count_in_month(struct homes_view *v, const struct backup_series *s)
{
	const char *schedule = series_policy(v, &s->of).schedule;
	int64_t at = due_next(schedule, v->now.wall_ns);
	uint64_t count = 0;

	for (; count < BACKUP_PARTS_MAX && at - v->now.wall_ns <= MONTH_NS;
	     count++)
		at = due_next(schedule, at);
	return max_u64(count, 1);
}

/* The last backup of the state may contain a version that has since been rolled
 * back, and a restored cluster would run it. The same goes for revoked access.
 */
static int64_t
due_after_rollback(const struct homes_view *v,
		   const struct backup_series *state)
{
	int64_t at = BACKUP_NEVER;

	if (state->scheduled_at == 0)
		return at;
	if (state->outdated_at != 0 && state->outdated_at >= state->good_at)
		at = state->outdated_at + ROLLBACK_NS;
	tags_each (struct service, s, v->state, SERVICES_ROLLED_BACK, "")
		if (past(v, s->head.updated_at) >= state->good_at)
			at = (int64_t)min_u64(at,
					      s->head.updated_at + ROLLBACK_NS);
	tags_each (struct stack_entry, e, v->state, ENTRIES_OF_ROLLBACKS, "") {
		const int64_t last = e->ended_at ?: e->head.created_at;

		if (past(v, last) >= state->good_at)
			at = (int64_t)min_u64(at, last + ROLLBACK_NS);
	}
	return at;
}

/* Only the schedule may stop a service, and repeat a cancelled backup. */
static int64_t
due_at(struct homes_view *v, const struct backup_series *s)
{
	struct backup_policy p = series_policy(v, &s->of);
	int64_t tried = past(v, s->tried_at), retry, next;

	/* Before any backup, since services wait for it. Other restores need
	 * restic. */
	if (s->failures == 0 && s->is_lost)
		return series_is_restic(v->state, &s->of) ? -2 : -1;
	if (s->failures == 0 && s->scheduled_at != 0 && p.mode != BACKUP_STOP &&
	    series_is_unconfirmed(v->state, s) &&
	    !series_is_of_other_data(v, s))
		return 0;
	if (s->failures == 0 && s->of.kind == BACKUP_OF_STATE)
		return (int64_t)min_u64(first_missed(v, s, p.schedule),
					due_after_rollback(v, s));
	if (s->failures == 0)
		return demand_defer(v, s->good_at != 0 ? s->usage.stack : NULL,
				    p.schedule, first_missed(v, s, p.schedule));
	retry = tried + (MINUTE_NS << min_u64(s->failures - 1, DOUBLINGS_MAX));
	/* A clock that was ahead must not cause an attempt each second. */
	if (tried < backups_target(v->state)->set_at &&
	    backups_target(v->state)->set_at <= v->now.wall_ns)
		retry = tried + NS_PER_S;
	if (s->is_lost)
		return retry;
	if (s->scheduled_at == 0)
		return BACKUP_NEVER;
	next = due_next(p.schedule, tried);
	if (next < retry || p.mode == BACKUP_STOP ||
	    reason_is(s->reason, REASON_CANCELLED))
		retry = next;
	return demand_defer(v, s->usage.stack, p.schedule, retry);
}

/* ---- new jobs ------------------------------------------------------------ */

struct backup_job *
due_add_job(struct homes_view *v, uint64_t *rand_state,
	    const struct backup_job *like)
{
	struct backup_job from = *like, *j;

	from.head.id = homes_new_id(v, rand_state);
	from.phase = BACKUP_QUEUED;
	from.phase_at = v->now.wall_ns;
	j = homes_new(v, OBJECT_BACKUP_JOB, from.head.id);
	model_copy(&backup_job_type, &from, object_arena(j), j);
	return j;
}

/* j may be NULL. */
static bool
is_queued(const struct backup_job *j, const struct backup_subject *of,
	  const char *run)
{
	return j != NULL && j->verb == BACKUP_SAVE &&
	       j->phase == BACKUP_QUEUED && str_eq(j->run, run) &&
	       series_is_same(&j->of, of);
}

static void
add_stack(struct homes_view *v, const char *stack, struct strings *ids)
{
	const struct volumes all = homes_of_stack(v, stack);

	for (uint32_t i = 0; i < all.count; i++)
		for (uint32_t k = 0; k < all.v[i]->claims.count; k++) {
			const struct service *s = claim_current(
				v, all.v[i], &all.v[i]->claims.v[k]);

			if (s != NULL && str_eq(service_stack(s), stack))
				strings_add(ids, &v->arena, all.v[i]->head.id);
		}
}

/* Each stack of a run is a group, so that its trouble does not fail or delay
 * another stack. Stacks that share a volume are one group. Returns the lowest
 * ID of the group's volumes. */
static const char *
group_of(struct homes_view *v, const char *volume_id)
{
	struct strings ids = { 0 }, stacks = { 0 };
	const char *lowest = volume_id;

	strings_add(&ids, &v->arena, volume_id);
	for (uint32_t i = 0; i < ids.count; i++) {
		const struct volume_object *o =
			homes_get(v, OBJECT_VOLUME, ids.v[i]);
		struct cargo c;

		if (o == NULL || homes_node(v, o->node_id) == NULL)
			continue;
		if (strcmp(o->head.id, lowest) < 0)
			lowest = o->head.id;
		cargo_find(v, o, &c);
		for (uint32_t k = 0; k < c.volumes.count; k++)
			strings_add(&ids, &v->arena, c.volumes.v[k]->head.id);
		for (uint32_t k = 0; k < c.passengers.count; k++) {
			const char *stack = service_stack(c.passengers.v[k].s);

			if (str_empty(stack) || strings_has(&stacks, stack))
				continue;
			strings_add(&stacks, &v->arena, stack);
			add_stack(v, stack, &ids);
		}
	}
	return lowest;
}

static struct backup_job *
add_save(struct homes_view *v, uint64_t *rand_state,
	 const struct backup_subject *of, const char *run)
{
	state_each (struct backup_job, j, v->state, OBJECT_BACKUP_JOB)
		if (is_queued(j, of, run))
			return NULL;
	for (uint32_t i = 0; i < v->edits->all.count; i++)
		if (is_queued(edits_new_at(v->edits, OBJECT_BACKUP_JOB, i), of,
			      run))
			return NULL;
	inquiry_begin(v, rand_state, series_get(v, of));
	return due_add_job(v, rand_state,
			   &(struct backup_job){
				   .verb = BACKUP_SAVE,
				   .of = *of,
				   .run = run,
				   .group = of->kind == BACKUP_OF_VOLUME
						    ? group_of(v, of->volume_id)
						    : NULL,
				   .policy = series_policy(v, of) });
}

static bool
is_in_cargo(const struct cargo *c, const struct volume_object *o)
{
	for (uint32_t i = 0; i < c->volumes.count; i++)
		if (str_eq(c->volumes.v[i]->head.id, o->head.id))
			return true;
	return false;
}

/* Volumes without a schedule belong together once one run has saved both. */
static bool
were_saved_together(const struct homes_view *v, const struct volume_object *x,
		    const struct volume_object *y)
{
	const struct backup_series *of_x = series_of_volume(v->state, x);
	const struct backup_series *of_y = series_of_volume(v->state, y);

	return of_x != NULL && of_y != NULL && !str_eq(x->name, y->name) &&
	       !backups_are_declined(y) && !str_empty(of_x->good_run) &&
	       str_eq(of_x->good_run, of_y->good_run);
}

/* A backup of one service must not stop another, so those of a stack are only
 * partners in the mode pause. */
struct volumes
due_partners(struct homes_view *v, const struct volume_object *o)
{
	const struct backup_policy own = series_volume_policy(v, o);
	const char *stack = claims_stack(v, o);
	struct volumes all, ret = { 0 };
	struct cargo c;

	if (v->m == NULL || homes_node(v, o->node_id) == NULL)
		return ret;
	cargo_find(v, o, &c);
	all = stack != NULL && own.mode == BACKUP_PAUSE ? homes_all(v)
							: c.volumes;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *x = all.v[i];
		const bool is_near = is_in_cargo(&c, x);
		struct backup_policy p;

		if (str_eq(x->head.id, o->head.id) ||
		    (!is_near && !str_eq(claims_stack(v, x), stack)))
			continue;
		p = series_volume_policy(v, x);
		if ((own.schedule != NULL
			     ? str_eq(p.schedule, own.schedule)
			     : p.schedule == NULL &&
				       were_saved_together(v, o, x)) &&
		    (is_near || p.mode == BACKUP_PAUSE))
			*array_push(&ret, &v->arena) = x;
	}
	return ret;
}

/* The loss of one host does not end the backups of the others. */
struct backup_job *
due_add_run(struct homes_view *v, uint64_t *rand_state,
	    const struct backup_subject *of, const char *run)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, of->volume_id);
	struct backup_job *first = add_save(v, rand_state, of, run);
	const struct volumes all =
		o != NULL ? due_partners(v, o) : (struct volumes){ 0 };

	for (uint32_t i = 0; i < all.count; i++)
		if (str_eq(all.v[i]->node_id, o->node_id) ||
		    (jobs_node_is_up(v, all.v[i]->node_id) &&
		     all.v[i]->state == VOLUME_THERE))
			add_save(v, rand_state, &series_need(v, all.v[i])->of,
				 run);
	return first;
}

/* ---- a step -------------------------------------------------------------- */

static const char *
home_of(const struct homes_view *v, const struct backup_subject *of)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, of->volume_id);

	return o != NULL ? o->node_id : NULL;
}

/* A job that waits for a hook, or for a job that does, lets others pass. */
static bool
occupies_node(struct plan *p, const struct homes_view *v,
	      const struct backup_job *j)
{
	if (str_empty(j->waits) ||
	    (j->phase == BACKUP_CAPTURE && capture_is_due(v->state, j)))
		return true;
	if (past(v, j->phase_at) + YIELD_NS <= v->now.wall_ns)
		return false;
	plan_wake_at(p, j->phase_at + YIELD_NS);
	return true;
}

/* A node backs up one group of volumes at a time. */
static bool
has_to_wait(struct plan *p, const struct homes_view *v,
	    const struct backup_series *s)
{
	const char *home = s->is_lost ? NULL : home_of(v, &s->of);
	unsigned restores = 0;

	state_each (struct backup_job, j, v->state, OBJECT_BACKUP_JOB) {
		if (j->phase == BACKUP_ENDED || j->verb == BACKUP_LIST ||
		    (series_job_awaits_image(v, j) &&
		     !series_is_same(&j->of, &s->of)))
			continue;
		if (str_eq(j->of.repository, s->of.repository) ||
		    (home != NULL && j->verb == BACKUP_SAVE &&
		     str_eq(home_of(v, &j->of), home) &&
		     occupies_node(p, v, j)))
			return true;
		restores += j->recovers && str_empty(j->waits);
	}
	return s->is_lost && restores >= RESTORES_MAX;
}

/* A volume or image that is unreachable, or a volume that is not created yet,
 * is not backed up. Nothing is backed up before the cluster state, because the
 * target may belong to another cluster. */
static bool
is_in_reach(const struct homes_view *v, const struct backup_series *s)
{
	const struct volume_object *o =
		homes_get(v, OBJECT_VOLUME, s->of.volume_id);
	const struct backup_series *state = series_get(v, &series_state);

	if (s->is_lost || s->of.kind == BACKUP_OF_STATE)
		return true;
	if (state->good_at == 0)
		return false;
	if (s->of.kind == BACKUP_OF_IMAGE)
		return series_image_node(v, s->of.name) != NULL ||
		       images_need_pull(v->m, s->of.name);
	return o != NULL && o->state == VOLUME_THERE &&
	       jobs_node_is_up(v, o->node_id);
}

static void
start(struct controllers *m, struct homes_view *v,
      const struct backup_series *s)
{
	const struct backup_job recovery = {
		.verb = BACKUP_RESTORE,
		.of = s->of,
		.run = homes_new_id(v, m->rand_state),
		.as = s->of.name,
		.at = s->of.kind == BACKUP_OF_VOLUME
			      ? state_cluster(v->state)->restored_to
			      : 0,
		.recovers = true
	};

	if (s->is_lost)
		(void)due_add_job(v, m->rand_state, &recovery);
	else
		due_add_run(v, m->rand_state, &s->of, recovery.run);
}

/* Starts the series that has been due longest. Its job causes the next step. */
void
due_step(struct controllers *m, struct plan *p)
{
	const struct object_span all = series_in_focus(&p->homes);
	const struct backup_series *first = NULL;
	struct homes_view *v = &p->homes;
	int64_t first_at = BACKUP_NEVER;

	for (size_t i = 0; i < all.count && backups_target(m->state) != NULL;
	     i++) {
		const struct backup_series *s = all.v[i];
		const int64_t at = due_at(v, s);

		if (at >= first_at ||
		    homes_get(v, OBJECT_SERIES, s->head.id) != s ||
		    !is_in_reach(v, s) || has_to_wait(p, v, s))
			continue;
		first = s;
		first_at = at;
	}
	if (first != NULL && first_at > v->now.wall_ns)
		plan_wake_at(p, first_at);
	else if (first != NULL)
		start(m, v, first);
}
