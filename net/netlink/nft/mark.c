/* mark.c - see mark.h. */
#include "net/netlink/nft/mark.h"

#include <arpa/inet.h>
#include <linux/ip.h>
#include <linux/netfilter/nf_conntrack_tuple_common.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink_cttimeout.h>
#include <netinet/in.h>
#include <netinet/ip6.h>
#include <netinet/tcp.h>
#include <string.h>

#include "core/base/check.h"
#include "net/netlink/nft/nft_impl.h"

#define MAC_TO 2   /* Ethernet header: last four bytes of the destination */
#define MAC_TAIL 8 /* Ethernet header: last four bytes of the source */
#define MAC_END 10
#define UDP_TO 2     /* UDP header: destination port */
#define VXLAN_VNI 12 /* from the UDP header: VXLAN network ID */
#define TCP_NUMBER 4
#define TCP_FLAGS 13
/* From the ICMP header: fields of the packet that it quotes (RFC 792). */
#define QUOTED_PROTOCOL 17
#define QUOTED_TO 24
#define QUOTED_PORT 30
#define QUOTED_UDP 28
#define QUOTED_UDP6 48 /* RFC 4443 */
#define MSS_AT 2       /* in the option, after its kind and length */

struct nest {
	struct nlattr *element, *data;
};

static struct nest
begin(struct nft *n, const char *name)
{
	struct nest x;

	x.element = nl_nest(&n->q, NFTA_LIST_ELEM);
	nl_put_str(&n->q, NFTA_EXPR_NAME, name);
	x.data = nl_nest(&n->q, NFTA_EXPR_DATA);
	return x;
}

static void
end(struct nft *n, struct nest x)
{
	nl_nest_end(&n->q, x.data);
	nl_nest_end(&n->q, x.element);
}

static void
load(struct nft *n, uint32_t to, uint32_t base, uint32_t offset, uint32_t len)
{
	struct nest x = begin(n, "payload");

	nl_put_be32(&n->q, NFTA_PAYLOAD_DREG, to);
	nl_put_be32(&n->q, NFTA_PAYLOAD_BASE, base);
	nl_put_be32(&n->q, NFTA_PAYLOAD_OFFSET, offset);
	nl_put_be32(&n->q, NFTA_PAYLOAD_LEN, len);
	end(n, x);
}

static void
compare(struct nft *n, uint32_t op, const void *p, size_t len)
{
	struct nest x = begin(n, "cmp");

	nl_put_be32(&n->q, NFTA_CMP_SREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_CMP_OP, op);
	nft_value(n, NFTA_CMP_DATA, p, len);
	end(n, x);
}

static void
connection(struct nft *n, uint32_t key, uint16_t which)
{
	struct nest x = begin(n, "ct");

	nl_put_be32(&n->q, NFTA_CT_KEY, key);
	nl_put_be32(&n->q, which, NFT_REG_1);
	end(n, x);
}

static void
load_source(struct nft *n, unsigned word, size_t offset, size_t len)
{
	check(word < NFT_FIELDS_MAX);
	load(n, word == 0 ? NFT_REG_1 : NFT_REG32_00 + word,
	     NFT_PAYLOAD_NETWORK_HEADER, (uint32_t)offset, (uint32_t)len);
}

void
nft_load_source(struct nft *n, unsigned word)
{
	load_source(n, word, offsetof(struct iphdr, saddr), sizeof(uint32_t));
}

void
nft_load_source6(struct nft *n, unsigned word)
{
	load_source(n, word, offsetof(struct ip6_hdr, ip6_src),
		    sizeof(struct in6_addr));
}

void
nft_load_mac_tail(struct nft *n)
{
	load(n, NFT_REG_1, NFT_PAYLOAD_LL_HEADER, MAC_TAIL, sizeof(uint32_t));
}

void
nft_load_mac_end(struct nft *n)
{
	load(n, NFT_REG_1, NFT_PAYLOAD_LL_HEADER, MAC_END, sizeof(uint16_t));
}

void
nft_load_mac_to(struct nft *n)
{
	load(n, NFT_REG_1, NFT_PAYLOAD_LL_HEADER, MAC_TO, sizeof(uint32_t));
}

void
nft_load_connection_mark(struct nft *n)
{
	connection(n, NFT_CT_MARK, NFTA_CT_DREG);
}

