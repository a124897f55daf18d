/* expr.c - expressions of rules; see nft.h. */
#include "net/netlink/nft/nft_impl.h"

#include <arpa/inet.h>
#include <linux/ip.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_nat.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>

#include "core/base/check.h"
#include "net/netlink/inet.h"

#define PORT_OFFSET 2	/* of the destination port in TCP, UDP and SCTP */
#define FLAGS_OFFSET 13 /* of the flags in a TCP header */

/* The second word of register 1, which holds a port after an address. */
#define REG_PORT (NFT_REG32_00 + 1)

struct expression {
	struct nlattr *element, *data;
};

static struct expression
expression(struct nft *n, const char *name)
{
	struct expression x;

	x.element = nl_nest(&n->q, NFTA_LIST_ELEM);
	nl_put_str(&n->q, NFTA_EXPR_NAME, name);
	x.data = nl_nest(&n->q, NFTA_EXPR_DATA);
	return x;
}

static void
expression_end(struct nft *n, struct expression x)
{
	nl_nest_end(&n->q, x.data);
	nl_nest_end(&n->q, x.element);
}

/* Uses the old name for the first word, which all kernels know. */
static uint32_t
word_register(unsigned word)
{
	check(word < NFT_FIELDS_MAX);
	return word == 0 ? NFT_REG_1 : NFT_REG32_00 + word;
}

static void
payload(struct nft *n, unsigned word, uint32_t base, size_t offset, size_t len)
{
	struct expression x = expression(n, "payload");

	nl_put_be32(&n->q, NFTA_PAYLOAD_DREG, word_register(word));
	nl_put_be32(&n->q, NFTA_PAYLOAD_BASE, base);
	nl_put_be32(&n->q, NFTA_PAYLOAD_OFFSET, (uint32_t)offset);
	nl_put_be32(&n->q, NFTA_PAYLOAD_LEN, (uint32_t)len);
	expression_end(n, x);
}

static void
compare(struct nft *n, uint32_t op, const void *p, size_t len)
{
	struct expression x = expression(n, "cmp");

	nl_put_be32(&n->q, NFTA_CMP_SREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_CMP_OP, op);
	nft_value(n, NFTA_CMP_DATA, p, len);
	expression_end(n, x);
}

/* Clears the register's bits outside the mask; both have the same byte
 * order. */
static void
mask(struct nft *n, uint32_t bits)
{
	struct expression x = expression(n, "bitwise");
	const uint32_t zero = 0;

	nl_put_be32(&n->q, NFTA_BITWISE_SREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_BITWISE_DREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_BITWISE_LEN, sizeof(bits));
	nft_value(n, NFTA_BITWISE_MASK, &bits, sizeof(bits));
	nft_value(n, NFTA_BITWISE_XOR, &zero, sizeof(zero));
	expression_end(n, x);
}

static void
meta(struct nft *n, unsigned word, uint32_t key)
{
	struct expression x = expression(n, "meta");

	nl_put_be32(&n->q, NFTA_META_KEY, key);
	nl_put_be32(&n->q, NFTA_META_DREG, word_register(word));
	expression_end(n, x);
}

static void
link_name(struct nft *n, uint32_t key, uint32_t op, const char *name)
{
	char padded[IFNAMSIZ] = { 0 };

	check(strlen(name) < sizeof(padded));
	memcpy(padded, name, strlen(name));
	meta(n, 0, key);
	compare(n, op, padded, sizeof(padded));
}

void
nft_in_link(struct nft *n, const char *name)
{
	link_name(n, NFT_META_IIFNAME, NFT_CMP_EQ, name);
}

void
nft_in_links(struct nft *n, const char *prefix)
{
	meta(n, 0, NFT_META_IIFNAME);
	compare(n, NFT_CMP_EQ, prefix, strlen(prefix));
}

void
nft_out_link(struct nft *n, const char *name)
{
	link_name(n, NFT_META_OIFNAME, NFT_CMP_EQ, name);
}

void
nft_out_links(struct nft *n, const char *prefix)
{
	meta(n, 0, NFT_META_OIFNAME);
	compare(n, NFT_CMP_EQ, prefix, strlen(prefix));
}

