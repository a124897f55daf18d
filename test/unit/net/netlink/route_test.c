/* route_test.c - addresses, routes and rules on a real kernel: sets them and
 * reads them back. Each test has its own namespaces. Skipped without root. */
#include <errno.h>
#include <linux/rtnetlink.h>
#include <netinet/in.h>

#include "net/netlink/route.h"
#include "net/netlink/rule.h"
#include "test/unit/net/netlink/wire.h"

static bool
same_net(const struct ip_net *a, const struct ip_net *b)
{
	return a->bits == b->bits && same_ip(&a->ip, &b->ip);
}

/* ---- addresses, routes, rules -------------------------------------------- */

struct count {
	int link;
	struct ip_net net;
	int found;
};

static bool
count_addr(void *ctx, const struct addr *a)
{
	struct count *c = ctx;

	c->found += a->link == c->link && same_net(&a->net, &c->net);
	return true;
}

static int
has_addr(struct nl *nl, int link, const char *address)
{
	struct count c = { .link = link, .net = net(address) };
	struct err e;

	must(addr_each(nl, count_addr, &c, &e), &e);
	return c.found;
}

T(addresses_of_both_families_are_added_and_removed)
{
	static const char *const rows[] = { "10.0.1.2/24", "10.0.1.9/32",
					    "fd00:1::2/64", "fd00:1::9/128" };
	struct sockaddr_in6 sa = { .sin6_family = AF_INET6 };
	struct nl *nl;
	struct err e;
	int fd;

	ns_host();
	wire(LINK_HERE, "a", LINK_HERE, "b");
	nl = ns_socket(-1, NETLINK_ROUTE);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct addr a = { link_find(nl, "a", &e),
					.net = net(rows[i]) };

		T_ROW(rows[i]);
		EQ(has_addr(nl, a.link, rows[i]), 0);
		EQ(addr_find(nl, &a.net.ip, &e), -EADDRNOTAVAIL);
		must(addr_add(nl, &a, &e), &e);
		EQ(addr_add(nl, &a, &e), -EEXIST);
		EQ(has_addr(nl, a.link, rows[i]), 1);
		EQ(addr_find(nl, &a.net.ip, &e), a.link);
	}
	/* Usable immediately, without duplicate address detection. */
	fd = socket(AF_INET6, SOCK_DGRAM, 0);
	memcpy(&sa.sin6_addr, ip("fd00:1::2").b, 16);
	EQ(bind(fd, (struct sockaddr *)&sa, sizeof(sa)), 0);
	close(fd);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct addr a = { link_find(nl, "a", &e),
					.net = net(rows[i]) };

		T_ROW(rows[i]);
		must(addr_delete(nl, &a, &e), &e);
		EQ(addr_delete(nl, &a, &e), -EADDRNOTAVAIL);
		EQ(has_addr(nl, a.link, rows[i]), 0);
	}
	nl_close(nl);
}

struct route_search {
	struct route want;
	int found;
};

static bool
count_route(void *ctx, const struct route *r)
{
	struct route_search *s = ctx;

	if (r->table != s->want.table || !same_net(&r->to, &s->want.to))
		return true;
	s->found++;
	EQ(r->link, s->want.link);
	EQ(r->type, s->want.type);
	EQ(r->onlink, s->want.onlink);
	OK(same_ip(&r->via, &s->want.via));
	OK(same_ip(&r->source, &s->want.source));
	return true;
}

static int
has_route(struct nl *nl, const struct route *r)
{
	struct route_search s = { .want = *r };
	struct err e;

	must(route_each(nl, count_route, &s, &e), &e);
	return s.found;
}

T(routes_of_any_table_are_added_and_removed)
{
	const struct {
		const char *name, *to, *via, *source;
		uint32_t table;
		uint8_t type;
		bool onlink;
	} rows[] = {
		{ "default", "0.0.0.0/0", "10.0.1.1", NULL, 0, 0, false },
		{ "link", "10.9.0.0/16", NULL, "10.0.1.2", 0, 0, false },
		{ "table", "0.0.0.0/0", "10.0.1.1", NULL, 100, 0, false },
		{ "large table", "10.8.0.0/16", "10.0.1.1", NULL, 70000, 0,
		  false },
		{ "onlink", "10.7.0.0/16", "172.31.9.9", NULL, 0, 0, true },
		{ "local", "10.6.0.1/32", NULL, NULL, 300, RTN_LOCAL, false },
		{ "default 6", "::/0", "fd00:1::1", NULL, 0, 0, false },
		{ "link 6", "fd00:9::/32", NULL, NULL, 0, 0, false },
		{ "large table 6", "fd00:8::/32", "fd00:1::1", NULL, 70000, 0,
		  false },
		{ "onlink 6", "fd00:7::/32", "fd00:5::1", NULL, 0, 0, true },
	};
	struct nl *nl;
	struct err e;
	int link;

	ns_host();
	wire(LINK_HERE, "a", LINK_HERE, "b");
	nl = ns_socket(-1, NETLINK_ROUTE);
	dress(nl, "b", "10.99.0.1/24");
	link = dress(nl, "a", "10.0.1.2/24");
	dress(nl, "a", "fd00:1::2/64");
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct route r = { .to = net(rows[i].to),
				   .link = link,
				   .table = rows[i].table,
				   .type = rows[i].type,
				   .onlink = rows[i].onlink };

		T_ROW(rows[i].name);
		if (rows[i].via)
			r.via = ip(rows[i].via);
		if (rows[i].source)
			r.source = ip(rows[i].source);
		EQ(has_route(nl, &r), 0);
		must(route_add(nl, &r, &e), &e);
		EQ(route_add(nl, &r, &e), -EEXIST);
		must(route_replace(nl, &r, &e), &e);
		EQ(has_route(nl, &r), 1);
		must(route_delete(nl, &r, &e), &e);
		EQ(route_delete(nl, &r, &e), -ESRCH);
		EQ(has_route(nl, &r), 0);
	}
	nl_close(nl);
}

