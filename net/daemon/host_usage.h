/*
 * host_usage.h - measures how busy this host is and how full its disk is. The
 * node reports it to the leader with its next heartbeat. Once a minute, the
 * same timer measures the tasks, for core/agent/usage_history.h.
 */
#ifndef NET_DAEMON_HOST_USAGE_H
#define NET_DAEMON_HOST_USAGE_H

#include <stdbool.h>

struct buf;
struct daemon;

void host_usage_open(struct daemon *d); /* measures now, and regularly */
void host_usage_close(struct daemon *d);
void host_usage_disk(struct daemon *d); /* measures the disk now */
/* Returns true if the kernel may soon drop pages that are in use. */
bool host_usage_memory_is_short(void);
/* Measures the tasks now, and appends the last hour of a service as JSON. */
void host_usage_of_service(struct daemon *d, const char *name, struct buf *out);

#endif
