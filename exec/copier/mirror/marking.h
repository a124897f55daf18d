/*
 * marking.h - how a sender uses the tracker (exec/copier/tracker/tracker.h) in
 * one round. core/protocol/volume/write_tracking.h has the rules.
 *
 * Only the rounds of a standby enrol files, and run the rolling audit. A copy
 * on the sender's host uses the marks of files that a standby has enrolled.
 */
#ifndef EXEC_COPIER_MIRROR_MARKING_H
#define EXEC_COPIER_MIRROR_MARKING_H

#include "core/protocol/volume/write_tracking.h"
#include "exec/copier/mirror/catalog.h"
#include "exec/copier/mirror/mirror.h"
#include "exec/copier/tracker/tracker.h"

/* State that the volumes of a sync share. */
struct marking_round {
	const struct mirror_sender *config;
	struct tracker_client client;
	bool has_greeted;
	bool has_relied; /* on marks, since the last marking_check() */
};

struct marking {
	struct marking_round *round;
	const struct mirror_tracking *config;
	struct catalog_tracking state; /* goes into the catalog at the commit */
	struct write_load load;	       /* of the current pass */
	bool is_on;		       /* passes ask the tracker */
	bool has_begun; /* in this pass, which has read some files without it */
};

/* Decides is_on. This may start the tracker, so never call it in a pause. */
void marking_update(struct marking *t);
/* Adds to the load, and turns tracking on if that has become too much. */
void marking_count(struct marking *t, struct write_load more, bool is_paused);
/* Asks about a file. Returns whether a pass may rely on the ranges. */
bool marking_ask(struct marking *t, struct tracker_question q);
/* Notes that a pass has relied on them, and returns the time. */
uint64_t marking_rely(struct marking *t);
/* Call it after each pass. Fails if the pass has relied on a tracker that may
 * have missed events without noticing. */
int marking_check(struct marking_round *r, struct err *e);
/* Returns why the volume is tracked, or why not, in a. */
const char *marking_why(const struct marking *t, struct arena *a);

/* ---- audit.c ------------------------------------------------------------- */

struct audit_config {
	int data;
	struct catalog *catalog;
	struct write_audit slices;
	bool is_throttled; /* leave a third of the time to other disk users */
};
/* Compares the blocks without a mark with the catalog. Returns 1 if there were
 * any, 0, or -errno. After a missed write, it deletes the catalog, so that the
 * next round compares the whole copy, and fails. */
int audit_run(struct marking *t, struct audit_config config, struct err *e);

#endif
