/* progress.c - tells a client how far an entry is (core/protocol/deployment.h).
 * It changes nothing. */
#include <string.h>

#include "core/api/stack/stack.h"
#include "core/base/hash.h"
#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/history/history.h"
#include "core/model/naming.h"
#include "core/model/point.h"
#include "core/model/proxy/route.h"
#include "core/model/port.h"
#include "core/model/status.h"
#include "core/state/tags.h"

/* A request that waits for news is decided again this often. */
#define LOOK_MS 100
#define SLOW_LOOK_MS 1000
#define FEW_TASKS 200

/* ---- phases -------------------------------------------------------------- */

static struct entry_verdict
peek(const struct control *c, const struct stack_entry *e)
{
	const struct controllers *m = c->env->controllers;

	return verdict_peek(m != NULL ? feature_state(m, &history_feature)
				      : NULL,
			    c->env, e, c->a);
}

static bool
is_copying_data(const struct state *s, const char *stack)
{
	state_each (struct point, p, s, OBJECT_POINT)
		if (p->phase == POINT_TAKING && str_eq(p->stack, stack))
			return true;
	state_each (struct fill, f, s, OBJECT_FILL)
		if (f->phase != FILL_ENDED && str_eq(f->stack, stack))
			return true;
	return false;
}

enum entry_phase
progress_phase(const struct control *c, const struct stack_entry *e)
{
	if (e->result != ENTRY_RUNNING)
		return ENTRY_ENDED;
	if (e->request != NULL)
		return e->request->op == OP_STACK_REMOVE ? ENTRY_REMOVING
							 : ENTRY_QUEUED;
	if (is_copying_data(c->env->state, e->stack))
		return ENTRY_SNAPSHOT;
	return peek(c, e).is_verifying ? ENTRY_VERIFY : ENTRY_ROLLOUT;
}

/* ---- whether the stack is up --------------------------------------------- */

enum presence { ABSENT, RETURNING, PRESENT };

/* A task of any version serves. */
static enum presence
presence_of(const struct state *state, const struct service *s)
{
	const struct task_span all = state_tasks_of_service(state, s->head.id);
	enum presence ret = ABSENT;

	if (s->job != NULL || s->stopped_at != 0 ||
	    (mode_of(&s->spec) == MODE_REPLICATED &&
	     service_replicas(&s->spec) == 0))
		return PRESENT;
	for (size_t i = 0; i < all.count; i++) {
		const struct task *t = all.v[i];

		if (state_task_runs(state, t) ||
		    (t->status.state == TASK_COMPLETE &&
		     t->desired_state >= TASK_COMPLETE &&
		     task_is_current(s, t) &&
		     restart_condition_of(&t->spec) != RESTART_ANY))
			return PRESENT;
		if (task_is_wanted(t) && !task_state_ended(t->status.state) &&
		    !task_is_current(s, t))
			ret = RETURNING;
	}
	return ret;
}

static const char *
availability_of(const struct control *c, const char *stack)
{
	const struct state *state = c->env->state;
	LIST_OF(const void *) served = { 0 };
	struct name_list down = { 0 };
	bool is_closed = false, is_any_up = false, returns = true;
	struct objection o;

	tags_each (struct service, s, state, SERVICES_OF_STACK, stack) {
		const enum presence p = presence_of(state, s);

		if (s->stopped_at == 0 && endpoint_has_ports(s->spec.endpoint))
			*array_push(&served, c->a) = s;
		is_any_up |= p == PRESENT && s->job == NULL;
		if (p == PRESENT)
			continue;
		name_list_add(&down, c->a, s->spec.name);
		is_closed |= slow_has_visitors(s);
		returns &= p == RETURNING;
	}
	if (down.count > 0)
		return arena_printf(
			c->a, "%s is %s: no task of %s is running.%s", stack,
			is_closed || !is_any_up ? "DOWN" : "partly DOWN",
			name_list_text(&down, c->a),
			returns ? " The previous version is starting again."
				: "");
	o = verdict_objection(
		c->env, (struct object_span){ served.v, served.count }, c->a);
	return o.weight != 0
		       ? arena_printf(c->a,
				      "All services of %s are running, but %s",
				      stack, o.text)
		       : arena_printf(
				 c->a,
				 "%s is up: all of its services are running.",
				 stack);
}

/* ---- the answer ---------------------------------------------------------- */

/* The leader has dropped the clocks of an entry that has ended. */
static void
settle(struct deployment *d, const struct state *state)
{
	for (uint32_t i = 0; i < d->services.count; i++) {
		struct service_progress *p = &d->services.v[i];
		const struct service *s =
			state_get(state, OBJECT_SERVICE, p->id);

		if (d->failure != NULL && str_eq(d->failure->service_id, p->id))
			p->condition = CONDITION_FAILED;
		else if (!condition_is_settled(p->condition) &&
			 (d->result == ENTRY_SUCCEEDED ||
			  d->result == ENTRY_UNTRIED))
			p->condition = s->job != NULL ? CONDITION_COMPLETED
						      : CONDITION_READY;
	}
}

