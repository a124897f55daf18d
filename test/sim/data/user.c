/*
 * user.c - a user with data, who gives any command at any time, through any
 * manager. After the faults, the user only does what the errors of tasks say.
 */
#include <stdio.h>
#include <string.h>

#include "core/api/problems/problems.h"
#include "core/base/str.h"
#include "core/manager/homes/alias.h"
#include "core/manager/homes/source.h"
#include "core/model/lineage.h"
#include "core/model/naming.h"
#include "core/model/status.h"
#include "core/node/request/request.h"
#include "test/sim/data/data.h"

#define ADVICE_US (2 * US_PER_S)

/* One command. */
struct command {
	struct world *w;
	const struct state *st; /* the leader's */
	struct arena arena;
	struct question q;
};

static struct host *
some_host(struct world *w)
{
	return &w->hosts[dice(w, (uint64_t)w->host_count)];
}

static void
add(struct command *c, const char *key, const char *value)
{
	c->q.query[c->q.query_count++] = (struct kv){ key, value };
}

static void
add_number(struct command *c, const char *key, uint64_t n)
{
	add(c, key, arena_printf(&c->arena, "%llu", (unsigned long long)n));
}

/* The tables may change while the request is handled. */
static void
send(struct command *c, enum op op)
{
	struct host *via = some_host(c->w);

	if (!host_answers(via) || node_state(via->node) == NULL)
		via = admin_leader(c->w);
	c->q.op = op;
	c->q.target = arena_strdup(&c->arena, c->q.target);
	for (uint32_t i = 0; i < c->q.query_count; i++) {
		struct kv *x = &c->q.query[i];

		x->value = arena_strdup(&c->arena, x->value);
		world_trace(c->w, "user: %s=%s", x->key, x->value);
	}
	if (c->q.body != NULL)
		world_trace(c->w, "user: %s", c->q.body);
	(void)ask(via, &c->q);
}

/* ---- services ------------------------------------------------------------ */

static void
deploy(struct command *c)
{
	const struct data_service *d = services_some(c->w);
	const struct service *s = state_named(c->st, OBJECT_SERVICE, d->name);

	for (int i = 0; i < 2 && s != NULL; i++) { /* a missing one first */
		d = services_some(c->w);
		s = state_named(c->st, OBJECT_SERVICE, d->name);
	}
	c->q.body = services_spec(c->w, d, &c->arena);
	if (s != NULL) {
		c->q.target = d->name;
		add_number(c, "version", s->head.version.index);
	}
	send(c, s != NULL ? OP_SERVICE_UPDATE : OP_SERVICE_CREATE);
}

static void
remove_service(struct command *c)
{
	c->q.target = services_some(c->w)->name;
	send(c, OP_SERVICE_REMOVE);
}

/* ---- nodes --------------------------------------------------------------- */

static void
set_availability(struct command *c, const struct node_object *n, int to)
{
	c->q.target = n->head.id;
	c->q.body = arena_printf(&c->arena,
				 "{\"Role\":\"%s\",\"Availability\":\"%s\"}",
				 enum_name(&node_role_names, n->spec.role),
				 enum_name(&node_availability_names, to));
	add_number(c, "version", n->head.version.index);
	send(c, OP_NODE_UPDATE);
}

static void
drain(struct command *c)
{
	add(c, "keepVolumes", dice(c->w, 4) == 0 ? "true" : "false");
	set_availability(c,
			 state_at(c->st, OBJECT_NODE,
				  dice(c->w, state_count(c->st, OBJECT_NODE))),
			 NODE_DRAIN);
}

static void
activate(struct command *c)
{
	struct object_span all = state_all(c->st, OBJECT_NODE);
	size_t from = dice(c->w, all.count);

	add(c, "bringBack", dice(c->w, 2) == 0 ? "true" : "false");
	for (size_t i = 0; i < all.count; i++) {
		const struct node_object *n = all.v[(from + i) % all.count];

		if (n->spec.availability != NODE_ACTIVE) {
			set_availability(c, n, NODE_ACTIVE);
			return;
		}
	}
}

