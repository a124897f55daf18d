/* change.c - the commands that take a worker from one table to the next. */
#include <string.h>

#include "core/base/str.h"
#include "core/proxy/config.h"

#define MAP PROXY_DIR "/" PROXY_MAP
#define PEERS PROXY_DIR "/" PROXY_PEERS

struct step {
	struct proxy_table *t;
	const struct proxy_table *from;
	struct arena *a;
	struct proxy_change *ret;
};

#define say(s, ...)                                                            \
	(*array_push(&(s)->ret->commands, (s)->a) =                            \
		 arena_printf((s)->a, __VA_ARGS__))

void
proxy_inherit(struct proxy_table *t, const struct proxy_table *from)
{
	for (uint32_t i = 0; i < t->gates.count; i++) {
		struct proxy_gate *g = t->gates.v[i];
		const struct proxy_gate *was =
			map_get(&from->gate_index, g->key);

		if (was == NULL)
			continue;
		g->is_open = was->is_open;
		g->watch = was->watch;
	}
	for (uint32_t i = 0; i < t->draining.count; i++)
		for (uint32_t k = 0; k < from->draining.count; k++)
			if (str_eq(t->draining.v[i].task_id,
				   from->draining.v[k].task_id))
				t->draining.v[i].since_ms =
					from->draining.v[k].since_ms;
	for (uint32_t i = 0; i < t->certs.count; i++) {
		struct proxy_cert *c = t->certs.v[i];
		const struct proxy_cert *was =
			map_get(&from->cert_index, c->file);

		if (was == NULL)
			continue;
		c->is_loaded = was->is_loaded;
		c->refusal = arena_strdup(&t->arena, was->refusal);
	}
}

bool
proxy_needs_reload(const struct proxy_table *t, const struct proxy_table *from)
{
	struct proxy_settings settings = *t->settings;
	uint32_t spares[] = { from->spares_used[0], from->spares_used[1] };

	for (uint32_t i = 0; i < t->backends.count; i++) {
		const struct proxy_backend *b = t->backends.v[i];

		if (map_get(&from->backend_index, b->name) == NULL &&
		    (!b->is_plain || ++spares[b->is_guarded] > PROXY_SPARES))
			return true;
	}
	for (uint32_t i = 0; i < t->users.count; i++)
		if (!proxy_table_has_users(from, t->users.v[i].name))
			return true;
	settings.maintenances = from->settings->maintenances;
	settings.shared = from->settings->shared;
	settings.ticket_keys = from->settings->ticket_keys;
	return t->has_passthrough != from->has_passthrough ||
	       t->order.dismissals != from->order.dismissals ||
	       (t->order.leave_ms != 0) != (from->order.leave_ms != 0) ||
	       !model_equal(&proxy_settings_type, &settings, from->settings);
}

/* b may be NULL. */
static const struct proxy_gate *
gate_in(const struct proxy_backend *b, const char *key)
{
	for (uint32_t i = 0; b != NULL && i < b->gates.count; i++)
		if (str_eq(b->gates.v[i]->key, key))
			return b->gates.v[i];
	return NULL;
}

/* A spare is never used twice: a request may still be on its way to it. */
static void
add_servers(struct step *s, struct proxy_backend *b)
{
	const struct proxy_backend *was =
		map_get(&s->from->backend_index, b->name);
	uint32_t *used = &s->t->spares_used[b->is_guarded];

	if (was == NULL && b->is_plain && *used < PROXY_SPARES)
		b->section = arena_printf(&s->t->arena, "%s%u",
					  b->is_guarded ? "guard" : "spare",
					  (*used)++);
	else if (was != b)
		b->section = was != NULL
				     ? arena_strdup(&s->t->arena, was->section)
				     : NULL;
	for (uint32_t i = 0; b->section != NULL && i < b->gates.count; i++) {
		const struct proxy_gate *g = b->gates.v[i];
		const struct proxy_gate *had = gate_in(was, g->key);

		if (!g->is_open || (had != NULL && had->is_added))
			continue;
		say(s, "add server %s/%s", b->section,
		    proxy_server_text(b, g, s->a));
		say(s, "enable server %s/%s", b->section, g->server);
	}
}

