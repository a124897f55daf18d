/*
 * monitor.h - notifies an event loop when the network configuration of a
 * namespace changes, also if this process changed it. It does not say what the
 * new configuration is: read that again.
 */
#ifndef NET_NETLINK_MONITOR_H
#define NET_NETLINK_MONITOR_H

#include "core/base/err.h"

enum monitor_what {
	MONITOR_LINK = 1,
	/* except for addr_float(), which a holder repeats every few seconds */
	MONITOR_ADDR = 2,
	MONITOR_ROUTE = 4,
	/* FDB entries with a VTEP; permanent neighbours; all removals of
	 * neighbours */
	MONITOR_NEIGH = 8,
	MONITOR_RULE = 16,
	MONITOR_NFT = 32,  /* nftables rules, chains and set elements */
	MONITOR_XFRM = 64, /* IPsec associations and policies */
	/* forwarding, and some other IPv4 settings of the devices */
	MONITOR_SETTINGS = 128,
};
/* everything that one rtnetlink socket can report */
#define MONITOR_ALL_ROUTE (31 | MONITOR_SETTINGS)

struct monitor;

/*
 * what: bits of enum monitor_what. MONITOR_NFT and MONITOR_XFRM are separate
 * netlink protocols, so each needs its own monitor. netns_fd -1 is the caller's
 * namespace; the descriptor may be closed afterwards.
 */
int monitor_open(int netns_fd, unsigned what, struct monitor **ret,
		 struct err *e);
void monitor_close(struct monitor *m); /* m may be NULL */
/* when readable, call monitor_drain() */
int monitor_fd(const struct monitor *m);

/*
 * Reads the pending messages without waiting, at most MONITOR_READS_MAX; if
 * more are left, the descriptor stays readable. Returns what has changed as
 * bits of enum monitor_what, 0 if nothing relevant. If the kernel had to drop
 * messages (ENOBUFS), all monitored bits are set.
 */
#define MONITOR_READS_MAX 256
unsigned monitor_drain(struct monitor *m);

struct nlmsghdr;
/* Returns what a single rtnetlink message reports. Pure. */
unsigned monitor_read(const struct nlmsghdr *h);

#endif
