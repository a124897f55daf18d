/* problems.c - backups that are too old, failed, damaged or too small, and
 * restores that are still to come. */
#include "core/backup/backups_impl.h"

#include <stdlib.h>

#include "core/api/problems/finders.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/model/reason/reason.h"
#include "core/protocol/backup/catalog.h"

#define REPEAT_NS (180 * NS_PER_S)

static const char *
remedy_of(const struct search *s, const struct backup_series *x)
{
	const char *first = x->failures > 0 ? "fix the cause, then run: " : "";

	if (backups_target(s->env->state) == NULL)
		return BACKUP_TARGET_REMEDY;
	if (x->of.kind != BACKUP_OF_VOLUME)
		return arena_printf(s->a, "%sswarm backup create", first);
	return arena_printf(s->a, "%sswarm volume backup %s", first,
			    shell_word_show(s->a, x->of.name));
}

static bool
is_too_old(const struct search *s, const struct backup_series *x)
{
	return x->scheduled_at != 0 && !x->is_lost &&
	       (backups_target(s->env->state) == NULL ||
		due_too_old_at(s->homes, x) <= s->env->now.wall_ns);
}

static bool
find_backup_too_old(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct backup_series *x = object;
	const char *why = x->failures > 0 ? x->err : NULL;
	char when[TIME_TEXT_MAX] = "";

	if (!is_too_old(s, x))
		return false;
	if (backups_target(s->env->state) == NULL)
		why = BACKUP_NO_TARGET;
	else
		ret->since = due_too_old_at(s->homes, x);
	if (x->good_at != 0)
		time_format(x->good_at / NS_PER_S * NS_PER_S, when);
	ret->cause = arena_printf(s->a, "%s has no backup%s%s%s%s",
				  series_word(&x->of, s->a),
				  x->good_at != 0 ? " since " : "", when,
				  why != NULL ? ": " : "", str_or(why, ""));
	ret->remedy = remedy_of(s, x);
	return true;
}

/* None is made unasked: the user may still be looking for the right data, and
 * new backups would displace those to choose from. */
static bool
find_backup_of_other_data(const struct search *s, const void *object,
			  struct problem *ret)
{
	const struct backup_series *x = object;

	if (x->scheduled_at == 0 || !series_is_of_other_data(s->homes, x) ||
	    is_too_old(s, x))
		return false;
	ret->cause = arena_printf(
		s->a,
		"%s was reverted to older data, which has not been backed up, "
		"so a cluster restore would not recover it",
		series_word(&x->of, s->a));
	ret->remedy = remedy_of(s, x);
	return true;
}

/* A drain may interrupt any backup, and the next attempt follows a minute
 * later, unless it would stop a service. */
static bool
is_repeated_after_move(const struct search *s, const struct backup_series *x)
{
	return x->failures == 1 && x->scheduled_at != 0 &&
	       reason_is(x->reason, REASON_VOLUME_CHANGED) &&
	       series_policy(s->homes, &x->of).mode != BACKUP_STOP &&
	       llabs(s->env->now.wall_ns - x->tried_at) < REPEAT_NS;
}

/* Returns NULL if the volume is removed, or the cluster makes no backups. */
static const char *
backup_with(const struct search *s, const struct backup_series *x,
	    const char *flag)
{
	const struct backup_target *target = backups_target(s->env->state);
	const struct volume_object *o =
		homes_get(s->homes, OBJECT_VOLUME, x->of.volume_id);

	if (target == NULL || target->read_only)
		return NULL;
	if (x->of.kind != BACKUP_OF_VOLUME)
		return arena_printf(s->a, "swarm backup create %s", flag);
	if (o == NULL || str_empty(o->node_id))
		return NULL;
	return arena_printf(s->a, "swarm volume backup %s --on %s %s",
			    shell_word_show(s->a, o->name), o->hostname, flag);
}

/* A user who waits for the command sees it fail. */
static bool
is_unattended(const struct search *s, const struct backup_series *x)
{
	return x->scheduled_at != 0 ||
	       (x->is_unseen && backup_with(s, x, "") != NULL);
}

static bool
find_backup_failed(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct backup_series *x = object;

	if (x->failures == 0 || !is_unattended(s, x) || x->is_lost ||
	    reason_is(x->reason, REASON_CANCELLED) ||
	    is_repeated_after_move(s, x))
		return false;
	ret->cause =
		arena_printf(s->a, "the last backup of %s failed: %s",
			     series_word(&x->of, s->a), str_or(x->err, ""));
	ret->remedy = remedy_of(s, x);
	return true;
}

static bool
find_restore_pending(const struct search *s, const void *object,
		     struct problem *ret)
{
	const struct backup_series *x = object;

	if (!x->is_lost)
		return false;
	ret->cause = arena_printf(s->a, "%s is not restored yet%s%s",
				  series_word(&x->of, s->a),
				  x->failures > 0 ? ": " : "",
				  x->failures > 0 ? str_or(x->err, "") : "");
	ret->remedy = "see: swarm backup jobs";
	state_each (struct backup_job, j, s->env->state, OBJECT_BACKUP_JOB)
		if (j->recovers && j->phase != BACKUP_ENDED &&
		    series_is_same(&j->of, &x->of))
			ret->remedy = arena_printf(
				s->a,
				"see: swarm backup jobs; to cancel it: swarm "
				"backup cancel %.12s",
				j->head.id);
	return true;
}