void
nft_not_out_link(struct nft *n, const char *name)
{
	link_name(n, NFT_META_OIFNAME, NFT_CMP_NEQ, name);
}

static void
match_address(struct nft *n, uint32_t base, size_t offset, uint32_t v,
	      unsigned bits)
{
	uint32_t m = bits == 0 ? 0 : UINT32_MAX << (32 - bits);
	uint32_t want = htonl(v & m);

	check(bits <= 32);
	payload(n, 0, base, offset, sizeof(want));
	mask(n, htonl(m));
	compare(n, NFT_CMP_EQ, &want, sizeof(want));
}

void
nft_header_in(struct nft *n, size_t offset, uint32_t address, unsigned bits)
{
	match_address(n, NFT_PAYLOAD_NETWORK_HEADER, offset, address, bits);
}

void
nft_frame_in(struct nft *n, size_t offset, uint32_t address, unsigned bits)
{
	match_address(n, NFT_PAYLOAD_LL_HEADER, offset, address, bits);
}

void
nft_frame_is(struct nft *n, size_t offset, const void *p, size_t len)
{
	payload(n, 0, NFT_PAYLOAD_LL_HEADER, offset, len);
	compare(n, NFT_CMP_EQ, p, len);
}

void
nft_source(struct nft *n, uint32_t address, unsigned bits)
{
	nft_header_in(n, offsetof(struct iphdr, saddr), address, bits);
}

void
nft_destination(struct nft *n, uint32_t address, unsigned bits)
{
	nft_header_in(n, offsetof(struct iphdr, daddr), address, bits);
}

void
nft_header_is(struct nft *n, size_t offset, const void *p, size_t len)
{
	payload(n, 0, NFT_PAYLOAD_NETWORK_HEADER, offset, len);
	compare(n, NFT_CMP_EQ, p, len);
}

void
nft_header_above(struct nft *n, size_t offset, uint8_t value)
{
	payload(n, 0, NFT_PAYLOAD_NETWORK_HEADER, offset, sizeof(value));
	compare(n, NFT_CMP_GT, &value, sizeof(value));
}

static void
constant(struct nft *n, uint32_t reg, const void *p, size_t len)
{
	struct expression x = expression(n, "immediate");

	nl_put_be32(&n->q, NFTA_IMMEDIATE_DREG, reg);
	nft_value(n, NFTA_IMMEDIATE_DATA, p, len);
	expression_end(n, x);
}

static void
store(struct nft *n, size_t offset, size_t len)
{
	struct expression x = expression(n, "payload");

	nl_put_be32(&n->q, NFTA_PAYLOAD_SREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_PAYLOAD_BASE, NFT_PAYLOAD_NETWORK_HEADER);
	nl_put_be32(&n->q, NFTA_PAYLOAD_OFFSET, (uint32_t)offset);
	nl_put_be32(&n->q, NFTA_PAYLOAD_LEN, (uint32_t)len);
	expression_end(n, x);
}

void
nft_header_set(struct nft *n, size_t offset, const void *p, size_t len)
{
	constant(n, NFT_REG_1, p, len);
	store(n, offset, len);
}

void
nft_header_copy(struct nft *n, size_t to, size_t from, size_t len)
{
	payload(n, 0, NFT_PAYLOAD_NETWORK_HEADER, from, len);
	store(n, to, len);
}

void
nft_copy_to(struct nft *n, const struct ip *neighbour, int link)
{
	struct expression x;

	constant(n, NFT_REG_1, nl_ip_bytes(neighbour), nl_ip_len(neighbour));
	constant(n, NFT_REG_2, &link, sizeof(link));
	x = expression(n, "dup");
	nl_put_be32(&n->q, NFTA_DUP_SREG_ADDR, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_DUP_SREG_DEV, NFT_REG_2);
	expression_end(n, x);
}

void
nft_protocol(struct nft *n, uint8_t protocol)
{
	meta(n, 0, NFT_META_L4PROTO);
	compare(n, NFT_CMP_EQ, &protocol, sizeof(protocol));
}

void
nft_has_mark(struct nft *n, uint32_t mark)
{
	meta(n, 0, NFT_META_MARK);
	compare(n, NFT_CMP_EQ, &mark, sizeof(mark));
}

