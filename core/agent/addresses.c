/*
 * addresses.c - gives a task its address on the egress network, its host ports
 * and its labels. Free addresses and ports are computed from the live tasks:
 * there are no counters to keep in step.
 */
#include <errno.h>
#include <string.h>

#include "core/agent/agent_impl.h"
#include "core/base/ip.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/overlay/gate.h"

enum net_kind
addresses_net_kind(const struct task *t)
{
	/* The host's network is outside access (core/api/isolation.h). */
	const bool is_isolated =
		t->spec.container != NULL && t->spec.container->is_isolated;

	for (uint32_t i = 0; i < t->spec.networks.count; i++) {
		const char *target = t->spec.networks.v[i].target;

		if (str_eq(target, "host"))
			return is_isolated ? NET_NONE : NET_HOST;
		if (str_eq(target, "none"))
			return NET_NONE;
	}
	return NET_EGRESS;
}

/* Next come the gates of the proxy, unless the subnet is tiny, the address of
 * the ingress namespace and the broadcast address. */
static uint32_t
last_host(const struct agent *a)
{
	return a->subnet_size - 3 - (a->subnet_size > 16 ? GATE_BELOW_LEG : 0);
}

/* Returns true if the task's previous address is valid and still free. */
static bool
keeps_address(const struct agent *a, const struct local_task *self)
{
	const char *address = self->r.address;
	struct ip_net n;

	if (str_empty(address) || !ip_net_parse(address, &n) ||
	    n.bits != 96 + a->subnet_bits || ip_v4(&n.ip) < a->subnet ||
	    ip_v4(&n.ip) > a->subnet + last_host(a))
		return false;
	for (size_t i = 0; i < a->count; i++)
		if (a->tasks[i] != self && local_task_is_live(a->tasks[i]) &&
		    str_eq(a->tasks[i]->r.address, address))
			return false;
	return true;
}

static const char *
address_text(const struct agent *a, uint32_t host, char ret[IP_TEXT_MAX + 8])
{
	char ip[IP_TEXT_MAX];
	size_t len;

	ip_v4_format(a->subnet + host, ip);
	len = strlen(ip);
	memcpy(ret, ip, len);
	ret[len++] = '/';
	if (a->subnet_bits >= 10)
		ret[len++] = (char)('0' + a->subnet_bits / 10);
	ret[len++] = (char)('0' + a->subnet_bits % 10);
	ret[len] = '\0';
	return ret;
}

/* Returns which of the subnet's host numbers up to limit are taken. The caller
 * frees the array. */
static bool *
taken_hosts(const struct agent *a, const struct local_task *self,
	    uint32_t limit)
{
	bool *taken = mem_new_array(limit + 1, sizeof(bool));

	for (size_t i = 0; i < a->count; i++) {
		struct ip_net n;

		if (a->tasks[i] == self || !local_task_is_live(a->tasks[i]) ||
		    str_empty(a->tasks[i]->r.address) ||
		    !ip_net_parse(a->tasks[i]->r.address, &n) ||
		    !ip_is_v4(&n.ip))
			continue;
		if (ip_v4(&n.ip) - a->subnet <= limit)
			taken[ip_v4(&n.ip) - a->subnet] = true;
	}
	return taken;
}

int
addresses_choose(struct agent *a, struct local_task *lt, struct err *e)
{
	/* The live tasks cannot fill all numbers up to this limit. */
	uint32_t last = last_host(a), limit = (uint32_t)a->count + 3;
	char text[IP_TEXT_MAX + 8];
	bool *taken;
	uint32_t host = 2; /* 0 is the network itself, 1 the gateway */

	if (addresses_net_kind(lt->task) != NET_EGRESS) {
		lt->r.address = NULL;
		return 0;
	}
	if (keeps_address(a, lt))
		return 0;
	if (limit > last)
		limit = last;
	taken = taken_hosts(a, lt, limit);
	while (host <= limit && taken[host])
		host++;
	mem_free(taken);
	if (host > limit)
		return err_set(e, -ENOSPC,
			       "no free address on the egress network for the "
			       "task; stop others or use a larger subnet");
	lt->r.address = arena_strdup(&lt->arena, address_text(a, host, text));
	return 0;
}

const char *
addresses_gateway(const struct agent *a, struct arena *arena)
{
	char ip[IP_TEXT_MAX];

	ip_v4_format(a->subnet + 1, ip);
	return arena_strdup(arena, ip);
}

