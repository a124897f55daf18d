/*
 * volumes.h - a node's side of volumes: it knows the copies on its disk,
 * reports them to the leader, and carries out the leader's orders when no
 * container is in their way. The agent starts no task on a copy that is
 * outdated or sealed.
 */
#ifndef CORE_NODE_VOLUMES_VOLUMES_H
#define CORE_NODE_VOLUMES_VOLUMES_H

#include "core/agent/agent.h"
#include "core/base/list.h"
#include "core/node/volumes/last_sync.h"
#include "core/node/volumes/lease.h"
#include "core/node/volumes/looks.h"
#include "core/node/volumes/disk_probe.h"
#include "core/node/volumes/write_hints.h"
#include "core/protocol/volume/volume_job.h"

struct node;

/* Recurring work that runs one job at a time. */
struct volume_chore {
	uint64_t job; /* 0: none runs */
	uint64_t began_ms, due_ms;
	struct arena arena; /* has its last result */
};

struct node_volumes {
	/* The agent reads this. Its report has the failed orders as work. */
	struct volume_gate gate;
	struct arena orders_arena, busy_arena;
	bool outdated; /* a client has changed the disk during the job */
	bool started;  /* the driver does jobs */
	struct volume_chore change, paths, measure;
	/* Not 0: a copy has failed then, and no look at the paths has followed.
	 */
	uint64_t copy_failed_ms;
	struct volume_report sizes;
	uint64_t retry_ms;     /* for orders that failed */
	struct list transfers; /* transfer.c */
	struct list mirrors;   /* mirrors.c */
	struct list comparers; /* comparisons.c */
	struct node_leases leases;
	bool is_resumed; /* an earlier daemon has run under this node's ID */
	struct node_looks looks;
	struct shutdown_record shutdown;
	struct disk_probe probe;
	struct last_sync last_sync;
	struct write_hints hints;
	/* lineages.c: */
	uint64_t writer;	/* as in struct volume_orders */
	struct strings written; /* volumes that count as being written */
	struct arena written_arena;
	uint64_t writers_hash, advance_ms;
	bool is_advance_due; /* with the next JOB_CHANGE */
	uint64_t orders_ms;  /* until then, tasks with data wait for orders */
	uint64_t last_job;
	bool dirty;    /* hash is out of date */
	uint64_t hash; /* of the report; 0: there is none yet */
};

void volumes_init(struct node *n);
void volumes_step(struct node *n);
uint64_t volumes_deadline(const struct node *n);
void volumes_fini(struct node *n);

void volumes_take_orders(struct node *n, const struct volume_orders *orders);
void volumes_take_result(struct node *n, const struct volume_result *r);
/* A task has failed, perhaps because something changed on the disk. */
void volumes_doubt(struct node *n);
/* A task was prepared, which may have created folders that were missing. */
void volumes_seek_folders(struct node *n);
/* Returns whether a live copy or a folder may be copied. */
bool volumes_is_good(const struct node *n, const char *name);
/* The report is valid for this step. It is NULL until the disk was read. */
struct volume_report *volumes_report(struct node *n);

/* Returns a job with a new ID, for the caller to fill in from the step's
 * arena. */
struct volume_job *volumes_job(struct node *n, enum volume_job_kind kind);
void volumes_cancel(struct node *n, uint64_t job);
/* Records the new timestamps and lineages after a job that found no changes (a
 * look). Returns false if a scan is needed to learn them. */
bool volumes_take_look(struct node *n, const struct volume_orders *of,
		       const struct volume_report *found, int64_t began_ns);

/* ---- lineages.c ---------------------------------------------------------- */

void lineages_step(struct node *n);
uint64_t lineages_deadline(const struct node *n);
void lineages_take_orders(struct node *n);
/* Before next takes the place of the sizes. */
void lineages_take_sizes(struct node *n, const struct volume_report *next);
/* For a JOB_CHANGE or a JOB_PATHS. */
void lineages_fill_job(struct node *n, struct volume_job *j);

/* ---- transfer.c: a move's rounds and images, on the target --------------- */

void transfers_step(struct node *n);
uint64_t transfers_deadline(const struct node *n);
void transfers_result(struct node *n, const struct volume_result *r);
/* A pull has ended. error is "" after a success. */
void transfers_pulled(struct node *n, const char *image, const char *error);
void transfers_report(struct node *n, struct volume_report *to);
void transfers_fini(struct node *n);

/* ---- mirrors.c: the rounds of standbys and still copies ------------------ */

void mirrors_take_orders(struct node *n);
void mirrors_step(struct node *n);
uint64_t mirrors_deadline(const struct node *n);
/* Returns false if the result is of another job. */
bool mirrors_result(struct node *n, const struct volume_result *r);
void mirrors_report(struct node *n, struct volume_report *to);
/* Makes the volume's standby run one sync that starts after the first call with
 * this nonce. Returns the progress of that sync. */
enum last_sync_word mirrors_hurry(struct node *n, const char *id,
				  uint64_t epoch, uint64_t nonce);
/* The primary node has seen a write to the volume. */
void mirrors_take_hint(struct node *n, const char *id);
void mirrors_fini(struct node *n);

/* ---- comparisons.c: old copies and their successors ---------------------- */

void comparisons_take_orders(struct node *n);
void comparisons_step(struct node *n);
uint64_t comparisons_deadline(const struct node *n);
/* Returns false if the result is of another job. */
bool comparisons_result(struct node *n, const struct volume_result *r);
/* Adds the results to the facts. */
void comparisons_report(struct node *n, struct volume_report *to);
void comparisons_fini(struct node *n);

#endif
