/* net_item.c - see net_item.h. */
#include "core/model/net_item.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/id.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/fields.h"
#include "core/model/cert.h"
#include "core/model/compose_names.h"
#include "core/model/expand.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/hostname.h"
#include "core/model/naming.h"
#include "core/model/port.h"
#include "core/model/status.h"
#include "core/model/proxy/proxy.h"

#define OPTION_MTU "com.docker.network.driver.mtu"
#define OPTION_ENCRYPTED "encrypted"

/* clang-format off */

static const char *const net_task_state_words[] = {
	NULL, "there", "up", "draining"
};
static const struct enum_names net_task_state_names = {
	net_task_state_words, ARRAY_LEN(net_task_state_words), 0
};

#define THIS struct net_network
LOCAL_TYPE(net_network, "Network",
	STRING(name, "Name", 1, 0),
	STRING(subnet, "Subnet", 2, 0),
	STRING(gateway, "Gateway", 3, 0),
	U64(vni, "VNI", 4, 0),
	U64(mtu, "MTU", 5, 0),
	BOOL(ingress, "Ingress", 6, 0),
	BOOL(internal, "Internal", 7, 0),
	BOOL(encrypted, "Encrypted", 8, 0));
#undef THIS

#define THIS struct net_node
LOCAL_TYPE(net_node, "Node",
	STRING(addr, "Addr", 1, 0),
	STRING(data_addr, "DataAddr", 2, 0),
	U64(mtu, "MTU", 3, 0),
	U64(esp_epoch, "ESPEpoch", 4, 0),
	STRING(hostname, "Hostname", 5, OMIT));
#undef THIS

#define THIS struct net_service
LOCAL_TYPE(net_service, "Service",
	STRING(name, "Name", 1, 0),
	STRING(vip, "VIP", 2, 0),
	STRINGS(aliases, "Aliases", 3, 0),
	PTR(routed, "Routed", 10, OMIT, proxy_service),
	LIST(ports, "Ports", 4, 0, port_config),
	ENUM(balance, "Balance", 20, OMIT, balance),
	BOOL(is_compose, "IsCompose", 21, OMIT),
	STRING(stack, "Stack", 23, OMIT),
	BOOL(is_single, "IsSingle", 22, OMIT),
	BOOL(may_hold, "MayHold", 24, OMIT),
	LIST(limited_ports, "LimitedPorts", 5, OMIT, port_config),
	LIST(shared_ports, "SharedPorts", 6, OMIT, port_config));
#undef THIS

#define THIS struct net_task
LOCAL_TYPE(net_task, "Task",
	STRING(node_id, "NodeID", 1, 0),
	STRING(service_id, "ServiceID", 2, 0),
	STRING(addr, "Addr", 3, 0),
	ENUM(state, "State", 4, 0, net_task_state),
	STRING(name, "Name", 5, 0),
	STRINGS(names, "Names", 6, 0),
	LIST(ports, "Ports", 7, 0, port_config),
	LIST(routes, "Routes", 10, OMIT, route_spec),
	BOOL(is_starting, "IsStarting", 13, OMIT),
	BOOL(is_awaited, "IsAwaited", 14, OMIT),
	BOOL(is_early, "IsEarly", 12, OMIT),
	BOOL(is_unproved, "IsUnproved", 11, OMIT));
#undef THIS

#define THIS struct net_item
TYPE(net_item, "NetItem",
	ENUM(type, "Kind", 1, 0, object_type),
	STRING(network_id, "NetworkID", 2, 0),
	STRING(id, "ID", 3, 0),
	PTR(network, "Network", 4, 0, net_network),
	PTR(node, "Node", 5, 0, net_node),
	PTR(service, "Service", 6, 0, net_service),
	PTR(task, "Task", 7, 0, net_task),
	PTR(proxy, "Proxy", 10, OMIT, proxy_settings),
	PTR(cert, "Cert", 11, OMIT, site_cert));
#undef THIS

/* clang-format on */

bool
endpoint_routes_to_host(const struct endpoint_spec *e,
			const struct task_spec *t)
{
	for (uint32_t i = 0; i < t->networks.count; i++)
		if (str_eq(t->networks.v[i].target, "host"))
			return !routes_same_ports(e, NULL);
	return false;
}

