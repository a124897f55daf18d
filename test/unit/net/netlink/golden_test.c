/*
 * golden_test.c - compares each request byte by byte, so that any change to
 * what the kernel receives is noticed. Tests that use wire.h send the requests
 * to a real kernel. Also parses messages that are built here, complete and
 * truncated at each length.
 */
#include <linux/rtnetlink.h>
#include <linux/xfrm.h>
#include <sys/socket.h>

#include "core/base/buf.h"
#include "net/netlink/addr.h"
#include "net/netlink/link.h"
#include "net/netlink/monitor.h"
#include "net/netlink/neigh.h"
#include "net/netlink/route.h"
#include "net/netlink/rule.h"
#include "net/netlink/xfrm.h"
#include "test/t.h"

static struct ip
ip(const char *text)
{
	struct ip a;

	OK(ip_parse(text, &a));
	return a;
}

static struct ip_net
net(const char *text)
{
	struct ip_net n;

	OK(ip_net_parse(text, &n));
	return n;
}

static void
bridge(struct nl_request *q)
{
	const struct bridge b = { .name = "br0",
				  .mac = { 2, 0x42, 10, 0, 1, 2 },
				  .mtu = 1450 };

	link_bridge_request(q, &b);
}

static void
veth(struct nl_request *q)
{
	const struct veth v = {
		.near = { .name = "veth7",
			  .netns_fd = 4,
			  .master = 7,
			  .mtu = 1450,
			  .up = true },
		.far = { .name = "eth0", .netns_fd = 5, .mac = { 2, 1 } },
	};

	link_veth_request(q, &v);
}

static void
vxlan(struct nl_request *q)
{
	const struct vxlan v = { .name = "vx0",
				 .netns_fd = 6,
				 .id = 4097,
				 .port = 4789,
				 .local = ip("192.0.2.1"),
				 .underlay = 2,
				 .proxy = true,
				 .mtu = 1450,
				 .up = true };

	link_vxlan_request(q, &v);
}

static void
vxlan6(struct nl_request *q)
{
	const struct vxlan v = { .name = "vx0",
				 .netns_fd = LINK_HERE,
				 .id = 1,
				 .port = 4789,
				 .local = ip("2001:db8::1") };

	link_vxlan_request(q, &v);
}

static void
vxlan_one_port(struct nl_request *q)
{
	const struct vxlan v = { .name = "vx0",
				 .netns_fd = LINK_HERE,
				 .id = 1,
				 .port = 4789,
				 .source_port = 789 };

	link_vxlan_request(q, &v);
}

static void
change(struct nl_request *q)
{
	const struct link_change c = { .index = 9,
				       .what = LINK_SET_UP | LINK_SET_MTU |
					       LINK_SET_MAC | LINK_SET_MASTER |
					       LINK_SET_NAME | LINK_SET_NETNS,
				       .mtu = 1280,
				       .mac = { 2, 3 },
				       .master = 7,
				       .name = "eth1",
				       .netns_fd = 8 };

	link_change_request(q, &c);
}

static void
hairpin(struct nl_request *q)
{
	link_hairpin_request(q, 9);
}

static void
delete_link(struct nl_request *q)
{
	link_delete_request(q, 9);
}

static const char *const addresses[] = { "10.0.1.2/24", "fd00:1::2/64" };

static void
address4(struct nl_request *q)
{
	const struct addr a = { 7, .net = net(addresses[0]) };

	addr_request(q, &a);
}

static void
address6(struct nl_request *q)
{
	const struct addr a = { 7, .net = net(addresses[1]) };

	addr_request(q, &a);
}

static void
delete_address(struct nl_request *q)
{
	const struct addr a = { 7, .net = net(addresses[0]) };

	addr_delete_request(q, &a);
}

static void
default_route(struct nl_request *q)
{
	const struct route r = { .to = route_default(AF_INET),
				 .via = ip("10.0.1.1") };

	route_request(q, ROUTE_ADD, &r);
}

