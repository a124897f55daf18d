/*
 * egress.c - the bridge and its subnet; see egress.h. Host ports are in
 * ports.c, the tasks' interfaces in attach.c.
 */
#include "net/egress/egress.h"

#include <errno.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/overlay/gate.h"
#include "net/egress/egress_impl.h"
#include "net/netlink/nft/nft.h"
#include "net/netlink/nl.h"
#include "net/netlink/route.h"

#define DEFAULT_RUN "/run/swarm"
/* "swarm-" and 9 digits are 15 characters, the maximum of an interface name */
#define NAME_DIGITS 9
#define BASE36 36
#define SYSCTLS 2 /* see sysctl_path() */

#define CANDIDATE_BITS GATE_EGRESS_BITS
#define CANDIDATE_SIZE (UINT32_C(1) << (32 - CANDIDATE_BITS))
#define POOL_A UINT32_C(0xac140000) /* 172.20.0.0 */
#define POOL_A_COUNT 64		    /* /14 in /20s */
#define POOL_B UINT32_C(0x0ac80000) /* 10.200.0.0 */
#define POOL_B_COUNT 128	    /* /13 in /20s */
#define USED_MAX 65536		    /* addresses and routes that are read */

void
egress_name(const char *run, char ret[EGRESS_NAME_MAX])
{
	uint64_t hash;
	size_t len = strlen(run);
	char digits[NAME_DIGITS + 1];

	while (len > 1 && run[len - 1] == '/')
		len--;
	if (len == strlen(DEFAULT_RUN) && memcmp(run, DEFAULT_RUN, len) == 0) {
		snprintf(ret, EGRESS_NAME_MAX, "%s", EGRESS_DEFAULT_NAME);
		return;
	}
	hash = hash_add(HASH_BEGIN, run, len);
	for (size_t i = 0; i < NAME_DIGITS; i++) {
		digits[i] =
			"0123456789abcdefghijklmnopqrstuvwxyz"[hash % BASE36];
		hash /= BASE36;
	}
	digits[NAME_DIGITS] = '\0';
	snprintf(ret, EGRESS_NAME_MAX, EGRESS_OTHER_PREFIX "%s", digits);
}

static void
egress_table_name(const char *name, char ret[TABLE_MAX])
{
	snprintf(ret, TABLE_MAX, "swarm_%s", name);
	/* The nft program does not accept '-' in a table name. */
	for (char *p = ret; *p; p++)
		if (*p == '-')
			*p = '_';
}

void
egress_mac(uint32_t address, uint8_t ret[MAC_LEN])
{
	ret[0] = 0x02; /* locally administered */
	ret[1] = 0x42;
	for (int i = 0; i < 4; i++)
		ret[2 + i] = (uint8_t)(address >> (24 - 8 * i));
}

bool
egress_candidate(unsigned n, struct subnet *ret)
{
	if (n >= POOL_A_COUNT + POOL_B_COUNT)
		return false;
	ret->bits = CANDIDATE_BITS;
	ret->address = n < POOL_A_COUNT
			       ? POOL_A + n * CANDIDATE_SIZE
			       : POOL_B + (n - POOL_A_COUNT) * CANDIDATE_SIZE;
	return true;
}

/* ---- choosing a subnet ----------------------------------------------- */

struct used {
	struct subnet *v;
	size_t count, cap;
	int own_link; /* its own addresses and routes do not count as used */
	struct subnet own;
	bool has_own;
};

static bool
use(struct used *u, const struct subnet *s)
{
	u->v = mem_grow(u->v, u->count, &u->cap, sizeof(*u->v));
	u->v[u->count++] = *s;
	return u->count < USED_MAX;
}

static bool
use_addr(void *ctx, const struct addr *a)
{
	struct used *u = ctx;
	struct subnet s;

	if (!subnet_from_net(&a->net, &s))
		return true;
	if (a->link != u->own_link)
		return use(u, &s);
	if (!u->has_own)
		u->own = s;
	u->has_own = true;
	return true;
}

static bool
use_route(void *ctx, const struct route *r)
{
	struct used *u = ctx;
	struct subnet s;

	if (!route_takes_addresses(r) || !subnet_from_net(&r->to, &s))
		return true;
	/* Ignore the default route and its halves (used by VPNs): they overlap
	 * everything. */
	if (s.bits <= 1 || r->link == u->own_link)
		return true;
	return use(u, &s);
}

static int
find_used(struct nl *nl, struct used *u, struct err *e)
{
	int code = addr_each(nl, use_addr, u, e);

	return code < 0 ? code : route_each(nl, use_route, u, e);
}

static bool
is_used(const struct used *u, const struct subnet *s)
{
	for (size_t i = 0; i < u->count; i++)
		if (subnet_overlap(&u->v[i], s))
			return true;
	return false;
}