bool
endpoint_uses_ingress(const struct endpoint_spec *e, const struct task_spec *t)
{
	for (uint32_t i = 0; e != NULL && i < e->ports.count; i++)
		if (e->ports.v[i].publish_mode != PUBLISH_HOST)
			return true;
	return !routes_same_ports(e, NULL) && !endpoint_routes_to_host(e, t);
}

/* Adds an ID if it is not in the list, which must have room. */
static void
add(struct strings *s, const char *id)
{
	for (uint32_t i = 0; i < s->count; i++)
		if (str_eq(s->v[i], id))
			return;
	if (!str_empty(id))
		s->v[s->count++] = id;
}

/* ---- networks ------------------------------------------------------------ */

static struct strings
networks_of_network(const void *object, struct arena *a)
{
	struct strings ret = { .v = arena_array(a, 1, sizeof(*ret.v)) };

	add(&ret, ((const struct object *)object)->id);
	return ret;
}

static bool
make_network(const void *object, const char *network_id, struct arena *a,
	     struct net_item *ret)
{
	const struct network *n = object;
	struct net_network *x;
	const char *mtu;

	if (!str_eq(n->head.id, network_id) || n->vni == 0)
		return false;
	x = arena_alloc(a, sizeof(*x));
	*x = (struct net_network){
		.name = n->name,
		.subnet = n->subnet,
		.gateway = n->gateway,
		.vni = n->vni,
		.ingress = n->ingress,
		.internal = n->internal,
		.encrypted = kvs_get(&n->options, OPTION_ENCRYPTED) != NULL,
	};
	mtu = kvs_get(&n->options, OPTION_MTU);
	if (mtu != NULL && !str_to_u64(mtu, &x->mtu))
		x->mtu = 0; /* control refuses such a network */
	ret->network = x;
	return true;
}

static bool
has_network(const struct net_item *i)
{
	return i->network != NULL && str_eq(i->id, i->network_id);
}

const struct item_source network_items = { networks_of_network, make_network,
					   has_network };

/* ---- nodes --------------------------------------------------------------- */

static struct strings
networks_of_node(const void *object, struct arena *a)
{
	const struct node_object *o = object;
	struct strings ret = { .v = arena_array(a, o->attachments.count,
						sizeof(*ret.v)) };

	for (uint32_t i = 0; i < o->attachments.count; i++)
		add(&ret, o->attachments.v[i].network_id);
	return ret;
}

static bool
make_node(const void *object, const char *network_id, struct arena *a,
	  struct net_item *ret)
{
	const struct node_object *o = object;

	for (uint32_t i = 0; i < o->attachments.count; i++) {
		const struct node_attachment *at = &o->attachments.v[i];
		struct net_node *x;

		if (!str_eq(at->network_id, network_id))
			continue;
		x = arena_alloc(a, sizeof(*x));
		*x = (struct net_node){
			.addr = at->addr,
			.data_addr = str_empty(o->data_addr) ? o->status.addr
							     : o->data_addr,
			.mtu = o->data_mtu,
			.esp_epoch = o->esp_epoch,
			.hostname = o->description.hostname,
		};
		ret->node = x;
		return true;
	}
	return false;
}

static bool
has_node(const struct net_item *i)
{
	return i->node != NULL;
}

const struct item_source node_items = { networks_of_node, make_node, has_node };

/* ---- services ------------------------------------------------------------ */

static struct strings
networks_of_service(const void *object, struct arena *a)
{
	const struct service *s = object;
	uint32_t most =
		s->spec.task.networks.count + s->endpoint.virtual_ips.count + 1;
	struct strings ret = { .v = arena_array(a, most, sizeof(*ret.v)) };

	for (uint32_t i = 0; i < s->spec.task.networks.count; i++)
		add(&ret, s->spec.task.networks.v[i].target);
	for (uint32_t i = 0; i < s->endpoint.virtual_ips.count; i++)
		add(&ret, s->endpoint.virtual_ips.v[i].network_id);
	if (routes_of(s->spec.endpoint).count > 0)
		add(&ret, PROXY_NETWORK);
	return ret;
}

