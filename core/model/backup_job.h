/*
 * backup_job.h - the backup target, its series of backups, and the jobs that
 * run on it. core/backup maintains these objects.
 *
 * The target has several repositories of restic: "state", "images", and one for
 * each volume and folder. The tables do not list their snapshots.
 */
#ifndef CORE_MODEL_BACKUP_JOB_H
#define CORE_MODEL_BACKUP_JOB_H

#include "core/model/backup_policy.h"
#include "core/model/point.h"

struct backup_target {
	const char *repository; /* as restic's --repo */
	/* The credentials: the name of a secret, or else the text. */
	const char *secret, *credentials;
	bool no_prune;
	bool read_only;
	const char *key; /* the recovery key, as text */
	int64_t set_at;
};

enum backup_kind { BACKUP_OF_STATE = 1, BACKUP_OF_IMAGE, BACKUP_OF_VOLUME };

struct backup_subject {
	int kind; /* enum backup_kind */
	/* The volume's name, the folder's path, or the image with its
	 * digest. */
	const char *name;
	const char *repository; /* below the target */
	const char *volume_id;
};

/* The results of jobs that read the target; see core/protocol/backup/catalog.h.
 */
struct backup_evidence {
	uint64_t number, size_bytes; /* of the last backup */
	int64_t set_at;		     /* of the target at that backup */
	uint64_t usual_bytes;	     /* of the last that had not shrunk */
	bool has_shrunk, may_be_empty;
	uint64_t part, parts; /* to be read next; 0: a new turn begins */
	int64_t read_at;      /* when the last turn ended */
	bool is_damaged;
	/* Only for the state, and about the whole target: */
	uint64_t claim; /* the number of our last claim */
	bool is_taken;	/* another cluster claims it */
};

/* How a stack last used a volume. */
struct backup_usage {
	const char *stack;
	struct snapshot_uses mounts;
	bool is_data; /* a directory that the stack writes to */
};

/* The backups of one subject. The series is kept after its volume is
 * removed. */
struct backup_series {
	struct object head;
	struct backup_subject of;
	struct kvs labels;		     /* the own_labels of its volume */
	const char *unnamed_of, *unnamed_at; /* likewise */
	bool unnamed_by_mount;
	struct backup_usage usage;
	const char *node_id, *hostname; /* of the last good backup */
	/* When the volume last started empty. Retention ignores earlier
	 * backups, so that backups of the empty volume never displace them. */
	int64_t began_at;
	int64_t seen_news_at; /* names the volume's last news; 1: none */
	int64_t scheduled_at; /* when it got a schedule; 0: it has none */
	int64_t good_at;      /* the start of the last good backup; 0: none */
	int64_t tried_at;     /* the end of the last attempt */
	uint64_t failures;    /* in a row */
	const char *err, *reason;
	bool is_unseen; /* no client waited for the last attempt */
	/* The cluster was restored, and this data has not been restored yet.
	 * new_home is the node that will receive it, once chosen. */
	bool is_lost;
	const char *new_home;
	struct backup_evidence known;
	/* For the last good backup: its volume's epoch, and the log index at
	 * which it finished. 0 if an earlier release made the backup. */
	uint64_t good_epoch, good_index;
	const char *good_run, *good_lineage;
	/* A user has since restored another backup, or promoted an earlier
	 * copy. */
	bool is_passed_over;
	bool was_unwanted; /* series_is_unwanted(), at the last step */
	bool is_missing;   /* a job could not find it in the target */
	/* The target may have newer data than the volume's copy of this epoch.
	 */
	uint64_t doubted_epoch;
	const char *restored_run; /* the run that made the restored backup */
	/* The image was pulled, so its tasks do not wait for its restore. */
	bool tries_registry;
	/* Of the state: when access was revoked that its last backup may still
	 * grant; or 0. */
	int64_t outdated_at;
};

enum backup_verb {
	BACKUP_SAVE = 1,
	BACKUP_RESTORE, /* the state is written to the task's log */
	BACKUP_LIST,
};

