/* frame.c - see frame.h. */
#include "net/floating/frame.h"

#include <net/ethernet.h>
#include <net/if_arp.h>
#include <netinet/icmp6.h>
#include <string.h>

#include "core/base/check.h"

#define HOPS 255 /* proves that no router has forwarded the packet */
#define OVERRIDE 0x20
#define ND_LEN 24
#define ND_OPTION_LEN 8

/* These have only bytes, and so no padding. */
struct arp {
	uint8_t head[7], operation;
	uint8_t sender_mac[MAC_LEN], sender[4];
	uint8_t target_mac[MAC_LEN], target[4];
};
struct nd {
	uint8_t version, flow[3], len[2], next_header, hops;
	struct ip from, to;
	uint8_t type, code, sum[2], flags, reserved[3];
	struct ip target;
	uint8_t option, option_len, mac[MAC_LEN];
};
_Static_assert(sizeof(struct nd) == FRAME_MAX, "the longest packet");
_Static_assert(offsetof(struct nd, type) == FRAME_ICMP_AT, "no padding");

static const uint8_t arp_head[] = { 0, ARPHRD_ETHER, 8, 0, MAC_LEN, 4, 0 };

static struct frame
write_arp(uint8_t operation, const uint8_t *mac, const struct ip *from,
	  const struct ip *ip)
{
	struct frame f = { ETH_P_ARP, .len = sizeof(struct arp) };
	struct arp a = { .operation = operation };

	memcpy(a.head, arp_head, sizeof(a.head));
	memcpy(a.sender_mac, mac, MAC_LEN);
	memcpy(a.sender, nl_ip_bytes(from), sizeof(a.sender));
	memcpy(a.target, nl_ip_bytes(ip), sizeof(a.target));
	/* Linux takes a reply for an announcement only if both are equal. */
	if (operation == ARPOP_REPLY)
		memcpy(a.target_mac, mac, MAC_LEN);
	memset(f.to, 0xff, MAC_LEN);
	memcpy(f.p, &a, sizeof(a));
	return f;
}

/* RFC 4443, section 2.3. */
static void
set_checksum(struct nd *n)
{
	const uint8_t *p = (const uint8_t *)n;
	uint32_t sum = n->len[1] + IPPROTO_ICMPV6;

	for (int i = offsetof(struct nd, from); i < FRAME_ICMP_AT + n->len[1];
	     i += 2)
		sum += p[i] << 8 | p[i + 1];
	while (sum > UINT16_MAX)
		sum = (sum & UINT16_MAX) + (sum >> 16);
	n->sum[0] = (uint8_t)(~sum >> 8);
	n->sum[1] = (uint8_t)~sum;
}

/* A probe must not have the option with the sender's MAC. */
static struct frame
write_nd(struct nd n, const uint8_t *mac)
{
	struct frame f = { ETH_P_IPV6, .to = { 0x33, 0x33 } };

	n.version = 6 << 4;
	n.len[1] = ip_is_any(&n.from) ? ND_LEN : ND_LEN + ND_OPTION_LEN;
	n.next_header = IPPROTO_ICMPV6;
	n.hops = HOPS;
	n.option_len = 1;
	memcpy(n.mac, mac, MAC_LEN);
	set_checksum(&n);
	f.len = FRAME_ICMP_AT + n.len[1];
	memcpy(f.to + 2, n.to.b + 12, 4);
	memcpy(f.p, &n, f.len);
	return f;
}

struct frame
frame_question(const uint8_t *mac, const struct ip *from, const struct ip *ip)
{
	const struct nd n = {
		.from = *from,
		.to.b = { 0xff, 2, [11] = 1, 0xff, ip->b[13], ip->b[14],
			  ip->b[15] },
		.type = ND_NEIGHBOR_SOLICIT,
		.target = *ip,
		.option = ND_OPT_SOURCE_LINKADDR,
	};

	check(ip_is_v4(from) == ip_is_v4(ip));
	return ip_is_v4(ip) ? write_arp(ARPOP_REQUEST, mac, from, ip)
			    : write_nd(n, mac);
}

struct frame
frame_answer(const uint8_t *mac, const struct ip *ip)
{
	const struct nd n = {
		.from = *ip,
		.to.b = { 0xff, 2, [15] = 1 },
		.type = ND_NEIGHBOR_ADVERT,
		.flags = OVERRIDE,
		.target = *ip,
		.option = ND_OPT_TARGET_LINKADDR,
	};

	return ip_is_v4(ip) ? write_arp(ARPOP_REPLY, mac, ip, ip)
			    : write_nd(n, mac);
}

static enum frame_meaning
read_arp(const struct frame *f, struct ip *ret_ip)
{
	struct arp a;

	memcpy(&a, f->p, sizeof(a));
	if (f->len < sizeof(a) || memcmp(a.head, arp_head, sizeof(a.head)) != 0)
		return FRAME_OTHER;
	(void)nl_ip_from(AF_INET, a.sender, ret_ip);
	if (!ip_is_any(ret_ip))
		return FRAME_CLAIM;
	(void)nl_ip_from(AF_INET, a.target, ret_ip);
	return a.operation == ARPOP_REQUEST ? FRAME_PROBE : FRAME_OTHER;
}

static enum frame_meaning
read_nd(const struct frame *f, struct ip *ret_ip)
{
	struct nd n;

	memcpy(&n, f->p, sizeof(n));
	if (f->len < FRAME_ICMP_AT + ND_LEN ||
	    n.next_header != IPPROTO_ICMPV6 || n.hops != HOPS || n.code != 0 ||
	    ip_is_v4(&n.target))
		return FRAME_OTHER;
	*ret_ip = n.target;
	if (n.type == ND_NEIGHBOR_ADVERT)
		return FRAME_CLAIM;
	return n.type == ND_NEIGHBOR_SOLICIT && ip_is_any(&n.from)
		       ? FRAME_PROBE
		       : FRAME_OTHER;
}

enum frame_meaning
frame_interpret(const struct frame *f, struct ip *ret_ip)
{
	return f->protocol == ETH_P_ARP ? read_arp(f, ret_ip)
					: read_nd(f, ret_ip);
}
