/*
 * esp_guard.c - prevents an encrypted network from sending or accepting plain
 * text, in three independent layers:
 *
 *   - a table of firewall rules that drops unencrypted packets
 *   - a copy of it that belongs to this process, so that no other process can
 *     flush it
 *   - IPsec policies that block packets from the source port of encrypted
 *     networks, unless there is a policy for the peer (esp.c)
 *
 * The first and the last layer persist when the daemon ends. So no plain text
 * is sent as long as either the rules or the policies exist, and none is
 * accepted as long as one of the tables exists.
 */
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter_ipv4.h>
#include <sys/socket.h>

#include "core/base/mem.h"
#include "core/model/host/encryption.h"
#include "net/netlink/inet.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nft/mark.h"
#include "net/netlink/xfrm.h"
#include "net/overlay/esp_port.h"
#include "net/overlay/overlay_impl.h"

#define TABLE NFT_INET "swarm_esp"
#define TABLE_LIVE NFT_INET "swarm_esp_live" /* owned by this process */
#define SET "guarded"
#define RULES 4
#define IN_TABLE 1
#define IN_LIVE 2
#define BLOCKS_V4 4
#define BLOCKS_V6 8
#define WHOLE (IN_TABLE | IN_LIVE | BLOCKS_V4 | BLOCKS_V6)

/* ---- firewall rules ------------------------------------------------------ */

static void
guarded(struct nft *n, const char *chain)
{
	nft_rule(n, chain);
	nft_load_vxlan(n);
	nft_in_set(n, SET);
}

/* A host refuses a packet after decrypting it if its firewall rejects the VXLAN
 * port, or while no VXLAN device exists. The ICMP error would quote the plain
 * text. */
static void
drop_refusals(struct nft *n, int family)
{
	nft_rule(n, "postrouting");
	nft_load_refused_vxlan(n, family);
	nft_in_set(n, SET);
	nft_drop(n);
	nft_rule_end(n);
}

static void
put_table(struct nft *n)
{
	nft_set(n, &(struct nft_set){
			   .name = SET,
			   .key = { NFT_FIELD_PORT, NFT_FIELD_NUMBER } });
	nft_chain(n, "input",
		  &(struct nft_hook){ "filter", NF_INET_LOCAL_IN,
				      NF_IP_PRI_RAW });
	nft_chain_flush(n, "input");
	guarded(n, "input");
	nft_not_from_ipsec(n);
	nft_drop(n);
	nft_rule_end(n);
	nft_chain(n, "postrouting",
		  &(struct nft_hook){ "filter", NF_INET_POST_ROUTING,
				      NF_IP_PRI_LAST });
	nft_chain_flush(n, "postrouting");
	guarded(n, "postrouting");
	nft_not_to_ipsec(n);
	nft_drop(n);
	nft_rule_end(n);
	drop_refusals(n, AF_INET);
	drop_refusals(n, AF_INET6);
}

static void
put_element(struct nft *n, const struct fact *f, enum nft_change change)
{
	uint8_t key[NFT_VXLAN_KEY];

	nft_vxlan_key(f->key.port, f->key.vni, key);
	nft_elements(n, SET, change);
	nft_element(
		n, &(struct nft_element){ .key = key, .key_len = sizeof(key) });
	nft_elements_end(n);
}

static void
close_live(struct esp *p)
{
	nl_close(p->live);
	p->live = NULL;
}

/* Closes the socket after a failure, since it may hold further answers. That
 * deletes the table; the next attempt creates it again. */
static int
commit_live(struct esp *p, struct nft *n, struct err *e)
{
	int r = nft_commit_by(n, p->live, e);

	if (r < 0)
		close_live(p);
	/* Kernels before 5.12 have no owned tables; 5.10 returns EINVAL. */
	if (r == -EOPNOTSUPP || r == -EINVAL)
		p->no_live = true;
	return p->no_live ? 0 : r;
}

static int
add_live(struct esp *p, const struct fact *f, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(TABLE_LIVE, NFT_BASE_BYTES);
	int r = 0;

	if (p->no_live)
		return 0;
	if (p->live == NULL)
		r = nl_open(NETLINK_NETFILTER, &p->live, e);
	if (r < 0)
		return r;
	nft_table_own(n);
	put_table(n);
	put_element(n, f, NFT_ADD);
	return commit_live(p, n, e);
}

static int
add(const struct fact *f, struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(TABLE, NFT_BASE_BYTES);

	nft_table_ensure(n);
	put_table(n);
	put_element(n, f, NFT_ADD);
	return nft_commit(n, e);
}

/* ---- IPsec policies ------------------------------------------------------ */

static struct xfrm_policy
block(uint16_t port, bool v6)
{
	struct ip any = { 0 };

	if (!v6)
		any = nl_ip_v4(0);
	return (struct xfrm_policy){
		.source = any,
		.target = any,
		.port = port,
		.source_port = FACT_ESP_SOURCE_PORT,
		.blocks = true,
	};
}

int
esp_guard_exists(struct err *e)
{
	owned(nl_closep) struct nl *nf = NULL;
	unsigned rules = 0;
	int r = nl_open(NETLINK_NETFILTER, &nf, e);

	if (r == 0)
		r = nft_count_rules(nf, TABLE, &rules, e);
	return r < 0 ? r : rules > 0;
}

int
esp_guard(struct esp *p, const struct fact *f, struct err *e)
{
	int r = esp_xfrm(p, e);

	for (int v6 = 0; r == 0 && v6 < 2; v6++) {
		struct xfrm_policy b = block(f->key.port, v6 != 0);

		r = xfrm_policy_set(p->xfrm, &b, e);
		if (v6 != 0 && r == -EAFNOSUPPORT)
			r = 0;
	}
	if (r == 0)
		r = add(f, e);
	return r < 0 ? r : add_live(p, f, e);
}

