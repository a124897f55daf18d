/* steps.c - takes a drill through its phases. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/api/stack/stack.h"
#include "core/backup/backups.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/drill/drills.h"
#include "core/manager/homes/stay.h"
#include "core/manager/system/system.h"
#include "core/manager/upgrade.h"
#include "core/model/naming.h"
#include "core/manager/homes/dependents.h"
#include "core/model/reason/old.h"
#include "core/point/yield.h"

#define STARTING_NS (1800 * NS_PER_S) /* for all services to be healthy */
#define CHECKING_NS (3600 * NS_PER_S)

static void
note(struct drill *d, const char *text)
{
	strings_add(&d->notes, object_arena(d),
		    arena_strdup(object_arena(d), text));
}

void
steps_fail(struct drill *d, const char *why)
{
	if (str_empty(d->err))
		d->err = arena_strdup(object_arena(d), why);
	d->phase = DRILL_REMOVING;
	d->task_id = NULL;
	d->failing_since = d->failing_since ?: d->started_at;
}

/* ---- the start ----------------------------------------------------------- */

/* The copy has one replica of each service, and of a global one the first that
 * is found. The volumes of the others are only restored. */
static bool
is_of_first_replica(const struct drill *d, const struct snapshot *s)
{
	bool ret = false;

	for (uint32_t i = 0; i < s->uses.count; i++)
		ret |= s->uses.v[i].slot <= 1;
	for (uint32_t i = 0; i < d->volumes.count; i++)
		ret &= !str_eq(d->volumes.v[i].of.name, s->name);
	return ret;
}

static const struct backup_series *
backups_of(const struct homes_view *v, const struct snapshot *s)
{
	const struct backup_series *series = series_of_volume(
		v->state, homes_get(v, OBJECT_VOLUME, s->volume_id));

	return series != NULL && series->good_at != 0 ? series : NULL;
}

static const char *
name_suffix(const char *volume_id, struct arena *a)
{
	return arena_printf(a, "_%.8s", volume_id);
}

static enum room
judge_room(struct homes_view *v, const char *stack, const struct snapshots *all)
{
	const struct snapshots sized = data_sized(v, all, DATA_IS_RESTORED);
	struct points ignored = { 0 };

	return yield_judge_all(
		v,
		(struct room_need){ .stack = stack,
				    .is_failing = yield_is_failing(v, stack) },
		&sized, &ignored);
}

/* like has the run, and says whether the job waits for room. */
static void
add_volume(struct homes_view *v, struct drill *d, const struct snapshot *s,
	   const struct backup_job *like)
{
	const struct backup_series *series = backups_of(v, s);
	struct arena *a = object_arena(d);
	struct drill_volume *to = array_add(&d->volumes, a);
	struct backup_job j = *like;

	model_copy(&snapshot_type, s, a, &to->of);
	to->volume_id = arena_strdup(a, homes_new_id(v, v->m->rand_state));
	to->name =
		arena_printf(a, "%s%s", drill_stack_name(d->stack, &v->arena),
			     name_suffix(to->volume_id, &v->arena));
	if (series == NULL) {
		note(d, arena_printf(&v->arena,
				     "%s has no backup, so it started empty",
				     stay_word(s->name, &v->arena)));
		return;
	}
	if (upgrade_allows(v->state, RELEASE_0_8)) {
		j.room_bytes = data_size(v, s);
		j.room_node_id = s->node_id;
	}
	j.node_id = s->node_id;
	j.of = series->of;
	j.of.volume_id = to->volume_id;
	j.as = to->name;
	to->job_id =
		arena_strdup(a, due_add_job(v, v->m->rand_state, &j)->head.id);
}

static int
check_room(struct homes_view *v, const char *stack, const struct snapshots *all,
	   struct err *e)
{
	const struct snapshots sized = data_sized(v, all, DATA_IS_RESTORED);
	const enum room room = judge_room(v, stack, all);

	for (uint32_t i = 0; i < all->count; i++) {
		const struct node_object *n = homes_node(v, all->v[i].node_id);

		if (n == NULL || homes_is_lost(v, n))
			return err_set(e, -EBUSY,
				       "%s, which has %s, is down: see \"swarm "
				       "problems\"",
				       all->v[i].hostname,
				       stay_word(all->v[i].name, &v->arena));
	}
	return room == ROOM_IS_FREE || room == ROOM_IS_MISSING
		       ? data_check_sized(v, &sized, e)
		       : 0;
}

