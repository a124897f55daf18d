/* object_events.c - see object_events.h. */
#include "core/api/object_events.h"

#include "core/base/json.h"
#include "core/base/str.h"

static const enum object_type types[] = { OBJECT_NODE,	  OBJECT_NETWORK,
					  OBJECT_SECRET,  OBJECT_CONFIG,
					  OBJECT_SERVICE, OBJECT_TASK };

/* o may be NULL. */
static bool
is_listed(const struct object *o)
{
	if (o != NULL && o->type == OBJECT_TASK)
		return !str_empty(((const struct task *)o)->service_id);
	if (o != NULL && o->type == OBJECT_NETWORK)
		return !((const struct network *)o)->leaving &&
		       ((const struct network *)o)->node_id == NULL;
	for (size_t i = 0; o != NULL && i < ARRAY_LEN(types); i++)
		if (o->type == types[i])
			return true;
	return false;
}

/* Writes the event, and leaves its JSON object open for the value of key. */
static void
begin_line(const struct object_events *x, const struct api_event *e,
	   const char *key)
{
	model_json_write(&api_event_type, e, x->out);
	x->out->len--;
	buf_printf(x->out,
		   ",\"Version\":%llu,\"%s\":", (unsigned long long)x->version,
		   key);
}

static void
put_object(const struct object_events *x, const char *action,
	   const struct object *o)
{
	owned(arena_fini) struct arena a = { 0 };
	struct api_event e = { .type = object_type_name(o->type),
			       .action = action,
			       .actor.id = o->id };

	if (o->type == OBJECT_TASK) {
		const struct task *t = (const struct task *)o;

		api_event_about(&e, &a, "service", t->service_id);
		api_event_about(&e, &a, "service", t->service_name);
		api_event_about(&e, &a, "node", t->node_id);
	}
	api_event_put(&e, &a, "name", object_name(o, &a));
	api_event_finish(&e, "swarm", x->wall_ns);
	if (!api_event_passes(x->filter, &e))
		return;
	begin_line(x, &e, "Object");
	model_json_write(object_table(o->type), o, x->out);
	buf_puts(x->out, "}\n");
}

void
object_events_change(const struct object_events *x, const struct change *c)
{
	if (is_listed(c->after))
		put_object(x, c->before != NULL ? "update" : "create",
			   c->after);
	else if (is_listed(c->before))
		put_object(x, "remove", c->before);
}

static void
put_ids(const struct object_events *x, const struct state *s)
{
	struct api_event e = { .type = "cluster",
			       .action = "sync",
			       .actor.id = state_cluster(s)->head.id };
	struct json w = { .out = x->out };

	api_event_finish(&e, "swarm", x->wall_ns);
	begin_line(x, &e, "IDs");
	json_open(&w, '[');
	for (size_t k = 0; k < ARRAY_LEN(types); k++)
		for (size_t i = 0; i < state_count(s, types[k]); i++) {
			const struct object *o = state_at(s, types[k], i);

			if (is_listed(o))
				json_str(&w, o->id);
		}
	json_close(&w, ']');
	buf_puts(x->out, "}\n");
}

/* Only the last line advances the version, as the stream may break before. */
void
object_events_catch_up(const struct object_events *x, const struct state *s,
		       uint64_t since)
{
	struct object_events behind = *x;

	behind.version = since;
	for (size_t k = 0; k < ARRAY_LEN(types); k++)
		for (size_t i = 0; i < state_count(s, types[k]); i++) {
			const struct object *o = state_at(s, types[k], i);

			if (is_listed(o) && o->version.index >= since)
				put_object(&behind,
					   o->made >= since ? "create"
							    : "update",
					   o);
		}
	put_ids(x, s);
}
