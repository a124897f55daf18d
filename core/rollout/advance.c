/* advance.c - see advance.h. */
#include "core/rollout/advance_impl.h"

#include "core/base/check.h"
#include "core/base/str.h"

#define NOTE_MAX 500 /* bytes of a node's report */

const struct rollout *
rollout_of(const struct state *s, enum rollout_kind kind)
{
	return state_named(s, OBJECT_ROLLOUT,
			   enum_name(&rollout_kind_names, kind));
}

/* ---- the majority -------------------------------------------------------- */

static const struct control_member *
member_of(const struct control_env *env, const char *node_id)
{
	for (size_t i = 0; i < env->member_count; i++)
		if (str_eq(env->members[i].node_id, node_id))
			return &env->members[i];
	return NULL;
}

static bool
is_up(const struct control_env *env, const char *node_id)
{
	const struct node_object *n =
		state_get(env->state, OBJECT_NODE, node_id);
	const struct control_member *m = member_of(env, node_id);

	return n != NULL && n->status.state == NODE_READY &&
	       (m == NULL || m->reachability == REACH_REACHABLE);
}

/* A cluster of one or two managers can never spare one. A daemon restart is
 * short enough to accept that; a reboot needs the user's confirmation. */
const char *
rollout_majority_needs(const struct control_env *env, const struct rollout *r,
		       const char *node_id, struct arena *a)
{
	const size_t all = env->member_count;
	size_t others = 0;

	if (member_of(env, node_id) == NULL)
		return NULL;
	for (size_t i = 0; i < all; i++)
		others += !str_eq(env->members[i].node_id, node_id) &&
			  is_up(env, env->members[i].node_id);
	if (others > all / 2 || (others + 1 == all &&
				 (r->kind == ROLLOUT_UPGRADE || r->spec.force)))
		return NULL;
	return arena_printf(a,
			    "it is needed for quorum: only %zu of %zu managers "
			    "would be left",
			    others, all);
}

const char *
turn_majority_needs(const struct turn *t)
{
	return rollout_majority_needs(t->x->f->env, t->x->r, t->h->node_id,
				      t->x->a);
}

bool
rollout_must_pause(const struct control_env *env, const struct rollout *r)
{
	owned(arena_fini) struct arena a = { 0 };

	for (uint32_t i = 0; i < r->hosts.count; i++)
		if (r->hosts.v[i].step == HOST_RESTARTING &&
		    rollout_majority_needs(env, r, r->hosts.v[i].node_id, &a) !=
			    NULL)
			return true;
	return false;
}

/* ---- one host ------------------------------------------------------------ */

/* The state is 0 if the host has reported nothing about this attempt. */
static struct upkeep_report
report_of(const struct rollout *r, const struct map *reports,
	  const struct rollout_host *h)
{
	const struct upkeep_reports *said = map_get(reports, h->node_id);

	for (uint32_t k = 0; said != NULL && k < said->all.count; k++)
		if (str_eq(said->all.v[k].id, r->head.id) &&
		    said->all.v[k].attempt == r->attempt)
			return said->all.v[k];
	return (struct upkeep_report){ 0 };
}

static bool
has_gone_back(const struct rollout *r, const struct map *reports,
	      const struct rollout_host *h)
{
	return !r->is_finished && h->step == HOST_DONE &&
	       report_of(r, reports, h).state == UPKEEP_FAILED;
}

bool
rollout_may_advance(const struct rollout *r, const struct map *reports)
{
	for (uint32_t i = 0; r != NULL && i < r->hosts.count; i++)
		if (has_gone_back(r, reports, &r->hosts.v[i]))
			return true;
	return rollout_has_work(r);
}

static struct turn
turn_of(struct advance *x, uint32_t i)
{
	struct rollout_host *h = &x->r->hosts.v[i];
	const struct upkeep_report said = report_of(x->r, x->f->reports, h);

	return (struct turn){ x,
			      h,
			      .n = state_get(x->state, OBJECT_NODE, h->node_id),
			      .said = said.state,
			      .note = said.note,
			      .is_inhibited =
				      said.inhibition == INHIBITION_HELD };
}

bool
turn_is_back(const struct turn *t)
{
	return is_up(t->x->f->env, t->h->node_id);
}

