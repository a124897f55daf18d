/* read.c - reads sets and rules; see nft.h. */
#include "net/netlink/nft/nft_impl.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <string.h>

#define EXTRA sizeof(struct nfgenmsg)

static void
begin(struct nl_request *q, void *room, uint16_t what, uint16_t flags,
      uint8_t family)
{
	const struct nfgenmsg g = { .nfgen_family = family };

	nl_begin(q, room, NL_REQUEST_MAX,
		 (uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | what), flags);
	nl_extra(q, &g, sizeof(g));
}

static bool
is(const struct nlmsghdr *h, uint16_t what)
{
	return h->nlmsg_type == (NFNL_SUBSYS_NFTABLES << 8 | what) &&
	       h->nlmsg_len >= mnl_nlmsg_size(EXTRA);
}

/* ---- the generation ------------------------------------------------------ */

static bool
got_generation(void *ctx, const struct nlmsghdr *h)
{
	if (is(h, NFT_MSG_NEWGEN))
		(void)nl_get_be32(nl_attr(h, EXTRA, NFTA_GEN_ID), ctx);
	return false;
}

int
nft_generation(struct nl *nl, uint32_t *ret, struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	struct nl_request q;
	uint32_t generation = 0;
	int code;

	begin(&q, room, NFT_MSG_GETGEN, 0, NFPROTO_IPV4);
	code = nl_dump(nl, &q, got_generation, &generation, e);
	if (code < 0)
		return err_wrap(e, code, "Cannot read nftables' generation");
	if (generation == 0)
		return err_set(e, -EPROTO,
			       "The kernel returned no generation of nftables' "
			       "rules.");
	*ret = generation;
	return 0;
}

/* ---- elements ------------------------------------------------------------ */

static bool
read_value(const struct nlattr *nest, uint8_t ret[NFT_VALUE_MAX],
	   size_t *ret_len)
{
	const struct nlattr *a = nl_attr_in(nest, NFTA_DATA_VALUE);
	size_t len = a ? mnl_attr_get_payload_len(a) : 0;

	if (len > NFT_VALUE_MAX)
		return false;
	if (len > 0)
		memcpy(ret, mnl_attr_get_payload(a), len);
	*ret_len = len;
	return true;
}

static bool
read_element(const struct nlattr *a, struct nft_found *ret)
{
	const struct nlattr *data = nl_attr_in(a, NFTA_SET_ELEM_DATA);

	*ret = (struct nft_found){ 0 };
	ret->chain = nl_get_str(nl_attr_in(nl_attr_in(data, NFTA_DATA_VERDICT),
					   NFTA_VERDICT_CHAIN));
	return read_value(nl_attr_in(a, NFTA_SET_ELEM_KEY), ret->key,
			  &ret->key_len) &&
	       read_value(data, ret->data, &ret->data_len) && ret->key_len > 0;
}

struct reading {
	bool (*each)(void *ctx, const struct nft_found *f);
	void *ctx;
};

static int
got_element(const struct nlattr *a, void *ctx)
{
	const struct reading *r = ctx;
	struct nft_found f;

	if (mnl_attr_get_type(a) != NFTA_LIST_ELEM || !read_element(a, &f))
		return MNL_CB_OK;
	return r->each(r->ctx, &f) ? MNL_CB_OK : MNL_CB_STOP;
}

bool
nft_read_elements(const struct nlmsghdr *h,
		  bool (*each)(void *ctx, const struct nft_found *f), void *ctx)
{
	struct reading r = { each, ctx };
	const struct nlattr *list;

	if (!is(h, NFT_MSG_NEWSETELEM))
		return true;
	list = nl_attr(h, EXTRA, NFTA_SET_ELEM_LIST_ELEMENTS);
	if (list == NULL)
		return true;
	return mnl_attr_parse_nested(list, got_element, &r) != MNL_CB_STOP;
}

