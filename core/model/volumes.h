/*
 * volumes.h - where data is: the volumes and folders of all nodes, and their
 * moves. core/manager/homes maintains these objects.
 *
 * A volume has one primary node, its home. Its epoch rises whenever another
 * copy becomes the live one, and each copy on a disk is marked with the
 * volume's ID and an epoch. So a node can tell an old copy from the current
 * one.
 */
#ifndef CORE_MODEL_VOLUMES_H
#define CORE_MODEL_VOLUMES_H

#include "core/model/objects.h"

enum volume_kind {
	VOLUME_PLAIN = 1, /* a directory below ROOT/volumes: it can move */
	VOLUME_DEVICE,	  /* its options mount something of its host */
	VOLUME_SHARED,	  /* its options mount a file server, or memory */
	VOLUME_FOLDER,	  /* the source of a bind mount; its name is the path */
};

enum volume_state {
	VOLUME_NEW = 1,	 /* its home must create it */
	VOLUME_FOUND,	 /* exists on its home, but without its mark */
	VOLUME_ARRIVING, /* its home must revive the copy of was_epoch */
	VOLUME_THERE,
};

/* A slot uses the volume. It names the service by its name, so that a service
 * that is removed and created again finds its data. */
struct volume_claim {
	const char *service;
	uint64_t slot; /* 0: all tasks of a job */
};

/* How a copy's contents compare with those of its successor; see
 * core/manager/homes/successor.h. These numbers are stored and sent. */
enum copy_comparison {
	COMPARISON_NONE,
	COMPARISON_DUE,
	COMPARISON_SAME, /* the successor has each of its blocks */
	/* The only differences are in files that were written or removed since.
	 */
	COMPARISON_CHANGED,
	COMPARISON_DAMAGED, /* a file differs, although it was not written */
};

/* A copy that is not the live one. */
struct volume_copy {
	const char *node_id;
	uint64_t epoch;
	int64_t left_at;
	/* A move copied all its data to the new home. Other copies are kept
	 * until a user removes them, unless their lineage shows that they are
	 * ancestors. */
	bool superseded;
	int64_t until; /* of an ancestor: when it is deleted; 0: not known */
	bool expired;  /* its node should delete it */
	/* The service continued with an empty volume because of
	 * --reschedule-after. */
	bool given_up;
	/* The time span of this copy's writes that was lost in an automatic
	 * failover. */
	int64_t lost_ns;
	/* A standby took over with all writes, but not all of its blocks were
	 * verified. */
	bool was_synced;
	uint64_t comparison;	  /* enum copy_comparison */
	const char *damaged_file; /* for COMPARISON_DAMAGED */
	bool is_deleted; /* deleted by a user, who can still undo that */
	/* This copy was live without the tables knowing it. A user must choose
	 * between the copies. */
	bool is_rival;
};

/* A node that keeps a recent copy; see core/manager/homes/standbys.h. */
struct volume_standby {
	const char *node_id;
	/* The volume's epoch, as long as the live copy continues the data that
	 * this standby follows. Otherwise the standby must become a former
	 * copy: with this epoch if it is above the volume's, and otherwise with
	 * its own. */
	uint64_t epoch;
	bool expired; /* its node should delete it */
	/* The home may write only while it has a lease from this node. Each
	 * such requirement gets a new number; 0 means none. */
	uint64_t guard;
	bool armed; /* the home enforces the lease, so failover is safe */
	/* The timestamp of the copy when its last guard ended. The next guard
	 * waits for another sync. */
	int64_t failed_as_of;
};

/* The last change to the data; each is an event. */
enum volume_turn {
	VOLUME_MOVED = 1,
	VOLUME_EMPTIED,	    /* tasks continue without the data on from */
	VOLUME_ABANDONED,   /* the same, by a user's command */
	VOLUME_PROMOTED,    /* another copy became the live one */
	VOLUME_FAILED_OVER, /* a standby did, without a user */
	VOLUME_RESTORED,    /* from a backup */
};
/* Why the cluster has moved a volume to keep its services running. */
enum move_cause { MOVE_FOR_REBOOT = 1, MOVE_FOR_SHUTDOWN, MOVE_FOR_SPACE };
struct volume_news {
	int turn; /* enum volume_turn */
	int64_t at;
	const char *from; /* hostname */
	int64_t as_of;	  /* PROMOTED: when that copy was left; or 0 */
	int64_t lost_ns;  /* after a failover: the span of lost writes */
	int cause;	  /* MOVED: enum move_cause, or 0 */
	/* PROMOTED along with another volume: the epoch that the promoted copy
	 * had. Otherwise 0. */
	uint64_t epoch;
};