/* ---- ports -------------------------------------------------------------- */

static bool
uses_port(const struct local_task *lt, const struct port_config *p)
{
	for (uint32_t i = 0; i < lt->r.ports.count; i++)
		if (port_clashes(&lt->r.ports.v[i], p))
			return true;
	return false;
}

static bool
port_is_used(const struct agent *a, const struct local_task *self,
	     uint64_t port, int protocol)
{
	const struct port_config p = { .protocol = protocol,
				       .published_port = port };

	for (size_t i = 0; i < a->count; i++)
		if ((a->tasks[i] == self || local_task_is_live(a->tasks[i])) &&
		    uses_port(a->tasks[i], &p))
			return true;
	return false;
}

/* Starts at a random port, so that a port is not reused soon. */
static uint64_t
choose_port(struct agent *a, const struct local_task *lt, int protocol)
{
	const uint64_t range = PORT_CHOICE_LAST - PORT_CHOICE_FIRST + 1;
	uint64_t start = rand_next(a->rand_state) % range;

	for (uint64_t i = 0; i < range; i++) {
		uint64_t port = PORT_CHOICE_FIRST + (start + i) % range;

		if (!port_is_used(a, lt, port, protocol))
			return port;
	}
	return 0;
}

int
addresses_choose_ports(struct agent *a, struct local_task *lt, struct err *e)
{
	const struct endpoint_spec *ep = lt->task->endpoint;
	struct port_config *v;
	uint32_t count = ep == NULL ? 0 : ep->ports.count;

	lt->r.ports.count = 0;
	if (count == 0)
		return 0;
	v = arena_array(&lt->arena, count, sizeof(*v));
	lt->r.ports.v = v;
	for (uint32_t i = 0; i < count; i++) {
		struct port_config c = ep->ports.v[i];

		if (c.publish_mode != PUBLISH_HOST)
			continue;
		c.name = arena_strdup(&lt->arena, c.name);
		c.host_ip = arena_strdup(&lt->arena, c.host_ip);
		c.allow = strings_copy(&c.allow, &lt->arena);
		c.protocol = port_protocol(&c);
		if (c.published_port == 0)
			c.published_port = choose_port(a, lt, c.protocol);
		if (c.published_port == 0 || c.published_port > UINT16_MAX ||
		    c.target_port == 0 || c.target_port > UINT16_MAX)
			return err_set(e, -EINVAL,
				       "no host port for target port %llu",
				       (unsigned long long)c.target_port);
		v[lt->r.ports.count++] = c;
	}
	return 0;
}

static void
port_of(const struct local_task *lt, const struct port_config *c,
	struct host_port *ret)
{
	*ret = (struct host_port){
		.task_id = lt->id,
		.service_name = str_or(lt->task->service_name, ""),
		.protocol = c->protocol,
		.published = (uint16_t)c->published_port,
		.target = (uint16_t)c->target_port,
		.address = lt->r.status.address,
		.host_ip = c->host_ip,
		.allow = c->allow,
	};
}

/* A task that stands by leaves its ports to the old one until it starts. */
static bool
has_ports(const struct local_task *lt)
{
	if (lt->task != NULL && lt->task->stands_by &&
	    lt->r.status.state < TASK_STARTING)
		return false;
	return local_task_is_live(lt) && !str_empty(lt->r.address) &&
	       !task_state_ended(lt->r.status.state) && standalone_wanted(lt);
}

/* Returns the other user of the port on this host, or NULL. */
static const char *
port_owner(struct agent *a, struct local_task *lt, const struct port_config *p)
{
	struct view_mesh mesh = view_mesh(a->view);
	int protocol = port_protocol(p);

	for (size_t i = 0; i < a->count; i++)
		if (a->tasks[i] != lt && has_ports(a->tasks[i]) &&
		    uses_port(a->tasks[i], p))
			return arena_printf(&lt->arena, "container %s",
					    a->tasks[i]->r.name);
	for (size_t i = 0; i < mesh.count; i++)
		if (mesh.v[i].published == p->published_port &&
		    mesh.v[i].protocol == protocol &&
		    port_addresses_overlap(mesh.v[i].host_ip, p->host_ip))
			return arena_printf(&lt->arena, "service %s",
					    str_or(mesh.v[i].service_name, ""));
	return NULL;
}

