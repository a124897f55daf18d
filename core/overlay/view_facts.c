/*
 * view_facts.c - derives the facts that this node's kernel must hold from the
 * contents of the view. All facts are computed again, so none can be forgotten:
 * a few milliseconds for a thousand services. For changed tasks on other nodes,
 * view_swap.c has a faster path.
 *
 * First, each network of this node becomes a struct net, which refers to its
 * part of the sorted items. Then come its facts, those of the tasks here, and
 * those of the host.
 */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/sorted.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/host/encryption.h"
#include "core/model/port.h"
#include "core/overlay/view_impl.h"

#define UNDERLAY_MTU 1500 /* of a node that has not reported its MTU */
#define UNDERLAY_MTU_MIN 1280
#define OVERHEAD_V4 50 /* VXLAN, UDP, IPv4 and inner Ethernet headers */
#define OVERHEAD_V6 70
#define IP_TCP 6
#define IP_UDP 17
#define IP_SCTP 132
#define NONE SIZE_MAX

struct span {
	struct view_item *const *v;
	size_t count;
};

struct net {
	const struct view_item *network, *own;
	struct span nodes, services, tasks; /* sorted by ID */
	uint32_t vni, mtu;
	bool ingress, encrypted;
	/* for each task, the index of its service, or NONE */
	size_t *service_of;
	/* for each service, its backends on responsive nodes */
	uint32_t *fresh;
	/* for each service, see struct member */
	const struct net_task **near;
};

/* The state of the computation. */
struct work {
	struct view *v;
	struct facts *to;
	struct net *nets; /* sorted by network ID */
	size_t net_count;
	struct arena arena;
};

static struct fact *
add(struct work *w, enum fact_kind kind, uint32_t vni)
{
	struct fact f;

	fact_init(&f, kind, vni);
	facts_add(w->to, &f);
	return &w->to->v[w->to->count - 1];
}

/* ---- the networks ------------------------------------------------------- */

static size_t
index_of(struct span s, const char *id)
{
	size_t at = sorted_place(s.count, i, strcmp(s.v[i]->i.id, id) < 0);

	return at < s.count && strcmp(s.v[at]->i.id, id) == 0 ? at : NONE;
}

static const struct view_item *
by_id(struct span s, const char *id)
{
	size_t at = index_of(s, id);

	return at != NONE ? s.v[at] : NULL;
}

static bool
is_up_to(const struct net_item *i, const char *network_id, int type)
{
	int c = strcmp(i->network_id, network_id);

	return c < 0 || (c == 0 && i->type <= type);
}

/* Returns the index after the last item of that network and type. */
static size_t
end_of_type(const struct view *v, const char *network_id, int type)
{
	return sorted_place(v->count, i,
			    is_up_to(&v->items[i]->i, network_id, type));
}

static struct span
items_of(const struct view *v, const char *network_id, int type)
{
	size_t begin = end_of_type(v, network_id, type - 1);

	return (struct span){ v->items + begin,
			      end_of_type(v, network_id, type) - begin };
}

/* Frames must fit everywhere, so the node with the lowest MTU decides. */
static uint32_t
mtu_of(const struct view *v, const struct net *n)
{
	uint64_t mtu = UINT64_MAX;

	if (n->network->i.network->mtu != 0)
		return (uint32_t)min_u64(n->network->i.network->mtu,
					 UINT16_MAX);
	for (size_t i = 0; i < n->nodes.count; i++) {
		uint64_t m = n->nodes.v[i]->i.node->mtu;

		mtu = min_u64(mtu, m != 0 ? m : UNDERLAY_MTU);
	}
	mtu = min_u64(max_u64(mtu, UNDERLAY_MTU_MIN), UINT16_MAX);
	mtu -= ip_is_v4(&n->own->vtep) ? OVERHEAD_V4 : OVERHEAD_V6;
	if (n->encrypted && view_esp_port(v) != 0)
		mtu -= ENCRYPTION_UDP_OVERHEAD;
	if (n->encrypted)
		mtu = (mtu - ENCRYPTION_OVERHEAD) & ~UINT64_C(3);
	return (uint32_t)mtu;
}

static enum doubt
doubt_of(const struct work *w, const struct net_task *t)
{
	return view_doubts(w->v, str_or(t->node_id, ""));
}

