/* closing.c - see closing.h. */
#include "net/floating/closing.h"

#include <linux/netfilter.h>
#include <linux/netfilter_ipv4.h>
#include <linux/netlink.h>

#include "core/base/arena.h"
#include "net/netlink/nft/nft.h"

#define CHAIN "prerouting"

struct nl *
closing_begin(const char *address_id, const struct device_wish *wish)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(nft_freep) struct nft *n = nft_new(
		arena_printf(&a, NFT_INET "swarm_closing_%.12s", address_id),
		NFT_BASE_BYTES);
	struct nl *nl = NULL;
	struct err e;

	nft_table_own(n);
	nft_chain(n, CHAIN,
		  &(struct nft_hook){ "filter", NF_INET_PRE_ROUTING,
				      NF_IP_PRI_RAW });
	for (size_t i = 0; i < wish->count; i++) {
		nft_rule(n, CHAIN);
		nft_destination_ip(n, &wish->ips[i]);
		nft_tcp_opening(n);
		nft_drop(n);
		nft_rule_end(n);
	}
	if (nl_open(NETLINK_NETFILTER, &nl, &e) == 0 &&
	    nft_commit_by(n, nl, &e) == 0)
		return nl;
	nl_close(nl);
	return NULL;
}
