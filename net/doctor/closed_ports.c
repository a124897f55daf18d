/* closed_ports.c - see closed_ports.h. */
#include "net/doctor/closed_ports.h"

#include <arpa/inet.h>
#include <linux/if_ether.h>
#include <linux/netfilter.h>
#include <linux/netfilter_ipv4.h>
#include <linux/netlink.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"
#include "net/doctor/firewall.h"
#include "net/doctor/tap.h"
#include "net/netlink/nft/mark.h"
#include "net/netlink/redirect.h"
#include "net/netlink/route.h"

/* 192.0.0.64/26 is reserved, and in no network (RFC 6890). Each packet has
 * another source, so that they do not add up in a rate limit. */
#define SOURCES UINT32_C(0xc0000040)
#define SOURCES_BITS 26
#define SOURCE_COUNT (1U << (32 - SOURCES_BITS))
_Static_assert(HOST_CHECK_PORTS_MAX <= SOURCE_COUNT, "a source for each port");
#define SOURCE_PORT 61000
#define AGAIN_MS 300000 /* iptables-legacy does not report its changes */
#define PATIENCE_MS 100 /* for a firewall that decides in user space */
#define POLL_MS 20
#define KEPT_MS 60000
#define TABLE_NAME_MAX 48
#define FILTER_PRIORITY 39999
#define ARRIVED "arrived"
#define ADMITTED "admitted"

struct probe {
	struct closed_ports *x;
	struct host_check_order *o;
	struct route_way way; /* from the sources */
	struct nl *host, *nf;
	char table[TABLE_NAME_MAX];
	enum port_verdict seen; /* what the set that is being read proves */
};

static uint32_t
source_of(const struct probe *p, uint32_t nth)
{
	return SOURCES + (p->x->turn + nth) % SOURCE_COUNT;
}

static void
begin_rule(struct nft *n, const char *chain, const struct nft_hook *hook)
{
	nft_chain(n, chain, hook);
	nft_rule(n, chain);
}

static void
begin_recording(struct nft *n, const char *set, const struct nft_hook *hook)
{
	nft_set_kept(n,
		     &(struct nft_set){ .name = set,
					.key = { NFT_FIELD_ADDRESS },
					.data = { NFT_FIELD_PORT } },
		     SOURCE_COUNT);
	begin_rule(n, set, hook);
	nft_source(n, SOURCES, SOURCES_BITS);
	nft_load_source(n, 0);
	nft_load_port(n, 1);
	nft_keep(n, set, 2, KEPT_MS);
}

static int
add_table(const struct probe *p, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(p->table, NFT_BASE_BYTES);

	nft_table_renew(n);
	begin_recording(n, ARRIVED,
			&(struct nft_hook){ "filter", NF_INET_PRE_ROUTING,
					    INT32_MIN + 1 });
	nft_rule_end(n);
	/* A translation to the same address precludes any other. */
	begin_rule(n, "untranslated",
		   &(struct nft_hook){ "nat", NF_INET_PRE_ROUTING,
				       NF_IP_PRI_NAT_DST - 1 });
	nft_source(n, SOURCES, SOURCES_BITS);
	nft_load_destination(n, 0);
	nft_dnat(n, NFT_PORT_KEPT);
	nft_rule_end(n);
	/* Just before the chain of net/egress/admission.c. */
	begin_recording(n, ADMITTED,
			&(struct nft_hook){ "filter", NF_INET_LOCAL_IN,
					    INT32_MAX - 2 });
	nft_drop(n);
	nft_rule_end(n);
	begin_rule(n, "answers",
		   &(struct nft_hook){ "filter", NF_INET_POST_ROUTING, 0 });
	nft_destination(n, SOURCES, SOURCES_BITS);
	nft_drop(n);
	nft_rule_end(n);
	return nft_commit_by(n, p->nf, e);
}

static void
drop_table(const struct probe *p)
{
	owned(nft_freep) struct nft *n = nft_new(p->table, NFT_BASE_BYTES);
	struct err ignored;

	nft_table_drop(n);
	(void)nft_commit(n, &ignored);
}

/* A packet socket bypasses the output rules. The filter on the loopback device
 * passes the packets on. */
static void
send_packets(const struct probe *p)
{
	own_fd int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	const struct sockaddr_ll to = { .sll_family = AF_PACKET,
					.sll_protocol = htons(ETH_P_IP),
					.sll_ifindex = LOOPBACK_INDEX,
					.sll_halen = ETH_ALEN };

	for (uint32_t i = 0; fd >= 0 && i < p->o->exposed.count; i++) {
		const struct exposed_port *port = &p->o->exposed.v[i];
		struct segment s = { .from = source_of(p, i),
				     .to = ip_v4(&p->way.source),
				     .from_port = SOURCE_PORT,
				     .to_port = (uint16_t)port->number,
				     .seq = (uint32_t)p->o->nonce,
				     .flags = SEGMENT_SYN };
		uint8_t packet[SYN_BYTES];

		if (!str_empty(port->address) &&
		    !tap_is_local(p->host, port->address, &s.to))
			continue;
		if (port->is_udp)
			datagram_write(&s, packet);
		else
			segment_write(&s, packet);
		(void)sendto(fd, packet, sizeof(packet), 0,
			     (const struct sockaddr *)&to, sizeof(to));
	}
}

