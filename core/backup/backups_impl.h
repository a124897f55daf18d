/* backups_impl.h - shared by the files of this folder. */
#ifndef CORE_BACKUP_BACKUPS_IMPL_H
#define CORE_BACKUP_BACKUPS_IMPL_H

#include "core/backup/backups.h"
#include "core/manager/controllers_impl.h"
#include "core/protocol/backup/order.h"

#define FEATURE "backup"
#define MINUTE_NS (60 * NS_PER_S)
#define HOUR_NS (60 * MINUTE_NS)
#define DIGEST_LEN 64

/* One step of one job. */
struct job_turn {
	struct controllers *m;
	struct plan *p;
	struct homes_view *v;
	struct arena *a;
	const struct backup_job *j;
	const struct volume_object *o; /* or NULL */
	const struct task *task;       /* of the phase; or NULL */
};

/* jobs.c */
void jobs_step(struct controllers *m, struct plan *p);
struct backup_job *jobs_edit(struct job_turn *t);
const char *jobs_copy(struct job_turn *t, const char *text);
/* Returns the target that the job uses, or NULL. */
const struct backup_target *jobs_target(const struct job_turn *t);
/* Advances the job to its next phase. */
void jobs_advance(struct job_turn *t);
/* The first reason stays. */
void jobs_fail(struct job_turn *t, const char *fmt, ...) printf_like(2, 3);
/* Fails the job once this wait has lasted for limit_ns; 0: never. */
void jobs_wait(struct job_turn *t, const char *what, int64_t limit_ns);
/* Returns why t->task has failed; "" if it has not, NULL while it runs. */
const char *jobs_outcome(struct job_turn *t);
/* Returns the other job on its volume for which j has to wait, or NULL. */
const char *jobs_awaited(struct homes_view *v, const struct backup_job *j);
bool jobs_node_is_up(const struct homes_view *v, const char *node_id);

/* The phases: capture.c, restic.c, restore.c */
void capture_hook(struct job_turn *t);
void capture_step(struct job_turn *t);
void restic_step(struct job_turn *t);
void restore_commit(struct job_turn *t);
void restore_arrive(struct job_turn *t);

void capture_orders(struct homes_view *v, struct addressed_orders *to);
void restore_orders(struct homes_view *v, struct addressed_orders *to);
/* Returns whether the job's node has listed the copy that restic has filled. */
bool restore_is_reported(const struct homes_view *v,
			 const struct backup_job *j);
/* Returns whether the restore would bring back data that a rollback has undone,
 * without the user asking for that. */
bool restore_is_of_undone(const struct homes_view *v,
			  const struct backup_job *j);
/* Returns the node to which a lost volume is restored, or NULL. */
const struct node_object *restore_new_home(struct job_turn *t);

/* repeat.c */
/* Returns whether the job, which ends with an error, can be tried again. */
bool repeat_is_possible(struct job_turn *t);
/* Returns whether the job has to start over, because a partner does. */
bool repeat_is_due(struct job_turn *t);
void repeat_queue(struct job_turn *t);
bool repeat_is_queued(const struct backup_job *j);
/* Returns true if the queued job is a repetition that cannot begin yet. */
bool repeat_waits(struct job_turn *t);
/* Returns the ID under which the group's snapshots are taken. It changes with
 * each repetition, because a node may report an earlier snapshot at any time.
 */
const char *repeat_attempt_id(struct homes_view *v, const struct backup_job *j);

/* demand.c */
/* Returns whether the queued job has to wait for room on the node. */
bool demand_holds_job(struct job_turn *t, const char *node_id);
/* Ends a backup's claim on room. It asks again before it begins. */
void demand_forget_job(struct job_turn *t);

/* together.c */
/* Returns why a restore must not use the copy that it has filled, or NULL. Sets
 * *ret_waits if other volumes have to catch up first. */
const char *together_obstacle(struct job_turn *t, bool *ret_waits);
/* Returns false while a job that follows has to wait for the first. */
bool together_follow(struct job_turn *t);

/* evidence.c */
/* Returns the lineage of the data that the job saves. */
const char *evidence_lineage(const struct job_turn *t);
void evidence_describe(struct job_turn *t, struct backup_order *o);
void evidence_note(struct job_turn *t, const struct backup_facts *f);

/* inquiry.c */
/* The cluster was restored, and resumes. */
void inquiry_doubt(struct homes_view *v, uint64_t *rand_state,
		   const struct backup_series *s);
/* Starts the inquiry job, unless the target has already answered. s may be
 * NULL. */
void inquiry_begin(struct homes_view *v, uint64_t *rand_state,
		   const struct backup_series *s);
/* Called for each step of the inquiry job, and when it finishes. */
void inquiry_watch(struct job_turn *t);
void inquiry_note(struct job_turn *t, const struct backup_facts *f);

/* images.c */
/* Adds the missing series of images, and puts all their names into used. */
void series_add_images(struct homes_view *v, struct map *used);
const char *series_image(const struct service *s, struct arena *a);
bool series_is_restic(const struct state *state,
		      const struct backup_subject *of);
/* Returns a node that is up and can export the image, or NULL. */
const struct node_object *series_image_node(const struct homes_view *v,
					    const char *image);
/* Returns whether j is a backup that has no such node. It delays no other. */
bool series_job_awaits_image(const struct homes_view *v,
			     const struct backup_job *j);
void series_await_image(struct job_turn *t);

/* usage.c */
void usage_follow(struct homes_view *v, const struct backup_series *s);

/* series.c */
void series_step(struct plan *p);
/* The series of the cluster state and of lost volumes are always in focus. */
struct object_span series_in_focus(struct homes_view *v);
/* Records the end of a job. */
void series_note(struct job_turn *t);
/* Compares images by name, too, because they all share one repository. */
bool series_is_same(const struct backup_subject *x,
		    const struct backup_subject *y);
const struct backup_series *series_find_or_add(struct homes_view *v,
					       const struct backup_subject *of);
/* Writes the SHA-256 of x and y, joined by a space, in hex. */
void series_digest(const char *x, const char *y, char ret[DIGEST_LEN + 1]);

/* Returns about how many backups are due in 30 days: 1 to BACKUP_PARTS_MAX. */
uint64_t due_count_in_month(struct homes_view *v,
			    const struct backup_series *s);
void due_step(struct controllers *m, struct plan *p);

/* ---- revoked.c ---- */

/* The state of the leader's controller. */
struct revocations {
	bool has_news;
	int64_t last_at;
};
/* Returns whether the change ends access that an earlier backup grants. */
bool revoked_by(const struct change *c);
void revoked_step(struct revocations *r, struct homes_view *v);

#endif
