/* requests.c - floating addresses: list, inspect, create, move, remove. */
#include <errno.h>
#include <string.h>

#include "core/api/control_impl.h"
#include "core/base/id.h"
#include "core/base/ip.h"
#include "core/base/str.h"
#include "core/floating/floating.h"
#include "core/floating/trouble.h"
#include "core/manager/scheduler/constraint.h"
#include "core/manager/system/hook.h"
#include "core/manager/validate/validate.h"
#include "core/model/naming.h"

#define INTERFACE_MAX 15
#define CONSTRAINTS_MAX 16

static const struct floating *
shown(struct control *c, const struct floating *f)
{
	struct floating *copy = arena_dup(c->a, f, sizeof(*f));

	copy->trouble = floating_trouble(f, c->a);
	return copy;
}

static void
control_floating_list(struct control *c)
{
	static const char *const allowed[] = { "name", NULL };
	const struct floating *f;
	struct control_list l;
	struct filters filters;

	if (!control_filters(c, allowed, &filters))
		return;
	control_list_begin(c, state_all(c->env->state, OBJECT_ADDRESS), &l);
	while ((f = control_list_each(&l)) != NULL)
		if (control_filter_prefix(&filters, "name", f->spec.name))
			control_list_put(&l, &floating_type, shown(c, f));
	control_list_end(&l);
}

static void
control_floating_inspect(struct control *c)
{
	const struct floating *f =
		control_find(c, OBJECT_ADDRESS, c->r->target);

	if (f != NULL)
		control_reply_object(c, &floating_type, shown(c, f));
}

static int
check_ip(const char *text, struct err *e)
{
	static const char *const special[] = {
		"0.0.0.0/8", "127.0.0.0/8", "169.254.0.0/16", "224.0.0.0/3",
		"::/96",     "fe80::/10",   "ff00::/8",
	};
	struct ip_net net;
	struct ip ip;

	if (!ip_parse(text, &ip))
		return err_set(e, -EINVAL,
			       "invalid IP address \"%.60s\": want one such as "
			       "192.168.1.50, without a prefix length",
			       text);
	for (size_t i = 0; i < ARRAY_LEN(special); i++)
		if (ip_net_parse(special[i], &net) &&
		    ip_net_contains(&net, &ip))
			return err_set(e, -EINVAL,
				       "%s cannot be a floating address, "
				       "because %s is reserved: choose a free "
				       "address on the hosts' network",
				       text, special[i]);
	return 0;
}

static int
check_ips(const struct strings *ips, struct err *e)
{
	if (ips->count == 0 || ips->count > FLOATING_IPS_MAX)
		return err_set(e, -EINVAL, "specify from 1 to %d IP addresses",
			       FLOATING_IPS_MAX);
	for (uint32_t i = 0; i < ips->count; i++) {
		const struct floating_spec before = { .ips = { ips->v, i } };

		if (check_ip(str_or(ips->v[i], ""), e) < 0)
			return -EINVAL;
		if (floating_has_ip(&before, ips->v[i]))
			return err_set(e, -EINVAL, "%s is given twice",
				       ips->v[i]);
	}
	return 0;
}

static bool
is_interface(const char *name)
{
	for (const unsigned char *c = (const unsigned char *)name; *c != 0; c++)
		if (*c <= ' ' || *c > '~' || *c == '/' || *c == ':')
			return false;
	return strlen(name) <= INTERFACE_MAX;
}

static int
check_spec(const struct state *state, const struct floating_spec *s,
	   struct err *e)
{
	if (validate_name(s->name, e) < 0 || check_ips(&s->ips, e) < 0 ||
	    constraints_check(&s->constraints, e) < 0)
		return -EINVAL;
	if (s->constraints.count > CONSTRAINTS_MAX)
		return err_set(e, -EINVAL, "specify at most %d constraints",
			       CONSTRAINTS_MAX);
	if (!is_interface(str_or(s->interface, "")))
		return err_set(e, -EINVAL,
			       "invalid interface: want a name such as eth0");
	return s->hook != NULL ? hook_check(state, s->hook, e) : 0;
}

