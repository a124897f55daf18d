/*
 * check_net.c - invariants of the networks in the tables: each address, VIP,
 * published port, VXLAN ID and subnet has one owner, and a task runs only on
 * nodes that are on its networks.
 */
#include "core/base/str.h"
#include "core/manager/allocator/ledger.h"
#include "core/manager/scheduler/node.h"
#include "core/node/node_impl.h"
#include "test/sim/sim.h"

/* The allocator's ledger counts the owners. */
static void
check_owners(struct host *h, const struct state *s)
{
	struct ledger l;

	ledger_init(&l, s, 0);
	ledger_load(&l);
	for (size_t i = 0; i < l.count; i++)
		if (l.v[i]->numbers.twice_count > 0)
			world_fail(h->w,
				   "one owner: address %x of network %s has "
				   "two owners",
				   l.v[i]->numbers.twice[0],
				   l.v[i]->network_id);
	for (int i = 0; i < PORT_PROTOCOLS; i++)
		if (l.ports[i].twice_count > 0)
			world_fail(h->w,
				   "one owner: two services publish port %d",
				   (int)l.ports[i].twice[0]);
	ledger_fini(&l);
}

/* An ingress network that has grown excludes the subnets that others have. */
static bool
leaves_out(const struct network *a, const struct network *b)
{
	for (uint32_t i = 0; i < a->excluded.count; i++)
		if (str_eq(a->excluded.v[i], b->subnet))
			return true;
	return false;
}

static bool
overlap(const struct network *a, const struct network *b)
{
	uint32_t x, y;
	unsigned m, n;

	return !leaves_out(a, b) && !leaves_out(b, a) &&
	       subnet_parse(a->subnet, &x, &m) &&
	       subnet_parse(b->subnet, &y, &n) && x <= subnet_end(y, n) &&
	       y <= subnet_end(x, m);
}

static void
check_blocks(struct host *h, const struct state *s)
{
	for (size_t i = 0; i < state_count(s, OBJECT_NETWORK); i++)
		for (size_t k = 0; k < i; k++) {
			const struct network *a =
				state_at(s, OBJECT_NETWORK, i);
			const struct network *b =
				state_at(s, OBJECT_NETWORK, k);

			if (overlap(a, b) || (a->vni != 0 && a->vni == b->vni))
				world_fail(h->w,
					   "networks %s and %s have the same "
					   "subnet or VXLAN id",
					   a->name, b->name);
		}
}

static bool
is_on(const struct node_object *n, const char *network_id)
{
	for (uint32_t i = 0; i < n->attachments.count; i++)
		if (str_eq(n->attachments.v[i].network_id, network_id))
			return true;
	return false;
}

static void
check_reach(struct host *h, const struct state *s, const struct task *t)
{
	const struct node_object *n =
		state_get(s, OBJECT_NODE, str_or(t->node_id, ""));

	if (n == NULL || !task_occupies_node(t))
		return;
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (!is_on(n, t->networks.v[i].network_id))
			world_fail(h->w,
				   "task %s is on node %s, which is not on "
				   "its network %s",
				   t->head.id, n->head.id,
				   t->networks.v[i].network_id);
}

void
check_networks(struct host *h)
{
	const struct state *s = node_state(h->node);

	check_owners(h, s);
	check_blocks(h, s);
	for (size_t i = 0; i < state_count(s, OBJECT_TASK); i++)
		check_reach(h, s, state_at(s, OBJECT_TASK, i));
}