const char *
addresses_taken_port(struct agent *a, struct local_task *lt)
{
	for (uint32_t i = 0; i < lt->r.ports.count; i++) {
		const struct port_config *p = &lt->r.ports.v[i];
		const char *owner = port_owner(a, lt, p);

		if (owner != NULL)
			return arena_printf(
				&lt->arena,
				"port %llu/%s is already allocated to %s",
				(unsigned long long)p->published_port,
				enum_name(&port_protocol_names,
					  port_protocol(p)),
				owner);
	}
	return NULL;
}

static bool
is_wanted(const struct local_task *lt)
{
	return lt->assigned && lt->task != NULL && task_is_wanted(lt->task);
}

/* Orders tasks that want the same port. A task that should run comes first.
 * Otherwise the newer task comes first, because it was wanted while the older
 * one was not. */
static bool
comes_before(const struct local_task *a, const struct local_task *b)
{
	uint64_t x = a->task != NULL ? a->task->head.made : 0;
	uint64_t y = b->task != NULL ? b->task->head.made : 0;

	if (is_wanted(a) != is_wanted(b))
		return is_wanted(a);
	return x != y ? x > y : strcmp(a->id, b->id) < 0;
}

/*
 * Returns true if another task takes port p from lt. Happens to a task that was
 * restarted here without a manager: the managers have replaced it, and its
 * replacement gets the port before the old task has stopped.
 */
static bool
is_outbid(const struct agent *a, const struct local_task *lt,
	  const struct port_config *p)
{
	if (is_wanted(lt))
		return false;
	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *o = a->tasks[i];

		if (o != lt && has_ports(o) && comes_before(o, lt) &&
		    uses_port(o, p))
			return true;
	}
	return false;
}

static struct host_port
port_of_mesh(const struct view_mesh *m, size_t at)
{
	const struct view_port *p = &m->v[at];

	return (struct host_port){
		.service_name = p->service_name,
		.protocol = p->protocol,
		.published = p->published,
		/* the load balancer maps it to the target port */
		.target = p->in_mesh,
		.address = m->leg,
		.host_ip = p->host_ip,
		.allow = p->allow,
	};
}

size_t
agent_ports(const struct agent *a, struct host_port *ret, size_t max)
{
	struct view_mesh mesh = view_mesh(a->view);
	size_t n = 0;

	for (size_t i = 0; i < a->count; i++) {
		const struct local_task *lt = a->tasks[i];

		for (uint32_t k = 0; has_ports(lt) && k < lt->r.ports.count;
		     k++) {
			if (is_outbid(a, lt, &lt->r.ports.v[k]))
				continue;
			if (n < max) {
				port_of(lt, &lt->r.ports.v[k], &ret[n]);
				access_apply(a, lt->task, &ret[n]);
			}
			n++;
		}
	}
	for (size_t i = 0; i < mesh.count; i++, n++)
		if (n < max) {
			ret[n] = port_of_mesh(&mesh, i);
			access_apply(a, NULL, &ret[n]);
		}
	return n;
}

/* ---- labels ------------------------------------------------------------- */

static struct kvs
with_all(struct kvs to, const struct kvs *from, struct arena *arena)
{
	for (uint32_t i = 0; i < from->count; i++)
		to = kvs_with(&to, arena, from->v[i].key, from->v[i].value);
	return to;
}

/* The labels of the image, the container, and the task. Docker's own labels
 * override them. */
struct kvs
addresses_labels(const struct agent *a, const struct local_task *lt,
		 struct arena *arena)
{
	const struct task *t = lt->task;
	const struct kv own[] = {
		{ "com.docker.swarm.node.id", str_or(t->node_id, a->node_id) },
		{ "com.docker.swarm.service.id", t->service_id },
		{ "com.docker.swarm.service.name", t->service_name },
		{ "com.docker.swarm.task", "" },
		{ "com.docker.swarm.task.id", t->head.id },
		{ "com.docker.swarm.task.name", lt->r.name },
	};
	struct kvs labels = { 0 };

	if (lt->r.image != NULL)
		labels = with_all(labels, &lt->r.image->labels, arena);
	if (t->spec.container != NULL)
		labels = with_all(labels, &t->spec.container->labels, arena);
	labels = with_all(labels, &t->labels, arena);
	for (size_t i = 0; i < ARRAY_LEN(own) && t->standalone == NULL; i++)
		labels = kvs_with(&labels, arena, own[i].key,
				  str_or(own[i].value, ""));
	return labels;
}
