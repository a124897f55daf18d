/* cgroup_read.h - what the containers of this host use now, for "docker stats"
 * and "docker top". */
#ifndef EXEC_HOST_CGROUP_READ_H
#define EXEC_HOST_CGROUP_READ_H

#include "core/base/buf.h"
#include "core/base/json.h"

/* Appends a file of a task's cgroup: version 2's, or that of version 1 in the
 * hierarchy of a controller. Returns false if there is none. task_dir is
 * RUN/tasks/ID. */
struct cgroup_file {
	const char *v2, *controller, *v1;
};
bool cgroup_read(const char *task_dir, const struct cgroup_file *f,
		 struct buf *ret);

/* A sample of the counters that only grow. */
struct usage_cpu {
	uint64_t total_ns, user_ns, kernel_ns;
	uint64_t host_ns; /* of all processors */
	uint64_t periods, throttled_periods, throttled_ns;
};

/* Writes the members of Docker's statistics, without the braces. pid is the
 * container's first process. last is the previous sample, { 0 } at first, and
 * is replaced. */
void usage_put(const char *task_dir, int64_t pid, struct usage_cpu *last,
	       struct json *w);

/* A container's resource usage, for metrics. */
struct usage_sum {
	uint64_t cpu_ns;
	uint64_t memory_bytes; /* without the cache of files, as in "stats" */
	uint64_t memory_max_bytes;
	uint64_t received_bytes, sent_bytes; /* but for the device lo */
};
/* With pid 0, the network is left out. */
void usage_read(const char *task_dir, int64_t pid, struct usage_sum *ret);

/* Writes the processes as Docker's answer to "top": {"Titles": .. }. */
void top_put(const char *task_dir, struct json *w);

#endif
