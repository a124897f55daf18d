/* table.c - the nftables table of the egress network: translates the addresses
 * of published ports and of what tasks send out, and lets nothing else in. */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "net/egress/egress_impl.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nft/mark.h"

#define LOOPBACK UINT32_C(0x7f000000)
#define LOOPBACK_BITS 8
/* Constants that are missing from the kernel's UAPI headers. */
#define PRIORITY_RAW (-300)
#define PRIORITY_DNAT (-100)
#define PRIORITY_FILTER 0
#define PRIORITY_SNAT 100

const struct egress_protocol egress_protocols[EGRESS_PROTOCOLS] = {
	[PROTO_TCP] = { "tcp", "tcp_ports", IPPROTO_TCP, SOCK_STREAM },
	[PROTO_UDP] = { "udp", "udp_ports", IPPROTO_UDP, SOCK_DGRAM },
	[PROTO_SCTP] = { "sctp", "sctp_ports", IPPROTO_SCTP, SOCK_STREAM },
};

#define MAP_MAX 32
#define RULE_BYTES 1024 /* upper limit of a map or a rule in a request */
#define RULES 18 /* that put_table() writes for the ports without limits */

struct table_ports {
	const struct held_port *v;
	size_t count;
	bool can_copy; /* the kernel has the expression "dup" */
};

bool
egress_same_limits(const struct held_port *x, const struct held_port *y)
{
	return x->at.address == y->at.address && x->at.bits == y->at.bits &&
	       x->is_unconfirmed == y->is_unconfirmed &&
	       x->limited == y->limited && x->caller_count == y->caller_count &&
	       (x->caller_count == 0 ||
		memcmp(x->callers, y->callers,
		       x->caller_count * sizeof(*x->callers)) == 0);
}

static bool
has_limits(const struct held_port *p)
{
	return p->at.bits != 0 || p->limited || p->is_unconfirmed;
}

/* Ports with the same protocol and the same limits share a map. */
static bool
same_map(const struct held_port *x, const struct held_port *y)
{
	return x->protocol == y->protocol && egress_same_limits(x, y);
}

/* Returns whether port i has limits, and is the first one of its map. */
static bool
begins_map(struct table_ports all, size_t i)
{
	for (size_t k = i; has_limits(&all.v[i]) && k-- > 0;)
		if (same_map(&all.v[k], &all.v[i]))
			return false;
	return has_limits(&all.v[i]);
}

static void
add_ports(struct nft *n, const char *map, const struct held_port *like,
	  struct table_ports all)
{
	struct nft_port *v = mem_new_array(all.count, sizeof(*v));
	size_t used = 0;

	for (size_t i = 0; i < all.count; i++)
		if (same_map(&all.v[i], like))
			v[used++] = (struct nft_port){ all.v[i].port,
						       all.v[i].address,
						       all.v[i].target };
	nft_port_map(n, map);
	nft_port_elements(n, map, v, used);
	mem_free(v);
}

/* Counts the rules that limited_rules() writes. */
static size_t
count_limited_rules(struct table_ports all)
{
	size_t rules = 0;

	for (size_t i = 0; i < all.count; i++)
		if (begins_map(all, i))
			rules += 2 + all.v[i].caller_count;
	return rules;
}

static size_t
count_admission_rules(struct table_ports all)
{
	size_t maps = EGRESS_PROTOCOLS - PROTO_TCP, unconfirmed = 0;

	if (!egress_needs_admission(all.v, all.count))
		return 0;
	for (size_t i = 0; i < all.count; i++) {
		maps += !all.v[i].limited && begins_map(all, i);
		unconfirmed += all.v[i].is_unconfirmed && begins_map(all, i);
	}
	return egress_admission_rule_count(maps, unconfirmed);
}

void
egress_expect(const struct egress *g, size_t *ret_rules, size_t *ret_ports)
{
	const struct table_ports all = { g->ports, .count = g->port_count };

	*ret_rules =
		RULES + count_limited_rules(all) + count_admission_rules(all);
	*ret_ports = 0;
	for (size_t i = 0; i < g->port_count; i++)
		*ret_ports += !has_limits(&g->ports[i]);
}

static void
begin_rule(struct nft *n, const char *chain, const struct held_port *p)
{
	nft_rule(n, chain);
	nft_protocol(n, egress_protocols[p->protocol].number);
	if (p->at.bits != 0)
		nft_destination(n, p->at.address, p->at.bits);
	nft_destination_is_local(n);
}

static void
dnat_rule(struct nft *n, const char *chain, const struct held_port *p,
	  const char *map)
{
	begin_rule(n, chain, p);
	nft_dnat_by_port(n, map);
	nft_rule_end(n);
}

