/* planted.c - deliberate bugs for the rules of backup.h; see ../planted.c. */
#include "core/api/problems/finders.h"
#include "core/backup/backups_impl.h"
#include "core/model/settings.h"
#include "core/protocol/backup/catalog.h"
#include "test/sim/backup/backup.h"

WRAP(void, capture_step, struct job_turn *t)
{
	if (planted_bug == BUG_NO_STOP && t->j->policy.mode == BACKUP_STOP)
		jobs_advance(t);
	else
		__real_capture_step(t);
}

WRAP(void, restic_step, struct job_turn *t)
{
	if (planted_bug == BUG_HALF_RESTORED && t->j->verb == BACKUP_RESTORE &&
	    t->task != NULL && t->task->status.state == TASK_FAILED)
		jobs_advance(t);
	else
		__real_restic_step(t);
}

WRAP(bool, series_is_gone, struct homes_view *v, const struct backup_series *s)
{
	return planted_bug != BUG_NO_RECOVERY && __real_series_is_gone(v, s);
}

WRAP(struct kvs, settings_update, const struct kvs *was, const struct kvs *sent,
     struct arena *a)
{
	return planted_bug == BUG_SETTINGS_GO
		       ? *sent
		       : __real_settings_update(was, sent, a);
}

WRAP(int64_t, due_too_old_at, struct homes_view *v,
     const struct backup_series *s)
{
	return planted_bug == BUG_NEVER_OLD ? BACKUP_NEVER
					    : __real_due_too_old_at(v, s);
}

/* A cluster ignores the claims that follow its own, or that none is there. */
WRAP(enum catalog_right, catalog_right, const struct catalog *c, struct err *e)
{
	const enum catalog_right right = __real_catalog_right(c, e);

	if ((planted_bug == BUG_ANY_CLAIM && right >= CATALOG_TO_OBJECT) ||
	    (planted_bug == BUG_ANY_PLACE && right == CATALOG_UNKNOWN))
		return CATALOG_OWNED;
	return right;
}

WRAP(const char *, catalog_lineage, const struct catalog *c)
{
	return planted_bug == BUG_NO_INQUIRY ? NULL : __real_catalog_lineage(c);
}

WRAP(bool, series_is_undone, const struct homes_view *v,
     const struct backup_series *s)
{
	return planted_bug != BUG_UNDONE && __real_series_is_undone(v, s);
}

WRAP(bool, backups_are_declined, const struct volume_object *o)
{
	return planted_bug == BUG_HALF_DRILL || __real_backups_are_declined(o);
}
