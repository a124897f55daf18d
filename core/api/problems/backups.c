/* backups.c - backups that are too old or have failed, and restores that are
 * still to come. */
#include "core/manager/backups/backups.h"

#include "core/api/problems/finders.h"
#include "core/base/str.h"
#include "core/base/time_text.h"

static const char *
remedy_of(const struct search *s, const struct backup_series *x)
{
	const char *first = x->failures > 0 ? "correct that, then: " : "";

	if (backups_target(s->env->state) == NULL)
		return BACKUP_TARGET_REMEDY;
	if (x->of.kind != BACKUP_OF_VOLUME)
		return arena_printf(s->a, "%sswarm backup create", first);
	return arena_printf(s->a, "%sswarm volume backup %s", first,
			    x->of.name);
}

static bool
is_too_old(const struct search *s, const struct backup_series *x)
{
	return x->scheduled_at != 0 && !x->is_lost &&
	       (backups_target(s->env->state) == NULL ||
		due_too_old_at(s->homes, x) <= s->env->now.wall_ns);
}

bool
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

/* Without a schedule, the user has seen the command fail. */
bool
find_backup_failed(const struct search *s, const void *object,
		   struct problem *ret)
{
	const struct backup_series *x = object;

	if (x->failures == 0 || x->scheduled_at == 0 || x->is_lost ||
	    str_eq(x->err, BACKUP_CANCELLED))
		return false;
	ret->cause =
		arena_printf(s->a, "the last backup of %s failed: %s",
			     series_word(&x->of, s->a), str_or(x->err, ""));
	ret->remedy = remedy_of(s, x);
	return true;
}

bool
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
	ret->remedy = "see: swarm backup jobs; to give it up: swarm backup "
		      "cancel JOB";
	return true;
}