/* This host may always call. Other callers that are not allowed are dropped:
 * they would reach the socket that holds the port. */
static void
limited_rules(struct nft *n, struct table_ports all, size_t first)
{
	const struct held_port *p = &all.v[first];
	char map[MAP_MAX];

	snprintf(map, sizeof(map), "%s_%zu", egress_protocols[p->protocol].map,
		 first);
	add_ports(n, map, p, all);
	dnat_rule(n, "output", p, map);
	if (!p->limited) {
		egress_admission_rules(n, p, map);
		dnat_rule(n, "prerouting", p, map);
		return;
	}
	for (uint32_t i = 0; i < p->caller_count; i++) {
		begin_rule(n, "prerouting", p);
		nft_source(n, p->callers[i].address, p->callers[i].bits);
		nft_dnat_by_port(n, map);
		nft_rule_end(n);
	}
	begin_rule(n, "prerouting", p);
	nft_load_port(n, 0);
	nft_load_by(n, map);
	nft_drop(n);
	nft_rule_end(n);
}

static void
dnat_rules(const struct egress *g, struct nft *n, struct table_ports all)
{
	const bool needs_admission = egress_needs_admission(all.v, all.count);

	if (needs_admission)
		egress_admission_chains(n, g, all.can_copy);
	nft_chain(n, "prerouting",
		  &(struct nft_hook){ "nat", NF_INET_PRE_ROUTING,
				      PRIORITY_DNAT });
	nft_chain(
		n, "output",
		&(struct nft_hook){ "nat", NF_INET_LOCAL_OUT, PRIORITY_DNAT });
	for (enum port_protocol i = PROTO_TCP; i < EGRESS_PROTOCOLS; i++) {
		const struct held_port open = { .protocol = i };

		add_ports(n, egress_protocols[i].map, &open, all);
		if (needs_admission)
			egress_admission_rules(n, &open,
					       egress_protocols[i].map);
		dnat_rule(n, "prerouting", &open, egress_protocols[i].map);
		dnat_rule(n, "output", &open, egress_protocols[i].map);
	}
	for (size_t i = 0; i < all.count; i++)
		if (begins_map(all, i))
			limited_rules(n, all, i);
}

/*
 * route_localnet would let tasks send to and from 127.0.0.0/8: drop that. With
 * br_netfilter, these chains see bridged packets on an annex, too; translating
 * them there would prevent their translation when they are routed.
 */
static void
raw_rules(const struct egress *g, struct nft *n)
{
	char annexes[LINK_NAME_MAX];

	egress_annex_prefix(g->name, annexes);
	nft_chain(n, "raw",
		  &(struct nft_hook){ "filter", NF_INET_PRE_ROUTING,
				      PRIORITY_RAW });
	nft_rule(n, "raw");
	nft_in_link(n, g->name);
	nft_destination(n, LOOPBACK, LOOPBACK_BITS);
	nft_drop(n);
	nft_rule_end(n);
	nft_rule(n, "raw");
	nft_in_link(n, g->name);
	nft_source(n, LOOPBACK, LOOPBACK_BITS);
	nft_drop(n);
	nft_rule_end(n);
	nft_rule(n, "raw");
	nft_in_links(n, annexes);
	nft_untracked(n);
	nft_rule_end(n);
}

static void
masquerade_rules(const struct egress *g, struct nft *n)
{
	nft_chain(n, "postrouting",
		  &(struct nft_hook){ "nat", NF_INET_POST_ROUTING,
				      PRIORITY_SNAT });
	/* from a task to the outside */
	nft_rule(n, "postrouting");
	nft_not_out_link(n, g->name);
	nft_source(n, g->subnet.address, g->subnet.bits);
	nft_masquerade(n);
	nft_rule_end(n);
	/* from 127.0.0.1:PORT of this host to a task */
	nft_rule(n, "postrouting");
	nft_out_link(n, g->name);
	nft_source(n, LOOPBACK, LOOPBACK_BITS);
	nft_masquerade(n);
	nft_rule_end(n);
	/* from this host's own address on the bridge */
	nft_rule(n, "postrouting");
	nft_source(n, g->subnet.address + 1, 32);
	nft_accept(n);
	nft_rule_end(n);
	/* from a task to itself or another task through a host port: the answer
	 * must come back through this host, whose own address the proxy has */
	nft_rule(n, "postrouting");
	nft_out_link(n, g->name);
	nft_source(n, g->subnet.address, g->subnet.bits);
	nft_conntrack_status(n, IPS_DST_NAT);
	nft_snat(n, egress_private_source(g));
	nft_rule_end(n);
}

/*
 * The tasks' devices have an MTU of 1500, but many clouds carry less and drop
 * larger packets without ICMP. So both ends of a connection receive the
 * segment size that fits its route.
 */