/* ---- volumes ------------------------------------------------------------- */

/* Returns NULL if there is none. */
static const struct volume_object *
some_volume(struct command *c)
{
	struct object_span all = state_all(c->st, OBJECT_VOLUME);

	return all.count > 0 ? all.v[dice(c->w, all.count)] : NULL;
}

static void
send_about(struct command *c, enum op op, const char *name, const char *on)
{
	struct turns *t = rules_turns(c->w, name);

	t->abandons += op == OP_VOLUME_ABANDON;
	t->promotes += op == OP_VOLUME_PROMOTE;
	if (op == OP_VOLUME_PROMOTE || op == OP_VOLUME_ABANDON)
		add(c, "accept", arena_printf(&c->arena, "data:%s", name));
	add(c, "name", name);
	add(c, "on", str_or(on, ""));
	send(c, op);
}

static void
move(struct command *c)
{
	const struct volume_object *o = some_volume(c);

	add(c, "to", some_host(c->w)->name);
	if (o != NULL)
		send_about(c, OP_VOLUME_MOVE, o->name, o->hostname);
}

static void
cancel(struct command *c)
{
	struct object_span all = state_all(c->st, OBJECT_MOVE);

	add(c, "cancel", "true");
	for (size_t i = 0; i < all.count; i++) {
		const struct volume_move *m = all.v[i];

		if (move_is_active(m)) {
			send_about(c, OP_VOLUME_MOVE, m->items.v[0].name,
				   m->from);
			return;
		}
	}
}

static void
abandon(struct command *c)
{
	const struct volume_object *o = some_volume(c);

	if (o != NULL)
		send_about(c, OP_VOLUME_ABANDON, o->name, o->hostname);
}

/* Names a former copy of o in the request. Returns NULL if it has none. */
static const struct volume_copy *
some_former(struct command *c, const struct volume_object *o)
{
	const struct volume_copy *copy;

	if (o == NULL || o->copies.count == 0)
		return NULL;
	copy = &o->copies.v[dice(c->w, o->copies.count)];
	add_number(c, "epoch", copy->epoch);
	return copy;
}

static void
promote(struct command *c)
{
	const struct volume_object *o = some_volume(c);
	const struct volume_copy *copy = some_former(c, o);

	if (o != NULL)
		send_about(c, OP_VOLUME_PROMOTE, o->name,
			   copy != NULL		   ? copy->node_id
			   : volume_has_standby(o) ? NULL
						   : o->hostname);
}

/* The request names no ID, so it may hit the copy of a namesake. */
static void
discard(struct command *c)
{
	const struct volume_object *o = some_volume(c);
	const struct volume_copy *copy = some_former(c, o);
	struct host *h =
		copy != NULL ? tables_host(c->w, c->st, copy->node_id) : NULL;

	if (h == NULL)
		return;
	for (uint32_t i = 0; i < data_of(h)->copies.count; i++) {
		struct copy *x = &data_of(h)->copies.v[i];

		x->discarded |= x->fact.epoch == copy->epoch &&
				str_eq(x->fact.name, o->name);
	}
	send_about(c, OP_VOLUME_DISCARD, o->name, copy->node_id);
}

/* ---- the volumes of one host, as exec/mount/volumes_api.c ---------------- */

/* Returns a volume that no container uses, or NULL. */
static const struct copy *
unused_on(struct command *c, struct host *h, const char *name)
{
	struct kvs used;

	if (name == NULL || source_is_path(name) || !host_answers(h) ||
	    node_id(h->node) == NULL || !h->node->work.scanned)
		return NULL;
	node_volumes_used(h->node, &c->arena, &used);
	return kvs_get(&used, name) == NULL ? copies_live(h, name) : NULL;
}

