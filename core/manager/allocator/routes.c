/*
 * routes.c - adds routes to a running task. It gets their ports, and for the
 * first one an address on the ingress network. Its earlier ports keep their
 * positions, which identify their gates (core/overlay/gate.h).
 */
#include "core/manager/allocator/allocator.h"
#include "core/manager/controllers_impl.h"
#include "core/model/net_item.h"

#define RETRY_MS 1000 /* until an address may be free */

static void
add_ports(const struct endpoint_spec *from, struct task *t)
{
	struct arena *a = object_arena(t);
	const struct route_specs wanted = routes_ports(from, a);
	struct endpoint_spec own = *from;

	own.routes = routes_of(t->endpoint);
	for (uint32_t i = 0; i < wanted.count; i++)
		if (routes_find_port(own.routes, wanted.v[i].port) < 0)
			*array_add(&own.routes, a) = wanted.v[i];
	if (t->endpoint == NULL)
		t->endpoint = model_dup(&endpoint_spec_type, &own, a);
	else
		t->endpoint->routes = own.routes;
}

/* Returns false if the task has to wait for an address. */
static bool
add_routes(struct work *k, const struct task *t)
{
	const struct network *ingress = allocator_ingress(k->m);
	const struct network_attachment_config config = {
		.target = ingress != NULL ? ingress->head.id : ""
	};
	const bool is_connected = endpoint_uses_ingress(t->endpoint, &t->spec);
	struct task *to;

	if (!is_connected && !allocator_can_connect(k->m, &config))
		return false;
	to = plan_edit(k->p, plan_track(k->p, t));
	add_ports(k->s->spec.endpoint, to);
	if (!is_connected)
		allocator_connect(k->m, &config, object_arena(to),
				  array_add(&to->networks, object_arena(to)));
	/* This also resends it to its node. The update has not started it, and
	 * must not monitor it. */
	to->spec_version = k->s->spec_version;
	to->routed_at = k->p->now.wall_ns;
	to->took_turn = to->update_failed = false;
	return true;
}

void
allocator_add_routes(struct work *k, struct task_span tasks)
{
	for (size_t i = 0; i < tasks.count; i++) {
		const struct draft *d =
			map_get(&k->p->index, tasks.v[i]->head.id);

		if (!controllers_adds_routes(k->m->state, k->s, tasks.v[i]) ||
		    (d != NULL &&
		     (d->deleted || !controllers_adds_routes(k->m->state, k->s,
							     draft_task(d)))))
			continue;
		if (plan_is_full(k->p) || !add_routes(k, tasks.v[i]))
			watched_wake_at(k->w, k->p->now.mono_ms + RETRY_MS);
	}
}
