/*
 * volume_job.h - the work on volumes that a node gives its driver, and the
 * results. A child process does each job.
 *
 *    CHANGE   -> DONE       carries out the orders, if any; lists all copies
 *    PATHS    -> DONE       looks at the paths
 *    MEASURE  -> DONE       lists all copies with their sizes
 *    PROBE    -> DONE       writes to the disk, and syncs
 *    RECEIVE  -> PROGRESS, any number; then DONE       one round of the order
 *    STANDBY, STILL         the same, for the orders of one group
 *    EXPORT                 a STILL that the driver starts for a client
 *    FILL                   the same, for a VOLUME_FILL, SWAP or UNFILL
 *    COMPARE  -> DONE       its one fact has the result of the order
 *    WATCH    -> PROGRESS with the IDs of the orders' volumes that were
 *                written, as facts; DONE only after a failure
 *    CANCEL                 the job reports nothing more
 */
#ifndef CORE_PROTOCOL_VOLUME_VOLUME_JOB_H
#define CORE_PROTOCOL_VOLUME_VOLUME_JOB_H

#include "core/protocol/volume/volume_report.h"
#include "core/protocol/sharing.h"

enum volume_job_kind {
	JOB_CHANGE = 1,
	JOB_PATHS,
	JOB_MEASURE,
	JOB_RECEIVE,
	JOB_STANDBY,
	JOB_STILL,
	JOB_PROBE,
	JOB_CANCEL,
	JOB_FILL,
	JOB_COMPARE,
	JOB_WATCH,
	JOB_EXPORT,
};
/* Which blocks of its copy a sync reads from the disk and verifies. */
enum volume_check {
	CHECK_NONE,
	CHECK_DUE, /* those that are due */
	CHECK_ALL,
	CHECK_ANEW, /* all, by comparing the whole copy with the source */
};
struct volume_job {
	uint64_t kind; /* enum volume_job_kind */
	uint64_t id;
	struct volume_orders orders;
	struct share_identity identity; /* the driver adds it, for a peer */
	bool has_tunnel; /* the driver passes a connection, and no identity */
	/* STANDBY: the last sync failed or was long ago, or the home is
	 * shutting down. The sync then scans all files before its pause. */
	bool is_behind;
	/* STANDBY: the job is a look, and may cover several groups. It reports
	 * the timestamps and lineages of their copies if none has changed, and
	 * fails otherwise. It never pauses a task, and commits nothing. */
	bool only_looks;
	uint64_t check; /* enum volume_check */
};

enum volume_result_kind {
	RESULT_DONE = 1,
	RESULT_PROGRESS,
	/* Without a job: */
	RESULT_STALE,	/* the copies may have changed */
	RESULT_CREATED, /* a client created or fills the live copy in facts */
	RESULT_REMOVED, /* a client has removed it */
	/* From a sender to the driver, which answers with a volume_pause. facts
	 * has the names; the pause will take at least pause_ms. */
	RESULT_PAUSE,
};
struct volume_result {
	uint64_t kind; /* enum volume_result_kind */
	uint64_t job;
	/* work has the orders of a CHANGE that failed. standbys has checked_at
	 * and damage for each order of a STANDBY that could open its copies.
	 * After a look, facts has their id, as_of and lineage. */
	struct volume_report report;
	/* Of a round: */
	uint64_t done_bytes, total_bytes, differed_bytes, pause_ms;
	/* STANDBY: all blocks were compared and right; some were wrong. */
	bool is_checked, was_repaired;
	bool is_at_rest;  /* STANDBY: a look would have been enough */
	bool has_changed; /* STANDBY: contents or names have differed */
	const char *err;  /* the whole job failed; or empty */
	uint64_t reason;  /* enum reason, of err */
	bool again;	  /* it was the connection that failed */
	bool disk_failed; /* CHANGE, PROBE: it was the disk */
};

#define SNAPSHOT_DAMAGED "its snapshot has lost files, or they were changed"
#define VOLUME_PAUSE_BROKEN "a task started or stopped during the pause"
#define VOLUME_PAUSE_TOO_SHORT                                                 \
	"the changed files could not be read within a pause of %s%s: raise "   \
	"the label " LABEL_MAX_PAUSE ", or see \"swarm pool --help\""

/* The tasks that write to some volumes. */
struct volume_pause {
	struct strings tasks;
	uint64_t hash;	   /* changes when one starts */
	uint64_t limit_ms; /* of their pause */
	const char *err;
	uint64_t reason; /* enum reason, of err */
};

extern const struct type volume_job_type, volume_result_type, volume_pause_type;

#endif
