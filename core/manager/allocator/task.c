/*
 * task.c - allocates what tasks need before they are placed: an
 * address on each of their networks. Ports published on hosts and the
 * predefined networks need nothing.
 *
 * A task gets all of its addresses or none. While no node is attached to a
 * network, its last address is reserved for the node that the first task will
 * be placed on.
 */

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/manager/allocator/allocator.h"
#include "core/manager/controllers_impl.h"
#include "core/model/net_item.h"

/* ---- reasons ---------------------------------------------------------- */

const char *
allocator_no_subnet(const struct controllers *m, const char *network_id,
		    struct arena *a)
{
	const struct network *n =
		state_get(m->state, OBJECT_NETWORK, network_id);

	if (n == NULL)
		return arena_printf(a, "network %s not found", network_id);
	if (str_empty(n->why))
		return arena_printf(a, "network %s has no subnet yet", n->name);
	return arena_printf(a, "network %s has no subnet: %s", n->name, n->why);
}

void
allocator_is_full(const struct controllers *m, const struct pool *p,
		  struct err *ret)
{
	const struct network *n =
		state_get(m->state, OBJECT_NETWORK, p->network_id);
	uint32_t size = pool_size(p);
	uint32_t used = p->numbers.taken - p->withheld;
	char text[IP_TEXT_MAX];

	ip_v4_format(p->base, text);
	err_set(ret, -1,
		"could not find an available IP on network %s (%s/%u: %u of "
		"%u addresses in use%s)",
		n != NULL ? n->name : p->network_id, text, p->bits, used, size,
		used < size ? ", and the last one is reserved for a node" : "");
}

const struct network *
allocator_ingress(const struct controllers *m)
{
	const struct state *s = m->state;

	if (m->ledger.ingress != NULL)
		return state_get(s, OBJECT_NETWORK,
				 m->ledger.ingress->network_id);
	state_each (struct network, n, s, OBJECT_NETWORK)
		if (n->ingress)
			return n;
	return NULL;
}

/* ---- one task --------------------------------------------------------- */

struct need { /* a task's need on one network */
	struct pool *pool;
	const struct network_attachment_config *config; /* NULL: ingress */
	uint32_t former; /* see former_address() */
};

/* Returns the requested address; 0: any. */
static uint32_t
address_of(const struct need *w)
{
	struct ip ip;

	return w->config != NULL && !str_empty(w->config->address) &&
			       ip_parse(w->config->address, &ip) &&
			       ip_is_v4(&ip)
		       ? ip_v4(&ip)
		       : 0;
}

/* Writes all pools that a task needs into v. Returns their count, or -1 if the
 * task must wait. */
static int
needs_of(const struct controllers *m, const struct task *t, struct need *v,
	 struct arena *a, struct err *e)
{
	const struct network *n;
	int count = 0;

	for (uint32_t i = 0; i < t->spec.networks.count; i++) {
		const struct network_attachment_config *c =
			&t->spec.networks.v[i];
		bool twice = false;

		n = state_get(m->state, OBJECT_NETWORK, c->target);
		if (n != NULL && !network_is_overlay(n))
			continue;
		v[count] = (struct need){ ledger_pool(&m->ledger, c->target), c,
					  0 };
		if (v[count].pool == NULL)
			return err_set(e, -1, "%s",
				       allocator_no_subnet(m, c->target, a));
		for (int k = 0; k < count; k++)
			twice |= v[k].pool == v[count].pool;
		count += !twice;
	}
	n = endpoint_uses_ingress(t->endpoint, &t->spec) ? allocator_ingress(m)
							 : NULL;
	if (n == NULL)
		return count;
	v[count] =
		(struct need){ ledger_pool(&m->ledger, n->head.id), NULL, 0 };
	if (v[count].pool == NULL)
		return err_set(e, -1, "%s",
			       allocator_no_subnet(m, n->head.id, a));
	return count + 1;
}

static bool
has_room(const struct controllers *m, const struct need *w, struct err *e)
{
	struct pool *p = w->pool;
	uint32_t address = address_of(w), needed = p->nodes == 0;
	const struct numbers *in = pool_numbers(p, address);

	needed += address == 0 || in == &p->numbers;
	if (numbers_free(&p->numbers) < needed)
		allocator_is_full(m, p, e);
	else if (address != 0 && !numbers_may_give(in, address))
		err_set(e, -1, "address %s is in use", w->config->address);
	else
		return true;
	return false;
}

/* Returns the address that t's container had before its restart, if that is
 * free; or 0. */
static uint32_t
former_address(const struct controllers *m, const struct task *t,
	       const struct pool *p)
{
	const struct task *last = succession_previous(m->state, t);

	for (uint32_t i = 0; last != NULL && i < last->networks.count; i++) {
		const struct network_attachment *x = &last->networks.v[i];
		uint32_t address;

		if (str_eq(x->network_id, p->network_id) &&
		    x->addresses.count > 0 &&
		    pool_address(p, x->addresses.v[0], &address) &&
		    numbers_may_give(&p->numbers, address) &&
		    !ledger_is_requested(&m->ledger, p, address))
			return address;
	}
	return 0;
}