void
nft_has_priority(struct nft *n, uint32_t priority)
{
	meta(n, 0, NFT_META_PRIORITY);
	compare(n, NFT_CMP_EQ, &priority, sizeof(priority));
}

void
nft_destination_is_local(struct nft *n)
{
	struct expression x = expression(n, "fib");
	const uint32_t local = RTN_LOCAL; /* host byte order */

	nl_put_be32(&n->q, NFTA_FIB_DREG, NFT_REG_1);
	nl_put_be32(&n->q, NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE);
	nl_put_be32(&n->q, NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR);
	expression_end(n, x);
	compare(n, NFT_CMP_EQ, &local, sizeof(local));
}

static void
conntrack(struct nft *n, uint32_t key, uint32_t bits, uint32_t op)
{
	struct expression x = expression(n, "ct");
	const uint32_t zero = 0;

	nl_put_be32(&n->q, NFTA_CT_KEY, key);
	nl_put_be32(&n->q, NFTA_CT_DREG, NFT_REG_1);
	expression_end(n, x);
	mask(n, bits); /* host byte order */
	compare(n, op, &zero, sizeof(zero));
}

void
nft_conntrack_state(struct nft *n, uint32_t any_of)
{
	conntrack(n, NFT_CT_STATE, any_of, NFT_CMP_NEQ);
}

void
nft_conntrack_status(struct nft *n, uint32_t any_of)
{
	conntrack(n, NFT_CT_STATUS, any_of, NFT_CMP_NEQ);
}

void
nft_conntrack_status_lacks(struct nft *n, uint32_t all_of)
{
	conntrack(n, NFT_CT_STATUS, all_of, NFT_CMP_EQ);
}

void
nft_tcp_midway(struct nft *n)
{
	const uint8_t bits[sizeof(uint32_t)] = { TH_SYN | TH_ACK | TH_FIN |
						 TH_RST };
	const uint8_t opening = TH_SYN;
	uint32_t m;

	memcpy(&m, bits, sizeof(m));
	nft_protocol(n, IPPROTO_TCP);
	payload(n, 0, NFT_PAYLOAD_TRANSPORT_HEADER, FLAGS_OFFSET,
		sizeof(opening));
	mask(n, m);
	compare(n, NFT_CMP_NEQ, &opening, sizeof(opening));
}

void
nft_load_protocol(struct nft *n, unsigned word)
{
	meta(n, word, NFT_META_L4PROTO);
}

void
nft_load_destination(struct nft *n, unsigned word)
{
	payload(n, word, NFT_PAYLOAD_NETWORK_HEADER,
		offsetof(struct iphdr, daddr), sizeof(uint32_t));
}

void
nft_load_port(struct nft *n, unsigned word)
{
	payload(n, word, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_OFFSET,
		sizeof(uint16_t));
}

void
nft_load_turn(struct nft *n, unsigned word, uint32_t modulus)
{
	struct expression x = expression(n, "numgen");

	check(modulus > 0);
	nl_put_be32(&n->q, NFTA_NG_DREG, word_register(word));
	nl_put_be32(&n->q, NFTA_NG_MODULUS, modulus);
	nl_put_be32(&n->q, NFTA_NG_TYPE, NFT_NG_INCREMENTAL);
	nl_put_be32(&n->q, NFTA_NG_OFFSET, 0);
	expression_end(n, x);
}

void
nft_load_source_hash(struct nft *n, unsigned word, uint32_t modulus,
		     uint32_t first)
{
	struct expression x;

	payload(n, word, NFT_PAYLOAD_NETWORK_HEADER,
		offsetof(struct iphdr, saddr), sizeof(uint32_t));
	x = expression(n, "hash");
	nl_put_be32(&n->q, NFTA_HASH_SREG, word_register(word));
	nl_put_be32(&n->q, NFTA_HASH_DREG, word_register(word));
	nl_put_be32(&n->q, NFTA_HASH_LEN, sizeof(uint32_t));
	nl_put_be32(&n->q, NFTA_HASH_MODULUS, modulus);
	nl_put_be32(&n->q, NFTA_HASH_SEED, 1); /* the default is random */
	nl_put_be32(&n->q, NFTA_HASH_OFFSET, first);
	expression_end(n, x);
}