/*
 * SAVE of a volume:    QUEUED BEFORE CAPTURE AFTER RESTIC ENDED
 *  without a pause:    QUEUED BEFORE CAPTURE RESTIC AFTER ENDED
 * RESTORE of a volume: QUEUED RESTIC COMMIT ARRIVE ENDED
 *  for a fill:         QUEUED RESTIC ENDED
 * all others:          QUEUED RESTIC ENDED
 *
 * A failure leads to ENDED; after BEFORE, by way of AFTER.
 */
enum backup_phase {
	BACKUP_QUEUED = 1,
	BACKUP_BEFORE,
	BACKUP_CAPTURE,
	BACKUP_RESTIC,
	BACKUP_AFTER,
	BACKUP_COMMIT,
	BACKUP_ARRIVE,
	BACKUP_ENDED,
};

/* A user's choices for one job. */
struct backup_options {
	bool takes_over;  /* the target, from another cluster */
	bool accepts;	  /* back up the volume although it has lost data */
	bool repairs;	  /* the repository */
	bool salvages;	  /* restore whatever is intact */
	const char *path; /* restore only this */
	/* LIST: list the directory at path, or keep the files at path in the
	 * task's container for the client to copy. */
	bool browses, fetches;
};

/* The part of a job in a fill (point.h), whose ID is the job's run. */
struct backup_delivery {
	/* Of the fill's incoming copy that the job writes; or empty. */
	const char *volume_id;
	uint64_t epoch;
	bool is_optional; /* the fill continues if the job fails */
};

struct backup_job {
	struct object head;
	int verb; /* enum backup_verb */
	struct backup_subject of;
	/* Shared by the jobs of one command or scheduled time. Their volumes
	 * are captured at the same instant. */
	const char *run;
	struct backup_policy policy;
	const char *node_id;
	uint64_t epoch; /* of the volume at the start; 0: there was none */
	/* RESTORE. of.volume_id is that of the volume that it fills. */
	const char *as;	      /* that volume's name */
	const char *snapshot; /* the beginning of its ID; or else .. */
	int64_t at; /* the last backup up to this time; 0: the latest */
	uint64_t next_epoch;
	bool recovers; /* it was started because of is_lost */
	bool inquires; /* LIST: it was started because of doubted_epoch */
	bool verifies; /* LIST: it also reads all of the latest backup */

	int phase; /* enum backup_phase */
	int64_t started_at;
	/* The jobs of one run and group are captured at one instant. Those of
	 * different groups do not wait for each other. */
	const char *group;
	uint64_t repeats;	/* how often it has returned to the queue */
	const char *attempt_id; /* that has sealed its snapshot; empty: run */
	int64_t phase_at;	/* when the phase, or the wait in it, began */
	const char *task_id;	/* of this phase */
	const char *restic_id;	/* the task that has run restic */
	const char *waits;
	int64_t data_at; /* of the snapshot that was stored or restored */
	const char *result, *err, *reason;

	struct backup_options options;
	const char *lineage; /* SAVE: of the volume at the start */
	bool probes;	     /* BEFORE: the target is still to be tried */
	bool marks_copy;     /* RESTORE: as in struct backup_order */
	bool is_partial;     /* RESTORE: some files were damaged */
	bool is_by_hand;     /* SAVE: a schedule's backups do not displace it */
	bool is_detached;    /* SAVE: its client does not wait for the result */
	/* RESTORE: is_joint means that the run includes other volumes, which
	 * all switch together. A job with follows set uses the backup that was
	 * made together with the first job's. */
	bool is_joint, follows;
	const char
		*made_by; /* RESTORE: the run of its backup; may be unknown */
	struct backup_delivery *delivery; /* NULL: it is not for a fill */
	/* The job only reads, from the target of another cluster. NULL for the
	 * cluster's own target, and once the job has ended. */
	struct backup_target *source;
	/* The disk space that it has asked for; see core/backup/demand.h. */
	uint64_t room_bytes;
	const char *room_node_id;
	bool awaits_room;
};

extern const struct type backup_target_type, backup_series_type,
	backup_job_type, backup_options_type, backup_usage_type;
extern const struct enum_names backup_kind_names, backup_verb_names,
	backup_phase_names;

/* Returns whether j restores a volume, and then makes the new copy live. */
bool backup_job_commits(const struct backup_job *j);
/* Returns whether two jobs have the same run and group. */
bool backup_jobs_share_group(const struct backup_job *x,
			     const struct backup_job *y);

#endif