static int
check_preconditions(struct homes_view *v, const struct drill *d,
		    const struct stack_data *data, struct err *e)
{
	const char *name = drill_stack_name(d->stack, &v->arena);
	const struct snapshot *unsaved = NULL;
	bool has_backup = false;

	for (uint32_t i = 0; i < data->snapshots.count; i++) {
		const struct snapshot *s = &data->snapshots.v[i];
		const struct volume_object *o =
			homes_get(v, OBJECT_VOLUME, s->volume_id);

		if (backups_of(v, s) != NULL)
			has_backup = true;
		else if (!backups_are_declined(o) && coverage_is_used(v, o))
			unsaved = s;
	}
	if (backups_target(v->state) == NULL)
		return err_set(e, -EBUSY,
			       BACKUP_NO_TARGET ": run \"" BACKUP_TARGET_REMEDY
						"\"");
	if (!has_backup)
		return err_set(e, -EBUSY,
			       "no volume of stack %s has a backup: create one "
			       "with \"swarm volume backup\"",
			       d->stack);
	if (unsaved != NULL)
		return err_set(
			e, -EBUSY,
			"%s on %s has no backup, so the stack would "
			"start without it: run \"swarm volume backup "
			"%s\", or give it the label " LABEL_BACKUP "=off",
			stay_word(unsaved->name, &v->arena), unsaved->hostname,
			shell_word_show(&v->arena, unsaved->name));
	if (controllers_has_stack(v->state, name))
		return err_set(
			e, -EEXIST,
			"a restore test needs the name %s, which is taken by a "
			"stack: deploy that stack under another name",
			name);
	return proofs_check(v, d->stack, &data->snapshots, e)
		       ?: check_room(v, d->stack, &data->snapshots, e);
}

int
steps_check(struct homes_view *v, const struct drill *d, struct err *e)
{
	const struct stack_data data = data_of_stack(v, d->stack);
	struct stack ignored;
	struct kvs pins;

	return check_preconditions(v, d, &data, e)
		       ?: copy_make(v, d, &ignored, &pins, e);
}

int
steps_begin(struct homes_view *v, struct drill *d, struct err *e)
{
	const struct stack_data data = data_of_stack(v, d->stack);
	struct snapshots further = { 0 };
	struct backup_job like = { .verb = BACKUP_RESTORE };
	int r;

	*d = (struct drill){ d->head,
			     d->stack,
			     DRILL_RESTORING,
			     .started_at = v->now.wall_ns,
			     .good_at = d->good_at,
			     .scheduled_at = d->scheduled_at,
			     .last_err = drill_failure(d),
			     .failing_since = d->failing_since };
	r = steps_check(v, d, e);
	if (r < 0)
		return r;
	like.run = homes_new_id(v, v->m->rand_state);
	like.awaits_room =
		judge_room(v, d->stack, &data.snapshots) != ROOM_IS_FREE;
	for (uint32_t i = 0; i < data.snapshots.count; i++)
		if (is_of_first_replica(d, &data.snapshots.v[i]))
			add_volume(v, d, &data.snapshots.v[i], &like);
		else
			*array_push(&further, &v->arena) = data.snapshots.v[i];
	for (uint32_t i = 0; i < further.count; i++) {
		add_volume(v, d, &further.v[i], &like);
		note(d, arena_printf(&v->arena,
				     "no task was started on %s of %s, because "
				     "it belongs to an additional replica",
				     stay_word(further.v[i].name, &v->arena),
				     further.v[i].hostname));
	}
	for (uint32_t i = 0; i < data.uncovered.count; i++)
		note(d, arena_printf(&v->arena, "%s was skipped",
				     data.uncovered.v[i]));
	proofs_begin(v, d->stack, &data.snapshots, like.run);
	return 0;
}

/* ---- the phases ---------------------------------------------------------- */

static const struct backup_job *
job_of(const struct homes_view *v, const struct drill_volume *x)
{
	return state_get(v->state, OBJECT_BACKUP_JOB, str_or(x->job_id, ""));
}

static void
await_restores(struct plan *p, const struct drill *d)
{
	struct homes_view *v = &p->homes;
	int64_t oldest = INT64_MAX;
	const char *run = NULL, *why;
	struct drill *to;

	for (uint32_t i = 0; i < d->volumes.count; i++) {
		const struct backup_job *j = job_of(v, &d->volumes.v[i]);

		if (str_empty(d->volumes.v[i].job_id))
			continue;
		if (j == NULL || !str_empty(j->err)) {
			steps_fail(homes_edit(v, d),
				   arena_printf(
					   &v->arena,
					   "%s cannot be restored: %s",
					   stay_word(d->volumes.v[i].of.name,
						     &v->arena),
					   j != NULL ? j->err
						     : "its job was removed"));
			return;
		}
		run = j->run;
		if (j->phase != BACKUP_ENDED)
			oldest = 0;
		else if (j->data_at < oldest)
			oldest = j->data_at;
	}
	why = oldest != 0 ? proofs_outcome(v, run) : NULL;
	if (!str_empty(why))
		steps_fail(homes_edit(v, d), why);
	if (why == NULL || *why != '\0')
		return;
	to = homes_edit(v, d);
	to->phase = DRILL_DEPLOYING;
	to->restored_at = v->now.wall_ns;
	to->data_at = oldest;
}

