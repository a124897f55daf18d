/*
 * client_ports.c - in a task's namespace: gives a client's source port the same
 * translation each time.
 *
 * A client may use one source port towards several load balancers (put_zones()
 * in resolver.c). The kernel then translates the port, so that the task sees a
 * different one. By default it would choose a new port for each connection,
 * sometimes one for which the task's side still has an old connection in
 * TIME-WAIT (RFC 9293, 3.6.1). The task rejects sequence numbers that do not
 * continue that connection, and the client retries after a second. With the
 * previous port, the sequence numbers do continue.
 *
 * Connection tracking reserves a port for longer than this table remembers it,
 * so no other client can have taken it meanwhile.
 */
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter_ipv4.h>
#include <netinet/tcp.h>

#include "net/netlink/nft/nft.h"
#include "net/netlink/nft/mark.h"
#include "net/overlay/overlay_impl.h"

#define TABLE "swarm_clients"
#define MAP "ports" /* load balancer . client address . client port -> port */
#define PORTS_MAX 65536
#define KEY_WORDS 3
#define CLOSED_MS 75000 /* slightly longer than TIME-WAIT */
#define RESET_MS 5000	/* conntrack keeps a reset connection for 10 s */

enum way { IN, OUT };

/* Records the port when a connection ends. The connection's mark is the address
 * of its load balancer. */
static void
keep(struct nft *n, const char *chain, enum way way, uint8_t flag, uint64_t ms)
{
	nft_rule(n, chain);
	nft_tcp_has(n, flag);
	nft_conntrack_status(n, IPS_SRC_NAT);
	nft_load_connection_mark(n);
	if (way == IN)
		nft_load_source(n, 1);
	else
		nft_load_destination(n, 1);
	nft_load_original_port(n, 2);
	if (way == IN)
		nft_load_source_port(n, KEY_WORDS);
	else
		nft_load_port(n, KEY_WORDS);
	nft_keep(n, MAP, KEY_WORDS + 1, ms);
	nft_rule_end(n);
}

static void
put_table(struct nft *n)
{
	nft_set_kept(
		n,
		&(struct nft_set){ .name = MAP,
				   .key = { NFT_FIELD_NUMBER, NFT_FIELD_ADDRESS,
					    NFT_FIELD_PORT },
				   .data = { NFT_FIELD_PORT } },
		PORTS_MAX);
	nft_chain(n, "again",
		  &(struct nft_hook){ "nat", NF_INET_LOCAL_IN,
				      NF_IP_PRI_NAT_SRC });
	nft_rule(n, "again");
	nft_protocol(n, IPPROTO_TCP);
	nft_load_connection_mark(n);
	nft_load_source(n, 1);
	nft_load_source_port(n, 2);
	nft_load_by(n, MAP);
	nft_snat_port(n);
	nft_rule_end(n);
	/*
	 * Incoming packets are matched after the kernel's translation and
	 * outgoing ones before it, so that both have the port that the task
	 * sees.
	 */
	nft_chain(n, "in",
		  &(struct nft_hook){ "filter", NF_INET_LOCAL_IN,
				      NF_IP_PRI_NAT_SRC + 1 });
	keep(n, "in", IN, TH_FIN, CLOSED_MS);
	keep(n, "in", IN, TH_RST, RESET_MS);
	nft_chain(n, "out",
		  &(struct nft_hook){ "filter", NF_INET_LOCAL_OUT,
				      NF_IP_PRI_MANGLE });
	keep(n, "out", OUT, TH_RST, RESET_MS);
}

/* Ignores errors: without this table, some clients occasionally wait for a
 * second, and nothing else breaks. */
void
client_ports_make(int netns_fd)
{
	owned(nft_freep) struct nft *n = nft_new(TABLE, NFT_BASE_BYTES);
	owned(nl_closep) struct nl *nf = NULL;
	struct err ignored;

	nft_table_new(n);
	put_table(n);
	if (nl_open_in(netns_fd, NETLINK_NETFILTER, &nf, &ignored) == 0)
		(void)nft_commit_by(n, nf, &ignored);
}
