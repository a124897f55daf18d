/*
 * container_net.c - a container's networks and ports, as docker ps and inspect
 * show them.
 */
#include <stdio.h>
#include <string.h>

#include "core/agent/container_impl.h"
#include "core/base/ip.h"
#include "core/base/str.h"

/* ---- networks ----------------------------------------------------------- */

const char *
container_network_mode(const struct local_task *lt)
{
	switch (addresses_net_kind(lt->task)) {
	case NET_EGRESS:
		return "bridge";
	case NET_HOST:
		return "host";
	case NET_NONE:
		return "none";
	}
	return "";
}

const char *
container_network_given(const struct local_task *lt)
{
	const struct standalone *s = lt->task->standalone;

	return s != NULL && !str_empty(s->network) ? s->network
						   : container_network_mode(lt);
}

static bool
has_overlay(const struct local_task *lt)
{
	for (uint32_t i = 0; i < lt->task->networks.count; i++)
		if (lt->task->networks.v[i].addresses.count > 0)
			return true;
	return false;
}

static const char *
name_of(const struct agent *a, const char *network_id)
{
	struct view_network n;

	return view_network(a->view, network_id, &n) ? n.name : network_id;
}

/* address is a CIDR or NULL. */
static void
put_address(struct json *w, const char *gateway, const char *address)
{
	size_t len = strcspn(str_or(address, ""), "/");
	uint64_t bits = 0;
	char ip[IP_TEXT_MAX] = "";

	if (len > 0 && len < sizeof(ip)) {
		memcpy(ip, address, len);
		if (address[len] == '/')
			(void)str_to_u64(address + len + 1, &bits);
	}
	json_put_str(w, "Gateway", gateway);
	json_put_str(w, "IPAddress", ip);
	json_put_u64(w, "IPPrefixLen", bits);
}

/* given is NULL for a network that has no settings. */
static void
put_settings(struct json *w, const struct network_attachment_config *given)
{
	json_key(w, "IPAMConfig");
	if (given == NULL || str_empty(given->address)) {
		json_nil(w);
	} else {
		json_open(w, '{');
		json_put_str(w, "IPv4Address", given->address);
		json_close(w, '}');
	}
	json_key(w, "Aliases");
	if (given == NULL || given->aliases.count == 0) {
		json_nil(w);
		return;
	}
	json_open(w, '[');
	for (uint32_t i = 0; i < given->aliases.count; i++)
		json_str(w, given->aliases.v[i]);
	json_close(w, ']');
}

static const struct network_attachment_config *
settings_of(const struct task *t, const char *network_id)
{
	for (uint32_t i = 0; i < t->spec.networks.count; i++)
		if (str_eq(t->spec.networks.v[i].target, network_id))
			return &t->spec.networks.v[i];
	return NULL;
}

static void
put_network(struct json *w, const struct task *t, const char *id,
	    const char *gateway, const char *address)
{
	json_open(w, '{');
	put_settings(w, settings_of(t, id));
	json_put_str(w, "NetworkID", id);
	put_address(w, gateway, address);
	json_close(w, '}');
}

void
container_put_address(struct json *w, const struct agent *a,
		      const struct local_task *lt)
{
	bool shown = !has_overlay(lt) && !str_empty(lt->r.address);
	struct arena arena;

	arena_init(&arena);
	put_address(w, shown ? addresses_gateway(a, &arena) : "",
		    shown ? lt->r.address : NULL);
	arena_fini(&arena);
}

/* A proxy calls a follower at the addresses of its owner. */
static const struct local_task *
with_network(const struct agent *a, const struct local_task *lt)
{
	const struct local_task *o =
		local_task_find(a, str_or(lt->task->owner_id, ""));

	return o != NULL && o->task != NULL ? o : lt;
}

/* Writes the task's overlay networks. Like Docker, shows the egress network
 * only for a task that is on no overlay network. */
void
container_put_networks(struct json *w, const struct agent *a,
		       const struct local_task *lt)
{
	const char *mode;
	struct arena arena;

	lt = with_network(a, lt);
	mode = container_network_mode(lt);
	arena_init(&arena);
	json_put_open(w, "Networks", '{');
	for (uint32_t i = 0; i < lt->task->networks.count; i++) {
		const struct network_attachment *x = &lt->task->networks.v[i];

		if (x->addresses.count == 0)
			continue;
		json_key(w, name_of(a, x->network_id));
		put_network(w, lt->task, x->network_id, "", x->addresses.v[0]);
	}
	if (!has_overlay(lt)) {
		json_key(w, mode);
		put_network(w, lt->task, mode,
			    str_empty(lt->r.address)
				    ? ""
				    : addresses_gateway(a, &arena),
			    lt->r.address);
	}
	json_close(w, '}');
	arena_fini(&arena);
}

bool
container_is_on(const struct agent *a, const struct local_task *lt,
		const char *network)
{
	for (uint32_t i = 0; i < lt->task->networks.count; i++) {
		const struct network_attachment *x = &lt->task->networks.v[i];

		if (x->addresses.count > 0 &&
		    (str_starts(x->network_id, network) ||
		     str_eq(name_of(a, x->network_id), network)))
			return true;
	}
	return !has_overlay(lt) && str_eq(container_network_mode(lt), network);
}

bool
agent_is_on(const struct agent *a, const char *task_id, const char *network)
{
	const struct local_task *lt = local_task_find(a, task_id);

	return lt != NULL && lt->task != NULL &&
	       container_is_on(a, lt, network);
}

/* ---- ports -------------------------------------------------------------- */

