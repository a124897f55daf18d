/* rollouts.c - see rollouts.h. */
#include "core/rollout/rollouts.h"

#include "core/base/str.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/references.h"
#include "core/rollout/advance.h"
#include "core/rollout/upkeep.h"

#define LOOK_MS 100
#define LOOK_SLOW_MS 2000 /* after nothing has moved for SLOW_AFTER_MS */
#define SLOW_AFTER_MS 60000

/* The leader's state. */
struct rollouts {
	struct rollout_seen {
		uint64_t made, moves, at_ms;
	} seen[ROLLOUT_KIND_END];
	uint64_t look_ms;
	bool is_writing;
	uint64_t withheld_at; /* the version of a rollout that had to pause */
	bool has_notes;	      /* see rollout_drop_notes() */
	struct shutdowns shutdowns;
};

/* Returns NULL unless this node leads. */
static struct rollouts *
leader_of(const struct feature_node *n)
{
	return n->controllers != NULL
		       ? feature_state(n->controllers, &rollout_feature)
		       : NULL;
}

static const struct map *
reports_of(const struct feature_node *n)
{
	return feature_reports(n->controllers, &rollout_feature);
}

static bool
is_bounded(const void *reports)
{
	return ((const struct upkeep_reports *)reports)->all.count <
	       ROLLOUT_KIND_END;
}

/* A manager may get its order long after its turn began, as after a power cut.
 * Another one may have failed by then. */
static bool
withholds_restart(struct feature_node *n, const struct rollout *r)
{
	const struct control_env env = n->env(n->node);

	if (!rollout_must_pause(&env, r))
		return false;
	leader_of(n)->withheld_at = r->head.version.index;
	return true;
}

static void *
rollouts_orders(struct feature_node *n, const char *node_id)
{
	struct upkeep_orders orders = { .shutdown = shutdown_answer_for(
						&leader_of(n)->shutdowns,
						node_id) };

	for (size_t i = 0; i < state_count(n->state, OBJECT_ROLLOUT); i++) {
		const struct rollout *r = state_at(n->state, OBJECT_ROLLOUT, i);
		struct upkeep_order o;

		if (!rollout_order_for(r, node_id, &o))
			continue;
		if (o.verb == UPKEEP_RESTART && withholds_restart(n, r))
			o.verb = UPKEEP_WAIT;
		*array_push(&orders.all, n->arena) = o;
	}
	if (orders.all.count == 0 && orders.shutdown == 0)
		return NULL;
	return arena_dup(n->arena, &orders, sizeof(orders));
}

static void
on_written(struct feature_node *n, bool is_applied)
{
	struct rollouts *all = leader_of(n);

	if (all == NULL)
		return;
	all->is_writing = false;
	if (is_applied)
		all->look_ms = n->now.mono_ms;
}

static void
look_at(struct feature_node *n, const struct rollout *r)
{
	struct rollouts *all = leader_of(n);
	struct rollout_seen *seen = &all->seen[r->kind];
	const struct control_env env = n->env(n->node);
	struct rollout_facts facts = { &env, .reports = reports_of(n) };
	owned(tx_fini) struct tx tx = { .wall_ns = n->now.wall_ns };

	if (seen->made != r->head.made || seen->moves != r->moves)
		*seen = (struct rollout_seen){ r->head.made, r->moves,
					       n->now.mono_ms };
	facts.still_ms = n->now.mono_ms - seen->at_ms;
	if (facts.still_ms < SLOW_AFTER_MS)
		all->look_ms = n->now.mono_ms + LOOK_MS;
	rollout_advance(&facts, r, &tx);
	/* Only a write causes the orders to be regenerated. */
	if (tx.count == 0 && all->withheld_at == r->head.version.index &&
	    !rollout_must_pause(&env, r))
		tx_put(&tx, object_clone(r), r->head.version.index);
	all->is_writing = tx.count > 0;
	if (all->is_writing)
		n->propose(n, &tx);
}

