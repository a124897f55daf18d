/*
 * use.c - the users of a network: services and tasks that
 * prevent its removal, and the members that inspect shows.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/manager/allocator/allocator.h"
#include "core/api/network/network.h"
#include "core/model/naming.h"
#include "core/model/net_item.h"
#include "core/model/status.h"

#define NAMED_MAX 5 /* services named in one message */

/* ---- reasons against removal -------------------------------------------- */

static bool
spec_names_it(const struct task_spec *t, const struct network *n)
{
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].target, n->head.id))
			return true;
	return false;
}

static bool
names_it(const struct service *s, const struct network *n)
{
	return spec_names_it(&s->spec.task, n) ||
	       (n->ingress &&
		endpoint_uses_ingress(s->spec.endpoint, &s->spec.task));
}

static const struct network_attachment *
attachment_of(const struct task *t, const struct network *n)
{
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].network_id, n->head.id))
			return &t->networks.v[i];
	return NULL;
}

/* Tasks that are being stopped do not count, so "stack rm" can remove the
 * networks immediately. */
static bool
keeps_it(const struct control *c, const struct task *t, const struct network *n)
{
	if (!task_is_wanted(t) || t->status.state > TASK_RUNNING)
		return false;
	if (t->standalone) /* it may have no address yet */
		return spec_names_it(&t->spec, n);
	return attachment_of(t, n) &&
	       (t->spec.attachment ||
		state_get(c->env->state, OBJECT_SERVICE, t->service_id));
}

static const struct task *
find_task(const struct control *c, const struct network *n)
{
	const struct state *s = c->env->state;

	state_each (struct task, t, s, OBJECT_TASK)
		if (keeps_it(c, t, n))
			return t;
	return NULL;
}

bool
control_network_in_use(const struct control *c, const struct network *n)
{
	const struct state *s = c->env->state;

	for (size_t i = 0; i < state_count(s, OBJECT_SERVICE); i++)
		if (names_it(state_at(s, OBJECT_SERVICE, i), n))
			return true;
	return find_task(c, n) != NULL;
}

/* Returns "ID (web), ID (api) and 3 more", or NULL if there is no service. */
static const char *
list_services(const struct control *c, const struct network *n)
{
	const struct state *st = c->env->state;
	const char *out = NULL;
	size_t count = 0;

	state_each (struct service, s, st, OBJECT_SERVICE) {
		if (!names_it(s, n) || count++ >= NAMED_MAX)
			continue;
		out = arena_printf(c->a, "%s%s%s (%s)", out ? out : "",
				   out ? ", " : "", s->head.id, s->spec.name);
	}
	if (count > NAMED_MAX)
		out = arena_printf(c->a, "%s and %zu more", out,
				   count - NAMED_MAX);
	return out;
}

static const char *
host_of(const struct control *c, const struct task *t)
{
	const struct node_object *o =
		state_get(c->env->state, OBJECT_NODE, str_or(t->node_id, ""));

	return o ? str_or(o->description.hostname, o->head.id) : "";
}

/* Returns the connected process that uses the network, or NULL. */
static const struct task *
find_process(const struct control *c, const struct network *n)
{
	struct task_span span = state_tasks_of_service(c->env->state, "");

	for (size_t i = 0; i < span.count; i++)
		if (span.v[i]->spec.attachment && keeps_it(c, span.v[i], n))
			return span.v[i];
	return NULL;
}

const char *
control_network_keepers(const struct control *c, const struct network *n)
{
	const char *services = list_services(c, n);
	const struct task *t = find_process(c, n);

	if (services && n->ingress)
		return arena_printf(c->a,
				    "ingress network cannot be removed because "
				    "service %s depends on it",
				    services);
	if (services)
		return arena_printf(c->a, "network %s is in use by service %s",
				    n->head.id, services);
	if (t)
		return arena_printf(c->a,
				    "network %s is in use by process %s of "
				    "node %s: disconnect it there first",
				    n->head.id,
				    t->spec.attachment->container_id,
				    host_of(c, t));
	return NULL;
}