static const char *
warning_of(const struct control *c, const struct deployment *d)
{
	LIST_OF(const void *) all = { 0 };
	struct objection o;

	for (uint32_t i = 0; i < d->services.count; i++)
		if (d->services.v[i].condition != CONDITION_STOPPED)
			*array_push(&all, c->a) =
				state_get(c->env->state, OBJECT_SERVICE,
					  d->services.v[i].id);
	o = verdict_objection(c->env, (struct object_span){ all.v, all.count },
			      c->a);
	return o.weight == OBJECTION_WARNS ? o.text : NULL;
}

static bool
is_undone_by_rollback(const struct control *c, const struct stack_entry *e)
{
	const struct entries all =
		history_entries(c->env->state, e->stack, c->a);

	return rollback_target(all) != NULL &&
	       all.v[rollback_last_change(all)] == e;
}

static struct deployment
describe(const struct control *c, const struct stack_entry *e)
{
	struct deployment d = { 0 };

	if (e->request == NULL)
		d = peek(c, e).shown;
	else
		d.waits = e->request->waits;
	d.phase = (int)progress_phase(c, e);
	d.result = e->result;
	d.why = e->why;
	d.failure = e->failure;
	if (c->r->params.answer)
		d.answer = e->answer;
	if (e->result == ENTRY_RUNNING && e->request == NULL &&
	    e->kind == ENTRY_DEPLOY && is_undone_by_rollback(c, e))
		d.way_back =
			arena_printf(c->a, "swarm stack rollback %s", e->stack);
	if (e->result == ENTRY_RUNNING || e->request != NULL)
		return d;
	settle(&d, c->env->state);
	d.warning = warning_of(c, &d);
	if (e->result == ENTRY_FAILED || e->returns_to.set)
		d.availability = availability_of(c, e->stack);
	return d;
}

static uint64_t
add_text(uint64_t h, const char *text)
{
	return hash_add(h, str_or(text, ""), strlen(str_or(text, "")) + 1);
}

/* Without a terminal, a client prints a service only when it has settled, or
 * when its tasks have an error. */
static const char *
digest_of(const struct deployment *d, bool is_brief, struct arena *a)
{
	const int state[] = { d->result, d->phase == ENTRY_QUEUED,
			      d->failure != NULL &&
				      d->failure->is_rollback_due };
	uint64_t h =
		add_text(hash_add(HASH_BEGIN, state, sizeof(state)), d->waits);

	for (uint32_t i = 0; i < d->services.count; i++) {
		const struct service_progress *p = &d->services.v[i];
		const uint64_t brief[] = { condition_is_settled(p->condition),
					   str_empty(p->detail),
					   str_empty(p->task_id) };
		const uint64_t whole[] = { (uint64_t)p->condition, p->running,
					   p->wanted };

		h = is_brief ? hash_add(h, brief, sizeof(brief))
			     : add_text(hash_add(h, whole, sizeof(whole)),
					p->detail);
	}
	return arena_printf(a, "%016llx", (unsigned long long)hash_mix(h));
}

static uint64_t
pause_for(const struct deployment *d)
{
	uint64_t tasks = 0;

	for (uint32_t i = 0; i < d->services.count; i++)
		tasks += d->services.v[i].wanted + 1;
	return tasks > FEW_TASKS ? SLOW_LOOK_MS : LOOK_MS;
}

/* A deployment that changes nothing has no record, so its client asks. */
static void
add_faults(const struct control *c, struct deployment *d)
{
	tags_each (struct service, s, c->env->state, SERVICES_OF_STACK,
		   c->r->target) {
		const void *one = s;
		struct objection o;

		if (s->stopped_at != 0 || s->endpoint.ports.count == 0)
			continue;
		o = verdict_objection(c->env, (struct object_span){ &one, 1 },
				      c->a);
		if (o.weight == OBJECTION_FAILS)
			*array_push(&d->faults, c->a) =
				(struct service_progress){ s->head.id,
							   s->spec.name,
							   .detail = o.text };
	}
}

void
progress_request(struct control *c)
{
	const char *id = c->r->params.record;
	const struct stack_entry *e =
		state_get(c->env->state, OBJECT_ENTRY, id);
	struct deployment d = { 0 };

	if (id != NULL && (e == NULL || !str_eq(e->stack, c->r->target))) {
		control_error(c->ret, 404,
			      "stack %s no longer has a record of this change: "
			      "it was removed, or has changed many times since",
			      c->r->target);
		return;
	}
	if (e != NULL) {
		d = describe(c, e);
		d.digest = digest_of(&d, c->r->params.brief, c->a);
	} else {
		add_faults(c, &d);
	}
	d.newest = history_newest(c->env->state, c->r->target);
	if (e != NULL && str_eq(d.digest, c->r->params.since))
		c->ret->again_ms =
			min_u64(c->r->params.wait_ms.v, pause_for(&d));
	control_reply_object(c, &deployment_type, &d);
}