/* ---- reading ------------------------------------------------------------- */

/* The guards found so far. value.flags collects which layers have them. */
struct reading {
	struct facts found;
	uint32_t bit;
};

static void
see(struct reading *r, uint16_t port, uint32_t vni)
{
	struct fact f;

	fact_init(&f, FACT_GUARD, vni);
	f.key.port = port;
	f.value.flags = r->bit;
	for (size_t i = 0; i < r->found.count; i++) {
		struct fact *x = &r->found.v[i];

		if (fact_compare_keys(&x->key, &f.key) == 0) {
			x->value.flags |= r->bit;
			return;
		}
	}
	facts_add(&r->found, &f);
}

static bool
see_element(void *ctx, const struct nft_found *f)
{
	struct reading *r = ctx;
	uint16_t port;
	uint32_t vni;

	if (f->key_len != NFT_VXLAN_KEY)
		return true;
	nft_vxlan_read(f->key, &port, &vni);
	see(r, port, vni);
	return true;
}

static int
read_table(struct nl *nf, const char *table, uint32_t bit, struct reading *r,
	   struct err *e)
{
	unsigned rules;
	int code = nft_count_rules(nf, table, &rules, e);

	if (code < 0 || rules == 0)
		return code;
	r->bit = rules == RULES ? bit : 0;
	code = nft_each_element(nf, table, SET, see_element, r, e);
	return code == -ENOENT ? 0 : code;
}

/* A blocking policy serves all networks with its port. If there is no such
 * network, it is reported as a guard, so that it gets removed. */
static bool
see_block(void *ctx, const struct xfrm_policy *b)
{
	struct reading *r = ctx;
	uint32_t bit = ip_is_v4(&b->source) ? BLOCKS_V4 : BLOCKS_V6;
	bool any = false;

	if (!b->blocks || b->source_port != FACT_ESP_SOURCE_PORT)
		return true;
	for (size_t i = 0; i < r->found.count; i++)
		if (r->found.v[i].key.port == b->port) {
			r->found.v[i].value.flags |= bit;
			any = true;
		}
	r->bit = 0;
	if (!any)
		see(r, b->port, 0);
	return true;
}

static int
read_all(struct esp *p, struct reading *r, struct err *e)
{
	owned(nl_closep) struct nl *nf = NULL;
	struct err none;
	int code = nl_open(NETLINK_NETFILTER, &nf, e);

	if (code == 0)
		code = read_table(nf, TABLE, IN_TABLE, r, e);
	if (code == 0)
		code = read_table(nf, TABLE_LIVE, p->live ? IN_LIVE : 0, r, e);
	/* esp_xfrm() fails if the kernel has no IPsec, and then there are no
	 * policies. */
	if (code == 0 && esp_xfrm(p, &none) == 0)
		code = xfrm_policy_each(p->xfrm, 0, see_block, r, e);
	return code;
}

int
esp_read_guards(struct esp *p, struct facts *ret, struct err *e)
{
	uint32_t whole = WHOLE & ~(p->no_live ? IN_LIVE : 0U);
	struct reading r = { 0 };
	int code = read_all(p, &r, e);

	for (size_t i = 0; code == 0 && i < r.found.count; i++) {
		struct fact f = r.found.v[i];
		const unsigned port = encryption_port(f.key.port);

		if (esp_port_is_open(p->run, port))
			f.value.port = (uint16_t)port;
		f.value.flags =
			(f.value.flags & whole) == whole ? 0 : FACT_BROKEN;
		facts_add(ret, &f);
	}
	mem_free(r.found.v);
	return code;
}

/* ---- removing ------------------------------------------------------------ */

static int
remove_from(const char *table, struct nl *by, const struct fact *f, bool last,
	    struct err *e)
{
	owned(nft_freep) struct nft *n = nft_new(table, NFT_BASE_BYTES);
	int r;

	if (last)
		nft_table_drop(n);
	else
		put_element(n, f, NFT_REMOVE);
	r = by != NULL ? nft_commit_by(n, by, e) : nft_commit(n, e);
	return r == -ENOENT ? 0 : r;
}

static int
unblock(struct esp *p, uint16_t port, struct err *e)
{
	int r = esp_xfrm(p, e);

	esp_port_close(p->run, encryption_port(port));
	for (int v6 = 0; r == 0 && v6 < 2; v6++) {
		struct xfrm_policy b = block(port, v6 != 0);

		r = xfrm_policy_delete(p->xfrm, &b, e);
		if (r == -ENOENT || r == -EAFNOSUPPORT)
			r = 0;
	}
	return r;
}

/* Removing the last guard removes everything; removing the last one with a port
 * removes the port's policies and closes its port for ESP. */
int
esp_unguard(struct esp *p, const struct fact *f, bool *ret_last, struct err *e)
{
	bool last = true, port_last = true;
	struct facts all = { 0 };
	int r = esp_read_guards(p, &all, e);

	for (size_t i = 0; i < all.count; i++) {
		const struct fact_key *k = &all.v[i].key;

		if (fact_compare_keys(k, &f->key) == 0)
			continue;
		last = false;
		if (k->port == f->key.port)
			port_last = false;
	}
	mem_free(all.v);
	if (r == 0)
		r = remove_from(TABLE, NULL, f, last, e);
	if (r == 0 && last)
		close_live(p);
	else if (r == 0 && p->live != NULL)
		r = remove_from(TABLE_LIVE, p->live, f, false, e);
	if (r == 0 && port_last)
		r = unblock(p, f->key.port, e);
	if (r == 0)
		*ret_last = last;
	return r;
}
