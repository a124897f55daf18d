/*
 * senders.c - restricts who may send on a network. VXLAN has no authentication,
 * and the sender is unknown once a packet is decapsulated. So a table in the
 * host's namespace filters packets before that, by network and source address.
 * VXLAN packets of networks that are not ours pass. Therefore a network is in
 * the table only while its device is ours (reconcile_plan.c).
 */
#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter_ipv4.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/mem.h"
#include "net/netlink/inet.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nft/mark.h"
#include "net/overlay/overlay_impl.h"

#define NETWORKS "networks" /* the networks of this node */
#define NODES "nodes"	    /* the nodes that may send on each of them */
#define RULES 1
#define KEY_MAX (NFT_VXLAN_KEY + 16)

/* IPv4 and IPv6 have separate tables, created when needed. */
static const struct family {
	const char *prefix; /* prefix of the table's name */
	uint8_t address;    /* enum nft_field */
} families[] = { { "", NFT_FIELD_ADDRESS }, { NFT_IPV6, NFT_FIELD_ADDRESS6 } };

static const struct family *
family_of(const struct fact *f)
{
	return &families[!ip_is_v4(&f->key.ip)];
}

static void
table_name(const struct senders *s, const struct family *family,
	   char ret[SENDERS_TABLE_MAX])
{
	snprintf(ret, SENDERS_TABLE_MAX, "%s%s", family->prefix, s->table);
}

static int
make_ready(struct senders *s, struct err *e)
{
	int r = 0;

	if (s->nf == NULL)
		r = nl_open(NETLINK_NETFILTER, &s->nf, e);
	if (r == 0 && s->rules == NULL)
		r = monitor_open(-1, MONITOR_NFT, &s->rules, e);
	return r;
}

void
senders_close(struct senders *s)
{
	nl_close(s->nf);
	monitor_close(s->rules);
	s->nf = NULL;
	s->rules = NULL;
}

void
senders_sweep(void)
{
	static const char *const former[] = { "swarm_senders", "swarm_esp" };
	struct err ignored;

	for (size_t i = 0; i < ARRAY_LEN(former); i++) {
		owned(nft_freep) struct nft *n =
			nft_new(former[i], NFT_BASE_BYTES);

		if (nft_table_exists(former[i], &ignored) != 1)
			continue;
		nft_table_drop(n);
		(void)nft_commit(n, &ignored);
	}
}

/* ---- the table ----------------------------------------------------------- */

static void
put_table(struct nft *n, const struct family *family)
{
	bool v6 = family->address == NFT_FIELD_ADDRESS6;

	nft_table_ensure(n);
	nft_set(n, &(struct nft_set){
			   .name = NETWORKS,
			   .key = { NFT_FIELD_PORT, NFT_FIELD_NUMBER } });
	nft_set(n, &(struct nft_set){ .name = NODES,
				      .key = { NFT_FIELD_PORT, NFT_FIELD_NUMBER,
					       family->address } });
	nft_chain(n, "input",
		  &(struct nft_hook){ "filter", NF_INET_LOCAL_IN,
				      NF_IP_PRI_RAW });
	nft_chain_flush(n, "input");
	nft_rule(n, "input");
	nft_load_vxlan(n);
	nft_in_set(n, NETWORKS);
	(v6 ? nft_load_source6 : nft_load_source)(n, 2);
	nft_not_in_set(n, NODES);
	nft_drop(n);
	nft_rule_end(n);
}

static void
put_element(struct nft *n, const struct fact *f, enum nft_change change)
{
	bool network = ip_is_any(&f->key.ip);
	size_t len = network ? 0 : nl_ip_len(&f->key.ip);
	uint8_t key[KEY_MAX];

	nft_vxlan_key(f->key.port, f->key.vni, key);
	memcpy(key + NFT_VXLAN_KEY, nl_ip_bytes(&f->key.ip), len);
	nft_elements(n, network ? NETWORKS : NODES, change);
	nft_element(n, &(struct nft_element){ .key = key,
					      .key_len = NFT_VXLAN_KEY + len });
	nft_elements_end(n);
}

/* After a failure the socket may hold further answers, so it is closed. */
static int
commit(struct senders *s, struct nft *n, struct err *e)
{
	int r = nft_commit_by(n, s->nf, e);

	if (r < 0) {
		nl_close(s->nf);
		s->nf = NULL;
	}
	return r;
}

