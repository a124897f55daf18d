/* wire.h - creates devices in the namespaces of namespaces.h, links between
 * them and FDB entries, and parses addresses. */
#ifndef TEST_UNIT_NET_NETLINK_WIRE_H
#define TEST_UNIT_NET_NETLINK_WIRE_H

#include "net/netlink/addr.h"
#include "net/netlink/batch.h"
#include "net/netlink/link.h"
#include "net/netlink/neigh.h"
#include "test/unit/net/netlink/namespaces.h"

static inline struct ip
ip(const char *text)
{
	struct ip a;

	OK(ip_parse(text, &a));
	return a;
}

static inline struct ip_net
net(const char *text)
{
	struct ip_net n;

	OK(ip_net_parse(text, &n));
	return n;
}

static inline bool
same_ip(const struct ip *a, const struct ip *b)
{
	return memcmp(a, b, sizeof(*a)) == 0;
}

/* Gives a device an address and brings it up. */
static inline int
dress(struct nl *nl, const char *name, const char *address)
{
	struct err e;
	int index = link_find(nl, name, &e);
	const struct addr a = { index, .net = net(address) };

	must(index, &e);
	must(addr_add(nl, &a, &e), &e);
	must(link_up(nl, index, &e), &e);
	return index;
}

/* Creates a veth pair between two namespaces (-1: the host) and brings it
 * up. */
static inline void
wire(int near_fd, const char *near, int far_fd, const char *far)
{
	struct nl *nl = ns_socket(-1, NETLINK_ROUTE);
	const struct veth v = {
		.near = { .name = near, .netns_fd = near_fd, .up = true },
		.far = { .name = far, .netns_fd = far_fd },
	};
	struct err e;

	must(link_add_veth(nl, &v, &e), &e);
	nl_close(nl);
	nl = ns_socket(far_fd, NETLINK_ROUTE);
	must(link_up(nl, link_find(nl, far, &e), &e), &e);
	nl_close(nl);
}

static inline int
new_vxlan(struct nl *nl, const char *local)
{
	const struct vxlan v = { .name = "vx0",
				 .netns_fd = LINK_HERE,
				 .id = 9,
				 .port = 4789,
				 .local = ip(local),
				 .proxy = true,
				 .up = true };
	struct err e;

	must(link_add_vxlan(nl, &v, &e), &e);
	return link_find(nl, "vx0", &e);
}

#define ENTRIES 10000

static inline struct fdb
nth_entry(int link, size_t i)
{
	return (struct fdb){ .link = link,
			     .mac = { 2, 0, (uint8_t)(i >> 8), (uint8_t)i },
			     .vtep = ip("192.0.2.7") };
}

static inline void
fill(struct nl_batch *b, int link, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		const struct fdb f = nth_entry(link, i);

		fdb_set_request(nl_batch_next(b), &f);
	}
}

#endif
