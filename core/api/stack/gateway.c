/*
 * gateway.c - "host-gateway" leads to the host of each task. In a Compose file
 * it means the host that received the command, so a new service is tied to that
 * host by a constraint. A service that cannot be tied safely gets a warning.
 */
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/homes/source.h"
#include "core/model/follower.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/stack/behavior.h"
#include "core/model/stack/protect.h"
#include "core/model/text.h"
#include "core/model/volumes.h"

#define TIE "node.hostname=="

/* Returns a name that leads to the task's host, or NULL. */
static const char *
gateway_name(const struct container_spec *c)
{
	for (uint32_t i = 0; c != NULL && i < c->hosts.count; i++)
		if (str_starts(str_or(c->hosts.v[i], ""), HOST_GATEWAY " "))
			return c->hosts.v[i] + sizeof(HOST_GATEWAY);
	return NULL;
}

/* Returns whether the file, or another service, decides where it runs. */
static bool
is_placed(const struct service_spec *s)
{
	const struct placement *p = s->task.placement;

	return mode_is_per_node(mode_of(s)) ||
	       follower_owner(&s->task) != NULL ||
	       kvs_get(&s->labels, LABEL_TOGETHER) != NULL ||
	       (p != NULL && (p->constraints.count > 0 || p->max_replicas > 0 ||
			      p->preferences.count > 0));
}

/* Returns the node that an earlier deployment has tied s to, or NULL. */
static const struct node_object *
node_of_tie(const struct stack_work *w, const struct service *s)
{
	const struct placement *p = s->spec.task.placement;

	if (p == NULL || p->constraints.count != 1 ||
	    gateway_name(s->spec.task.container) == NULL)
		return NULL;
	state_each (struct node_object, n, w->branch, OBJECT_NODE)
		if (str_eq(p->constraints.v[0],
			   arena_printf(w->c->a, TIE "%s", node_name(n))))
			return n;
	return NULL;
}

/* A tie must not move the data that an earlier service has left. */
static bool
has_data_elsewhere(const struct stack_work *w, const struct service_spec *spec,
		   const struct node_object *n)
{
	const struct sources all = sources_of(NULL, &spec->task, w->c->a);

	state_each (struct volume_object, o, w->branch, OBJECT_VOLUME) {
		if (str_empty(o->node_id) || str_eq(o->node_id, n->head.id))
			continue;
		for (uint32_t i = 0; i < o->claims.count; i++)
			if (str_eq(o->claims.v[i].service, spec->name))
				return true;
		for (uint32_t i = 0; i < all.count; i++)
			if (all.v[i].may_tie && str_eq(all.v[i].text, o->name))
				return true;
	}
	return false;
}

/* A tie would prevent the failover that the user has asked for. */
static bool
may_tie(const struct stack_work *w, const struct service_spec *spec,
	const struct node_object *n)
{
	return n->status.state == NODE_READY &&
	       n->spec.availability <= NODE_ACTIVE &&
	       protect_level_of(&spec->labels) != PROTECT_FAILOVER &&
	       kvs_get(&spec->labels, LABEL_PREVIEW) == NULL &&
	       !has_data_elsewhere(w, spec, n);
}

static void
tie(struct stack_work *w, struct service_spec *spec,
    const struct node_object *n)
{
	struct arena *a = w->c->a;

	if (spec->task.placement == NULL)
		spec->task.placement =
			arena_alloc(a, sizeof(*spec->task.placement));
	strings_add(&spec->task.placement->constraints, a,
		    arena_printf(a, TIE "%s", node_name(n)));
}

void
stack_tie_to_gateway(struct stack_work *w, const struct service *from,
		     struct service_spec *spec)
{
	const char *name = gateway_name(spec->task.container);
	const char *id = kvs_get(&spec->labels, LABEL_PROJECT_NODE)
				 ?: str_or(w->c->r->node_id, w->env.node_id);
	const struct node_object *n =
		state_get(w->branch, OBJECT_NODE, str_or(id, ""));
	struct arena *a = w->c->a;

	if (name == NULL || is_placed(spec) ||
	    !behavior_has(&spec->labels, BEHAVIOR_TIES_TO_GATEWAY))
		return;
	if (from != NULL && node_of_tie(w, from) != NULL) {
		tie(w, spec, node_of_tie(w, from));
		return;
	}
	if (n == NULL || state_count(w->branch, OBJECT_NODE) < 2)
		return;
	if (from == NULL && may_tie(w, spec, n)) {
		tie(w, spec, n);
		strings_add(
			&w->warnings, a,
			arena_printf(a,
				     "%s runs only on %s, because it "
				     "reaches that host as %s (" HOST_GATEWAY
				     "); to run it elsewhere, set "
				     "deploy.placement.constraints",
				     spec->name, node_name(n), name));
		return;
	}
	strings_add(&w->warnings, a,
		    arena_printf(a,
				 "%s may run on any host, and %s (" HOST_GATEWAY
				 ") leads to that host; if it needs a program "
				 "on %s, add \"" TIE
				 "%s\" to deploy.placement.constraints",
				 spec->name, name, node_name(n), node_name(n)));
}
