/* device.h - finds the device for a floating address, and configures it there.
 * An address without our mark (net/netlink/addr.h) is never changed. */
#ifndef NET_FLOATING_DEVICE_H
#define NET_FLOATING_DEVICE_H

#include "core/floating/election.h"
#include "net/netlink/link.h"

#define DEVICE_MACS_MAX 4

struct device_config {
	struct ip ips[FLOATING_IPS_MAX];
	size_t count;
	char interface[LINK_NAME_MAX]; /* "": by subnet */
	bool is_routed;		       /* by a provider: any device will do */
};

struct floating_device {
	struct link link;
	struct ip router, source; /* none: no default route leaves by it */
	struct link_ips own;
	/* Of all devices in the subnet: Linux answers ARP on each. */
	uint8_t macs[DEVICE_MACS_MAX][MAC_LEN];
	size_t mac_count;
	size_t configured; /* how many of the IPs it has */
};

/* An error continues a sentence about the host: "has no carrier on eth0". */
int device_find(struct nl *nl, const struct device_config *w,
		struct floating_device *ret, struct err *e);
/* lifetime_s 0: without an end. */
int device_configure(struct nl *nl, const struct device_config *w, int link,
		     uint32_t lifetime_s, struct err *e);
/* Removes the IPs from all devices but kept_link, which may be 0. w NULL: all
 * floating addresses. */
int device_release(struct nl *nl, const struct device_config *w, int kept_link,
		   struct err *e);
bool device_wants(const struct device_config *w, const struct ip *ip);

#endif
