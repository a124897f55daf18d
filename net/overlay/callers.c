/*
 * callers.c - restricts what tasks may send on the ingress network: only to the
 * load balancers that connect to them, never to other tasks. Tasks of the same
 * node are separated by the bridge, whose task ports are isolated. Frames that
 * leave the node are filtered here, in the network's own namespace, which no
 * task can change. The filter uses the destination MAC address, which is
 * derived from the IP address.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter_bridge.h>
#include <string.h>

#include "net/netlink/inet.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nft/mark.h"
#include "net/overlay/overlay_impl.h"

#define TABLE NFT_BRIDGE "swarm_callers"
#define SET "callers"
#define RULES 1
/* The last four bytes of the broadcast address, which ARP requests are sent to.
 * The VXLAN device answers them. */
#define ALL UINT32_C(0xffffffff)

static void
put_element(struct nft *n, uint32_t ip, enum nft_change change)
{
	const uint32_t key = htonl(ip);

	nft_elements(n, SET, change);
	nft_element(n, &(struct nft_element){ .key = &key,
					      .key_len = sizeof(key) });
	nft_elements_end(n);
}

static void
put_table(struct nft *n)
{
	nft_table_ensure(n);
	nft_set(n,
		&(struct nft_set){ .name = SET, .key = { NFT_FIELD_ADDRESS } });
	put_element(n, ALL, NFT_ADD);
	nft_chain(n, "forward",
		  &(struct nft_hook){ "filter", NF_BR_FORWARD,
				      NF_BR_PRI_FILTER_BRIDGED });
	nft_chain_flush(n, "forward");
	nft_rule(n, "forward");
	nft_out_link(n, SPACE_VXLAN);
	nft_load_mac_to(n);
	nft_not_in_set(n, SET);
	nft_drop(n);
	nft_rule_end(n);
}

static int
change(struct space *x, struct reconcile_op **ops, size_t count, struct err *e)
{
	owned(nft_freep) struct nft *n =
		nft_new(TABLE, NFT_BASE_BYTES + 2 * count * NFT_ELEMENT_BYTES);

	put_table(n);
	for (size_t i = 0; i < count; i++) {
		uint32_t ip = ip_v4(&ops[i]->fact.key.ip);

		/* Adding it first lets the removal succeed if it does not
		 * exist. */
		put_element(n, ip, NFT_ADD);
		if (ops[i]->verb == RECONCILE_REMOVE)
			put_element(n, ip, NFT_REMOVE);
	}
	return space_commit(x, n, e);
}

/* All operations are for the same network. */
void
callers_apply(struct spaces *s, struct reconcile_op **ops, size_t count)
{
	struct space *x = space_find(s, ops[0]->fact.key.vni);
	struct err e;
	int r = x != NULL ? change(x, ops, count, &e) : -ENODEV;

	for (size_t i = 0; i < count; i++)
		ops[i]->code =
			x == NULL && ops[i]->verb == RECONCILE_REMOVE ? 0 : r;
}

struct reading {
	const struct space *x;
	struct facts *ret;
	uint32_t flags;
};

static bool
see_element(void *ctx, const struct nft_found *f)
{
	const struct reading *r = ctx;
	struct fact fact;
	uint32_t ip;

	if (f->key_len != sizeof(ip))
		return true;
	memcpy(&ip, f->key, sizeof(ip));
	if (ip == ALL)
		return true;
	fact_init(&fact, FACT_CALLER, r->x->vni);
	fact.key.ip = nl_ip_v4(ntohl(ip));
	fact.value.flags = r->flags;
	facts_add(r->ret, &fact);
	return true;
}

int
callers_read(struct space *x, struct facts *ret, struct err *e)
{
	struct reading r = { .x = x, .ret = ret };
	unsigned rules;
	int code = nft_count_rules(x->nf, TABLE, &rules, e);

	r.flags = rules == RULES ? 0 : FACT_BROKEN;
	if (code == 0)
		code = nft_each_element(x->nf, TABLE, SET, see_element, &r, e);
	return code == -ENOENT ? 0 : code;
}
