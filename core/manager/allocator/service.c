/*
 * service.c - allocates the ports that services publish in the
 * routing mesh, and a virtual address on each of their networks.
 *
 * A service keeps its ports and addresses as long as its spec wants them. If
 * one cannot be allocated, it is left out, and the service's new tasks wait and
 * say why. So two services can exchange their ports.
 */
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/allocator/allocator.h"
#include "core/manager/controllers_impl.h"
#include "core/model/net_item.h"
#include "core/base/hash.h"
#include "core/model/stack/behavior.h"
#include "core/model/naming.h"

#define USUAL_RANGE 250 /* addresses; see give_usual_vip() */

/* Compares what a service should have with what it has. */
struct fit {
	struct controllers *m;
	struct plan *p;
	const struct service *s; /* including the changes of this step */
	struct endpoint want;	 /* allocated in the plan's arena */
	bool is_short;
	struct err why; /* if is_short: the first reason */
};

static void
note_missing(struct fit *f, const char *why)
{
	if (!f->is_short)
		err_set(&f->why, -1, "%s", why);
	f->is_short = true;
}

/* ---- ports ------------------------------------------------------------ */

static bool
is_mesh(const struct port_config *c)
{
	return c->publish_mode != PUBLISH_HOST;
}

static bool
same_published(const struct port_config *a, const struct port_config *b)
{
	return is_mesh(a) && is_mesh(b) &&
	       a->published_port == b->published_port &&
	       port_protocol(a) == port_protocol(b);
}

/* Returns a port of v with the same number in the mesh, or NULL. */
static const struct port_config *
listed(const struct port_config *v, uint32_t count,
       const struct port_config *port)
{
	for (uint32_t i = 0; i < count; i++)
		if (same_published(&v[i], port))
			return &v[i];
	return NULL;
}

static bool
clashes(const struct endpoint *e, const struct port_config *port)
{
	for (uint32_t i = 0; i < e->ports.count; i++)
		if (is_mesh(&e->ports.v[i]) &&
		    port_clashes(&e->ports.v[i], port))
			return true;
	return false;
}

static bool
has_at_address(const struct endpoint *e, const struct port_config *port)
{
	for (uint32_t i = 0; i < e->ports.count; i++)
		if (same_published(&e->ports.v[i], port) &&
		    str_eq(str_or(e->ports.v[i].host_ip, ""),
			   str_or(port->host_ip, "")))
			return true;
	return false;
}

/* Returns the name of another service that has the port at one of its
 * addresses, or gets it in this step; or NULL. */
static const char *
port_owner(const struct fit *f, const struct port_config *port)
{
	if (!ledger_has_port(&f->m->ledger, port))
		return NULL;
	state_each (struct service, o, f->m->state, OBJECT_SERVICE)
		if (!str_eq(o->head.id, f->s->head.id) &&
		    (clashes(&o->endpoint, port) ||
		     clashes(&plan_service(f->p, o)->endpoint, port)))
			return str_or(o->spec.name, o->head.id);
	return NULL;
}

static void
note_missing_port(struct fit *f, const struct port_config *port)
{
	static const char *const words[] = { "", "tcp", "udp", "sctp" };
	struct arena *a = &f->p->arena;

	if (port->published_port == 0)
		note_missing(
			f,
			arena_printf(a, "no %s port is free between %d and %d",
				     words[port_protocol(port)],
				     PORT_DYNAMIC_FIRST, PORT_DYNAMIC_LAST));
	else
		note_missing(
			f,
			arena_printf(a,
				     "port %d/%s is already published by "
				     "service %s",
				     (int)port->published_port,
				     words[port_protocol(port)],
				     str_or(port_owner(f, port), "another")));
}

/* Allocates the number under which the mesh knows a port. */
static bool
give_number(struct fit *f, struct port_config *port)
{
	struct ledger *l = &f->m->ledger;
	uint32_t got;

	if (port->published_port > UINT16_MAX)
		return false;
	if (ledger_give_port(l, port_protocol(port),
			     (uint32_t)port->published_port, &got))
		return true;
	if (!ledger_give_mesh_port(l, port_protocol(port), &got))
		return false;
	port->mesh_port = got;
	return true;
}

/* Allocates a port that was requested by number. twin is that port at another
 * address, if this step has allocated it; or NULL. */
