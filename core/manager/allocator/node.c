/*
 * node.c - allocates an address for each node's load balancer on each
 * network that the node is attached to: always on the ingress network, on
 * others while the node has tasks there that have not ended. The transaction
 * that assigns the first such task also allocates the address, so a node never
 * gets a task without its network.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/controllers_impl.h"

/* ---- attachments ------------------------------------------------------ */

static const struct node_attachment *
attachment_of(const struct node_object *o, const char *network_id)
{
	for (uint32_t i = 0; i < o->attachments.count; i++)
		if (str_eq(o->attachments.v[i].network_id, network_id))
			return &o->attachments.v[i];
	return NULL;
}

static int
by_network(const void *x, const void *y)
{
	const struct node_attachment *a = x, *b = y;

	return strcmp(a->network_id, b->network_id);
}

/* Returns false if the network has no free address. */
static bool
attach(struct controllers *m, struct plan *p,
       const struct node_object *committed, struct pool *pool)
{
	struct node_object *o;
	struct node_attachment *v;
	uint32_t address, count;
	struct arena *a;

	if (!ledger_give_node(&m->ledger, pool, &address))
		return false;
	o = plan_node_edit(p, committed);
	a = object_arena(o);
	count = o->attachments.count;
	v = arena_array(a, count + 1, sizeof(*v));
	for (uint32_t i = 0; i < count; i++)
		v[i] = o->attachments.v[i];
	v[count] = (struct node_attachment){
		.network_id = arena_strdup(a, pool->network_id),
		.addr = pool_text(pool, address, a),
	};
	qsort(v, count + 1, sizeof(*v), by_network);
	o->attachments.v = v;
	o->attachments.count = count + 1;
	return true;
}

void
allocator_attach(struct controllers *m, struct plan *p, struct sched_node *node,
		 const struct task *t)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const char *id = t->networks.v[i].network_id;
		const struct sched_node_net *net = sched_node_net(node, id);
		struct pool *pool = ledger_pool(&m->ledger, id);

		if (net != NULL && net->promised)
			continue;
		check(pool != NULL);
		if (net == NULL || !net->attached)
			check(attach(m, p, node->object, pool));
		sched_node_promise(node, id);
		p->promised =
			mem_grow(p->promised, p->promised_count,
				 &p->promised_cap, sizeof(struct sched_node *));
		p->promised[p->promised_count++] = node;
	}
}

/* ---- nodes whose tasks or networks changed ---------------------------- */

static bool
is_wanted(const struct controllers *m, const struct sched_node *node,
	  const char *network_id)
{
	const struct sched_node_net *net = sched_node_net(node, network_id);
	const struct pool *pool = ledger_pool(&m->ledger, network_id);

	return pool != NULL &&
	       (pool->ingress ||
		(net != NULL && (net->tasks > 0 || net->promised)));
}

/* Detaches the node from networks that it no longer needs. Returns true if
 * there were any. */
static bool
detach(struct controllers *m, struct plan *p, const struct sched_node *node)
{
	const struct node_object *now = plan_node(p, node->object);
	struct node_object *o;
	uint32_t kept = 0;

	for (uint32_t i = 0; i < now->attachments.count; i++)
		kept += is_wanted(m, node, now->attachments.v[i].network_id);
	if (kept == now->attachments.count)
		return false;
	o = plan_node_edit(p, node->object);
	kept = 0;
	for (uint32_t i = 0; i < o->attachments.count; i++)
		if (is_wanted(m, node, o->attachments.v[i].network_id))
			o->attachments.v[kept++] = o->attachments.v[i];
	o->attachments.count = kept;
	return true;
}

/* Returns true if the node was attached just now. */
static bool
get_on(struct controllers *m, struct plan *p, struct sched_node *node,
       struct pool *pool)
{
	if (pool == NULL ||
	    attachment_of(plan_node(p, node->object), pool->network_id) != NULL)
		return false;
	if (attach(m, p, node->object, pool))
		return true;
	m->awaits_allocation = node->nets_are_full = true;
	return false;
}

/* The ingress network grew: gives the node's address the new prefix length. */
static bool
widen(struct plan *p, const struct sched_node *node, const struct pool *pool)
{
	const struct node_attachment *a;
	struct node_object *o;
	uint32_t address;

	if (pool == NULL)
		return false;
	a = attachment_of(plan_node(p, node->object), pool->network_id);
	if (a == NULL || !pool_address(pool, a->addr, &address) ||
	    str_eq(a->addr, pool_text(pool, address, &p->arena)))
		return false;
	o = plan_node_edit(p, node->object);
	for (uint32_t i = 0; i < o->attachments.count; i++)
		if (str_eq(o->attachments.v[i].network_id, pool->network_id))
			o->attachments.v[i].addr =
				pool_text(pool, address, object_arena(o));
	return true;
}