const char *
control_network_users(const struct control *c, const struct network *n)
{
	const char *keepers = control_network_keepers(c, n);
	const struct task *t = keepers ? NULL : find_task(c, n);

	if (!t)
		return keepers;
	if (t->standalone)
		return arena_printf(c->a,
				    "network %s is in use by container %s of "
				    "node %s",
				    n->name, t->name, host_of(c, t));
	return arena_printf(c->a, "network %s is in use by task %s (%s)",
			    n->head.id, t->head.id, task_name(t, c->a));
}

/* ---- the answer to inspect ----------------------------------------------- */

static bool
read_cidr(const char *cidr, struct ip *ret)
{
	struct ip_net net;

	if (!ip_net_parse(cidr, &net) || !ip_is_v4(&net.ip))
		return false;
	*ret = net.ip;
	return true;
}

/* MAC addresses are derived from IP addresses (core/overlay/fact.h). */
static const char *
mac_of(struct arena *a, const char *cidr)
{
	struct ip ip;

	if (!read_cidr(cidr, &ip))
		return "";
	return arena_printf(a, "02:42:%02x:%02x:%02x:%02x", ip.b[12], ip.b[13],
			    ip.b[14], ip.b[15]);
}

static const char *
without_bits(struct arena *a, const char *cidr)
{
	return arena_strndup(a, str_or(cidr, ""),
			     strcspn(str_or(cidr, ""), "/"));
}

static void
put_endpoint(struct control *c, struct json *w, const char *key,
	     const char *name, const char *id, const char *cidr)
{
	json_put_open(w, key, '{');
	json_put_str(w, "Name", name);
	json_put_str(w, "EndpointID", id);
	json_put_str(w, "MacAddress", mac_of(c->a, cidr));
	json_put_str(w, "IPv4Address", cidr);
	json_put_str(w, "IPv6Address", "");
	json_close(w, '}');
}

static const char *
address_of(const struct network_attachment *at)
{
	return at->addresses.count > 0 ? at->addresses.v[0] : "";
}

/* Returns the ID of the container on its node, or "" if there is none. */
static const char *
container_of_task(const struct task *t)
{
	if (t->status.state > TASK_RUNNING || !t->status.container)
		return "";
	if (t->spec.attachment)
		return t->spec.attachment->container_id;
	return str_or(t->status.container->container_id, "");
}

static const struct node_attachment *
node_attachment(const struct node_object *o, const struct network *n)
{
	for (uint32_t i = 0; i < o->attachments.count; i++)
		if (str_eq(o->attachments.v[i].network_id, n->head.id))
			return &o->attachments.v[i];
	return NULL;
}

/* Shows the load balancer under the names that Docker uses. */
static void
put_balancer(struct control *c, const struct network *n, const char *node_id,
	     struct json *w)
{
	const struct node_object *o =
		state_get(c->env->state, OBJECT_NODE, node_id);
	const struct node_attachment *at = o ? node_attachment(o, n) : NULL;
	const char *key = n->ingress ? "ingress-sbox"
				     : arena_printf(c->a, "lb-%s", n->name);

	if (at && !n->node_id)
		put_endpoint(c, w, key,
			     arena_printf(c->a, "%s-endpoint", n->name),
			     arena_printf(c->a, "%s-%s", n->head.id, node_id),
			     at->addr);
}

/* Shows the containers of the node that received the request, whichever node is
 * the leader. */
static void
put_containers(struct control *c, const struct network *n, struct json *w)
{
	const char *node_id = control_asker(c);
	struct task_span span = { NULL, 0 };

	json_put_open(w, "Containers", '{');
	if (!str_empty(node_id)) {
		span = state_tasks_of_node(c->env->state, node_id);
		put_balancer(c, n, node_id, w);
	}
	for (size_t i = 0; i < span.count; i++) {
		const struct task *t = span.v[i];
		const struct network_attachment *at = attachment_of(t, n);

		if (at && !str_empty(container_of_task(t)))
			put_endpoint(c, w, container_of_task(t),
				     task_name(t, c->a), t->head.id,
				     address_of(at));
	}
	json_close(w, '}');
}

static const char *
data_addr(const struct node_object *o)
{
	return str_or(o->data_addr, o->status.addr);
}

static void
put_peers(struct control *c, const struct network *n, struct json *w)
{
	const struct state *s = c->env->state;

	json_put_open(w, "Peers", '[');
	state_each (struct node_object, o, s, OBJECT_NODE) {
		if (!node_attachment(o, n))
			continue;
		json_open(w, '{');
		json_put_str(w, "Name",
			     arena_printf(c->a, "%s-%.12s",
					  str_or(o->description.hostname, ""),
					  o->head.id));
		json_put_str(w, "IP", str_or(data_addr(o), ""));
		json_close(w, '}');
	}
	json_close(w, ']');
}