static bool
give_asked(struct fit *f, struct port_config *port,
	   const struct port_config *twin)
{
	const struct endpoint *has = &f->s->endpoint;

	if (!is_mesh(port))
		return true;
	if (twin == NULL)
		twin = listed(has->ports.v, has->ports.count, port);
	if (twin != NULL)
		port->mesh_port = twin->mesh_port;
	if ((has_at_address(has, port) || port_owner(f, port) == NULL) &&
	    (twin != NULL || give_number(f, port)))
		return true;
	note_missing_port(f, port);
	return false;
}

/* Allocates any port: the service's previous one if possible. */
static bool
give_any(struct fit *f, const struct port_config *v, uint32_t count,
	 struct port_config *port)
{
	const struct endpoint *has = &f->s->endpoint;
	uint32_t got;

	for (uint32_t i = 0; i < has->ports.count; i++) {
		const struct port_config *c = &has->ports.v[i];

		if (!is_mesh(c) || c->published_port == 0 ||
		    !str_eq(c->name, port->name) ||
		    c->target_port != port->target_port ||
		    port_protocol(c) != port_protocol(port) ||
		    listed(v, count, c) != NULL)
			continue;
		port->published_port = c->published_port;
		port->mesh_port = c->mesh_port;
		if (has_at_address(has, port) || port_owner(f, port) == NULL)
			return true;
		port->published_port = port->mesh_port = 0;
	}
	if (ledger_give_port(&f->m->ledger, port_protocol(port), 0, &got)) {
		port->published_port = got;
		return true;
	}
	note_missing_port(f, port);
	return false;
}

/* Returns port i at another address, if that is allocated already; or NULL. */
static const struct port_config *
given_twin(const struct port_config *v, const bool *given, uint32_t i)
{
	for (uint32_t k = 0; k < i && !str_empty(v[i].host_ip); k++)
		if (given[k] && same_published(&v[k], &v[i]))
			return &v[k];
	return NULL;
}

/* Keeps the order of the spec. Ports with a number are allocated first. */
static void
fit_ports(struct fit *f)
{
	const struct endpoint_spec *spec = f->s->spec.endpoint;
	uint32_t count = spec != NULL ? spec->ports.count : 0, kept = 0;
	struct port_config *v = arena_array(&f->p->arena, count, sizeof(*v));
	bool *given = arena_array(&f->p->arena, count, sizeof(bool));

	for (uint32_t i = 0; i < count; i++) {
		v[i] = spec->ports.v[i];
		if (!is_mesh(&v[i]) || v[i].published_port != 0)
			given[i] =
				give_asked(f, &v[i], given_twin(v, given, i));
	}
	for (uint32_t i = 0; i < count; i++)
		if (is_mesh(&v[i]) && v[i].published_port == 0)
			given[i] = give_any(f, v, count, &v[i]);
	for (uint32_t i = 0; i < count; i++)
		if (given[i])
			v[kept++] = v[i];
	f->want.ports.v = v;
	f->want.ports.count = kept;
}

/* ---- virtual addresses ------------------------------------------------ */

static const char *
vip_of(const struct endpoint *e, const char *network_id)
{
	for (uint32_t i = 0; i < e->virtual_ips.count; i++)
		if (str_eq(e->virtual_ips.v[i].network_id, network_id))
			return e->virtual_ips.v[i].addr;
	return NULL;
}

/* Returns the service's address if it may keep it. It gives up one that another
 * service asks for. */
static const char *
kept_vip(const struct fit *f, const struct pool *pool, uint32_t requested)
{
	const char *addr = vip_of(&f->s->endpoint, pool->network_id);
	uint32_t address;

	if (addr == NULL || !pool_address(pool, addr, &address))
		return requested == 0 ? addr : NULL;
	if (requested != 0)
		return requested == address ? addr : NULL;
	return ledger_is_requested(&f->m->ledger, pool, address) &&
			       numbers_free(&pool->numbers) >
				       f->m->ledger.request_count
		       ? NULL
		       : addr;
}