static void
remove_servers(struct step *s, const struct proxy_backend *was)
{
	const struct proxy_backend *b =
		map_get(&s->t->backend_index, was->name);

	for (uint32_t i = 0; was->section != NULL && i < was->gates.count;
	     i++) {
		const struct proxy_gate *g = was->gates.v[i];
		const struct proxy_gate *next = gate_in(b, g->key);
		const char *name;

		if (!g->is_added || (next != NULL && next->is_open))
			continue;
		name = arena_printf(s->a, "%s/%s", was->section, g->server);
		say(s, "disable server %s", name);
		*array_push(&s->ret->retired, s->a) = name;
	}
}

static const char *
value_of(const struct proxy_entry *e, struct arena *a)
{
	if (e->backend == NULL)
		return e->text;
	return arena_printf(a, "%s%s", str_or(e->backend->section, "closed"),
			    e->text);
}

/* A path is added before its parent, and removed after it. The parent therefore
 * never gets requests that the path's access rules should handle. */
static void
change_map(struct step *s)
{
	for (uint32_t i = s->t->entries.count; i-- > 0;) {
		const struct proxy_entry *e = s->t->entries.v[i];
		const struct proxy_entry *was =
			map_get(&s->from->entry_index, e->key);
		const char *value = value_of(e, s->a);

		if (was == NULL || !str_eq(value, value_of(was, s->a)))
			say(s, "%s map " MAP " %s %s",
			    was == NULL ? "add" : "set", e->key, value);
	}
	for (uint32_t i = 0; i < s->from->entries.count; i++)
		if (map_get(&s->t->entry_index, s->from->entries.v[i]->key) ==
		    NULL)
			say(s, "del map " MAP " %s",
			    s->from->entries.v[i]->key);
}

/* Lists the peers of t that are not in other. */
static void
change_peers(struct step *s, const char *verb, const struct proxy_table *t,
	     const struct proxy_table *other)
{
	for (uint32_t i = 0; t != other && i < t->peers.count; i++) {
		const struct proxy_peer *p = &t->peers.v[i];
		uint32_t k = 0;

		while (k < other->peers.count &&
		       !(str_eq(other->peers.v[k].key, p->key) &&
			 str_eq(other->peers.v[k].text, p->text)))
			k++;
		if (k == other->peers.count)
			say(s, "%s map " PEERS " %s %s", verb, p->key,
			    t == s->t ? p->text : "");
	}
}

void
proxy_change(struct proxy_table *t, const struct proxy_table *from,
	     struct arena *a, struct proxy_change *ret)
{
	const struct bytes *keys = &t->settings->ticket_keys;
	struct step s = { t, from, a, ret };

	*ret = (struct proxy_change){ 0 };
	memmove(t->spares_used, from->spares_used, sizeof(t->spares_used));
	change_peers(&s, "del", from, t);
	change_peers(&s, "add", t, from);
	for (uint32_t i = 0; i < t->backends.count; i++)
		add_servers(&s, t->backends.v[i]);
	if (t->layout != from->layout)
		change_map(&s);
	for (uint32_t i = 0; i < from->backends.count; i++)
		remove_servers(&s, from->backends.v[i]);
	for (uint32_t i = 0; i < t->gates.count; i++)
		t->gates.v[i]->is_added = t->gates.v[i]->is_open;
	if (memcmp(keys->p, from->settings->ticket_keys.p, keys->len) == 0)
		return;
	for (unsigned i = 0; i < PROXY_TICKET_KEYS; i++)
		say(&s, "set ssl tls-key %s %s", PROXY_DIR "/" PROXY_TICKETS,
		    proxy_ticket_key(t, i, a));
}

/* A retired server may be needed again before it could be deleted. */
bool
proxy_is_done(const char *answer)
{
	return answer[strspn(answer, "\n")] == '\0' ||
	       strstr(answer, "New server registered") != NULL ||
	       strstr(answer, "Already exists a server") != NULL ||
	       strstr(answer, "TLS ticket key updated") != NULL;
}