static int
choose(const struct used *u, unsigned first, struct subnet *ret, struct err *e)
{
	const unsigned count = POOL_A_COUNT + POOL_B_COUNT;

	for (unsigned n = 0; n < count; n++)
		if (egress_candidate((first + n) % count, ret) &&
		    !is_used(u, ret))
			return 0;
	return err_set(e, -EADDRNOTAVAIL,
		       "No subnet is free for the tasks: every /20 of "
		       "172.20.0.0/14 and 10.200.0.0/13 overlaps an address or "
		       "a route of this host.");
}

/* After egress_remove(), future tasks rely on the same subnet. */
static int
choose_again(const struct used *u, const struct subnet *before,
	     struct subnet *ret, struct err *e)
{
	if (is_used(u, before))
		return err_set(
			e, -EADDRINUSE,
			"The tasks' previous subnet is now in use by the host; "
			"restart the daemon to choose another one.");
	*ret = *before;
	return 0;
}

/*
 * Names a setting that must be 1. Packets sent to 127.0.0.1:PORT on this host
 * leave by the bridge with a loopback source until they are masqueraded, which
 * needs route_localnet. The table's first chain blocks the opposite direction.
 * The host's other devices are in forwarding.c.
 */
static void
sysctl_path(const char *bridge, unsigned nth, char ret[NL_PATH_MAX])
{
	static const char *const of_bridge[] = { "forwarding",
						 "route_localnet" };

	snprintf(ret, NL_PATH_MAX, "net/ipv4/conf/%s/%s", bridge,
		 of_bridge[nth]);
}

static int
set_sysctls(const char *bridge, struct err *e)
{
	char path[NL_PATH_MAX];
	int code = 0;

	for (unsigned i = 0; code == 0 && i < SYSCTLS; i++) {
		sysctl_path(bridge, i, path);
		code = sysctl_set(path, "1", e);
	}
	return code;
}

int
egress_repair_sysctls(const struct egress *g, struct err *e)
{
	char path[NL_PATH_MAX];

	for (unsigned i = 0; i < SYSCTLS; i++) {
		sysctl_path(g->name, i, path);
		if (sysctl_is(path, "0"))
			return set_sysctls(g->name, e) ?: EGRESS_SET_SYSCTLS;
	}
	return 0;
}

/* More addresses would show in scripts that read the bridge's address, and
 * could be promoted in its place. So these are only routes. */
void
egress_keep_relay_sources(struct nl *nl, const struct egress *g, int link)
{
	const struct subnet sources[] = {
		{ GATE_PUBLIC_SOURCE, 32 },
		{ egress_private_source(g), 32 },
	};
	struct err ignored; /* mostly, they exist */

	for (size_t i = 0; i < ARRAY_LEN(sources); i++) {
		const struct route r = { subnet_net(&sources[i]), .link = link,
					 .table = RT_TABLE_LOCAL,
					 .type = RTN_LOCAL };

		if (sources[i].address != g->subnet.address + 1)
			(void)route_add(nl, &r, &ignored);
	}
}

/* A tiny subnet has no gates, so no proxy, and no address to spare. */
uint32_t
egress_private_source(const struct egress *g)
{
	return g->subnet.bits < GATE_BITS - 1
		       ? gate_private_source(g->subnet.address, g->subnet.bits)
		       : g->subnet.address + 1;
}

static bool
keep_link(void *ctx, const struct link *l)
{
	struct egress_links *links = ctx;

	if (egress_is_task(l->name) && l->master != 0 && !l->learns)
		return true;
	links->v = mem_grow(links->v, links->count, &links->cap, sizeof(*l));
	links->v[links->count++] = *l;
	return links->count < USED_MAX;
}

int
egress_list_links(struct nl *nl, struct egress_links *ret, struct err *e)
{
	return link_each(nl, keep_link, ret, e);
}

void
egress_links_fini(struct egress_links *links)
{
	mem_free(links->v);
}

/* Another process may do the same concurrently, so existing objects are
 * fine. */
static int
make_bridge(struct nl *nl, const char *name, const struct subnet *gateway,
	    struct err *e)
{
	struct bridge bridge = { .name = name };
	struct addr a = { .net = subnet_net(gateway) };
	int link, code;

	egress_mac(gateway->address, bridge.mac);
	code = link_add_bridge(nl, &bridge, e);
	if (code < 0 && code != -EEXIST)
		return code;
	link = link_find(nl, name, e);
	if (link < 0)
		return link;
	a.link = link;
	code = addr_add(nl, &a, e);
	return code < 0 && code != -EEXIST ? code : link;
}

/* Creates the table before setting the sysctls, so that route_localnet exposes
 * nothing. */
static int
make_rest(struct nl *nl, struct egress *g, int link, struct err *e)
{
	owned(egress_links_fini) struct egress_links links = { 0 };
	int code = egress_make_table(g, e);

	code = code ?: set_sysctls(g->name, e);
	code = code ?: egress_list_links(nl, &links, e);
	code = code ?: egress_keep_forwarding(g, &links, e);
	if (code == 0) { /* the repair reports failures of these two */
		(void)egress_repair_docker(g, e);
		(void)egress_keep_isolation(nl, g, &links, e);
	}
	if (code == 0)
		code = link_up(nl, link, e);
	if (code == 0)
		egress_keep_relay_sources(nl, g, link);
	return code;
}