static void
clamp_rules(const struct egress *g, struct nft *n)
{
	nft_rule(n, "forward");
	nft_in_link(n, g->name);
	nft_clamp_mss(n);
	nft_rule_end(n);
	nft_rule(n, "forward");
	nft_out_link(n, g->name);
	nft_clamp_mss(n);
	nft_rule_end(n);
}

/*
 * Forwards to tasks only what is published or answers a task. Enabling
 * forwarding must not expose tasks to the host's neighbours, nor to each other:
 * tasks without a common network are still on this bridge.
 */
static void
forward_rules(const struct egress *g, struct nft *n)
{
	nft_chain(n, "forward",
		  &(struct nft_hook){ "filter", NF_INET_FORWARD,
				      PRIORITY_FILTER });
	clamp_rules(g, n);
	nft_rule(n, "forward");
	nft_out_link(n, g->name);
	nft_conntrack_state(n, NF_CT_STATE_BIT(IP_CT_ESTABLISHED) |
				       NF_CT_STATE_BIT(IP_CT_RELATED));
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, "forward");
	nft_out_link(n, g->name);
	nft_conntrack_status(n, IPS_DST_NAT);
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, "forward");
	nft_out_link(n, g->name);
	nft_drop(n);
	nft_rule_end(n);
}

static void
put_table(struct nft *n, const struct egress *g, struct table_ports all)
{
	raw_rules(g, n);
	dnat_rules(g, n, all);
	masquerade_rules(g, n);
	forward_rules(g, n);
}

static int
replace_table(const struct egress *g, struct table_ports all, struct err *e)
{
	const size_t rules =
		2 * count_limited_rules(all) + count_admission_rules(all);
	owned(nft_freep) struct nft *n =
		nft_new(g->table, NFT_BASE_BYTES + rules * RULE_BYTES +
					  (all.count + g->host_count) *
						  NFT_ELEMENT_BYTES);

	nft_table_renew(n);
	put_table(n, g, all);
	return nft_commit(n, e);
}

/* If the kernel cannot copy packets, the ports still serve the sources that
 * need no admission. */
int
egress_write_table(struct egress *g, const struct held_port *ports,
		   size_t count, struct err *e)
{
	struct table_ports all = { ports, count, .can_copy = true };
	int code;

	/* No ports and no table, as after a leave: change nothing. */
	if (count == 0 && nft_table_exists(g->table, e) == 0)
		return 0;
	code = replace_table(g, all, e);
	g->cannot_copy =
		code == -ENOENT && egress_needs_admission(ports, count);
	if (!g->cannot_copy)
		return code;
	all.can_copy = false;
	return replace_table(g, all, e);
}

int
egress_make_table(const struct egress *g, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(g->table, NFT_BASE_BYTES);
	int code;

	egress_make_timeouts(g);
	nft_table_new(n);
	put_table(n, g, (struct table_ports){ 0 });
	code = nft_commit(n, e);
	return code == -EEXIST ? 0 : code;
}

/* ---- half-closed connections ----------------------------------------- */

#define POLICY "half_closed"
/* The kernel's timeout for idle established connections. */
#define HALF_CLOSED_S (5 * 86400)

void
egress_timeouts_name(const struct egress *g, char ret[TABLE_MAX])
{
	check(snprintf(ret, TABLE_MAX, "%s_wait", g->table) < TABLE_MAX);
}

static void
use_policy(struct nft *n)
{
	nft_protocol(n, IPPROTO_TCP);
	nft_use_policy(n, POLICY);
	nft_rule_end(n);
}

/*
 * A client that has finished sending may wait long for the answer, but the
 * kernel forgets a half-closed connection after a minute, and with it the
 * address translation of the answer. A timeout policy extends that. It has a
 * separate table, because connections lose their policy with its table. Kernels
 * without timeout policies keep the minute.
 */
void
egress_make_timeouts(const struct egress *g)
{
	owned(nft_freep) struct nft *n = NULL;
	char table[TABLE_MAX];
	struct err ignored;

	egress_timeouts_name(g, table);
	if (nft_table_exists(table, &ignored) != 0)
		return;
	n = nft_new(table, NFT_BASE_BYTES);
	nft_table_new(n);
	nft_half_closed_policy(n, POLICY, HALF_CLOSED_S);
	nft_chain(n, "postrouting",
		  &(struct nft_hook){ "filter", NF_INET_POST_ROUTING,
				      PRIORITY_FILTER });
	nft_rule(n, "postrouting");
	nft_out_link(n, g->name);
	use_policy(n);
	nft_rule(n, "postrouting");
	nft_source(n, g->subnet.address, g->subnet.bits);
	use_policy(n);
	(void)nft_commit(n, &ignored);
}
