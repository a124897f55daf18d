/* drill.h - the drills of one stack: the last, or the one under way. core/drill
 * keeps these objects. */
#ifndef CORE_MODEL_DRILL_H
#define CORE_MODEL_DRILL_H

#include "core/model/point.h"

/* A label with a schedule, on the cluster or on any service of a stack. */
#define LABEL_DRILL "swarm.drill"
#define LABEL_DRILL_CHECK LABEL_DRILL ".check" /* of a service: a command */
/* The managers put this on the services of a drill. It names the real stack. */
#define LABEL_DRILL_OF "swarm.drill-of"

/* A failure leads to REMOVING. */
enum drill_phase {
	DRILL_RESTORING = 1,
	DRILL_DEPLOYING,
	DRILL_STARTING,
	DRILL_CHECKING,
	DRILL_REMOVING,
	DRILL_ENDED,
};

struct drill_volume {
	struct snapshot
		of; /* the real one, and the uses of its first replica */
	const char *name, *volume_id;
	const char *job_id; /* of its restore; empty: it has no backup */
};

struct drill {
	struct object head;
	const char *stack;
	int phase; /* enum drill_phase */
	const char *err, *reason;
	struct strings notes;
	/* Each is 0 until the drill has reached that phase. */
	int64_t started_at, restored_at, healthy_at, checked_at, ended_at;
	int64_t data_at;      /* of the oldest backup that it has restored */
	int64_t good_at;      /* the end of the last drill that passed */
	int64_t scheduled_at; /* when it got a schedule; 0: it has none */
	/* Internal: */
	/* The error of the previous drill, so that the problem persists until a
	 * drill passes. */
	const char *last_err;
	int64_t failing_since;
	LIST_OF(struct drill_volume) volumes;
	struct strings checked; /* services whose check has begun */
	const char *task_id;	/* of the check that runs */
};

struct service;

bool service_is_of_drill(const struct service *s);

extern const struct type drill_type;
extern const struct enum_names drill_phase_names;

#endif
