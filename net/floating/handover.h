/*
 * handover.h - the rules that let connections survive a move of their address.
 *
 * A host that lingers has the address on its loopback device, and hides it from
 * ARP. Its successor sends it the packets that connection tracking does not
 * know; the answers go straight to the client.
 */
#ifndef NET_FLOATING_HANDOVER_H
#define NET_FLOATING_HANDOVER_H

#include "core/floating/link.h"
#include "net/floating/device.h"

struct handover {
	const char *address_id; /* these three are borrowed */
	const struct device_config *wanted;
	const struct floating_device *device;
	struct nl
		*nl; /* owns the rules, so they end with the daemon; or NULL */
	struct floating_handover state;
};

/* Replaces the rules. After a failure, as before Linux 5.12, there
 * are none. */
int handover_set(struct handover *h, const struct floating_handover *to,
		 struct err *e);
void handover_fini(struct handover *h);

#endif