static bool
prefers_local(const struct view_item *service)
{
	return service != NULL && service->i.service->balance == BALANCE_LOCAL;
}

/* Counts the running backends of each service on nodes that respond. */
static void
count_fresh(struct work *w, struct net *n)
{
	n->service_of =
		arena_array(&w->arena, n->tasks.count, sizeof(*n->service_of));
	n->fresh = arena_array(&w->arena, n->services.count, sizeof(*n->fresh));
	n->near = arena_array(&w->arena, n->services.count, sizeof(*n->near));
	for (size_t i = 0; i < n->tasks.count; i++) {
		const struct net_task *t = n->tasks.v[i]->i.task;
		size_t s = index_of(n->services, str_or(t->service_id, ""));

		n->service_of[i] = s;
		if (s != NONE && t->state == NET_TASK_UP &&
		    doubt_of(w, t) == DOUBT_NONE)
			n->fresh[s]++;
		if (s != NONE && t->state == NET_TASK_UP &&
		    prefers_local(n->services.v[s]) &&
		    str_eq(t->node_id, w->v->node_id))
			n->near[s] = t;
	}
}

/* Returns whether the cluster's setting encrypts the traffic of these nodes. */
static bool
setting_applies(const struct view *v, struct span nodes)
{
	bool is_public = false;

	for (size_t i = 0;
	     v->encryption == ENCRYPTION_AUTO && !is_public && i < nodes.count;
	     i++)
		is_public =
			nodes.v[i]->has_vtep && ip_is_public(&nodes.v[i]->vtep);
	return encryption_applies((enum encryption)v->encryption, nodes.count,
				  is_public);
}

/* All nodes are on the ingress network. Following it, the other networks do not
 * switch between plain and encrypted whenever a task moves. */
static bool
encrypts_ingress(const struct view *v)
{
	for (size_t i = 0; v->encryption != ENCRYPTION_OFF && i < v->count;
	     i++) {
		const struct net_item *x = &v->items[i]->i;

		if (x->type == OBJECT_NETWORK && x->network->ingress)
			return setting_applies(
				v, items_of(v, x->network_id, OBJECT_NODE));
	}
	return false;
}

/* Returns false if this node is not on the network. v must be swept. */
static bool
net_read(const struct view *v, const char *id, struct net *ret)
{
	struct span networks = items_of(v, id, OBJECT_NETWORK);
	struct net n = { .nodes = items_of(v, id, OBJECT_NODE),
			 .services = items_of(v, id, OBJECT_SERVICE),
			 .tasks = items_of(v, id, OBJECT_TASK) };

	n.network = networks.count > 0 ? networks.v[0] : NULL;
	n.own = by_id(n.nodes, v->node_id);
	if (n.network == NULL || !view_network_is_whole(n.network, n.own))
		return false;
	n.vni = (uint32_t)n.network->i.network->vni;
	n.ingress = n.network->i.network->ingress;
	n.encrypted = n.network->i.network->encrypted || v->encrypts_ingress ||
		      setting_applies(v, n.nodes);
	*ret = n;
	return true;
}

static void
find_nets(struct work *w)
{
	struct view *v = w->v;
	size_t count = 0;

	view_sweep(v);
	v->encrypts_ingress = encrypts_ingress(v);
	for (size_t i = 0; i < v->count; i++)
		count += v->items[i]->i.type == OBJECT_NETWORK;
	w->nets = arena_array(&w->arena, count, sizeof(*w->nets));
	for (size_t i = 0; i < v->count; i++) {
		struct net *n = &w->nets[w->net_count];

		if (v->items[i]->i.type != OBJECT_NETWORK ||
		    !net_read(v, v->items[i]->i.network_id, n) ||
		    n->network != v->items[i])
			continue;
		n->mtu = mtu_of(v, n);
		count_fresh(w, n);
		w->net_count++;
	}
}

static const struct net *
net_of(const struct work *w, const char *network_id)
{
	for (size_t i = 0; i < w->net_count; i++)
		if (str_eq(w->nets[i].network->i.network_id, network_id))
			return &w->nets[i];
	return NULL;
}

/* ---- the facts of a network --------------------------------------------- */

uint16_t
view_vxlan_port(const struct view *v)
{
	return v->data_path_port != 0 ? v->data_path_port : DATA_PATH_PORT;
}

