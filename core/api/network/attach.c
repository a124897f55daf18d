/*
 * attach.c - connects processes and containers that belong to no
 * service to networks, and disconnects them. Each connection of a process is a
 * task without a service on the node that sends the request. A container is
 * such a task already: its spec changes. A node may only connect its own.
 */
#include <string.h>

#include "core/api/compose_client.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/manager/allocator/allocator.h"
#include "core/api/network/network.h"
#include "core/codec/fields.h"
#include "core/model/naming.h"
#include "core/codec/strings.h"

#define ATTACHED_MAX 1000 /* per node, in all networks */
#define ALIASES_MAX 100
#define ALIAS_LEN_MAX 253 /* limit of DNS names */

/* ---- the body ----------------------------------------------------------- */

struct address_body {
	const char *ipv4;
};
struct endpoint_body {
	struct address_body *address;
	struct strings aliases;
};
struct attach_body { /* of both operations */
	const char *container;
	struct endpoint_body *endpoint;
};

/* clang-format off */
#define THIS struct address_body
LOCAL_TYPE(address_body, "EndpointIPAMConfig",
	STRING(ipv4, "IPv4Address", 1, 0),
	LATER("IPv6Address"),
	LATER("LinkLocalIPs"));
#undef THIS

#define THIS struct endpoint_body
LOCAL_TYPE(endpoint_body, "EndpointSettings",
	PTR(address, "IPAMConfig", 2, 0, address_body),
	STRINGS(aliases, "Aliases", 1, 0),
	LATER("Links"),
	LATER("MacAddress"),
	LATER("DriverOpts"),
	LATER("GwPriority"));
#undef THIS

#define THIS struct attach_body
LOCAL_TYPE(attach_body, "ConnectOptions",
	STRING(container, "Container", 1, 0),
	PTR(endpoint, "EndpointConfig", 2, 0, endpoint_body));
#undef THIS
/* clang-format on */

bool
control_attach_read(const struct control_env *env, const struct request *r,
		    struct arena *a, struct attach_params *ret,
		    struct control_reply *reply)
{
	struct control c = { env, r, reply, a };
	struct attach_body b = { 0 };

	if (!control_body(&c, &attach_body_type, &b))
		return false;
	*ret = (struct attach_params){ .container = b.container };
	if (b.endpoint)
		ret->aliases = b.endpoint->aliases;
	if (b.endpoint && b.endpoint->address)
		ret->address = b.endpoint->address->ipv4;
	for (uint32_t i = 0; i < ret->aliases.count; i++)
		if (str_empty(ret->aliases.v[i]) ||
		    strlen(ret->aliases.v[i]) > ALIAS_LEN_MAX ||
		    ret->aliases.count > ALIASES_MAX) {
			control_error(reply, 400,
				      "invalid aliases: want at most %d, with "
				      "1 to %d characters each",
				      ALIASES_MAX, ALIAS_LEN_MAX);
			return false;
		}
	if (!str_empty(b.container))
		return true;
	control_error(reply, 400, "no process was given (Container is empty)");
	return false;
}

/* ---- existing attachments ----------------------------------------------- */

/* Returns whether t still occupies the attachment. It does while it is being
 * removed. */
static bool
is_there(const struct task *t)
{
	return t->spec.attachment && t->status.state <= TASK_RUNNING;
}

static bool
is_leaving(const struct task *t)
{
	return t->desired_state > TASK_RUNNING;
}

static const struct task *
find_attachment(const struct control *c, const char *node_id,
		const struct network *n, const char *process)
{
	struct task_span span = state_tasks_of_node(c->env->state, node_id);

	for (size_t i = 0; i < span.count; i++) {
		const struct task *t = span.v[i];

		if (is_there(t) && t->spec.networks.count > 0 &&
		    str_eq(t->spec.attachment->container_id, process) &&
		    str_eq(t->spec.networks.v[0].target, n->head.id))
			return t;
	}
	return NULL;
}

static size_t
count_attachments(const struct control *c, const char *node_id)
{
	struct task_span span = state_tasks_of_node(c->env->state, node_id);
	size_t count = 0;

	for (size_t i = 0; i < span.count; i++)
		count += is_there(span.v[i]);
	return count;
}

/* ---- checks ------------------------------------------------------------- */

/* A network gets its subnet a moment after it was created, or a reason why
 * not. */
static bool
has_subnet(struct control *c, const struct network *n)
{
	if (!str_empty(n->subnet))
		return true;
	control_error(c->ret, 503, "network %s has no subnet yet%s%s", n->name,
		      str_empty(n->why) ? "" : ": ", str_or(n->why, ""));
	c->ret->later = str_empty(n->why);
	return false;
}

