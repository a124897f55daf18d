/*
 * usage_history.h - the processor time and memory that each service used on
 * this host in each minute of the last hour. It is kept by service, so it
 * survives updates and crashes of tasks, and only in memory: about 500 bytes
 * for a service and 40 for a task.
 */
#ifndef CORE_AGENT_USAGE_HISTORY_H
#define CORE_AGENT_USAGE_HISTORY_H

#include "core/base/json.h"

#define USAGE_MINUTES 60
#define USAGE_SERVICES_MAX 1000 /* further services have no history */

/* A measurement of a running task. */
struct usage_sample {
	const char *service, *task_id;
	int64_t age_ms;
	uint64_t cpu_ns; /* since its start */
	uint64_t memory_bytes;
};

/* All times are monotonic. */
struct usage_history *usage_history_new(uint64_t now_ms);
void usage_history_free(struct usage_history *h);

/* Returns whether a minute has ended since the last samples. */
bool usage_history_is_due(const struct usage_history *h, uint64_t now_ms);
/* Takes the samples of all running tasks, which are borrowed. Additional calls
 * refine the current minute; calls less than a second apart are ignored. */
void usage_history_add(struct usage_history *h, uint64_t now_ms,
		       const struct usage_sample *v, size_t count);

/* Writes {"MilliCPUs":[..],"MemoryBytes":[..]}: the mean and the highest sample
 * of each minute, the oldest first, or null for a minute without samples. */
void usage_history_put(const struct usage_history *h, const char *service,
		       struct json *w);

#endif
