/*
 * addrs.h - the addresses of this host's interfaces, the subnets used by its
 * links and routes, and notification of changes (rtnetlink(7)).
 */
#ifndef NET_SOCKET_ADDRS_H
#define NET_SOCKET_ADDRS_H

#include <ev.h>

#include "core/base/arena.h"
#include "core/base/err.h"
#include "core/node/node.h"

/* Fills in ret, allocated from a. Addresses exclude floating ones and
 * link-local IPv6. Used subnets are IPv4 only and exclude loopback, the default
 * route and halves of it, as VPNs set them. */
int addrs_list(struct arena *a, struct host_addrs *ret, struct err *e);

struct addrs_watch;

/* Calls changed on the loop, half a second after the first of several changes.
 * With many tasks, a change of a link takes longer (exec/os/rest.h). The
 * caller then lists the addresses again. */
int addrs_watch_open(struct ev_loop *loop, void (*changed)(void *ctx),
		     void *ctx, struct addrs_watch **ret, struct err *e);
void addrs_watch_close(struct addrs_watch *w); /* w may be NULL */

#endif