/* ---- reading ------------------------------------------------------------- */

struct reading {
	struct facts *ret;
	const struct family *family;
	uint32_t flags;
};

static bool
see_element(void *ctx, const struct nft_found *f)
{
	struct reading *r = ctx;
	bool v6 = r->family->address == NFT_FIELD_ADDRESS6;
	uint8_t from[KEY_MAX - NFT_VXLAN_KEY] = { 0 };
	struct fact fact;

	if (f->key_len < NFT_VXLAN_KEY || f->key_len > KEY_MAX)
		return true;
	fact_init(&fact, FACT_SENDER, 0);
	nft_vxlan_read(f->key, &fact.key.port, &fact.key.vni);
	memcpy(from, f->key + NFT_VXLAN_KEY, f->key_len - NFT_VXLAN_KEY);
	(void)nl_ip_from(v6 ? AF_INET6 : AF_INET, from, &fact.key.ip);
	fact.value.flags = r->flags;
	facts_add(r->ret, &fact);
	return true;
}

static int
read_family(struct senders *s, const struct family *family, struct facts *ret,
	    struct err *e)
{
	struct reading r = { .ret = ret, .family = family };
	char table[SENDERS_TABLE_MAX];
	unsigned rules = 0;
	int code = make_ready(s, e);

	table_name(s, family, table);
	if (code == 0)
		code = nft_count_rules(s->nf, table, &rules, e);
	/* Report the networks as broken if rules are missing: creating one of
	 * them again repairs the table. */
	r.flags = rules == RULES ? 0 : FACT_BROKEN;
	if (code == 0)
		code = nft_each_element(s->nf, table, NETWORKS, see_element, &r,
					e);
	r.flags = 0;
	if (code == 0)
		code = nft_each_element(s->nf, table, NODES, see_element, &r,
					e);
	return code == -ENOENT ? 0 : code;
}

int
senders_read(struct senders *s, struct facts *ret, struct err *e)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < ARRAY_LEN(families); i++)
		r = read_family(s, &families[i], ret, e);
	return r;
}

/* ---- changes ------------------------------------------------------------- */

/* Removes the table with the last network. */
static int
drop_if_empty(struct senders *s, const struct family *family, struct err *e)
{
	owned(nft_freep) struct nft *n = NULL;
	char table[SENDERS_TABLE_MAX];
	struct facts left = { 0 };
	size_t count;
	int r = read_family(s, family, &left, e);

	count = left.count;
	mem_free(left.v);
	if (r < 0 || count > 0)
		return r;
	table_name(s, family, table);
	n = nft_new(table, NFT_BASE_BYTES);
	nft_table_drop(n);
	return commit(s, n, e);
}

static int
change(struct senders *s, const struct family *family,
       struct reconcile_op **ops, size_t count, struct err *e)
{
	owned(nft_freep) struct nft *n = NULL;
	char table[SENDERS_TABLE_MAX];
	bool removed = false;
	int r = make_ready(s, e);

	if (r < 0)
		return r;
	table_name(s, family, table);
	n = nft_new(table, NFT_BASE_BYTES + count * NFT_ELEMENT_BYTES);
	put_table(n, family);
	for (size_t i = 0; i < count; i++) {
		bool gone = ops[i]->verb == RECONCILE_REMOVE;

		if (family_of(&ops[i]->fact) != family)
			continue;
		removed |= gone;
		put_element(n, &ops[i]->fact, gone ? NFT_REMOVE : NFT_ADD);
	}
	r = commit(s, n, e);
	return r == 0 && removed ? drop_if_empty(s, family, e) : r;
}

static bool
has_any(struct reconcile_op **ops, size_t count, const struct family *family)
{
	for (size_t i = 0; i < count; i++)
		if (family_of(&ops[i]->fact) == family)
			return true;
	return false;
}

/* One transaction for each family: a network is never in the table without the
 * nodes that may send on it. */
void
senders_apply(struct senders *s, struct reconcile_op **ops, size_t count)
{
	for (size_t i = 0; i < ARRAY_LEN(families); i++) {
		const struct family *family = &families[i];
		struct err e;
		int r;

		if (!has_any(ops, count, family))
			continue;
		r = change(s, family, ops, count, &e);
		for (size_t k = 0; k < count; k++)
			if (family_of(&ops[k]->fact) == family)
				ops[k]->code = r;
	}
}
