/*
 * refuse.c - refuses new connections from outside, while this host cannot serve
 * them. The table belongs to a socket, so the ports open again if the daemon
 * ends, and no firewall can flush it.
 */
#include <arpa/inet.h>
#include <linux/netfilter.h>
#include <linux/netfilter_ipv4.h>
#include <linux/netlink.h>
#include <stdio.h>

#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/model/proxy/proxy.h"
#include "net/egress/egress_impl.h"
#include "net/netlink/nft/mark.h"

#define SET "ports"
#define CHAIN "prerouting"

static void
put_rules(struct nft *n, const struct egress *g)
{
	const char *const own_links[] = { "lo", g->name };

	nft_chain(n, CHAIN,
		  &(struct nft_hook){ "filter", NF_INET_PRE_ROUTING,
				      NF_IP_PRI_MANGLE });
	for (size_t i = 0; i < ARRAY_LEN(own_links); i++) {
		nft_rule(n, CHAIN);
		nft_in_link(n, own_links[i]);
		nft_accept(n);
		nft_rule_end(n);
	}
	nft_rule(n, CHAIN);
	nft_tcp_midway(n);
	nft_accept(n);
	nft_rule_end(n);
	nft_rule(n, CHAIN);
	nft_protocol(n, IPPROTO_TCP);
	nft_load_port(n, 0);
	nft_in_set(n, SET);
	nft_destination_is_local(n);
	nft_refuse_tcp(n);
	nft_rule_end(n);
}

static int
write_table(struct egress *g, const uint16_t *ports, size_t count,
	    struct err *e)
{
	owned(nft_freep) struct nft *n = NULL;
	char table[2 * TABLE_MAX];
	int r = nl_open(NETLINK_NETFILTER, &g->refusal, e);

	if (r < 0)
		return r;
	snprintf(table, sizeof(table), NFT_INET "%s_refuse", g->table);
	n = nft_new(table, NFT_BASE_BYTES + count * NFT_ELEMENT_BYTES);
	nft_table_own(n);
	nft_set(n, &(struct nft_set){ .name = SET, .key = { NFT_FIELD_PORT } });
	nft_elements(n, SET, NFT_ADD);
	for (size_t i = 0; i < count; i++)
		nft_element(n, &(struct nft_element){
				       .key = &ports[i],
				       .key_len = sizeof(ports[i]) });
	nft_elements_end(n);
	put_rules(n, g);
	return nft_commit_by(n, g->refusal, e);
}

void
egress_accept(struct egress *g)
{
	nl_close(g->refusal);
	g->refusal = NULL;
}

bool
egress_refuses(const struct egress *g)
{
	return g->refusal != NULL;
}

/* A port that is published at one address may belong to another program at the
 * others, so it stays open. */
int
egress_refuse(struct egress *g, bool has_proxy, struct err *e)
{
	uint16_t *ports = mem_new_array(g->port_count + 2, sizeof(*ports));
	size_t count = 0;
	uint64_t hash;
	int r = 0;

	if (has_proxy) {
		ports[count++] = htons(PROXY_HTTP_PORT);
		ports[count++] = htons(PROXY_HTTPS_PORT);
	}
	for (size_t i = 0; i < g->port_count; i++)
		if (g->ports[i].of_mesh && g->ports[i].protocol == PROTO_TCP &&
		    g->ports[i].at.bits == 0)
			ports[count++] = htons(g->ports[i].port);
	hash = hash_add(HASH_BEGIN, ports, count * sizeof(*ports));
	if (hash != g->refused_hash)
		egress_accept(g);
	if (count > 0 && !egress_refuses(g))
		r = write_table(g, ports, count, e);
	if (r < 0)
		egress_accept(g);
	g->refused_hash = hash;
	mem_free(ports);
	return r;
}