/* Makes the service that has the address release it. */
static void
claim_vip(struct fit *f, const struct network *n, const char *addr)
{
	state_each (struct service, o, f->m->state, OBJECT_SERVICE) {
		struct watched *w = map_get(&f->m->index, o->head.id);

		if (w == NULL ||
		    !str_eq(vip_of(&o->endpoint, n->head.id), addr))
			continue;
		w->endpoint_due = f->m->endpoints_due = true;
		watched_queue(f->m, w);
	}
}

/* Returns the new address, or NULL. wish 0: any. */
static const char *
give_vip(struct fit *f, const struct network *n, struct pool *pool,
	 uint32_t requested)
{
	struct arena *a = &f->p->arena;
	char text[IP_TEXT_MAX];
	struct err e;

	if (requested != 0 ? ledger_give_at(&f->m->ledger, pool, requested)
			   : ledger_give(&f->m->ledger, pool, &requested))
		return pool_text(pool, requested, a);
	if (requested == 0) {
		allocator_is_full(f->m, pool, &e);
		note_missing(f, e.msg);
		return NULL;
	}
	claim_vip(f, n, pool_text(pool, requested, a));
	ip_v4_format(requested, text);
	note_missing(
		f, arena_printf(
			   a,
			   "address %s of network %s is in use: choose another "
			   "one, or remove the stack and deploy it again",
			   text, n->name));
	return NULL;
}

/* A proxy such as nginx remembers an address while its service is removed and
 * created again. So the search for a free address begins at one that follows
 * from the service's name. It covers the upper half of the first /24, which
 * tasks reach last. Returns NULL if that range is full. */
static const char *
give_usual_vip(struct fit *f, struct pool *pool)
{
	const char *name = f->s->spec.name;
	const uint64_t hash = hash_add(HASH_BEGIN, name, strlen(name));
	const uint32_t half =
		(uint32_t)min_u64(pool->numbers.count, USUAL_RANGE) / 2;

	if (pool->ingress ||
	    !behavior_has(&f->s->spec.labels, BEHAVIOR_HAS_STABLE_VIP))
		return NULL;
	for (uint32_t i = 0; i < half; i++) {
		const uint32_t address = pool->numbers.first + half +
					 (uint32_t)((hash % half + i) % half);

		if (!ledger_is_requested(&f->m->ledger, pool, address) &&
		    ledger_give_at(&f->m->ledger, pool, address))
			return pool_text(pool, address, &f->p->arena);
	}
	return NULL;
}

/* fixed is the address that the spec asks for, or NULL. */
static void
fit_vip(struct fit *f, const struct network *n, const char *fixed)
{
	struct pool *pool = ledger_pool(&f->m->ledger, n->head.id);
	uint32_t requested = 0;
	const char *addr;
	struct ip ip;

	if (vip_of(&f->want, n->head.id) != NULL)
		return;
	if (pool == NULL) {
		note_missing(
			f, allocator_no_subnet(f->m, n->head.id, &f->p->arena));
		return;
	}
	if (ip_parse(fixed, &ip) && ip_is_v4(&ip))
		requested = ip_v4(&ip);
	addr = kept_vip(f, pool, requested);
	if (addr == NULL && requested == 0)
		addr = give_usual_vip(f, pool);
	if (addr == NULL)
		addr = give_vip(f, n, pool, requested);
	if (addr != NULL)
		f->want.virtual_ips.v[f->want.virtual_ips.count++] =
			(struct virtual_ip){ n->head.id, addr };
}

/* The tasks of the last version that worked stay reachable on its networks. */
static void
keep_vips(struct fit *f, const struct task_spec *of)
{
	for (uint32_t i = 0; i < of->networks.count; i++) {
		const char *id = of->networks.v[i].target;
		const char *addr = vip_of(&f->s->endpoint, id);

		if (addr != NULL && vip_of(&f->want, id) == NULL &&
		    ledger_pool(&f->m->ledger, id) != NULL)
			*array_add(&f->want.virtual_ips, &f->p->arena) =
				(struct virtual_ip){ id, addr };
	}
}