void
nft_load_number(struct nft *n, uint32_t number)
{
	struct nest x = begin(n, "immediate");

	nl_put_be32(&n->q, NFTA_IMMEDIATE_DREG, NFT_REG_1);
	nft_value(n, NFTA_IMMEDIATE_DATA, &number, sizeof(number));
	end(n, x);
}

void
nft_set_connection_mark(struct nft *n)
{
	connection(n, NFT_CT_MARK, NFTA_CT_SREG);
}

void
nft_set_zone(struct nft *n)
{
	struct nest x = begin(n, "ct");

	nl_put_be32(&n->q, NFTA_CT_KEY, NFT_CT_ZONE);
	nl_put_u8(&n->q, NFTA_CT_DIRECTION, IP_CT_DIR_ORIGINAL);
	nl_put_be32(&n->q, NFTA_CT_SREG, NFT_REG_1);
	end(n, x);
}

void
nft_not_zero(struct nft *n)
{
	const uint32_t zero = 0;

	compare(n, NFT_CMP_NEQ, &zero, sizeof(zero));
}

void
nft_is_reply(struct nft *n)
{
	const uint8_t reply = IP_CT_DIR_REPLY;

	connection(n, NFT_CT_DIRECTION, NFTA_CT_DREG);
	compare(n, NFT_CMP_EQ, &reply, sizeof(reply));
}

/* udp is the offset of the UDP header in the transport header. */
static void
load_vxlan_key(struct nft *n, uint32_t udp)
{
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, udp + UDP_TO,
	     sizeof(uint16_t));
	/* The network ID and the reserved byte after it, which is 0. */
	load(n, NFT_REG32_00 + 1, NFT_PAYLOAD_TRANSPORT_HEADER, udp + VXLAN_VNI,
	     sizeof(uint32_t));
}

void
nft_load_vxlan(struct nft *n)
{
	/*
	 * IPv6 fragments are reassembled only for connection tracking, which
	 * this condition requests. Otherwise the VXLAN header could hide in a
	 * second fragment, which no rule sees.
	 */
	if (n->family != NFPROTO_IPV4)
		nft_conntrack_state(n, UINT32_MAX);
	nft_protocol(n, IPPROTO_UDP);
	load_vxlan_key(n, 0);
}

void
nft_load_refused_vxlan(struct nft *n, int family)
{
	const bool is_v4 = family == AF_INET;
	const uint8_t unreachable = is_v4 ? 3 : 1;

	nft_protocol(n, is_v4 ? IPPROTO_ICMP : IPPROTO_ICMPV6);
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, 0,
	     sizeof(unreachable));
	compare(n, NFT_CMP_EQ, &unreachable, sizeof(unreachable));
	load_vxlan_key(n, is_v4 ? QUOTED_UDP : QUOTED_UDP6);
}

void
nft_vxlan_key(uint16_t port, uint32_t vni, uint8_t ret[NFT_VXLAN_KEY])
{
	memset(ret, 0, NFT_VXLAN_KEY);
	ret[0] = (uint8_t)(port >> 8);
	ret[1] = (uint8_t)port;
	ret[4] = (uint8_t)(vni >> 16);
	ret[5] = (uint8_t)(vni >> 8);
	ret[6] = (uint8_t)vni;
}

void
nft_vxlan_read(const uint8_t key[NFT_VXLAN_KEY], uint16_t *ret_port,
	       uint32_t *ret_vni)
{
	*ret_port = (uint16_t)(key[0] << 8 | key[1]);
	*ret_vni = (uint32_t)key[4] << 16 | (uint32_t)key[5] << 8 |
		   (uint32_t)key[6];
}

static void
is_no(struct nft *n)
{
	const uint8_t no = 0;

	compare(n, NFT_CMP_EQ, &no, sizeof(no));
}

void
nft_not_from_ipsec(struct nft *n)
{
	struct nest x = begin(n, "meta");

	nl_put_be32(&n->q, NFTA_META_KEY, NFT_META_SECPATH);
	nl_put_be32(&n->q, NFTA_META_DREG, NFT_REG_1);
	end(n, x);
	is_no(n);
}

void
nft_not_to_ipsec(struct nft *n)
{
	struct nest x = begin(n, "rt");

	nl_put_be32(&n->q, NFTA_RT_DREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_RT_KEY, NFT_RT_XFRM);
	end(n, x);
	is_no(n);
}