static void
table_route(struct nl_request *q)
{
	const struct route r = { .to = net("fd00:9::/32"),
				 .via = ip("fd00:1::1"),
				 .link = 7,
				 .source = ip("fd00:1::2"),
				 .table = 70000,
				 .priority = 5,
				 .onlink = true };

	route_request(q, ROUTE_REPLACE, &r);
}

static void
delete_route(struct nl_request *q)
{
	const struct route r = { .to = net("10.9.0.0/16"),
				 .link = 7,
				 .table = 100 };

	route_delete_request(q, &r);
}

static void
way(struct nl_request *q)
{
	const struct ip to = ip("192.0.2.9");

	route_get_request(q, &to);
}

static const struct rule a_rule = { AF_INET, 1000, 0x100, 0xff00, 70000 };

static void
rule(struct nl_request *q)
{
	rule_request(q, &a_rule);
}

static void
delete_rule(struct nl_request *q)
{
	rule_delete_request(q, &a_rule);
}

static void
neighbour(struct nl_request *q)
{
	const struct neigh n = { 7, ip("10.0.1.9"), { 2, 0x42, 10, 0, 1, 9 } };

	neigh_set_request(q, &n);
}

static void
delete_neighbour(struct nl_request *q)
{
	const struct neigh n = { 7, ip("fd00:1::9"), { 0 } };

	neigh_delete_request(q, &n);
}

static void
fdb(struct nl_request *q)
{
	const struct fdb f = { 7, { 2, 0x42, 10, 0, 1, 9 }, ip("192.0.2.2") };

	fdb_set_request(q, &f);
}

static void
delete_fdb(struct nl_request *q)
{
	const struct fdb f = { 7, { 2, 0x42, 10, 0, 1, 9 }, { { 0 } } };

	fdb_delete_request(q, &f);
}

static struct xfrm_sa
association(void)
{
	struct xfrm_sa sa = { .source = ip("192.0.2.1"),
			      .target = ip("192.0.2.2"),
			      .spi = 0xabcd1234,
			      .reqid = 0xD0C4E3,
			      .mark = 0x10,
			      .mask = 0xf0,
			      .esn = true };

	for (uint8_t i = 0; i < XFRM_KEY_LEN; i++)
		sa.key[i] = (uint8_t)(0xa0 + i);
	return sa;
}

static void
sa_new(struct nl_request *q)
{
	const struct xfrm_sa sa = association();

	xfrm_sa_request(q, XFRM_ADD, &sa);
}

static void
sa_delete(struct nl_request *q)
{
	const struct xfrm_sa sa = association();

	xfrm_sa_delete_request(q, &sa);
}

static struct xfrm_policy
a_policy(void)
{
	return (struct xfrm_policy){ .source = ip("2001:db8::1"),
				     .target = ip("2001:db8::2"),
				     .port = 4789,
				     .mark = 0xD0C4E3,
				     .mask = UINT32_MAX,
				     .reqid = 0xD0C4E3,
				     .spi = 0xabcd1234 };
}

static void
policy(struct nl_request *q)
{
	const struct xfrm_policy p = a_policy();

	xfrm_policy_request(q, XFRM_UPDATE, &p);
}

/* Drops all other packets from that port. */
static struct xfrm_policy
a_block(void)
{
	return (struct xfrm_policy){ .source = ip("0.0.0.0"),
				     .target = ip("0.0.0.0"),
				     .port = 4789,
				     .source_port = 789,
				     .blocks = true };
}

static void
block(struct nl_request *q)
{
	const struct xfrm_policy p = a_block();

	xfrm_policy_request(q, XFRM_UPDATE, &p);
}

static void
delete_policy(struct nl_request *q)
{
	const struct xfrm_policy p = a_policy();

	xfrm_policy_delete_request(q, &p);
}

/* clang-format off */
/* The empty bitmap of an association's replay window. */
#define FIVE_LINES \
	"00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n" \
	"00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n" \
	"00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n" \
	"00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n" \
	"00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n"

