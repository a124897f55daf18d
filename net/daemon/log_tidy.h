/*
 * log_tidy.h - starts "swarm log-tidy", which deletes kept logs and layers that
 * have expired (exec/log/kept.h, exec/runner/kept_layer.h): soon after tasks
 * were removed, every hour, and immediately when the disk is nearly full. It is
 * not started on a host that keeps nothing.
 */
#ifndef NET_DAEMON_LOG_TIDY_H
#define NET_DAEMON_LOG_TIDY_H

#include "core/agent/runner.h"

struct daemon;

void log_tidy_open(struct daemon *d);
void log_tidy_report(struct daemon *d, const struct runner_report *r);
void log_tidy_measured(struct daemon *d, const struct disk_space *disk);

struct log_tidy_order {
	const char *root;
	/* IDs of the tasks of services that have ended but are not removed yet.
	 * Their rotated files are deleted if deleting the kept logs is not
	 * enough. */
	struct strings ended;
};
extern const struct type log_tidy_order_type;

#endif