/* If something changed, the node is checked again once the tables show it. */
static void
node_step(struct controllers *m, struct plan *p, struct sched_node *node)
{
	bool changed = false;

	node->nets_are_full = false;
	if (node->object != NULL) {
		changed = detach(m, p, node);
		changed |= get_on(m, p, node, m->ledger.ingress);
		changed |= widen(p, node, m->ledger.ingress);
		for (size_t i = 0; i < node->net_count; i++)
			if (node->nets[i].tasks > 0)
				changed |= get_on(
					m, p, node,
					ledger_pool(&m->ledger,
						    node->nets[i].network_id));
	}
	sched_nodes_nets_due(&m->nodes, node, changed);
}

void
allocator_nodes(struct controllers *m, struct plan *p)
{
	struct sched_nodes *nodes = &m->nodes;

	for (size_t i = 0; i < nodes->count && nodes->nets_due > 0; i++) {
		if (!nodes->v[i]->nets_due)
			continue;
		if (plan_is_full(p))
			return;
		node_step(m, p, nodes->v[i]);
	}
}

/* ---- retries and changes ---------------------------------------------- */

void
allocator_begin(struct controllers *m, bool again)
{
	bool retry = m->awaits_allocation && m->ledger.room;
	struct sched_nodes *nodes = &m->nodes;

	m->ledger.room = false;
	m->networks_due |= again && m->networks_in_flight;
	m->networks_in_flight = false;
	for (size_t i = 0; i < m->count && retry; i++) {
		if (m->v[i]->endpoint_why == NULL)
			continue;
		m->v[i]->endpoint_due = true;
		watched_queue(m, m->v[i]);
	}
	list_each (it, &m->todo) {
		struct watched *w = container_of(it, struct watched, todo);

		w->endpoint_due |= again && w->endpoint_in_flight;
		w->endpoint_in_flight = false;
		m->endpoints_due |= w->endpoint_due;
	}
	if (!retry)
		return;
	m->awaits_allocation = false;
	m->schedule = true;
	for (size_t i = 0; i < nodes->count; i++)
		if (nodes->v[i]->nets_are_full)
			sched_nodes_nets_due(nodes, nodes->v[i], true);
}

void
allocator_end(struct controllers *m, struct plan *p)
{
	for (size_t i = 0; i < p->promised_count; i++) {
		sched_node_break(p->promised[i]);
		/* If the transaction is refused, it may have too many
		 * attachments. */
		sched_nodes_nets_due(&m->nodes, p->promised[i], true);
	}
	mem_free(p->promised);
	ledger_step_end(&m->ledger);
}

bool
allocator_is_due(const struct controllers *m)
{
	return m->networks_due || allocator_may_grow(m) || m->endpoints_due ||
	       m->nodes.nets_due > 0 ||
	       (m->awaits_allocation && m->ledger.room);
}

static bool
same_subnets(const struct node_object *a, const struct node_object *b)
{
	if (a == NULL || b == NULL ||
	    a->used_subnets.count != b->used_subnets.count)
		return false;
	for (uint32_t i = 0; i < a->used_subnets.count; i++)
		if (!str_eq(a->used_subnets.v[i], b->used_subnets.v[i]))
			return false;
	return true;
}

/* A change of the ingress network concerns all services and nodes. Other
 * networks have no users yet when they are created. */
static void
network_changed(struct controllers *m, const struct network *before,
		const struct network *after)
{
	struct sched_nodes *nodes = &m->nodes;

	ledger_network(&m->ledger, before, after);
	m->networks_due = true;
	if (after != NULL &&
	    (!after->ingress || (before != NULL && before->vni == after->vni &&
				 str_eq(before->subnet, after->subnet))))
		return;
	for (size_t i = 0; i < nodes->count; i++)
		sched_nodes_nets_due(nodes, nodes->v[i], true);
	for (size_t i = 0; i < m->count; i++) {
		m->v[i]->endpoint_due = true;
		watched_queue(m, m->v[i]);
	}
	m->endpoints_due = true;
}

void
allocator_changed(struct controllers *m, const struct change *c)
{
	if (c->type == OBJECT_NETWORK) {
		network_changed(m, c->before, c->after);
	} else if (c->type == OBJECT_NODE) {
		ledger_node(&m->ledger, c->before, c->after);
		m->networks_due |= !same_subnets(c->before, c->after);
	} else if (c->type == OBJECT_CLUSTER) {
		m->networks_due = true;
	} else if (c->type == OBJECT_SERVICE) {
		ledger_service(&m->ledger, c->before, c->after);
	} else if (c->type == OBJECT_TASK) {
		ledger_task(&m->ledger, c->before, c->after);
	}
}