static void
remove_from(struct command *c, struct host *h, const char *name)
{
	const struct copy *copy = unused_on(c, h, name);
	struct volume_result r = { .kind = RESULT_REMOVED };
	struct volume_fact f;

	if (copy == NULL)
		return;
	f = copy->fact;
	f.role = COPY_DELETED;
	if (!copies_delete(h, name))
		return;
	rules_turns(c->w, name)->by_user = c->w->data->index;
	r.report.facts.v = &f;
	r.report.facts.count = 1;
	host_give(h, &(struct event){ EVENT_VOLUMES, .volumes = &r });
}

static void
remove_volume(struct command *c)
{
	struct host *h = some_host(c->w);

	remove_from(c, h, services_source(c->w, services_some(c->w)));
}

/* A volume without a mark is known only by its name and its host's. */
static bool
misses_unmarked(struct host *h, const char *name)
{
	const struct host *leader = admin_leader(h->w);
	struct object_span all = { 0 };

	if (leader != NULL)
		all = state_all_named(node_state(leader->node), OBJECT_VOLUME,
				      name);
	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (str_eq(o->hostname, h->name) &&
		    (o->state == VOLUME_FOUND ||
		     rules_turns(h->w, name)->is_reverted))
			return true;
	}
	return false;
}

static void
create_on(struct host *h, const char *name)
{
	struct volume_result r = { .kind = RESULT_CREATED };
	struct volume_fact f = { COPY_LIVE, name, .kind = VOLUME_PLAIN,
				 .empty = true };

	if (name == NULL || source_is_path(name) || h == NULL ||
	    !host_answers(h) || copies_live(h, name) != NULL)
		return;
	/* It passes for a restored copy of a volume that is missing. */
	for (uint32_t i = 0; i < data_of(h)->copies.count; i++)
		if (data_of(h)->copies.v[i].fact.role == 0)
			rules_turns(h->w, name)->by_user = h->w->data->index;
	if (misses_unmarked(h, name))
		rules_turns(h->w, name)->by_user = h->w->data->index;
	(void)copies_add(h, f);
	r.report.facts.v = &f;
	r.report.facts.count = 1;
	host_give(h, &(struct event){ EVENT_VOLUMES, .volumes = &r });
}

/* Prefers a host that awaits a volume of that name. */
static void
create_volume(struct command *c)
{
	struct object_span all = state_all(c->st, OBJECT_VOLUME);
	struct host *h = some_host(c->w);

	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (o->state == VOLUME_ARRIVING) {
			create_on(tables_named(c->w, o->hostname), o->name);
			return;
		}
	}
	create_on(h, services_source(c->w, services_some(c->w)));
}

static void
prune(struct command *c)
{
	struct host *h = some_host(c->w);

	for (uint32_t i = data_of(h)->copies.count; i > 0; i--) {
		const char *name = data_of(h)->copies.v[i - 1].fact.name;
		const struct copy *copy = unused_on(c, h, name);

		if (copy == NULL || node_volume_is_needed(h->node, name))
			continue;
		if (str_empty(copy->fact.move))
			rules_prune(h, copy);
		if (copies_delete(h, name))
			rules_turns(c->w, name)->by_user = c->w->data->index;
	}
}

/* ---- any command --------------------------------------------------------- */

/* The source of a move is deleted after a day. */
static void
wait_a_day(struct command *c)
{
	world_trace(c->w, "a day passes");
	c->w->skipped_ns += 25 * 3600 * NS_PER_S;
	for (int i = 0; i < c->w->host_count; i++)
		host_poke(&c->w->hosts[i], EVENT_TICK);
}

static const struct {
	unsigned share; /* per 100 commands */
	void (*give)(struct command *c);
} commands[] = {
	{ 26, deploy },	      { 4, remove_service }, { 11, drain },
	{ 14, activate },     { 18, move },	     { 4, cancel },
	{ 4, abandon },	      { 4, promote },	     { 3, discard },
	{ 5, prune },	      { 3, remove_volume },  { 2, wait_a_day },
	{ 2, create_volume },
};

