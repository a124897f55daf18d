/*
 * mirror.h - keeps copies of volumes that are in use. After a round, the copies
 * have what the volumes had at one instant, as copier.h describes it, except
 * for access times. After a failure or a power cut, either all copies have the
 * state of the previous round, or all have the state of this one.
 *
 * The sender knows from its catalog what the copy has. So it can find the last
 * differences while the writers pause, without waiting for the network. The
 * receiver collects the differences in journals, commits, and applies them.
 *
 *   the directory of a copy     _data, state; next, journal.N and moved in a
 *                               round
 *                               checked, source-damage: see scrub.h
 *   the sender's directory      the catalog or snapshots; may be deleted any
 * time
 *
 * Both sides should be confined: see exec/os/confine.h.
 */
#ifndef EXEC_COPIER_MIRROR_MIRROR_H
#define EXEC_COPIER_MIRROR_MIRROR_H

#include "core/base/arena.h"
#include "core/protocol/volume/volume_job.h"
#include "exec/copier/copier.h"

#define MIRROR_VOLUMES_MAX 64 /* of one round */
#define MIRROR_NOT_AT_REST "a volume needs a round of its own"

/* The last two need subvolume_can_snapshot(). */
enum mirror_way {
	MIRROR_BY_CATALOG,
	MIRROR_BY_SNAPSHOTS, /* see series.h */
	/* The sender's directory belongs to a copy that is changed in place,
	 * and a snapshot becomes that copy's _data. */
	MIRROR_AS_SNAPSHOT,
};

/* See marking.h. */
struct mirror_tracking {
	const char *name;     /* of the volume */
	const char *obstacle; /* why it must not be tracked; or NULL */
	/* For a standby: the pause that the exact method may take, and the time
	 * between two rounds. */
	uint64_t budget_ms, every_ms;
	uint64_t ahead_ms; /* for tests: added to the rolling audit's clock */
	bool verifies;	   /* the round begins with a full audit */
};

/* All descriptors are borrowed. */
struct mirror_sender {
	size_t count;
	int data[MIRROR_VOLUMES_MAX], catalogs[MIRROR_VOLUMES_MAX];
	enum mirror_way ways[MIRROR_VOLUMES_MAX];
	int watchers[MIRROR_VOLUMES_MAX]; /* see watch.h; 0: none */
	struct mirror_tracking trackings[MIRROR_VOLUMES_MAX];
	int tracker;	 /* a connection; 0: none */
	bool has_missed; /* a tracker has missed a write on this kernel */
	struct copier_stream stream;
	bool is_local; /* compression would be pointless */
	bool is_last;  /* no later round can fix what the watcher missed */
	bool is_eager; /* for tests: each volume and file counts as large */
	uint64_t settle_ms; /* as in struct copier_sender */
	uint64_t limit_ms;  /* of a pause; 0: unknown */
	/* Freezes all writers, and returns the time at which they resume
	 * automatically (clock_mono_ms()). The pause will take at least
	 * needs_ms. Not called if nothing has changed. */
	int (*pause)(void *ctx, uint64_t needs_ms, uint64_t *ret_until_ms,
		     struct err *e);
	/* Fails if a writer has run since. */
	int (*resume)(void *ctx, struct err *e);
	void (*missed)(void *ctx); /* an audit has failed; may be NULL */
	void *ctx;
};
/* Returns false if the volume is known to be small, or cannot be watched. */
bool mirror_wants_watcher(int catalog, int data);
/* Returns false if the volume is known to be too small for a tracker. */
bool mirror_may_need_tracker(int catalog);
int mirror_send(const struct mirror_sender *config, struct err *e);

struct mirror_receiver {
	size_t count;
	int dirs[MIRROR_VOLUMES_MAX];
	int watchers[MIRROR_VOLUMES_MAX]; /* of their _data; 0: none */
	struct copier_stream stream;
	const char *label; /* one line, for the state */
	/* Without journals: a failure leaves the copies without a state. */
	bool in_place;
	/* Much may have changed, so busy files are also sent before the pause.
	 */
	bool is_behind;
	bool only_looks; /* as in struct volume_job */
	enum volume_check check;
	uint64_t every_ms; /* between two rounds, for CHECK_DUE */
	void (*progress)(void *ctx, uint64_t bytes); /* may be NULL */
	void *ctx;
};
struct mirror_method {
	uint64_t method; /* enum sync_method */
	char why[ERR_MSG_MAX];
};
struct mirror_result {
	struct mirror_method methods[MIRROR_VOLUMES_MAX];
	uint64_t bytes_differed, bytes_on_wire;
	uint64_t pause_ms;
	/* As in struct volume_result: */
	bool is_checked, was_repaired, is_at_rest, has_changed;
};
/* Returns whether an earlier round has had to look at many names. */
bool mirror_copy_wants_watcher(int dir);
/* Call this first, before the process is confined. Each copy must be locked and
 * settled. */
int mirror_prepare(const struct mirror_receiver *config, struct err *e);
int mirror_receive(const struct mirror_receiver *config,
		   struct mirror_result *ret, struct err *e);

/* ---- the state of a copy ------------------------------------------------- */

struct mirror_state {
	int64_t as_of; /* by the receiver's clock; 0: the copy is incomplete */
	const char *label;
};
/* _data has that state only when the copy is settled. */
struct mirror_state mirror_state_of(int dir, struct arena *a);
/* Sets the state of a copy that was not created by a round. */
int mirror_set_state(int dir, struct mirror_state state, struct err *e);
/* Returns a descriptor that holds the lock. Waits for a few seconds, then fails
 * with -EBUSY. */
int mirror_lock(int dir, struct err *e);
/* Completes or undoes a round that was interrupted, in a confined process. */
int mirror_settle(int dir, struct err *e);
/* Call this before anything else changes _data. */
int mirror_forget(int dir, struct err *e);

/* ---- a copy on the sender's host, with its catalog ----------------------- */

/* Syncs the catalog, and returns about how many bytes it describes; 0 if it is
 * not that of the copy's state. */
uint64_t mirror_cataloged_bytes(int dir, int catalog);
/* Fails with -EBADMSG if the content of a file differs from such a catalog.
 * Changes the working directory. */
int mirror_check_copy(int dir, int catalog, struct err *e);

#endif
