/*
 * failure.c - failed updates. Counts tasks of the new spec that end on
 * their own within the monitoring period, one per slot, and then pauses the
 * update, rolls it back or continues. In a stack that is rolled back
 * automatically, policy.h decides which failures count.
 *
 * The tasks record that they were counted, so that a new leader knows it.
 */
#include <errno.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/feature.h"
#include "core/manager/rotation.h"
#include "core/manager/spec_change.h"
#include "core/manager/update/commands.h"
#include "core/manager/update/fallback.h"
#include "core/manager/update/policy.h"
#include "core/manager/update/revision.h"
#include "core/manager/update/startup.h"
#include "core/model/compose_names.h"
#include "core/model/naming.h"
#include "core/model/stack/behavior.h"

/* How long a task that is left running although it is unhealthy may take. */
#define STALL_NS (60 * NS_PER_S)
#define DOUBT_MS 250 /* between two questions to a feature */

bool
update_failed_in(const struct work *k, const struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (!slot->v[i]->deleted && t->update_failed &&
		    t->spec_version == k->s->spec_version)
			return true;
	}
	return false;
}

/* Returns whether t's status is at least this old. If not, schedules a step of
 * the service for when it is. A status from the future was stored with a wrong
 * clock. */
static bool
is_older(const struct work *k, const struct task *t, int64_t age_ns)
{
	int64_t age = k->p->now.wall_ns - t->status.applied_at;

	if (age < 0 || age >= age_ns)
		return true;
	watched_wake_at(k->w, k->p->now.mono_ms +
				      (uint64_t)((age_ns - age) / NS_PER_MS) +
				      1);
	return false;
}

bool
update_has_lasted(const struct work *k, const struct task *t)
{
	return t->status.state == TASK_RUNNING &&
	       is_older(k, t, update_monitor_ns(k->s));
}

bool
update_has_stalled(const struct work *k, const struct task *t)
{
	int64_t monitor = update_monitor_ns(k->s);

	if (t->status.is_unproved)
		return task_is_unreachable(t);
	return t->status.state == TASK_STARTING && !str_empty(t->status.err) &&
	       is_older(k, t, monitor > STALL_NS ? monitor : STALL_NS);
}

/* As in Docker, a task is monitored at least until the next one has had a
 * second of its turn. */
static bool
ended_early(const struct work *k, const struct task *t)
{
	int64_t delay = update_config_of(k->s)->delay_ns;
	int64_t monitor = update_monitor_ns(k->s), ran = restart_ran_ns(t);

	return delay >= monitor ? ran - NS_PER_S <= delay : ran <= monitor;
}

/* Outside of stacks, Docker's rule holds: each task must keep running. */
static bool
is_server(const struct service *s, const struct task *t)
{
	return *service_stack(s) == '\0' || s->endpoint.ports.count > 0 ||
	       routes_of(s->spec.endpoint).count > 0 ||
	       container_has_check(t->spec.container) ||
	       !str_empty(t->status.health);
}

/* Returns whether t has done its work, like the tasks before it, or because
 * nothing declares that it should keep running. */
static bool
is_done(const struct work *k, const struct slot *slot, const struct task *t)
{
	if (t->status.state != TASK_COMPLETE ||
	    (k->s->fallback != NULL && is_server(k->s, t)) ||
	    restart_condition_of(&t->spec) == RESTART_ANY)
		return false;
	for (size_t i = 0; i < slot->count; i++)
		if (!slot->v[i]->deleted &&
		    task_is_wanted(draft_task(slot->v[i])) &&
		    draft_task(slot->v[i])->status.state == TASK_RUNNING)
			return false;
	return true;
}

/* Returns whether the policy waits, although t has exited or has stalled. */
static bool
is_excused(struct work *k, const struct slot *slot, const struct task *t)
{
	struct startup u;
	bool is_retried;

	if (!startup_of(k->m->state, k->s, &k->p->arena, &u))
		return false;
	if (!restart_ended_on_its_own(t))
		return policy_decide((struct policy_facts){
			       SYMPTOM_NOT_READY, .is_overdue = true,
			       .has_data = startup_has_data(
				       u.state, service_stack(k->s), u.a) }) ==
		       POLICY_WAIT;
	is_retried = restart_is_wanted(slot, t) && startup_excuses_exit(&u, t);
	k->is_retrying |= is_retried;
	return is_retried;
}