static void
add_space(struct work *w, const struct net *n)
{
	const struct view *v = w->v;
	struct fact *f = add(w, FACT_SPACE, n->vni);

	f->value.mtu = n->mtu;
	f->value.port = view_vxlan_port(v);
	f->value.vtep = n->own->vtep;
	if (n->encrypted)
		f->value.flags |= FACT_ENCRYPTED;
	if (!n->ingress)
		return;
	f->value.flags |= FACT_INGRESS;
	f->value.leg = v->leg;
	f->value.leg_bits = v->leg_bits;
	view_gate_addresses(v, n->vni, w->to);
}

static void
add_sender(struct work *w, const struct net *n, struct ip from)
{
	struct fact *f = add(w, FACT_SENDER, n->vni);

	f->key.port = view_vxlan_port(w->v);
	f->key.ip = from;
}

static void
add_address(struct work *w, const struct net *n, const struct ip *ip,
	    unsigned bits)
{
	struct fact *f = add(w, FACT_ADDRESS, n->vni);

	f->key.ip = *ip;
	f->value.bits = (uint16_t)bits;
}

/* Both ends of a tunnel need addresses of the same family. */
static bool
is_reached(const struct net *n, const struct view_item *node)
{
	return node->has_vtep &&
	       ip_is_v4(&node->vtep) == ip_is_v4(&n->own->vtep);
}

static void
add_senders(struct work *w, const struct net *n)
{
	add_sender(w, n, ip_any(&n->own->vtep));
	for (size_t i = 0; i < n->nodes.count; i++)
		if (n->nodes.v[i] != n->own && is_reached(n, n->nodes.v[i]))
			add_sender(w, n, n->nodes.v[i]->vtep);
}

static void
add_peer(struct work *w, const struct net *n, const struct view_item *x,
	 const struct view_item *node)
{
	struct fact *f;

	if (!x->has_addr || node == NULL || node == n->own ||
	    !is_reached(n, node))
		return;
	/* nothing may reach another node unencrypted */
	if (n->encrypted && w->v->key_count == 0)
		return;
	f = add(w, FACT_PEER, n->vni);
	f->key.ip = x->addr.ip;
	f->value.vtep = node->vtep;
	if (x != node && view_is_given_up(w->v, x->i.task))
		f->value.flags = FACT_LOST;
}

static void
add_callers(struct work *w, const struct net *n)
{
	for (size_t i = 0; n->ingress && i < n->nodes.count; i++) {
		const struct view_item *x = n->nodes.v[i];

		if (x != n->own && x->has_addr && is_reached(n, x))
			add(w, FACT_CALLER, n->vni)->key.ip = x->addr.ip;
	}
}

static void
add_nodes(struct work *w, const struct net *n)
{
	for (size_t i = 0; i < n->nodes.count; i++)
		add_peer(w, n, n->nodes.v[i], n->nodes.v[i]);
}

/* ---- load balancing ----------------------------------------------------- */

static uint8_t
ip_protocol(int protocol)
{
	if (protocol == PROTO_UDP)
		return IP_UDP;
	return protocol == PROTO_SCTP ? IP_SCTP : IP_TCP;
}

/* Returns true for ports of the routing mesh. Ports in host mode belong to the
 * task. */
static bool
is_meshed(const struct port_config *p)
{
	return p->publish_mode != PUBLISH_HOST && p->published_port > 0 &&
	       p->published_port <= UINT16_MAX && p->target_port > 0 &&
	       p->target_port <= UINT16_MAX;
}

/* Returns the service's port with this index, or NULL after the last one. */
static const struct port_config *
port_at(const struct net_service *x, uint32_t i)
{
	if (i < x->ports.count)
		return &x->ports.v[i];
	i -= x->ports.count;
	if (i < x->limited_ports.count)
		return &x->limited_ports.v[i];
	i -= x->limited_ports.count;
	return i < x->shared_ports.count ? &x->shared_ports.v[i] : NULL;
}

static void
add_port(struct view *v, const struct view_item *s, const struct port_config *p)
{
	struct view_port *x;

	v->ports = mem_grow(v->ports, v->port_count, &v->port_cap,
			    sizeof(*v->ports));
	x = &v->ports[v->port_count++];
	x->protocol = p->protocol != 0 ? p->protocol : PROTO_TCP;
	x->published = (uint16_t)p->published_port;
	x->in_mesh = port_in_mesh(p);
	x->host_ip = arena_strdup(&v->ports_arena, str_or(p->host_ip, ""));
	x->allow = strings_copy(&p->allow, &v->ports_arena);
	x->service_name =
		arena_strdup(&v->ports_arena, str_or(s->i.service->name, ""));
}

