/*
 * volume_report.h - a node's report of its volumes and paths, and the leader's
 * orders to the node. Each side sends its whole list again when it changes.
 *
 * An order is harmless even if it arrives late or comes from a replaced leader:
 * it identifies the copy by ID and epoch, and the node skips the order unless
 * that copy exists.
 */
#ifndef CORE_PROTOCOL_VOLUME_VOLUME_REPORT_H
#define CORE_PROTOCOL_VOLUME_VOLUME_REPORT_H

#include "core/model/volumes.h"

#define VOLUME_FACTS_MAX 20000 /* of one node */
#define VOLUME_PATHS_MAX 4096
#define VOLUME_EPOCH_MAX (UINT64_C(1) << 48)

enum copy_role {
	COPY_LIVE = 1, /* it is where tasks mount it */
	COPY_INCOMING, /* a move fills it */
	COPY_FORMER,
	COPY_DELETED, /* only a note that a user removed it */
	COPY_STANDBY, /* a recent state of another node's live copy */
	COPY_STILL,   /* a state of this node's live copy, for a backup */
	COPY_POINT,   /* the same for a restore point, with an ID of its own */
	COPY_ROLES
};

/* Containers write to a live copy only while peer promises not to take over. */
struct volume_guard {
	const char *peer;
	uint64_t number;
	/* The node adds these to what the disk says: */
	bool enforced;	 /* all supervisors obey */
	bool unanswered; /* the containers will soon be halted */
};

#define COPY_COMPLETE "complete" /* a file beside a copy's data */

/* A copy of a volume on a node. */
struct volume_fact {
	int role;	  /* enum copy_role */
	const char *name; /* may be empty, except for a live one */
	const char *id;	  /* empty: an earlier release or a user made it */
	uint64_t epoch;
	/* For an incoming copy: its move. For a live copy: the move that sealed
	 * it, after which no container starts on it. For a standby: the move
	 * that sealed it, after which it gets no syncs and grants no leases.
	 * For a still copy: as in its order. */
	const char *move;
	/* For an incoming copy: it has all data of the sealed copy, synced to
	 * disk. For a standby or still copy: it has the state as of the time
	 * as_of. */
	bool complete;
	int kind; /* enum volume_kind */
	uint64_t options;
	bool empty;
	struct opt_u64 size_bytes;
	int64_t as_of;	   /* also of a former standby */
	struct kvs labels; /* see protection.h */
	LIST_OF(struct volume_guard) guards;
	const char *lineage; /* see tracking.h */
	/* Its data has been replaced by a mount point or an empty directory. */
	bool is_replaced;
	/* Measured with the size. It changes with any file. */
	uint64_t activity;
	/* The result of a VOLUME_COMPARE, for as long as that order stands: */
	uint64_t comparison; /* enum copy_comparison */
	const char *damaged_file;
};

struct path_fact {
	const char *path;
	bool exists;
	bool shared;	      /* it is on a file system that hosts share */
	bool is_file;	      /* not a directory */
	bool is_with_volumes; /* it is on the file system of the volumes */
	const char *leads_to; /* if it is a symbolic link */
	bool is_empty;
	const char *writer; /* another program's container may write to it */
	const char *lineage;
	/* Of a tracked folder: */
	uint64_t
		swapped_in; /* the epoch whose tasks run on another one; or 0 */
	uint64_t replaced_in; /* the epoch whose directory it is not; or 0 */
	uint64_t activity;    /* as of a volume */
};

/* The transfer of a volume for a move, a pull for a move, or an order that
 * failed. */
struct volume_work {
	const char *move; /* empty: the order is of no move */
	const char *what; /* the volume's ID, or the image */
	/* The pull has ended, or further rounds would not get shorter. */
	bool ready;
	/* Of a fill: the verb that was carried out. */
	uint64_t round;
	uint64_t done_bytes, total_bytes;
	const char *err;
	const char *reason; /* the code of err */
};

/* How a sync finds the changed blocks of a volume. */
enum sync_method {
	SYNC_UNKNOWN, /* no sync has reported it yet */
	SYNC_REREAD,
	SYNC_CLONES,
	SYNC_SNAPSHOTS,
	SYNC_TRACKED, /* see write_tracking.h */
};

