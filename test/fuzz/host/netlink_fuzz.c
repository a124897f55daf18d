/*
 * netlink_fuzz.c - messages of the kernel: devices, addresses, routes, rules,
 * neighbours, IPsec, events, acknowledgements and tracked connections. The
 * input is one message, whose length field is corrected, because libmnl checks
 * that first. Also lines of /proc/net/tcp.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "net/socket/port_owner.h"
#include "net/netlink/addr.h"
#include "net/netlink/ct.h"
#include "net/netlink/link.h"
#include "net/netlink/monitor.h"
#include "net/netlink/neigh.h"
#include "net/netlink/nft/chains.h"
#include "net/netlink/nl_impl.h"
#include "net/netlink/route.h"
#include "net/netlink/rule.h"
#include "net/netlink/xfrm.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Checks that the parsed values are valid for our structs. */
static void
read_devices(const struct nlmsghdr *h)
{
	struct link l;
	struct addr a;
	struct neigh n;
	struct fdb f;

	if (link_from_message(h, &l)) {
		check(memchr(l.name, '\0', sizeof(l.name)) != NULL);
		check(memchr(l.alias, '\0', sizeof(l.alias)) != NULL);
		check(l.index > 0);
	}
	if (addr_from_message(h, &a))
		check(nl_net_bits(&a.net) <= nl_ip_len(&a.net.ip) * 8);
	(void)neigh_from_message(h, &n);
	(void)fdb_from_message(h, &f);
}

static void
read_ways(const struct nlmsghdr *h)
{
	struct route r;
	struct route_way way;
	struct rule rule;

	if (route_from_message(h, &r))
		check(nl_net_bits(&r.to) <= nl_ip_len(&r.to.ip) * 8);
	if (route_way_from_message(h, &way))
		check(way.link > 0);
	(void)rule_from_message(h, &rule);
}

static void
read_others(const struct nlmsghdr *h)
{
	char text[NL_TEXT_MAX];
	struct nft_chain_found chain;
	struct xfrm_policy p;
	struct xfrm_sa sa;
	int code;

	(void)xfrm_sa_from_message(h, &sa);
	(void)xfrm_policy_from_message(h, &p);
	if (nft_chain_from_message(h, &chain))
		check(strlen(chain.table) + strlen(chain.name) < h->nlmsg_len);
	(void)nft_rule_rejects(h);
	(void)nft_plain_rule_read(h, "swarm0", &(struct nft_plain_rule){ 0 });
	(void)monitor_read(h);
	if (nl_read_ack(h, &code, text))
		check(memchr(text, '\0', sizeof(text)) != NULL);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct nlmsghdr *h;
	struct buf line = { 0 };
	struct ct_flow f;
	uint64_t inode;
	bool listens;

	if (size < sizeof(*h) || size > 65536)
		return 0;
	h = malloc(size); /* the sanitizer then finds reads behind it */
	memcpy(h, data, size);
	h->nlmsg_len = (uint32_t)size;
	(void)ct_read(h, &f);
	(void)ct_read_open(h, &(struct ip){ 0 });
	read_devices(h);
	read_ways(h);
	read_others(h);
	for (uint16_t type = 0; type < 8; type++)
		for (size_t extra = 0; extra <= 16; extra += 4) {
			const struct nlattr *a = nl_attr(h, extra, type);

			(void)nl_get_str(nl_attr_in(a, type));
			(void)nl_get_str(a);
		}
	free(h);

	buf_put(&line, data, size);
	if (port_owner_read_line(buf_cstr(&line), 80, &inode, &listens))
		check(inode != 0);
	buf_fini(&line);
	return 0;
}