/* Returns NULL for the ingress network, which is in no spec, and for networks
 * that the service does not use. */
static const struct network_attachment_config *
spec_of_network(const struct task_spec *s, const char *network_id)
{
	for (uint32_t i = 0; i < s->networks.count; i++)
		if (str_eq(s->networks.v[i].target, network_id))
			return &s->networks.v[i];
	return NULL;
}

/* Returns an address without its prefix length, allocated in a. */
static const char *
bare(const char *cidr, struct arena *a)
{
	const char *slash = strchr(cidr, '/');

	return slash == NULL ? cidr
			     : arena_strndup(a, cidr, (size_t)(slash - cidr));
}

static void
put_ports(struct net_service *x, const struct endpoint *e, struct arena *a)
{
	for (uint32_t i = 0; i < e->ports.count; i++)
		if (e->ports.v[i].mesh_port != 0)
			*array_push(&x->shared_ports, a) = e->ports.v[i];
		else if (port_is_limited(&e->ports.v[i]))
			*array_push(&x->limited_ports, a) = e->ports.v[i];
		else
			*array_push(&x->ports, a) = e->ports.v[i];
}

static bool
is_to_serve(const struct service *s)
{
	return s->stopped_at == 0 && s->job == NULL &&
	       (mode_of(&s->spec) != MODE_REPLICATED ||
		service_replicas(&s->spec) > 0);
}

static bool
make_service(const void *object, const char *network_id, struct arena *a,
	     struct net_item *ret)
{
	const struct service *s = object;
	const struct network_attachment_config *c =
		spec_of_network(&s->spec.task, network_id);
	struct net_service *x = NULL;

	if (str_eq(network_id, PROXY_NETWORK)) {
		ret->service = arena_alloc(a, sizeof(*x));
		ret->service->routed = proxy_service_of(s, a);
		return ret->service->routed != NULL;
	}
	for (uint32_t i = 0; i < s->endpoint.virtual_ips.count; i++) {
		const struct virtual_ip *v = &s->endpoint.virtual_ips.v[i];

		if (!str_eq(v->network_id, network_id))
			continue;
		x = arena_alloc(a, sizeof(*x));
		*x = (struct net_service){ .vip = bare(v->addr, a) };
	}
	if (x == NULL && c == NULL)
		return false;
	if (x == NULL) {
		x = arena_alloc(a, sizeof(*x));
		*x = (struct net_service){ .vip = "" };
	}
	x->name = s->spec.name;
	x->stack = service_stack(s);
	x->is_compose =
		behavior_has(&s->spec.labels, BEHAVIOR_SERVES_BEFORE_HEALTHY);
	x->is_single =
		behavior_has(&s->spec.labels, BEHAVIOR_RESOLVES_OWN_ADDRESS) &&
		mode_of(&s->spec) == MODE_REPLICATED &&
		service_replicas(&s->spec) == 1;
	x->may_hold =
		behavior_has(&s->spec.labels, BEHAVIOR_HOLDS_CONNECTIONS) &&
		is_to_serve(s);
	if (c != NULL)
		x->aliases = c->aliases;
	else
		put_ports(x, &s->endpoint, a);
	if (c == NULL && port_balance(&s->spec) > BALANCE_ROUND_ROBIN)
		x->balance = port_balance(&s->spec);
	ret->service = x;
	return true;
}

static bool
has_service(const struct net_item *i)
{
	return i->service != NULL;
}

const struct item_source service_items = { networks_of_service, make_service,
					   has_service };

/* ---- tasks --------------------------------------------------------------- */

static struct strings
networks_of_task(const void *object, struct arena *a)
{
	const struct task *t = object;
	struct strings ret = { .v = arena_array(a, t->networks.count + 1,
						sizeof(*ret.v)) };

	for (uint32_t i = 0; i < t->networks.count; i++)
		add(&ret, t->networks.v[i].network_id);
	if (endpoint_routes_to_host(t->endpoint, &t->spec))
		add(&ret, PROXY_NETWORK);
	return ret;
}