static bool
see_source(void *ctx, const struct nft_found *f)
{
	const struct probe *p = ctx;
	uint32_t source;

	memcpy(&source, f->key, sizeof(source));
	for (uint32_t i = 0; i < p->o->exposed.count; i++)
		if (source_of(p, i) == ntohl(source))
			p->x->verdicts[i] = (uint8_t)p->seen;
	return true;
}

static int
read_verdicts(struct probe *p, struct err *e)
{
	int r;

	p->seen = PORT_CLOSED;
	r = nft_each_element(p->nf, p->table, ARRIVED, see_source, p, e);
	p->seen = PORT_OPEN;
	return r
		       ?: nft_each_element(p->nf, p->table, ADMITTED,
					   see_source, p, e);
}

static bool
all_are_open(const struct probe *p)
{
	for (uint32_t i = 0; i < p->o->exposed.count; i++)
		if (p->x->verdicts[i] != PORT_OPEN)
			return false;
	return true;
}

static int
send_and_wait(struct probe *p, struct err *e)
{
	int r;

	send_packets(p);
	r = read_verdicts(p, e);
	for (int ms = 0; r == 0 && !all_are_open(p) && ms < PATIENCE_MS;
	     ms += POLL_MS) {
		(void)poll(NULL, 0, POLL_MS);
		r = read_verdicts(p, e);
	}
	return r;
}

static void
probe(struct probe *p)
{
	const struct redirect filter = { FILTER_PRIORITY,
					 .source = { SOURCES, SOURCES_BITS },
					 .to = p->way.link };
	struct err ignored;
	int r;

	/* A daemon that was killed may have left its filter. */
	r = redirect_delete(p->host, FILTER_PRIORITY, 0, &ignored);
	r = r ?: add_table(p, &ignored);
	r = r ?: redirect_add(p->host, &filter, &ignored);
	r = r ?: send_and_wait(p, &ignored);
	if (r < 0)
		memset(p->x->verdicts, PORT_UNKNOWN, sizeof(p->x->verdicts));
	(void)redirect_delete(p->host, FILTER_PRIORITY, 0, &ignored);
	drop_table(p);
	p->x->turn += p->o->exposed.count;
}

static uint64_t
question_of(const struct probe *p)
{
	uint64_t hash = hash_add(HASH_BEGIN, &p->way.link, sizeof(p->way.link));

	hash = hash_add(hash, &p->way.source, sizeof(p->way.source));
	return hash ^ exposed_ports_hash(&p->o->exposed);
}

static void
update(struct probe *p)
{
	struct closed_ports *x = p->x;
	const uint64_t question = question_of(p), now_ms = clock_mono_ms();
	uint32_t generation = 0;
	struct err ignored;

	(void)nft_generation(p->nf, &generation, &ignored);
	if (question == x->question && generation == x->generation &&
	    now_ms < x->probed_ms + AGAIN_MS)
		return;
	if (firewall_filters_input(p->nf)) {
		memset(x->verdicts, PORT_UNKNOWN, sizeof(x->verdicts));
		probe(p);
		generation += 2; /* the table was added and removed */
	} else {
		memset(x->verdicts, PORT_OPEN, sizeof(x->verdicts));
	}
	x->question = question;
	x->generation = generation;
	x->probed_ms = now_ms;
}

void
closed_ports_check(struct closed_ports *x, struct nl *host, const char *bridge,
		   struct host_check_order *o)
{
	const struct ip source = nl_ip_v4(SOURCES);
	struct probe p = { x, o, .host = host };
	struct err ignored;

	if (o->exposed.count == 0 ||
	    route_get(host, &source, &p.way, &ignored) < 0 ||
	    !ip_is_v4(&p.way.source) ||
	    nl_open(NETLINK_NETFILTER, &p.nf, &ignored) < 0)
		return;
	snprintf(p.table, sizeof(p.table), "swarm_probe_%s", bridge);
	for (char *at = p.table; (at = strchr(at, '-')) != NULL;)
		*at = '_';
	update(&p);
	nl_close(p.nf);
	for (uint32_t i = 0; i < o->exposed.count; i++)
		o->exposed.v[i].verdict = x->verdicts[i];
}
