/*
 * isolate.c - keeps the tasks on the egress bridge from hearing each other,
 * even if they send raw frames:
 *
 *   - Ports learn nothing, and pass only the host's broadcasts and multicasts.
 *     Each task has a static forwarding entry.
 *   - A table drops a task's frames to the MAC address of another task, or of
 *     the ingress network's link.
 *   - Another table corrects the MAC address in each ARP packet that the host
 *     receives, so that no task can claim the address of another.
 *
 * Isolated ports would be simpler. But with br_netfilter, the kernel bridges a
 * task's connection to a published port instead of routing it.
 */
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter_arp.h>
#include <linux/netfilter_bridge.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "core/overlay/gate.h"
#include "net/egress/egress_impl.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/port.h"

#define CHAIN "isolate"
#define RULES 2	     /* in each table */
#define MAC_PREFIX 2 /* bytes before the IP address; see egress_mac() */
#define ARP_SENDER_MAC 8
#define ARP_SENDER_IP 14

/* ---- ports ----------------------------------------------------------- */

static int
pin_peer(struct nl *nl, const struct link *port, struct err *e)
{
	struct port_mac entry = { .link = port->index };
	struct link peer;
	int code = link_get_peer(nl, port, &peer, e);

	if (code < 0) /* -EINVAL: its namespace is gone */
		return code == -EINVAL ? -ENODEV : code;
	memcpy(entry.mac, peer.mac, MAC_LEN);
	return port_mac_set(nl, &entry, e);
}

/*
 * An annex receives the host's broadcasts through a port, and translates no
 * addresses, so its tasks get isolated ports. Frames for them are flooded to
 * the annexes. Learning is turned off last, because that marks a port as done.
 */
static int
isolate(struct nl *nl, int bridge, const struct link *port, struct err *e)
{
	const bool joins_bridges = port->netnsid < 0;
	int code = joins_bridges ? 0 : pin_peer(nl, port, e);

	if (code == 0 && port->master == bridge)
		code = port_mute(nl, port->index, e);
	else if (code == 0 && !joins_bridges)
		code = port_isolate(nl, port->index, e);
	return code ?: port_quiet(nl, port->index, joins_bridges, e);
}

int
egress_isolate(struct nl *nl, int bridge, int port, struct err *e)
{
	struct link l;

	return link_get_index(nl, port, &l, e) ?: isolate(nl, bridge, &l, e);
}

static int
isolate_ports_of(struct nl *nl, int bridge, int master,
		 const struct egress_links *links, struct err *e)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < links->count; i++) {
		if (links->v[i].kind == LINK_VETH && links->v[i].learns &&
		    links->v[i].master == master)
			code = egress_isolate(nl, bridge, links->v[i].index, e);
		if (code == -ENODEV)
			code = 0; /* the task has ended */
	}
	return code;
}

/* These are the link to the ingress network, and tasks of an older release. */
static int
isolate_the_rest(struct nl *nl, const struct egress *g,
		 const struct egress_links *links, struct err *e)
{
	const int bridge = link_find(nl, g->name, e);
	char annexes[LINK_NAME_MAX];
	int code = bridge < 0 ? bridge : 0;

	egress_annex_prefix(g->name, annexes);
	for (size_t i = 0; code == 0 && i < links->count; i++)
		if (links->v[i].index == bridge ||
		    str_starts(links->v[i].name, annexes))
			code = isolate_ports_of(nl, bridge, links->v[i].index,
						links, e);
	return code;
}

/* ---- tables ---------------------------------------------------------- */

static void
begin_frame_rule(struct nft *n, uint32_t to, unsigned bits)
{
	uint8_t mac[MAC_LEN];

	egress_mac(to, mac);
	nft_rule(n, CHAIN);
	nft_in_links(n, EGRESS_TASK_PREFIX);
	nft_frame_is(n, 0, mac, MAC_PREFIX);
	nft_frame_in(n, MAC_PREFIX, to, bits);
}