static uint64_t
rollouts_deadline(const struct feature_node *n)
{
	const struct rollouts *all = leader_of(n);

	if (all == NULL || all->is_writing || n->disk_is_full)
		return UINT64_MAX;
	for (size_t i = 0; i < state_count(n->state, OBJECT_ROLLOUT); i++)
		if (rollout_may_advance(state_at(n->state, OBJECT_ROLLOUT, i),
					reports_of(n)))
			return all->look_ms;
	return UINT64_MAX;
}

static void
rollouts_step(struct feature_node *n)
{
	struct rollouts *all = leader_of(n);

	if (n->now.mono_ms < rollouts_deadline(n))
		return;
	all->look_ms = n->now.mono_ms + LOOK_SLOW_MS;
	for (int kind = 1; kind < ROLLOUT_KIND_END && !all->is_writing; kind++)
		if (rollout_may_advance(rollout_of(n->state, kind),
					reports_of(n)))
			look_at(n, rollout_of(n->state, kind));
}

static void
step(struct feature_node *n)
{
	rollouts_step(n);
	upkeep_step(n);
}

static uint64_t
deadline(const struct feature_node *n)
{
	const struct node_upkeep *u = n->self;

	return min_u64(rollouts_deadline(n),
		       u->is_settling ? u->settled_ms : UINT64_MAX);
}

static void
step_controller(struct controllers *m, struct plan *p)
{
	struct rollouts *all = feature_state(m, &rollout_feature);

	all->has_notes = !rollout_drop_notes(p, m->state);
	shutdown_step(&all->shutdowns, m, p,
		      feature_reports(m, &rollout_feature));
}

static void
end_controller(void *state)
{
	arena_fini(&((struct rollouts *)state)->shutdowns.arena);
}

uint64_t
rollout_shutdown_ms(const void *part)
{
	const struct node_upkeep *u = part;

	return u->shutdown.is_announced ? u->shutdown.until_ms : UINT64_MAX;
}

static bool
concerns_notes(struct controllers *m, const struct change *c)
{
	const struct rollouts *all = feature_state(m, &rollout_feature);
	const struct node_object *n = c->after;

	if (c->type == OBJECT_NODE)
		return n != NULL &&
		       (!str_empty(n->upgraded_from) ||
			map_get(feature_reports(m, &rollout_feature),
				n->head.id) != NULL);
	return all->has_notes && c->type != OBJECT_TASK;
}

static void
of_rollout(struct reference_list *l, const void *object)
{
	const struct rollout *r = object;

	l->user = "an upgrade";
	for (uint32_t i = 0; i < r->spec.files.count && rollout_is_open(r);
	     i++) {
		const char *name = arena_printf(l->a, ROLLOUT_IMAGE "%s",
						r->spec.files.v[i].digest);

		references_add(l,
			       (struct reference){ REF_IMAGE, .name = name });
	}
}

static const struct reference_source references = { OBJECT_ROLLOUT, of_rollout,
						    .needs = NEED_UPGRADE };

static const struct feature_part part = {
	.size = sizeof(struct node_upkeep),
	.fini = upkeep_fini,
	.step = step,
	.deadline = deadline,
	.proposed = on_written,
	.take_event = upkeep_take_reports,
	.orders_for = rollouts_orders,
	.take_orders = upkeep_take_orders,
	.report = upkeep_reports,
};

const struct feature rollout_feature = {
	.name = "rollout",
	.handlers = rollout_handlers,
	.problems = rollout_problems,
	.size = sizeof(struct rollouts),
	.changed = concerns_notes,
	.fini = end_controller,
	.step = step_controller,
	.part = &part,
	.orders = &upkeep_orders_type,
	.orders_follow = ON(ROLLOUT),
	.report = &upkeep_reports_type,
	.report_is_valid = is_bounded,
	.references = &references,
	/* No host restarts for a command from before the backup. */
	.restore_drops = ON(ROLLOUT),
};
