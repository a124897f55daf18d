/*
 * evidence.h - a node's periodic checks and their results. One table defines
 * the intervals of all checks, and one scheduler applies it. Pure.
 *
 * A single failed attempt proves nothing: the check is repeated soon, and
 * counts as failed only after several in a row. Only a success of the same
 * check ends a failure. A check that could not be run changes nothing.
 */
#ifndef CORE_MODEL_EVIDENCE_H
#define CORE_MODEL_EVIDENCE_H

#include "core/codec/type.h"

enum check_kind {
	CHECK_HOST,	/* its settings, its runtime and its routes */
	CHECK_PORTS,	/* connections from outside reach its open ports */
	CHECK_OVERLAY,	/* packets of each size reach the other hosts */
	CHECK_PROGRAMS, /* no task's program is stopped by a signal */
	CHECK_VISITORS, /* their connections to the proxy are completed */
	CHECK_DISK,	/* the disk of the volumes takes a write */
	CHECK_PROXY,	/* the proxy answers a request */
	CHECK_TASK,	/* the proxy can connect to a task */
	CHECK_KIND_COUNT,
};

/* A check is urgent while a failover depends on it. */
enum check_pace { PACE_USUAL, PACE_URGENT };

enum check_outcome {
	CHECK_NOT_RUN,
	CHECK_PASSED,
	CHECK_MISSED,
	CHECK_UNDECIDED, /* as if not run, but the misses so far still count */
};

/* Begins as zeros: the check is due. Times are monotonic. */
struct evidence {
	enum check_pace pace; /* the owner may change it at any time */
	uint64_t checked_ms;
	uint64_t proved_ms; /* 0: never */
	unsigned misses;    /* in a row */
	bool has_failed;
};

uint64_t evidence_due_ms(const struct evidence *e, enum check_kind kind);
/* Returns how long the check may wait for an answer. */
uint64_t evidence_timeout_ms(const struct evidence *e, enum check_kind kind);
void evidence_record(struct evidence *e, enum check_kind kind,
		     enum check_outcome outcome, uint64_t now_ms);
/* Returns the age of the last success plus one, for reports; 0: never. */
uint64_t evidence_age_ms(const struct evidence *e, uint64_t now_ms);

/* Each node reports its results when a verdict changes, and at the first
 * interval. Results expire if the leader receives no report for the second
 * interval. */
#define EVIDENCE_REPORT_MS UINT64_C(30000)
#define EVIDENCE_EXPIRY_MS UINT64_C(120000)

/* The verdict of a check of a node. Only failures are stored in the tables. */
struct check_verdict {
	const char *check;	    /* the kind of problem that a failure is */
	const char *cause, *remedy; /* empty: it has passed */
	struct strings peers; /* the IDs of nodes; "{1}" in cause names them */
	struct strings subjects; /* the ports or tasks that have failed */
	uint64_t age_ms;	 /* in reports: see evidence_age_ms() */
	int64_t since;		 /* in the tables: by the leader's clock */
};
extern const struct type check_verdict_type;

#endif