static const struct {
	const char *name;
	void (*fill)(struct nl_request *q);
	const char *want; /* words of four bytes, in the order of sending */
} rows[] = {
	{ "bridge", bridge,
	  "68000000 10000106 00000000 00000000 00000000 00000000 01000000 01000000\n"
	  "08000300 62723000 0a000100 02420a00 01020000 08000400 aa050000 2c001280\n"
	  "0b000100 62726964 67650000 1c000280 08000100 00000000 08000500 00000000\n"
	  "05001700 00000000" },
	{ "veth", veth,
	  "8c000000 10000106 00000000 00000000 00000000 00000000 01000000 01000000\n"
	  "0a000300 76657468 37000000 08000400 aa050000 08001c00 04000000 08000a00\n"
	  "07000000 48001280 09000100 76657468 00000000 38000280 34000180 00000000\n"
	  "00000000 00000000 00000000 09000300 65746830 00000000 0a000100 02010000\n"
	  "00000000 08001c00 05000000" },
	{ "vxlan", vxlan,
	  "8c000000 10000106 00000000 00000000 00000000 00000000 01000000 01000000\n"
	  "08000300 76783000 08000400 aa050000 08001c00 06000000 54001280 0a000100\n"
	  "76786c61 6e000000 44000280 08000100 01100000 08000400 c0000201 08000300\n"
	  "02000000 05000500 00000000 05000700 00000000 06000f00 12b50000 05000b00\n"
	  "01000000 05001200 01000000" },
	{ "vxlan with one source port", vxlan_one_port,
	  "74000000 10000106 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "08000300 76783000 4c001280 0a000100 76786c61 6e000000 3c000280 08000100\n"
	  "01000000 05000500 00000000 05000700 00000000 06000f00 12b50000 08000a00\n"
	  "03150316 05000b00 00000000 05001200 01000000" },
	{ "vxlan6", vxlan6,
	  "80000000 10000106 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "08000300 76783000 58001280 0a000100 76786c61 6e000000 48000280 08000100\n"
	  "01000000 14001100 20010db8 00000000 00000000 00000001 05000500 00000000\n"
	  "05000700 00000000 06000f00 12b50000 05000b00 00000000 05001200 01000000" },
	{ "change", change,
	  "50000000 10000100 00000000 00000000 00000000 09000000 01000000 01000000\n"
	  "08000400 00050000 0a000100 02030000 00000000 08000a00 07000000 09000300\n"
	  "65746831 00000000 08001c00 08000000" },
	{ "hairpin", hairpin,
	  "2c000000 13000100 00000000 00000000 07000000 09000000 00000000 00000000\n"
	  "0c000c80 05000400 01000000" },
	{ "delete link", delete_link,
	  "20000000 11000100 00000000 00000000 00000000 09000000 00000000 00000000" },
	{ "address4", address4,
	  "30000000 14000106 00000000 00000000 02180000 07000000 08000200 0a000102\n"
	  "08000100 0a000102 08000400 0a0001ff" },
	{ "address6", address6,
	  "40000000 14000106 00000000 00000000 0a400200 07000000 14000200 fd000001\n"
	  "00000000 00000000 00000002 14000100 fd000001 00000000 00000000 00000002" },
	{ "delete address", delete_address,
	  "28000000 15000100 00000000 00000000 02180000 07000000 08000200 0a000102\n"
	  "08000100 0a000102" },
	{ "default route", default_route,
	  "24000000 18000106 00000000 00000000 02000000 fe040001 00000000 08000500\n"
	  "0a000101" },
	{ "table route", table_route,
	  "70000000 18000105 00000000 00000000 0a200000 00040001 04000000 14000100\n"
	  "fd000009 00000000 00000000 00000000 14000500 fd000001 00000000 00000000\n"
	  "00000001 08000400 07000000 14000700 fd000001 00000000 00000000 00000002\n"
	  "08000600 05000000 08000f00 70110100" },
	{ "delete route", delete_route,
	  "2c000000 19000100 00000000 00000000 02100000 6404fd01 00000000 08000100\n"
	  "0a090000 08000400 07000000" },
	{ "way", way,
	  "24000000 1a000100 00000000 00000000 02200000 00000000 00000000 08000100\n"
	  "c0000209" },
	{ "rule", rule,
	  "3c000000 20000106 00000000 00000000 02000000 00000001 00000000 08000600\n"
	  "e8030000 08000a00 00010000 08001000 00ff0000 08000f00 70110100" },
	{ "delete rule", delete_rule,
	  "3c000000 21000100 00000000 00000000 02000000 00000001 00000000 08000600\n"
	  "e8030000 08000a00 00010000 08001000 00ff0000 08000f00 70110100" },
	{ "neighbour", neighbour,
	  "30000000 1c000105 00000000 00000000 02000000 07000000 80000000 08000100\n"
	  "0a000109 0a000200 02420a00 01090000" },
	{ "delete neighbour", delete_neighbour,
	  "30000000 1d000100 00000000 00000000 0a000000 07000000 80000000 14000100\n"
	  "fd000001 00000000 00000000 00000009" },
	{ "fdb", fdb,
	  "30000000 1c000105 00000000 00000000 07000000 07000000 c0000200 0a000200\n"
	  "02420a00 01090000 08000100 c0000202" },
	{ "delete fdb", delete_fdb,
	  "28000000 1d000100 00000000 00000000 07000000 07000000 c0000200 0a000200\n"
	  "02420a00 01090000" },
	{ "sa new", sa_new,
	  "78030000 10000106 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 c0000202 00000000 00000000 00000000 abcd1234 32000000\n"
	  "c0000201 00000000 00000000 00000000 ffffffff ffffffff ffffffff ffffffff\n"
	  "ffffffff ffffffff ffffffff ffffffff 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "e3c4d000 02000000 80000000 00000000 60001200 72666334 31303628 67636d28\n"
	  "61657329 29000000 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 00000000 00000000 00000000 a0000000 40000000 a0a1a2a3\n"
	  "a4a5a6a7 a8a9aaab acadaeaf b0b1b2b3 0c001500 10000000 f0000000 1c021700\n"
	  "80000000 00000000 00000000 00000000 00000000 00100000 00000000 00000000\n"
	  FIVE_LINES FIVE_LINES FIVE_LINES
	  "00000000 00000000 00000000 00000000 00000000 00000000" },
	{ "sa delete", sa_delete,
	  "48000000 11000100 00000000 00000000 c0000202 00000000 00000000 00000000\n"
	  "abcd1234 02003200 14000d00 c0000201 00000000 00000000 00000000 0c001500\n"
	  "10000000 f0000000" },
	{ "policy", policy,
	  "08010000 19000106 00000000 00000000 20010db8 00000000 00000000 00000002\n"
	  "20010db8 00000000 00000000 00000001 12b5ffff 00000000 0a008080 11000000\n"
	  "00000000 00000000 ffffffff ffffffff ffffffff ffffffff ffffffff ffffffff\n"
	  "ffffffff ffffffff 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 e8030000 00000000 01000000 00000000 44000500 20010db8\n"
	  "00000000 00000000 00000002 abcd1234 32000000 0a000000 20010db8 00000000\n"
	  "00000000 00000001 e3c4d000 00000000 ffffffff ffffffff ffffffff 0c001500\n"
	  "e3c4d000 ffffffff" },
	{ "block", block,
	  "b8000000 19000106 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 00000000 00000000 12b5ffff 0315ffff 02000000 11000000\n"
	  "00000000 00000000 ffffffff ffffffff ffffffff ffffffff ffffffff ffffffff\n"
	  "ffffffff ffffffff 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 00000000 00000000 00000000 00000000 00000000 00000000\n"
	  "00000000 00000000 d0070000 00000000 01010000 00000000" },
	{ "delete policy", delete_policy,
	  "5c000000 14000100 00000000 00000000 20010db8 00000000 00000000 00000002\n"
	  "20010db8 00000000 00000000 00000001 12b5ffff 00000000 0a008080 11000000\n"
	  "00000000 00000000 00000000 01000000 0c001500 e3c4d000 ffffffff" },
};
/* clang-format on */

