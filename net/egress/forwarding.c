/*
 * forwarding.c - forwards the tasks' packets without making the host a router.
 *
 * The kernel forwards a packet if the device that receives it has the setting
 * "forwarding". Setting net.ipv4.ip_forward to 1 sets it on all devices, and we
 * never do that. So that value says whether the administrator or another
 * program wants the host to route, and Docker, libvirt and VPNs behave as they
 * would without us, whichever starts first.
 *
 * While ip_forward is 0, we turn forwarding on for each device, and a table
 * drops what these devices forward to anything but a daemon's bridge. The value
 * 2 marks them: it lasts exactly as long as the setting is ours, whereas the
 * table can be flushed. All daemons of a host share the table.
 */
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter_ipv4.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "net/egress/egress_impl.h"
#include "net/netlink/nft/nft.h"

#define TABLE "swarm_forwarding"
#define CHAIN "forward"
#define FROM_OURS "from_ours"
#define OURS "2"
#define FIXED_RULES 5 /* that name no device of the host */

struct devices {
	const struct link **v;
	size_t count; /* of those that forward because of us; they come first */
	size_t total;
};

static bool
is_daemons_bridge(const struct link *l)
{
	return l->kind == LINK_BRIDGE &&
	       (str_eq(l->name, EGRESS_DEFAULT_NAME) ||
		str_starts(l->name, EGRESS_OTHER_PREFIX));
}

static bool
has_daemons_bridge(const struct egress_links *links)
{
	for (size_t i = 0; i < links->count; i++)
		if (is_daemons_bridge(&links->v[i]))
			return true;
	return false;
}

static void
path_of(const struct link *l, char ret[NL_PATH_MAX])
{
	snprintf(ret, NL_PATH_MAX, "net/ipv4/conf/%s/forwarding", l->name);
}

static bool
is_bridge_port(const struct link *l, const struct egress_links *links)
{
	for (size_t i = 0; l->master != 0 && i < links->count; i++)
		if (links->v[i].index == l->master)
			return links->v[i].kind == LINK_BRIDGE;
	return false;
}

/* Returns whether the device would not forward packets without us. */
static bool
needs_us(const struct link *l)
{
	char path[NL_PATH_MAX];

	path_of(l, path);
	return sysctl_is(path, OURS) || sysctl_is(path, "0");
}

/* A bridge's ports receive no packets themselves. */
static void
add_device(struct devices *d, const struct link *l,
	   const struct egress_links *links)
{
	if (l->loopback || is_daemons_bridge(l) || is_bridge_port(l, links))
		return;
	d->v[d->total++] = l;
	if (!needs_us(l))
		return;
	d->v[d->total - 1] = d->v[d->count];
	d->v[d->count++] = l;
}

static int
set_all(const struct devices *d, const char *value, struct err *e)
{
	char path[NL_PATH_MAX];
	int code = 0;

	for (size_t i = 0; code == 0 && i < d->count; i++) {
		path_of(d->v[i], path);
		code = sysctl_set(path, value, e);
		if (code == -ENOENT) /* the device was removed */
			code = 0;
	}
	return code;
}

static void
put_device(struct nft *n, const struct link *l)
{
	/* With br_netfilter, the chain also sees frames that are only bridged,
	 * such as those of virtual machines. */
	if (l->kind == LINK_BRIDGE) {
		nft_rule(n, CHAIN);
		nft_in_link(n, l->name);
		nft_out_link(n, l->name);
		nft_accept(n);
		nft_rule_end(n);
	}
	nft_rule(n, CHAIN);
	nft_in_link(n, l->name);
	nft_jump(n, FROM_OURS);
	nft_rule_end(n);
}

/*
 * If Docker or a VPN starts while no daemon runs, the table stays. So replies
 * and translated packets may go to devices that are newer than the table. Such
 * a device opens no connection unless somebody has turned forwarding on.
 */
static void
put_from_ours(struct nft *n, const struct devices *d)
{
	nft_chain(n, FROM_OURS, NULL);
	for (size_t i = 0; i < d->total; i++) {
		nft_rule(n, FROM_OURS);
		nft_out_link(n, d->v[i]->name);
		nft_drop(n);
		nft_rule_end(n);
	}
	nft_rule(n, FROM_OURS);
	nft_conntrack_state(n, NF_CT_STATE_BIT(IP_CT_ESTABLISHED) |
				       NF_CT_STATE_BIT(IP_CT_RELATED));
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, FROM_OURS);
	nft_conntrack_status(n, IPS_DST_NAT);
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, FROM_OURS);
	nft_drop(n);
	nft_rule_end(n);
}

static void
put_table(struct nft *n, const struct devices *d)
{
	nft_table_renew(n);
	put_from_ours(n, d);
	nft_chain(n, CHAIN,
		  &(struct nft_hook){ "filter", NF_INET_FORWARD,
				      NF_IP_PRI_FILTER });
	nft_rule(n, CHAIN);
	nft_out_link(n, EGRESS_DEFAULT_NAME);
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, CHAIN);
	nft_out_links(n, EGRESS_OTHER_PREFIX);
	nft_accept(n);
	nft_rule_end(n);
	for (size_t i = 0; i < d->count; i++)
		put_device(n, d->v[i]);
}

/* Removes the table if no device forwards because of us. */
static int
keep_table(struct egress *g, const struct devices *d, struct err *e)
{
	owned(nl_closep) struct nl *nf = NULL;
	owned(nft_freep) struct nft *n = NULL;
	unsigned rules = 0,
		 wanted = d->count > 0 ? FIXED_RULES + (unsigned)d->total : 0;
	uint64_t hash = HASH_BEGIN;
	int code = nl_open(NETLINK_NETFILTER, &nf, e);

	for (size_t i = 0; i < d->count; i++)
		wanted += d->v[i]->kind == LINK_BRIDGE ? 2 : 1;
	for (size_t i = 0; i < d->total; i++)
		hash = hash_add(hash, d->v[i]->name, strlen(d->v[i]->name) + 1);
	code = code ?: nft_count_rules(nf, TABLE, &rules, e);
	if (code < 0 ||
	    (rules == wanted && (wanted == 0 || hash == g->forwarding_hash)))
		return code;
	n = nft_new(TABLE, NFT_BASE_BYTES + (size_t)wanted * NFT_CHAIN_BYTES);
	if (wanted == 0)
		nft_table_drop(n);
	else
		put_table(n, d);
	code = nft_commit_by(n, nf, e);
	if (code == 0)
		g->forwarding_hash = hash;
	return code;
}

/* The table exists whenever a device forwards because of us. */
int
egress_keep_forwarding(struct egress *g, const struct egress_links *links,
		       struct err *e)
{
	const bool host_routes = sysctl_is("net/ipv4/ip_forward", "1");
	struct devices d = { .v = mem_new_array(links->count, sizeof(*d.v)) };
	int code;

	for (size_t i = 0; !host_routes && i < links->count; i++)
		add_device(&d, &links->v[i], links);
	if (has_daemons_bridge(links))
		code = keep_table(g, &d, e) ?: set_all(&d, OURS, e);
	else
		code = set_all(&d, "0", e)
			       ?: keep_table(g, &(struct devices){ 0 }, e);
	mem_free(d.v);
	return code;
}
