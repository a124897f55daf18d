/*
 * message.h - records between the daemon and the processes that it starts
 * (child.h). Each is one packet of msgpack on a SOCK_SEQPACKET socket, so
 * threads and processes can share the socket. Both ends are the same build; the
 * shim, which outlives upgrades, has its own protocol.
 */
#ifndef EXEC_OS_MESSAGE_H
#define EXEC_OS_MESSAGE_H

#include "core/codec/type.h"

/* In a child: the socket. Its order comes first. The daemon closes the socket
 * to cancel the work. */
#define MESSAGE_FD 0
#define MESSAGE_BYTES_MAX (16U << 20)

/* Returns 0 or -errno. */
int message_send(int socket, const struct type *t, const void *record);
/* The message is allocated in a. Fails with -EPIPE at the end, and with -EAGAIN
 * if the socket does not block. */
int message_receive(int socket, const struct type *t, struct arena *a,
		    void *ret, struct err *e);

#endif