/* Formats words of four bytes, eight per line. */
static void
to_hex(struct buf *out, const void *p, size_t len)
{
	const unsigned char *b = p;

	for (size_t i = 0; i < len; i++) {
		if (i > 0 && i % 4 == 0)
			buf_putc(out, i % 32 == 0 ? '\n' : ' ');
		buf_printf(out, "%02x", b[i]);
	}
}

T(requests_are_unchanged)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct nl_room room;
		struct buf out = { 0 };

		T_ROW(rows[i].name);
		memset(&room, 0x5a, sizeof(room));
		rows[i].fill(nl_room_begin(&room));
		OK(nl_fits(&room.q));
		to_hex(&out, room.q.hdr, nl_len(&room.q));
		EQ_STR(buf_cstr(&out), rows[i].want);
		buf_fini(&out);
	}
}

T(requests_stay_within_their_buffer)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct nl_room room;
		struct nl_request q;
		size_t whole;

		T_ROW(rows[i].name);
		rows[i].fill(nl_room_begin(&room));
		whole = nl_len(&room.q);
		for (size_t cap = sizeof(struct nlmsghdr); cap < whole; cap++) {
			memset(room.p + cap, 0x5a, sizeof(room.p) - cap);
			nl_begin(&q, room.p, cap, 0, 0);
			rows[i].fill(&q);
			OK(!nl_fits(&q));
			EQ(room.p[cap], 0x5a);
		}
	}
}

