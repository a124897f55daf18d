/*
 * network.c - allocates a subnet, a gateway and a VXLAN ID for each
 * overlay network, oldest first. A network that cannot get them records why.
 *
 * The subnet is the requested one, or the lowest free block of the cluster's
 * pools. Blocks that overlap with a node's own links or routes are not free:
 * the node's traffic for them would go into the overlay.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/allocator/allocator.h"
#include "core/manager/controllers_impl.h"

#define VNI_FIRST 4096
#define VNI_LAST ((1 << 24) - 1)
#define VNI_BLOCK 4096
/* Excludes the lowest block, which all other swarms use. */
#define VNI_BLOCKS ((VNI_LAST + 1 - VNI_FIRST) / VNI_BLOCK - 1)
#define INGRESS_SHARE_BITS 4 /* of a pool: 1/16 */
#define VNI_OPTION "com.docker.network.driver.overlay.vxlanid_list"

struct block { /* used addresses, inclusive */
	uint32_t first, last;
	/* The subnet belongs to a network that is leaving, and is only given to
	 * a network that requests it. No task is on both, and each network has
	 * its own namespace. */
	bool leaving;
};

/* State of the allocation for the networks that have no subnet yet. */
struct net_allocation {
	struct plan *p;
	const struct state *state;
	struct block *blocks; /* sorted by first */
	size_t count, cap;
	uint32_t *vnis; /* used, sorted */
	size_t vni_count, vni_cap;
	uint64_t newest; /* creation index of the network that has vni_last */
	uint32_t vni_last;
};

/* Returns where a new cluster's VXLAN IDs begin. The kernel accepts each ID
 * once per host, and the host may also belong to a second cluster or to one of
 * Docker's. So the cluster's ID determines the block. */
uint32_t
allocator_first_vni(const struct state *s)
{
	const struct cluster *c = state_cluster(s);
	uint32_t hash = UINT32_C(0x811c9dc5); /* FNV-1a */

	if (c == NULL)
		return VNI_FIRST;
	for (const char *p = c->head.id; *p != '\0'; p++)
		hash = (hash ^ (uint8_t)*p) * UINT32_C(0x01000193);
	return VNI_FIRST + (1 + hash % VNI_BLOCKS) * VNI_BLOCK;
}

/* ---- addresses in use ------------------------------------------------- */

static void
block_add(struct net_allocation *g, const char *cidr)
{
	uint32_t base;
	unsigned bits;

	if (!subnet_parse(cidr, &base, &bits))
		return;
	g->blocks =
		mem_grow(g->blocks, g->count, &g->cap, sizeof(struct block));
	g->blocks[g->count++] =
		(struct block){ .first = base, .last = subnet_end(base, bits) };
}

static void
vni_add(struct net_allocation *g, uint32_t vni)
{
	g->vnis =
		mem_grow(g->vnis, g->vni_count, &g->vni_cap, sizeof(uint32_t));
	g->vnis[g->vni_count++] = vni;
}

static const char *
vni_asked(const struct network *n)
{
	return kvs_get(&n->options, VNI_OPTION);
}

/* New IDs follow the newest network's, so that a released ID is not reused
 * soon. */
static void
see_vni(struct net_allocation *g, const struct network *n)
{
	vni_add(g, (uint32_t)n->vni);
	if (vni_asked(n) != NULL || n->head.made < g->newest ||
	    (n->head.made == g->newest && n->vni < g->vni_last))
		return;
	g->newest = n->head.made;
	g->vni_last = (uint32_t)n->vni;
}

static int
by_first(const void *x, const void *y)
{
	const struct block *a = x, *b = y;

	return a->first < b->first ? -1 : a->first > b->first;
}

static int
by_number(const void *x, const void *y)
{
	uint32_t a = *(const uint32_t *)x, b = *(const uint32_t *)y;

	return a < b ? -1 : a > b;
}

static void
net_allocation_sort(struct net_allocation *g)
{
	if (g->count > 1)
		qsort(g->blocks, g->count, sizeof(struct block), by_first);
	if (g->vni_count > 1)
		qsort(g->vnis, g->vni_count, sizeof(uint32_t), by_number);
}