static bool
has_room(struct control *c, const struct network *n)
{
	uint64_t used, available;

	allocator_usage(c->env->state, n, &used, &available);
	if (available > 0)
		return true;
	control_error(c->ret, 403,
		      "network %s has no free address: all %llu are in use",
		      n->name, (unsigned long long)used);
	return false;
}

/* Checks for free addresses only if none is requested: a requested one is
 * checked separately. labels are a container's. */
static bool
network_is_fine(struct control *c, const struct network *n, const char *address,
		const struct kvs *labels)
{
	if (network_is_overlay(n) &&
	    (n->attachable || n->node_id != NULL ||
	     compose_client_may_join(c->env->state, labels, control_asker(c),
				     n)))
		return has_subnet(c, n) &&
		       (!str_empty(address) || has_room(c, n));
	control_error(c->ret, 403,
		      "Could not attach to network %s: rpc error: code = "
		      "PermissionDenied desc = network %s not manually "
		      "attachable",
		      n->name, n->name);
	return false;
}

static bool
node_is_fine(struct control *c, const struct node_object *node)
{
	if (node->spec.availability != NODE_ACTIVE &&
	    node->spec.availability != 0) {
		control_error(
			c->ret, 403,
			"node %s cannot attach new containers to networks, "
			"because its availability is not active",
			str_or(node->description.hostname, ""));
		return false;
	}
	if (count_attachments(c, node->head.id) < ATTACHED_MAX)
		return true;
	control_error(c->ret, 403,
		      "this node already has %d processes connected to "
		      "networks, which is the maximum",
		      ATTACHED_MAX);
	return false;
}

bool
control_address_is_fine(struct control *c, const struct network *n,
			const char *address)
{
	struct ip ip;

	if (str_empty(address))
		return true;
	if (!ip_parse(address, &ip) || !ip_is_v4(&ip)) {
		control_error(c->ret, 400, "invalid IPv4 address: %s", address);
		return false;
	}
	if (!has_subnet(c, n))
		return false;
	if (allocator_has_free(c->env->state, n, &ip))
		return true;
	control_error(c->ret, 403,
		      "address %s is not available on network %s: it is in use "
		      "or reserved, or not in the subnet %s",
		      address, n->name, n->subnet);
	return false;
}

/* ---- the operations ----------------------------------------------------- */

/* The allocator assigns the address, and the node reports when it works. The
 * task is never restarted. */
static struct task *
task_of(const struct control *c, const struct node_object *node,
	const struct network *n, const struct attach_params *w)
{
	struct task *t = object_new(OBJECT_TASK);
	struct attachment_spec attachment = { w->container };
	struct restart_policy restart = { .condition = RESTART_NONE };
	struct network_attachment_config config = { .target = n->head.id,
						    .aliases = w->aliases,
						    .address = w->address };
	struct task from = { .node_id = node->head.id,
			     .desired_state = TASK_RUNNING,
			     .status = { .state = TASK_NEW,
					 .timestamp = c->env->now.wall_ns,
					 .message = "created" } };
	char id[ID_LEN + 1];

	id_make(c->env->rand_state, id);
	from.head.id = id;
	from.name = arena_printf(c->a, "%s.%s",
				 str_or(node->description.hostname, "process"),
				 w->container);
	from.spec.runtime = RUNTIME_ATTACHMENT;
	from.spec.attachment = &attachment;
	from.spec.restart = &restart;
	from.spec.networks.v = &config;
	from.spec.networks.count = 1;
	model_copy(&task_type, &from, object_arena(t), t);
	return t;
}

static void
answer(struct control *c, const struct task *t)
{
	control_propose(c, 200, t->head.id);
}

static void
connect(struct control *c, const struct node_object *node,
	const struct network *n, const struct attach_params *w)
{
	const struct task *old =
		find_attachment(c, node->head.id, n, w->container);
	struct task *t;

	if (old && is_leaving(old)) {
		control_error(c->ret, CONTROL_ATTACH_LATER,
			      "process %s is being disconnected from network "
			      "%s",
			      w->container, n->name);
		return;
	}
	if (old) {
		control_error(c->ret, 403,
			      "endpoint with name %s already exists in network "
			      "%s",
			      w->container, n->name);
		return;
	}
	if (!network_is_fine(c, n, w->address, &(struct kvs){ 0 }) ||
	    !node_is_fine(c, node) ||
	    !control_address_is_fine(c, n, w->address))
		return;
	t = task_of(c, node, n, w);
	tx_put(&c->ret->tx, t, TX_ABSENT);
	answer(c, t);
}

static void
disconnect(struct control *c, const struct node_object *node,
	   const struct network *n, const struct attach_params *w)
{
	const struct task *t =
		find_attachment(c, node->head.id, n, w->container);
	struct task *to;

	if (!t) {
		control_error(c->ret, 404,
			      "container %s is not connected to network %s",
			      w->container, n->name);
		return;
	}
	if (is_leaving(t)) {
		c->ret->status = 200;
		buf_puts(&c->ret->body, t->head.id);
		return;
	}
	to = object_clone(t);
	to->desired_state = TASK_REMOVE;
	tx_put(&c->ret->tx, to, t->head.version.index);
	answer(c, t);
}

