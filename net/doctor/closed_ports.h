/*
 * closed_ports.h - finds out which ports this host's firewall closes to the
 * Internet, whatever program has written its rules.
 *
 * One packet for each port arrives on the device of the default route, from an
 * address that no firewall trusts. A temporary table records whether it has
 * passed the input rules, and drops it and all answers. So no program sees it,
 * and nothing leaves the host.
 */
#ifndef NET_DOCTOR_CLOSED_PORTS_H
#define NET_DOCTOR_CLOSED_PORTS_H

#include "core/protocol/host_check.h"
#include "net/netlink/nl.h"

/* The last verdicts. Firewalls log what they drop, so the packets are sent
 * again only after a change, and every few minutes. Begins as zeros. */
struct closed_ports {
	uint64_t question;   /* a hash of the ports and the route */
	uint32_t generation; /* of the rules */
	uint64_t probed_ms;
	unsigned turn; /* chooses the source addresses */
	uint8_t verdicts[HOST_CHECK_PORTS_MAX];
};

/* Sets the verdict of each of o's exposed ports. */
void closed_ports_check(struct closed_ports *x, struct nl *host,
			const char *bridge, struct host_check_order *o);

#endif
