/* event.c - reports changes of the tables as Docker's events. */
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/api/control_impl.h"
#include "core/base/time_text.h"
#include "core/model/volumes.h"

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

static bool
put_volume(const struct volume_object *before, const struct volume_object *o,
	   struct arena *a, struct api_event *ret)
{
	char since[TIME_TEXT_MAX];

	if (o == NULL || o->news.turn == 0 ||
	    (before != NULL && before->news.at == o->news.at))
		return false;
	ret->type = "volume";
	ret->action = enum_name(&volume_turn_names, o->news.turn);
	ret->actor.id = arena_strdup(a, o->name);
	api_event_put(ret, a, "name", o->name);
	put_pair(ret, a, "host", o->news.from, str_or(o->hostname, ""));
	if (o->news.cause != 0)
		api_event_put(ret, a, "reason",
			      enum_name(&move_cause_names, o->news.cause));
	if (o->news.as_of != 0) {
		time_format(o->news.as_of, since);
		api_event_put(ret, a, "lost.since", since);
	}
	if (o->news.lost_ns != 0) {
		duration_format(o->news.lost_ns, since);
		api_event_put(ret, a, "lost", since);
	}
	for (uint32_t i = 0; i < o->claims.count; i++)
		api_event_about(ret, a, "service", o->claims.v[i].service);
	return true;
}

static bool
put_failed_move(const struct volume_move *before, const struct volume_move *m,
		struct arena *a, struct api_event *ret)
{
	if (before == NULL || m == NULL || !move_is_active(before) ||
	    m->phase != MOVE_FAILED)
		return false;
	ret->type = "volume";
	ret->action = "move-fail";
	ret->actor.id = arena_strdup(a, m->items.v[0].name);
	api_event_put(ret, a, "name", m->items.v[0].name);
	api_event_put(ret, a, "error", m->why);
	return true;
}

/* Returns false if the change is not an event. */
static bool
put_own(const struct state *s, const struct change *c, struct arena *a,
	struct api_event *ret)
{
	if (c->type == OBJECT_VOLUME)
		return put_volume(c->before, c->after, a, ret);
	if (c->type == OBJECT_MOVE)
		return put_failed_move(c->before, c->after, a, ret);
	return control_event_task(s, c, a, ret);
}

/* Returns true if the leader has only dropped the service's fallback, or has
 * recorded why its update waits. Docker has no such changes. */
static bool
is_bookkeeping(const struct service *before, const struct service *after)
{
	struct service rest = *after;
	struct update_status status;
	bool noted = before->fallback != NULL && after->fallback == NULL;

	rest.head = before->head;
	rest.fallback = before->fallback;
	if (before->update_status != NULL && after->update_status != NULL) {
		status = *before->update_status;
		noted |= !str_eq(status.message, after->update_status->message);
		status.state = after->update_status->state;
		status.started_at = after->update_status->started_at;
		status.completed_at = after->update_status->completed_at;
		rest.update_status = &status;
	}
	return noted && model_equal(&service_type, before, &rest);
}

bool
control_event(const struct state *s, const struct change *c, struct now now,
	      struct arena *a, struct api_event *ret)
{
	*ret = (struct api_event){ 0 };
	if (c->type == OBJECT_TASK || c->type == OBJECT_VOLUME ||
	    c->type == OBJECT_MOVE) {
		if (!put_own(s, c, a, ret))
			return false;
		api_event_finish(ret, "swarm", now.wall_ns);
		return true;
	}
	if (!object_traits(c->type)->events || is_leaving(c, c->before))
		return false;
	if (c->before && c->after && c->type == OBJECT_SERVICE &&
	    is_bookkeeping(c->before, c->after))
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
