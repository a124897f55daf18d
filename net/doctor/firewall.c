/* firewall.c - reads the rules of other programs: whether they drop forwarded
 * packets, and where a rule that accepts them would have to be. */
#include "net/doctor/firewall.h"

#include <linux/netfilter.h>
#include <linux/netlink.h>
#include <stdio.h>
#include <string.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "net/doctor/doctor_impl.h"
#include "net/netlink/nft/chains.h"

#define OURS "swarm_" /* prefix of the egress networks' tables */
#define CHAINS_MAX 16
#define CHAIN_TEXT_MAX 128
#define NAME_MAX_LEN 63

struct chains {
	struct {
		uint8_t family;
		bool drops;
		char table[64], name[64];
	} v[CHAINS_MAX];
	size_t count;
};

static bool
keep_chain(void *ctx, const struct nft_chain_found *c)
{
	struct chains *all = ctx;

	if (!c->base || c->hook != NF_INET_FORWARD ||
	    (c->family != NFPROTO_IPV4 && c->family != NFPROTO_INET &&
	     c->family != NFPROTO_BRIDGE) ||
	    str_starts(c->table, OURS))
		return true;
	all->v[all->count].family = c->family;
	all->v[all->count].drops = c->drops;
	snprintf(all->v[all->count].table, sizeof(all->v->table), "%s",
		 c->table);
	snprintf(all->v[all->count].name, sizeof(all->v->name), "%s", c->name);
	return ++all->count < CHAINS_MAX;
}

static const char *
family_name(uint8_t family)
{
	if (family == NFPROTO_BRIDGE)
		return "bridge";
	return family == NFPROTO_INET ? "inet" : "ip";
}

/* A chain may drop forwarded packets by its policy or, as firewalld does, by
 * its last rule. */
static int
check_chain(struct doctor_run *run, struct nl *nf,
	    const struct nft_chain_found *c, struct err *e)
{
	char text[CHAIN_TEXT_MAX + 64];
	int r = c->drops ? 1 : nft_chain_rejects(nf, c, e);

	if (r <= 0)
		return r;
	r = nft_table_names(nf, c->family, c->table, run->bridge, e);
	snprintf(text, sizeof(text), "the chain %.60s of the table %s %.60s",
		 c->name, family_name(c->family), c->table);
	if (r == 0)
		doctor_found(run,
			     c->drops ? FINDING_FORWARD_DROPS
				      : FINDING_FORWARD_REJECTS,
			     text, run->bridge);
	return r;
}

static int
check_chains(struct doctor_run *run, struct nl *nf, struct err *e)
{
	struct chains all = { .count = 0 };
	int r = nft_each_chain(nf, keep_chain, &all, e);

	for (size_t i = 0; r >= 0 && i < all.count; i++)
		r = check_chain(
			run, nf,
			&(struct nft_chain_found){ .family = all.v[i].family,
						   .table = all.v[i].table,
						   .name = all.v[i].name,
						   .drops = all.v[i].drops },
			e);
	return r;
}

static bool
has_legacy(void)
{
	owned(buf_fini) struct buf tables = { 0 };
	struct err ignored;

	return fs_read("/proc/thread-self/net/ip_tables_names", FS_FILE_MAX,
		       &tables, &ignored) == 0 &&
	       strstr(buf_cstr(&tables), "filter") != NULL;
}

void
doctor_check_firewall(struct doctor_run *run)
{
	owned(nl_closep) struct nl *nf = NULL;
	struct err e;
	int r = nl_open(NETLINK_NETFILTER, &nf, &e);

	if (r == 0)
		r = check_chains(run, nf, &e);
	if (r < 0)
		doctor_found(run, FINDING_NO_CHECK, "the firewall", e.msg);
	if (has_legacy())
		doctor_found(
			run, FINDING_NO_CHECK,
			"what iptables-legacy has in FORWARD",
			"only nftables' tables are read: see iptables-legacy "
			"-S FORWARD");
}

static bool
see_input_chain(void *ctx, const struct nft_chain_found *c)
{
	const bool is_ip =
		c->family == NFPROTO_IPV4 || c->family == NFPROTO_INET;

	*(bool *)ctx |= c->base && !str_starts(c->table, "swarm") &&
			(is_ip ? c->hook != NF_INET_FORWARD &&
					 c->hook != NF_INET_LOCAL_OUT &&
					 c->hook != NF_INET_POST_ROUTING
			       : c->family == NFPROTO_NETDEV);
	return true;
}

bool
firewall_filters_input(struct nl *nf)
{
	bool found = has_legacy();
	struct err ignored;

	return nft_each_chain(nf, see_input_chain, &found, &ignored) < 0 ||
	       found;
}

/* ---- for a remedy ---------------------------------------------------- */

struct description {
	struct firewall *to;
	struct arena *a;
};

/* Returns whether a shell takes the name literally, without quoting. */
static bool
is_word(const char *name)
{
	for (const char *at = name; *at != '\0'; at++)
		if (!str_is_alnum(*at) && strchr("-_.", *at) == NULL)
			return false;
	return strlen(name) <= NAME_MAX_LEN;
}

static bool
describe_chain(void *ctx, const struct nft_chain_found *c)
{
	static const enum chain_hook hooks[] = {
		[NF_INET_PRE_ROUTING] = HOOK_PREROUTING,
		[NF_INET_LOCAL_IN] = HOOK_INPUT,
		[NF_INET_FORWARD] = HOOK_FORWARD,
		[NF_INET_LOCAL_OUT] = HOOK_OUTPUT,
	};
	const struct description *d = ctx;

	d->to->has_ufw |= str_eq(c->name, "ufw-user-input");
	d->to->has_firewalld |= str_eq(c->table, "firewalld");
	if (c->base && c->hook < ARRAY_LEN(hooks) &&
	    (c->family == NFPROTO_IPV4 || c->family == NFPROTO_INET) &&
	    !str_starts(c->table, "swarm") && !str_eq(c->table, "nat") &&
	    is_word(c->table) && is_word(c->name) &&
	    d->to->chains.count < HOST_CHECK_CHAINS_MAX)
		*array_push(&d->to->chains, d->a) = (struct foreign_chain){
			family_name(c->family), arena_strdup(d->a, c->table),
			arena_strdup(d->a, c->name), hooks[c->hook]
		};
	return true;
}

void
doctor_describe_firewall(struct doctor_run *run, struct firewall *ret)
{
	owned(nl_closep) struct nl *nf = NULL;
	struct err ignored;

	*ret = (struct firewall){ run->bridge, .has_legacy = has_legacy() };
	if (nl_open(NETLINK_NETFILTER, &nf, &ignored) == 0)
		(void)nft_each_chain(nf, describe_chain,
				     &(struct description){ ret, &run->arena },
				     &ignored);
}
