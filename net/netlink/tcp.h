/* tcp.h - ends TCP connections of any process in this network namespace. */
#ifndef NET_NETLINK_TCP_H
#define NET_NETLINK_TCP_H

#include "core/base/err.h"

/* Ends those that lead to this address of IPv4, as if it had reset them. Fails
 * with -EOPNOTSUPP on a kernel without CONFIG_INET_DIAG_DESTROY. */
int nl_tcp_abort(uint32_t address, uint16_t port, struct err *e);

#endif