/* ---- parsing ------------------------------------------------------------- */

static bool
same(const struct ip *a, const char *text)
{
	const struct ip b = ip(text);

	return memcmp(a, &b, sizeof(b)) == 0;
}

/* The kernel's notifications have the same form as most requests, so the
 * requests are parsed here. */
T(requests_are_parsed_back)
{
	struct nl_room room;
	struct route route;
	struct neigh neigh;
	struct link link;
	struct addr addr;
	struct rule r;
	struct fdb f;

	address6(nl_room_begin(&room));
	OK(addr_from_message(room.q.hdr, &addr));
	EQ(addr.link, 7);
	EQ(addr.net.bits, 64);
	OK(same(&addr.net.ip, "fd00:1::2"));
	table_route(nl_room_begin(&room));
	OK(route_from_message(room.q.hdr, &route));
	EQ(route.table, 70000);
	EQ(route.priority, 5);
	EQ(route.onlink, true);
	EQ(route.to.bits, 32);
	OK(same(&route.via, "fd00:1::1"));
	OK(same(&route.source, "fd00:1::2"));
	default_route(nl_room_begin(&room));
	OK(route_from_message(room.q.hdr, &route));
	EQ(route.to.bits, 96);
	OK(same(&route.to.ip, "0.0.0.0"));
	EQ(route.table, 0);
	rule(nl_room_begin(&room));
	OK(rule_from_message(room.q.hdr, &r));
	EQ(r.table, 70000);
	EQ(r.mask, 0xff00);
	neighbour(nl_room_begin(&room));
	OK(neigh_from_message(room.q.hdr, &neigh));
	OK(same(&neigh.ip, "10.0.1.9"));
	EQ(neigh.mac[5], 9);
	OK(!fdb_from_message(room.q.hdr, &f));
	fdb(nl_room_begin(&room));
	OK(fdb_from_message(room.q.hdr, &f));
	OK(same(&f.vtep, "192.0.2.2"));
	EQ(f.mac[5], 9);
	OK(!neigh_from_message(room.q.hdr, &neigh));
	/* A request for a new device has no index. */
	vxlan6(nl_room_begin(&room));
	OK(!link_from_message(room.q.hdr, &link));
	((struct ifinfomsg *)(room.q.hdr + 1))->ifi_index = 3;
	OK(link_from_message(room.q.hdr, &link));
	EQ(link.kind, LINK_VXLAN);
	EQ(link.vxlan.id, 1);
	EQ(link.vxlan.port, 4789);
	OK(same(&link.vxlan.local, "2001:db8::1"));
	EQ(link.up, false);
}

