/* backed_up.h - what the tables say about the backups of volumes, which
 * core/backup makes. */
#ifndef CORE_MANAGER_HOMES_BACKED_UP_H
#define CORE_MANAGER_HOMES_BACKED_UP_H

#include "core/manager/homes/view.h"
#include "core/model/backup_job.h"
#include "core/model/reason/reason.h"

/* Returns the cluster's target, or NULL. */
const struct backup_target *backups_target(const struct state *s);
/* Returns whether the cluster has LABEL_BACKUP_FETCH. */
bool backups_only_fetch(const struct state *s);

/* Returns NULL if there is none. */
const struct backup_series *series_of_volume(const struct state *s,
					     const struct volume_object *o);
/* Returns whether s is global, and mounts o on o's home. */
bool series_is_of_global(const struct state *state, const struct service *s,
			 const struct volume_object *o, struct arena *a);
/* Returns such a service, or NULL. */
const struct service *series_global_user(struct homes_view *v,
					 const struct volume_object *o);
/* Returns whether o is next to a compose file, and tasks only read it. */
bool series_is_configuration(struct homes_view *v,
			     const struct volume_object *o);
/* Returns whether the last backup has writes that a rollback has undone. */
bool series_is_undone(const struct homes_view *v,
		      const struct backup_series *s);
/* Returns whether series_is_undone() is true, or a user has otherwise chosen
 * older data. */
bool series_is_unwanted(const struct homes_view *v,
			const struct backup_series *s);
/* Returns a message that the last backup was undone, and how to choose a
 * backup. */
const char *series_undone_text(const struct backup_series *s, struct arena *a);
/* Record that a user has replaced the data of o, either with a backup or with a
 * copy of this epoch. */
void series_note_choice(struct homes_view *v, const struct volume_object *o,
			bool passes_over_last);
void series_note_return(struct homes_view *v, const struct volume_object *o,
			uint64_t epoch);
/* Returns whether a user has reverted to data other than that of the last
 * backup. A restore would undo that choice. */
bool series_is_of_other_data(const struct homes_view *v,
			     const struct backup_series *s);
/* Returns whether the target was configured again since the last backup, for
 * example after its disk was replaced. That backup may be gone. */
bool series_is_unconfirmed(const struct state *state,
			   const struct backup_series *s);
/* Returns whether the target has a sound backup of the volume's present data. s
 * may be NULL. */
bool series_protects(const struct homes_view *v, const struct backup_series *s);

/* Returns whether the backup of o was taken after a copy with this lineage. */
bool series_is_ahead_of(const struct homes_view *v,
			const struct volume_object *o, const char *lineage);
/* Returns a clause that names the backup of o if that is newer than a standby
 * of this time and epoch; otherwise "". */
const char *series_newer_text(const struct homes_view *v,
			      const struct volume_object *o, int64_t as_of,
			      uint64_t epoch, struct arena *a);

/* Returns whether all volumes of j's group have had their first hook. */
bool capture_is_due(const struct state *s, const struct backup_job *j);
bool backups_stop_users(const struct state *s, const char *volume_id);
/* Returns whether a backup keeps t's slot stopped, or kept it stopped after
 * since_ns. */
bool backups_stopped_slot(const struct state *s, const struct task *t,
			  int64_t since_ns);
/* Returns why tasks wait while a job asks the target for newer data, or NULL.
 */
const struct why *series_doubt(const struct state *state,
			       const struct backup_series *s, struct arena *a);
/* Returns why no task may run on the volume for now, or NULL. */
const struct why *backups_hold_volume(struct homes_view *v,
				      const struct volume_object *o);

/* Returns whether the present target may be missing the repository of s, which
 * may be NULL. There must be a target. */
bool series_is_new_to_target(const struct state *state,
			     const struct backup_series *s);

#endif
