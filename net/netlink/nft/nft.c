/* nft.c - transactions, tables, chains and rules; see nft.h. */
#include "net/netlink/nft/nft_impl.h"

#include <arpa/inet.h>
#include <endian.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"

uint8_t
nft_family(const char **table)
{
	static const struct {
		const char *prefix;
		uint8_t family;
	} others[] = { { NFT_BRIDGE, NFPROTO_BRIDGE },
		       { NFT_IPV6, NFPROTO_IPV6 },
		       { NFT_ARP, NFPROTO_ARP },
		       { NFT_INET, NFPROTO_INET } };

	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (str_starts(*table, others[i].prefix)) {
			*table += strlen(others[i].prefix);
			return others[i].family;
		}
	return NFPROTO_IPV4;
}

static void
begin(struct nft *n, uint16_t type, uint16_t flags, uint8_t family,
      uint16_t res_id)
{
	const struct nfgenmsg g = { .nfgen_family = family,
				    .version = NFNETLINK_V0,
				    .res_id = htons(res_id) };

	if (n->cap - n->len < MNL_NLMSG_HDRLEN) {
		/* Overwrite the buffer: the transaction will not be sent. */
		n->full = true;
		n->len = 0;
	}
	nl_begin(&n->q, n->p + n->len, n->cap - n->len, type, flags);
	n->q.hdr->nlmsg_seq = ++n->seq;
	nl_extra(&n->q, &g, sizeof(g));
}

void
nft_end(struct nft *n)
{
	if (nl_fits(&n->q))
		n->len += nl_len(&n->q);
	else
		n->full = true;
}

void
nft_begin(struct nft *n, uint16_t what, uint16_t flags)
{
	begin(n, (uint16_t)(NFNL_SUBSYS_NFTABLES << 8 | what), flags, n->family,
	      0);
}

static struct nft *
new_empty(const char *table, size_t cap)
{
	struct nft *n = mem_new(sizeof(*n));

	n->family = nft_family(&table);
	check(snprintf(n->table, sizeof(n->table), "%s", table) <
	      (int)sizeof(n->table));
	check(cap >= MNL_NLMSG_HDRLEN);
	n->p = mem_new(cap);
	n->cap = cap;
	begin(n, NFNL_MSG_BATCH_BEGIN, 0, AF_UNSPEC, NFNL_SUBSYS_NFTABLES);
	return n;
}

struct nft *
nft_new(const char *table, size_t cap)
{
	struct nft *n = new_empty(table, cap);

	nft_end(n);
	return n;
}

struct nft *
nft_new_if(const char *table, size_t cap, uint32_t generation)
{
	struct nft *n = new_empty(table, cap);

	nl_put_be32(&n->q, NFNL_BATCH_GENID, generation);
	nft_end(n);
	return n;
}

void
nft_free(struct nft *n)
{
	if (n == NULL)
		return;
	mem_free(n->p);
	mem_free(n);
}

void
nft_freep(struct nft **n)
{
	nft_free(*n);
}

const void *
nft_bytes(const struct nft *n, size_t *ret_len)
{
	*ret_len = n->len;
	return n->p;
}

static const char *
message_name(const struct nft *n, uint32_t seq)
{
	const char *p = n->p;

	while (p < n->p + n->len) {
		const struct nlmsghdr *h = (const void *)p;

		if (h->nlmsg_seq == seq)
			switch (h->nlmsg_type & 0xff) {
			case NFT_MSG_NEWTABLE:
				return "add the table";
			case NFT_MSG_DELTABLE:
				return "delete the table";
			case NFT_MSG_NEWCHAIN:
				return "add a chain (is nft_chain_nat there?)";
			case NFT_MSG_DELCHAIN:
				return "delete a chain";
			case NFT_MSG_NEWRULE:
				return "add a rule (are nft_fib, nft_nat, "
				       "nft_masq, nft_numgen and nft_ct "
				       "there?)";
			case NFT_MSG_DELRULE:
				return "delete the rules of a chain";
			case NFT_MSG_NEWSET:
				return "add a map";
			case NFT_MSG_NEWSETELEM:
				return "fill a map";
			case NFT_MSG_DELSETELEM:
				return "empty a map";
			}
		p += MNL_ALIGN(h->nlmsg_len);
	}
	return "commit";
}

/*
 * The last message of the transaction asks for an acknowledgement; failures are
 * always reported. Older kernels do not acknowledge the message that ends the
 * batch, so it cannot serve for that.
 */
int
nft_commit_by(struct nft *n, struct nl *nl, struct err *e)
{
	uint32_t last_seq = n->seq, failed_seq = 0;
	int code;

	check(n->seq > 1);
	if (nl_fits(&n->q))
		n->q.hdr->nlmsg_flags |= NLM_F_ACK;
	begin(n, NFNL_MSG_BATCH_END, 0, AF_UNSPEC, NFNL_SUBSYS_NFTABLES);
	nft_end(n);
	if (n->full)
		return err_set(e, -ENOBUFS,
			       "The nftables transaction for %s is longer than "
			       "%zu bytes.",
			       n->table, n->cap);
	code = nl_transact(nl, n->p, n->len, last_seq, &failed_seq, e);
	if (code < 0)
		return err_wrap(e, code,
				"nftables refuses to %s of the table %s",
				message_name(n, failed_seq), n->table);
	return 0;
}

int
nft_commit(struct nft *n, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	int code = nl_open(NETLINK_NETFILTER, &nl, e);

	return code < 0 ? code : nft_commit_by(n, nl, e);
}

static bool
seen(void *ctx, const struct nlmsghdr *h)
{
	(void)h;
	*(bool *)ctx = true;
	return false;
}

