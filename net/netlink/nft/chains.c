/* chains.c - see chains.h. */
#include "net/netlink/nft/chains.h"

#include <endian.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nf_tables_compat.h>
#include <linux/netfilter/nfnetlink.h>
#include <string.h>

#include "core/base/str.h"

#define EXTRA sizeof(struct nfgenmsg)

struct walk {
	bool (*each)(void *ctx, const struct nft_chain_found *c);
	void *ctx;
	/* for walks over rules */
	uint8_t family;
	const char *table, *device;
	bool named;
	const char *chain;
	bool rejects; /* of the last rule seen in the chain */
};

static void
begin(struct nl_request *q, void *room, uint16_t what, uint8_t family)
{
	const struct nfgenmsg g = { .nfgen_family = family };

	nl_begin(q, room, NL_REQUEST_MAX,
		 (uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | what), NLM_F_DUMP);
	nl_extra(q, &g, sizeof(g));
}

static bool
is(const struct nlmsghdr *h, uint16_t what)
{
	return h->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | what) &&
	       h->nlmsg_len >= mnl_nlmsg_size(EXTRA);
}

static uint8_t
family_of(const struct nlmsghdr *h)
{
	const struct nfgenmsg *g = mnl_nlmsg_get_payload(h);

	return g->nfgen_family;
}

bool
nft_chain_from_message(const struct nlmsghdr *h, struct nft_chain_found *ret)
{
	struct nft_chain_found c = { 0 };
	uint32_t policy = NF_ACCEPT;

	if (!is(h, NFT_MSG_NEWCHAIN))
		return false;
	c.family = family_of(h);
	c.table = nl_get_str(nl_attr(h, EXTRA, NFTA_CHAIN_TABLE));
	c.name = nl_get_str(nl_attr(h, EXTRA, NFTA_CHAIN_NAME));
	if (c.table == NULL || c.name == NULL)
		return false;
	c.base = nl_get_be32(nl_attr_in(nl_attr(h, EXTRA, NFTA_CHAIN_HOOK),
					NFTA_HOOK_HOOKNUM),
			     &c.hook);
	(void)nl_get_be32(nl_attr(h, EXTRA, NFTA_CHAIN_POLICY), &policy);
	c.drops = c.base && policy == NF_DROP;
	*ret = c;
	return true;
}

static bool
got_chain(void *ctx, const struct nlmsghdr *h)
{
	const struct walk *w = ctx;
	struct nft_chain_found c;

	return !nft_chain_from_message(h, &c) || w->each(w->ctx, &c);
}

int
nft_each_chain(struct nl *nl,
	       bool (*each)(void *ctx, const struct nft_chain_found *c),
	       void *ctx, struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	struct walk w = { .each = each, .ctx = ctx };
	struct nl_request q;
	int code;

	begin(&q, room, NFT_MSG_GETCHAIN, NFPROTO_UNSPEC);
	code = nl_dump(nl, &q, got_chain, &w, e);
	return code < 0 ? err_wrap(e, code, "Cannot read nftables' chains") : 0;
}

/* Searches the rule's expressions for the name as plain bytes. A rule stores a
 * device's name with its NUL, or a prefix of it without. */
static bool
got_rule(void *ctx, const struct nlmsghdr *h)
{
	struct walk *w = ctx;
	const struct nlattr *list;
	const char *table;

	if (!is(h, NFT_MSG_NEWRULE) || family_of(h) != w->family)
		return true;
	table = nl_get_str(nl_attr(h, EXTRA, NFTA_RULE_TABLE));
	list = nl_attr(h, EXTRA, NFTA_RULE_EXPRESSIONS);
	if (table == NULL || strcmp(table, w->table) != 0 || list == NULL)
		return true;
	w->named = memmem(mnl_attr_get_payload(list),
			  mnl_attr_get_payload_len(list), w->device,
			  strlen(w->device)) != NULL;
	return !w->named;
}