/* Runs before br_netfilter changes the destination of translated packets. */
static void
put_frame_rules(struct nft *n, const struct egress *g)
{
	nft_chain(n, CHAIN,
		  &(struct nft_hook){ "filter", NF_BR_PRE_ROUTING,
				      NF_BR_PRI_FILTER_BRIDGED });
	begin_frame_rule(n, g->subnet.address + 1, 32);
	nft_accept(n);
	nft_rule_end(n);
	begin_frame_rule(n, g->subnet.address, g->subnet.bits);
	nft_drop(n);
	nft_rule_end(n);
}

/* The gates have the MAC address of the ingress network's link. */
static void
put_arp_rules(struct nft *n, const struct egress *g)
{
	const uint32_t leg =
		(g->subnet.address | ~subnet_mask(g->subnet.bits)) - 1;
	const bool has_gates = g->subnet.bits < GATE_BITS - 1;
	uint8_t mac[MAC_LEN];

	egress_mac(leg, mac);
	nft_chain(n, CHAIN, &(struct nft_hook){ "filter", NF_ARP_IN, 0 });
	nft_rule(n, CHAIN);
	nft_in_link(n, g->name);
	nft_header_set(n, ARP_SENDER_MAC, mac, MAC_PREFIX);
	/* In halves: nft could not load its own listing of a whole address. */
	for (size_t at = 0; at < sizeof(leg); at += sizeof(uint16_t))
		nft_header_copy(n, ARP_SENDER_MAC + MAC_PREFIX + at,
				ARP_SENDER_IP + at, sizeof(uint16_t));
	nft_rule_end(n);
	nft_rule(n, CHAIN);
	nft_in_link(n, g->name);
	nft_header_in(n, ARP_SENDER_IP, leg, has_gates ? GATE_BITS - 1 : 32);
	nft_header_set(n, ARP_SENDER_MAC, mac, MAC_LEN);
	nft_rule_end(n);
}

static const struct table {
	const char *family;
	void (*put)(struct nft *n, const struct egress *g);
} tables[] = { { NFT_BRIDGE, put_frame_rules }, { NFT_ARP, put_arp_rules } };

/* Removes the table after egress_remove(). Returns EGRESS_RESTORED if it has
 * changed something. */
static int
keep_table(struct nl *nf, const struct egress *g, const struct table *t,
	   struct err *e)
{
	owned(nft_freep) struct nft *n = NULL;
	char name[2 * TABLE_MAX];
	unsigned rules = 0;
	int code;

	snprintf(name, sizeof(name), "%s%s", t->family, g->table);
	code = nft_count_rules(nf, name, &rules, e);
	if (code < 0 || rules == (g->removed ? 0 : RULES))
		return code;
	n = nft_new(name, NFT_BASE_BYTES);
	if (g->removed) {
		nft_table_drop(n);
	} else {
		nft_table_renew(n);
		t->put(n, g);
	}
	return nft_commit_by(n, nf, e) ?: EGRESS_RESTORED;
}

static int
keep_tables(const struct egress *g, struct err *e)
{
	owned(nl_closep) struct nl *nf = NULL;
	int result = nl_open(NETLINK_NETFILTER, &nf, e);

	for (size_t i = 0; result >= 0 && i < ARRAY_LEN(tables); i++) {
		const int r = keep_table(nf, g, &tables[i], e);

		if (r != 0)
			result = r;
	}
	return result;
}

int
egress_keep_isolation(struct nl *nl, const struct egress *g,
		      const struct egress_links *links, struct err *e)
{
	const int code = isolate_the_rest(nl, g, links, e) ?: keep_tables(g, e);

	return code < 0 ? err_wrap(e, code, "Cannot isolate the tasks on %s",
				   g->name)
			: code;
}

int
egress_remove_isolation(const struct egress *g, struct err *e)
{
	const int code = keep_tables(g, e);

	return code < 0 ? code : 0;
}
