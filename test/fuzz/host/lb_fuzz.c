/*
 * lb_fuzz.c - the kernel's messages about the load balancers: any number of
 * nftables elements and rules, which are built into a table and written again,
 * and IPVS services and destinations. The input is a sequence of messages: a
 * byte for the type, two for the length, then the content after the header.
 */
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "net/overlay/lb_table.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct reading {
	struct lb_reading *r;
	bool all, slots;
};

static bool
got_element(void *ctx, const struct nft_found *f)
{
	const struct reading *g = ctx;

	return g->slots ? lb_reading_slot(g->r, g->all, f)
			: lb_reading_service(g->r, g->all, f);
}

static void
read_message(struct lb_reading *r, uint8_t as, struct nlmsghdr *h)
{
	struct reading g = { r, as & 1, as & 2 };
	struct nft_found_rule rule;
	struct ipvs_service s;
	struct ipvs_dest d;
	bool like_ours;

	h->nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 |
			(as & 4 ? NFT_MSG_NEWRULE : NFT_MSG_NEWSETELEM);
	(void)nft_read_elements(h, got_element, &g);
	if (nft_read_rule(h, &rule))
		(void)lb_reading_rule(r, &rule);
	if (ipvs_read_service(h, &s, &like_ours))
		check(s.mark == 0 || s.port == 0);
	(void)ipvs_read_dest(h, &d, &like_ours);
}

static void
write_out(struct lb_table *t)
{
	size_t cost = lb_table_cost(t), len;
	struct nft *n;

	if (cost == 0)
		return;
	n = nft_new("lb", cost);
	lb_table_write(t, n);
	(void)nft_bytes(n, &len);
	check(len < cost);
	lb_table_written(t);
	check(t->whole && lb_table_cost(t) == 0);
	nft_free(n);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct lb_reading *r = lb_reading_new();
	struct lb_table *t = lb_table_new();

	while (size >= 3) {
		size_t len = (size_t)(data[1] | data[2] << 8);
		struct nlmsghdr *h;

		if (len > size - 3)
			len = size - 3;
		h = malloc(sizeof(*h) + len);
		*h = (struct nlmsghdr){ .nlmsg_len =
						(uint32_t)(sizeof(*h) + len) };
		memcpy(h + 1, data + 3, len);
		read_message(r, data[0], h);
		free(h);
		data += 3 + len;
		size -= 3 + len;
	}
	check(lb_reading_build(r, t) == t->whole);
	write_out(t);
	lb_reading_free(r);
	lb_table_free(t);
	return 0;
}