/* By the time a user reads this, the services are gone, but their logs
 * remain. */
static const char *
with_logs(struct homes_view *v, const struct drill *d, const char *why)
{
	const char *see = old_after(why, PHRASE_SEE_SERVICE);

	if (see != NULL)
		return arena_printf(&v->arena, "%.*slogs%s", (int)(see - why),
				    why, str_or(strrchr(see, ' '), ""));
	return arena_printf(&v->arena, "%s; see: swarm service logs %s_SERVICE",
			    why, drill_stack_name(d->stack, &v->arena));
}

static void
await_health(struct plan *p, const struct drill *d)
{
	struct homes_view *v = &p->homes;
	const struct entries all = history_entries(
		v->state, drill_stack_name(d->stack, &v->arena), &v->arena);
	const struct stack_entry *e = all.count > 0 ? all.v[0] : NULL;
	struct drill *to;

	if (e == NULL) {
		steps_fail(homes_edit(v, d), "a user has removed its stack");
	} else if (e->result == ENTRY_SUCCEEDED) {
		to = homes_edit(v, d);
		to->phase = DRILL_CHECKING;
		to->healthy_at = v->now.wall_ns;
	} else if (e->result != ENTRY_RUNNING) {
		steps_fail(homes_edit(v, d), with_logs(v, d, e->why));
	} else if (plan_has_lasted(p, d->restored_at, STARTING_NS)) {
		steps_fail(homes_edit(v, d),
			   with_logs(v, d,
				     "its services were not healthy after 30 "
				     "minutes"));
	}
}

static const struct task *
running_task(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);

	for (size_t i = 0; i < all.count; i++)
		if (state_task_runs(state, all.v[i]) &&
		    all.v[i]->status.container != NULL)
			return all.v[i];
	return NULL;
}

/* Returns false if all checks have run. */
static bool
begin_check(struct plan *p, const struct drill *d)
{
	struct homes_view *v = &p->homes;
	const char *stack = drill_stack_name(d->stack, &v->arena);

	state_each (struct service, s, v->state, OBJECT_SERVICE) {
		const char *command =
			kvs_get(&s->spec.labels, LABEL_DRILL_CHECK);
		const struct task *t;
		struct drill *to;

		if (str_empty(command) || !str_eq(stack_of(&s->head), stack) ||
		    strings_has(&d->checked, s->spec.name))
			continue;
		to = homes_edit(v, d);
		t = running_task(v->state, s);
		strings_add(&to->checked, object_arena(to),
			    arena_strdup(object_arena(to), s->spec.name));
		if (t == NULL)
			steps_fail(to, arena_printf(&v->arena,
						    "%s has no running task in "
						    "which to run its check",
						    s->spec.name));
		else
			to->task_id = arena_strdup(
				object_arena(to),
				system_exec(p, drill_feature.name, t, command));
		return true;
	}
	return false;
}

static const char *
check_failure(struct homes_view *v, const struct drill *d, const struct task *t)
{
	const struct strings *lines = &t->status.last_lines;

	return arena_printf(
		&v->arena, "the check of %s has failed: %s%s%s",
		d->checked.v[d->checked.count - 1],
		task_reason(str_or(t->status.err, "it was stopped")),
		lines->count > 0 ? OUTPUT_FOLLOWS : "",
		lines->count > 0 ? str_or(lines->v[lines->count - 1], "") : "");
}

static void
run_checks(struct plan *p, const struct drill *d)
{
	struct homes_view *v = &p->homes;
	const struct task *t =
		state_get(v->state, OBJECT_TASK, str_or(d->task_id, ""));
	struct drill *to;

	if (!str_empty(d->task_id) &&
	    (t == NULL || state_task_is_lost(v->state, t))) {
		steps_fail(homes_edit(v, d),
			   "the node that ran its check went down");
	} else if (t != NULL && !task_state_ended(t->status.state)) {
		if (plan_has_lasted(p, d->healthy_at, CHECKING_NS))
			steps_fail(homes_edit(v, d),
				   "its checks took more than an hour");
	} else if (t != NULL && t->status.state != TASK_COMPLETE) {
		steps_fail(homes_edit(v, d), check_failure(v, d, t));
	} else if (!begin_check(p, d)) {
		to = homes_edit(v, d);
		to->phase = DRILL_REMOVING;
		to->checked_at = v->now.wall_ns;
		to->task_id = NULL;
	}
}

/* A volume that a user has abandoned has no home, but still its copy. */
static bool
is_given_up(const struct volume_object *o)
{
	for (uint32_t i = 0; i < o->copies.count; i++)
		if (!o->copies.v[i].expired)
			return false;
	return str_empty(o->node_id);
}

