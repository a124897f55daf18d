/* part.c - keeps the leader's orders on each node, for its agent. */
#include <stdio.h>

#include "core/access/access_impl.h"
#include "core/agent/agent.h"
#include "core/base/id.h"
#include "core/base/str.h"
#include "core/model/host/encryption.h"

struct access_state {
	struct arena arena;
	struct access_orders orders;
	struct access_orders in_force; /* borrows from orders */
	/* The node ID under which the orders were stored. A node that leaves
	 * its cluster deletes its store. */
	char stored_as[ID_LEN + 1];
};

const struct access_orders *
access_in_force(const void *part)
{
	return &((const struct access_state *)part)->in_force;
}

static bool
has_public_address(const struct feature_node *n)
{
	const struct strings all = n->addresses(n->node);

	for (uint32_t i = 0; i < all.count; i++)
		if (ip_text_is_public(all.v[i]))
			return true;
	return false;
}

static bool
has_unconfirmed(const struct access_orders *o)
{
	return o->unconfirmed_ports.count + o->earlier_ports.count > 0;
}

static void
enforce(struct feature_node *n)
{
	struct access_state *self = n->self;

	self->in_force = self->orders;
	if (has_unconfirmed(&self->orders) && !has_public_address(n))
		self->in_force.unconfirmed_ports =
			self->in_force.earlier_ports = (struct strings){ 0 };
	if (n->has_containers && n->agent != NULL)
		agent_access_changed(n->agent, n->now);
}

static void
keep(struct feature_node *n, const struct access_orders *orders)
{
	struct access_state *self = n->self;

	arena_fini(&self->arena);
	self->orders = (struct access_orders){ 0 };
	model_copy(&access_orders_type, orders, &self->arena, &self->orders);
	enforce(n);
}

static void
take_orders(struct feature_node *n, const void *orders)
{
	struct access_state *self = n->self;
	owned(buf_fini) struct buf row = { 0 };

	if (orders == NULL)
		return;
	if (!model_equal(&access_orders_type, orders, &self->orders))
		keep(n, orders);
	else if (str_eq(self->stored_as, n->node_id))
		return;
	snprintf(self->stored_as, sizeof(self->stored_as), "%s", n->node_id);
	model_pack(&access_orders_type, orders, &row);
	n->store(n, &row);
}

/* A damaged row grants no exception until the leader has sent its orders. */
static void
load(struct feature_node *n, const void *row, size_t len)
{
	struct access_orders orders = { 0 };
	struct err ignored;

	if (model_unpack(&access_orders_type, row, len, n->arena, &orders,
			 &ignored) < 0)
		orders = (struct access_orders){ .is_known = true };
	keep(n, &orders);
}

static void
fini(void *self)
{
	arena_fini(&((struct access_state *)self)->arena);
}

/* The event is a change of the host's addresses. */
static void
take_event(struct feature_node *n, const void *event)
{
	const struct access_state *self = n->self;

	(void)event;
	if (has_unconfirmed(&self->orders))
		enforce(n);
}

const struct feature_part access_part = {
	.size = sizeof(struct access_state),
	.fini = fini,
	.load = load,
	.take_event = take_event,
	.orders_for = access_orders_for,
	.take_orders = take_orders,
};
