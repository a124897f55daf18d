/*
 * change.c - creates, removes and prunes networks. A new
 * network has only what was requested; the allocator adds subnet and VXLAN ID a
 * moment later.
 */
#include <errno.h>

#include "core/api/control_impl.h"
#include "core/api/network/network.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/manager/allocator/allocator.h"
#include "core/manager/validate/validate.h"
#include "core/model/naming.h"
#include "core/protocol/network_body.h"

#define PRUNE_MAX 10000 /* networks per transaction */
#define HOST_NETWORKS_MAX 200

/* ---- names -------------------------------------------------------------- */

static const struct network *
find_ingress(const struct state *s)
{
	state_each (struct network, n, s, OBJECT_NETWORK)
		if (n->ingress)
			return n;
	return NULL;
}

static bool
is_predefined(const struct network_body *b)
{
	static const char *const names[] = { "none", "default" };

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (str_eq(b->name, names[i]))
			return true;
	return str_eq(b->name, "ingress") && !b->ingress;
}

static bool
name_is_free(struct control *c, const struct network_body *b)
{
	const struct network *ingress = find_ingress(c->env->state);
	const char *own = network_name_on(control_asker(c), b->name, c->a);
	/* A worker does not know the names of the swarm. */
	bool all = control_asker_manages(c) || is_predefined(b);

	if (((all && state_named(c->env->state, OBJECT_NETWORK, b->name)) ||
	     state_named(c->env->state, OBJECT_NETWORK, own)) &&
	    !str_eq(b->name, "none")) {
		control_error(c->ret, 409,
			      "network with name %s already exists", b->name);
		return false;
	}
	if (is_predefined(b)) {
		control_error(c->ret, 403,
			      "operation is not permitted on predefined %s "
			      "network",
			      b->name);
		return false;
	}
	if (b->ingress && ingress) {
		control_rpc_error(c->ret, RPC_ALREADY_EXISTS,
				  "ingress network (%s) is already present",
				  ingress->head.id);
		return false;
	}
	return true;
}

/* ---- create ------------------------------------------------------------- */

/* Makes ret a local network of the requesting host. */
static bool
keep_on_host(struct control *c, struct network *ret)
{
	const struct state *s = c->env->state;
	size_t count = 0;

	ret->node_id = control_asker(c);
	ret->driver = "bridge";
	ret->unique_name = network_name_on(ret->node_id, ret->name, c->a);
	state_each (struct network, n, s, OBJECT_NETWORK)
		count += str_eq(n->node_id, ret->node_id);
	if (count >= HOST_NETWORKS_MAX) {
		control_error(c->ret, 403,
			      "this host already has %d local networks, which "
			      "is the maximum: remove unused ones with "
			      "\"docker network prune\"",
			      HOST_NETWORKS_MAX);
		return false;
	}
	return true;
}

void
control_network_asked(const struct network_body *b, struct network *ret)
{
	*ret = (struct network){ .name = b->name,
				 .labels = b->labels,
				 .driver = "overlay",
				 .internal = b->internal,
				 .attachable = b->attachable,
				 .ingress = b->ingress,
				 .options = b->options };
	if (b->ipam.configs.count > 0)
		ret->ipam = b->ipam.configs.v[0];
}

/* Returns NULL after a reply. */
static struct network *
network_of(struct control *c, const struct network_body *b)
{
	struct network *n;
	struct network from;
	char id[ID_LEN + 1];

	control_network_asked(b, &from);
	if (!str_eq(b->driver, "overlay") && !keep_on_host(c, &from))
		return NULL;
	id_make(c->env->rand_state, id);
	from.head.id = id;
	n = object_new(OBJECT_NETWORK);
	model_copy(&network_type, &from, object_arena(n), n);
	return n;
}

void
control_network_create(struct control *c)
{
	struct network_body b = { 0 };

	if (control_body(c, &network_body_type, &b))
		control_network_add(c, &b);
}