static int
check_unused(const struct state *state, const struct floating_spec *s,
	     struct err *e)
{
	for (uint32_t i = 0; i < s->ips.count; i++) {
		const struct floating *f = floating_by_ip(state, s->ips.v[i]);

		if (f != NULL)
			return err_set(e, -EEXIST,
				       "%s already belongs to the address %s",
				       s->ips.v[i], f->spec.name);
	}
	state_each (struct node_object, n, state, OBJECT_NODE)
		if (floating_has_ip(s, n->status.addr) ||
		    floating_has_ip(s, n->data_addr))
			return err_set(
				e, -EEXIST,
				"the address of node %s cannot be a floating "
				"address: choose one that no host uses",
				node_name(n));
	return 0;
}

static int
check_room(const struct state *s, const char *name, struct err *e)
{
	if (state_named(s, OBJECT_ADDRESS, name) != NULL)
		return err_set(e, -EEXIST,
			       "address %s already exists: to replace it, "
			       "first run \"swarm address rm %s\"",
			       name, name);
	if (state_count(s, OBJECT_ADDRESS) >= FLOATING_MAX)
		return err_set(e, -ENOSPC,
			       "a cluster can have at most %d floating "
			       "addresses: remove one first",
			       FLOATING_MAX);
	return 0;
}

static void
put(struct control *c, const struct floating_spec *spec)
{
	const struct cluster *cluster = state_cluster(c->env->state);
	struct floating *f = object_new(OBJECT_ADDRESS);
	char id[ID_LEN + 1];

	id_make(c->env->rand_state, id);
	f->head.id = arena_strdup(object_arena(f), id);
	f->since = c->env->now.wall_ns;
	model_copy(&floating_spec_type, spec, object_arena(f), &f->spec);
	tx_put(&c->ret->tx, f, TX_ABSENT);
	/* Two requests concurrently must not both get an IP, or the last
	 * place. */
	tx_put(&c->ret->tx, object_clone(cluster), cluster->head.version.index);
	control_propose(c, 201, arena_printf(c->a, "{\"ID\":\"%s\"}\n", id));
}

static void
control_floating_create(struct control *c)
{
	const struct state *s = c->env->state;
	struct floating_spec spec;
	struct err e;

	if (!control_body(c, &floating_spec_type, &spec))
		return;
	if (check_spec(s, &spec, &e) < 0)
		control_error(c->ret, 400, "%s", e.msg);
	else if (check_room(s, spec.name, &e) < 0 ||
		 check_unused(s, &spec, &e) < 0)
		control_error(c->ret, 409, "%s", e.msg);
	else
		put(c, &spec);
}

static void
move(struct control *c, const struct floating *f, const struct node_object *n)
{
	const struct floating_candidate *to = floating_candidate(f, n->head.id);
	struct floating *next;

	if (to == NULL || to->status.fitness != FITNESS_READY) {
		control_error(c->ret, 409, "cannot move address %s: node %s %s",
			      f->spec.name, node_name(n),
			      to != NULL ? str_or(to->status.reason, "")
					 : "is not among its candidates");
		return;
	}
	next = object_clone(f);
	next->move_to = arena_strdup(object_arena(next), n->head.id);
	next->move_at = c->env->now.wall_ns;
	next->failures = 0;
	tx_put(&c->ret->tx, next, f->head.version.index);
	control_propose(
		c, 200,
		arena_printf(c->a, "{\"NodeID\":\"%s\"}\n", n->head.id));
}

static void
control_floating_move(struct control *c)
{
	const struct floating *f =
		control_find(c, OBJECT_ADDRESS, c->r->target);
	const char *node = c->r->params.node;
	const struct node_object *n;

	if (f == NULL)
		return;
	if (str_empty(node)) {
		control_error(c->ret, 400, "specify the node to move it to");
		return;
	}
	n = control_find(c, OBJECT_NODE, node);
	if (n != NULL)
		move(c, f, n);
}

static void
control_floating_remove(struct control *c)
{
	const struct floating *f =
		control_find(c, OBJECT_ADDRESS, c->r->target);

	if (f == NULL)
		return;
	tx_delete(&c->ret->tx, OBJECT_ADDRESS, f->head.id, TX_PRESENT);
	control_propose(c, 200, "");
}

const struct control_handler floating_handlers[] = {
	{ OP_ADDRESS_LIST, control_floating_list },
	{ OP_ADDRESS_CREATE, control_floating_create },
	{ OP_ADDRESS_INSPECT, control_floating_inspect },
	{ OP_ADDRESS_MOVE, control_floating_move },
	{ OP_ADDRESS_REMOVE, control_floating_remove },
	{ 0 },
};
