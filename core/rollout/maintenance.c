/* maintenance.c - see maintenance.h. */
#include "core/rollout/maintenance.h"

#include "core/base/str.h"
#include "core/codec/strings.h"

static enum maintenance
conclude(struct upkeep_record *r, enum upkeep_state state, const char *note)
{
	r->report.state = state;
	r->report.note = note;
	return MAINTAIN_NOTHING;
}

static enum maintenance
prepare(struct upkeep_record *r, const struct upkeep_order *o,
	const struct host_facts *f, struct arena *a)
{
	r->report = (struct upkeep_report){ o->kind, UPKEEP_READY, o->id,
					    .attempt = o->attempt,
					    .inhibition = f->inhibition };
	r->trial = r->trial_count = 0;
	for (uint32_t i = 0; i < o->spec.files.count; i++)
		strings_add(&r->images, a,
			    arena_printf(a, ROLLOUT_IMAGE "%s",
					 o->spec.files.v[i].digest));
	if (o->goes_back && !str_eq(r->old_of, o->id))
		return conclude(r, UPKEEP_DONE, "unchanged");
	if (!f->is_allowed)
		return conclude(
			r, UPKEEP_SKIPPED,
			arena_printf(a,
				     "the host does not allow it: see \"swarm "
				     "daemon --allow-%s\"",
				     enum_name(&rollout_kind_names, o->kind)));
	if (o->kind == ROLLOUT_UPGRADE)
		return MAINTAIN_STAGE;
	if (o->spec.if_required && !f->needs_reboot)
		return conclude(r, UPKEEP_DONE, "no reboot was required");
	if (!f->owns_machine)
		return conclude(r, UPKEEP_SKIPPED,
				"it may share its machine with other nodes: "
				"see \"swarm daemon --reboot-command\"");
	return MAINTAIN_NOTHING;
}

static enum maintenance
restart(struct upkeep_record *r, const struct host_facts *f, struct arena *a)
{
	r->report.inhibition = f->inhibition;
	if (f->inhibition == INHIBITION_HELD)
		return conclude(r, UPKEEP_READY, NULL);
	r->report.state = UPKEEP_UNDER_WAY;
	if (r->report.kind == ROLLOUT_REBOOT)
		return MAINTAIN_REBOOT;
	if (!f->has_daemon)
		return conclude(r, UPKEEP_READY, NULL);
	if (r->trial_count++ < MAINTENANCE_TRIALS_MAX)
		return MAINTAIN_GUARD;
	return conclude(r, UPKEEP_FAILED,
			arena_printf(a,
				     "the trial run of the new binary was "
				     "interrupted %d times",
				     MAINTENANCE_TRIALS_MAX));
}

/* The guard of an earlier trial may have written what the daemon has not read.
 * In that case, the stored record is the answer. */
enum maintenance
maintenance_begin(struct upkeep_record *r, const struct upkeep_order *o,
		  const struct host_facts *f, struct arena *a)
{
	if (o->verb == UPKEEP_FORGET)
		return MAINTAIN_FORGET;
	if (o->verb == UPKEEP_DISMISS)
		return MAINTAIN_DISMISS;
	if (o->verb == UPKEEP_PREPARE || !f->is_allowed)
		return prepare(r, o, f, a);
	if (r->report.state == 0 || r->report.state >= UPKEEP_DONE)
		return MAINTAIN_NOTHING;
	if (o->verb != UPKEEP_INSTALL)
		return restart(r, f, a);
	if (!f->has_daemon) /* the guard is about to end the trial */
		return MAINTAIN_NOTHING;
	r->report.state = UPKEEP_DONE;
	r->report.is_guarded = !o->goes_back && !o->is_finished;
	return MAINTAIN_INSTALL;
}

struct upkeep_report
maintenance_failure(const struct upkeep_order *o, const char *why)
{
	return (struct upkeep_report){ o->kind, UPKEEP_FAILED, o->id,
				       o->attempt, .note = why };
}

bool
maintenance_starts_trial(const struct upkeep_order *o,
			 const struct upkeep_report *r)
{
	return o->kind == ROLLOUT_UPGRADE && o->verb == UPKEEP_RESTART &&
	       r->state == UPKEEP_UNDER_WAY;
}

/* If a trial was cut short and its program is gone, the installation had got
 * that far. */
void
maintenance_resume(struct upkeep_report *r, bool is_pending)
{
	if (r->state == UPKEEP_UNDER_WAY && !is_pending)
		r->state = UPKEEP_DONE;
	else if (r->state == UPKEEP_UNDER_WAY && r->kind == ROLLOUT_UPGRADE)
		r->state = UPKEEP_READY;
}

uint64_t
maintenance_silence(uint64_t silent_ms, const struct trial_look *l)
{
	if (l->was_answered)
		return 0;
	if (l->is_blocked || l->took_ms > 2 * l->planned_ms)
		return silent_ms;
	return silent_ms + l->planned_ms -
	       min_u64(l->starved_ms, l->planned_ms);
}

/* The watch does not end during a silence, unless that lasts as long again. */
static bool
is_watched(const struct trial *t)
{
	return t->age_ms <
	       t->limit_ms + (t->silent_ms > 0 ? 2 : 1) * MAINTENANCE_WATCH_MS;
}

enum trial_verdict
maintenance_judge(const struct trial *t, struct upkeep_record *r,
		  struct arena *a)
{
	const bool is_installed = r->report.state == UPKEEP_DONE;

	if (r->trial != t->id)
		return TRIAL_OVER;
	if (r->report.state == UPKEEP_FAILED)
		return TRIAL_FAILED;
	if (t->has_exited)
		r->report.note = "the new daemon exited (see the host's log)";
	else if (is_installed && t->silent_ms >= MAINTENANCE_SILENCE_MS)
		r->report.note = "the new daemon did not respond for a minute";
	else if (is_installed)
		return is_watched(t) ? TRIAL_PASSED : TRIAL_OVER;
	else if (t->age_ms < t->limit_ms)
		return TRIAL_RUNS;
	else
		r->report.note = arena_printf(
			a,
			"the new daemon did not rejoin the cluster within %u s",
			(unsigned)(t->limit_ms / 1000));
	r->report.state = UPKEEP_FAILED;
	return is_installed ? TRIAL_REVOKED : TRIAL_FAILED;
}