struct volume_object {
	struct object head;
	const char *name; /* unique among the volumes of its home */
	int kind;	  /* enum volume_kind */
	int state;	  /* enum volume_state */
	/* The primary node. If empty, there is none, and the volume is
	 * recreated for its next task. */
	const char *node_id;
	const char *hostname; /* of its home, which may be removed */
	uint64_t epoch, was_epoch;
	uint64_t options; /* volume_options_hash() */
	LIST_OF(struct volume_claim) claims;
	int64_t claimed_at; /* 0: no service has used it */
	LIST_OF(struct volume_copy) copies;
	struct volume_news news;
	/* The last failover that lost writes, until a user has decided. */
	struct volume_news *loss;
	struct kvs labels;     /* see core/protocol/volume/protection.h */
	struct kvs own_labels; /* those of "volume create" */
	LIST_OF(struct volume_standby) standbys;
	uint64_t last_guard;
	/* The newest known lineage of its data (lineage.h), or empty. */
	const char *lineage;
	const char *cloned_for; /* a preview, which may delete it; or empty */
	/* The name of the volume or folder that it was cloned or restored from,
	 * if that is another one (core/api/isolation.h); or empty. */
	const char *copy_of;
	/* For an anonymous volume: the key that its name is derived from, and
	 * its path in the container. Otherwise empty. */
	const char *unnamed_of, *unnamed_at;
	bool unnamed_by_mount; /* the image does not declare that path */
	/* The epoch that the last rollback gave the volume, and the log index
	 * whose data it restored. 0 if there was no rollback, or if other data
	 * has since replaced the restored data. */
	uint64_t back_epoch, back_index;
};

/*
 *   COPYING -> STOPPING -> COMMITTED -> DONE
 *      +----------+------> FAILED
 *
 * One change of this object commits the move of all its volumes. Their objects
 * follow.
 */
enum move_phase {
	MOVE_COPYING = 1, /* while the tasks run */
	MOVE_STOPPING,	  /* they stop, and the last difference is sent */
	MOVE_COMMITTED,
	MOVE_DONE,
	MOVE_FAILED,
};
enum move_way {
	MOVE_BY_COPY = 1,
	MOVE_BY_STANDBY, /* the target's standby gets one last round */
	MOVE_TAKEOVER,	 /* use the standby as it is: the source is lost */
};
#define MOVE_CANCELLED "a user cancelled it"
struct move_item {
	const char *id, *name;
	uint64_t epoch, next_epoch;
};
struct volume_move {
	struct object head;
	const char *from, *to; /* nodes */
	LIST_OF(struct move_item) items;
	int phase;		/* enum move_phase */
	int way;		/* enum move_way */
	int64_t as_of, lost_ns; /* of a takeover, as in struct volume_news */
	/* True if a user requested the move; false if the tasks have to leave
	 * the node. */
	bool asked;
	int cause; /* enum move_cause, or 0 */
	/* There is no time to read the whole standby before the switch. */
	bool skips_check;
	uint64_t failures;	  /* of the attempts before it */
	const char *why, *reason; /* FAILED */
	int64_t ended_at;
	int64_t retry_at; /* FAILED: no automatic move before this time */
};

extern const struct type volume_object_type, volume_move_type;
extern const struct enum_names volume_kind_names, volume_turn_names,
	move_phase_names, move_way_names, move_cause_names;

/* Returns a number above the epochs of all its copies and standbys. */
uint64_t volume_next_epoch(const struct volume_object *v);
/* Returns NULL if there is none. */
struct volume_copy *volume_copy_on(const struct volume_object *v,
				   const char *node_id, uint64_t epoch);
