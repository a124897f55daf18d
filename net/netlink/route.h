/* route.h - IPv4 and IPv6 routes of all tables, and route lookups (rtnetlink).
 * link.h explains nl, x_request() and the errors. */
#ifndef NET_NETLINK_ROUTE_H
#define NET_NETLINK_ROUTE_H

#include "core/base/err.h"
#include "net/netlink/inet.h"
#include "net/netlink/nl.h"

struct route {
	/* Determines the family: IPv4's default route is ::ffff:0.0.0.0/96,
	 * IPv6's is ::/0 (see route_default()). Host bits must be 0. */
	struct ip_net to;
	/* next hop; none: directly on the link (scope link) */
	struct ip via;
	int link;	   /* 0: determined by via */
	struct ip source;  /* preferred source; none: the kernel's choice */
	uint32_t table;	   /* 0: main (254), also when read */
	uint32_t priority; /* metric; for IPv6, 0 becomes 1024 */
	uint8_t type;	   /* RTN_*; 0: RTN_UNICAST, also when read */
	bool onlink;	   /* via is reachable on link without a route to it */
};

struct ip_net route_default(unsigned char family);

enum route_how { ROUTE_ADD, ROUTE_REPLACE };
/* ROUTE_REPLACE replaces the route with the same destination, table and
 * priority, or adds it. */
void route_request(struct nl_request *q, enum route_how how,
		   const struct route *r);
int route_add(struct nl *nl, const struct route *r, struct err *e);
int route_replace(struct nl *nl, const struct route *r, struct err *e);
/* Fails with -ESRCH if there is no such route. */
void route_delete_request(struct nl_request *q, const struct route *r);
int route_delete(struct nl *nl, const struct route *r, struct err *e);

/*
 * Calls each() for every route of both families and all types except cached
 * ones, until it returns false. A route with several next hops has neither link
 * nor via.
 */
int route_each(struct nl *nl, bool (*each)(void *ctx, const struct route *r),
	       void *ctx, struct err *e);
/* Returns whether the route leads to IPv4 addresses that containers must not
 * have. Pure. */
bool route_takes_addresses(const struct route *r);
/* Parses a kernel message. Returns false if it is not an IP route. Pure. */
bool route_from_message(const struct nlmsghdr *h, struct route *ret);

/* The route that a packet from this namespace to an address takes now. */
struct route_way {
	int link;
	struct ip via;	  /* next hop; none: the address is on the link */
	struct ip source; /* source address that the kernel would choose */
	uint32_t mtu;	  /* path MTU if known, otherwise the link's */
	bool local;	  /* the address belongs to this namespace */
};
/* Fails with -ENETUNREACH or -EHOSTUNREACH if there is no route. */
void route_get_request(struct nl_request *q, const struct ip *to);
int route_get(struct nl *nl, const struct ip *to, struct route_way *ret,
	      struct err *e);
/* Returns the MTU configured on the route to an address, ignoring what path MTU
 * discovery found; 0 if none is configured. Fails like route_get(). */
int route_mtu(struct nl *nl, const struct ip *to, struct err *e);
/* Parses an answer. mtu is 0 if it has none. Pure. */
bool route_way_from_message(const struct nlmsghdr *h, struct route_way *ret);

#endif
