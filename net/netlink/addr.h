/* addr.h - IPv4 and IPv6 addresses of network devices (rtnetlink). link.h
 * explains nl, x_request() and the errors. */
#ifndef NET_NETLINK_ADDR_H
#define NET_NETLINK_ADDR_H

#include "core/base/err.h"
#include "net/netlink/inet.h"
#include "net/netlink/nl.h"

struct addr {
	int link;
	struct ip_net net; /* address with prefix length; host bits are set */
	bool floats;	   /* when read: addr_float() has added it */
};

/*
 * Adds an address. IPv6 skips duplicate address detection, so the address is
 * usable immediately. IPv4 gets a broadcast address if the prefix has room for
 * one. Fails with -EEXIST if the device has the address already.
 */
void addr_request(struct nl_request *q, const struct addr *a);
int addr_add(struct nl *nl, const struct addr *a, struct err *e);
/* Adds or renews a single address that has no route and is no preferred source.
 * The kernel removes it after lifetime_s, unless that is 0. */
int addr_float(struct nl *nl, int link, const struct ip *ip,
	       uint32_t lifetime_s, struct err *e);
/* Fails with -EADDRNOTAVAIL if the device does not have the address. */
void addr_delete_request(struct nl_request *q, const struct addr *a);
int addr_delete(struct nl *nl, const struct addr *a, struct err *e);
/* Calls each() for every address of all devices and both families, until it
 * returns false. */
int addr_each(struct nl *nl, bool (*each)(void *ctx, const struct addr *a),
	      void *ctx, struct err *e);
/* Returns the index of the device that has the address, or -EADDRNOTAVAIL. */
int addr_find(struct nl *nl, const struct ip *ip, struct err *e);
/* Parses a kernel message. Returns false if it is not an IP address. Pure. */
bool addr_from_message(const struct nlmsghdr *h, struct addr *ret);

/* An IPv4 network, in host byte order. Host bits of address may be set. */
struct subnet {
	uint32_t address;
	unsigned bits;
};
uint32_t subnet_mask(unsigned bits);
bool subnet_overlap(const struct subnet *a, const struct subnet *b);
struct ip_net subnet_net(const struct subnet *s);
/* Returns false if n is not an IPv4 network. */
bool subnet_from_net(const struct ip_net *n, struct subnet *ret);

#endif