/* Splits "80/tcp". Returns false if text is malformed. */
static bool
split_port(const char *text, uint64_t *ret_port, const char **ret_protocol)
{
	const char *slash = strchr(text, '/');
	char number[8] = "";

	if (slash == NULL || slash - text >= (ptrdiff_t)sizeof(number))
		return false;
	memcpy(number, text, (size_t)(slash - text));
	*ret_protocol = slash + 1;
	return str_to_u64(number, ret_port) && *ret_port <= UINT16_MAX;
}

static bool
is_bound(const struct local_task *lt, uint64_t port, const char *protocol)
{
	for (uint32_t i = 0; i < lt->r.ports.count; i++) {
		const struct port_config *c = &lt->r.ports.v[i];

		if (c->target_port == port &&
		    str_eq(enum_name(&port_protocol_names, c->protocol),
			   protocol))
			return true;
	}
	return false;
}

/* Writes the ports that the image exposes and that are not published. */
static void
put_exposed(struct json *w, const struct local_task *lt)
{
	const struct strings *ports = &container_image_of(lt)->exposed_ports;

	for (uint32_t i = 0; i < ports->count; i++) {
		const char *protocol;
		uint64_t port;

		if (!split_port(ports->v[i], &port, &protocol) ||
		    is_bound(lt, port, protocol))
			continue;
		json_open(w, '{');
		json_put_u64(w, "PrivatePort", port);
		json_put_str(w, "Type", protocol);
		json_close(w, '}');
	}
}

void
container_put_ports(struct json *w, const struct local_task *lt)
{
	json_put_open(w, "Ports", '[');
	for (uint32_t i = 0; container_is_running(lt) && i < lt->r.ports.count;
	     i++) {
		const struct port_config *c = &lt->r.ports.v[i];

		json_open(w, '{');
		json_put_str(w, "IP", str_or(c->host_ip, "0.0.0.0"));
		json_put_u64(w, "PrivatePort", c->target_port);
		json_put_u64(w, "PublicPort", c->published_port);
		json_put_str(w, "Type",
			     enum_name(&port_protocol_names, c->protocol));
		json_close(w, '}');
	}
	if (container_is_running(lt) &&
	    addresses_net_kind(lt->task) == NET_EGRESS)
		put_exposed(w, lt);
	json_close(w, ']');
}

static bool
is_same_port(const struct port_config *a, const struct port_config *b)
{
	return a->target_port == b->target_port && a->protocol == b->protocol;
}

/* Writes the host's ports that lead to the same port of the container. */
static void
put_bound(struct json *w, const struct local_task *lt,
	  const struct port_config *to)
{
	char port[24];

	json_open(w, '[');
	for (uint32_t i = 0; i < lt->r.ports.count; i++) {
		const struct port_config *c = &lt->r.ports.v[i];

		if (!is_same_port(c, to))
			continue;
		snprintf(port, sizeof(port), "%llu",
			 (unsigned long long)c->published_port);
		json_open(w, '{');
		json_put_str(w, "HostIp", str_or(c->host_ip, "0.0.0.0"));
		json_put_str(w, "HostPort", port);
		json_close(w, '}');
	}
	json_close(w, ']');
}

void
container_put_bindings(struct json *w, const struct local_task *lt,
		       const char *key)
{
	char port[40];

	json_put_open(w, key, '{');
	for (uint32_t i = 0; i < lt->r.ports.count; i++) {
		const struct port_config *c = &lt->r.ports.v[i];
		bool first = true;

		for (uint32_t k = 0; k < i; k++)
			first &= !is_same_port(&lt->r.ports.v[k], c);
		if (!first)
			continue;
		snprintf(port, sizeof(port), "%llu/%s",
			 (unsigned long long)c->target_port,
			 enum_name(&port_protocol_names, c->protocol));
		json_key(w, port);
		put_bound(w, lt, c);
	}
	json_close(w, '}');
}

/* ---- filters ------------------------------------------------------------ */

bool
port_range_read(const char *text, struct port_range *ret)
{
	size_t len = strcspn(text, "/");
	char number[16] = "", *dash;

	if (len >= sizeof(number))
		return false;
	memcpy(number, text, len);
	dash = strchr(number, '-');
	if (dash != NULL)
		*dash = '\0';
	ret->protocol = text[len] == '/' ? text + len + 1 : "tcp";
	return str_to_u64(number, &ret->first) &&
	       str_to_u64(dash != NULL ? dash + 1 : number, &ret->last) &&
	       ret->first <= ret->last && ret->last <= UINT16_MAX;
}

static bool
is_in(const struct port_range *range, uint64_t port, const char *protocol)
{
	return port >= range->first && port <= range->last &&
	       str_eq(range->protocol, protocol);
}

static bool
exposes(const struct local_task *lt, const struct port_range *range)
{
	const struct strings *ports = &container_image_of(lt)->exposed_ports;

	for (uint32_t i = 0; i < ports->count; i++) {
		const char *protocol;
		uint64_t port;

		if (split_port(ports->v[i], &port, &protocol) &&
		    is_in(range, port, protocol))
			return true;
	}
	return false;
}

bool
container_has_port(const struct local_task *lt, enum port_side side,
		   const struct port_range *range)
{
	if (!container_is_running(lt))
		return false;
	for (uint32_t i = 0; i < lt->r.ports.count; i++) {
		const struct port_config *c = &lt->r.ports.v[i];

		if (is_in(range,
			  side == PORT_PUBLISHED ? c->published_port
						 : c->target_port,
			  enum_name(&port_protocol_names, c->protocol)))
			return true;
	}
	return side == PORT_EXPOSED && exposes(lt, range);
}