int
nft_table_names(struct nl *nl, uint8_t family, const char *table,
		const char *device, struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	struct walk w = { .family = family, .table = table, .device = device };
	struct nl_request q;
	int code;

	begin(&q, room, NFT_MSG_GETRULE, family);
	nl_put_str(&q, NFTA_RULE_TABLE, table);
	code = nl_dump(nl, &q, got_rule, &w, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot read the rules of table %s",
				table);
	return w.named;
}

/* Returns the name of an expression. iptables-nft stores its targets, such as
 * REJECT, as expressions "target"; these are known by the target's name. */
static const char *
name_of(const struct nlattr *expression)
{
	const char *name = nl_get_str(nl_attr_in(expression, NFTA_EXPR_NAME));

	if (str_eq(name, "target"))
		name = nl_get_str(
			nl_attr_in(nl_attr_in(expression, NFTA_EXPR_DATA),
				   NFTA_TARGET_NAME));
	return str_or(name, "");
}

static bool
is_drop(const struct nlattr *expression)
{
	const struct nlattr *data = nl_attr_in(
		nl_attr_in(expression, NFTA_EXPR_DATA), NFTA_IMMEDIATE_DATA);
	uint32_t verdict;

	return str_eq(name_of(expression), "immediate") &&
	       nl_get_be32(nl_attr_in(nl_attr_in(data, NFTA_DATA_VERDICT),
				      NFTA_VERDICT_CODE),
			   &verdict) &&
	       verdict == NF_DROP;
}

/* Returns true only if all expressions match every packet. */
bool
nft_rule_rejects(const struct nlmsghdr *h)
{
	const struct nlattr *list, *a;
	const char *end, *name;
	bool rejects = false;

	if (!is(h, NFT_MSG_NEWRULE))
		return false;
	list = nl_attr(h, EXTRA, NFTA_RULE_EXPRESSIONS);
	if (list == NULL)
		return false;
	a = mnl_attr_get_payload(list);
	end = (const char *)a + mnl_attr_get_payload_len(list);
	for (; mnl_attr_ok(a, (int)(end - (const char *)a));
	     a = mnl_attr_next(a)) {
		name = name_of(a);
		if (str_eq(name, "reject") || str_eq(name, "REJECT") ||
		    is_drop(a))
			rejects = true;
		else if (!str_eq(name, "counter") && !str_eq(name, "log"))
			return false;
	}
	return rejects;
}

static bool
got_rule_of_chain(void *ctx, const struct nlmsghdr *h)
{
	struct walk *w = ctx;
	const char *table, *chain;

	if (!is(h, NFT_MSG_NEWRULE) || family_of(h) != w->family)
		return true;
	table = nl_get_str(nl_attr(h, EXTRA, NFTA_RULE_TABLE));
	chain = nl_get_str(nl_attr(h, EXTRA, NFTA_RULE_CHAIN));
	if (table != NULL && chain != NULL && strcmp(table, w->table) == 0 &&
	    strcmp(chain, w->chain) == 0)
		w->rejects = nft_rule_rejects(h);
	return true;
}

int
nft_chain_rejects(struct nl *nl, const struct nft_chain_found *c, struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	struct walk w = { .family = c->family,
			  .table = c->table,
			  .chain = c->name };
	struct nl_request q;
	int code;

	begin(&q, room, NFT_MSG_GETRULE, c->family);
	nl_put_str(&q, NFTA_RULE_TABLE, c->table);
	code = nl_dump(nl, &q, got_rule_of_chain, &w, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot read the rules of chain %s",
				c->name);
	return w.rejects;
}

bool
nft_chain_is(const struct nft_chain_found *c, const char *table,
	     const char *name)
{
	return c->family == NFPROTO_IPV4 && str_eq(c->table, table) &&
	       str_eq(c->name, name);
}

/* The parts of a plain rule. */
struct parts {
	uint32_t meta, verdict;
	const char *device;
	bool has_others;
};

