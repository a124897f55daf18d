/* port_test.c - the addresses and callers of published ports. */
#include "core/model/port.h"

#include "core/model/net_item.h"
#include "core/model/text.h"
#include "test/t.h"

T(addresses_overlap_if_a_host_can_have_one_of_both)
{
	static const struct {
		const char *x, *y;
		bool want;
	} rows[] = {
		{ NULL, "127.0.0.1", true },
		{ "0.0.0.0", "::1", true },
		{ "10.0.0.0/8", "10.1.2.3", true },
		{ "::1", "0:0::1", true },
		{ "127.0.0.1", "::1", false },
		{ "127.0.0.1", "127.0.0.2", false },
		{ "10.0.0.0/8", "11.0.0.0/8", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].y);
		EQ(port_addresses_overlap(rows[i].x, rows[i].y), rows[i].want);
		EQ(port_addresses_overlap(rows[i].y, rows[i].x), rows[i].want);
	}
}

T(the_short_form_may_begin_with_an_address)
{
	static const struct {
		const char *text, *want; /* NULL: it is refused */
		uint64_t published;
	} rows[] = {
		{ "81:80", "*", 81 },
		{ ":81:80", "*", 81 },
		{ "0.0.0.0:81:80", "*", 81 },
		{ "[::]:81:80", "*", 81 },
		{ "127.0.0.1:81:80/udp", "127.0.0.1", 81 },
		{ "127.0.0.1::80", "127.0.0.1", 0 },
		{ "[::1]:81-82:80-81", "[::1]", 81 },
		{ "::1:81:80", "[::1]", 81 },
		{ "10.0.0.0/8:81:80/udp", "10.0.0.0/8", 81 },
		{ "127.0.0.1:80", NULL, 0 },
		{ "localhost:81:80", NULL, 0 },
		{ "[fd00::/64]:81:80", NULL, 0 },
		{ "[::1]:81:80/sctp", NULL, 0 },
	};
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct ports p;
		struct err e;
		int r = text_to_short_ports(rows[i].text, &a, &p, &e);

		T_ROW(rows[i].text);
		EQ(r == 0, rows[i].want != NULL);
		if (r < 0)
			continue;
		EQ_STR(port_address_text(p.v[p.count - 1].host_ip, &a),
		       rows[i].want);
		EQ(p.v[0].published_port, rows[i].published);
	}
}

/* Earlier releases open each port of that list at all addresses. */
T(a_port_with_limits_is_not_among_the_plain_ports_of_an_item)
{
	struct port_config ports[] = {
		{ .published_port = 1 },
		{ .published_port = 2, .host_ip = "127.0.0.1" },
		{ .published_port = 3,
		  .allow = { (const char *[]){ "::1" }, 1 } },
	};
	struct virtual_ip vip = { "ingress", "10.0.0.2/16" };
	const struct service s = {
		.endpoint = { .ports = { ports, ARRAY_LEN(ports) },
			      .virtual_ips = { &vip, 1 } },
	};
	owned(arena_fini) struct arena a = { 0 };
	struct net_item i;

	OK(net_item_of(OBJECT_SERVICE, &s, "ingress", &a, &i));
	EQ(i.service->ports.count, 1);
	EQ(i.service->ports.v[0].published_port, 1);
	EQ(i.service->limited_ports.count, 2);
}
