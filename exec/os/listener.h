/* listener.h - finds out whether a program listens on a TCP port. */
#ifndef EXEC_OS_LISTENER_H
#define EXEC_OS_LISTENER_H

#include "core/base/base.h"

/* At any address of IPv4, in the caller's network namespace. */
bool listener_has_port(uint64_t port);

#endif