/* Returns whether t is the next attempt after an excused exit, and has not
 * lasted yet. */
static bool
is_retry(const struct work *k, const struct task *t)
{
	struct startup u;

	return t->is_restart && !t->update_failed && task_is_wanted(t) &&
	       t->spec_version == k->s->spec_version &&
	       !task_state_ended(t->status.state) && !update_has_lasted(k, t) &&
	       startup_of(k->m->state, k->s, &k->p->arena, &u);
}

/* A task that was ordered to stop or has to leave its node does not count as a
 * failure. */
static bool
is_failure(const struct work *k, const struct slot *slot, const struct task *t)
{
	if (t->spec_version != k->s->spec_version ||
	    t->desired_state > TASK_RUNNING || restart_is_displaced(k->m, t))
		return false;
	if (!restart_ended_on_its_own(t))
		return update_has_stalled(k, t);
	return ended_early(k, t) && !is_done(k, slot, t);
}

/* Marks new failures and returns the last one, or NULL. Failures that do not
 * fit in this step are not restarted in it either, so none is missed. */
static const struct task *
count_new(struct work *k)
{
	const struct task *last = NULL;

	for (size_t i = 0; i < k->slots.count && !plan_is_full(k->p); i++) {
		struct slot *slot = k->slots.v[i];

		if (update_failed_in(k, slot))
			continue;
		for (size_t j = 0; j < slot->count; j++) {
			struct draft *d = slot->v[j];

			if (d->deleted)
				continue;
			k->is_retrying |= is_retry(k, draft_task(d));
			if (!is_failure(k, slot, draft_task(d)) ||
			    is_excused(k, slot, draft_task(d)))
				continue;
			plan_edit(k->p, d)->update_failed = true;
			last = draft_task(d);
			break;
		}
	}
	return last;
}

/* Returns whether the update has replaced the slot, or still has to. */
static bool
is_concerned(const struct work *k, const struct slot *slot)
{
	for (size_t i = 0; i < slot->count; i++) {
		const struct task *t = draft_task(slot->v[i]);

		if (!slot->v[i]->deleted &&
		    (t->spec_version == k->s->spec_version ||
		     (t->desired_state <= TASK_RUNNING &&
		      update_is_dirty(k, t))))
			return true;
	}
	return false;
}

static bool
are_too_many(const struct work *k)
{
	double limit = update_config_of(k->s)->max_failure_ratio;
	size_t failed = 0, all = 0;

	for (size_t i = 0; i < k->slots.count; i++) {
		all += is_concerned(k, k->slots.v[i]);
		failed += update_failed_in(k, k->slots.v[i]);
	}
	check(failed > 0 && all >= failed);
	return (double)failed / (double)all > limit;
}

static const char *
reason_of(const struct task *t)
{
	if (t->status.state == TASK_COMPLETE)
		return "it exited with 0, but should keep running";
	return str_or(t->status.err, str_or(t->status.message, "it failed"));
}

void
update_pause(struct work *k, const struct task *t, const char *more)
{
	struct service *s = plan_service_edit(k->p, k->s);
	bool back = s->update_status->state == UPDATE_ROLLBACK_STARTED;

	s->update_status->state = back ? UPDATE_ROLLBACK_PAUSED : UPDATE_PAUSED;
	s->update_status->message = arena_printf(
		object_arena(s),
		"%s paused due to failure or early termination of task %s: "
		"%s%s",
		back ? "rollback" : "update", t->head.id, reason_of(t), more);
	update_status_fail(
		s->update_status, t->head.id,
		arena_printf(&k->p->arena, "%s%s", reason_of(t), more),
		object_arena(s));
}

static int
check_removed_secrets(const struct work *k, const struct revision *to,
		      struct err *e)
{
	const char *name =
		rotation_removed_external(k->m->state, &k->s->spec, &to->spec);