/* dreg may be NULL: look up only. */
static void
lookup(struct nft *n, const char *set, const uint32_t *dreg, uint32_t flags)
{
	struct expression x = expression(n, "lookup");

	nl_put_str(&n->q, NFTA_LOOKUP_SET, set);
	nl_put_be32(&n->q, NFTA_LOOKUP_SREG, NFT_REG_1);
	if (dreg)
		nl_put_be32(&n->q, NFTA_LOOKUP_DREG, *dreg);
	if (flags != 0)
		nl_put_be32(&n->q, NFTA_LOOKUP_FLAGS, flags);
	expression_end(n, x);
}

void
nft_in_set(struct nft *n, const char *set)
{
	lookup(n, set, NULL, 0);
}

void
nft_not_in_set(struct nft *n, const char *set)
{
	lookup(n, set, NULL, NFT_LOOKUP_F_INV);
}

void
nft_go_by(struct nft *n, const char *map)
{
	lookup(n, map, &(uint32_t){ NFT_REG_VERDICT }, 0);
}

void
nft_load_by(struct nft *n, const char *map)
{
	lookup(n, map, &(uint32_t){ NFT_REG_1 }, 0);
}

void
nft_dnat(struct nft *n, enum nft_port_use port)
{
	struct expression x = expression(n, "nat");

	nl_put_be32(&n->q, NFTA_NAT_TYPE, NFT_NAT_DNAT);
	nl_put_be32(&n->q, NFTA_NAT_FAMILY, NFPROTO_IPV4);
	nl_put_be32(&n->q, NFTA_NAT_REG_ADDR_MIN, NFT_REG_1);
	if (port == NFT_PORT_TOO)
		nl_put_be32(&n->q, NFTA_NAT_REG_PROTO_MIN, REG_PORT);
	expression_end(n, x);
}

void
nft_dnat_by_port(struct nft *n, const char *map)
{
	nft_load_port(n, 0);
	nft_load_by(n, map);
	nft_dnat(n, NFT_PORT_TOO);
}

static void
set_meta(struct nft *n, uint32_t key)
{
	struct expression x = expression(n, "meta");

	nl_put_be32(&n->q, NFTA_META_KEY, key);
	nl_put_be32(&n->q, NFTA_META_SREG, NFT_REG_1);
	expression_end(n, x);
}

void
nft_snat(struct nft *n, uint32_t address)
{
	const uint32_t to = htonl(address);
	struct expression x;

	constant(n, NFT_REG_1, &to, sizeof(to));
	x = expression(n, "nat");
	nl_put_be32(&n->q, NFTA_NAT_TYPE, NFT_NAT_SNAT);
	nl_put_be32(&n->q, NFTA_NAT_FAMILY, NFPROTO_IPV4);
	nl_put_be32(&n->q, NFTA_NAT_REG_ADDR_MIN, NFT_REG_1);
	expression_end(n, x);
}

void
nft_set_mark(struct nft *n)
{
	set_meta(n, NFT_META_MARK);
}

void
nft_set_priority(struct nft *n, uint32_t priority)
{
	constant(n, NFT_REG_1, &priority, sizeof(priority));
	set_meta(n, NFT_META_PRIORITY);
}

void
nft_masquerade(struct nft *n)
{
	struct nlattr *a = nl_nest(&n->q, NFTA_LIST_ELEM);

	nl_put_str(&n->q, NFTA_EXPR_NAME, "masq");
	nl_nest_end(&n->q, a);
}

static void
immediate(struct nft *n, uint32_t code, const char *chain)
{
	struct expression x = expression(n, "immediate");

	nl_put_be32(&n->q, NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT);
	nft_verdict(n, NFTA_IMMEDIATE_DATA, code, chain);
	expression_end(n, x);
}

void
nft_accept(struct nft *n)
{
	immediate(n, NF_ACCEPT, NULL);
}

void
nft_untracked(struct nft *n)
{
	expression_end(n, expression(n, "notrack"));
}

void
nft_drop(struct nft *n)
{
	immediate(n, NF_DROP, NULL);
}

void
nft_jump(struct nft *n, const char *chain)
{
	immediate(n, (uint32_t)NFT_JUMP, chain);
}

void
nft_return(struct nft *n)
{
	immediate(n, (uint32_t)NFT_RETURN, NULL);
}