/* Follows Docker's API 1.52. Message is our extension. */
static void
put_status(struct control *c, const struct network *n, struct json *w)
{
	uint64_t used = 0, available = 0;

	json_put_open(w, "Status", '{');
	if (!str_empty(n->why))
		json_put_str(w, "Message", n->why);
	json_put_open(w, "IPAM", '{');
	json_put_open(w, "Subnets", '{');
	if (!str_empty(n->subnet)) {
		allocator_usage(c->env->state, n, &used, &available);
		json_key(w, n->subnet);
		json_open(w, '{');
		json_put_u64(w, "IPsInUse", used);
		json_put_u64(w, "DynamicIPsAvailable", available);
		json_close(w, '}');
	}
	json_close(w, '}');
	json_close(w, '}');
	json_close(w, '}');
}

/* ---- --verbose ---------------------------------------------------------- */

static const char *
vip_of(struct control *c, const struct service *s, const struct network *n)
{
	for (uint32_t i = 0; i < s->endpoint.virtual_ips.count; i++) {
		const struct virtual_ip *v = &s->endpoint.virtual_ips.v[i];

		if (str_eq(v->network_id, n->head.id))
			return without_bits(c->a, v->addr);
	}
	return "";
}

static void
put_task(struct control *c, const struct task *t,
	 const struct network_attachment *at, struct json *w)
{
	const struct node_object *o =
		state_get(c->env->state, OBJECT_NODE, t->node_id);

	json_open(w, '{');
	json_put_str(w, "Name", task_name(t, c->a));
	json_put_str(w, "EndpointID", t->head.id);
	json_put_str(w, "EndpointIP", without_bits(c->a, address_of(at)));
	json_put_open(w, "Info", '{');
	json_put_str(w, "Host IP", o ? str_or(data_addr(o), "") : "");
	json_close(w, '}');
	json_close(w, '}');
}

/* The format "Target: 80, Publish: 8080" is Docker's. */
static void
put_ports(struct control *c, const struct service *s, const struct network *n,
	  struct json *w)
{
	json_put_open(w, "Ports", '[');
	for (uint32_t i = 0; n->ingress && i < s->endpoint.ports.count; i++) {
		const struct port_config *p = &s->endpoint.ports.v[i];

		if (p->publish_mode != PUBLISH_HOST)
			json_str(
				w,
				arena_printf(
					c->a, "Target: %llu, Publish: %llu",
					(unsigned long long)p->target_port,
					(unsigned long long)p->published_port));
	}
	json_close(w, ']');
}

static void
put_service(struct control *c, const struct service *s, const struct network *n,
	    struct json *w)
{
	struct task_span span =
		state_tasks_of_service(c->env->state, s->head.id);

	json_key(w, s->spec.name);
	json_open(w, '{');
	json_put_str(w, "VIP", vip_of(c, s, n));
	put_ports(c, s, n, w);
	json_put_u64(w, "LocalLBIndex", 0);
	json_put_open(w, "Tasks", '[');
	for (size_t i = 0; i < span.count; i++) {
		const struct task *t = span.v[i];
		const struct network_attachment *at = attachment_of(t, n);

		if (at && task_node_runs_it(t))
			put_task(c, t, at, w);
	}
	json_close(w, ']');
	json_close(w, '}');
}

static void
put_services(struct control *c, const struct network *n, struct json *w)
{
	const struct state *s = c->env->state;

	json_put_open(w, "Services", '{');
	state_each (struct service, one, s, OBJECT_SERVICE)
		if (names_it(one, n))
			put_service(c, one, n, w);
	json_close(w, '}');
}

void
control_network_put_members(struct control *c, const struct network *n,
			    struct json *w)
{
	if (!network_is_overlay(n)) {
		json_key(w, "Containers");
		json_raw(w, "{}");
		return;
	}
	check(c->env->state);
	put_containers(c, n, w);
	put_peers(c, n, w);
	put_status(c, n, w);
	if (c->r->params.verbose)
		put_services(c, n, w);
}
