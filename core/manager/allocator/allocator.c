/* allocator.c - see allocator.h: queries of the tables. */
#include "core/manager/allocator/allocator.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/manager/allocator/ledger.h"

bool
network_is_overlay(const struct network *n)
{
	return str_eq(n->driver, "overlay") || n->node_id != NULL;
}

void
allocator_usage(const struct state *s, const struct network *n,
		uint64_t *ret_used, uint64_t *ret_free)
{
	const struct pool *p;
	struct ledger l;

	*ret_used = *ret_free = 0;
	ledger_init(&l, s, 0);
	ledger_load(&l);
	p = ledger_pool(&l, n->head.id);
	if (p != NULL) {
		*ret_used = p->numbers.taken - p->withheld;
		*ret_free = numbers_free(&p->numbers);
	}
	ledger_fini(&l);
}

bool
allocator_has_free(const struct state *s, const struct network *n,
		   const struct ip *ip)
{
	struct pool *p;
	struct ledger l;
	bool is_free;

	ledger_init(&l, s, 0);
	ledger_load(&l);
	p = ledger_pool(&l, n->head.id);
	is_free = p != NULL && ip_is_v4(ip) &&
		  numbers_may_give(pool_numbers(p, ip_v4(ip)), ip_v4(ip));
	ledger_fini(&l);
	return is_free;
}

/* ---- overlapping subnets ---------------------------------------------- */

static bool
overlap(const struct ip_net *net, const char *cidr)
{
	uint32_t a = 0, b;
	unsigned bits;

	if (!subnet_parse(cidr, &b, &bits))
		return false;
	if (net->bits > 96)
		a = ip_v4(&net->ip) & (UINT32_MAX << (128 - net->bits));
	return a <= subnet_end(b, bits) && b <= subnet_end(a, net->bits - 96);
}

static int
clash(const struct ip_net *net, const char *with, const char *kind,
      const char *name, struct err *e)
{
	char text[IP_TEXT_MAX];

	ip_v4_format(ip_v4(&net->ip), text);
	return err_set(e, -EEXIST, "subnet %s/%u overlaps with %s of %s %s",
		       text, net->bits - 96, with, kind, name);
}

/* Other hosts do not know the name of a host's own network. */
static int
clash_of_network(const struct state *s, const struct network *n,
		 const struct ip_net *subnet, const char *has, struct err *e)
{
	const struct node_object *host =
		state_get(s, OBJECT_NODE, str_or(n->node_id, ""));

	if (host != NULL)
		return clash(subnet, has, "a network of host",
			     str_or(host->description.hostname, host->head.id),
			     e);
	return clash(subnet, has, "network", str_or(n->name, n->head.id), e);
}

static int
clash_of_node(const struct node_object *n, const struct ip_net *subnet,
	      struct err *e)
{
	for (uint32_t i = 0; i < n->used_subnets.count; i++)
		if (overlap(subnet, n->used_subnets.v[i]))
			return clash(
				subnet, n->used_subnets.v[i],
				str_ends(n->used_subnets.v[i], "/20")
					? "the bridge swarm0, or another "
					  "interface, of node"
					: "the interfaces or routes of node",
				str_or(n->description.hostname, n->head.id), e);
	return 0;
}

/* Returns whether the network excludes the whole subnet from its own. */
static bool
excludes(const struct network *n, const struct ip_net *subnet)
{
	uint32_t first = ip_v4(&subnet->ip), base;
	unsigned bits;

	for (uint32_t i = 0; i < n->excluded.count; i++)
		if (subnet_parse(n->excluded.v[i], &base, &bits) &&
		    subnet->bits >= 96 + bits && first >= base &&
		    first <= subnet_end(base, bits))
			return true;
	return false;
}

/* A subnet that was requested but not allocated yet also counts. The subnet of
 * a network that is leaving does not (network.c). */
int
allocator_clash(const struct state *s, const char *network_id,
		const struct ip_net *subnet, struct err *e)
{
	int r = 0;

	state_each (struct network, n, s, OBJECT_NETWORK) {
		const char *has = str_or(n->subnet, str_or(n->ipam.subnet, ""));

		if (!n->leaving && !str_eq(n->head.id, network_id) &&
		    overlap(subnet, has) && !excludes(n, subnet))
			return clash_of_network(s, n, subnet, has, e);
	}
	for (size_t i = 0; r == 0 && i < state_count(s, OBJECT_NODE); i++)
		r = clash_of_node(state_at(s, OBJECT_NODE, i), subnet, e);
	return r;
}