static void
attach(struct controllers *m, const struct need *w, struct arena *a,
       struct network_attachment *at)
{
	const struct strings *aliases =
		w->config != NULL ? &w->config->aliases : NULL;
	uint32_t address = address_of(w) ?: w->former;

	check(address != 0 ? ledger_give_at(&m->ledger, w->pool, address)
			   : ledger_give(&m->ledger, w->pool, &address));
	*at = (struct network_attachment){
		.network_id = arena_strdup(a, w->pool->network_id),
	};
	at->addresses.v = arena_array(a, 1, sizeof(*at->addresses.v));
	at->addresses.v[at->addresses.count++] = pool_text(w->pool, address, a);
	if (aliases == NULL)
		return;
	at->aliases.v = arena_array(a, aliases->count, sizeof(*at->aliases.v));
	at->aliases.count = aliases->count;
	for (uint32_t i = 0; i < aliases->count; i++)
		at->aliases.v[i] = arena_strdup(a, aliases->v[i]);
}

/* Returns false if the task must wait; e says why. */
static bool
give(struct controllers *m, struct plan *p, struct draft *d, struct err *e)
{
	const struct task *t = draft_task(d);
	struct need *v;
	struct task *to;
	int count;

	if (t->spec.networks.count == 0 && t->endpoint == NULL)
		return true;
	v = arena_array(&p->arena, t->spec.networks.count + 1, sizeof(*v));
	count = needs_of(m, t, v, &p->arena, e);
	if (count <= 0)
		return count == 0;
	for (int i = 0; i < count; i++)
		if (!has_room(m, &v[i], e))
			return false;
	for (int i = 0; i < count; i++)
		v[i].former = former_address(m, t, v[i].pool);
	to = plan_edit(p, d);
	to->networks.v = arena_array(object_arena(to), (size_t)count,
				     sizeof(*to->networks.v));
	to->networks.count = 0;
	for (int i = 0; i < count; i++)
		attach(m, &v[i], object_arena(to),
		       &to->networks.v[to->networks.count++]);
	return true;
}

bool
allocator_can_connect(const struct controllers *m,
		      const struct network_attachment_config *c)
{
	struct need w = { ledger_pool(&m->ledger, c->target), c, 0 };
	struct err ignored;

	return w.pool != NULL && has_room(m, &w, &ignored);
}

static bool
fills(const struct task *t, const struct pool *p)
{
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].network_id, p->network_id))
			return numbers_free(&p->numbers) == 0;
	return false;
}

bool
allocator_needs_room_of(const struct controllers *m, const struct task *t,
			const struct task *old)
{
	owned(arena_fini) struct arena a = { 0 };
	struct need *v =
		arena_array(&a, t->spec.networks.count + 1, sizeof(*v));
	struct err ignored;
	const int count = needs_of(m, t, v, &a, &ignored);
	bool is_short = false;

	for (int i = 0; i < count; i++) {
		if (fills(old, v[i].pool))
			is_short = true;
		else if (!has_room(m, &v[i], &ignored))
			return false;
	}
	return is_short;
}

void
allocator_connect(struct controllers *m,
		  const struct network_attachment_config *c, struct arena *a,
		  struct network_attachment *ret)
{
	attach(m, &(struct need){ ledger_pool(&m->ledger, c->target), c, 0 }, a,
	       ret);
}

/* The task waits and says why. Writes nothing if the reason is unchanged. */
static void
leave_new(struct controllers *m, struct plan *p, struct draft *d,
	  const char *why)
{
	const struct task_status *s = &draft_task(d)->status;

	m->awaits_allocation = true;
	if (!str_eq(s->err, why))
		plan_status(p, d, TASK_NEW, str_or(s->message, ""), why);
}

/* ---- all new tasks ---------------------------------------------------- */

/* Returns why the service's tasks must wait, or NULL if they need not. */
static const char *
service_why(struct controllers *m, struct plan *p, const char *service_id)
{
	struct watched *w = map_get(&m->index, str_or(service_id, ""));

	if (w == NULL)
		return NULL;
	if (w->endpoint_due)
		allocator_endpoint(m, p, w);
	return w->endpoint_why;
}

size_t
allocator_tasks(struct controllers *m, struct plan *p, struct draft **v,
		size_t count)
{
	const char *service_id = NULL, *why = NULL;
	size_t kept = 0;
	struct err e;

	for (size_t i = 0; i < count; i++) {
		const struct task *t = draft_task(v[i]);

		if (t->status.state > TASK_NEW) {
			v[kept++] = v[i];
			continue;
		}
		if (service_id == NULL || !str_eq(service_id, t->service_id)) {
			service_id = str_or(t->service_id, "");
			why = service_why(m, p, service_id);
		}
		if (why != NULL) {
			leave_new(m, p, v[i], why);
		} else if (!give(m, p, v[i], &e)) {
			leave_new(m, p, v[i], e.msg);
		} else {
			plan_status(p, v[i], TASK_PENDING,
				    "pending task scheduling", "");
			v[kept++] = v[i];
		}
	}
	return kept;
}
