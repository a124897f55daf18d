/*
 * lineage.h - the history of a copy of data, used to compare two copies. A name
 * and an epoch are not enough to identify data: disks can be cloned or reverted
 * to snapshots, and rehearsals create copies that look the same. No clocks are
 * involved.
 *
 * A lineage is a text that fits into a file name, with numbers in hex:
 *
 *   INCARNATION_PERIOD-COUNT_PERIOD-COUNT...       the newest period first
 *
 * A period is the time in which one daemon writes to one copy, and has a random
 * ID. The count grows through all periods. A copy that is reverted to a
 * snapshot begins a new period at its old count, and so never catches up with
 * what it has lost.
 *
 * NULL, "" and invalid texts mean that a copy has no lineage, like copies from
 * releases before 0.4.0.
 */
#ifndef CORE_MODEL_LINEAGE_H
#define CORE_MODEL_LINEAGE_H

#include "core/model/objects.h"

#define LINEAGE_PERIODS_MAX 10 /* older ones are forgotten */

/* The relation of x to y. */
enum lineage_relation {
	LINEAGE_SAME = 1,
	LINEAGE_ANCESTOR,
	LINEAGE_DESCENDANT,
	/* x has dropped all periods from y's time. It is newer, but cannot
	 * prove that it contains the writes of y. */
	LINEAGE_FAR_AHEAD,
	LINEAGE_DIVERGED, /* each may have writes missing in the other */
	LINEAGE_FOREIGN,  /* they have no known past in common */
};
enum lineage_relation lineage_compare(const char *x, const char *y);
/* Returns whether x may replace y. Always true if y has no lineage. */
bool lineage_continues(const char *x, const char *y);

enum lineage_cause {
	LINEAGE_OPENED = 1, /* nothing changes within a period */
	LINEAGE_COPIED,	    /* for a standby, a move or a backup */
	LINEAGE_WRITTEN,
};
struct lineage_step {
	enum lineage_cause cause;
	uint32_t period;      /* 0: as before */
	uint32_t incarnation; /* 0: as before */
};
/* Returns the lineage after the step, in a. Only a step with a period and an
 * incarnation starts a new lineage; otherwise a copy without a lineage yields
 * NULL. */
const char *lineage_advance(const char *lineage, struct lineage_step step,
			    struct arena *a);
/* Returns x with only its newest period and those that y knows. Without this,
 * restarts would make an outdated x forget its past, and appear to be far
 * ahead. */
const char *lineage_keep_fork(const char *x, const char *y, struct arena *a);
/* Returns whether x continues y by more than being copied. The tables record
 * only such changes, so the syncs of an idle volume do not reach the log. */
bool lineage_is_news(const char *x, const char *y);

bool lineage_is_valid(const char *lineage);
/* Returns the incarnation of the cluster that last used the copy, or 0. */
uint32_t lineage_incarnation(const char *lineage);
/* Derives a period or incarnation ID from a random string. */
uint32_t lineage_id_of(const char *id);
/* Returns a number that is new at each restore of the cluster, and never 0. */
uint32_t cluster_incarnation(const struct cluster *c);

#endif
