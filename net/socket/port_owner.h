/* port_owner.h - finds the process that holds a port, for error messages. */
#ifndef NET_SOCKET_PORT_OWNER_H
#define NET_SOCKET_PORT_OWNER_H

#include "core/base/base.h"

#define PORT_OWNER_TEXT_MAX 64

/*
 * Returns true and, for example, "nginx (pid 123)" if a process holds this TCP
 * or UDP port in the caller's network namespace. If several do, returns one of
 * them. One with a TCP port in another PID namespace is
 * "another program".
 */
bool port_owner_find(bool udp, uint16_t port, char ret[PORT_OWNER_TEXT_MAX]);

/*
 * Parses a line of /proc/net/{tcp,udp}{,6}. Returns false if it does not bind
 * this port. *ret_listens tells whether the socket listens. Pure.
 */
bool port_owner_read_line(const char *line, uint16_t port, uint64_t *ret_inode,
			  bool *ret_listens);

#endif
