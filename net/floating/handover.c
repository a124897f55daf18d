/* handover.c - see handover.h. */
#include "net/floating/handover.h"

#include <netinet/if_ether.h>
#include <netinet/ip6.h>

#include <linux/ip.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter_arp.h>
#include <linux/netfilter_ipv4.h>
#include <linux/netlink.h>

#include "net/netlink/inet.h"
#include "net/netlink/nft/nft.h"

#define CHAIN "handover"
#define SENDER offsetof(struct ether_arp, arp_spa)

/* The limit of hops ends a loop between hosts whose views differ. */
static void
begin_unknown(struct nft *n, const struct ip *ip, uint32_t state)
{
	nft_rule(n, CHAIN);
	nft_header_is(n,
		      ip_is_v4(ip) ? offsetof(struct iphdr, daddr)
				   : offsetof(struct ip6_hdr, ip6_dst),
		      nl_ip_bytes(ip), nl_ip_len(ip));
	nft_header_above(n,
			 ip_is_v4(ip) ? offsetof(struct iphdr, ttl)
				      : offsetof(struct ip6_hdr, ip6_hlim),
			 1);
	nft_conntrack_state(n, state);
}

static void
end_unknown(struct nft *n, const struct ip *to, int link)
{
	nft_copy_to(n, to, link);
	nft_drop(n);
	nft_rule_end(n);
}

/* Without a predecessor, no packet enters the chain. Its rules then make the
 * kernel track connections, and load its modules before a handover is urgent.
 * An unknown FIN or ICMP error counts as invalid. */
static void
pass_on(struct nft *n, const struct handover *h, const struct ip *ip)
{
	const struct nft_hook hook = { "filter", NF_INET_PRE_ROUTING,
				       NF_IP_PRI_MANGLE };
	const struct ip *to = ip_is_v4(ip) ? &h->state.predecessor.v4
					   : &h->state.predecessor.v6;

	nft_chain(n, CHAIN, nl_ip_is_none(to) ? NULL : &hook);
	if (nl_ip_is_none(to))
		to = ip;
	begin_unknown(n, ip, NF_CT_STATE_BIT(IP_CT_NEW));
	nft_tcp_midway(n);
	end_unknown(n, to, h->device->link.index);
	begin_unknown(n, ip, NF_CT_STATE_INVALID_BIT);
	end_unknown(n, to, h->device->link.index);
}

/* Linux answers ARP for the addresses of all its devices, and asks in the name
 * of the waiting packet's source. IPv6 does neither. */
static void
hide(struct nft *n, const struct handover *h, const struct ip *ip)
{
	const uint8_t reply[] = { 0, ARPOP_REPLY };
	const struct ip any = ip_any(ip), *own = &h->device->own.v4;

	if (!h->state.lingers)
		return;
	nft_chain(n, CHAIN, &(struct nft_hook){ "filter", NF_ARP_OUT, 0 });
	nft_rule(n, CHAIN);
	nft_header_is(n, SENDER, nl_ip_bytes(ip), nl_ip_len(ip));
	nft_header_is(n, offsetof(struct arphdr, ar_op), reply, sizeof(reply));
	nft_drop(n);
	nft_rule_end(n);
	nft_rule(n, CHAIN);
	nft_header_is(n, SENDER, nl_ip_bytes(ip), nl_ip_len(ip));
	nft_header_set(n, SENDER, nl_ip_bytes(ip_is_v4(own) ? own : &any),
		       nl_ip_len(ip));
	nft_rule_end(n);
}

static const struct table {
	const char *family;
	bool is_v4;
	void (*put)(struct nft *n, const struct handover *h,
		    const struct ip *ip);
} tables[] = {
	{ "", true, pass_on },
	{ NFT_IPV6, false, pass_on },
	{ NFT_ARP, true, hide },
};

static int
write_table(const struct handover *h, const struct table *t, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	owned(nft_freep) struct nft *n =
		nft_new(arena_printf(&a, "%sswarm_address_%.12s", t->family,
				     h->address_id),
			NFT_BASE_BYTES);
	bool any = false;

	nft_table_drop(n);
	nft_table_own(n);
	for (size_t i = 0; i < h->wanted->count; i++) {
		if (ip_is_v4(&h->wanted->ips[i]) != t->is_v4)
			continue;
		t->put(n, h, &h->wanted->ips[i]);
		any = true;
	}
	return any ? nft_commit_by(n, h->nl, e) : 0;
}

int
handover_set(struct handover *h, const struct floating_handover *to,
	     struct err *e)
{
	int r = h->nl == NULL ? nl_open(NETLINK_NETFILTER, &h->nl, e) : 0;

	h->state = *to;
	for (size_t i = 0; i < ARRAY_LEN(tables) && r == 0; i++)
		r = write_table(h, &tables[i], e);
	if (r == 0)
		return 0;
	handover_fini(h);
	return err_wrap(
		e, r,
		"Open connections are dropped when a floating address moves");
}

void
handover_fini(struct handover *h)
{
	nl_close(h->nl);
	h->nl = NULL;
}