struct walk {
	bool (*element)(void *ctx, const struct nft_found *f);
	bool (*rule)(void *ctx, const struct nft_found_rule *r);
	void *ctx;
	const char *table;
};

static bool
got_elements(void *ctx, const struct nlmsghdr *h)
{
	const struct walk *w = ctx;

	return nft_read_elements(h, w->element, w->ctx);
}

int
nft_each_element(struct nl *nl, const char *table, const char *set,
		 bool (*each)(void *ctx, const struct nft_found *f), void *ctx,
		 struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	struct walk w = { .element = each, .ctx = ctx };
	uint8_t family = nft_family(&table);
	struct nl_request q;
	int code;

	begin(&q, room, NFT_MSG_GETSETELEM, NLM_F_DUMP, family);
	nl_put_str(&q, NFTA_SET_ELEM_LIST_TABLE, table);
	nl_put_str(&q, NFTA_SET_ELEM_LIST_SET, set);
	code = nl_dump(nl, &q, got_elements, &w, e);
	if (code < 0)
		return err_wrap(e, code,
				"Cannot read the nftables set %s of table %s",
				set, table);
	return 0;
}

/* ---- rules --------------------------------------------------------------- */

static int
note_modulus(const struct nlattr *a, void *ctx)
{
	const char *name = nl_get_str(nl_attr_in(a, NFTA_EXPR_NAME));
	const struct nlattr *data = nl_attr_in(a, NFTA_EXPR_DATA);

	if (name && strcmp(name, "numgen") == 0)
		(void)nl_get_be32(nl_attr_in(data, NFTA_NG_MODULUS), ctx);
	if (name && strcmp(name, "hash") == 0)
		(void)nl_get_be32(nl_attr_in(data, NFTA_HASH_MODULUS), ctx);
	return MNL_CB_OK;
}

bool
nft_read_rule(const struct nlmsghdr *h, struct nft_found_rule *ret)
{
	struct nft_found_rule r = { 0 };
	const struct nlattr *list;

	if (!is(h, NFT_MSG_NEWRULE))
		return false;
	r.table = nl_get_str(nl_attr(h, EXTRA, NFTA_RULE_TABLE));
	r.chain = nl_get_str(nl_attr(h, EXTRA, NFTA_RULE_CHAIN));
	if (r.table == NULL || r.chain == NULL)
		return false;
	list = nl_attr(h, EXTRA, NFTA_RULE_EXPRESSIONS);
	if (list)
		(void)mnl_attr_parse_nested(list, note_modulus, &r.modulus);
	*ret = r;
	return true;
}

static bool
got_rule(void *ctx, const struct nlmsghdr *h)
{
	const struct walk *w = ctx;
	struct nft_found_rule r;

	/* Some kernels ignore the filter and return the rules of all tables. */
	if (!nft_read_rule(h, &r) || strcmp(r.table, w->table) != 0)
		return true;
	return w->rule(w->ctx, &r);
}

int
nft_each_rule(struct nl *nl, const char *table,
	      bool (*each)(void *ctx, const struct nft_found_rule *r),
	      void *ctx, struct err *e)
{
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	uint8_t family = nft_family(&table);
	struct walk w = { .rule = each, .ctx = ctx, .table = table };
	struct nl_request q;
	int code;

	begin(&q, room, NFT_MSG_GETRULE, NLM_F_DUMP, family);
	nl_put_str(&q, NFTA_RULE_TABLE, table);
	code = nl_dump(nl, &q, got_rule, &w, e);
	if (code < 0 && code != -ENOENT)
		return err_wrap(e, code, "Cannot read the rules of table %s",
				table);
	return 0;
}

static bool
count_rule(void *ctx, const struct nft_found_rule *rule)
{
	(void)rule;
	++*(unsigned *)ctx;
	return true;
}

int
nft_count_rules(struct nl *nl, const char *table, unsigned *ret, struct err *e)
{
	*ret = 0;
	return nft_each_rule(nl, table, count_rule, ret, e);
}