static struct fact *
add_balanced(struct work *w, enum fact_kind kind, const struct net *n,
	     const struct view_item *s, const struct port_config *p)
{
	struct fact *f = add(w, kind, n->vni);

	if (p == NULL) {
		f->key.ip = s->addr.ip;
		return f;
	}
	f->key.ip = w->v->leg_ip;
	f->key.proto = ip_protocol(p->protocol);
	f->key.port = port_in_mesh(p);
	if (kind == FACT_SERVICE &&
	    s->i.service->balance == BALANCE_SOURCE_HASH)
		f->value.flags = FACT_HASHED;
	return f;
}

static void
add_services(struct work *w, const struct net *n)
{
	for (size_t i = 0; i < n->services.count; i++) {
		const struct view_item *s = n->services.v[i];
		const struct net_service *x = s->i.service;
		const bool holds =
			x->may_hold && !s->left && view_holds(w->v, s->i.id);
		const struct port_config *p;

		if (!n->ingress && s->has_addr) {
			add_address(w, n, &s->addr.ip, sizeof(struct ip) * 8);
			add_balanced(w, FACT_SERVICE, n, s, NULL);
			if (holds)
				add_balanced(w, FACT_HOLD, n, s, NULL);
		}
		for (uint32_t k = 0; n->ingress && (p = port_at(x, k)) != NULL;
		     k++) {
			if (!is_meshed(p))
				continue;
			add_balanced(w, FACT_SERVICE, n, s, p);
			if (holds && ip_protocol(p->protocol) == IP_TCP)
				add_balanced(w, FACT_HOLD, n, s, p);
			if (!s->left)
				add_port(w->v, s, p);
		}
	}
}

/* A task on a network. */
struct member {
	const struct view_item *task;
	const struct view_item *service; /* NULL: it has none */
	bool fresh; /* the service has backends on responsive nodes */
	/* A running task on this node, if the service prefers those. */
	const struct net_task *near;
};

static uint16_t
weight_of(const struct work *w, const struct member *m)
{
	const struct net_task *t = m->task->i.task;

	if (m->service->left)
		return 0;
	if (t->state != NET_TASK_UP)
		return t->is_early && !m->fresh && doubt_of(w, t) == DOUBT_NONE;
	return !m->fresh || doubt_of(w, t) == DOUBT_NONE;
}

/* Returns true if the task was lost with its node. It is removed: with weight 0
 * it would keep open connections, and those would hang. */
static bool
is_lost(const struct work *w, const struct member *m)
{
	return doubt_of(w, m->task->i.task) == DOUBT_DEAD &&
	       weight_of(w, m) == 0;
}

/* Returns the task's port for the service's port p. During an update, the old
 * tasks still have the previous ports. 0: the task does not serve p. */
static uint16_t
target_of(const struct net_task *t, const struct port_config *p)
{
	for (uint32_t i = 0; i < t->ports.count; i++) {
		const struct port_config *own = &t->ports.v[i];
		bool chosen = own->published_port != 0;

		if (own->publish_mode != PUBLISH_HOST &&
		    ip_protocol(own->protocol) == ip_protocol(p->protocol) &&
		    (chosen ? own->published_port == p->published_port
			    : own->target_port == p->target_port))
			return (uint16_t)own->target_port;
	}
	/* A view that an earlier release stored may list no ports. */
	return t->ports.count == 0 ? (uint16_t)p->target_port : 0;
}

/* to_port 0: a backend of the VIP, for all ports. */
static void
add_backend(struct work *w, const struct net *n, const struct member *m,
	    const struct port_config *p, uint16_t to_port)
{
	struct fact *f = add_balanced(w, FACT_BACKEND, n, m->service, p);

	f->key.to = m->task->addr.ip;
	f->key.to_port = to_port;
	f->value.weight = weight_of(w, m);
	if (p != NULL && m->near != NULL && target_of(m->near, p) != 0 &&
	    !str_eq(m->task->i.task->node_id, w->v->node_id))
		f->value.weight = 0;
}

