/*
 * monitor_test.c - a monitor reports changes that a real kernel makes in its
 * namespace, and none from others. Each test has its own namespaces. Skipped
 * without root.
 */
#include <poll.h>
#include <sys/socket.h>

#include "net/netlink/monitor.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/route.h"
#include "net/netlink/rule.h"
#include "test/unit/net/netlink/wire.h"

static void
monitor_closep(struct monitor **m)
{
	monitor_close(*m);
}

static bool
is_readable(const struct monitor *m)
{
	struct pollfd p = { .fd = monitor_fd(m), .events = POLLIN };

	return poll(&p, 1, 0) == 1;
}

T(a_monitor_reports_changes_in_its_namespace)
{
	owned(monitor_closep) struct monitor *m = NULL;
	struct route r = { .to = net("10.9.0.0/16") };
	struct rule rule = { AF_INET, 1000, 1, 1, 100 };
	struct fdb f = { .mac = { 2, 1 }, .vtep = ip("192.0.2.2") };
	struct neigh n = { .ip = ip("10.0.1.9"), .mac = { 2, 1 } };
	struct nl *nl;
	struct err e;
	int fd;

	ns_host();
	fd = ns_new("watched");
	/* Otherwise the kernel adds an IPv6 address a second later. */
	(void)sysctl_set_in(fd, "net/ipv6/conf/default/disable_ipv6", "1", &e);
	nl = ns_socket(fd, NETLINK_ROUTE);
	must(monitor_open(fd, MONITOR_ALL_ROUTE, &m, &e), &e);
	EQ(is_readable(m), false);
	EQ(monitor_drain(m), 0);
	wire(LINK_HERE, "a", LINK_HERE, "b"); /* in another namespace */
	EQ(is_readable(m), false);
	f.link = n.link = r.link = new_vxlan(nl, "192.0.2.1");
	OK(is_readable(m));
	OK(monitor_drain(m) & MONITOR_LINK);
	EQ(is_readable(m), false);
	must(fdb_set(nl, &f, &e), &e);
	EQ(monitor_drain(m), MONITOR_NEIGH);
	must(neigh_set(nl, &n, &e), &e);
	EQ(monitor_drain(m), MONITOR_NEIGH);
	must(neigh_delete(nl, &n, &e), &e);
	EQ(monitor_drain(m), MONITOR_NEIGH);
	must(rule_add(nl, &rule, &e), &e);
	EQ(monitor_drain(m), MONITOR_RULE);
	must(route_add(nl, &r, &e), &e);
	EQ(monitor_drain(m), MONITOR_ROUTE);
	dress(nl, "vx0", "10.0.1.2/24");
	OK(monitor_drain(m) & MONITOR_ADDR);
	must(link_delete_index(nl, f.link, &e), &e);
	OK(monitor_drain(m) & MONITOR_LINK);
	nl_close(nl);
}

T(a_monitor_reports_the_loss_of_a_floating_address_but_no_renewal)
{
	owned(monitor_closep) struct monitor *m = NULL;
	owned(nl_closep) struct nl *nl = NULL;
	struct addr a = { .net = net("10.0.1.50/32") };
	struct err e;

	ns_host();
	nl = ns_socket(-1, NETLINK_ROUTE);
	a.link = link_find(nl, "lo", &e);
	must(addr_float(nl, a.link, &a.net.ip, 30, &e), &e);
	must(monitor_open(-1, MONITOR_ADDR, &m, &e), &e);
	must(addr_float(nl, a.link, &a.net.ip, 30, &e), &e);
	OK(is_readable(m));
	EQ(monitor_drain(m), 0);
	must(addr_delete(nl, &a, &e), &e);
	EQ(monitor_drain(m), MONITOR_ADDR);
}

T(a_monitor_that_lost_messages_reports_everything)
{
	owned(monitor_closep) struct monitor *m = NULL;
	owned(nl_batch_freep) struct nl_batch *b = NULL;
	unsigned rounds = 0, changes = 0;
	struct nl *nl;
	struct err e;
	int link;

	ns_host();
	nl = ns_socket(-1, NETLINK_ROUTE);
	link = new_vxlan(nl, "192.0.2.1");
	b = nl_batch_new(nl);
	must(monitor_open(-1, MONITOR_ALL_ROUTE, &m, &e), &e);
	fill(b, link, ENTRIES);
	must(nl_batch_send(b, NULL, NULL, &e), &e);
	while (is_readable(m)) {
		changes |= monitor_drain(m);
		OK(++rounds < 100);
	}
	EQ(changes, MONITOR_ALL_ROUTE);
	nl_close(nl);
}

T(a_monitor_reports_nftables_changes)
{
	owned(monitor_closep) struct monitor *m = NULL;
	owned(nft_freep) struct nft *n = nft_new("t", NFT_BASE_BYTES);
	struct err e;

	ns_host();
	must(monitor_open(-1, MONITOR_NFT, &m, &e), &e);
	EQ(monitor_drain(m), 0);
	nft_table_new(n);
	must(nft_commit(n, &e), &e);
	EQ(monitor_drain(m), MONITOR_NFT);
	EQ(monitor_drain(m), 0);
}
