/*
 * admission.c - makes published ports obey the host's firewall.
 *
 * Translated packets are forwarded, so input rules never see them. Therefore
 * the first packet of a connection from a public address is not translated. It
 * passes through the input hook like one for an ordinary program. If no chain
 * drops or rejects it, our chain at the end of that hook replaces it by a copy.
 * The original's conntrack entry was never confirmed, and disappears with it.
 *
 * The copy is sent to the loopback device, which every firewall allows. A
 * traffic control filter there makes it arrive again on its original device, so
 * reverse path filters, zones and forward rules see it as they would without
 * this detour. Its priority shows that it was admitted, and this time it is
 * translated. Connection tracking handles all later packets.
 *
 * If any part is missing, the packet is dropped.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/model/host/encryption.h"
#include "net/egress/egress_impl.h"
#include "net/netlink/nft/mark.h"
#include "net/netlink/redirect.h"

/* A packet's priority. Unlike a mark, no firewall restores it from the
 * connection, and no routing rule depends on it. */
#define ADMITTED UINT32_C(0x73776d31)
/* Just before the kernel confirms the connection. */
#define PRIORITY_LAST (INT32_MAX - 1)
#define HOSTS "hosts"
#define CLASSIFY "classify"	    /* decides whether a source is trusted */
#define UNTRANSLATED "untranslated" /* first packets that have passed input */
#define READMIT "readmit"
#define UNCONFIRMED "unconfirmed_" /* and the name of a map */
#define UNCONFIRMED_MAX 48
#define FIXED_RULES 7 /* of egress_admission_chains() */
/* The filters' priority differs between daemons that share a host. */
#define FILTERS_FIRST 40000
#define FILTERS_RANGE 9000

/* ---- the rules ------------------------------------------------------- */

bool
egress_needs_admission(const struct held_port *ports, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (!ports[i].limited)
			return true;
	return false;
}

static void
put_hosts(struct nft *n, const struct egress *g)
{
	nft_set(n, &(struct nft_set){ .name = HOSTS,
				      .key = { NFT_FIELD_ADDRESS } });
	nft_elements(n, HOSTS, NFT_ADD);
	for (size_t i = 0; i < g->host_count; i++)
		nft_element(n, &(struct nft_element){
				       .key = &g->hosts[i],
				       .key_len = sizeof(g->hosts[i]) });
	nft_elements_end(n);
}

static void
end_with_return(struct nft *n)
{
	nft_return(n);
	nft_rule_end(n);
}

/* Returns to the translation for trusted packets. To accept the others ends the
 * calling chain too, so they stay untranslated. */
static void
put_classify(struct nft *n, const struct egress *g)
{
	struct ip_net range;
	struct subnet s;

	nft_chain(n, CLASSIFY, NULL);
	nft_rule(n, CLASSIFY);
	nft_has_priority(n, ADMITTED);
	nft_set_priority(n, 0);
	end_with_return(n);
	for (size_t i = 0; ip_private_range(i, &range); i++) {
		if (!subnet_from_net(&range, &s))
			continue;
		nft_rule(n, CLASSIFY);
		nft_source(n, s.address, s.bits);
		end_with_return(n);
	}
	nft_rule(n, CLASSIFY);
	nft_in_link(n, g->name);
	end_with_return(n);
	nft_rule(n, CLASSIFY);
	nft_load_source(n, 0);
	nft_in_set(n, HOSTS);
	end_with_return(n);
	nft_rule(n, CLASSIFY);
	nft_destination_is_local(n);
	nft_accept(n);
	nft_rule_end(n);
}

