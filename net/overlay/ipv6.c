/*
 * ipv6.c - IPv6 clients on the ingress network. The network itself uses IPv4;
 * each node and task also gets an IPv6 address there that is derived from its
 * IPv4 address, as its MAC address is.
 *
 * No IPv6 is routed. The relay (net/relay/relay.h) accepts a client's
 * connection on the host and opens another one to the task from the network's
 * namespace, with the client's own address as the source. So all packets that
 * arrive in the namespace for an unknown address belong to the relay. In the
 * task's namespace, answers return through the load balancer that the
 * connection came from, as with IPv4.
 *
 * All errors are ignored. If this fails, the relay connects to the task by
 * IPv4, and the task sees the host's address instead of the client's.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter_ipv6.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <sys/socket.h>

#include "net/netlink/addr.h"
#include "net/netlink/neigh.h"
#include "net/netlink/netns.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nft/mark.h"
#include "net/netlink/route.h"
#include "net/netlink/rule.h"
#include "net/overlay/overlay_impl.h"

#define TABLE NFT_IPV6 "swarm_ipv6"
#define LAST_RESORT (UINT32_C(1) << 20) /* route metric */

/* Allows IPv6 on the device, but no automatic addresses and no router
 * advertisements. */
static void
allow(int netns_fd, const char *device)
{
	static const char *const all[][2] = {
		{ "addr_gen_mode", "1" },
		{ "accept_ra", "0" },
		{ "disable_ipv6", "0" },
	};
	char path[NL_PATH_MAX];
	struct err ignored;

	for (size_t i = 0; i < ARRAY_LEN(all); i++) {
		snprintf(path, sizeof(path), "net/ipv6/conf/%s/%s", device,
			 all[i][0]);
		(void)sysctl_set_in(netns_fd, path, all[i][1], &ignored);
	}
}

struct ip_net
ipv6_net(const struct ip *v4)
{
	return (struct ip_net){ fact_ipv6(v4), FACT_IPV6_BITS };
}

struct neigh
ipv6_neigh(int link, const struct ip *v4)
{
	struct neigh n = { .link = link, .ip = fact_ipv6(v4) };

	mac_of(v4, n.mac);
	return n;
}

void
ipv6_make(struct space *x)
{
	struct route mine = { .to = route_default(AF_INET6),
			      .type = RTN_LOCAL };
	struct err ignored;

	allow(x->netns_fd, "lo");
	allow(x->netns_fd, SPACE_BRIDGE);
	mine.link = link_find(x->nl, "lo", &ignored);
	if (mine.link > 0)
		(void)route_replace(x->nl, &mine, &ignored);
}

/* ---- in a task's namespace ----------------------------------------------- */

/* Rejects IPv6 connections that the task opens, so that its programs need not
 * wait for a timeout. */
static int
put_rules(struct nl *nf, const char *device, bool recreate, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(TABLE, NFT_BASE_BYTES);

	if (recreate)
		nft_table_renew(n);
	else
		nft_table_new(n);
	marks_put(n);
	nft_chain(n, "output",
		  &(struct nft_hook){ "filter", NF_INET_LOCAL_OUT,
				      NF_IP6_PRI_FILTER });
	nft_rule(n, "output");
	nft_out_link(n, device);
	nft_conntrack_state(n, NF_CT_STATE_BIT(IP_CT_NEW));
	nft_refuse_tcp(n);
	nft_rule_end(n);
	nft_rule(n, "output");
	nft_out_link(n, device);
	nft_conntrack_state(n, NF_CT_STATE_BIT(IP_CT_NEW));
	nft_drop(n);
	nft_rule_end(n);
	return nft_commit_by(n, nf, e);
}

/* The kernel only creates answers if there is any route to the client, so this
 * adds a default route. The mark then selects the correct one. */
static int
set_up(struct nl *nl, const struct fact *f, const char *device, struct err *e)
{
	struct route out = { .to = route_default(AF_INET6),
			     .priority = LAST_RESORT };
	struct addr a = { .net = ipv6_net(&f->key.ip) };
	int r;

	a.link = out.link = link_find(nl, device, e);
	if (a.link < 0)
		return a.link;
	r = addr_add(nl, &a, e);
	return r < 0 ? r : route_replace(nl, &out, e);
}

void
ipv6_plug(const struct fact *f, int netns_fd, const char *device)
{
	owned(nl_closep) struct nl *nl = NULL, *nf = NULL;
	struct err ignored;
	int r = nl_open_in(netns_fd, NETLINK_NETFILTER, &nf, &ignored);

	if (r == 0)
		r = put_rules(nf, device, false, &ignored);
	if (r == -EEXIST)
		r = put_rules(nf, device, true, &ignored);
	if (r == 0)
		r = nl_open_in(netns_fd, NETLINK_ROUTE, &nl, &ignored);
	if (r < 0)
		return;
	allow(netns_fd, "lo"); /* the rejections arrive through it */
	allow(netns_fd, device);
	(void)set_up(nl, f, device, &ignored);
}

static bool
see_addr(void *ctx, const struct addr *a)
{
	const struct ip_net ours = ipv6_net(&(struct ip){ 0 });
	int *link = ctx;

	if (ip_net_contains(&ours, &a->net.ip))
		*link = a->link;
	return *link == 0;
}

void
ipv6_way(struct nl *nl, const struct ip *balancer, uint32_t mark, bool add)
{
	struct rule rule = { .family = AF_INET6,
			     .priority = WAY_PRIORITY,
			     .mark = mark,
			     .mask = UINT32_MAX,
			     .table = mark };
	struct route route = { .to = route_default(AF_INET6),
			       .via = fact_ipv6(balancer),
			       .table = mark };
	struct neigh n = ipv6_neigh(0, balancer);
	struct err ignored;

	if (addr_each(nl, see_addr, &n.link, &ignored) < 0 || n.link == 0)
		return; /* the task is not on the ingress network */
	route.link = n.link;
	if (!add) {
		(void)rule_delete(nl, &rule, &ignored);
		(void)route_delete(nl, &route, &ignored);
		(void)neigh_delete(nl, &n, &ignored);
	} else if (neigh_set(nl, &n, &ignored) == 0 &&
		   route_replace(nl, &route, &ignored) == 0) {
		(void)rule_add(nl, &rule, &ignored);
	}
}