int
nft_table_exists(const char *table, struct err *e)
{
	const struct nfgenmsg g = { .nfgen_family = NFPROTO_IPV4 };
	char room[NL_REQUEST_MAX] __attribute__((aligned(8)));
	owned(nl_closep) struct nl *nl = NULL;
	struct nl_request q;
	bool there = false;
	int code = nl_open(NETLINK_NETFILTER, &nl, e);

	if (code < 0)
		return code;
	nl_begin(&q, room, sizeof(room),
		 NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETTABLE, 0);
	nl_extra(&q, &g, sizeof(g));
	nl_put_str(&q, NFTA_TABLE_NAME, table);
	code = nl_dump(nl, &q, seen, &there, e);
	if (code == -ENOENT)
		return 0;
	if (code < 0)
		return err_wrap(e, code, "Cannot read the nftables table %s",
				table);
	return there;
}

static void
table(struct nft *n, uint16_t what, uint16_t flags)
{
	nft_begin(n, what, flags);
	nl_put_str(&n->q, NFTA_TABLE_NAME, n->table);
	nft_end(n);
}

void
nft_table_new(struct nft *n)
{
	table(n, NFT_MSG_NEWTABLE, NLM_F_CREATE | NLM_F_EXCL);
}

/* Adding the table first makes sure that the deletion does not fail. */
void
nft_table_drop(struct nft *n)
{
	table(n, NFT_MSG_NEWTABLE, NLM_F_CREATE);
	table(n, NFT_MSG_DELTABLE, 0);
}

void
nft_table_renew(struct nft *n)
{
	nft_table_drop(n);
	nft_table_ensure(n);
}

void
nft_table_ensure(struct nft *n)
{
	table(n, NFT_MSG_NEWTABLE, NLM_F_CREATE);
}

void
nft_table_own(struct nft *n)
{
	nft_begin(n, NFT_MSG_NEWTABLE, NLM_F_CREATE);
	nl_put_str(&n->q, NFTA_TABLE_NAME, n->table);
	nl_put_be32(&n->q, NFTA_TABLE_FLAGS, NFT_TABLE_F_OWNER);
	nft_end(n);
}

static void
put_hook(struct nft *n, const struct nft_hook *hook)
{
	struct nlattr *h = nl_nest(&n->q, NFTA_CHAIN_HOOK);

	nl_put_be32(&n->q, NFTA_HOOK_HOOKNUM, hook->hook);
	nl_put_be32(&n->q, NFTA_HOOK_PRIORITY, (uint32_t)hook->priority);
	nl_nest_end(&n->q, h);
	nl_put_be32(&n->q, NFTA_CHAIN_POLICY, NF_ACCEPT);
	nl_put_str(&n->q, NFTA_CHAIN_TYPE, hook->type);
}

void
nft_chain(struct nft *n, const char *name, const struct nft_hook *hook)
{
	nft_begin(n, NFT_MSG_NEWCHAIN, NLM_F_CREATE);
	nl_put_str(&n->q, NFTA_CHAIN_TABLE, n->table);
	nl_put_str(&n->q, NFTA_CHAIN_NAME, name);
	if (hook)
		put_hook(n, hook);
	nft_end(n);
}

void
nft_chain_flush(struct nft *n, const char *name)
{
	nft_begin(n, NFT_MSG_DELRULE, 0);
	nl_put_str(&n->q, NFTA_RULE_TABLE, n->table);
	nl_put_str(&n->q, NFTA_RULE_CHAIN, name);
	nft_end(n);
}

void
nft_value(struct nft *n, uint16_t attr, const void *p, size_t len)
{
	struct nlattr *a = nl_nest(&n->q, attr);

	nl_put(&n->q, NFTA_DATA_VALUE, p, len);
	nl_nest_end(&n->q, a);
}

void
nft_verdict(struct nft *n, uint16_t attr, uint32_t code, const char *chain)
{
	struct nlattr *data = nl_nest(&n->q, attr);
	struct nlattr *v = nl_nest(&n->q, NFTA_DATA_VERDICT);

	nl_put_be32(&n->q, NFTA_VERDICT_CODE, code);
	if (chain)
		nl_put_str(&n->q, NFTA_VERDICT_CHAIN, chain);
	nl_nest_end(&n->q, v);
	nl_nest_end(&n->q, data);
}

static void
put_handle(struct nft *n, uint16_t attr, uint64_t handle)
{
	const uint64_t big = htobe64(handle);

	nl_put(&n->q, attr, &big, sizeof(big));
}

void
nft_rule_before(struct nft *n, const char *chain, uint64_t handle)
{
	nft_begin(n, NFT_MSG_NEWRULE,
		  handle != 0 ? NLM_F_CREATE : NLM_F_CREATE | NLM_F_APPEND);
	nl_put_str(&n->q, NFTA_RULE_TABLE, n->table);
	nl_put_str(&n->q, NFTA_RULE_CHAIN, chain);
	if (handle != 0)
		put_handle(n, NFTA_RULE_POSITION, handle);
	n->list = nl_nest(&n->q, NFTA_RULE_EXPRESSIONS);
}

void
nft_rule(struct nft *n, const char *chain)
{
	nft_rule_before(n, chain, 0);
}

void
nft_rule_drop(struct nft *n, const char *chain, uint64_t handle)
{
	nft_begin(n, NFT_MSG_DELRULE, 0);
	nl_put_str(&n->q, NFTA_RULE_TABLE, n->table);
	nl_put_str(&n->q, NFTA_RULE_CHAIN, chain);
	put_handle(n, NFTA_RULE_HANDLE, handle);
	nft_end(n);
}

void
nft_rule_end(struct nft *n)
{
	nl_nest_end(&n->q, n->list);
	nft_end(n);
}