/* ---- containers --------------------------------------------------------- */

static uint32_t
place_of(const struct task *t, const struct network *n)
{
	uint32_t i = 0;

	while (i < t->spec.networks.count &&
	       !str_eq(t->spec.networks.v[i].target, n->head.id))
		i++;
	return i;
}

/* Returns whether the container uses the host's network, or no network. */
static bool
has_no_own(const struct control *c, const struct task *t)
{
	for (uint32_t i = 0; i < t->spec.networks.count; i++) {
		const struct network *n =
			state_get(c->env->state, OBJECT_NETWORK,
				  t->spec.networks.v[i].target);

		if (n != NULL && !network_is_overlay(n))
			return true;
	}
	return false;
}

/* The controllers give the container its address, and tell its node. */
static void
connect_container(struct control *c, const struct task *t,
		  const struct network *n, const struct attach_params *w)
{
	uint32_t count = t->spec.networks.count;
	struct network_attachment_config config = { .target = n->head.id,
						    .address = w->address };
	struct network_attachment_config *v;
	struct strings names = { 0 };
	struct task *to, next = *t;

	if (place_of(t, n) < count) {
		control_error(c->ret, 403,
			      "endpoint with name %s already exists in network "
			      "%s",
			      t->name, n->name);
		return;
	}
	if (has_no_own(c, t)) {
		control_error(c->ret, 403,
			      "container %s uses the \"host\" or \"none\" "
			      "network, and cannot be connected to others",
			      t->name);
		return;
	}
	if (!network_is_fine(c, n, w->address, &t->spec.container->labels) ||
	    !control_address_is_fine(c, n, w->address))
		return;
	strings_add(&names, c->a, t->name);
	for (uint32_t i = 0; i < w->aliases.count; i++)
		strings_add(&names, c->a, w->aliases.v[i]);
	config.aliases = names;
	v = arena_array(c->a, count + 1, sizeof(*v));
	for (uint32_t i = 0; i < count; i++)
		v[i] = t->spec.networks.v[i];
	v[count] = config;
	next.spec.networks.v = v;
	next.spec.networks.count = count + 1;
	to = object_new(OBJECT_TASK);
	model_copy(&task_type, &next, object_arena(to), to);
	tx_put(&c->ret->tx, to, t->head.version.index);
	answer(c, t);
}

static void
disconnect_container(struct control *c, const struct task *t,
		     const struct network *n)
{
	uint32_t at = place_of(t, n);
	struct task *to;

	if (at == t->spec.networks.count) {
		control_error(c->ret, 404,
			      "container %s is not connected to network %s",
			      t->name, n->name);
		return;
	}
	to = object_clone(t);
	to->spec.networks.count--;
	for (uint32_t i = at; i < to->spec.networks.count; i++)
		to->spec.networks.v[i] = to->spec.networks.v[i + 1];
	tx_put(&c->ret->tx, to, t->head.version.index);
	answer(c, t);
}

/* The node has found the task of the container. */
static void
change_container(struct control *c, const char *node_id,
		 const struct network *n, const struct attach_params *w)
{
	const char *id = c->r->params.task;
	const struct task *t = state_get(c->env->state, OBJECT_TASK, id);

	if (!t || !t->standalone || !str_eq(t->node_id, node_id))
		control_error(c->ret, 404, "No such container: %s",
			      w->container);
	else if (!network_is_overlay(n))
		control_error(c->ret, 403,
			      "containers cannot be connected to the network "
			      "%s, or disconnected from it, after their "
			      "creation",
			      n->name);
	else if (c->r->op == OP_NETWORK_CONNECT)
		connect_container(c, t, n, w);
	else
		disconnect_container(c, t, n);
}

/* ---- both --------------------------------------------------------------- */

void
control_attach(struct control *c)
{
	const char *id = control_asker(c);
	const struct node_object *node =
		state_get(c->env->state, OBJECT_NODE, id);
	bool container = c->r->params.task != NULL;
	struct attach_params w;
	const struct network *n;
	uint64_t pid;

	if (!control_attach_read(c->env, c->r, c->a, &w, c->ret))
		return;
	if (!node || (!container && !str_to_u64(w.container, &pid))) {
		control_error(c->ret, 404, "No such container: %s",
			      w.container);
		return;
	}
	n = control_find(c, OBJECT_NETWORK, c->r->target);
	if (!n)
		return;
	if (container)
		change_container(c, id, n, &w);
	else if (c->r->op == OP_NETWORK_CONNECT)
		connect(c, node, n, &w);
	else
		disconnect(c, node, n, &w);
}
