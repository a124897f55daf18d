/*
 * transitions.h - the phases through which each job on data, and each rollout,
 * may pass. transitions.c has one table for each workflow.
 *
 * The simulator checks every transaction against these tables. The daemon does
 * not: stored data that made it abort would make every new leader abort, too.
 */
#ifndef CORE_STATE_TRANSITIONS_H
#define CORE_STATE_TRANSITIONS_H

#include "core/state/state.h"

/* Before an object is created, and after its deletion. */
#define PHASE_ABSENT 0
#define WORKFLOW_PHASES_MAX 16

enum workflow {
	WORKFLOW_ROLLBACK,
	WORKFLOW_CLONE, /* also of a preview */
	WORKFLOW_CARRY,
	WORKFLOW_POINT,
	WORKFLOW_DRILL,
	WORKFLOW_PAUSED_BACKUP,
	WORKFLOW_BACKUP, /* of a volume, without a pause */
	WORKFLOW_RESTORE,
	WORKFLOW_OTHER_BACKUP_JOB,
	WORKFLOW_MOVE,
	WORKFLOW_TAKEOVER,
	WORKFLOW_ROLLOUT,
	WORKFLOW_HOST_UPGRADE,
	WORKFLOW_HOST_REBOOT,
	WORKFLOW_COUNT,
};

struct transition {
	enum workflow workflow;
	int from, to; /* phases, or PHASE_ABSENT */
};
struct transitions {
	struct transition *v;
	uint32_t count;
};

/* Returns the changes of phase in c, in a. A rollout has one for each host. */
struct transitions transitions_of(const struct change *c, struct arena *a);
bool transition_is_allowed(struct transition t);
/* Returns a text such as "move: copying -> stopping", in a. */
const char *transition_text(struct transition t, struct arena *a);

#endif