void
data_command(struct world *w)
{
	const struct host *leader = admin_leader(w);
	struct command c = { .w = w };
	uint64_t at = dice(w, 100);
	size_t i = 0;

	if (leader == NULL)
		return;
	c.st = node_state(leader->node);
	while (at >= commands[i].share)
		at -= commands[i++].share;
	commands[i].give(&c);
	arena_fini(&c.arena);
}

/* ---- after the faults ---------------------------------------------------- */

/* A folder has no mark. It is not recognized on a host that has joined again
 * with another address. */
static bool
is_lost(struct command *c, const struct volume_object *o)
{
	const struct node_object *home =
		state_get(c->st, OBJECT_NODE, o->node_id);
	struct host *h = tables_named(c->w, o->hostname);
	const struct copy *copy = copies_live(h, o->name);

	if (copy != NULL && rules_turns(c->w, o->name)->is_reverted &&
	    !lineage_continues(copy->fact.lineage, o->lineage))
		return true;
	if (copy != NULL && o->kind == VOLUME_FOLDER)
		return home != NULL && !str_eq(home->status.addr, h->ip);
	return copy == NULL ||
	       !volume_fact_is(&copy->fact, o->head.id, o->epoch);
}

static bool
has_lost(struct command *c, const char *name, const char *hostname)
{
	struct object_span all = state_all_named(c->st, OBJECT_VOLUME, name);

	for (size_t i = 0; i < all.count; i++) {
		const struct volume_object *o = all.v[i];

		if (str_eq(o->hostname, hostname) && is_lost(c, o))
			return true;
	}
	return false;
}

static uint64_t
slot_in(const char *name)
{
	return (uint64_t)(name[strlen(name) - 1] - '0');
}

static const char *
host_with(struct world *w, const char *name)
{
	struct host *h = some_host(w);

	return copies_live(h, name) != NULL ? h->name : NULL;
}

/* A refusal of the move would name the volume that is in the way. */
static void
remove_namesake(struct command *c, const struct volume_object *o)
{
	struct host *h = tables_host(c->w, c->st, o->node_id);

	if (h != NULL && o->claims.count == 0 &&
	    state_all_named(c->st, OBJECT_VOLUME, o->name).count > 1)
		remove_from(c, h, o->name);
}

/* Either volume may go to the other one. */
static void
move_to(struct command *c, const char *name, const char *to)
{
	struct object_span all = state_all_named(c->st, OBJECT_VOLUME, name);
	const struct volume_object *o =
		all.count > 0 ? all.v[dice(c->w, all.count)] : NULL;
	uint64_t way = dice(c->w, 4);

	if (o == NULL)
		return;
	if (o->claims.count == 0 && str_eq(o->hostname, to)) {
		remove_namesake(c, o);
	} else if (way == 0) {
		remove_namesake(c, some_volume(c));
	} else if (way == 1) {
		move(c);
	} else {
		add(c, "to", to);
		send_about(c, OP_VOLUME_MOVE, name, o->hostname);
	}
}

/* A refusal advises to abandon the volume. */
static void
promote_standby(struct command *c, const char *name)
{
	struct object_span all = state_all_named(c->st, OBJECT_VOLUME, name);
	const struct volume_object *o = all.v[dice(c->w, all.count)];

	if (dice(c->w, 4) != 0)
		send_about(c, OP_VOLUME_PROMOTE, name, NULL);
	else if (!str_empty(o->node_id) && is_lost(c, o))
		send_about(c, OP_VOLUME_ABANDON, name, o->hostname);
}

/* After the faults, a node that is still down is gone for good. */
static void
give_node_up(struct command *c)
{
	struct object_span all = state_all(c->st, OBJECT_NODE);

	for (size_t i = 0; i < all.count && c->q.op == 0; i++) {
		const struct node_object *n = all.v[i];

		if (n->status.state == NODE_DOWN &&
		    n->spec.availability != NODE_DRAIN)
			set_availability(c, n, NODE_DRAIN);
	}
}

/* "node rm" refuses until the node's only copies are abandoned. */
static void
abandon_lost(struct command *c)
{
	state_each (struct volume_object, o, c->st, OBJECT_VOLUME)
		if (c->q.op == 0 && o->claims.count > 0 &&
		    !str_empty(o->node_id) && is_lost(c, o))
			send_about(c, OP_VOLUME_ABANDON, o->name, o->hostname);
}

