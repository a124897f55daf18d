/* user.c - a user with floating addresses, and the rule "addresses" of
 * address.h. */
#include "test/sim/address/address.h"

static const char *const names[ADDRESSES] = { "ip0", "ip1", "ip2" };

static struct host *
some_host(struct world *w)
{
	return &w->hosts[dice(w, (uint64_t)w->host_count)];
}

static const struct floating *
find(struct world *w, int address)
{
	return user_find(w, OBJECT_ADDRESS, names[address]);
}

/* ---- commands ------------------------------------------------------------ */

static void
create(struct world *w)
{
	static const char *const more[ADDRESSES] = {
		"\"Interface\":\"eth0\"",
		"\"Constraints\":[\"node.role==manager\"]",
		"\"Hook\":{\"Image\":\"img:4\"}",
	};
	const int i = (int)dice(w, ADDRESSES);

	if (dice(w, 6) == 0)
		user_send(w, OP_ADDRESS_REMOVE, names[i], NULL);
	else if (i != 1 || w->seed % 3 == 0) /* heartbeats are costly */
		user_send(w, OP_ADDRESS_CREATE, NULL,
			  FORMAT(w,
				 "{\"Name\":\"%s\","
				 "\"IPs\":[\"10.0.0.20%d\"],%s}",
				 names[i], i, more[i]));
}

static void
move_to(struct world *w, int address, const struct host *h)
{
	const struct node_object *n = admin_node_of(w, h);
	const char *node = n != NULL ? arena_strdup(&w->arena, n->head.id) : "";

	(void)ask(admin_leader(w), &(struct question){ OP_ADDRESS_MOVE,
						       names[address],
						       { { "node", node } },
						       .query_count = 1 });
}

static void
move(struct world *w)
{
	const struct host *h = some_host(w);

	move_to(w, (int)dice(w, ADDRESSES), h);
}

static void
look(struct world *w)
{
	const char *name = names[dice(w, ADDRESSES)];

	user_send(w, dice(w, 2) == 0 ? OP_ADDRESS_LIST : OP_ADDRESS_INSPECT,
		  name, NULL);
}

static void
disturb(struct world *w)
{
	const uint64_t at = dice(w, 8);

	segment_heal(w);
	w->segment->has_stranger = at == 0;
	w->segment->hook_fails = at == 1;
	if (at == 2 || at == 3)
		segment_plug(some_host(w), false);
}

/* ---- the rule ------------------------------------------------------------ */

/* All candidates have the provider's address configured. */
static const char *
fault_of(struct world *w, int address)
{
	const struct floating *f = find(w, address);
	const struct host *gets = w->segment->gets[address];
	int count = 0;

	for (int i = 0; i < w->host_count; i++)
		count += segment_has(&w->hosts[i], address);
	if (f == NULL)
		return count > 0 ? "is removed, but a host has it" : NULL;
	if (count == 0 || (count > 1 && address != ROUTED))
		return FORMAT(w, "is on %d hosts", count);
	if (gets == NULL || !segment_has(gets, address))
		return "is not where the clients' packets go";
	if (gets->node == NULL || !str_eq(node_id(gets->node), f->holder))
		return "is not where the tables say";
	if (!str_empty(f->move_to) || !str_empty(f->assigns_to) ||
	    !str_empty(f->failure))
		return "still moves";
	return NULL;
}

static const char *
rest(struct world *w)
{
	for (int i = 0; i < ADDRESSES; i++) {
		const char *fault = fault_of(w, i);

		if (fault != NULL)
			return FORMAT(w, "addresses: %s %s", names[i], fault);
	}
	return NULL;
}

/* ---- incidents ---------------------------------------------------------- */

static const char *
unplug_others(struct world *w)
{
	for (int i = 0; i < w->host_count; i++)
		segment_plug(&w->hosts[i], segment_has(&w->hosts[i], 0));
	return find(w, 0) != NULL ? names[0] : NULL;
}

static const char *
unplug_all(struct world *w)
{
	for (int i = 0; i < w->host_count; i++)
		segment_plug(&w->hosts[i], false);
	return find(w, 0) != NULL ? names[0] : NULL;
}

static const char *
add_stranger(struct world *w)
{
	w->segment->has_stranger = true;
	return find(w, 0) != NULL ? names[0] : NULL;
}

static const char *
break_hook(struct world *w)
{
	const struct floating *f = find(w, ROUTED);
	const struct floating_candidate *c =
		f != NULL ? floating_candidate(f, f->holder) : NULL;

	if (c == NULL || c->status.fitness != FITNESS_READY)
		return NULL;
	w->segment->hook_fails = true;
	move_to(w, ROUTED, w->segment->gets[ROUTED]);
	return names[ROUTED];
}

static const struct incident incidents[] = {
	{ "address-at-risk", unplug_others },
	{ "address-down", unplug_all },
	{ "address-conflict", add_stranger },
	{ "address-hook-failed", break_hook },
	{ 0 },
};

static void (*const commands[])(struct world *w) = {
	create, create, move, move, look, disturb, NULL,
};

const struct model address_model = {
	.feature = WITH_ADDRESSES,
	.init = segment_init,
	.commands = commands,
	.every_ms = 1200,
	.note_task = segment_note_task,
	.daemon_died = segment_daemon_died,
	.host_died = segment_host_died,
	.heal = segment_heal,
	.rest = rest,
	.incidents = incidents,
};
