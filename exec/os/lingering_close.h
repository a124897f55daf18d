/*
 * lingering_close.h - ends a connection without losing its last output. If a
 * socket is closed while input is unread, or more arrives later, the kernel
 * resets the connection and drops the output that the peer has not taken yet.
 */
#ifndef EXEC_OS_LINGERING_CLOSE_H
#define EXEC_OS_LINGERING_CLOSE_H

/* Shuts down a socket's output, and discards its input until the peer closes
 * it, or until the peer has had all output for two seconds. Blocks. The caller
 * closes fd. */
void lingering_close(int fd);

#endif
