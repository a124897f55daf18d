/* ledger.c - see ledger.h. */
#include "core/manager/allocator/ledger.h"

#include <stdio.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"

void
ledger_init(struct ledger *l, const struct state *state, uint64_t hash_seed)
{
	*l = (struct ledger){ .state = state };
	map_init(&l->index, hash_seed);
	for (int i = 0; i < PORT_PROTOCOLS; i++)
		numbers_init(&l->ports[i], 1, UINT16_MAX);
}

void
ledger_fini(struct ledger *l)
{
	for (size_t i = 0; i < l->count; i++)
		pool_free(l->v[i]);
	for (int i = 0; i < PORT_PROTOCOLS; i++)
		numbers_fini(&l->ports[i]);
	mem_free(l->v);
	mem_free(l->step);
	mem_free(l->requests);
	map_fini(&l->index);
}

void
ledger_load(struct ledger *l)
{
	const struct state *s = l->state;

	for (size_t i = 0; i < state_count(s, OBJECT_NETWORK); i++)
		ledger_network(l, NULL, state_at(s, OBJECT_NETWORK, i));
	for (size_t i = 0; i < state_count(s, OBJECT_SERVICE); i++)
		ledger_service(l, NULL, state_at(s, OBJECT_SERVICE, i));
	for (size_t i = 0; i < state_count(s, OBJECT_NODE); i++)
		ledger_node(l, NULL, state_at(s, OBJECT_NODE, i));
	for (size_t i = 0; i < state_count(s, OBJECT_TASK); i++)
		ledger_task(l, NULL, state_at(s, OBJECT_TASK, i));
}

struct pool *
ledger_pool(const struct ledger *l, const char *network_id)
{
	return network_id == NULL ? NULL : map_get(&l->index, network_id);
}

/* ---- networks --------------------------------------------------------- */

static void
pool_drop(struct ledger *l, const char *network_id)
{
	struct pool *p = map_del(&l->index, network_id);

	if (p == NULL)
		return;
	for (size_t i = 0; i < l->count; i++)
		if (l->v[i] == p)
			l->v[i] = l->v[--l->count];
	if (l->ingress == p)
		l->ingress = NULL;
	pool_free(p);
	l->room = true;
}

static bool
is_encrypted(const struct network *n)
{
	return n != NULL && kvs_get(&n->options, "encrypted") != NULL;
}

/* Only the ingress network's subnet ever changes: it may grow. */
void
ledger_network(struct ledger *l, const struct network *before,
	       const struct network *after)
{
	struct pool *p;

	check(l->step_count == 0);
	l->encrypted += is_encrypted(after);
	l->encrypted -= is_encrypted(before);
	if (after == NULL) {
		pool_drop(l, before->head.id);
		return;
	}
	p = ledger_pool(l, after->head.id);
	if (p != NULL) {
		if (before != NULL && !str_eq(before->subnet, after->subnet)) {
			pool_widen(p, after);
			l->room = true;
		}
		return;
	}
	p = pool_new(after);
	if (p == NULL)
		return;
	l->v = mem_grow(l->v, l->count, &l->cap, sizeof(struct pool *));
	l->v[l->count++] = p;
	check(map_put(&l->index, p->network_id, p) == NULL);
	if (p->ingress)
		l->ingress = p;
	l->room = true;
}

/* ---- owners ----------------------------------------------------------- */

/* sign 1: the number has another owner; -1: it has one owner less. */
static void
enter(struct ledger *l, struct numbers *in, uint32_t number, int sign)
{
	if (sign > 0) {
		numbers_take(in, number);
		return;
	}
	numbers_give_back(in, number);
	l->room = true;
}

static void
enter_address(struct ledger *l, const char *network_id, const char *cidr,
	      int sign)
{
	struct pool *p = ledger_pool(l, network_id);
	uint32_t address;

	if (p != NULL && pool_address(p, cidr, &address))
		enter(l, pool_numbers(p, address), address, sign);
}

/* Returns the index of the wish, or their count. */
static size_t
find_request(const struct ledger *l, const char *network_id, uint32_t address)
{
	size_t i = 0;

	while (i < l->request_count &&
	       (l->requests[i].address != address ||
		!str_eq(l->requests[i].network_id, network_id)))
		i++;
	return i;
}