/* Returns the bridge's index and sets g->subnet. */
static int
find_or_make(struct egress *g, struct nl *nl, struct used *u, struct err *e)
{
	int link = link_find(nl, g->name, e);
	struct subnet gateway, before;
	int code;

	if (link < 0 && link != -ENODEV)
		return link;
	u->own_link = link > 0 ? link : 0;
	code = find_used(nl, u, e);
	if (code < 0)
		return code;
	if (link > 0 && u->has_own) {
		g->subnet = u->own;
		g->subnet.address &= subnet_mask(u->own.bits);
		return link;
	}
	before = g->subnet;
	code = before.bits ? choose_again(u, &before, &g->subnet, e)
			   : choose(u, g->first, &g->subnet, e);
	if (code < 0)
		return code;
	/* The bridge has the first address of the subnet. */
	gateway = (struct subnet){ g->subnet.address + 1, g->subnet.bits };
	return make_bridge(nl, g->name, &gateway, e);
}

static int
set_up(struct egress *g, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	struct used u = { 0 };
	int link, code = nl_open(NETLINK_ROUTE, &nl, e);

	if (code < 0)
		return code;
	link = find_or_make(g, nl, &u, e);
	mem_free(u.v);
	return link < 0 ? link : make_rest(nl, g, link, e);
}

static void
set_names(struct egress *g, const char *name)
{
	check(snprintf(g->name, sizeof(g->name), "%s", name) < EGRESS_NAME_MAX);
	egress_table_name(name, g->table);
}

/* Returns 0 if cidr is not a candidate. */
static unsigned
candidate_of(const char *cidr)
{
	struct subnet want, s;
	struct ip_net net;

	if (!ip_net_parse(cidr, &net) || !subnet_from_net(&net, &want))
		return 0;
	for (unsigned n = 0; egress_candidate(n, &s); n++)
		if (s.address == want.address)
			return n;
	return 0;
}

int
egress_open(const char *name, const char *first, struct egress **ret,
	    const char **ret_subnet, struct err *e)
{
	struct egress *g = mem_new(sizeof(*g));
	uint32_t a;
	int code;

	set_names(g, name);
	g->first = candidate_of(first);
	code = set_up(g, e);
	if (code < 0) {
		egress_close(g);
		return err_wrap(e, code, "Cannot set up the tasks' network %s",
				name);
	}
	a = g->subnet.address;
	snprintf(g->subnet_text, sizeof(g->subnet_text), "%u.%u.%u.%u/%u",
		 a >> 24, a >> 16 & 255, a >> 8 & 255, a & 255, g->subnet.bits);
	*ret = g;
	*ret_subnet = g->subnet_text;
	return 0;
}

int
egress_restore(struct egress *g, struct err *e)
{
	int code;

	g->removed = false;
	code = set_up(g, e);
	return code < 0 ? err_wrap(e, code,
				   "Cannot set up the tasks' network %s",
				   g->name)
			: 0;
}

void
egress_close(struct egress *g)
{
	if (g == NULL)
		return;
	egress_accept(g);
	for (size_t i = 0; i < g->port_count; i++)
		close(g->ports[i].fd);
	mem_free(g->ports);
	arena_fini(&g->callers);
	mem_free(g->lost);
	mem_free(g->hosts);
	mem_free(g);
}

int
egress_remove(struct egress *g, struct err *e)
{
	owned(nl_closep) struct nl *nl = NULL;
	owned(egress_links_fini) struct egress_links links = { 0 };
	struct nft *n = nft_new(g->table, NFT_BASE_BYTES);
	char timeouts[TABLE_MAX];
	int code;

	for (size_t i = 0; i < g->port_count; i++)
		close(g->ports[i].fd);
	g->port_count = g->lost_count = 0;
	g->removed = true;
	egress_accept(g);
	code = egress_sweep(g->name, NULL, 0, e);
	if (code == 0)
		code = nl_open(NETLINK_ROUTE, &nl, e);
	if (code == 0)
		code = egress_annexes_remove(nl, g->name, e);
	if (code == 0)
		code = link_delete(nl, g->name, e);
	if (code == -ENODEV)
		code = 0;
	code = code ?: egress_list_links(nl, &links, e);
	code = code ?: egress_keep_forwarding(g, &links, e);
	code = code ?: egress_remove_isolation(g, e);
	/* Remove the table last: it protects whatever is left until then. */
	nft_table_drop(n);
	if (code == 0)
		code = nft_commit(n, e);
	nft_free(n);
	egress_timeouts_name(g, timeouts);
	n = nft_new(timeouts, NFT_BASE_BYTES);
	nft_table_drop(n);
	if (code == 0)
		code = nft_commit(n, e);
	nft_free(n);
	egress_admission_filters(g, false);
	return code ?: egress_repair_docker(g, e);
}

int
egress_wipe(const char *name, struct err *e)
{
	struct egress g = { 0 };

	set_names(&g, name);
	return egress_remove(&g, e);
}
