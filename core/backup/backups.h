/*
 * backups.h - the leader's controller of backups. It keeps a series for
 * everything that must be backed up (series.c, coverage.c, images.c), starts
 * jobs when they are due (due.c), and takes each through its phases (jobs.c,
 * capture.c, restore.c). restic runs as a system task (restic.c), and its
 * findings stay in the series (evidence.c).
 *
 * It keeps nothing in memory. Queries for the volumes are in homes/backed_up.h.
 *
 *  1. At most one job writes to a repository, and none while one restores.
 *  2. A restore fills a new copy. The volume switches to it only when it is
 *     complete, and the previous copy is kept.
 *  3. No task starts while its data is still waiting to be restored.
 */
#ifndef CORE_BACKUP_BACKUPS_H
#define CORE_BACKUP_BACKUPS_H

#include "core/api/feature_node.h"
#include "core/api/problems/checklist.h"
#include "core/manager/homes/backed_up.h"

#define BACKUP_NEVER INT64_MAX
#define BACKUP_CANCELLED "a user cancelled it"
#define BACKUP_NO_TARGET "no backup target is configured"
#define BACKUP_TARGET_REMEDY "swarm backup target set REPOSITORY"

extern const struct feature backup_feature;
extern const struct control_handler backup_handlers[];
extern const struct finder backup_problems[];
extern const struct promise backup_promises[];
extern const struct checklist_item backup_checklist[];

/* Returns whether the volume's own label, or its service's, says "off". */
bool backups_are_declined(const struct volume_object *o);

/* ---- coverage.c ---------------------------------------------------------- */

/* Once there is a target, each volume in use has a schedule by default. */
struct backup_policy series_volume_policy(struct homes_view *v,
					  const struct volume_object *o);
/* Returns whether a service or container that wants backups uses o. */
bool coverage_is_used(struct homes_view *v, const struct volume_object *o);
/* The same, but also true for an unused named volume that has files. */
bool coverage_has_data(struct homes_view *v, const struct volume_object *o);
/* Returns whether t is a running container that is meant to stay. */
bool coverage_has_container(const struct task *t);
/* These return the paths and volumes that cannot be backed up, and that no
 * label excludes. */
struct strings coverage_service_gaps(struct homes_view *v,
				     const struct service *s);
struct strings coverage_container_gaps(struct homes_view *v,
				       const struct task *t);
const char *coverage_gap_text(const struct strings *gaps, struct arena *a);
/* Returns whether the cluster backs up all volumes by default. */
bool coverage_is_promised(const struct state *state);

/* ---- images.c ------------------------------------------------------------ */

struct series_list {
	const struct backup_series **v;
	uint32_t count;
};
/* pin may be NULL. The result is in a. */
struct backup_subject series_image_subject(const char *image,
					   const struct image_pin *pin,
					   struct arena *a);
/* Returns NULL if the image of s has no series, as a built-in one. */
const struct backup_series *series_of_image(struct homes_view *v,
					    const struct service *s);
/* Returns the series of all images that the object needs to run. */
struct series_list series_of_images(struct homes_view *v,
				    const struct object *o);

/* ---- series.c ------------------------------------------------------------ */

extern const struct backup_subject series_state;

/* Returns NULL if there is none. */
const struct backup_series *series_get(const struct homes_view *v,
				       const struct backup_subject *of);
/* Returns whether a service, secret, config or deployment is newer than the
 * last backup of the state. */
bool series_state_is_outdated(const struct homes_view *v);
/* Returns the volume's series, and creates it if necessary. */
const struct backup_series *series_need(struct homes_view *v,
					const struct volume_object *o);
/* Returns the repository of the first volume with this name. */
const char *series_repository(const char *name, struct arena *a);
struct backup_policy series_policy(struct homes_view *v,
				   const struct backup_subject *of);
/* "volume data", "the cluster's state" */
const char *series_word(const struct backup_subject *of, struct arena *a);
/* Returns whether a restored cluster should restore this data: it has a backup,
 * and no running node has a copy. */
bool series_is_gone(struct homes_view *v, const struct backup_series *s);
/* Returns whether that restore is left to the user, because several volumes
 * have the same name. */
bool series_is_left(struct homes_view *v, const struct backup_series *s);

/* ---- usage.c ------------------------------------------------------------- */

/* Returns how a stack uses the volume of s, or else how one last did. */
struct backup_usage usage_of_series(struct homes_view *v,
				    const struct backup_series *s);

/* ---- due.c --------------------------------------------------------------- */

/* Returns from when the last good backup is too old; BACKUP_NEVER while the
 * next one is not due. */
int64_t due_too_old_at(struct homes_view *v, const struct backup_series *s);
/* Adds a copy of like, with a new ID. */
struct backup_job *due_add_job(struct homes_view *v, uint64_t *rand_state,
			       const struct backup_job *like);
/* Adds the job that backs up the subject, and those for its partners. Returns
 * the first, or NULL if the run already includes the subject. */
struct backup_job *due_add_run(struct homes_view *v, uint64_t *rand_state,
			       const struct backup_subject *of,
			       const char *run);
/* Returns the other volumes that are backed up at the same instant as o: the
 * volumes of its tasks and of its stack that have the same schedule. */
struct volumes due_partners(struct homes_view *v,
			    const struct volume_object *o);
/* Returns the first time after after_ns, or BACKUP_NEVER. */
int64_t due_next(const char *schedule, int64_t after_ns);
/* Returns the time after which work that was due at due_ns counts as
 * overdue. */
int64_t due_late_at(const char *schedule, int64_t due_ns);

/* ---- restore.c, restic.c ------------------------------------------------- */

/* Returns the best node for the restore of o, or NULL. */
const struct node_object *restore_choose_node(struct homes_view *v,
					      const struct volume_object *o);
/* Returns the target's credentials, in a; NULL if their secret is gone. */
const char *restic_credentials(const struct state *s,
			       const struct backup_target *t, struct arena *a);

/* ---- requests: target.c, hold.c ------------------------------------------ */

void control_backup_key(struct control *c);
void control_backup_key_set(struct control *c);
void control_hold_inspect(struct control *c);
void control_hold_end(struct control *c);
void control_target_inspect(struct control *c);
void control_target_set(struct control *c);
void control_target_remove(struct control *c);
/* Checks the target from which a request reads. If from is NULL, that is the
 * cluster's own, and *ret is NULL too. The result is in a. */
struct backup_location;
int backups_read_source(const struct state *s,
			const struct backup_location *from, struct arena *a,
			struct backup_target **ret, struct err *e);
/* Returns NULL after an error reply if the cluster has no backup target. */
const struct backup_target *control_backup_target(struct control *c);

#endif