static bool
find_backup_damaged(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct backup_series *x = object;

	if (!x->known.is_damaged)
		return false;
	ret->cause = arena_printf(s->a,
				  "the backups of %s are damaged, in "
				  "repository %s of the backup target",
				  series_word(&x->of, s->a), x->of.repository);
	ret->remedy = backup_with(s, x, "--repair");
	return ret->remedy != NULL;
}

static bool
find_backup_missing(const struct search *s, const void *object,
		    struct problem *ret)
{
	const struct backup_series *x = object;

	if (!x->is_missing || backup_with(s, x, "") == NULL)
		return false;
	ret->cause = arena_printf(s->a,
				  "the last backup of %s is no longer in "
				  "repository %s of the backup target",
				  series_word(&x->of, s->a), x->of.repository);
	ret->remedy = arena_printf(
		s->a,
		"mount the right disk, or accept the target's current contents "
		"with \"swarm backup target set\"; %s%s",
		x->failures > 0 ? "" : "then: ", remedy_of(s, x));
	return true;
}

static bool
find_backup_shrunk(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct backup_series *x = object;
	const char *accept = x->known.has_shrunk && x->known.usual_bytes != 0
				     ? backup_with(s, x, "--accept")
				     : NULL;
	char size[TIME_TEXT_MAX], usual[TIME_TEXT_MAX];

	if (accept == NULL)
		return false;
	size_human(x->known.size_bytes, size);
	size_human(x->known.usual_bytes, usual);
	ret->cause = arena_printf(s->a,
				  "the last backup of %s has shrunk from %s to "
				  "%s, so older backups are being kept",
				  series_word(&x->of, s->a), usual, size);
	ret->remedy = arena_printf(
		s->a, "check whether data is missing; if not: %s", accept);
	return true;
}

static bool
find_backup_target_taken(const struct search *s, const void *object,
			 struct problem *ret)
{
	const struct backup_series *x = object;

	if (!x->known.is_taken || backup_with(s, x, "") == NULL)
		return false;
	ret->cause = "another cluster took over the backup target after a "
		     "restore, so this cluster has stopped making backups";
	ret->remedy = "on the cluster that should keep the target, "
		      "run: " CATALOG_TAKE_OVER;
	return true;
}

static bool
find_service_gaps(const struct search *s, const void *object,
		  struct problem *ret)
{
	const struct service *x = object;
	struct strings gaps = { 0 };

	if (coverage_is_promised(s->env->state))
		gaps = coverage_service_gaps(s->homes, x);
	if (gaps.count == 0)
		return false;
	ret->cause = coverage_gap_text(&gaps, s->a);
	ret->remedy = "move the files to a named volume or into the project; "
		      "or, if they need no backup by swarm, list their mount "
		      "targets in the service's label " LABEL_EPHEMERAL;
	return true;
}

static bool
find_container_gaps(const struct search *s, const void *object,
		    struct problem *ret)
{
	struct strings gaps = { 0 };

	if (coverage_is_promised(s->env->state))
		gaps = coverage_container_gaps(s->homes, object);
	if (gaps.count == 0)
		return false;
	ret->cause = coverage_gap_text(&gaps, s->a);
	ret->remedy = "move the files to a named volume; or, if they need no "
		      "backup by swarm, create the container again with the "
		      "label " LABEL_BACKUP "=off";
	return true;
}

const struct finder backup_problems[] = {
	{ 260, "restore-pending", OBJECT_SERIES, find_restore_pending },
	{ 270, "backup-target-taken", OBJECT_SERIES, find_backup_target_taken },
	{ 280, "backup-damaged", OBJECT_SERIES, find_backup_damaged },
	{ 285, "backup-missing", OBJECT_SERIES, find_backup_missing },
	{ 290, "backup-shrunk", OBJECT_SERIES, find_backup_shrunk },
	{ 300, "backup-too-old", OBJECT_SERIES, find_backup_too_old },
	{ 310, "backup-of-other-data", OBJECT_SERIES,
	  find_backup_of_other_data },
	{ 320, "backup-failed", OBJECT_SERIES, find_backup_failed },
	{ 322, "backup-incomplete", OBJECT_SERVICE, find_service_gaps },
	{ 323, "container-backup-incomplete", OBJECT_TASK,
	  find_container_gaps },
	{ 0 },
};

static bool
backup_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	const struct backup_series *x = object;

	(void)s;
	*ret_at = x->good_at;
	return x->scheduled_at != 0;
}

static bool
repository_proved(const struct search *s, const void *object, int64_t *ret_at)
{
	const struct backup_series *x = object;

	(void)s;
	*ret_at = x->known.read_at;
	return x->scheduled_at != 0;
}

/* clang-format off */
const struct promise backup_promises[] = {
	{ "backup", OBJECT_SERIES, "a recent backup exists",
	  "a backup, with a sample read back", backup_proved,
	  { "backup-target-taken", "backup-too-old", "backup-failed",
	    "backup-shrunk", "backup-of-other-data", "backup-missing" } },
	{ "backup-read", OBJECT_SERIES, "its backups can be restored",
	  "a rolling read of the whole repository", repository_proved,
	  { "backup-damaged" } },
	{ 0 },
};
/* clang-format on */
