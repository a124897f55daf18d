/*
 * sender.h - the process that sends a container's output to the receiver of its
 * log driver. Unlike the supervisor, it may block on name resolution and
 * connections. The output is buffered in the socket between them.
 *
 * When that socket is full and the receiver is up, the supervisor stops reading
 * the container's pipes, so nothing is lost. If the receiver is unavailable, or
 * with mode=non-blocking, it drops the output instead, and reports the number
 * of dropped lines to the receiver. The node's own log has all of them.
 */
#ifndef EXEC_LOG_SENDER_H
#define EXEC_LOG_SENDER_H

#include "exec/log/split.h"
#include "exec/oci/order.h"
#include "exec/os/net_hooks.h"

/* Starts the process for a driver that sends the output away, and returns the
 * socket for struct log_copy. The process ends after the socket was closed. */
int log_sender_start(const struct order *o, const struct driver *d,
		     const struct net_hooks *net, struct err *e);

/* ---- copy.c: in the supervisor. No function blocks. ---------------------- */

struct log_copy {
	int fd;	    /* -1: no output is sent */
	bool drops; /* when the socket is full */
	/* Of stdout and stderr: */
	struct log_gap gaps[2];
	struct log_line late[2]; /* waits for room, unless its len is 0 */
};

/* Forwards a piece of at most LOG_PART_MAX bytes. Returns false if it has to
 * wait: then keep its text, and call log_copy_again() until that succeeds. */
bool log_copy_put(struct log_copy *c, const struct log_line *piece);
bool log_copy_again(struct log_copy *c, int stream);
bool log_copy_is_late(const struct log_copy *c);
/* Poll the socket for reading and, if it wants room, for writing. Then call
 * log_copy_ready(). */
bool log_copy_wants_room(const struct log_copy *c);
void log_copy_ready(struct log_copy *c);
/* Call when the container has exited. Lets the socket buffer this many more
 * bytes. */
void log_copy_make_room(struct log_copy *c, int bytes);
void log_copy_close(struct log_copy *c);

#endif
