/*
 * volume_job.h - the work on volumes that a node gives its driver, and the
 * results. A child process does each job.
 *
 *    CHANGE   -> DONE       carries out the orders, if any; lists all copies
 *    PATHS    -> DONE       looks at the paths
 *    MEASURE  -> DONE       lists all copies with their sizes
 *    RECEIVE  -> PROGRESS, any number; then DONE       one round of the order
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
	JOB_CANCEL,
};
struct volume_job {
	uint64_t kind; /* enum volume_job_kind */
	uint64_t id;
	struct volume_orders orders;
	struct share_identity identity; /* RECEIVE; the driver adds it */
};

enum volume_result_kind {
	RESULT_DONE = 1,
	RESULT_PROGRESS,
	/* Without a job: */
	RESULT_STALE,	/* the copies may have changed */
	RESULT_CREATED, /* a client created or fills the live copy in facts */
	RESULT_REMOVED, /* a client has removed it */
};
struct volume_result {
	uint64_t kind; /* enum volume_result_kind */
	uint64_t job;
	/* work has the orders of a CHANGE that failed. */
	struct volume_report report;
	/* RECEIVE */
	uint64_t done_bytes, total_bytes, differed_bytes;
	const char *err; /* the whole job failed; or empty */
	bool again;	 /* it was the connection that failed */
};

extern const struct type volume_job_type, volume_result_type;

#endif
