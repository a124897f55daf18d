/* access.c - the row of the feature, and the leader's half. */
#include "core/access/access_impl.h"

#include "core/api/impact/exposure.h"
#include "core/manager/controllers_impl.h"
#include "core/model/port.h"

/* Notes in each service of the request which ports are unconfirmed. */
static void
amend(struct control *c, struct stack_answer *said)
{
	const struct tx *tx = &c->ret->tx;

	(void)said;
	for (size_t i = 0; i < tx->count; i++) {
		struct service *to = tx->ops[i].object;

		if (tx->ops[i].type != OBJECT_SERVICE || to == NULL)
			continue;
		to->unconfirmed = exposure_unconfirmed(
			c,
			state_get(c->env->state, OBJECT_SERVICE, to->head.id),
			to, object_arena(to));
	}
}

/* ---- orders -------------------------------------------------------------- */

bool
access_joined_later(const struct node_object *n, const struct service *s)
{
	return s->unconfirmed != NULL &&
	       n->head.created_at > s->unconfirmed->since;
}

/* A node cannot tell which ports of the routing mesh were chosen at random. */
static void
add_unconfirmed(struct strings *to, const struct service *s, struct arena *a)
{
	const struct strings *entries = &s->unconfirmed->entries;
	struct port_ranges random = { 0 };

	for (uint32_t i = 0; i < entries->count; i++)
		*array_push(to, a) = arena_strdup(a, entries->v[i]);
	for (uint32_t i = 0; i < s->endpoint.ports.count; i++) {
		const struct port_config *p = &s->endpoint.ports.v[i];

		if (access_has_port(entries, s->spec.name, 0,
				    port_protocol(p)) &&
		    port_is_random(s->spec.endpoint, p->published_port,
				   port_protocol(p)))
			port_ranges_add(&random, p, a);
	}
	access_add_ports(to, s->spec.name, &random, a);
}

void *
access_orders_for(struct feature_node *leader, const char *node_id)
{
	const struct cluster *c = state_cluster(leader->state);
	const struct node_object *n =
		state_get(leader->state, OBJECT_NODE, node_id);
	struct arena *a = leader->arena;
	struct access_orders o = { 0 };

	/* The migration failed; the next leader tries again. */
	if (c == NULL || c->kept_access == NULL)
		return NULL;
	o.is_known = true;
	o.bypassing_ports = access_bypassing_ports(c, a);
	o.socket_writers = access_socket_writers(c, a);
	state_each (struct service, s, leader->state, OBJECT_SERVICE)
		if (n != NULL && s->unconfirmed != NULL)
			add_unconfirmed(access_joined_later(n, s)
						? &o.unconfirmed_ports
						: &o.earlier_ports,
					s, a);
	return arena_dup(a, &o, sizeof(o));
}

static bool
changes_cluster_orders(const struct cluster *was, const struct cluster *is)
{
	owned(arena_fini) struct arena a = { 0 };
	struct access_orders x = { 0 }, y = { 0 };

	if (was == NULL || is == NULL)
		return false;
	x.bypassing_ports = access_bypassing_ports(was, &a);
	x.socket_writers = access_socket_writers(was, &a);
	y.bypassing_ports = access_bypassing_ports(is, &a);
	y.socket_writers = access_socket_writers(is, &a);
	return !model_equal(&access_orders_type, &x, &y);
}

static bool
has_same_ports(const struct endpoint *x, const struct endpoint *y)
{
	for (uint32_t i = 0; i < x->ports.count && i < y->ports.count; i++)
		if (x->ports.v[i].published_port !=
		    y->ports.v[i].published_port)
			return false;
	return x->ports.count == y->ports.count;
}

/* The allocator chooses the random ports after the request. */
static bool
changes_service_orders(const struct service *was, const struct service *is)
{
	const struct unconfirmed_ports *x = was ? was->unconfirmed : NULL;
	const struct unconfirmed_ports *y = is ? is->unconfirmed : NULL;

	if (x == NULL || y == NULL)
		return x != y;
	return !model_equal(&unconfirmed_ports_type, x, y) ||
	       !has_same_ports(&was->endpoint, &is->endpoint);
}

static bool
changes_orders(const struct change *c)
{
	if (c->type == OBJECT_CLUSTER)
		return changes_cluster_orders(c->before, c->after);
	return c->type == OBJECT_SERVICE &&
	       changes_service_orders(c->before, c->after);
}

/* ---- the controller ------------------------------------------------------ */

struct controller {
	bool has_new_orders;
	struct access_expiry expiry;
};

static void
controller_fini(void *state)
{
	arena_fini(&((struct controller *)state)->expiry.arena);
}

static bool
note_change(struct controllers *m, const struct change *c)
{
	struct controller *self = feature_state(m, &access_feature);

	self->has_new_orders |= changes_orders(c);
	return self->has_new_orders;
}

static void
step(struct controllers *m, struct plan *p)
{
	struct controller *self = feature_state(m, &access_feature);

	m->has_new_orders |= self->has_new_orders;
	self->has_new_orders = false;
	access_expiry_step(&self->expiry, p);
}

const struct feature access_feature = {
	.name = "access",
	.size = sizeof(struct controller),
	.fini = controller_fini,
	.changed = note_change,
	.step = step,
	.part = &access_part,
	.orders = &access_orders_type,
	.problems = access_problems,
	.assess = exposure_assess,
	.amend = amend,
	.warn_of_service = access_warn_of_service,
};
