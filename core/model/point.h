/*
 * point.h - restore points, and the jobs that fill volumes from them.
 * core/point maintains these objects.
 *
 * A restore point is the state of a stack at one time: its specs, and a
 * snapshot of each volume and folder. Each snapshot is stored on the node that
 * had the data.
 */
#ifndef CORE_MODEL_POINT_H
#define CORE_MODEL_POINT_H

#include "core/model/stack/stack_undo.h"

/* Labels of any service of a stack. */
#define LABEL_POINT "swarm.point" /* a schedule */
#define LABEL_POINT_KEEP LABEL_POINT ".keep"
#define LABEL_POINT_ON_DEPLOY LABEL_POINT ".on-deploy"
#define POINTS_MAX 200 /* of one stack */
/* The managers put this on the services of a preview. It names the source. */
#define LABEL_PREVIEW "swarm.preview-of"
#define LABEL_PREVIEW_EXPIRES "swarm.preview-expires"
/* "true" exempts a service from isolation (core/api/isolation.h). The managers
 * put OUTSIDE_AUTO on the other services of a new copy. */
#define LABEL_OUTSIDE "swarm.outside"
#define OUTSIDE_AUTO "auto"

/* A task that had the data. */
struct snapshot_use {
	const char *service;
	uint64_t slot;
	const char *target; /* the path in its container */
	bool is_global;
	const char *unnamed_of; /* the key of an anonymous volume's name */
	const char *subpath;	/* only in a series of backups */
};
struct snapshot_uses {
	struct snapshot_use *v;
	uint32_t count;
};

struct snapshot {
	const char *name; /* of the volume; or the folder's path */
	const char *volume_id;
	uint64_t epoch;
	const char *node_id, *hostname;
	/* The ID of the copy with the role COPY_POINT. If it is empty, a
	 * rollback has set the data aside instead: as the former copy of that
	 * epoch, or as the folder at path. */
	const char *id, *path;
	struct snapshot_uses uses;
	int64_t as_of;	 /* by its node's clock */
	bool is_damaged; /* a fill found it damaged */
	/* What needed its disk space, such as "a backup"; empty: it exists. */
	const char *deleted_for;
	/* While it is taken: the snapshot of a deleted point that it reuses. */
	const char *base_id;
	/* If it is in the backup target instead: restic's ID of the backup, and
	 * the run that made it. */
	const char *backup_id, *backup_run;
	/* Computed for the API. Only a fill stores the size. */
	uint64_t size_bytes, done_bytes;
	const char *trouble; /* why it cannot be used now */
};
struct snapshots {
	struct snapshot *v;
	uint32_t count;
};

enum point_origin {
	POINT_BY_HAND = 1,
	POINT_BY_SCHEDULE,
	POINT_BEFORE_DEPLOY,
	POINT_BEFORE_RETURN,
	POINT_FOR_COPY, /* consumed by a fill */
	POINT_FOUND,	/* on a disk; it is newer than the restored tables */
};
enum point_phase {
	POINT_TAKING = 1,
	POINT_READY,
	POINT_FAILED,
	POINT_DELETING
};

struct point {
	struct object head;
	const char *stack;	/* empty: it has only snapshots */
	uint64_t entry, number; /* users call it "ENTRY.NUMBER" */
	int origin;		/* enum point_origin */
	const char *author, *message;
	int phase; /* enum point_phase */
	const char *err;
	struct snapshots snapshots;
	struct strings uncovered; /* data of which it has no snapshot */
	bool is_optional; /* the deployment continues if the point fails */
	/* Internal: */
	struct stack_state state;
	bool has_worked;   /* its version of the stack had succeeded */
	bool stops_deploy; /* it failed, so the deployment must be reverted */
	bool awaits_room;  /* see core/backup/demand.h */
	bool gives_way;	   /* it undoes a return, until its room is needed */
	bool is_loss;	   /* a filling disk has deleted its snapshots */
};

/*
 *   WAITING -> COPYING -> STOPPING -> COMMITTING -> ARRIVING -> ENDED
 *                 `-- without a stack to restore ------^
 *
 * A carry (data migration) begins with STOPPING, and continues with WAITING.
 * Until the commit, a failure leads to CLEANING, and changes nothing.
 */
enum fill_phase {
	FILL_WAITING = 1, /* for its point, or for restic */
	FILL_COPYING,
	FILL_STOPPING,
	FILL_COMMITTING,
	FILL_ARRIVING,
	FILL_CLEANING,
	FILL_ENDED,
};
enum fill_purpose { FILL_RETURN = 1, FILL_CLONE, FILL_PREVIEW, FILL_CARRY };

struct fill_item {
	struct snapshot from; /* with the uses of the volume that it fills */
	const char *name, *volume_id;
	uint64_t epoch; /* at the start; 0: the volume is new */
	uint64_t next_epoch;
	/* For a folder: where the current folder is moved, and whether that has
	 * happened. */
	const char *aside;
	bool is_swapped;
	bool moves; /* there is no room for a copy, so it takes the snapshot */
};

struct fill {
	struct object head;
	int purpose;	   /* enum fill_purpose */
	const char *stack; /* receives the data; empty for a clone */
	const char *point_id;
	const char *author, *message;
	int phase; /* enum fill_phase */
	const char *waits, *err;
	int64_t ended_at;
	LIST_OF(struct fill_item) items;
	/* Its data comes from the backup target, by the jobs whose run is the
	 * fill's ID. Its point then has only the stack's state. */
	bool is_from_backup;
	bool awaits_room; /* see core/backup/demand.h */
	/* After the commit of a return: */
	uint64_t entry;
	const char *undo; /* the name of the point that undoes it */
	/* The listeners of the restored state, for which its entry waits.
	 * Before the commit, those of the state that it replaces. */
	struct strings listeners;
	/* Computed for the API, never stored: */
	uint64_t done_bytes, total_bytes;
};

extern const struct type point_type, snapshot_type, snapshot_use_type,
	fill_type, fill_item_type;
extern const struct enum_names point_origin_names, point_phase_names,
	fill_phase_names;

/* Returns "41.2", or the ID of a point without a stack. */
const char *point_name(const struct point *p, struct arena *a);
/* Returns whether f takes the snapshots of its point instead of copies. */
bool fill_uses_up(const struct fill *f);

#endif