struct volume_standby *volume_standby_on(const struct volume_object *v,
					 const char *node_id);
const struct move_item *move_item_of(const struct volume_move *m,
				     const char *volume_id);

/* These change an object that is not committed. */
struct volume_copy *volume_add_copy(struct volume_object *v,
				    const char *node_id, uint64_t epoch,
				    int64_t now_ns);
void volume_remove_copy(struct volume_object *v, const char *node_id,
			uint64_t epoch); /* if there is one */
/* Does nothing if the node has one. */
void volume_add_standby(struct volume_object *v, const char *node_id,
			uint64_t epoch);
/* An invalid lineage counts as none. */
void volume_set_lineage(struct volume_object *v, const char *lineage);
/* Keeps the sources of finished moves until a user removes them, because the
 * copy that received their data may be lost. */
void volume_keep_copies(struct volume_object *v);

/*
 * The transitions. Nothing else changes a volume's epoch, state or home. They
 * assert their premises, so check what a node reports first.
 *
 * The epoch never falls. It rises whenever another copy becomes the live one,
 * and the copy that loses is recorded.
 */

/* Initializes a volume without a home, whose copies on disk have this epoch. */
void volume_begin(struct volume_object *v, const char *name,
		  enum volume_kind kind, uint64_t epoch);
/* Returns whether the home of a new volume has a former copy with its epoch.
 * Restored tables may meet a copy that was made after their backup. The node
 * would set each new copy with that mark aside, too, until volume_set_home()
 * has raised the epoch. */
bool volume_epoch_is_taken(const struct volume_object *v);
/* Makes n the home. Either n must create the volume, or it already has it,
 * perhaps as the same host under a new name or ID. */
void volume_set_home(struct volume_object *v, const struct node_object *n,
		     enum volume_state state);
/* Adopts a directory of the volume's name that already exists on its home, and
 * still has to be marked. */
void volume_take_found(struct volume_object *v);
/* Records whether a folder exists on its home, or must be recreated. */
void volume_set_folder(struct volume_object *v, bool exists);
/* Makes the directory at its home the live copy. its_epoch is that of the
 * directory's mark, or 0 without one. A folder keeps its state. */
void volume_accept(struct volume_object *v, uint64_t its_epoch);
/* Adopts n's live copy, which has the volume's ID and this epoch. Returns the
 * copy that it replaces, or NULL. */
struct volume_copy *volume_adopt(struct volume_object *v,
				 const struct node_object *n,
				 uint64_t its_epoch, int64_t now_ns);
/* The commit of a move, whose source must be recorded as a copy. */
void volume_move_home(struct volume_object *v, const struct volume_move *m,
		      const char *hostname);
/* Makes the former copy of this epoch on n the live one. Returns whether it
 * replaces another live copy. */
bool volume_promote(struct volume_object *v, const struct node_object *n,
		    uint64_t epoch, int64_t now_ns);
/* Records that the home no longer has a copy, and drops the claims of all
 * slots. */
void volume_forget_home(struct volume_object *v);
/* Makes the live copy a former one, raises the epoch, and leaves the volume
 * without a home. Returns that copy, or NULL if there is none. */
struct volume_copy *volume_leave_home(struct volume_object *v,
				      enum volume_turn turn, int64_t now_ns);
/* Makes the copy of next_epoch that a job has filled on n the live one. A
 * folder has already been moved into place. */
void volume_take_filled(struct volume_object *v, const struct node_object *n,
			uint64_t next_epoch, int64_t now_ns);
/* Makes the nodes delete the volume and all its copies. */
void volume_give_up(struct volume_object *v, int64_t now_ns);
void move_end(struct volume_move *m, const char *why, int64_t now_ns);

/* Returns whether s receives syncs from the live copy. s may be NULL. */
static inline bool
volume_standby_follows(const struct volume_object *v,
		       const struct volume_standby *s)
{
	return s != NULL && s->epoch == v->epoch && !s->expired;
}

/* Returns whether any standby follows. v may be NULL. */
bool volume_has_standby(const struct volume_object *v);

static inline bool
move_is_active(const struct volume_move *m)
{
	return m->phase < MOVE_DONE;
}

#endif