/* How a standby on this node is doing. */
struct standby_status {
	const char *id;
	const char *err;     /* of the last round */
	const char *reason;  /* the code of err */
	uint64_t pause_ms;   /* of the last good round */
	uint64_t done_bytes; /* of the first round, while it runs */
	bool is_overdue;     /* too old by the monotonic clock */
	bool freezes_much;   /* see FROZEN_PERCENT */
	/* All blocks were compared within STANDBY_CHECK_NS before this time, or
	 * later. 0: it is not known. */
	int64_t checked_at;
	const char *damage; /* damage found in the live copy, or empty */
	/* All leases granted to the home have expired. loss_ms is the time from
	 * the copy's timestamp to the first missed lease request. The tasks may
	 * have kept writing for another tail_ms; 0 means that an earlier
	 * release did not report it. */
	bool lapsed;
	uint64_t loss_ms, tail_ms;
	/* The home requests leases, but receives none: its tasks are frozen. */
	bool is_unheard;
	bool has_short_lease; /* no promise outlasts that of LEASE_SHORT_MS */
	/* While its source is being written, the time between its early syncs;
	 * otherwise 0. */
	uint64_t early_ms;
	bool is_final; /* it has the last sync of a home that has shut down */
	bool is_late;  /* no sync has succeeded within its max_loss_ms */
	/* This host or the home was shut down cleanly, and no sync followed. */
	bool missed_last_sync;
	/* Of the last good sync: an enum sync_method, and the reason for it. */
	uint64_t method;
	const char *method_why;
};

struct volume_report {
	LIST_OF(struct volume_fact) facts;
	bool cut; /* there are more than VOLUME_FACTS_MAX, or none is known */
	LIST_OF(struct path_fact) paths;
	LIST_OF(struct volume_work) work;
	LIST_OF(struct standby_status) standbys;
	/* Why the disk is unusable, or empty. If it is set, the facts may be
	 * outdated. */
	const char *disk_fault;
	const char *undeleted; /* the path of a removed copy whose files stay */
	bool has_docker;       /* or its directory of volumes */
	struct strings docker_volumes; /* those with a name and with files */
	/* The write that tracking has missed on the running kernel, or NULL. */
	const char *missed_write;
	/* The services whose kept anonymous volumes were deleted for lack of
	 * space in the last week, and when that last happened. */
	struct strings discarded;
	int64_t discarded_at;
};

enum volume_verb {
	/* Changes of the disk: */
	VOLUME_MAKE = 1, /* create the live copy */
	VOLUME_MARK,	 /* give the live copy a new ID and epoch */
	VOLUME_RETIRE,	 /* make a live or complete copy a former one */
	VOLUME_REVIVE,	 /* make a former copy the live one, and mark it */
	VOLUME_DROP,	 /* delete a copy that is not live */
	VOLUME_GUARD,
	VOLUME_UNGUARD,
	VOLUME_SEAL,
	VOLUME_UNSEAL,
	/* For a move: */
	VOLUME_OFFER,	/* let peer read the copy */
	VOLUME_RECEIVE, /* get it from peer */
	VOLUME_PULL,	/* get an image */
	VOLUME_KEEP,	/* a service needs the volume: do not prune it */
	/* All orders of one group are copied at one instant: */
	VOLUME_STANDBY, /* keep a standby of peer's live copy */
	VOLUME_STILL,	/* make a still copy, once, for the job in move */
	/* For the job in move, which fills a volume or folder from a snapshot:
	 */
	VOLUME_FILL, /* create an incoming copy, or a folder next to the path */
	VOLUME_SWAP, /* replace the path with that folder */
	VOLUME_UNFILL,	   /* delete that folder, or return the snapshot */
	VOLUME_COMPARE,	   /* compare a copy with its successor on peer */
	VOLUME_DROP_ASIDE, /* delete a folder that a SWAP has moved aside */
	VOLUME_VERBS
};