/* Moves the last element of each array to its sorted position. */
static void
sink_last(struct net_allocation *g)
{
	struct block b = g->blocks[g->count - 1];
	uint32_t vni = g->vnis[g->vni_count - 1];
	size_t i = g->count - 1, k = g->vni_count - 1;

	for (; i > 0 && g->blocks[i - 1].first > b.first; i--)
		g->blocks[i] = g->blocks[i - 1];
	g->blocks[i] = b;
	for (; k > 0 && g->vnis[k - 1] > vni; k--)
		g->vnis[k] = g->vnis[k - 1];
	g->vnis[k] = vni;
}

static void
add_gap(struct net_allocation *g, uint64_t first, uint64_t end)
{
	if (first >= end)
		return;
	g->blocks =
		mem_grow(g->blocks, g->count, &g->cap, sizeof(struct block));
	g->blocks[g->count++] = (struct block){ .first = (uint32_t)first,
						.last = (uint32_t)(end - 1) };
}

/* Other networks may use what an ingress network excludes, now and later. */
static void
add_but_excluded(struct net_allocation *g, const struct network *n)
{
	struct block *v;
	uint32_t base, count = 0;
	uint64_t at, end;
	unsigned bits;

	if (!subnet_parse(n->subnet, &base, &bits))
		return;
	v = arena_array(&g->p->arena, n->excluded.count, sizeof(*v));
	at = base;
	end = (uint64_t)subnet_end(base, bits) + 1;
	for (uint32_t i = 0; i < n->excluded.count; i++)
		if (subnet_parse(n->excluded.v[i], &base, &bits))
			v[count++] = (struct block){
				.first = base, .last = subnet_end(base, bits)
			};
	if (count > 1)
		qsort(v, count, sizeof(*v), by_first);
	for (uint32_t i = 0; i < count; i++) {
		add_gap(g, at, v[i].first);
		if (v[i].last >= at)
			at = (uint64_t)v[i].last + 1;
	}
	add_gap(g, at, end);
}

static void
net_allocation_begin(struct net_allocation *g, struct plan *p)
{
	const struct state *s = p->m->state;

	*g = (struct net_allocation){ .p = p,
				      .state = s,
				      .vni_last = allocator_first_vni(s) - 1 };
	state_each (struct network, n, s, OBJECT_NETWORK) {
		size_t from = g->count;

		add_but_excluded(g, n);
		for (; from < g->count; from++)
			g->blocks[from].leaving = n->leaving;
		if (n->vni != 0)
			see_vni(g, n);
	}
	state_each (struct node_object, n, s, OBJECT_NODE)
		for (uint32_t k = 0; k < n->used_subnets.count; k++)
			block_add(g, n->used_subnets.v[k]);
	net_allocation_sort(g);
}

static void
net_allocation_end(struct net_allocation *g)
{
	mem_free(g->blocks);
	mem_free(g->vnis);
}

/* ---- subnets ---------------------------------------------------------- */

/* Finds the lowest block of the pool that overlaps with nothing. */
static bool
find_in_pool(const struct net_allocation *g, const char *pool, unsigned bits,
	     uint32_t *ret)
{
	uint64_t at, end, size = UINT64_C(1) << (32 - bits);
	uint32_t base;
	unsigned pool_bits;

	if (!subnet_parse(pool, &base, &pool_bits) || pool_bits > bits)
		return false;
	at = base;
	end = subnet_end(base, pool_bits);
	for (size_t i = 0; i < g->count && at + size - 1 <= end; i++) {
		if (g->blocks[i].first > at + size - 1)
			break;
		if (g->blocks[i].last >= at)
			at = ((uint64_t)g->blocks[i].last / size + 1) * size;
	}
	*ret = (uint32_t)at;
	return at + size - 1 <= end;
}

/* The ingress network contains all services that publish a port, all their
 * tasks and all nodes. It gets 1/16 of a pool, but at most a /16 and at least
 * the usual size. */
static bool
find_ingress_block(const struct net_allocation *g, unsigned least,
		   uint32_t *ret, unsigned *ret_bits)
{
	const struct cluster *c = state_cluster(g->state);

	for (uint32_t i = 0; c != NULL && i < c->default_addr_pool.count; i++) {
		const char *pool = c->default_addr_pool.v[i];
		unsigned bits;
		uint32_t base;

		if (!subnet_parse(pool, &base, &bits))
			continue;
		bits = bits + INGRESS_SHARE_BITS > INGRESS_BITS
			       ? bits + INGRESS_SHARE_BITS
			       : INGRESS_BITS;
		if (bits < least && find_in_pool(g, pool, bits, ret)) {
			*ret_bits = bits;
			return true;
		}
	}
	return false;
}

