/* port.h - the ports of a bridge with a static forwarding table, which learns
 * nothing (rtnetlink). link.h explains nl and the errors. */
#ifndef NET_NETLINK_PORT_H
#define NET_NETLINK_PORT_H

#include "core/base/err.h"
#include "net/netlink/link.h"

/* Turns off learning on a port. If floods is false, frames to unknown MAC
 * addresses do not leave through it. */
int port_quiet(struct nl *nl, int index, bool floods, struct err *e);

/* Isolates a port: the bridge forwards nothing between two isolated ports. */
int port_isolate(struct nl *nl, int index, struct err *e);

/* Lets broadcasts and multicasts leave through a port only if this host has
 * sent them. */
int port_mute(struct nl *nl, int index, struct err *e);

/* The bridge sends frames to this MAC address through this port only. */
struct port_mac {
	int link;
	uint8_t mac[MAC_LEN];
};
/* Adds the entry, or moves it from another port. It is removed with the
 * port. */
int port_mac_set(struct nl *nl, const struct port_mac *p, struct err *e);
/* Calls each() for every static entry of all bridges, until it returns
 * false. */
int port_mac_each(struct nl *nl,
		  bool (*each)(void *ctx, const struct port_mac *p), void *ctx,
		  struct err *e);

#endif