void
nft_tcp_refusal(struct nft *n)
{
	const uint32_t none = 0;
	const uint8_t flags = TH_RST | TH_ACK;

	nft_protocol(n, IPPROTO_TCP);
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_NUMBER,
	     sizeof(none));
	compare(n, NFT_CMP_EQ, &none, sizeof(none));
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS,
	     sizeof(flags));
	compare(n, NFT_CMP_EQ, &flags, sizeof(flags));
}

void
nft_load_unreachable(struct nft *n)
{
	const uint8_t port_unreachable[] = { 3, 3 }, tcp = IPPROTO_TCP;

	nft_protocol(n, IPPROTO_ICMP);
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, 0,
	     sizeof(port_unreachable));
	compare(n, NFT_CMP_EQ, port_unreachable, sizeof(port_unreachable));
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, QUOTED_PROTOCOL,
	     sizeof(tcp));
	compare(n, NFT_CMP_EQ, &tcp, sizeof(tcp));
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, QUOTED_TO,
	     sizeof(uint32_t));
	load(n, NFT_REG32_01, NFT_PAYLOAD_TRANSPORT_HEADER, QUOTED_PORT,
	     sizeof(uint16_t));
}

void
nft_refuse_tcp(struct nft *n)
{
	struct nest x;

	nft_protocol(n, IPPROTO_TCP);
	x = begin(n, "reject");
	nl_put_be32(&n->q, NFTA_REJECT_TYPE, NFT_REJECT_TCP_RST);
	nl_put_u8(&n->q, NFTA_REJECT_ICMP_CODE, 0);
	end(n, x);
}

static uint32_t
word_register(unsigned word)
{
	check(word < NFT_FIELDS_MAX);
	return word == 0 ? NFT_REG_1 : NFT_REG32_00 + word;
}

void
nft_load_source_port(struct nft *n, unsigned word)
{
	load(n, word_register(word), NFT_PAYLOAD_TRANSPORT_HEADER, 0,
	     sizeof(uint16_t));
}

static void
load_original(struct nft *n, unsigned word, uint32_t key)
{
	struct nest x = begin(n, "ct");

	nl_put_be32(&n->q, NFTA_CT_KEY, key);
	nl_put_u8(&n->q, NFTA_CT_DIRECTION, IP_CT_DIR_ORIGINAL);
	nl_put_be32(&n->q, NFTA_CT_DREG, word_register(word));
	end(n, x);
}

void
nft_load_original_destination(struct nft *n, unsigned word)
{
	load_original(n, word, NFT_CT_DST_IP);
}

void
nft_load_original_port(struct nft *n, unsigned word)
{
	load_original(n, word, NFT_CT_PROTO_SRC);
}

/* Clears the register's bits outside the mask. */
static void
keep_bits(struct nft *n, const void *mask)
{
	struct nest x = begin(n, "bitwise");
	const uint32_t zero = 0;

	nl_put_be32(&n->q, NFTA_BITWISE_SREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_BITWISE_DREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_BITWISE_LEN, sizeof(zero));
	nft_value(n, NFTA_BITWISE_MASK, mask, sizeof(zero));
	nft_value(n, NFTA_BITWISE_XOR, &zero, sizeof(zero));
	end(n, x);
}

void
nft_tcp_has(struct nft *n, uint8_t any_of)
{
	const uint8_t bits[sizeof(uint32_t)] = { any_of };
	const uint8_t none = 0;

	nft_protocol(n, IPPROTO_TCP);
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS,
	     sizeof(none));
	keep_bits(n, bits);
	compare(n, NFT_CMP_NEQ, &none, sizeof(none));
}

void
nft_tcp_numbers(struct nft *n, uint32_t sequence, uint32_t acknowledged)
{
	const uint32_t both[] = { htonl(sequence), htonl(acknowledged) };

	nft_protocol(n, IPPROTO_TCP);
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_NUMBER,
	     sizeof(both));
	compare(n, NFT_CMP_EQ, both, sizeof(both));
}