static bool
find_block(const struct net_allocation *g, unsigned bits, uint32_t *ret)
{
	const struct cluster *c = state_cluster(g->state);

	for (uint32_t i = 0; c != NULL && i < c->default_addr_pool.count; i++)
		if (find_in_pool(g, c->default_addr_pool.v[i], bits, ret))
			return true;
	return false;
}

/* Finds a node whose links or routes cover the whole pool: then that is the
 * reason to report. */
static const char *
pool_user(const struct net_allocation *g, const char *pool)
{
	uint32_t base, used;
	unsigned bits, used_bits;

	if (!subnet_parse(pool, &base, &bits))
		return NULL;
	state_each (struct node_object, n, g->state, OBJECT_NODE)
		for (uint32_t k = 0; k < n->used_subnets.count; k++)
			if (subnet_parse(n->used_subnets.v[k], &used,
					 &used_bits) &&
			    used <= base &&
			    subnet_end(used, used_bits) >=
				    subnet_end(base, bits))
				return str_or(n->description.hostname,
					      n->head.id);
	return NULL;
}

static int
none_left(const struct net_allocation *g, unsigned bits, struct err *e)
{
	const struct cluster *c = state_cluster(g->state);
	struct arena *a = &g->p->arena;
	const char *pools = "";

	for (uint32_t i = 0; c != NULL && i < c->default_addr_pool.count; i++) {
		const char *pool = c->default_addr_pool.v[i];
		const char *user = pool_user(g, pool);

		pools = arena_printf(a, "%s%s%s", pools, i == 0 ? "" : ", ",
				     pool);
		if (user != NULL)
			pools = arena_printf(a,
					     "%s, which is used by interfaces "
					     "or routes of node %s",
					     pools, user);
	}
	return err_set(e, -1,
		       "no free /%u subnet is left in the cluster's address "
		       "pools (%s): give the network one with --subnet",
		       bits, pools);
}

static bool
is_free(const struct net_allocation *g, struct block b)
{
	for (size_t i = 0; i < g->count; i++)
		if (!g->blocks[i].leaving && g->blocks[i].first <= b.last &&
		    b.first <= g->blocks[i].last)
			return false;
	return true;
}

/* Reports what the subnet overlaps with, if the tables show it. */
static int
explain_clash(const struct net_allocation *g, const struct network *n,
	      struct err *e)
{
	struct ip_net net;

	if (ip_net_parse(n->ipam.subnet, &net) &&
	    allocator_clash(g->state, n->head.id, &net, e) < 0)
		return -1;
	return err_set(e, -1, "subnet %s overlaps with another network's",
		       n->ipam.subnet);
}

static int
choose_subnet(const struct net_allocation *g, const struct network *n,
	      uint32_t *ret, unsigned *ret_bits, struct err *e)
{
	const struct cluster *c = state_cluster(g->state);

	if (!str_empty(n->ipam.subnet)) {
		if (!subnet_parse(n->ipam.subnet, ret, ret_bits) ||
		    *ret_bits == 0 || *ret_bits > 30)
			return err_set(e, -1,
				       "%s is not an IPv4 subnet with usable "
				       "addresses",
				       n->ipam.subnet);
		return is_free(g, (struct block){ .first = *ret,
						  .last = subnet_end(
							  *ret, *ret_bits) })
			       ? 0
			       : explain_clash(g, n, e);
	}
	*ret_bits = c == NULL || c->subnet_size == 0 ? 24
						     : (unsigned)c->subnet_size;
	if (n->ingress && find_ingress_block(g, *ret_bits, ret, ret_bits))
		return 0;
	return find_block(g, *ret_bits, ret) ? 0 : none_left(g, *ret_bits, e);
}

/* ---- VXLAN IDs -------------------------------------------------------- */

static bool
vni_is_taken(const struct net_allocation *g, uint32_t vni)
{
	return g->vni_count > 0 && bsearch(&vni, g->vnis, g->vni_count,
					   sizeof(uint32_t), by_number) != NULL;
}