void
control_network_add(struct control *c, const struct network_body *b)
{
	struct network *n;
	struct err e;
	int r;

	if (!control_network_supported(c, b) || !name_is_free(c, b))
		return;
	n = network_of(c, b);
	if (!n)
		return;
	r = validate_network(c->env->state, n, &e);
	if (r < 0) {
		object_unref(n);
		control_spec_error(c->ret, r, e.msg);
		return;
	}
	tx_put(&c->ret->tx, n, TX_ABSENT);
	control_propose(c, 201,
			arena_printf(c->a, "{\"Id\":\"%s\",\"Warning\":\"\"}\n",
				     n->head.id));
}

/* ---- remove, prune ------------------------------------------------------ */

/* The network stays until its last task has ended, and one may have started on
 * it a moment ago. The ID replaces the name, so that a new network can reuse
 * the name. Without labels it does not belong to its stack any more. */
void
control_network_drop(struct control *c, const struct network *n)
{
	struct network *to;

	/* The request names no version, so a network that got its subnet a
	 * moment ago is removed, too. */
	if (n->ingress) {
		tx_delete(&c->ret->tx, OBJECT_NETWORK, n->head.id, TX_PRESENT);
		return;
	}
	to = object_clone(n);
	to->name = to->head.id;
	to->unique_name = NULL;
	to->labels = (struct kvs){ 0 };
	to->leaving = true;
	tx_put(&c->ret->tx, to, n->head.version.index);
}

void
control_network_remove(struct control *c)
{
	const struct network *n = control_find(c, OBJECT_NETWORK, c->r->target);
	const char *users;

	if (!n)
		return;
	if (!n->node_id && !control_asker_manages(c)) {
		control_error(c->ret, 503,
			      "network %s belongs to the swarm: remove it on a "
			      "manager",
			      n->name);
		return;
	}
	if (!network_is_overlay(n)) {
		control_error(c->ret, 403,
			      "%s is a pre-defined network and cannot be "
			      "removed",
			      n->name);
		return;
	}
	users = control_network_users(c, n);
	if (users) {
		control_rpc_error(c->ret, RPC_FAILED_PRECONDITION, "%s", users);
		return;
	}
	control_network_drop(c, n);
	control_propose(c, 204, "");
}

static bool
read_until(struct control *c, const struct filters *f, int64_t *ret_ns)
{
	struct err e;

	return filters_until(f, c->env->now.wall_ns, ret_ns, &e) == 0 ||
	       control_refuse(c, 400, e.msg);
}

static bool
may_prune(const struct control *c, const struct filters *f, int64_t until_ns,
	  const struct network *n)
{
	bool own = n->node_id ? str_eq(n->node_id, control_asker(c))
			      : control_asker_manages(c);

	return own && network_is_overlay(n) && !n->ingress && !n->leaving &&
	       n->head.created_at <= until_ns &&
	       filters_prune_labels(f, &n->labels) &&
	       !control_network_in_use(c, n);
}

void
control_network_prune(struct control *c)
{
	static const char *const allowed[] = { "until", "label", "label!",
					       NULL };
	const struct state *s = c->env->state;
	size_t count =
		s ? state_count(s, OBJECT_NETWORK) : 0; /* 0 on a worker */
	struct json w = { .out = &c->ret->body };
	struct filters f;
	int64_t until_ns;
	struct tx *tx = &c->ret->tx;

	if (!control_filters(c, allowed, &f) || !read_until(c, &f, &until_ns))
		return;
	json_open(&w, '{');
	json_put_open(&w, "NetworksDeleted", '[');
	for (size_t i = 0; i < count && tx->count < PRUNE_MAX; i++) {
		const struct network *n = state_at(s, OBJECT_NETWORK, i);

		if (!may_prune(c, &f, until_ns, n))
			continue;
		json_str(&w, n->name);
		control_network_drop(c, n);
	}
	json_close(&w, ']');
	json_close(&w, '}');
	buf_putc(&c->ret->body, '\n');
	if (tx->count > 0)
		control_propose(c, 200, "");
	else
		c->ret->status = 200;
}