static void
add_mesh_backends(struct work *w, const struct net *n, const struct member *m)
{
	const struct net_service *x = m->service->i.service;
	const struct port_config *p;

	for (uint32_t k = 0; (p = port_at(x, k)) != NULL; k++) {
		uint16_t target = target_of(m->task->i.task, p);

		if (is_meshed(p) && target != 0)
			add_backend(w, n, m, p, target);
	}
}

static void
add_backends(struct work *w, const struct net *n, const struct member *m)
{
	if (n->ingress)
		add_mesh_backends(w, n, m);
	else if (m->service->has_addr)
		add_backend(w, n, m, NULL, 0);
	else
		return; /* the service has no VIP, only DNS names */
	if (str_eq(m->task->i.task->node_id, w->v->node_id))
		add(w, FACT_SELF, n->vni)->key.ip = m->task->addr.ip;
}

static void
add_member(struct work *w, const struct net *n, const struct member *m)
{
	const struct net_task *t = m->task->i.task;

	add_peer(w, n, m->task, by_id(n->nodes, str_or(t->node_id, "")));
	view_gates(w->v, n->vni, m->task, w->to);
	if (m->task->has_addr && m->service != NULL &&
	    (t->state >= NET_TASK_UP || t->is_early) && !is_lost(w, m))
		add_backends(w, n, m);
}

static void
add_members(struct work *w, const struct net *n)
{
	for (size_t i = 0; i < n->tasks.count; i++) {
		size_t s = n->service_of[i];
		struct member m = { .task = n->tasks.v[i] };

		if (s != NONE) {
			m.service = n->services.v[s];
			m.fresh = n->fresh[s] > 0;
			m.near = n->near[s];
		}
		add_member(w, n, &m);
	}
}

/* ---- the tasks of this node --------------------------------------------- */

static struct fact *
add_local(struct work *w, enum fact_kind kind, uint32_t vni,
	  const struct view_local *l)
{
	struct fact *f = add(w, kind, vni);

	memcpy(f->key.task, l->task->head.id, strlen(l->task->head.id));
	f->value.pid = l->pid;
	f->value.born = l->born;
	return f;
}

static void
add_interface(struct work *w, const struct net *n, const struct view_local *l,
	      const struct ip_net *addr, uint16_t nth)
{
	struct fact *f = add_local(w, FACT_TASK, n->vni, l);

	f->key.ip = addr->ip;
	f->value.bits = (uint16_t)addr->bits;
	f->value.mtu = n->mtu;
	f->value.nth = nth;
	if (nth == FACT_GUEST)
		return; /* the load balancer does not lead to guests */
	for (size_t i = 0; i < n->nodes.count; i++)
		if (n->nodes.v[i]->has_addr)
			add_local(w, FACT_RETURN, n->vni, l)->key.ip =
				n->nodes.v[i]->addr.ip;
}

static void
add_task(struct work *w, const struct view_local *l)
{
	const struct task *t = l->task;
	bool guest = view_is_guest(l);
	uint16_t nth = 0;

	if (view_has_resolver(w->v, l))
		add_local(w, FACT_RESOLVER, 0, l)->value.nth =
			guest ? FACT_GUEST : 0;
	for (uint32_t i = 0; i < t->networks.count; i++) {
		const struct network_attachment *a = &t->networks.v[i];
		const struct net *n = net_of(w, a->network_id);
		struct ip_net addr;

		if (a->addresses.count > 0 &&
		    !ip_net_parse(a->addresses.v[0], &addr))
			continue;
		if (n != NULL && a->addresses.count > 0)
			add_interface(w, n, l, &addr, guest ? FACT_GUEST : nth);
		/* counts missing networks and those it left, so that device
		 * names never change */
		nth++;
	}
}

/* ---- encryption --------------------------------------------------------- */

static void
add_guard(struct work *w, const struct net *n)
{
	struct fact *f = add(w, FACT_GUARD, n->vni);

	f->key.port = view_vxlan_port(w->v);
	f->value.port = view_esp_port(w->v);
}

/* Pairs that share several encrypted networks are added several times; sorting
 * removes the duplicates. */
static void
add_pairs(struct work *w, const struct net *n)
{
	if (!n->encrypted || w->v->key_count == 0)
		return;
	for (size_t i = 0; i < n->nodes.count; i++)
		if (is_reached(n, n->nodes.v[i]))
			view_esp_pair(w->v, n->own, n->nodes.v[i], w->to);
}

