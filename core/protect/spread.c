/*
 * spread.c - advice for a cluster whose data has collected on one host, as it
 * does after failovers. A move restarts services, so only a user begins it.
 */
#include "core/base/str.h"
#include "core/manager/homes/gather.h"
#include "core/model/naming.h"
#include "core/protect/protect.h"

#define MOVES_NAMED 3

/* A stack whose replicated volumes are all on one host. */
struct resident {
	const char *stack;
	struct volumes parts;
	const struct node_object *host;
};

struct residents {
	struct resident *v;
	uint32_t count;
};

static uint32_t
count_on(const struct residents *all, const struct node_object *n)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++)
		count += all->v[i].host == n;
	return count;
}

static bool
can_move(struct homes_view *v, const struct resident *r,
	 const struct node_object *to)
{
	for (uint32_t i = 0; i < r->parts.count; i++) {
		struct cargo c;

		cargo_find(v, r->parts.v[i], &c);
		if (!cargo_suits(&c, to) || cargo_fixture(v, &c) != NULL ||
		    cargo_bar(v, &c, to) != NULL ||
		    homes_move_of(v, r->parts.v[i]->head.id) != NULL)
			return false;
	}
	return true;
}

/* Returns the host with the fewest stacks, if moving r there evens the load;
 * otherwise NULL. */
static const struct node_object *
target_of(struct homes_view *v, const struct residents *all,
	  const struct resident *r)
{
	const struct node_object *best = NULL;
	uint32_t limit = count_on(all, r->host) - 1;

	state_each (struct node_object, n, v->state, OBJECT_NODE)
		if (count_on(all, n) < limit && can_move(v, r, n)) {
			best = n;
			limit = count_on(all, n);
		}
	return best;
}

/* Returns the host of more than two thirds of the stacks, or NULL. While a host
 * is lost, its return or replacement comes first. */
static const struct node_object *
crowded_host(struct homes_view *v, const struct residents *all)
{
	const struct node_object *found = NULL;

	state_each (struct node_object, n, v->state, OBJECT_NODE) {
		if (homes_is_lost(v, n) || n->maintenance != 0)
			return NULL;
		if (3 * count_on(all, n) > 2 * all->count)
			found = n;
	}
	return found;
}

const char *
spread_advice(struct homes_view *v, const struct strings *stacks)
{
	struct residents all = { 0 };
	const struct node_object *from;
	const char *commands = "";
	uint32_t moves = 0;

	for (uint32_t i = 0; i < stacks->count; i++) {
		const struct gathering g = gather_plan(v, stacks->v[i]);

		if (g.parts.count > 0 && !g.is_spread)
			*array_push(&all, &v->arena) = (struct resident){
				stacks->v[i], g.parts,
				homes_node(v, g.parts.v[0]->node_id)
			};
	}
	from = crowded_host(v, &all);
	for (uint32_t i = 0; i < all.count && moves < MOVES_NAMED; i++) {
		struct resident *r = &all.v[i];
		const struct node_object *to =
			r->host == from ? target_of(v, &all, r) : NULL;

		if (to == NULL)
			continue;
		r->host = to;
		commands = arena_printf(&v->arena,
					"%s%sswarm stack gather --on %s %s",
					commands, moves++ > 0 ? " && " : "",
					node_name(to), r->stack);
	}
	if (moves == 0)
		return NULL;
	return arena_printf(
		&v->arena,
		"%s has the data of %u of %u stacks, so its failure "
		"would interrupt them together. To spread them, "
		"with a restart of each stack that moves: %s",
		node_name(from), count_on(&all, from) + moves, all.count,
		commands);
}