T(a_route_is_replaced_not_doubled)
{
	struct route r = { .to = net("10.9.0.0/16"), .via = ip("10.0.1.1") };
	struct nl *nl;
	struct err e;

	ns_host();
	wire(LINK_HERE, "a", LINK_HERE, "b");
	nl = ns_socket(-1, NETLINK_ROUTE);
	r.link = dress(nl, "a", "10.0.1.2/24");
	must(route_replace(nl, &r, &e), &e);
	r.via = ip("10.0.1.7");
	must(route_replace(nl, &r, &e), &e);
	EQ(has_route(nl, &r), 1);
	nl_close(nl);
}

T(routes_are_looked_up)
{
	struct route r = { .to = net("198.51.100.0/24"),
			   .via = ip("10.0.1.1") };
	struct route_way way;
	struct nl *nl;
	struct ip to;
	struct err e;

	ns_host();
	wire(LINK_HERE, "a", LINK_HERE, "b");
	nl = ns_socket(-1, NETLINK_ROUTE);
	must(link_up(nl, link_find(nl, "lo", &e), &e), &e);
	r.link = dress(nl, "a", "10.0.1.2/24");
	dress(nl, "a", "fd00:1::2/64");
	must(link_set_mtu(nl, r.link, 1400, &e), &e);
	must(route_add(nl, &r, &e), &e);
	to = ip("198.51.100.9");
	must(route_get(nl, &to, &way, &e), &e);
	EQ(way.link, r.link);
	EQ(way.mtu, 1400);
	EQ(way.local, false);
	OK(same_ip(&way.via, &r.via));
	to = ip("10.0.1.2");
	OK(same_ip(&way.source, &to));
	must(route_get(nl, &to, &way, &e), &e);
	EQ(way.local, true);
	to = ip("fd00:1::77");
	must(route_get(nl, &to, &way, &e), &e);
	EQ(way.link, r.link);
	EQ(way.mtu, 1400);
	OK(nl_ip_is_none(&way.via));
	to = ip("fd00:1::2");
	OK(same_ip(&way.source, &to));
	to = ip("203.0.113.1");
	EQ(route_get(nl, &to, &way, &e), -ENETUNREACH);
	nl_close(nl);
}

struct rule_search {
	struct rule want;
	int found, all;
};

static bool
count_rule(void *ctx, const struct rule *r)
{
	struct rule_search *s = ctx;

	s->all++;
	s->found += r->family == s->want.family &&
		    r->priority == s->want.priority &&
		    r->mark == s->want.mark && r->mask == s->want.mask &&
		    r->table == s->want.table;
	return true;
}

static int
has_rule(struct nl *nl, const struct rule *r)
{
	struct rule_search s = { .want = *r };
	struct err e;

	must(rule_each(nl, count_rule, &s, &e), &e);
	OK(s.all > 3); /* the kernel's own rules */
	return s.found;
}

T(routing_rules_are_added_and_removed)
{
	static const struct rule rows[] = {
		{ AF_INET, 1000, 0x100, 0xff00, 100 },
		{ AF_INET, 1001, 0, 0, 70000 },
		{ AF_INET6, 1000, 0x100, 0xffffffff, 70000 },
	};
	struct nl *nl;
	struct err e;

	ns_host();
	nl = ns_socket(-1, NETLINK_ROUTE);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct rule *r = &rows[i];

		EQ(has_rule(nl, r), 0);
		must(rule_add(nl, r, &e), &e);
		EQ(rule_add(nl, r, &e), -EEXIST);
		EQ(has_rule(nl, r), 1);
		must(rule_delete(nl, r, &e), &e);
		EQ(rule_delete(nl, r, &e), -ENOENT);
		EQ(has_rule(nl, r), 0);
	}
	nl_close(nl);
}
