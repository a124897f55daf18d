/* judge.c - the leader's work on entries: a controller that stores each
 * verdict, and a part that runs the requests that entries wait for. */
#include "core/base/str.h"
#include "core/history/execs.h"
#include "core/history/history.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/remains.h"
#include "core/model/volumes.h"

/* An evaluation reads all tasks of the services, so changes are batched. */
#define LOOK_MS 100
#define SLOW_LOOK_MS 1000
#define FEW_SERVICES 32
#define QUEUE_LOOK_MS 500 /* it decides the whole request again */
#define LINGER_NS                                                              \
	(60 * NS_PER_S) /* for the client and the audit to read it             \
			 */

/* ---- verdicts ------------------------------------------------------------ */

/* Such an entry cannot succeed yet, and its failure may be seen a second late.
 */
static bool
is_large_and_starting(const struct state *s, const struct stack_entry *e)
{
	for (uint32_t i = 0;
	     e->awaited.count > FEW_SERVICES && i < e->awaited.count; i++) {
		const struct task_span all =
			state_tasks_of_service(s, e->awaited.v[i]);

		for (size_t k = 0; k < all.count; k++)
			if (all.v[k]->desired_state == TASK_RUNNING &&
			    all.v[k]->status.state < TASK_RUNNING)
				return true;
	}
	return false;
}

/* Returns whether the entry has ended. */
static bool
judge_entry(struct judge *j, struct plan *p, const struct stack_entry *e)
{
	const struct control_env env = { p->m->state, p->m, .now = p->now };
	const struct entry_verdict v = verdict_reach(j, &env, e, &p->arena);
	struct stack_entry *to;

	if (v.result == ENTRY_RUNNING) {
		if (v.wake_ms != 0)
			plan_wake_in(p, v.wake_ms);
		return false;
	}
	to = edits_change(&p->edits, e);
	to->result = v.result;
	to->why = arena_strdup(object_arena(to), v.why);
	to->ended_at = p->now.wall_ns;
	if (v.result == ENTRY_FAILED)
		recovery_plan(&env, to, &v, &p->arena);
	return true;
}

static void
forget_clocks(struct judge *j)
{
	map_fini(&j->clocks);
	arena_fini(&j->arena);
	*j = (struct judge){ .has_requests = j->has_requests };
	map_init(&j->clocks, 0);
}

static bool
is_obsolete(struct plan *p, const struct stack_entry *e)
{
	return e->request != NULL && e->result == ENTRY_SUCCEEDED &&
	       plan_has_lasted(p, e->ended_at, LINGER_NS);
}

void
judge_step(struct controllers *m, struct plan *p)
{
	struct judge *j = feature_state(m, &history_feature);
	const bool looks_at_all = p->now.mono_ms >= j->slow_ms;

	if (j->is_busy && p->now.mono_ms < j->next_ms) {
		plan_wake_in(p, j->next_ms - p->now.mono_ms);
		return;
	}
	j->next_ms = p->now.mono_ms + LOOK_MS;
	if (looks_at_all)
		j->slow_ms = p->now.mono_ms + SLOW_LOOK_MS;
	j->is_busy = false;
	state_each (struct stack_entry, e, m->state, OBJECT_ENTRY) {
		if (remains_is(e))
			removal_expire(m->state, &p->edits, e);
		else if (is_obsolete(p, e))
			edits_delete(&p->edits, e);
		if (e->request != NULL || e->result != ENTRY_RUNNING)
			continue;
		j->is_busy = true;
		if (!looks_at_all && is_large_and_starting(m->state, e)) {
			plan_wake_in(p, j->slow_ms - p->now.mono_ms);
		} else if (judge_entry(j, p, e)) {
			/* One at a time, because each may be large. */
			plan_wake_in(p, LOOK_MS);
			return;
		}
	}
	if (!j->is_busy)
		forget_clocks(j);
}

static bool
may_end_remains(const struct change *c)
{
	const struct volume_object *o = c->after;

	return c->type == OBJECT_VOLUME
		       ? o == NULL || str_empty(o->node_id)
		       : c->type == OBJECT_SERIES && c->after == NULL;
}

bool
judge_changed(struct controllers *m, const struct change *c)
{
	struct judge *j = feature_state(m, &history_feature);

	j->has_requests |= c->type == OBJECT_ENTRY;
	return c->type == OBJECT_ENTRY || may_end_remains(c) ||
	       (j->is_busy &&
		(c->type == OBJECT_TASK || c->type == OBJECT_SERVICE ||
		 c->type == OBJECT_NODE || c->type == OBJECT_FILL));
}

void
judge_init(void *state)
{
	struct judge *j = state;

	*j = (struct judge){ .has_requests = true };
	map_init(&j->clocks, 0);
}

void
judge_fini(void *state)
{
	struct judge *j = state;

	map_fini(&j->clocks);
	arena_fini(&j->arena);
}

/* ---- the leader's own requests ------------------------------------------- */

static bool
awaits_rollback(const struct stack_entry *e)
{
	return e->failure != NULL && e->failure->is_rollback_due;
}

static bool
is_pending(const struct stack_entry *e)
{
	return e->request != NULL && e->result == ENTRY_RUNNING;
}

/* A stack recovers before its next deployment starts. */
static const struct duty {
	bool (*is_due)(const struct stack_entry *e);
	void (*run)(struct control *c);
	void (*give_up)(struct control *c, const char *why);
} duties[] = {
	{ awaits_rollback, recovery_run, recovery_give_up },
	{ is_pending, queue_run, queue_give_up },
};

/* Returns whether it has proposed a transaction. */
static bool
attempt(struct feature_node *n, const struct duty *d,
	const struct stack_entry *e)
{
	struct control_env env = n->env(n->node);
	struct control_reply reply = { 0 };
	struct control c = { &env, NULL, &reply, n->arena };

	env.record = e;
	if (asker_trouble(n) != NULL)
		d->give_up(&c, asker_trouble(n));
	else
		d->run(&c);
	if (reply.zone[0] != '\0')
		controllers_want_zone(n->controllers, reply.zone);
	if (reply.tx.count > 0) {
		asker_propose(n, &reply);
		return true;
	}
	control_reply_fini(&reply);
	return false;
}

static void
step(struct feature_node *n)
{
	struct asker *self = n->self;
	uint64_t pause_ms = QUEUE_LOOK_MS;
	bool waits = false;
	struct judge *j;

	execs_step(n);
	if (!asker_may_ask(n))
		return;
	j = feature_state(n->controllers, &history_feature);
	for (size_t i = 0; j->has_requests && i < ARRAY_LEN(duties); i++)
		state_each (struct stack_entry, e, n->state, OBJECT_ENTRY) {
			if (!duties[i].is_due(e))
				continue;
			if (attempt(n, &duties[i], e))
				return;
			waits = true;
			if (e->request != NULL &&
			    e->request->op == OP_STACK_REMOVE)
				pause_ms = LOOK_MS;
		}
	j->has_requests = waits;
	if (waits)
		self->retry_ms = n->now.mono_ms + pause_ms;
}

static uint64_t
deadline(const struct feature_node *n)
{
	return min_u64(asker_deadline(n), execs_deadline(n));
}

const struct feature_part judge_part = {
	.size = sizeof(struct history_part),
	.init = execs_init,
	.fini = execs_fini,
	.leave = execs_step,
	.step = step,
	.deadline = deadline,
	.take_event = execs_take_event,
	.report = execs_report,
	.proposed = asker_proposed,
};