	if (name == NULL)
		return 0;
	return err_set(e, -ENOENT,
		       "secret %s was removed; to use its value again, roll "
		       "back with --accept value:%s",
		       name, name);
}

/* Returns false, and pauses the update with the reason, if there is no spec to
 * go back to. */
static bool
roll_back(struct work *k, const struct task *t)
{
	struct revision to;
	struct service *s;
	struct err e;

	/* A rebalance does not change the spec, so previous_spec is that of an
	 * earlier update. */
	if (!revision_has_earlier(k->s) || k->s->moving.count > 0) {
		update_pause(k, t,
			     "; there is no earlier spec to roll back to");
		return false;
	}
	if (behavior_has(&k->s->spec.labels, BEHAVIOR_VERIFIES_ROUTES) &&
	    commands_in(k->m, service_stack(k->s),
			k->s->update_status->started_at)
			    .service != NULL) {
		update_pause(k, t,
			     "; it is not rolled back, because a command is "
			     "running in the new version");
		return false;
	}
	if (revision_earlier(k->m->state, k->s, &k->p->arena, &to, &e) < 0 ||
	    revision_keep_secrets(k->m->state, k->s, &to, NULL, &e) < 0 ||
	    check_removed_secrets(k, &to, &e) < 0) {
		update_pause(k, t,
			     arena_printf(&k->p->arena,
					  "; it cannot be rolled back: %s",
					  e.msg));
		return false;
	}
	s = plan_service_edit(k->p, k->s);
	spec_change_undo(s, k->s, &to);
	s->update_status->message = arena_printf(
		object_arena(s),
		"update rolled back due to failure or early termination of "
		"task %s: %s",
		t->head.id, reason_of(t));
	update_status_fail(s->update_status, t->head.id, reason_of(t),
			   object_arena(s));
	return true;
}

static const char *
data_note(const struct work *k)
{
	for (size_t i = 0; i < k->slots.count; i++)
		if (update_failed_in(k, k->slots.v[i]) &&
		    fallback_is_overtaken(k->s, k->slots.v[i]))
			return "; the new version may have changed the data, "
			       "so the old version is not restarted unless you "
			       "roll back";
	return "";
}

/* Marks the first started task of the update as failed, and returns it. */
static const struct task *
blame(struct work *k, const char *why)
{
	for (size_t i = 0; i < k->slots.count; i++) {
		struct draft *d = slot_newest(k->slots.v[i]);
		struct task *t;

		if (d == NULL || draft_task(d)->status.state < TASK_STARTING ||
		    draft_task(d)->status.state > TASK_RUNNING ||
		    draft_task(d)->spec_version != k->s->spec_version)
			continue;
		t = plan_edit(k->p, d);
		t->update_failed = true;
		task_status_explain(&t->status,
				    (struct why){ REASON_OTHER, .text = why },
				    object_arena(t));
		return t;
	}
	return NULL;
}

/* Tasks may be running without working. Returns such a task if a feature has
 * found one. */
static const struct task *
ask_features(struct work *k)
{
	if (k->s->update_status->state != UPDATE_UPDATING)
		return NULL;
	feature_each (f, doubts_update) {
		const struct update_doubt d =
			(*f)->doubts_update(k->p, k->s, &k->p->arena);

		if (d.is_watched)
			watched_wake_at(k->w, k->p->now.mono_ms + DOUBT_MS);
		k->is_doubted |= d.is_pending;
		if (d.waits != NULL)
			k->doubt =
				why_new(&k->p->arena, REASON_AWAITS_APPLICATION,
					"%s", d.waits);
		if (d.failure != NULL)
			return blame(k, d.failure);
	}
	return NULL;
}

bool
update_judge(struct work *k)
{
	int action = update_config_of(k->s)->failure_action;
	const struct task *last;

	if (!update_is_active(k->s))
		return false;
	last = count_new(k);
	if (last == NULL || !are_too_many(k))
		last = ask_features(k);
	if (last == NULL || action == FAILURE_CONTINUE)
		return false;
	if (action == FAILURE_ROLLBACK &&
	    k->s->update_status->state == UPDATE_UPDATING)
		return roll_back(k, last);
	update_pause(k, last, data_note(k));
	return false;
}
