/* schedule.h - the labels that give a job a schedule. */
#ifndef CORE_MODEL_SCHEDULE_H
#define CORE_MODEL_SCHEDULE_H

#include "core/calendar/cron.h"
#include "core/model/objects.h"

#define LABEL_SCHEDULE "swarm.schedule"
#define LABEL_SCHEDULE_ZONE LABEL_SCHEDULE ".zone"
#define LABEL_SCHEDULE_OVERLAP LABEL_SCHEDULE ".overlap"
#define LABEL_SCHEDULE_LATE LABEL_SCHEDULE ".late"
#define LABEL_SCHEDULE_TIMEOUT LABEL_SCHEDULE ".timeout"
#define LABEL_SCHEDULE_KEEP LABEL_SCHEDULE ".keep"
#define LABEL_SCHEDULE_PAUSED LABEL_SCHEDULE ".paused"
#define SCHEDULE_KEEP_MAX 100

/* What to do if a scheduled time arrives during a run. */
enum overlap { OVERLAP_SKIP = 1, OVERLAP_QUEUE, OVERLAP_REPLACE };

/* Its strings are borrowed from the spec. */
struct schedule {
	const char *text, *zone;
	struct cron cron;
	enum overlap overlap;
	int64_t late_ns;    /* a run may start at most this late */
	int64_t timeout_ns; /* 0: none */
	uint64_t keep;	    /* runs in the history */
	bool paused;
};

/* Fails with -EINVAL if a label is wrong or unknown, or the service is not a
 * job. */
int schedule_check(const struct service_spec *spec, struct err *e);
int schedule_check_zone(const char *text, struct err *e);
/* Returns false unless the spec has a valid schedule. ret may be NULL. */
bool schedule_of(const struct service_spec *spec, struct schedule *ret);
/* Returns the spec's restart policy, which may be NULL. A job with a schedule
 * and without a policy gets one, in a, that never restarts a task. */
struct restart_policy *schedule_restart(const struct service_spec *spec,
					struct arena *a);
/* Returns the labels without those of the schedule. */
struct kvs schedule_remove(const struct kvs *labels, struct arena *a);

#endif
