/*
 * request_test.c - compares netlink requests byte by byte with ones that a
 * kernel has accepted, and tests requests that do not fit. egress*_test.c send
 * them to a real kernel.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "net/netlink/addr.h"
#include "net/netlink/ct.h"
#include "net/netlink/link.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nl_impl.h"
#include "test/t.h"

struct room {
	char p[NL_REQUEST_MAX] __attribute__((aligned(8)));
};

/* Formats words of four bytes, eight per line. */
static void
to_hex(struct buf *out, const void *p, size_t len)
{
	const unsigned char *b = p;

	buf_clear(out);
	for (size_t i = 0; i < len; i++) {
		if (i > 0 && i % 4 == 0)
			buf_putc(out, i % 32 == 0 ? '\n' : ' ');
		buf_printf(out, "%02x", b[i]);
	}
}

T(an_nftables_rule_is_built)
{
	struct nft *n = nft_new("t", NFT_BASE_BYTES);
	struct buf out = { 0 };
	const void *p;
	size_t len;

	nft_rule(n, "c");
	nft_destination(n, 0x7f000000, 8);
	nft_drop(n);
	nft_rule_end(n);
	p = nft_bytes(n, &len);
	to_hex(&out, p, len);
	EQ_STR(buf_cstr(&out), "14000000 10000100 01000000 00000000 0000000a "
			       "fc000000 060a010c 02000000\n"
			       "00000000 02000000 06000100 74000000 06000200 "
			       "63000000 d8000480 34000180\n"
			       "0c000100 7061796c 6f616400 24000280 08000100 "
			       "00000001 08000200 00000001\n"
			       "08000300 00000010 08000400 00000004 44000180 "
			       "0c000100 62697477 69736500\n"
			       "34000280 08000100 00000001 08000200 00000001 "
			       "08000300 00000004 0c000480\n"
			       "08000100 ff000000 0c000580 08000100 00000000 "
			       "2c000180 08000100 636d7000\n"
			       "20000280 08000100 00000001 08000200 00000000 "
			       "0c000380 08000100 7f000000\n"
			       "30000180 0e000100 696d6d65 64696174 65000000 "
			       "1c000280 08000100 00000000\n"
			       "10000280 0c000280 08000100 00000000");
	buf_fini(&out);
	nft_free(n);
}

static void
fill_veth(struct nl_request *q)
{
	const struct veth v = {
		.near = { .name = "swabc", .netns_fd = 4, .master = 7 },
		.far = { .name = "eth0", .netns_fd = 5, .mac = { 2 } },
	};

	link_veth_request(q, &v);
}

T(a_request_that_does_not_fit_is_detected)
{
	struct room room;
	struct nl_request q;
	size_t whole;

	nl_begin(&q, room.p, sizeof(room.p), RTM_NEWLINK, 0);
	fill_veth(&q);
	OK(nl_fits(&q));
	whole = nl_len(&q);
	for (size_t cap = sizeof(struct nlmsghdr); cap < whole; cap++) {
		memset(room.p + cap, 0x5a, sizeof(room.p) - cap);
		nl_begin(&q, room.p, cap, 0, 0);
		fill_veth(&q);
		OK(!nl_fits(&q));
		EQ(room.p[cap], 0x5a);
	}
}

T(a_name_that_is_too_long_is_refused)
{
	struct bridge b = { .name = "a-name-of-15-by" };
	struct nl_room room;

	link_bridge_request(nl_room_begin(&room), &b);
	OK(nl_fits(&room.q));
	b.name = "a-name-of-16-byt";
	link_bridge_request(nl_room_begin(&room), &b);
	OK(!nl_fits(&room.q));
}

T(an_attribute_longer_than_its_length_can_say_is_refused)
{
	static char room[200000] __attribute__((aligned(8)));
	static char data[70000];
	struct nl_request q;
	struct nlattr *nest;

	nl_begin(&q, room, sizeof(room), RTM_NEWLINK, 0);
	nl_put(&q, 1, data, 65531);
	OK(nl_fits(&q));
	nl_put(&q, 1, data, 65532);
	OK(!nl_fits(&q));

	nl_begin(&q, room, sizeof(room), RTM_NEWLINK, 0);
	nest = nl_nest(&q, 1);
	nl_put(&q, 2, data, 40000);
	nl_put(&q, 2, data, 40000);
	nl_nest_end(&q, nest);
	OK(!nl_fits(&q));
}

T(attributes_are_found_and_lengths_are_checked)
{
	struct room room;
	struct nl_request q;
	struct nlattr *nest;
	uint32_t v32 = 0;
	uint16_t v16 = 0;
	uint8_t v8 = 0;

	nl_begin(&q, room.p, sizeof(room.p), RTM_NEWLINK, 0);
	nl_put_u8(&q, 1, 7);
	nest = nl_nest(&q, 2);
	nl_put_be32(&q, 3, 0x01020304);
	nl_put_str(&q, 4, "x");
	nl_nest_end(&q, nest);
	OK(nl_get_u8(nl_attr(q.hdr, 0, 1), &v8));
	EQ(v8, 7);
	OK(nl_get_be32(nl_attr_in(nl_attr(q.hdr, 0, 2), 3), &v32));
	EQ(v32, 0x01020304);
	EQ_STR(nl_get_str(nl_attr_in(nl_attr(q.hdr, 0, 2), 4)), "x");
	OK(!nl_get_be16(nl_attr_in(nl_attr(q.hdr, 0, 2), 3), &v16));
	OK(!nl_get_u32(nl_attr(q.hdr, 0, 1), &v32));
	OK(nl_attr(q.hdr, 0, 9) == NULL);
	OK(nl_attr_in(NULL, 1) == NULL);
	OK(nl_get_str(nl_attr(q.hdr, 0, 1)) == NULL);
	/* An attribute with a wrong length ends the search. */
	((struct nlattr *)(q.hdr + 1))->nla_len = 60000;
	OK(nl_attr(q.hdr, 0, 1) == NULL);
	((struct nlattr *)(q.hdr + 1))->nla_len = 3;
	OK(nl_attr(q.hdr, 0, 2) == NULL);
}