/* Returns whether the volume is gone, or on a node that is down. */
static bool
delete_volume(struct homes_view *v, const struct drill_volume *x)
{
	const struct backup_job *j = job_of(v, x);
	const struct volumes all = homes_named(v, x->name);
	bool is_gone = true;

	if (j != NULL && j->phase != BACKUP_ENDED) {
		if (j->phase < BACKUP_ARRIVE && str_empty(j->err)) {
			struct backup_job *to = homes_edit(v, j);

			to->err = BACKUP_CANCELLED;
			to->reason = reason_name(REASON_CANCELLED);
		}
		return false;
	}
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (!is_given_up(o)) {
			volume_give_up(homes_edit(v, o), v->now.wall_ns);
			is_gone = false;
		}
		for (uint32_t k = 0; k < o->copies.count; k++) {
			const struct node_object *n =
				homes_node(v, o->copies.v[k].node_id);

			is_gone &= n == NULL || homes_is_lost(v, n);
		}
	}
	return is_gone;
}

/* The part removes the stack first. */
static void
remove_all(struct plan *p, const struct drill *d)
{
	struct homes_view *v = &p->homes;
	bool is_gone = true;
	struct drill *to;

	if (data_settings(v->state, drill_stack_name(d->stack, &v->arena))
		    .drill_of != NULL)
		return;
	for (uint32_t i = 0; i < d->volumes.count; i++)
		is_gone &= delete_volume(v, &d->volumes.v[i]);
	if (!is_gone)
		return;
	to = homes_edit(v, d);
	to->phase = DRILL_ENDED;
	to->ended_at = v->now.wall_ns;
	to->volumes.count = to->checked.count = 0;
	if (!str_empty(d->err))
		return;
	to->good_at = to->ended_at;
	to->last_err = NULL;
	to->failing_since = 0;
}

/* No user's volume is named after its own ID. */
void
steps_remove_returned(struct homes_view *v)
{
	const char *prefix = drill_stack_name("", &v->arena);

	state_each (struct volume_object, o, v->state, OBJECT_VOLUME)
		if (str_starts(o->name, prefix) && !is_given_up(o) &&
		    str_eq(str_or(strrchr(o->name, '_'), ""),
			   name_suffix(o->head.id, &v->arena)) &&
		    dependents_outside(v, o, NULL).count == 0)
			volume_give_up(homes_edit(v, o), v->now.wall_ns);
}

/* Returns why the node of a volume cannot continue the drill, or NULL. */
static const char *
interruption_of(struct homes_view *v, const struct drill_volume *x)
{
	const struct node_object *n = homes_node(v, x->of.node_id);

	if (n != NULL &&
	    (n->maintenance != 0 || n->spec.availability == NODE_DRAIN))
		return "was taken out of service";
	if (demand_is_urgent(v, x->of.node_id) ||
	    yield_is_pressed(v, x->of.node_id))
		return "needed the disk space";
	return n == NULL || homes_is_lost(v, n) ? "failed" : NULL;
}

/* Such an end says nothing about the backups, so it is not a problem. */
static bool
interrupt(struct homes_view *v, const struct drill *d)
{
	for (uint32_t i = 0; i < d->volumes.count; i++) {
		const char *why = interruption_of(v, &d->volumes.v[i]);
		struct drill *to;

		if (why == NULL)
			continue;
		to = homes_edit(v, d);
		to->reason = reason_name(REASON_INTERRUPTED);
		steps_fail(to, arena_printf(&v->arena,
					    "it was interrupted, because %s %s",
					    d->volumes.v[i].of.hostname, why));
		return true;
	}
	return false;
}

/* A measurement of a disk causes no step, but a change of its level does. */
static bool
is_on_short_disk(const struct homes_view *v, const struct drill *d)
{
	for (uint32_t i = 0; i < d->volumes.count; i++)
		if (!demand_fits(v, d->volumes.v[i].of.node_id, 0, 0))
			return true;
	return false;
}

void
steps_take(struct plan *p, const struct drill *d)
{
	static void (*const phases[DRILL_ENDED + 1])(struct plan * p,
						     const struct drill *d) = {
		[DRILL_RESTORING] = await_restores,
		[DRILL_STARTING] = await_health,
		[DRILL_CHECKING] = run_checks,
		[DRILL_REMOVING] = remove_all,
	};

	if (d->phase < DRILL_REMOVING && interrupt(&p->homes, d))
		return;
	if (d->phase < DRILL_REMOVING && is_on_short_disk(&p->homes, d))
		plan_wake_at(p, p->now.wall_ns + NS_PER_S);
	if (phases[d->phase] != NULL)
		phases[d->phase](p, d);
}
