/*
 * outside.h - finds out whether connections from outside reach this host's
 * ports; see core/protocol/host_check.h.
 *
 * The local caller writes its SYNs into a TUN device, so they pass through the
 * firewall like those of a real client. A packet socket sees packets both
 * before and after the firewall. It can therefore distinguish a SYN that never
 * arrived from one that this host dropped, and the host's own refusal from a
 * task's. That socket adds a cost to every packet on the host, so it is open
 * only during a check, and while a port is blocked.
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