static void
fit_vips(struct fit *f)
{
	const struct service_spec *spec = &f->s->spec;
	const struct network *n;

	f->want.virtual_ips.v =
		arena_array(&f->p->arena, spec->task.networks.count + 1,
			    sizeof(struct virtual_ip));
	if (spec->endpoint != NULL && spec->endpoint->mode == ENDPOINT_DNSRR)
		return;
	for (uint32_t i = 0; i < spec->task.networks.count; i++) {
		const char *id = spec->task.networks.v[i].target;

		n = state_get(f->m->state, OBJECT_NETWORK, id);
		if (n == NULL)
			note_missing(
				f, allocator_no_subnet(f->m, id, &f->p->arena));
		else if (network_is_overlay(n))
			fit_vip(f, n, spec->task.networks.v[i].virtual_ip);
	}
	n = endpoint_uses_ingress(spec->endpoint, &spec->task)
		    ? allocator_ingress(f->m)
		    : NULL;
	if (n != NULL)
		fit_vip(f, n, NULL);
	if (f->s->fallback != NULL)
		keep_vips(f, &f->s->fallback->spec.task);
}

/* ---- one service ------------------------------------------------------ */

static bool
same_ports(const struct endpoint *a, const struct endpoint *b)
{
	if (a->ports.count != b->ports.count)
		return false;
	for (uint32_t i = 0; i < a->ports.count; i++)
		if (!model_equal(&port_config_type, &a->ports.v[i],
				 &b->ports.v[i]))
			return false;
	return true;
}

static bool
same_endpoint(const struct endpoint *a, const struct endpoint *b)
{
	if (a->virtual_ips.count != b->virtual_ips.count)
		return false;
	for (uint32_t i = 0; i < a->virtual_ips.count; i++)
		if (!str_eq(a->virtual_ips.v[i].network_id,
			    b->virtual_ips.v[i].network_id) ||
		    !str_eq(a->virtual_ips.v[i].addr, b->virtual_ips.v[i].addr))
			return false;
	return same_ports(a, b) &&
	       model_equal(&endpoint_spec_type, &a->spec, &b->spec);
}

static void
set_endpoint(struct service *s, const struct endpoint *want)
{
	struct arena *a = object_arena(s);
	struct endpoint *to = &s->endpoint;
	uint32_t vips = want->virtual_ips.count, ports = want->ports.count;

	*to = (struct endpoint){ 0 };
	model_copy(&endpoint_spec_type, &want->spec, a, &to->spec);
	to->ports.v = arena_array(a, ports, sizeof(*to->ports.v));
	to->ports.count = ports;
	for (uint32_t i = 0; i < ports; i++)
		model_copy(&port_config_type, &want->ports.v[i], a,
			   &to->ports.v[i]);
	to->virtual_ips.v = arena_array(a, vips, sizeof(*to->virtual_ips.v));
	to->virtual_ips.count = vips;
	for (uint32_t i = 0; i < vips; i++) {
		const struct virtual_ip *v = &want->virtual_ips.v[i];

		to->virtual_ips.v[i] =
			(struct virtual_ip){ arena_strdup(a, v->network_id),
					     arena_strdup(a, v->addr) };
	}
}

void
allocator_endpoint(struct controllers *m, struct plan *p, struct watched *w)
{
	const struct service *s = state_get(m->state, OBJECT_SERVICE, w->id);
	struct fit f = { .m = m, .p = p };

	mem_free(w->endpoint_why);
	w->endpoint_why = NULL;
	w->endpoint_due = false;
	if (s == NULL)
		return;
	f.s = plan_service(p, s);
	fit_ports(&f);
	fit_vips(&f);
	if (s->spec.endpoint != NULL &&
	    (f.want.virtual_ips.count > 0 || s->spec.endpoint->ports.count > 0))
		f.want.spec = *s->spec.endpoint;
	f.want.spec.routes = (struct route_specs){ 0 };
	if (f.is_short) {
		w->endpoint_why = mem_strdup(f.why.msg);
		m->awaits_allocation = true;
	}
	if (same_endpoint(&f.want, &f.s->endpoint))
		return;
	set_endpoint(plan_service_edit(p, s), &f.want);
	w->endpoint_in_flight = true;
}

/* ---- all services ----------------------------------------------------- */

void
allocator_services(struct controllers *m, struct plan *p)
{
	if (!m->endpoints_due)
		return;
	m->endpoints_due = false;
	list_each (it, &m->todo) {
		struct watched *w = container_of(it, struct watched, todo);

		if (!w->endpoint_due)
			continue;
		if (plan_is_full(p)) {
			m->endpoints_due = true;
			return;
		}
		allocator_endpoint(m, p, w);
	}
}
