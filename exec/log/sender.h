/*
 * sender.h - the process that sends a container's output to the receiver of
 * its log driver. It may wait for names and connections, which the supervisor
 * must not. The supervisor writes each line to a socket without waiting: if the
 * receiver is slow or away for long, lines are lost there, and the next message
 * says how many. The node's own log has all of them.
 */
#ifndef EXEC_LOG_SENDER_H
#define EXEC_LOG_SENDER_H

#include "exec/log/format.h"
#include "exec/oci/order.h"
#include "exec/os/net_hooks.h"

/* Starts the process if the order's log driver needs one, and returns the
 * socket to write to; -1: it needs none. The process ends after the socket was
 * closed. */
int log_sender_start(const struct order *o, const struct driver *d,
		     const struct net_hooks *net, struct err *e);

/* In the supervisor. */
struct log_copy {
	int fd;	       /* -1: no lines are sent */
	uint32_t lost; /* since the last line that was written */
};
void log_copy_put(struct log_copy *c, const struct log_line *line);

#endif