static void
put_input(struct nft *n, bool can_copy)
{
	const struct ip loopback = nl_ip_v4(INADDR_LOOPBACK);

	nft_chain(n, READMIT, NULL);
	nft_rule(n, READMIT);
	nft_destination_is_local(n);
	nft_set_priority(n, ADMITTED);
	if (can_copy)
		nft_copy_to(n, &loopback, LOOPBACK_INDEX);
	nft_drop(n);
	nft_rule_end(n);

	nft_chain(n, UNTRANSLATED, NULL);
	nft_chain(n, "input",
		  &(struct nft_hook){ "filter", NF_INET_LOCAL_IN,
				      PRIORITY_LAST });
	/* No filter has taken this copy. It would reach the socket that holds
	 * the port. */
	nft_rule(n, "input");
	nft_has_priority(n, ADMITTED);
	nft_drop(n);
	nft_rule_end(n);
	nft_rule(n, "input");
	nft_conntrack_status_lacks(n, IPS_CONFIRMED | IPS_DST_NAT);
	nft_jump(n, UNTRANSLATED);
	nft_rule_end(n);
}

void
egress_admission_chains(struct nft *n, const struct egress *g, bool can_copy)
{
	put_hosts(n, g);
	put_classify(n, g);
	put_input(n, can_copy);
}

static void
put_jump(struct nft *n, const char *const chains[2], const struct held_port *p,
	 const char *map)
{
	nft_rule(n, chains[0]);
	nft_protocol(n, egress_protocols[p->protocol].number);
	if (p->at.bits != 0)
		nft_destination(n, p->at.address, p->at.bits);
	nft_load_port(n, 0);
	nft_load_by(n, map); /* before Linux 6.5, a map is no set */
	nft_jump(n, chains[1]);
	nft_rule_end(n);
}

/* Drops what a public source sends to a public address of this host. */
static void
put_unconfirmed(struct nft *n, const struct held_port *like, const char *map)
{
	char chain[UNCONFIRMED_MAX];
	struct ip_net range;
	struct subnet s;

	snprintf(chain, sizeof(chain), UNCONFIRMED "%s", map);
	nft_chain(n, chain, NULL);
	for (size_t i = 0; ip_private_range(i, &range); i++) {
		if (!subnet_from_net(&range, &s))
			continue;
		nft_rule(n, chain);
		nft_source(n, s.address, s.bits);
		end_with_return(n);
		nft_rule(n, chain);
		nft_destination(n, s.address, s.bits);
		end_with_return(n);
	}
	nft_rule(n, chain);
	nft_load_source(n, 0);
	nft_not_in_set(n, HOSTS);
	nft_destination_is_local(n);
	nft_drop(n);
	nft_rule_end(n);
	put_jump(n, (const char *const[]){ "prerouting", chain }, like, map);
}

void
egress_admission_rules(struct nft *n, const struct held_port *like,
		       const char *map)
{
	if (like->is_unconfirmed)
		put_unconfirmed(n, like, map);
	put_jump(n, (const char *const[]){ "prerouting", CLASSIFY }, like, map);
	put_jump(n, (const char *const[]){ UNTRANSLATED, READMIT }, like, map);
}

size_t
egress_admission_rule_count(size_t maps, size_t unconfirmed)
{
	size_t rules = FIXED_RULES + 2 * maps + 2 * unconfirmed;
	struct ip_net range;

	for (size_t i = 0; ip_private_range(i, &range); i++)
		rules += ip_is_v4(&range.ip) ? 1 + 2 * unconfirmed : 0;
	return rules;
}

/* ---- the cluster's hosts --------------------------------------------- */

static void
add_host(struct egress *g, const struct ip *ip)
{
	if (!ip_is_v4(ip))
		return;
	for (size_t i = 0; i < g->host_count; i++)
		if (g->hosts[i] == htonl(ip_v4(ip)))
			return;
	if (!ip_is_public(ip))
		return;
	g->hosts = mem_grow(g->hosts, g->host_count, &g->host_cap,
			    sizeof(*g->hosts));
	g->hosts[g->host_count++] = htonl(ip_v4(ip));
}

static uint64_t
hash_hosts(const struct egress *g)
{
	uint64_t sum = 0; /* independent of their order */

	for (size_t i = 0; i < g->host_count; i++)
		sum += hash_add(HASH_BEGIN, &g->hosts[i], sizeof(g->hosts[i]));
	return sum;
}

/* Each network has a FACT_SENDER for each of its other nodes. Most changes of
 * the facts concern only tasks. */