void
turn_move(const struct turn *t, enum host_step step, const char *note)
{
	check(t->h->step < HOST_DONE);
	t->h->step = step;
	t->h->note = arena_printf(t->x->a, "%.*s", NOTE_MAX, str_or(note, ""));
	t->x->r->moves++;
	if (step >= HOST_DONE && t->n != NULL)
		reboot_undrain(t);
}

void
turn_fail(const struct turn *t, const char *why)
{
	struct rollout *r = t->x->r;

	turn_move(t, HOST_FAILED, why);
	if (r->state != ROLLOUT_STOPPED)
		r->failure = arena_printf(t->x->a, "%s: %s", t->h->hostname,
					  t->h->note);
	r->state = ROLLOUT_STOPPED;
}

void
turn_wait(const struct turn *t, const char *why)
{
	const struct rollout *r = t->x->r;
	const int64_t limit_ns =
		r->spec.timeout_ns +
		(r->kind == ROLLOUT_UPGRADE ? ROLLOUT_TIMEOUT_NS : 0);

	t->h->note = why;
	if (t->x->f->still_ms > (uint64_t)(limit_ns / NS_PER_MS))
		turn_fail(t,
			  arena_printf(t->x->a, "timed out while %s: %s",
				       enum_name(&host_step_names, t->h->step),
				       str_or(why, "it is not responding")));
}

/* A host that returns long after the others is not held to their clock. */
static void
continue_waiting(const struct turn *t)
{
	const struct rollout *r = t->x->r;

	t->h->note = NULL;
	if (t->said == UPKEEP_DONE)
		turn_move(t, HOST_DONE, t->note);
	else if (t->said == UPKEEP_READY && t->h->step == HOST_PREPARING)
		turn_move(t, HOST_READY, NULL);
	else if (t->n->status.state == NODE_DOWN && r->kind == ROLLOUT_REBOOT)
		t->h->note = "it is down";
	else if (t->n->status.state == NODE_DOWN)
		t->h->note =
			"it is down, and will be upgraded when it comes back";
	else if (t->h->step == HOST_PREPARING && r->state == ROLLOUT_RUNNING)
		turn_wait(t, NULL);
}

/* After a power cut the host has its previous binary again, and is ready. It
 * loses its turn then, so that the rules are checked again. */
static void
continue_upgrade(const struct turn *t)
{
	const enum host_step step = t->h->step;
	const bool runs = t->said == UPKEEP_UNDER_WAY && turn_is_back(t);

	if (t->said == UPKEEP_DONE && turn_is_back(t))
		turn_move(t, HOST_DONE, t->note);
	else if (t->said == UPKEEP_READY &&
		 (step != HOST_RESTARTING || t->x->r->state == ROLLOUT_STOPPED))
		turn_move(t, HOST_READY, NULL);
	else if (runs && step == HOST_RESTARTING)
		turn_move(t, HOST_ON_TRIAL, NULL);
	else if (runs && step == HOST_ON_TRIAL &&
		 t->x->f->still_ms >= ROLLOUT_SETTLE_MS)
		turn_move(t, HOST_INSTALLING, NULL);
	else if (t->n->status.state == NODE_DOWN)
		turn_wait(t, "it is down");
	else
		turn_wait(t, t->said == UPKEEP_READY ? turn_majority_needs(t)
						     : NULL);
}

static void
continue_host(const struct turn *t)
{
	if (has_gone_back(t->x->r, t->x->f->reports, t->h))
		t->h->step = HOST_INSTALLING;
	if (t->h->step >= HOST_DONE)
		return;
	if (t->n == NULL)
		turn_move(t, HOST_SKIPPED, "it was removed");
	else if (t->said == UPKEEP_FAILED)
		turn_fail(t, t->note);
	else if (t->said == UPKEEP_SKIPPED)
		turn_move(t, HOST_SKIPPED, t->note);
	else if (!rollout_host_is_busy(t->h))
		continue_waiting(t);
	else if (t->x->r->kind == ROLLOUT_UPGRADE)
		continue_upgrade(t);
	else
		reboot_continue(t);
}

/* ---- the order ----------------------------------------------------------- */

enum rank {
	RANK_FIRST_WORKER,
	RANK_MANAGER,
	RANK_LEADER,
	RANK_WORKER,
	RANK_AFTER_STANDBY,
	RANK_NONE
};

static uint32_t
count_done(const struct rollout *r)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->hosts.count; i++)
		count += r->hosts.v[i].step == HOST_DONE;
	return count;
}

