/*
 * docker.c - lets the tasks' packets through Docker's firewall. dockerd sets
 * the policy of the chain FORWARD to drop, and a drop in any table is final.
 * Its chain DOCKER-USER is the place for other programs' rules. Ours come after
 * those of the host's owner, so the owner's rules take precedence.
 */
#include <errno.h>
#include <linux/netlink.h>

#include "net/egress/egress_impl.h"
#include "net/netlink/nft/chains.h"
#include "net/netlink/nft/nft.h"

#define TABLE "filter"
#define CHAIN "DOCKER-USER"
#define OURS_MAX 16 /* a saved ruleset may have brought copies */

struct survey {
	uint64_t ours[OURS_MAX];
	size_t count;
	unsigned passes;   /* the kinds among them, as bits */
	bool is_overtaken; /* one of them is not at the end */
	uint64_t end;	   /* the first rule that returns all packets, or 0 */
};

static bool
see_rule(void *ctx, const struct nft_plain_rule *r)
{
	struct survey *s = ctx;

	if (r->kind == NFT_RULE_RETURNS && s->end == 0) {
		s->end = r->handle;
	} else if (r->kind == NFT_RULE_OTHER || r->kind == NFT_RULE_RETURNS) {
		s->is_overtaken |= s->count > 0 && s->end == 0;
	} else if (r->is_of_device && s->count < OURS_MAX) {
		s->ours[s->count++] = r->handle;
		s->passes |= 1U << r->kind;
		s->is_overtaken |= s->end != 0;
	}
	return true;
}

static bool
see_chain(void *ctx, const struct nft_chain_found *c)
{
	*(bool *)ctx |= nft_chain_is(c, TABLE, CHAIN);
	return true;
}

static void
add_rules(struct nft *n, const char *bridge, uint64_t before)
{
	nft_rule_before(n, CHAIN, before);
	nft_in_link(n, bridge);
	nft_accept(n);
	nft_rule_end(n);
	nft_rule_before(n, CHAIN, before);
	nft_out_link(n, bridge);
	nft_accept(n);
	nft_rule_end(n);
}

static bool
is_right(const struct survey *s, bool is_wanted)
{
	if (!is_wanted)
		return s->count == 0;
	return s->count == 2 && !s->is_overtaken &&
	       s->passes ==
		       (1U << NFT_RULE_ACCEPTS_IN | 1U << NFT_RULE_ACCEPTS_OUT);
}

int
egress_repair_docker(const struct egress *g, struct err *e)
{
	owned(nl_closep) struct nl *nf = NULL;
	owned(nft_freep) struct nft *n = NULL;
	struct survey s = { 0 };
	uint32_t generation = 0;
	bool exists = false;
	int code = nl_open(NETLINK_NETFILTER, &nf, e);

	code = code ?: nft_generation(nf, &generation, e);
	code = code ?: nft_each_chain(nf, see_chain, &exists, e);
	if (code < 0 || !exists)
		return code;
	code = nft_each_plain_rule(nf,
				   &(struct nft_plain_query){ TABLE, CHAIN,
							      g->name, see_rule,
							      &s },
				   e);
	if (code < 0 || is_right(&s, !g->removed))
		return code;
	n = nft_new_if(TABLE, NFT_BASE_BYTES, generation);
	for (size_t i = 0; i < s.count; i++)
		nft_rule_drop(n, CHAIN, s.ours[i]);
	if (!g->removed)
		add_rules(n, g->name, s.end);
	code = nft_commit_by(n, nf, e);
	/* The change that came between leads to another repair. */
	if (code == -ERESTART)
		return 0;
	return code < 0 || g->removed ? code : EGRESS_MET_DOCKER;
}
