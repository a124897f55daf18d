/* connections.h - the TCP connections in the network namespace of a process. */
#ifndef EXEC_HOST_CONNECTIONS_H
#define EXEC_HOST_CONNECTIONS_H

#include <stdbool.h>
#include <stdint.h>

/* Returns whether one is established, or a client's handshake has begun. */
bool connections_are_open(int64_t pid);

#endif