static void
put_tuple(struct nl_request *q, uint16_t type, uint32_t from,
	  const uint16_t *ports)
{
	struct nlattr *tuple = nl_nest(q, type), *part;
	const uint16_t source = htons(ports[0]), target = htons(ports[1]);

	part = nl_nest(q, CTA_TUPLE_IP);
	nl_put_be32(q, CTA_IP_V4_SRC, from);
	nl_put_be32(q, CTA_IP_V4_DST, 0x7f000001);
	nl_nest_end(q, part);
	part = nl_nest(q, CTA_TUPLE_PROTO);
	nl_put_u8(q, CTA_PROTO_NUM, IPPROTO_UDP);
	nl_put(q, CTA_PROTO_SRC_PORT, &source, sizeof(source));
	nl_put(q, CTA_PROTO_DST_PORT, &target, sizeof(target));
	nl_nest_end(q, part);
	nl_nest_end(q, tuple);
}

static void
flow_request(struct nl_request *q)
{
	static const uint16_t there[] = { 40000, 8053 }, back[] = { 53, 40000 };
	const struct nfgenmsg g = { .nfgen_family = AF_INET };

	nl_extra(q, &g, sizeof(g));
	put_tuple(q, CTA_TUPLE_ORIG, 0x7f000001, there);
	put_tuple(q, CTA_TUPLE_REPLY, 0xac140002, back);
}

T(a_tracked_connection_is_parsed_unless_truncated)
{
	struct room room;
	struct nl_request q;
	struct ct_flow f;

	nl_begin(&q, room.p, sizeof(room.p), 0x100, 0);
	flow_request(&q);
	OK(ct_read(q.hdr, &f));
	EQ(f.protocol, 17);
	EQ(f.port, 8053);
	EQ(f.to, 0xac140002);
	EQ(f.to_port, 53);
	for (uint32_t len = sizeof(struct nlmsghdr); len < q.hdr->nlmsg_len;
	     len += 4) {
		struct room cut = room;
		struct nlmsghdr *h = (struct nlmsghdr *)cut.p;

		h->nlmsg_len = len;
		OK(!ct_read(h, &f));
	}
}

T(subnets_overlap_if_one_contains_the_other)
{
	static const struct {
		struct subnet a, b;
		bool want;
	} rows[] = {
		{ { 0xac140000, 20 }, { 0xac140000, 20 }, true },
		{ { 0xac140000, 20 }, { 0xac141000, 20 }, false },
		{ { 0xac140000, 20 }, { 0xac140fff, 32 }, true },
		{ { 0xac140000, 20 }, { 0xac141000, 32 }, false },
		{ { 0xac140000, 20 }, { 0xac000000, 8 }, true },
		{ { 0xac140000, 20 }, { 0, 0 }, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ(subnet_overlap(&rows[i].a, &rows[i].b), rows[i].want);
		EQ(subnet_overlap(&rows[i].b, &rows[i].a), rows[i].want);
	}
}

/* ---- dumps --------------------------------------------------------------- */

/* Writes a kernel's answer into the socket: one message and the end of the
 * dump. */
static void
say(int fd, uint32_t seq, uint16_t flags, int32_t code)
{
	struct {
		struct nlmsghdr one;
		struct nlmsghdr end;
		int32_t code;
	} m = {
		.one = { .nlmsg_len = sizeof(struct nlmsghdr),
			 .nlmsg_type = RTM_NEWLINK,
			 .nlmsg_flags = NLM_F_MULTI | flags,
			 .nlmsg_seq = seq },
		.end = { .nlmsg_len = sizeof(struct nlmsghdr) + sizeof(int32_t),
			 .nlmsg_type = NLMSG_DONE,
			 .nlmsg_flags = NLM_F_MULTI,
			 .nlmsg_seq = seq },
		.code = code,
	};

	EQ(send(fd, &m, sizeof(m), 0), sizeof(m));
}

static bool
count(void *ctx, const struct nlmsghdr *h)
{
	EQ(h->nlmsg_type, RTM_NEWLINK);
	++*(size_t *)ctx;
	return true;
}

static int
dump(struct nl *nl, size_t *ret_count)
{
	struct nl_room room;
	struct err e;

	nl_type(nl_room_begin(&room), RTM_GETLINK, NLM_F_DUMP);
	*ret_count = 0;
	return nl_dump(nl, &room.q, count, ret_count, &e);
}

T(a_dump_is_complete_or_fails)
{
	struct nl nl = { 0 };
	int pair[2];
	size_t seen;

	EQ(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair), 0);
	nl.fd = pair[0];
	/* The tables changed during the dump: it is repeated. */
	say(pair[1], 1, NLM_F_DUMP_INTR, 0);
	say(pair[1], 2, 0, 0);
	EQ(dump(&nl, &seen), 0);
	EQ(seen, 1);
	/* The kernel could not complete the dump. */
	say(pair[1], 3, 0, -ENOBUFS);
	EQ(dump(&nl, &seen), -ENOBUFS);
	EQ(seen, 0);
	/* The tables change during every dump. */
	for (uint32_t i = 0; i < 8; i++)
		say(pair[1], 4 + i, NLM_F_DUMP_INTR, 0);
	EQ(dump(&nl, &seen), -EAGAIN);
	EQ(seen, 0);
	close(pair[0]);
	close(pair[1]);
}
