/* checklist.c - the checklist's items about backups. */
#include "core/api/problems/checklist.h"

#include <string.h>

#include "core/backup/backups.h"
#include "core/base/shell_word.h"
#include "core/base/str.h"

/* Only these back ends of restic name a host. */
static bool
is_on_own_host(const struct audit *au, const char *repository)
{
	return (str_starts(repository, "s3:") ||
		str_starts(repository, "sftp:") ||
		str_starts(repository, "rest:")) &&
	       checklist_is_inside(au, strchr(repository, ':') + 1);
}

static bool
is_missing_target(const struct audit *au, struct unmet_item *ret)
{
	const struct backup_target *t = backups_target(au->env->state);

	if (t == NULL)
		ret->text = BACKUP_NO_TARGET;
	else if (t->read_only)
		ret->text =
			"the cluster has read-only access to its backup target";
	else if (str_starts(str_or(t->repository, ""), "/"))
		ret->text = "the backup target is a directory on the hosts, "
			    "and may be lost with them";
	else if (is_on_own_host(au, str_or(t->repository, "")))
		ret->text = "the backup target is inside this cluster, and "
			    "would be lost with it";
	ret->remedy = BACKUP_TARGET_REMEDY ", such as s3:https://HOST/BUCKET "
					   "at another site";
	return ret->text != NULL;
}

bool
backups_are_declined(const struct volume_object *o)
{
	return str_eq(kvs_get(&o->labels, LABEL_BACKUP), "off");
}

/* A schedule alone is not a backup, so the first backup must also have been
 * made. A target brings a default schedule, so only the cluster's setting can
 * leave a volume without one by mistake. */
static bool
is_missing_backups(const struct audit *au, struct unmet_item *ret)
{
	const struct volumes data = checklist_data(au);
	struct strings unscheduled = { 0 }, unsaved = { 0 };

	for (uint32_t i = 0; i < data.count; i++) {
		const struct volume_object *o = data.v[i];
		const struct backup_series *x =
			series_of_volume(au->env->state, o);

		if (backups_are_declined(o))
			continue;
		if (series_volume_policy(au->homes, o).schedule == NULL) {
			if (backup_has_label(state_cluster(au->env->state), o))
				checklist_add(au, &unscheduled, o->name);
		} else if (!series_protects(au->homes, x) &&
			   (x == NULL ||
			    !checklist_has_problem(au, &x->head))) {
			checklist_add(au, &unsaved, o->name);
		}
	}
	if (unscheduled.count > 0) {
		ret->text = arena_printf(
			au->a,
			"%s no backup schedule, because the cluster's setting "
			"is off",
			checklist_subject(au, "volume", &unscheduled));
		ret->remedy = "swarm update --backup-volumes @daily";
		return true;
	}
	ret->text = arena_printf(au->a, "%s no backup yet",
				 checklist_subject(au, "volume", &unsaved));
	ret->remedy =
		unsaved.count == 1
			? arena_printf(au->a, "swarm volume backup %s",
				       shell_word_show(au->a, unsaved.v[0]))
			: "swarm backup create";
	return unsaved.count > 0;
}

const struct checklist_item backup_checklist[] = {
	{ 50, "backup-target", is_missing_target },
	{ 60, "backups", is_missing_backups },
	{ 0 },
};
