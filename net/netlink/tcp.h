/* tcp.h - ends TCP connections of any process in this network namespace. */
#ifndef NET_NETLINK_TCP_H
#define NET_NETLINK_TCP_H

#include "core/base/err.h"
#include "core/base/ip.h"

/* Ends those that lead to this address and port, as if it had reset them. Fails
 * with -EOPNOTSUPP on a kernel without CONFIG_INET_DIAG_DESTROY. */
int nl_tcp_abort(const struct ip *to, uint16_t port, struct err *e);

#endif
