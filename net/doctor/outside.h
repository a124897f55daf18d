/*
 * outside.h - finds out whether connections from outside reach this host's
 * ports; see core/protocol/host_check.h.
 *
 * The own caller writes its SYNs into a TUN device, so they pass the firewall
 * like those of a visitor. A packet socket sees packets before the firewall,
 * and after it. So it tells a SYN that has not arrived from one that this host
 * has dropped, and the host's own refusal from that of a task. That socket
 * costs time for each packet of the host, so it is open only during a check,
 * and while a port is blocked.
 */
#ifndef NET_DOCTOR_OUTSIDE_H
#define NET_DOCTOR_OUTSIDE_H

#include "core/protocol/host_check.h"
#include "net/netlink/nl.h"

struct outside {
	const char *bridge; /* borrowed */
	int tun, tap;	    /* begin as -1 */
};

/* Opens the packet socket. Returns false if nothing can be checked. */
bool outside_listen(struct outside *x, const struct host_check_order *o);
/* Then sends the own SYNs, waits for all answers, and fills in o's ports. */
void outside_check(struct outside *x, struct nl *host,
		   struct host_check_order *o);
void outside_close(struct outside *x);

/* Sends the SYNs of another node's check. Does not block. */
void outside_call(const struct host_check_order *o);

#endif