bool
ledger_is_requested(const struct ledger *l, const struct pool *p,
		    uint32_t address)
{
	return find_request(l, p->network_id, address) < l->request_count;
}

static void
enter_request(struct ledger *l, const struct network_attachment_config *c,
	      int sign)
{
	struct ledger_request w = { 0 };
	struct ip ip;
	size_t at;

	if (!ip_parse(c->virtual_ip, &ip) || !ip_is_v4(&ip))
		return;
	snprintf(w.network_id, sizeof(w.network_id), "%s",
		 str_or(c->target, ""));
	w.address = ip_v4(&ip);
	at = find_request(l, w.network_id, w.address);
	if (sign > 0) {
		l->requests = mem_grow(l->requests, l->request_count,
				       &l->request_cap, sizeof(w));
		l->requests[l->request_count++] = w;
	} else if (at < l->request_count) {
		l->requests[at] = l->requests[--l->request_count];
	}
}

static void
enter_service(struct ledger *l, const struct service *s, int sign)
{
	const struct endpoint *e = &s->endpoint;

	for (uint32_t i = 0; i < s->spec.task.networks.count; i++)
		enter_request(l, &s->spec.task.networks.v[i], sign);
	for (uint32_t i = 0; i < e->ports.count; i++) {
		const struct port_config *c = &e->ports.v[i];

		if (c->publish_mode != PUBLISH_HOST &&
		    c->published_port <= UINT16_MAX)
			enter(l, &l->ports[port_protocol(c) - 1],
			      (uint32_t)c->published_port, sign);
		if (c->mesh_port != 0)
			enter(l, &l->ports[port_protocol(c) - 1],
			      port_in_mesh(c), sign);
	}
	for (uint32_t i = 0; i < e->virtual_ips.count; i++)
		enter_address(l, e->virtual_ips.v[i].network_id,
			      e->virtual_ips.v[i].addr, sign);
}

void
ledger_service(struct ledger *l, const struct service *before,
	       const struct service *after)
{
	if (after != NULL)
		enter_service(l, after, 1);
	if (before != NULL)
		enter_service(l, before, -1);
}

static void
enter_node(struct ledger *l, const struct node_object *n, int sign)
{
	for (uint32_t i = 0; i < n->attachments.count; i++) {
		const struct node_attachment *at = &n->attachments.v[i];
		struct pool *p = ledger_pool(l, at->network_id);

		if (p != NULL)
			p->nodes += (uint32_t)sign;
		enter_address(l, at->network_id, at->addr, sign);
	}
}

void
ledger_node(struct ledger *l, const struct node_object *before,
	    const struct node_object *after)
{
	if (after != NULL)
		enter_node(l, after, 1);
	if (before != NULL)
		enter_node(l, before, -1);
}

/* ---- tasks ------------------------------------------------------------ */

static const char *
address_of(const struct network_attachment *at)
{
	return at->addresses.count == 0 ? NULL : at->addresses.v[0];
}

static void
enter_task(struct ledger *l, const struct task *t, int sign)
{
	for (uint32_t i = 0; i < t->networks.count; i++)
		enter_address(l, t->networks.v[i].network_id,
			      address_of(&t->networks.v[i]), sign);
}

static void
see_task(struct ledger *l, const struct task *t)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const struct network_attachment *at = &t->networks.v[i];
		struct pool *p = ledger_pool(l, at->network_id);
		uint32_t address;

		if (p != NULL && pool_address(p, address_of(at), &address))
			pool_saw(p, t->head.made, address);
	}
}

/* The deleted task may have been the newest of its networks. */
static void
lose_task(struct ledger *l, const struct task *t)
{
	for (uint32_t i = 0; i < t->networks.count; i++) {
		struct pool *p = ledger_pool(l, t->networks.v[i].network_id);

		if (p != NULL && p->last_made == t->head.made)
			l->stale = p->last_is_stale = true;
	}
}

static bool
same_addresses(const struct task *a, const struct task *b)
{
	if (a->networks.count != b->networks.count)
		return false;
	for (uint32_t i = 0; i < a->networks.count; i++)
		if (!str_eq(a->networks.v[i].network_id,
			    b->networks.v[i].network_id) ||
		    !str_eq(address_of(&a->networks.v[i]),
			    address_of(&b->networks.v[i])))
			return false;
	return true;
}

