/*
 * grow.c - enlarges the ingress network of a cluster that an older
 * release created with a small subnet, which all published services, their
 * tasks and all nodes share. When it is nearly full, it gets a larger subnet
 * that contains the old one. All addresses stay, and parts that other networks
 * use are excluded.
 *
 * The nodes' load balancers get the new prefix length (node.c), which
 * is their route to the new addresses.
 */
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"

#define FREE_SHARE 8 /* grow if less than 1/8 of the addresses is free */

bool
allocator_may_grow(const struct controllers *m)
{
	const struct pool *p = m->ledger.ingress;

	return p != NULL && !m->ingress_is_stuck && p->bits > INGRESS_BITS &&
	       numbers_free(&p->numbers) < pool_size(p) / FREE_SHARE;
}

static bool
overlaps(uint32_t base, unsigned bits, const char *cidr)
{
	uint32_t other;
	unsigned other_bits;

	return subnet_parse(cidr, &other, &other_bits) &&
	       other <= subnet_end(base, bits) &&
	       base <= subnet_end(other, other_bits);
}

/* Returns whether the subnet is within one of the cluster's pools and overlaps
 * with no link or route of a node. */
static bool
is_ours(const struct state *s, uint32_t base, unsigned bits)
{
	const struct cluster *c = state_cluster(s);
	bool in_pool = false;

	for (uint32_t i = 0; c != NULL && i < c->default_addr_pool.count; i++) {
		uint32_t pool;
		unsigned pool_bits;

		in_pool |=
			subnet_parse(c->default_addr_pool.v[i], &pool,
				     &pool_bits) &&
			pool <= base &&
			subnet_end(base, bits) <= subnet_end(pool, pool_bits);
	}
	for (size_t i = 0; in_pool && i < state_count(s, OBJECT_NODE); i++) {
		const struct node_object *n = state_at(s, OBJECT_NODE, i);

		for (uint32_t k = 0; k < n->used_subnets.count; k++)
			if (overlaps(base, bits, n->used_subnets.v[k]))
				return false;
	}
	return in_pool;
}

static void
exclude_others(const struct state *s, struct network *to, uint32_t base,
	       unsigned bits)
{
	size_t all = state_count(s, OBJECT_NETWORK);
	struct arena *a = object_arena(to);
	const char **v = arena_array(a, all + to->excluded.count, sizeof(*v));
	uint32_t count = 0;

	for (uint32_t i = 0; i < to->excluded.count; i++)
		v[count++] = to->excluded.v[i];
	for (size_t i = 0; i < all; i++) {
		const struct network *n = state_at(s, OBJECT_NETWORK, i);

		if (!str_eq(n->head.id, to->head.id) &&
		    overlaps(base, bits, n->subnet))
			v[count++] = arena_strdup(a, n->subnet);
	}
	to->excluded.v = v;
	to->excluded.count = count;
}

void
allocator_grow(struct controllers *m, struct plan *p)
{
	const struct pool *has = m->ledger.ingress;
	const struct network *n =
		state_get(m->state, OBJECT_NETWORK, has->network_id);
	char text[IP_TEXT_MAX];

	m->ingress_is_stuck = true; /* until networks or nodes change */
	if (n == NULL || !str_empty(n->ipam.subnet))
		return; /* an administrator chose it */
	for (unsigned bits = INGRESS_BITS; bits < has->bits; bits++) {
		uint32_t base = has->base & (UINT32_MAX << (32 - bits));
		struct network *to;

		if (!is_ours(m->state, base, bits))
			continue;
		to = plan_network_edit(p, n);
		m->networks_in_flight = true;
		exclude_others(m->state, to, base, bits);
		ip_v4_format(base, text);
		to->subnet =
			arena_printf(object_arena(to), "%s/%u", text, bits);
		return;
	}
}
