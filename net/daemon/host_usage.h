/*
 * host_usage.h - measures how busy this host is and how full its disk is. The
 * node reports it to the leader with its next heartbeat.
 */
#ifndef NET_DAEMON_HOST_USAGE_H
#define NET_DAEMON_HOST_USAGE_H

struct daemon;

void host_usage_open(struct daemon *d); /* measures now, and regularly */
void host_usage_disk(struct daemon *d); /* measures the disk now */

#endif