static int
net_state(const struct task *t)
{
	if (str_empty(t->node_id) || t->status.state < TASK_ASSIGNED ||
	    t->status.state > TASK_RUNNING)
		return 0;
	if (!task_node_runs_it(t))
		return NET_TASK_THERE;
	return task_is_wanted(t) ? NET_TASK_UP : NET_TASK_DRAINING;
}

static bool
is_starting(const struct task *t)
{
	return t->status.state == TASK_STARTING && !task_node_runs_it(t) &&
	       task_is_wanted(t);
}

/* A health check may pass before the port is open: that of PostgreSQL does,
 * while the database is being created. */
static bool
is_awaited(const struct task *t)
{
	return behavior_has(&t->service_labels, BEHAVIOR_HOLDS_CONNECTIONS) &&
	       !t->is_restart &&
	       (t->took_turn || t->relieves || !str_empty(t->status.health));
}

/* The ID becomes a DNS name. Without this check a node could report a name that
 * belongs to another container. */
static bool
is_container_id(const char *id)
{
	return strspn(str_or(id, ""), "0123456789abcdef") > SHORT_ID_LEN;
}

/* Returns NULL if it is no name of the task. A one-off task has the host name
 * of its service, but must get none of its requests. A template must not take
 * over the name of the service, or of the node. */
static const char *
hostname_of(const struct task *t, struct arena *a)
{
	const char *name =
		t->spec.container != NULL ? t->spec.container->hostname : NULL;
	struct expand_names names = {
		t->service_id, t->service_name, t->service_labels,
		t->node_id,    NET_NODE_MARK,	.task_id = t->head.id
	};
	struct err ignored;

	if (task_is_one_off(t))
		return NULL;
	if (name == NULL || *name == '\0')
		return str_or(t->hostname, NULL);
	if (strchr(name, '{') == NULL)
		return name;
	names.task_name = task_name(t, a);
	names.task_slot =
		t->slot == 0
			? t->node_id
			: arena_printf(a, "%llu", (unsigned long long)t->slot);
	if (expand_text(name, &names, a, &name, &ignored) < 0 ||
	    str_eq(name, t->service_name) || str_eq(name, NET_NODE_MARK) ||
	    str_starts(name, NET_NODE_MARK "."))
		return NULL;
	return name;
}

/* The container's short ID arrives with its status, once it runs. */
static struct strings
names_of(const struct task *t, const struct network_attachment *at,
	 struct arena *a)
{
	const char *hostname = hostname_of(t, a);
	struct strings s = { .v = arena_array(a, at->aliases.count + 3,
					      sizeof(*s.v)) };
	const char *generated = compose_names_generated(t, a);

	/* Otherwise its service has these. */
	if (t->spec.attachment != NULL || t->standalone != NULL)
		for (uint32_t i = 0; i < at->aliases.count; i++)
			s.v[s.count++] = at->aliases.v[i];
	if (t->status.container != NULL &&
	    is_container_id(t->status.container->container_id))
		s.v[s.count++] = arena_strndup(
			a, t->status.container->container_id, SHORT_ID_LEN);
	if (hostname != NULL)
		s.v[s.count++] = hostname;
	if (generated != NULL &&
	    spec_of_network(&t->spec, at->network_id) != NULL)
		s.v[s.count++] = generated;
	return s;
}

static struct net_task *
host_task(const struct task *t, struct arena *a)
{
	const struct net_task x = { .node_id = t->node_id,
				    .service_id = t->service_id,
				    .state = net_state(t),
				    .routes = routes_of(t->endpoint),
				    .is_unproved = t->status.is_unproved };

	return x.state != 0 && endpoint_routes_to_host(t->endpoint, &t->spec)
		       ? arena_dup(a, &x, sizeof(x))
		       : NULL;
}

static bool
make_task(const void *object, const char *network_id, struct arena *a,
	  struct net_item *ret)
{
	const struct task *t = object;
	int state = net_state(t);

