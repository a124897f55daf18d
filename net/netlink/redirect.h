/*
 * redirect.h - traffic control filters that take IPv4 packets from the loopback
 * device and make them arrive on another device. link.h explains nl and the
 * errors. The kernel needs sch_ingress, cls_u32 and act_mirred.
 *
 * Filters with the same priority form a group, so that each user finds its own.
 */
#ifndef NET_NETLINK_REDIRECT_H
#define NET_NETLINK_REDIRECT_H

#include "core/base/err.h"
#include "net/netlink/addr.h"
#include "net/netlink/nl.h"

#define LOOPBACK_INDEX 1 /* in every namespace */

struct redirect {
	uint16_t priority;
	/* Matches only packets that this host had received on that device. NULL
	 * matches all. */
	const char *received_on;
	struct subnet source; /* 0 bits: all */
	int to;		      /* the index of the device */
};

/* Also adds the queueing discipline "clsact" if it is missing. */
int redirect_add(struct nl *nl, const struct redirect *r, struct err *e);
/* Handle 0 stands for the whole group. A missing filter is no error. */
int redirect_delete(struct nl *nl, uint16_t priority, uint32_t handle,
		    struct err *e);
/* Removes the queueing discipline, unless it still has a filter. */
void redirect_clean_up(struct nl *nl);

/* Calls each() for every filter of a group. "to" is 0 if its device is gone. */
typedef void (*redirect_fn)(void *ctx, uint32_t handle, int to);
int redirect_each(struct nl *nl, uint16_t priority, redirect_fn each, void *ctx,
		  struct err *e);

#endif