/* Returns the lowest free ID that is at least from, or 0 if there is none. */
static uint32_t
free_vni(const struct net_allocation *g, uint32_t from)
{
	for (size_t i = 0; i < g->vni_count && g->vnis[i] <= from; i++)
		from += g->vnis[i] == from;
	return from > VNI_LAST ? 0 : from;
}

static int
choose_vni(const struct net_allocation *g, const struct network *n,
	   uint32_t *ret, struct err *e)
{
	const char *asked = vni_asked(n);
	uint64_t vni;

	if (asked == NULL) {
		*ret = free_vni(g, g->vni_last + 1);
		if (*ret == 0)
			*ret = free_vni(g, VNI_FIRST);
		return *ret != 0 ? 0 : err_set(e, -1, "no VXLAN ID is free");
	}
	asked = arena_strndup(&g->p->arena, asked, strcspn(asked, ","));
	if (!str_to_u64(asked, &vni) || vni == 0 || vni > VNI_LAST)
		return err_set(e, -1, "%s=%s: want a number from 1 to %d",
			       VNI_OPTION, asked, VNI_LAST);
	if (vni_is_taken(g, (uint32_t)vni))
		return err_set(e, -1,
			       "VXLAN ID %s is already used by another network",
			       asked);
	*ret = (uint32_t)vni;
	return 0;
}

/* ---- one network ------------------------------------------------------ */

static void
give(struct net_allocation *g, const struct network *n, uint32_t base,
     unsigned bits, uint32_t vni)
{
	struct network *to = plan_network_edit(g->p, n);
	struct arena *a = object_arena(to);
	char text[IP_TEXT_MAX];

	ip_v4_format(base, text);
	to->subnet = arena_printf(a, "%s/%u", text, bits);
	ip_v4_format(base + 1, text);
	to->gateway = str_empty(n->ipam.gateway)
			      ? arena_strdup(a, text)
			      : arena_strdup(a, n->ipam.gateway);
	to->vni = vni;
	to->why = NULL;
	block_add(g, to->subnet);
	vni_add(g, vni);
	sink_last(g);
	if (vni_asked(n) == NULL)
		g->vni_last = vni;
}

static void
network_step(struct net_allocation *g, const struct network *n)
{
	uint32_t base, vni;
	unsigned bits;
	struct err e;

	if (choose_subnet(g, n, &base, &bits, &e) == 0 &&
	    choose_vni(g, n, &vni, &e) == 0) {
		give(g, n, base, bits, vni);
		return;
	}
	if (!str_eq(n->why, e.msg)) {
		struct network *to = plan_network_edit(g->p, n);

		to->why = arena_strdup(object_arena(to), e.msg);
	}
}

/* ---- all networks without a subnet ------------------------------------ */

static int
by_turn(const void *x, const void *y)
{
	const struct network *a = *(const struct network *const *)x;
	const struct network *b = *(const struct network *const *)y;

	if (a->ingress != b->ingress)
		return a->ingress ? -1 : 1;
	if (a->head.made != b->head.made)
		return a->head.made < b->head.made ? -1 : 1;
	return strcmp(a->head.id, b->head.id);
}

static size_t
collect(const struct state *s, const struct network ***ret)
{
	size_t all = state_count(s, OBJECT_NETWORK), count = 0;

	*ret = mem_new_array(all + 1, sizeof(**ret));
	for (size_t i = 0; i < all; i++) {
		const struct network *n = state_at(s, OBJECT_NETWORK, i);

		if (network_is_overlay(n) && n->vni == 0)
			(*ret)[count++] = n;
	}
	if (count > 1)
		qsort(*ret, count, sizeof(**ret), by_turn);
	return count;
}

void
allocator_networks(struct controllers *m, struct plan *p)
{
	const struct network **v;
	size_t count, from = p->edits.all.count;
	struct net_allocation g;

	if (!m->networks_due) {
		if (allocator_may_grow(m) && !plan_is_full(p))
			allocator_grow(m, p);
		return;
	}
	m->networks_due = m->ingress_is_stuck = false;
	count = collect(m->state, &v);
	if (count > 0) {
		net_allocation_begin(&g, p);
		for (size_t i = 0; i < count; i++) {
			if (plan_is_full(p)) {
				m->networks_due = true;
				break;
			}
			network_step(&g, v[i]);
		}
		net_allocation_end(&g);
	}
	m->networks_in_flight = p->edits.all.count > from;
	mem_free(v);
}
