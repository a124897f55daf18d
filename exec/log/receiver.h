/* receiver.h - the sender's connection to the receiver of a log driver; see
 * sender.h. Blocks. */
#ifndef EXEC_LOG_RECEIVER_H
#define EXEC_LOG_RECEIVER_H

#include "core/model/log_driver.h"
#include "exec/os/net_hooks.h"

struct log_receiver {
	enum log_kind kind;
	struct log_target target;
	const struct net_hooks *net;
	const char *name; /* of the container */
	int shim;	  /* the socket to the supervisor, which gets advice */
	bool blocking;	  /* the container may be blocked */
	int fd;		  /* -1 while there is no connection */
	uint64_t opened_ms;
	bool has_name; /* the target is not an address */
	bool away;
	size_t burst_bytes; /* of datagrams since the last pause */
};

/* Call before each batch of messages: drops a connection that is stale. */
void log_receiver_check(struct log_receiver *s);
/* Sends one message, and waits until the receiver accepts it. Returns false if
 * the receiver stays unavailable after the container has exited. */
bool log_receiver_send(struct log_receiver *s, const struct buf *message);

#endif