int
egress_hosts(struct egress *g, const struct fact *facts, size_t count,
	     struct err *e)
{
	const uint64_t before = hash_hosts(g);
	uint64_t senders = HASH_BEGIN;
	size_t end = 0;

	for (; end < count && facts[end].key.kind <= FACT_SENDER; end++)
		senders = hash_add(senders, &facts[end].key.ip,
				   sizeof(facts[end].key.ip));
	if (senders == g->senders_hash)
		return 0;
	g->senders_hash = senders;
	g->host_count = 0;
	for (size_t i = 0; i < end; i++)
		if (facts[i].key.kind == FACT_SENDER)
			add_host(g, &facts[i].key.ip);
	if (hash_hosts(g) == before ||
	    !egress_needs_admission(g->ports, g->port_count))
		return 0;
	return egress_write_table(g, g->ports, g->port_count, e);
}

/* ---- the filters ----------------------------------------------------- */

struct survey {
	LIST_OF(struct inlet {
		int index;
		const char *name;
		bool has_filter;
	})
	devices;
	LIST_OF(uint32_t) stale; /* handles of filters */
	struct arena arena;
};

static uint16_t
filter_priority(const struct egress *g)
{
	const uint64_t hash = hash_add(HASH_BEGIN, g->name, strlen(g->name));

	return (uint16_t)(FILTERS_FIRST + hash % FILTERS_RANGE);
}

/* The packets of a port of a bridge, a bond or a VRF arrive on its master. */
static void
list_inlets(struct survey *s, const struct egress_links *links)
{
	for (size_t i = 0; i < links->count; i++) {
		const struct link *l = &links->v[i];

		if (!l->loopback && l->master == 0 && !egress_is_task(l->name))
			*array_push(&s->devices, &s->arena) =
				(struct inlet){ l->index, .name = l->name };
	}
}

static void
see_filter(void *ctx, uint32_t handle, int to)
{
	struct survey *s = ctx;

	for (uint32_t i = 0; i < s->devices.count; i++) {
		if (s->devices.v[i].index == to) {
			s->devices.v[i].has_filter = true;
			return;
		}
	}
	*array_push(&s->stale, &s->arena) = handle;
}

static int
update_filters(struct nl *nl, uint16_t priority, struct survey *s,
	       struct err *e)
{
	int code = redirect_each(nl, priority, see_filter, s, e);

	for (uint32_t i = 0; code == 0 && i < s->stale.count; i++)
		code = redirect_delete(nl, priority, s->stale.v[i], e);
	for (uint32_t i = 0; code == 0 && i < s->devices.count; i++) {
		const struct inlet *d = &s->devices.v[i];

		if (!d->has_filter)
			code = redirect_add(
				nl,
				&(struct redirect){ priority, d->name,
						    .to = d->index },
				e);
		if (code == -ENODEV) /* it has just been removed or renamed */
			code = 0;
	}
	return code;
}

void
egress_keep_filters(struct nl *nl, struct egress *g,
		    const struct egress_links *links)
{
	struct survey s = { 0 };

	list_inlets(&s, links);
	if (update_filters(nl, filter_priority(g), &s, &g->filter_error) == 0)
		g->filter_error.msg[0] = '\0';
	arena_fini(&s.arena);
}

void
egress_admission_filters(struct egress *g, bool are_wanted)
{
	owned(egress_links_fini) struct egress_links links = { 0 };
	owned(nl_closep) struct nl *nl = NULL;
	struct err *e = &g->filter_error;

	if (nl_open(NETLINK_ROUTE, &nl, e) < 0)
		return;
	if (!are_wanted)
		(void)redirect_delete(nl, filter_priority(g), 0, e);
	else if (egress_list_links(nl, &links, e) == 0)
		egress_keep_filters(nl, g, &links);
	if (g->removed)
		redirect_clean_up(nl);
}

const char *
egress_admission_error(const struct egress *g)
{
	if (!egress_needs_admission(g->ports, g->port_count))
		return NULL;
	if (g->cannot_copy)
		return "nftables has no expression \"dup\"";
	return g->filter_error.msg[0] != '\0' ? g->filter_error.msg : NULL;
}
