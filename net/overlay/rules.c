/*
 * rules.c - a network's own firewall table, next to the load balancer's:
 *
 *   - A task that the load balancer connects to itself sees the load balancer's
 *     address as the source. Otherwise it would answer itself directly.
 *   - TCP connections between the host's MTU and the network's get a smaller
 *     MSS.
 *   - Only the load balancer can open connections through this namespace, which
 *     forwards packets. Otherwise a client could use it as a router, and reach
 *     ports that are not published or, from the ingress network, the Internet.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter_ipv4.h>
#include <string.h>

#include "core/overlay/gate.h"
#include "net/netlink/inet.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nft/mark.h"
#include "net/overlay/overlay_impl.h"

#define TABLE "swarm_space"
#define SET "self"
#define PAIR 8	/* length in bytes: the same address twice */
#define RULES 4 /* number of rules that put_chains() writes */
/* Packets that do not belong to an established connection. */
#define OPENING                                                                \
	(NF_CT_STATE_BIT(IP_CT_NEW) | NF_CT_STATE_INVALID_BIT |                \
	 NF_CT_STATE_UNTRACKED_BIT)

static void
put_chains(struct nft *n)
{
	nft_chain(n, "postrouting",
		  &(struct nft_hook){ "nat", NF_INET_POST_ROUTING,
				      NF_IP_PRI_NAT_SRC });
	nft_chain_flush(n, "postrouting");
	nft_rule(n, "postrouting");
	nft_load_source(n, 0);
	nft_load_destination(n, 1);
	nft_in_set(n, SET);
	nft_masquerade(n);
	nft_rule_end(n);
	nft_chain(n, "forward",
		  &(struct nft_hook){ "filter", NF_INET_FORWARD,
				      NF_IP_PRI_MANGLE });
	nft_chain_flush(n, "forward");
	nft_rule(n, "forward");
	nft_clamp_mss(n);
	nft_rule_end(n);
	nft_rule(n, "forward");
	nft_conntrack_status(n, IPS_DST_NAT);
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, "forward");
	nft_conntrack_state(n, OPENING);
	nft_drop(n);
	nft_rule_end(n);
}

int
rules_make(struct space *x, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(TABLE, NFT_BASE_BYTES);

	nft_table_ensure(n);
	nft_set(n, &(struct nft_set){
			   .name = SET,
			   .key = { NFT_FIELD_ADDRESS, NFT_FIELD_ADDRESS } });
	put_chains(n);
	return space_commit(x, n, e);
}

/* Returns the host's address on the link to the ingress network. */
static uint32_t
host_of(const struct space *x)
{
	return (x->leg & UINT32_MAX << (32 - x->leg_bits)) + 1;
}

static bool
is_gate(const struct space *x, uint32_t ip)
{
	return x->leg_bits != 0 &&
	       ip - (x->leg - GATE_BELOW_LEG) < 1U << (32 - GATE_BITS);
}

/* Masquerades the host's connections through the gates that are in the set. */
static void
put_gate_chain(const struct space *x, struct nft *n)
{
	nft_chain(n, "gates",
		  &(struct nft_hook){ "nat", NF_INET_POST_ROUTING,
				      NF_IP_PRI_NAT_SRC + 1 });
	nft_chain_flush(n, "gates");
	nft_rule(n, "gates");
	nft_source(n, host_of(x), 32);
	nft_load_original_destination(n, 0);
	nft_load_original_destination(n, 1);
	nft_in_set(n, SET);
	nft_masquerade(n);
	nft_rule_end(n);
}

int
rules_guard_gates(struct space *x, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new("swarm_gates", NFT_BASE_BYTES);

	if (x->leg_bits == 0)
		return err_set(e, -ENODEV, "the link to the host is missing");
	nft_table_renew(n);
	nft_chain(n, "raw",
		  &(struct nft_hook){ "filter", NF_INET_PRE_ROUTING,
				      NF_IP_PRI_RAW });
	nft_rule(n, "raw");
	nft_in_link(n, SPACE_LEG);
	nft_source(n, host_of(x), 32);
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, "raw");
	nft_destination(n, x->leg - GATE_BELOW_LEG, GATE_BITS);
	nft_drop(n);
	nft_rule_end(n);
	return space_commit(x, n, e);
}

/* ---- reading ------------------------------------------------------------- */

struct reading {
	const struct space *x;
	struct facts *ret;
};

static bool
read_pair(void *ctx, const struct nft_found *f)
{
	struct reading *r = ctx;
	struct fact fact;
	uint32_t ip;

	if (f->key_len != PAIR)
		return true;
	memcpy(&ip, f->key, sizeof(ip));
	fact_init(&fact, FACT_SELF, r->x->vni);
	fact.key.ip = nl_ip_v4(ntohl(ip));
	if (memcmp(f->key, f->key + sizeof(ip), sizeof(ip)) != 0)
		fact.value.flags = FACT_BROKEN;
	facts_add(r->ret, &fact);
	return true;
}

int
rules_read(const struct space *x, struct facts *ret, struct err *e)
{
	struct reading r = { x, ret };
	unsigned rules;
	int code = nft_count_rules(x->nf, TABLE, &rules, e);

	if (code == 0 && rules < RULES)
		return err_set(e, -ENOENT, "the table " TABLE " is incomplete");
	return code < 0 ? code
			: nft_each_element(x->nf, TABLE, SET, read_pair, &r, e);
}

/* ---- changes ------------------------------------------------------------- */

static int
change(struct space *x, struct reconcile_op *op, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(TABLE, NFT_BASE_BYTES);
	bool add = op->verb != RECONCILE_REMOVE;
	uint32_t ip = htonl(ip_v4(&op->fact.key.ip));
	uint8_t key[PAIR];

	memcpy(key, &ip, sizeof(ip));
	memcpy(key + sizeof(ip), &ip, sizeof(ip));
	if (add && is_gate(x, ntohl(ip)))
		put_gate_chain(x, n);
	nft_elements(n, SET, add ? NFT_ADD : NFT_REMOVE);
	nft_element(n, &(struct nft_element){ .key = key, .key_len = PAIR });
	nft_elements_end(n);
	return space_commit(x, n, e);
}

/* All operations are for the same network. */
void
rules_apply(struct spaces *s, struct reconcile_op **ops, size_t count)
{
	struct space *x = space_find(s, ops[0]->fact.key.vni);
	struct err e;

	for (size_t i = 0; i < count; i++) {
		bool gone = ops[i]->verb == RECONCILE_REMOVE;

		if (x == NULL)
			ops[i]->code = gone ? 0 : -ENODEV;
		else
			ops[i]->code = change(x, ops[i], &e);
		if (gone && ops[i]->code == -ENOENT)
			ops[i]->code = 0;
	}
}