/* ---- everything --------------------------------------------------------- */

static void
add_net(struct work *w, const struct net *n)
{
	if (n->encrypted)
		add_guard(w, n);
	add_senders(w, n);
	add_space(w, n);
	add_address(w, n, &n->own->addr.ip, n->own->addr.bits);
	add_callers(w, n);
	add_nodes(w, n);
	add_services(w, n);
	add_members(w, n);
	add_pairs(w, n);
}

static int
by_port(const void *a, const void *b)
{
	const struct view_port *x = a, *y = b;

	if (x->protocol != y->protocol)
		return x->protocol - y->protocol;
	if (x->published != y->published)
		return x->published - y->published;
	if (!str_eq(x->host_ip, y->host_ip))
		return strcmp(x->host_ip, y->host_ip);
	return strcmp(x->service_name, y->service_name);
}

static bool
same_ports(const struct view_port *a, size_t a_count, const struct view_port *b,
	   size_t b_count)
{
	if (a_count != b_count)
		return false;
	for (size_t i = 0; i < a_count; i++)
		if (by_port(&a[i], &b[i]) != 0 ||
		    a[i].in_mesh != b[i].in_mesh ||
		    !strings_equal(&a[i].allow, &b[i].allow))
			return false;
	return true;
}

/* Counts the contents of networks, which must be unique. */
static size_t
count_contents(const struct facts *f)
{
	size_t count = 0;

	for (size_t i = 0; i < f->count; i++)
		count += f->v[i].key.kind >= FACT_ADDRESS;
	return count;
}

static void
build(struct view *v)
{
	struct work w = { .v = v, .to = &v->facts };
	size_t contents;

	v->facts.count = 0;
	arena_init(&w.arena);
	find_nets(&w);
	for (size_t i = 0; i < w.net_count; i++)
		add_net(&w, &w.nets[i]);
	for (size_t i = 0; i < v->local_count; i++)
		add_task(&w, v->locals[i]);
	arena_fini(&w.arena);
	epochs_sweep(&v->epochs);
	contents = count_contents(&v->facts);
	v->facts.count = facts_sort(v->facts.v, v->facts.count);
	if (v->port_count > 0)
		qsort(v->ports, v->port_count, sizeof(*v->ports), by_port);
	/* two facts with the same address cannot be updated one by one */
	view_swaps_end(v, count_contents(&v->facts) != contents);
}

static void
make_all(struct view *v)
{
	struct view_port *old = v->ports;
	size_t old_count = v->port_count;
	struct arena old_arena = v->ports_arena;

	v->ports = NULL;
	v->port_count = v->port_cap = 0;
	arena_init(&v->ports_arena);
	build(v);
	if (!same_ports(old, old_count, v->ports, v->port_count))
		v->ports_version++;
	mem_free(old);
	arena_fini(&old_arena);
}

const struct fact *
view_facts(struct view *v, size_t *ret_count)
{
	if (v->changed) {
		v->swaps.patched = !v->swaps.off && view_patch(v);
		if (v->swaps.patched)
			view_swaps_end(v, false);
		else
			make_all(v);
		v->changed = false;
		v->generation++;
	}
	return view_last_facts(v, ret_count);
}

const struct fact *
view_last_facts(const struct view *v, size_t *ret_count)
{
	*ret_count = v->facts.count;
	return v->facts.v;
}

/* The weight of an early task depends on the other tasks of its service. */
static bool
has_early_task(const struct net *n, const struct view_item *service)
{
	if (service == NULL || !service->i.service->is_compose)
		return false;
	for (size_t i = 0; i < n->tasks.count; i++)
		if (n->tasks.v[i]->i.task->is_early &&
		    str_eq(n->tasks.v[i]->i.task->service_id, service->i.id))
			return true;
	return false;
}

bool
view_task_facts(struct view *v, const struct view_item *task, struct facts *ret)
{
	struct work w = { .v = v, .to = ret };
	struct member m = { .task = task, .fresh = true };
	struct net n;

	if (!net_read(v, task->i.network_id, &n))
		return true;
	m.service = by_id(n.services, str_or(task->i.task->service_id, ""));
	add_member(&w, &n, &m);
	return !prefers_local(m.service) && !task->i.task->is_early &&
	       !has_early_task(&n, m.service);
}
