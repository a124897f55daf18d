/* event.c - reports changes of the tables as Docker's events. */
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/api/control_impl.h"

static bool
is_leaving(const struct change *c, const void *network)
{
	return c->type == OBJECT_NETWORK && network != NULL &&
	       ((const struct network *)network)->leaving;
}

static const char *
event_action(const struct change *c)
{
	if (!c->before)
		return "create";
	return c->after && !is_leaving(c, c->after) ? "update" : "remove";
}

static const struct object *
event_object(const struct change *c)
{
	check(c->before || c->after);
	return c->after && !is_leaving(c, c->after) ? c->after : c->before;
}

static const char *
event_name(const struct change *c)
{
	const void *o = event_object(c);
	const struct node_object *n = o;

	if (c->type == OBJECT_NODE && !str_empty(n->spec.name))
		return n->spec.name;
	if (c->type == OBJECT_NETWORK)
		return ((const struct network *)o)->name;
	return object_name(o, NULL);
}

/* Adds key.old and key.new if they differ; leaves out an empty old value. */
static void
put_pair(struct api_event *n, struct arena *a, const char *key,
	 const char *before, const char *after)
{
	if (str_eq(before, after))
		return;
	if (!str_empty(before))
		api_event_put(n, a, arena_printf(a, "%s.old", key), before);
	api_event_put(n, a, arena_printf(a, "%s.new", key), after);
}

static const char *
image_of(const struct service *s)
{
	return s->spec.task.container ? s->spec.task.container->image : "";
}

static const char *
replicas_text(const struct service *s, struct arena *a)
{
	const struct replicated_mode *m = s->spec.mode.replicated;

	return m && m->replicas.set
		       ? arena_printf(a, "%llu",
				      (unsigned long long)m->replicas.v)
		       : "";
}

static void
put_service(struct api_event *n, struct arena *a, const struct service *before,
	    const struct service *after)
{
	int old_state =
		before->update_status ? before->update_status->state : 0;
	int new_state = after->update_status ? after->update_status->state : 0;

	put_pair(n, a, "image", image_of(before), image_of(after));
	put_pair(n, a, "replicas", replicas_text(before, a),
		 replicas_text(after, a));
	if (new_state != 0)
		put_pair(n, a, "updatestate",
			 enum_name(&update_state_names, old_state),
			 enum_name(&update_state_names, new_state));
}

static void
put_node(struct api_event *n, struct arena *a, const struct node_object *before,
	 const struct node_object *after)
{
	put_pair(n, a, "availability",
		 enum_name(&node_availability_names, before->spec.availability),
		 enum_name(&node_availability_names, after->spec.availability));
	put_pair(n, a, "role", enum_name(&node_role_names, before->role),
		 enum_name(&node_role_names, after->role));
	put_pair(n, a, "state",
		 enum_name(&node_state_names, before->status.state),
		 enum_name(&node_state_names, after->status.state));
}

bool
control_event(const struct state *s, const struct change *c, struct now now,
	      struct arena *a, struct api_event *ret)
{
	*ret = (struct api_event){ 0 };
	if (c->type == OBJECT_TASK) {
		if (!control_event_task(s, c, a, ret))
			return false;
		api_event_finish(ret, "swarm", now.wall_ns);
		return true;
	}
	if (!object_traits(c->type)->events || is_leaving(c, c->before))
		return false;
	ret->type = object_type_name(c->type);
	ret->action = event_action(c);
	ret->actor.id = arena_strdup(a, event_object(c)->id);
	api_event_put(ret, a, "name", event_name(c));
	if (c->before && c->after && c->type == OBJECT_SERVICE)
		put_service(ret, a, c->before, c->after);
	if (c->before && c->after && c->type == OBJECT_NODE)
		put_node(ret, a, c->before, c->after);
	api_event_finish(ret, "swarm", now.wall_ns);
	return true;
}
