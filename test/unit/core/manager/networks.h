/*
 * networks.h - a cluster with networks for tests of the allocator, and checks
 * that hold for any tables that it writes: everything has one owner.
 */
#ifndef TEST_UNIT_CORE_MANAGER_NETWORKS_H
#define TEST_UNIT_CORE_MANAGER_NETWORKS_H

#include "core/manager/allocator/allocator.h"
#include "core/manager/controllers_impl.h"
#include "core/model/net_item.h"
#include "test/unit/core/manager/cluster.h"

static MAY_BE_UNUSED struct network *
nt_network_new(const char *id, const char *subnet)
{
	struct network *n = object_new(OBJECT_NETWORK);
	struct arena *a = object_arena(n);

	n->head.id = arena_strdup(a, id);
	n->name = arena_strdup(a, id);
	n->driver = "overlay";
	n->ipam.subnet = arena_strdup(a, subnet);
	return n;
}

static MAY_BE_UNUSED void
nt_network_put(struct cluster_test *c, struct network *n)
{
	ct_put(c, n, TX_ANY);
	ct_settle(c);
}

static MAY_BE_UNUSED void
nt_ingress(struct cluster_test *c)
{
	struct network *n = nt_network_new("ingress", NULL);

	n->ingress = true;
	nt_network_put(c, n);
}

static MAY_BE_UNUSED const struct network *
nt_network(struct cluster_test *c, const char *id)
{
	return state_get(c->state, OBJECT_NETWORK, id);
}

/* Creates node1 to nodeN, and the address pools of swarm init. */
static MAY_BE_UNUSED void
nt_init(struct cluster_test *c, int nodes)
{
	struct cluster *o;
	struct arena *a;

	ct_init(c, nodes);
	o = object_clone(state_cluster(c->state));
	a = object_arena(o);
	o->default_addr_pool.v = arena_array(a, 1, sizeof(char *));
	o->default_addr_pool.v[0] = "10.0.0.0/8";
	o->default_addr_pool.count = 1;
	o->subnet_size = 24;
	ct_put(c, o, TX_ANY);
	ct_settle(c);
}

/* Adds a network to the service's spec. */
static MAY_BE_UNUSED void
nt_join(struct service *s, const char *network_id)
{
	struct arena *a = object_arena(s);
	struct network_attachment_config *v;
	uint32_t count = s->spec.task.networks.count;

	v = arena_array(a, count + 1, sizeof(*v));
	for (uint32_t i = 0; i < count; i++)
		v[i] = s->spec.task.networks.v[i];
	v[count].target = arena_strdup(a, network_id);
	s->spec.task.networks.v = v;
	s->spec.task.networks.count = count + 1;
}

static MAY_BE_UNUSED void
nt_publish(struct service *s, uint64_t published, uint64_t target)
{
	struct arena *a = object_arena(s);
	struct port_config *v;
	uint32_t count;

	if (s->spec.endpoint == NULL)
		s->spec.endpoint = arena_alloc(a, sizeof(*s->spec.endpoint));
	count = s->spec.endpoint->ports.count;
	v = arena_array(a, count + 1, sizeof(*v));
	for (uint32_t i = 0; i < count; i++)
		v[i] = s->spec.endpoint->ports.v[i];
	v[count] = (struct port_config){ .protocol = PROTO_TCP,
					 .published_port = published,
					 .target_port = target };
	s->spec.endpoint->ports.v = v;
	s->spec.endpoint->ports.count = count + 1;
}

static MAY_BE_UNUSED const char *
nt_vip(struct cluster_test *c, const char *service, const char *network)
{
	const struct service *s = ct_service(c, service);

	for (uint32_t i = 0; i < s->endpoint.virtual_ips.count; i++)
		if (str_eq(s->endpoint.virtual_ips.v[i].network_id, network))
			return s->endpoint.virtual_ips.v[i].addr;
	return "";
}

static MAY_BE_UNUSED const char *
nt_address(const struct task *t, const char *network)
{
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].network_id, network))
			return t->networks.v[i].addresses.v[0];
	return "";
}

static MAY_BE_UNUSED const char *
nt_node_address(struct cluster_test *c, const char *node, const char *network)
{
	const struct node_object *n = state_get(c->state, OBJECT_NODE, node);

	for (uint32_t i = 0; i < n->attachments.count; i++)
		if (str_eq(n->attachments.v[i].network_id, network))
			return n->attachments.v[i].addr;
	return "";
}

/* ---- invariants ------------------------------------------------------- */

#define OWNED_MAX 8192

struct owned { /* an address on a network, or a published port */
	const char *where;
	uint32_t number;
};

static int
nt_by_owned(const void *x, const void *y)
{
	const struct owned *a = x, *b = y;
	int r = strcmp(a->where, b->where);

	return r != 0 ? r
		      : (a->number < b->number ? -1 : a->number > b->number);
}

struct owned_list {
	struct owned v[OWNED_MAX];
	size_t count;
};

static void
nt_own(struct owned_list *l, const char *where, uint32_t number)
{
	OK(l->count < OWNED_MAX);
	l->v[l->count++] = (struct owned){ where, number };
}

/* The address must be one that the network may allocate. */
static void
nt_own_address(const struct state *s, struct owned_list *l,
	       const char *network_id, const char *cidr)
{
	const struct network *n = state_get(s, OBJECT_NETWORK, network_id);
	uint32_t address, gateway = 0;
	struct pool *p;
	struct ip ip;

	if (n == NULL)
		return;
	p = pool_new(n);
	OK(p != NULL);
	OK(pool_address(p, cidr, &address));
	OK(address >= p->numbers.first &&
	   address - p->numbers.first < p->numbers.count);
	OK(!numbers_has(&p->numbers, address)); /* not reserved */
	if (ip_parse(n->gateway, &ip))
		gateway = ip_v4(&ip);
	OK(address != gateway);
	pool_free(p);
	nt_own(l, network_id, address);
}