T(ipsec_is_read_back_without_its_key)
{
	const struct xfrm_sa want = association();
	struct nl_room room;
	struct xfrm_policy p;
	struct xfrm_sa sa;

	sa_new(nl_room_begin(&room));
	OK(xfrm_sa_from_message(room.q.hdr, &sa));
	EQ(sa.spi, want.spi);
	EQ(sa.reqid, want.reqid);
	EQ(sa.mark, want.mark);
	EQ(sa.mask, want.mask);
	EQ(sa.esn, true);
	EQ(sa.key[0], 0);
	OK(same(&sa.target, "192.0.2.2"));
	OK(!xfrm_policy_from_message(room.q.hdr, &p));
	policy(nl_room_begin(&room));
	room.q.hdr->nlmsg_type = XFRM_MSG_NEWPOLICY;
	OK(xfrm_policy_from_message(room.q.hdr, &p));
	EQ(p.spi, 0xabcd1234);
	EQ(p.port, 4789);
	EQ(p.mark, 0xD0C4E3);
	OK(same(&p.source, "2001:db8::1"));
	OK(!p.blocks);
	block(nl_room_begin(&room));
	room.q.hdr->nlmsg_type = XFRM_MSG_NEWPOLICY;
	OK(xfrm_policy_from_message(room.q.hdr, &p));
	OK(p.blocks);
	EQ(p.source_port, 789);
	EQ(p.port, 4789);
	OK(ip_is_v4(&p.source));
	/* A policy for another direction is not ours. */
	policy(nl_room_begin(&room));
	room.q.hdr->nlmsg_type = XFRM_MSG_NEWPOLICY;
	((struct xfrm_userpolicy_info *)(room.q.hdr + 1))->dir = XFRM_POLICY_IN;
	OK(!xfrm_policy_from_message(room.q.hdr, &p));
}

/* Calls every parser. The sanitizer detects reads beyond the end. */
static void
read_all(const struct nlmsghdr *h)
{
	union {
		struct link link;
		struct addr addr;
		struct route route;
		struct route_way way;
		struct rule rule;
		struct neigh neigh;
		struct fdb fdb;
		struct xfrm_sa sa;
		struct xfrm_policy policy;
	} u;

	(void)link_from_message(h, &u.link);
	(void)addr_from_message(h, &u.addr);
	(void)route_from_message(h, &u.route);
	(void)route_way_from_message(h, &u.way);
	(void)rule_from_message(h, &u.rule);
	(void)neigh_from_message(h, &u.neigh);
	(void)fdb_from_message(h, &u.fdb);
	(void)xfrm_sa_from_message(h, &u.sa);
	(void)xfrm_policy_from_message(h, &u.policy);
	(void)monitor_read(h);
}

T(a_truncated_message_is_not_read_beyond_its_end)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct nl_room room;
		size_t whole;

		T_ROW(rows[i].name);
		rows[i].fill(nl_room_begin(&room));
		whole = nl_len(&room.q);
		for (size_t len = sizeof(struct nlmsghdr); len <= whole;
		     len++) {
			struct nlmsghdr *h = malloc(len);

			memcpy(h, room.p, len);
			h->nlmsg_len = (uint32_t)len;
			read_all(h);
			free(h);
		}
	}
}

T(a_prefix_that_is_too_long_is_refused)
{
	struct nl_room room;
	struct route route;
	struct addr addr;

	address4(nl_room_begin(&room));
	OK(addr_from_message(room.q.hdr, &addr));
	EQ(addr.net.bits, 96 + 24);
	((unsigned char *)(room.q.hdr + 1))[1] = 33;
	OK(!addr_from_message(room.q.hdr, &addr));
	((unsigned char *)(room.q.hdr + 1))[0] = AF_INET6;
	OK(!addr_from_message(room.q.hdr, &addr));
	delete_route(nl_room_begin(&room));
	room.q.hdr->nlmsg_type = RTM_NEWROUTE;
	OK(route_from_message(room.q.hdr, &route));
	((unsigned char *)(room.q.hdr + 1))[1] = 33;
	OK(!route_from_message(room.q.hdr, &route));
}