static enum rank
rank_of(const struct turn *t, uint32_t done)
{
	const struct control_member *m = member_of(t->x->f->env, t->h->node_id);

	if (t->h->step != HOST_READY || t->n->status.state == NODE_DOWN)
		return RANK_NONE;
	if (t->x->r->kind == ROLLOUT_REBOOT &&
	    reboot_awaits_standby(t->x->state, t->x->r, t->h->node_id))
		return RANK_AFTER_STANDBY;
	if (m != NULL)
		return m->leader ? RANK_LEADER : RANK_MANAGER;
	return done == 0 || t->x->r->kind == ROLLOUT_REBOOT ? RANK_FIRST_WORKER
							    : RANK_WORKER;
}

static bool
has_busy_host(const struct rollout *r)
{
	for (uint32_t i = 0; i < r->hosts.count; i++)
		if (rollout_host_is_busy(&r->hosts.v[i]))
			return true;
	return false;
}

static bool
may_give_turns(struct advance *x)
{
	for (size_t i = 0; i < state_count(x->state, OBJECT_ROLLOUT); i++)
		if (has_busy_host(state_at(x->state, OBJECT_ROLLOUT, i)))
			return false;
	for (uint32_t i = 0; i < x->r->hosts.count; i++)
		if (x->r->hosts.v[i].step == HOST_PREPARING &&
		    turn_of(x, i).n->status.state != NODE_DOWN)
			return false;
	return x->r->state != ROLLOUT_STOPPED;
}

/* Returns false if the host has to wait. */
static bool
give_turn(const struct turn *t)
{
	const struct rollout *r = t->x->r;
	const char *why = turn_majority_needs(t);

	if (why == NULL && r->kind == ROLLOUT_REBOOT)
		why = str_or(reboot_inhibitor(t), reboot_obstacle(t));
	if (why != NULL || t->said == 0 || !turn_is_back(t)) {
		t->h->note = why;
		if (r->state == ROLLOUT_RUNNING)
			turn_wait(t, why);
		return false;
	}
	if (r->kind == ROLLOUT_REBOOT)
		reboot_begin(t);
	else
		turn_move(t, HOST_RESTARTING, NULL);
	return true;
}

/* A host that is down now does not reboot at some later time. */
static void
conclude(struct rollout *r)
{
	r->state = ROLLOUT_DONE;
	r->is_finished |= r->goes_back || r->kind == ROLLOUT_REBOOT;
	for (uint32_t i = 0; i < r->hosts.count; i++)
		if (r->kind == ROLLOUT_REBOOT && r->hosts.v[i].step < HOST_DONE)
			r->hosts.v[i].step = HOST_SKIPPED;
}

/* A wave of workers is as large as the number of hosts that are done. */
static void
give_turns(struct advance *x)
{
	struct rollout *r = x->r;
	const uint32_t done = count_done(r);
	enum rank first = RANK_NONE;
	uint64_t turns;

	for (uint32_t i = 0; i < r->hosts.count; i++) {
		const struct turn t = turn_of(x, i);

		first = (enum rank)min_u64(first, rank_of(&t, done));
	}
	if (first == RANK_NONE) {
		conclude(r);
		return;
	}
	turns = first == RANK_WORKER ? min_u64(done, ROLLOUT_WAVE_MAX) : 1;
	for (uint32_t i = 0;
	     i < r->hosts.count && turns > 0 && r->state != ROLLOUT_STOPPED;
	     i++) {
		const struct turn t = turn_of(x, i);

		if (rank_of(&t, done) == first)
			turns -= give_turn(&t);
	}
}

/* Turns are given only in a call without other moves, for still_ms to hold. */
void
rollout_advance(const struct rollout_facts *f, const struct rollout *r,
		struct tx *tx)
{
	struct rollout *draft = object_clone(r);
	struct advance x = { f, f->env->state, draft, object_arena(draft), tx };

	for (uint32_t i = 0; i < r->hosts.count; i++) {
		const struct turn t = turn_of(&x, i);

		continue_host(&t);
	}
	if (draft->moves == r->moves && may_give_turns(&x))
		give_turns(&x);
	if (model_equal(&rollout_type, r, draft))
		object_unref(draft);
	else
		tx_put(tx, draft, r->head.version.index);
}