static void
nt_own_all(const struct state *s, struct owned_list *l)
{
	static const char *const ports[] = { "", "tcp", "udp", "sctp" };

	for (size_t i = 0; i < state_count(s, OBJECT_TASK); i++) {
		const struct task *t = state_at(s, OBJECT_TASK, i);

		for (uint32_t k = 0;
		     t->status.state <= TASK_RUNNING && k < t->networks.count;
		     k++)
			if (t->networks.v[k].addresses.count > 0)
				nt_own_address(s, l,
					       t->networks.v[k].network_id,
					       t->networks.v[k].addresses.v[0]);
	}
	for (size_t i = 0; i < state_count(s, OBJECT_NODE); i++) {
		const struct node_object *n = state_at(s, OBJECT_NODE, i);

		for (uint32_t k = 0; k < n->attachments.count; k++)
			nt_own_address(s, l, n->attachments.v[k].network_id,
				       n->attachments.v[k].addr);
	}
	for (size_t i = 0; i < state_count(s, OBJECT_SERVICE); i++) {
		const struct endpoint *e = &((const struct service *)state_at(
						     s, OBJECT_SERVICE, i))
						    ->endpoint;

		for (uint32_t k = 0; k < e->virtual_ips.count; k++)
			nt_own_address(s, l, e->virtual_ips.v[k].network_id,
				       e->virtual_ips.v[k].addr);
		for (uint32_t k = 0; k < e->ports.count; k++)
			if (e->ports.v[k].publish_mode != PUBLISH_HOST)
				nt_own(l, ports[port_protocol(&e->ports.v[k])],
				       (uint32_t)e->ports.v[k].published_port);
	}
}

/* Returns whether an ingress network that grew excludes another's subnet. */
static bool
nt_leaves_out(const struct network *a, const struct network *b)
{
	for (uint32_t i = 0; i < a->excluded.count; i++)
		if (str_eq(a->excluded.v[i], b->subnet))
			return true;
	return false;
}

static void
nt_check_subnets(const struct state *s)
{
	size_t count = state_count(s, OBJECT_NETWORK);

	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; k < i; k++) {
			const struct network *a =
				state_at(s, OBJECT_NETWORK, i);
			const struct network *b =
				state_at(s, OBJECT_NETWORK, k);
			uint32_t x, y;
			unsigned m, n;

			if (a->vni == 0 || b->vni == 0)
				continue;
			OK(a->vni != b->vni);
			OK(subnet_parse(a->subnet, &x, &m));
			OK(subnet_parse(b->subnet, &y, &n));
			OK(x > subnet_end(y, n) || y > subnet_end(x, m) ||
			   nt_leaves_out(a, b) || nt_leaves_out(b, a));
		}
}

/* The node of each task must be attached to all of the task's networks. */
static void
nt_check_reach(const struct state *s)
{
	for (size_t i = 0; i < state_count(s, OBJECT_TASK); i++) {
		const struct task *t = state_at(s, OBJECT_TASK, i);
		const struct node_object *n =
			state_get(s, OBJECT_NODE, str_or(t->node_id, ""));

		for (uint32_t k = 0; n != NULL && task_occupies_node(t) &&
				     k < t->networks.count;
		     k++) {
			bool there = false;

			for (uint32_t j = 0; j < n->attachments.count; j++)
				there |= str_eq(n->attachments.v[j].network_id,
						t->networks.v[k].network_id);
			OK(there ||
			   state_get(s, OBJECT_NETWORK,
				     t->networks.v[k].network_id) == NULL);
		}
	}
}

static MAY_BE_UNUSED void
nt_check(const struct state *s)
{
	struct owned_list *l = mem_new(sizeof(*l));

	nt_own_all(s, l);
	qsort(l->v, l->count, sizeof(*l->v), nt_by_owned);
	for (size_t i = 1; i < l->count; i++)
		OK(nt_by_owned(&l->v[i - 1], &l->v[i]) != 0);
	nt_check_subnets(s);
	nt_check_reach(s);
	mem_free(l);
}

/* ---- the ledger against the tables ------------------------------------ */

static void
nt_same_numbers(const struct numbers *a, const struct numbers *b)
{
	EQ(a->first, b->first);
	EQ(a->count, b->count);
	EQ(a->taken, b->taken);
	EQ(a->twice_count, b->twice_count);
	OK(memcmp(a->bits, b->bits, (a->count + 63) / 64 * 8) == 0);
}

static MAY_BE_UNUSED void
nt_check_ledger(struct cluster_test *c)
{
	const struct ledger *have = &c->controllers->ledger;
	struct ledger l;

	ledger_init(&l, c->state, 3);
	ledger_load(&l);
	EQ(have->count, l.count);
	EQ(have->step_count, 0);
	EQ(have->ingress != NULL, l.ingress != NULL);
	for (int i = 0; i < PORT_PROTOCOLS; i++)
		nt_same_numbers(&have->ports[i], &l.ports[i]);
	for (size_t i = 0; i < l.count; i++) {
		const struct pool *x = ledger_pool(have, l.v[i]->network_id);

		OK(x != NULL);
		nt_same_numbers(&x->numbers, &l.v[i]->numbers);
		EQ(x->nodes, l.v[i]->nodes);
		EQ(x->step_last, 0);
		if (!x->last_is_stale) {
			EQ(x->last, l.v[i]->last);
			EQ(x->last_made, l.v[i]->last_made);
		}
	}
	ledger_fini(&l);
}

#endif