void
ledger_task(struct ledger *l, const struct task *before,
	    const struct task *after)
{
	bool kept = before != NULL && task_keeps_addresses(before);
	bool keeps = after != NULL && task_keeps_addresses(after);
	bool same = before != NULL && after != NULL &&
		    same_addresses(before, after);

	if (same && kept == keeps)
		return;
	if (keeps)
		enter_task(l, after, 1);
	if (kept)
		enter_task(l, before, -1);
	if (same)
		return;
	if (before != NULL)
		lose_task(l, before);
	if (after != NULL)
		see_task(l, after);
}

/* Searches all tasks for the newest one of networks that lost theirs. */
static void
find_newest(struct ledger *l)
{
	size_t count = state_count(l->state, OBJECT_TASK);

	if (!l->stale)
		return;
	for (size_t i = 0; i < l->count; i++)
		if (l->v[i]->last_is_stale)
			l->v[i]->last_made = l->v[i]->last = 0;
	for (size_t i = 0; i < count; i++)
		see_task(l, state_at(l->state, OBJECT_TASK, i));
	for (size_t i = 0; i < l->count; i++)
		l->v[i]->last_is_stale = false;
	l->stale = false;
}

/* ---- allocating ------------------------------------------------------- */

static void
note(struct ledger *l, struct ledger_entry e)
{
	numbers_take(e.in, e.number);
	l->step = mem_grow(l->step, l->step_count, &l->step_cap,
			   sizeof(struct ledger_entry));
	l->step[l->step_count++] = e;
}

bool
ledger_give(struct ledger *l, struct pool *p, uint32_t *ret)
{
	uint32_t after;

	find_newest(l);
	after = p->step_last != 0 ? p->step_last : p->last;
	if (!numbers_next(&p->numbers, after, ret))
		return false;
	for (size_t i = 0;
	     i < l->request_count && ledger_is_requested(l, p, *ret); i++)
		check(numbers_next(&p->numbers, *ret, ret));
	p->step_last = *ret;
	note(l, (struct ledger_entry){ &p->numbers, p, *ret, false });
	return true;
}

bool
ledger_give_at(struct ledger *l, struct pool *p, uint32_t address)
{
	struct numbers *in = pool_numbers(p, address);

	if (!numbers_may_give(in, address))
		return false;
	note(l, (struct ledger_entry){ in, p, address, false });
	return true;
}

bool
ledger_give_node(struct ledger *l, struct pool *p, uint32_t *ret)
{
	if (!ledger_give(l, p, ret))
		return false;
	l->step[l->step_count - 1].node = true;
	p->nodes++;
	return true;
}

bool
ledger_give_port(struct ledger *l, int protocol, uint32_t published,
		 uint32_t *ret)
{
	struct numbers *in;

	check(protocol >= PROTO_TCP && protocol <= PORT_PROTOCOLS);
	in = &l->ports[protocol - 1];
	*ret = published;
	if (published != 0 && numbers_has(in, published))
		return false;
	if (published == 0 &&
	    (!numbers_next(in, PORT_DYNAMIC_FIRST - 1, ret) ||
	     *ret < PORT_DYNAMIC_FIRST || *ret > PORT_DYNAMIC_LAST))
		return false;
	note(l, (struct ledger_entry){ .in = in, .number = *ret });
	return true;
}

bool
ledger_give_mesh_port(struct ledger *l, int protocol, uint32_t *ret)
{
	check(protocol >= PROTO_TCP && protocol <= PORT_PROTOCOLS);
	return numbers_next(&l->ports[protocol - 1], PORT_IN_MESH_FIRST - 1,
			    ret) &&
	       ledger_give_port(l, protocol, *ret, ret);
}

bool
ledger_has_port(const struct ledger *l, const struct port_config *p)
{
	return numbers_has(&l->ports[port_protocol(p) - 1],
			   (uint32_t)p->published_port);
}

void
ledger_step_end(struct ledger *l)
{
	for (size_t i = 0; i < l->step_count; i++) {
		struct ledger_entry *e = &l->step[i];

		numbers_give_back(e->in, e->number);
		if (e->pool != NULL)
			e->pool->step_last = 0;
		if (e->pool != NULL && e->node)
			e->pool->nodes--;
	}
	l->step_count = 0;
}
