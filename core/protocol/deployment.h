/*
 * deployment.h - the answer to OP_STACK_PROGRESS, which lets a client follow an
 * entry of a stack's history (core/model/stack_entry.h). The leader makes all
 * decisions; the client only prints them.
 *
 * Parameters: record is the entry's ID; without it, the answer has only Newest.
 * With since=DIGEST and wait=MS, the leader answers when its Digest differs, or
 * after that time. With brief=true, the digest ignores the details that only a
 * terminal shows.
 */
#ifndef CORE_PROTOCOL_DEPLOYMENT_H
#define CORE_PROTOCOL_DEPLOYMENT_H

#include "core/model/stack_entry.h"

/* Less than a manager waits for an answer. */
#define DEPLOYMENT_WAIT_MS_MAX 8000

enum condition {
	CONDITION_STARTING = 1,
	CONDITION_VERIFYING, /* its tasks run, but not yet for long enough */
	CONDITION_READY,
	CONDITION_COMPLETED, /* a job */
	CONDITION_SCHEDULED, /* a job that runs later */
	CONDITION_STOPPED,
	CONDITION_FAILED,
};

struct service_progress {
	const char *id, *name;
	int condition; /* enum condition */
	uint64_t running, wanted;
	const char *detail;  /* why a task waits or has failed; or empty */
	bool has_warnings;   /* OP_DATA_WARNINGS may have some */
	const char *task_id; /* whose log explains a long wait; or empty */
};

struct deployment {
	uint64_t newest; /* the number of the stack's newest entry; or 0 */
	const char *digest;
	int phase;  /* enum entry_phase */
	int result; /* enum entry_result */
	const char *why;
	LIST_OF(struct service_progress) services;
	const char *blocker; /* the service that the others wait for */
	const char *waits;   /* what else it is waiting for, or empty */
	const char *warning;
	const char *answer; /* of a request that was pending and has run */
	struct entry_failure *failure;
	/* After a failure or an automatic rollback: whether the stack is up. */
	const char *availability;
	/* While it is running: how to roll back, if that is possible. */
	const char *way_back;
	/* Without a record: the services with published ports that would fail a
	 * deployment now. Only id, name and detail are set. */
	LIST_OF(struct service_progress) faults;
};

extern const struct type deployment_type;

static inline bool
condition_is_settled(enum condition c)
{
	return c >= CONDITION_READY && c != CONDITION_FAILED;
}

#endif
