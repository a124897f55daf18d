/* start.h - starts a daemon for "swarm init" if none is running. */
#ifndef NET_CLI_CLUSTER_START_H
#define NET_CLI_CLUSTER_START_H

#include "core/base/err.h"

/*
 * Starts the daemon with systemd if that is running and has the unit, else as a
 * background process that logs to /run/swarm/daemon.log. Works for the default
 * host only. Returns once the daemon responds, or fails with the reason why it
 * does not.
 */
int start_daemon(const char *host, struct err *e);
/* Returns whether start_daemon() would start the currently running daemon, with
 * the same flags. */
bool start_is_managed(const char *host);

#endif