/* The user abandons data that is lost, or that stands in the way of the
 * constraints, but no other. A volume has to follow its own service unasked,
 * but not back to the fallback of a paused update. */
void
user_follow_advice(struct world *w, const struct service *s, const char *error)
{
	const char *advice = strstr(str_or(error, ""), "\"swarm volume ");
	bool of_job = strstr(str_or(error, ""), "\"swarm node drain ") != NULL;
	bool of_node = advice == NULL &&
		       strstr(str_or(error, ""), "\"swarm node rm ") != NULL;
	struct command c = { w, .st = node_state(admin_leader(w)->node) };
	char verb[16] = "", word[32] = "", on[32] = "";
	const char *name;

	if ((advice == NULL && !of_job && !of_node) ||
	    w->us < w->data->advice_us + ADVICE_US)
		return;
	if (of_job)
		give_node_up(&c);
	else if (of_node)
		abandon_lost(&c);
	else if (sscanf(advice, "\"swarm volume %15s %31[^ \"] --on %31[^\"]",
			verb, word, on) == 2)
		(void)sscanf(advice, "\"swarm volume move %*s %31[^\"]", on);
	name = alias_resolve(c.st, word, &c.arena);
	if (str_eq(verb, "abandon") &&
	    (has_lost(&c, name, on) || strstr(error, "constraints") != NULL)) {
		send_about(&c, OP_VOLUME_ABANDON, name, on);
	} else if (str_eq(verb, "promote") && str_empty(on)) {
		promote_standby(&c, name);
	} else if (str_eq(verb, "promote") && str_eq(on, "HOST")) {
		send_about(&c, OP_VOLUME_PROMOTE, name, host_with(w, name));
	} else if (str_eq(verb, "promote") &&
		   (strstr(error, "a different volume") != NULL ||
		    ((strstr(error, "current contents") != NULL ||
		      strstr(error, "use it anyway") != NULL) &&
		     has_lost(&c, name, on)))) {
		send_about(&c, OP_VOLUME_PROMOTE, name, on);
	} else if (str_eq(verb, "move") &&
		   (!str_eq(on, "HOST") ||
		    strstr(error, "bind source") != NULL ||
		    update_is_paused(s) ||
		    !services_mounts(s, slot_in(name), name))) {
		move_to(&c, name, str_eq(on, "HOST") ? some_host(w)->name : on);
	}
	if (c.q.op != 0)
		w->data->advice_us = w->us;
	arena_fini(&c.arena);
}

void
data_follow_problems(struct world *w)
{
	const struct host *leader = w->data != NULL ? admin_leader(w) : NULL;
	struct command c = { .w = w };
	struct control_env env;
	struct problems all;

	if (leader == NULL || w->us < w->data->advice_us + ADVICE_US)
		return;
	env = request_env_for_problems(leader->node);
	c.st = env.state;
	all = problems_find(&env, &c.arena);
	for (size_t i = 0; i < all.count && c.q.op == 0; i++) {
		const struct volume_object *o =
			state_get(c.st, OBJECT_VOLUME, all.v[i].id);

		if (o == NULL || str_empty(o->node_id) || !is_lost(&c, o) ||
		    (o->claims.count > 0 && o->state != VOLUME_FOUND &&
		     !rules_turns(w, o->name)->is_reverted) ||
		    dice(w, 3) == 0)
			continue;
		if (str_eq(all.v[i].kind, "data-wrong-copy"))
			send_about(&c, OP_VOLUME_PROMOTE, o->name,
				   dice(w, 2) == 0 ? o->hostname : NULL);
		else if (str_eq(all.v[i].kind, "data-missing"))
			send_about(&c, OP_VOLUME_ABANDON, o->name, o->hostname);
	}
	if (c.q.op != 0)
		w->data->advice_us = w->us;
	arena_fini(&c.arena);
}