	if (str_eq(network_id, PROXY_NETWORK))
		return (ret->task = host_task(t, a)) != NULL;
	for (uint32_t i = 0; state != 0 && i < t->networks.count; i++) {
		const struct network_attachment *at = &t->networks.v[i];
		struct net_task *x;

		if (!str_eq(at->network_id, network_id) ||
		    at->addresses.count == 0)
			continue;
		x = arena_alloc(a, sizeof(*x));
		*x = (struct net_task){
			.node_id = t->node_id,
			.service_id = t->service_id,
			.addr = at->addresses.v[0],
			.state = state,
			.name = task_name(t, a),
			.names = names_of(t, at, a),
			.is_early =
				is_starting(t) &&
				behavior_has(&t->service_labels,
					     BEHAVIOR_SERVES_BEFORE_HEALTHY),
			.is_awaited = is_awaited(t),
			.is_starting =
				is_starting(t) &&
				spec_of_network(&t->spec, network_id) != NULL,
		};
		if (t->endpoint != NULL &&
		    spec_of_network(&t->spec, network_id) == NULL) {
			x->ports.v = t->endpoint->ports.v;
			x->ports.count = t->endpoint->ports.count;
			x->routes = t->endpoint->routes;
			x->is_unproved = t->status.is_unproved;
		}
		ret->task = x;
		return true;
	}
	return false;
}

static bool
has_task(const struct net_item *i)
{
	return i->task != NULL && i->task->state != 0;
}

const struct item_source task_items = { networks_of_task, make_task, has_task };

/* ---- any object ---------------------------------------------------------- */

bool
net_item_of(enum object_type type, const void *object, const char *network_id,
	    struct arena *a, struct net_item *ret)
{
	const struct item_source *from = object_traits(type)->items;

	*ret = (struct net_item){ 0 };
	if (object == NULL || from == NULL ||
	    !from->make(object, network_id, a, ret))
		return false;
	ret->type = type;
	ret->network_id = network_id;
	ret->id = ((const struct object *)object)->id;
	return true;
}

struct strings
net_item_networks(enum object_type type, const void *object, struct arena *a)
{
	const struct item_source *from = object_traits(type)->items;

	if (object == NULL || from == NULL)
		return (struct strings){ 0 };
	return from->networks(object, a);
}

/* ---- encoding ------------------------------------------------------------ */

/* An ID in a key must not be empty or contain the key's separator. */
static bool
fits_key(const char *id)
{
	return !str_empty(id) && strlen(id) <= ID_LEN && !strchr(id, '/');
}

static bool
has_part(const struct net_item *i)
{
	const struct item_source *from;

	if (!object_type_exists((uint64_t)i->type))
		return false;
	from = object_traits((enum object_type)i->type)->items;
	return from != NULL && from->is_whole(i);
}

int
net_item_check(const struct net_item *i, struct err *e)
{
	if (!fits_key(i->network_id) || !fits_key(i->id))
		return err_set(e, -EINVAL, "NetItem: invalid ID");
	if (!has_part(i))
		return err_set(
			e, -EINVAL,
			"NetItem %s: the part for its type (%s) is missing",
			i->id, enum_name(&object_type_names, i->type));
	return 0;
}

int
net_item_unpack(const void *p, size_t len, struct arena *a,
		struct net_item *ret, struct err *e)
{
	struct net_item i;
	int r = model_unpack(&net_item_type, p, len, a, &i, e);

	if (r == 0)
		r = net_item_check(&i, e);
	if (r == 0)
		*ret = i;
	return r;
}

uint64_t
net_item_hash(const void *packed, size_t len)
{
	uint64_t h = 2;

	for (size_t at = 0; at < len; at += sizeof(uint64_t)) {
		uint64_t word = 0;

		memcpy(&word, (const char *)packed + at,
		       len - at < sizeof(word) ? len - at : sizeof(word));
		word ^= h;
		h = rand_next(&word);
	}
	return h != 0 ? h : 1;
}

/* Keys are sent between nodes, and have the number 1 for a network. */
static int
key_number(int type)
{
	return type == OBJECT_NETWORK ? 1 : type;
}

void
net_item_key(const struct net_item *i, char ret[NET_ITEM_KEY_MAX])
{
	snprintf(ret, NET_ITEM_KEY_MAX, "%d/%s/%s", key_number(i->type),
		 i->network_id, i->id);
}