static void
read_part(const struct nlattr *expression, struct parts *to)
{
	const char *name = nl_get_str(nl_attr_in(expression, NFTA_EXPR_NAME));
	const struct nlattr *data = nl_attr_in(expression, NFTA_EXPR_DATA);
	uint32_t op = NFT_CMP_NEQ;

	if (str_eq(name, "meta") && to->meta == 0) {
		(void)nl_get_be32(nl_attr_in(data, NFTA_META_KEY), &to->meta);
	} else if (str_eq(name, "cmp") && to->device == NULL) {
		(void)nl_get_be32(nl_attr_in(data, NFTA_CMP_OP), &op);
		to->device = nl_get_str(nl_attr_in(
			nl_attr_in(data, NFTA_CMP_DATA), NFTA_DATA_VALUE));
		to->has_others |= op != NFT_CMP_EQ || to->device == NULL;
	} else if (str_eq(name, "immediate")) {
		data = nl_attr_in(nl_attr_in(data, NFTA_IMMEDIATE_DATA),
				  NFTA_DATA_VERDICT);
		(void)nl_get_be32(nl_attr_in(data, NFTA_VERDICT_CODE),
				  &to->verdict);
	} else {
		to->has_others |= !str_eq(name, "counter");
	}
}

static enum nft_rule_kind
kind_of(const struct parts *p)
{
	if (p->has_others)
		return NFT_RULE_OTHER;
	if (p->device == NULL)
		return p->verdict == (uint32_t)NFT_RETURN ? NFT_RULE_RETURNS
							  : NFT_RULE_OTHER;
	if (p->verdict == NF_ACCEPT && p->meta == NFT_META_IIFNAME)
		return NFT_RULE_ACCEPTS_IN;
	return p->verdict == NF_ACCEPT && p->meta == NFT_META_OIFNAME
		       ? NFT_RULE_ACCEPTS_OUT
		       : NFT_RULE_OTHER;
}

bool
nft_plain_rule_read(const struct nlmsghdr *h, const char *device,
		    struct nft_plain_rule *ret)
{
	const struct nlattr *list, *handle, *a;
	struct parts p = { 0 };
	const char *end;
	uint64_t big;

	if (!is(h, NFT_MSG_NEWRULE))
		return false;
	list = nl_attr(h, EXTRA, NFTA_RULE_EXPRESSIONS);
	handle = nl_attr(h, EXTRA, NFTA_RULE_HANDLE);
	if (list == NULL || handle == NULL ||
	    mnl_attr_get_payload_len(handle) != sizeof(big))
		return false;
	memcpy(&big, mnl_attr_get_payload(handle), sizeof(big));
	a = mnl_attr_get_payload(list);
	end = (const char *)a + mnl_attr_get_payload_len(list);
	for (; mnl_attr_ok(a, (int)(end - (const char *)a));
	     a = mnl_attr_next(a))
		read_part(a, &p);
	*ret = (struct nft_plain_rule){ be64toh(big), kind_of(&p),
					str_eq(p.device, device) };
	return true;
}

static bool
got_plain_rule(void *ctx, const struct nlmsghdr *h)
{
	const struct nft_plain_query *q = ctx;
	struct nft_plain_rule r;

	return !nft_plain_rule_read(h, q->device, &r) || q->each(q->ctx, &r);
}

int
nft_each_plain_rule(struct nl *nl, struct nft_plain_query *q, struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	struct nl_request request;
	int code;

	begin(&request, room, NFT_MSG_GETRULE, NFPROTO_IPV4);
	nl_put_str(&request, NFTA_RULE_TABLE, q->table);
	nl_put_str(&request, NFTA_RULE_CHAIN, q->chain);
	code = nl_dump(nl, &request, got_plain_rule, q, e);
	return code < 0 ? err_wrap(e, code, "Cannot read the rules of chain %s",
				   q->chain)
			: 0;
}