void
nft_keep(struct nft *n, const char *map, unsigned words, uint64_t ms)
{
	struct nest x = begin(n, "dynset");

	nl_put_str(&n->q, NFTA_DYNSET_SET_NAME, map);
	nl_put_be32(&n->q, NFTA_DYNSET_OP, NFT_DYNSET_OP_UPDATE);
	nl_put_be32(&n->q, NFTA_DYNSET_SREG_KEY, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_DYNSET_SREG_DATA, word_register(words - 1));
	nl_put_be64(&n->q, NFTA_DYNSET_TIMEOUT, ms);
	end(n, x);
}

void
nft_snat_port(struct nft *n)
{
	struct nest x = begin(n, "nat");

	nl_put_be32(&n->q, NFTA_NAT_TYPE, NFT_NAT_SNAT);
	nl_put_be32(&n->q, NFTA_NAT_FAMILY, NFPROTO_IPV4);
	nl_put_be32(&n->q, NFTA_NAT_REG_PROTO_MIN, NFT_REG_1);
	end(n, x);
}

void
nft_half_closed_policy(struct nft *n, const char *name, uint32_t seconds)
{
	struct nlattr *object, *times;

	nft_begin(n, NFT_MSG_NEWOBJ, NLM_F_CREATE);
	nl_put_str(&n->q, NFTA_OBJ_TABLE, n->table);
	nl_put_str(&n->q, NFTA_OBJ_NAME, name);
	nl_put_be32(&n->q, NFTA_OBJ_TYPE, NFT_OBJECT_CT_TIMEOUT);
	object = nl_nest(&n->q, NFTA_OBJ_DATA);
	nl_put_be16(&n->q, NFTA_CT_TIMEOUT_L3PROTO, n->family);
	nl_put_u8(&n->q, NFTA_CT_TIMEOUT_L4PROTO, IPPROTO_TCP);
	times = nl_nest(&n->q, NFTA_CT_TIMEOUT_DATA);
	nl_put_be32(&n->q, CTA_TIMEOUT_TCP_CLOSE_WAIT, seconds);
	nl_nest_end(&n->q, times);
	nl_nest_end(&n->q, object);
	nft_end(n);
}

void
nft_use_policy(struct nft *n, const char *name)
{
	struct nest x = begin(n, "objref");

	nl_put_be32(&n->q, NFTA_OBJREF_IMM_TYPE, NFT_OBJECT_CT_TIMEOUT);
	nl_put_str(&n->q, NFTA_OBJREF_IMM_NAME, name);
	end(n, x);
}

/* Matches if SYN is set and RST is not. */
static void
opening(struct nft *n)
{
	const uint8_t bits[sizeof(uint32_t)] = { TH_SYN | TH_RST };
	const uint8_t syn = TH_SYN;

	nft_protocol(n, IPPROTO_TCP);
	load(n, NFT_REG_1, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS,
	     sizeof(syn));
	keep_bits(n, bits);
	compare(n, NFT_CMP_EQ, &syn, sizeof(syn));
}

void
nft_clamp_mss(struct nft *n)
{
	struct nest x;

	opening(n);
	x = begin(n, "rt");
	nl_put_be32(&n->q, NFTA_RT_DREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_RT_KEY, NFT_RT_TCPMSS);
	end(n, x);
	/* The MSS is loaded in host byte order, but written as it is in the
	 * register. */
	x = begin(n, "byteorder");
	nl_put_be32(&n->q, NFTA_BYTEORDER_SREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_BYTEORDER_DREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_BYTEORDER_OP, NFT_BYTEORDER_HTON);
	nl_put_be32(&n->q, NFTA_BYTEORDER_LEN, sizeof(uint16_t));
	nl_put_be32(&n->q, NFTA_BYTEORDER_SIZE, sizeof(uint16_t));
	end(n, x);
	/* The kernel only ever lowers the option's value. */
	x = begin(n, "exthdr");
	nl_put_be32(&n->q, NFTA_EXTHDR_SREG, NFT_REG_1);
	nl_put_u8(&n->q, NFTA_EXTHDR_TYPE, TCPOPT_MAXSEG);
	nl_put_be32(&n->q, NFTA_EXTHDR_OFFSET, MSS_AT);
	nl_put_be32(&n->q, NFTA_EXTHDR_LEN, sizeof(uint16_t));
	nl_put_be32(&n->q, NFTA_EXTHDR_OP, NFT_EXTHDR_OP_TCPOPT);
	end(n, x);
}