/* Constructed by the functions in verbs.h. */
struct volume_order {
	int verb;	  /* enum volume_verb */
	const char *name; /* of the volume; PULL: of the image */
	/* The copy that must be there; not for MAKE. RECEIVE: a former one to
	 * begin with, if there is one. FILL: the snapshot. STILL with the role
	 * COPY_POINT: the live copy. */
	int role;
	const char *was_id;
	uint64_t was_epoch;
	/* MAKE, MARK, REVIVE, RECEIVE: the copy's identity afterwards. The same
	 * applies to STANDBY, STILL, and the RETIRE of a sealed standby. */
	const char *id;
	uint64_t epoch;
	const char *move;
	const char *peer, *addr; /* a node's ID; RECEIVE: its "ip:port" */
	/* RECEIVE: the source is sealed. KEEP: its tasks would wait for it.
	 * RETIRE: a restore has filled the incoming copy, but not marked it.
	 * FILL: the snapshot itself becomes the copy. UNFILL: that is undone.
	 * STILL: it waits until no container has the source. */
	bool last;
	/* KEEP: the service. PULL: X-Registry-Auth. FILL: the path of a
	 * snapshot without a role. SWAP: the path for the folder that gives
	 * way. STILL: the ID of a point's snapshot that it is to refresh. */
	const char *text;
	struct kvs labels; /* MAKE, REVIVE: for a copy without a description */
	const char *group; /* STANDBY, STILL */
	/* STANDBY: */
	uint64_t every_ms, lease_ms;
	bool allows_short_lease;
	int64_t as_of; /* of the former copy to begin with */
	/* OFFER, STILL: the longest pause of the tasks. Also set for a STANDBY
	 * that must stay within IMPLIED_PAUSE_PART. */
	uint64_t pause_ms;
	uint64_t guard; /* GUARD, UNGUARD: its number */
	/* STANDBY: 0 without automatic failover. An OFFER has it only if its
	 * standby follows the writes; see sync_pace.h. */
	uint64_t max_loss_ms;
	/* OFFER, STILL: the cluster allows write tracking. An OFFER for a
	 * standby then has every_ms, too. */
	bool may_track;
};

/* A live copy or a folder whose home keeps a lineage; see tracking.h. */
struct tracked {
	const char *name, *id;
	uint64_t epoch;
	const char *lineage; /* the newest that the leader knows */
	bool is_open;	     /* the leader may still learn of a newer one */
	bool is_elsewhere;   /* the tables give it another home */
	/* A copy without a mark is from before the cluster knew the volume. */
	bool needs_mark;
	/* The node adds these for a job: */
	bool is_written, is_in_use;
	uint64_t activity; /* of a folder, at the last look */
};

struct volume_orders {
	LIST_OF(struct volume_order) all;
	struct strings paths;	  /* to report on */
	struct strings protected; /* volumes that a deletion only sets aside */
	LIST_OF(struct tracked) tracked;
	uint64_t incarnation; /* of the cluster; 0: begin no lineage yet */
	uint64_t writer;      /* for a job: random, and new for each daemon */
};

extern const struct type volume_fact_type, volume_report_type,
	volume_order_type, volume_orders_type, tracked_type,
	standby_status_type;

/* Sorts the facts and paths, and drops those that are invalid. The functions
 * below need a sorted report. */
void volume_report_tidy(struct volume_report *r);
/* Compares two facts in that order. */
int volume_fact_compare(const void *x, const void *y);
/* These return NULL if there is none. */
const struct volume_fact *volume_report_live(const struct volume_report *r,
					     const char *name);
/* For the other roles. epoch 0: any. */
const struct volume_fact *volume_report_copy(const struct volume_report *r,
					     enum copy_role role,
					     const char *id, uint64_t epoch);
const struct path_fact *volume_report_path(const struct volume_report *r,
					   const char *path);
const struct volume_work *volume_report_work(const struct volume_report *r,
					     const char *move,
					     const char *what);
const struct standby_status *
volume_report_standby(const struct volume_report *r, const char *id);
/* f may be NULL. */
const struct volume_guard *volume_fact_guard(const struct volume_fact *f,
					     const char *peer, uint64_t number);

/* Returns the role of the copy that a VOLUME_STANDBY or VOLUME_STILL writes. */
enum copy_role volume_order_mirror(const struct volume_order *o);
/* Returns whether f is a copy with this ID and epoch. f may be NULL. */
bool volume_fact_is(const struct volume_fact *f, const char *id,
		    uint64_t epoch);
/* Returns whether an order that changes the disk has something to do. */
bool volume_order_applies(const struct volume_order *o,
			  const struct volume_report *r);

/* For a move or a restore that has filled its incoming copy. Returns whether
 * the disk was reverted to a time before that. r may be NULL. */
bool volume_report_is_invalidated(const struct volume_report *r,
				  const char *move, const char *id,
				  uint64_t epoch);

#endif
