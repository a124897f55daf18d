/*
 * queue.c - requests that the leader stores and runs later: a deployment or
 * rollback that must wait for running work, and a removal that first stops the
 * services. When it runs, a request is processed from scratch, with its user's
 * permissions at that time.
 */
#include <string.h>

#include "core/api/impact/impact.h"
#include "core/api/rights/rights.h"
#include "core/api/stack/stack.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/history/history.h"
#include "core/manager/controllers_impl.h"
#include "core/state/tags.h"

#define ENDED_MAX 3 /* kept of the entries that never got a number */
/* The rest of the transaction is for the stack's newest entry. */
#define BODY_MAX (TX_BYTES_MAX / 2)

/* ---- the entry ----------------------------------------------------------- */

static void
end(const struct control *c, struct stack_entry *e, enum entry_result result,
    const char *why)
{
	e->result = (int)result;
	e->why = arena_strdup(object_arena(e), why);
	e->ended_at = c->env->now.wall_ns;
	e->request->body = NULL;
}

/* Returns NULL if the stack has none. */
static const struct stack_entry *
find_pending(const struct control *c, const char *stack)
{
	const struct entries all =
		history_unnumbered(c->env->state, stack, c->a);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i]->result == ENTRY_RUNNING)
			return all.v[i];
	return NULL;
}

void
queue_supersede(const struct control *c, struct edits *edits, const char *stack,
		struct stack_answer *said)
{
	const struct stack_entry *e = find_pending(c, stack);

	if (e == NULL || c->env->record != NULL)
		return;
	end(c, edits_change(edits, e), ENTRY_OVERTAKEN,
	    arena_printf(c->a,
			 "this change was superseded while it was queued: %s "
			 "changed stack %s; run the command again if you still "
			 "want it",
			 history_author(c), stack));
	if (said != NULL)
		strings_add(
			&said->warnings, c->a,
			arena_printf(c->a,
				     "This supersedes the pending %s of %s.",
				     e->request->op == OP_STACK_REMOVE
					     ? "removal"
					     : "deployment",
				     e->author));
}

static struct entry_request
request_of(const struct control *c, struct arena *a)
{
	struct request r;

	request_copy(c->r, a, &r);
	r.params.asked_ns.set = false;
	return (struct entry_request){ .op = r.op,
				       .query = request_wire_query(&r, a),
				       .body = r.body,
				       .login = r.login,
				       .user_id = r.user_id,
				       .node_id = arena_strdup(
					       a, control_asker(c)) };
}

/* It also writes the stack's newest entry, so that two concurrent requests
 * never both succeed. */
static struct stack_entry *
add_entry(struct control *c, struct edits *edits, struct stack_answer *said)
{
	const char *stack = c->r->target;
	const struct entries all = history_entries(c->env->state, stack, c->a);
	const struct entries old =
		history_unnumbered(c->env->state, stack, c->a);
	char id[ID_LEN + 1];
	struct stack_entry *e;
	struct arena *a;

	(void)edits_change(edits, all.v[all.count - 1]);
	queue_supersede(c, edits, stack, said);
	for (uint32_t i = 0; i + ENDED_MAX < old.count; i++)
		edits_delete(edits, old.v[i]);
	id_make(c->env->rand_state, id);
	e = edits_new(edits, OBJECT_ENTRY, id);
	a = object_arena(e);
	e->stack = arena_strdup(a, stack);
	e->kind = c->r->op == OP_STACK_DEPLOY	  ? ENTRY_DEPLOY
		  : c->r->op == OP_STACK_ROLLBACK ? ENTRY_ROLLBACK
						  : ENTRY_CHANGE;
	e->author = arena_strdup(a, history_author(c));
	e->message = arena_strdup(a, c->r->params.message);
	e->result = ENTRY_RUNNING;
	e->asked_at = impact_asked_at(c);
	e->request = arena_alloc(a, sizeof(*e->request));
	*e->request = request_of(c, a);
	said->record = arena_strdup(c->a, id);
	said->is_pending = true;
	return e;
}

static void
accept_request(struct control *c, struct edits *edits,
	       struct stack_answer *said)
{
	owned(buf_fini) struct buf text = { 0 };

	control_reply_fini(c->ret);
	edits_end(edits, &c->ret->tx);
	control_audit(c, said);
	model_json_write(&stack_answer_type, said, &text);
	buf_putc(&text, '\n');
	control_propose(c, 202, buf_cstr(&text));
}

static bool
may_store(const struct control *c)
{
	return !c->r->params.dry_run && c->r->body_len <= BODY_MAX &&
	       history_newest(c->env->state, c->r->target) > 0;
}

/* ---- deployments and rollbacks ------------------------------------------- */

const char *
queue_reason(const struct control_reply *reply, struct arena *a)
{
	struct impact_refusal r;
	struct err ignored;

	return reply->status >= 400 &&
			       model_json_read(&impact_refusal_type,
					       reply->body.p, reply->body.len,
					       a, &r, &ignored) == 0 &&
			       impacts_verdict(&r.impacts) == IMPACT_WAITS
		       ? r.message
		       : NULL;
}

/* Otherwise the refusal stands, and the client asks again. */
static void
store_if_it_waits(struct control *c)
{
	const char *waits = queue_reason(c->ret, c->a);
	struct stack_answer said = { 0 };
	struct stack_entry *e;
	struct edits edits;
	const struct opt_u64 ns = c->r->params.queue_timeout_ns;

	if (waits == NULL || !c->r->params.queue || !may_store(c))
		return;
	edits_init(&edits, c->env->state, 0);
	e = add_entry(c, &edits, &said);
	e->request->waits = arena_strdup(object_arena(e), waits);
	if (ns.set && ns.v < (uint64_t)(INT64_MAX - c->env->now.wall_ns))
		e->request->withdraw_at = c->env->now.wall_ns + (int64_t)ns.v;
	accept_request(c, &edits, &said);
}

/* Returns false after a reply. Scaling changes nothing that a client reads. */
static bool
is_base_current(struct control *c)
{
	const struct entries all =
		history_entries(c->env->state, c->r->target, c->a);
	const uint64_t base = c->r->params.base.v;

	if (!c->r->params.base.set)
		return true;
	if (all.count == 0 ? base == 0
			   : base >= all.v[history_last_request(all)]->number &&
				     base <= all.v[all.count - 1]->number)
		return true;
	control_error(c->ret, 412,
		      "stack %s was changed while this deployment was being "
		      "prepared: deploy again",
		      c->r->target);
	return false;
}

void
queue_deploy(struct control *c)
{
	if (!is_base_current(c))
		return;
	control_stack_deploy(c);
	store_if_it_waits(c);
}

void
queue_rollback(struct control *c)
{
	rollback_request(c);
	store_if_it_waits(c);
}

void
queue_cancel(struct control *c)
{
	const struct stack_entry *e = find_pending(c, c->r->target);
	const char *meant = c->r->params.record;
	struct stack_entry *to;

	if (e == NULL || e->request->op == OP_STACK_REMOVE ||
	    (meant != NULL && !str_eq(meant, e->head.id))) {
		control_error(c->ret, 409,
			      "stack %s has no queued deployment; to undo one "
			      "that has started: swarm stack rollback %s",
			      c->r->target, c->r->target);
		return;
	}
	to = object_clone(e);
	end(c, to, ENTRY_OVERTAKEN,
	    arena_printf(c->a, "%s cancelled this change while it was queued",
			 history_author(c)));
	tx_put(&c->ret->tx, to, e->head.version.index);
	control_propose(c, 200, "");
}

/* ---- removals ------------------------------------------------------------ */

static bool
needs_order(const struct state *state, const char *stack)
{
	tags_each (struct service, s, state, SERVICES_OF_STACK, stack)
		if (s->stopped_at == 0 &&
		    kvs_get(&s->spec.labels, STACK_DEPENDS_LABEL) != NULL)
			return true;
	return false;
}

/* The removal is decided first, so that a refusal stops nothing. */
void
queue_remove(struct control *c)
{
	const struct state *state = c->env->state;
	struct stack_answer said = { 0 };
	struct stack_entry *e;
	struct edits edits;

	control_stack_remove(c);
	if (!c->ret->propose || !c->r->params.ordered || !may_store(c) ||
	    !needs_order(state, c->r->target))
		return;
	edits_init(&edits, state, 0);
	e = add_entry(c, &edits, &said);
	e->message = "removal of the stack";
	tags_each (struct service, s, state, SERVICES_OF_STACK, c->r->target) {
		struct service *to;

		if (s->stopped_at != 0)
			continue;
		to = edits_change(&edits, s);
		to->stopped_at = c->env->now.wall_ns;
		strings_add(&e->request->stopped, object_arena(e),
			    arena_strdup(object_arena(e), s->head.id));
	}
	accept_request(c, &edits, &said);
}

static bool
has_running_task(const struct control *c)
{
	const struct state *state = c->env->state;

	tags_each (struct service, s, state, SERVICES_OF_STACK,
		   c->env->record->stack) {
		const struct task_span all =
			state_tasks_of_service(state, s->head.id);

		for (size_t i = 0; i < all.count; i++)
			if (!restart_has_stopped(c->env->controllers,
						 all.v[i]) &&
			    !state_task_is_lost(state, all.v[i]))
				return true;
	}
	return false;
}

/* Returns NULL if all services are still stopped. */
static const struct service *
find_started(const struct control *c)
{
	tags_each (struct service, s, c->env->state, SERVICES_OF_STACK,
		   c->env->record->stack)
		if (s->stopped_at == 0)
			return s;
	return NULL;
}

/* ---- running a request --------------------------------------------------- */

/* If a removal is abandoned, its stopped services are started again. */
static void
abandon(struct control *c, enum entry_result result, const char *why)
{
	const struct strings *stopped = &c->env->record->request->stopped;
	struct edits edits;

	edits_init(&edits, c->env->state, 0);
	end(c, edits_change(&edits, c->env->record), result, why);
	for (uint32_t i = 0; result == ENTRY_FAILED && i < stopped->count;
	     i++) {
		const struct service *s =
			state_get(c->env->state, OBJECT_SERVICE, stopped->v[i]);

		if (s != NULL)
			((struct service *)edits_change(&edits, s))
				->stopped_at = 0;
	}
	control_reply_fini(c->ret);
	edits_end(&edits, &c->ret->tx);
}

void
queue_give_up(struct control *c, const char *why)
{
	abandon(c, ENTRY_FAILED, why);
}

/* The transaction has the entry, with a number, if the request changes the
 * stack. */
static void
keep_answer(struct control *c)
{
	struct tx *tx = &c->ret->tx;
	struct stack_entry *e = NULL;

	for (size_t i = 0; i < tx->count; i++) {
		struct object *o = tx->ops[i].object;

		if (o != NULL && str_eq(o->id, c->env->record->head.id))
			e = container_of(o, struct stack_entry, head);
	}
	if (e == NULL) {
		e = object_clone(c->env->record);
		end(c, e, ENTRY_SUCCEEDED, NULL);
		tx_put(tx, e, c->env->record->head.version.index);
	}
	e->answer = arena_strdup(object_arena(e), buf_cstr(&c->ret->body));
}

static void
decide(struct control c)
{
	const struct entry_request *q = c.env->record->request;
	struct request r = { .op = (enum op)q->op,
			     .target = c.env->record->stack,

			     .body = q->body,
			     .body_len = strlen(str_or(q->body, "")),
			     .api_minor = API_MINOR_MAX,
			     .login = q->login,
			     .user_id = str_or(q->user_id, NULL),
			     .node_id = q->node_id };
	struct err e;
	int refusal = request_set_query(&r, q->query, c.a, &e) < 0 ? 400 : 0;

	if (refusal == 0 && r.user_id != NULL)
		refusal = rights_identify(c.env, &r, &e)
				  ?: rights_admit(c.env, &r,
						  &(struct rights_target){ 0 },
						  &e);
	c.r = &r;
	if (refusal != 0)
		control_error(c.ret, refusal, "%s", e.msg);
	else if (r.op == OP_STACK_DEPLOY)
		control_stack_deploy(&c);
	else if (r.op == OP_STACK_ROLLBACK)
		rollback_request(&c);
	else
		control_stack_remove(&c);
}

static void
keep_waiting(struct control *c, const char *waits)
{
	const struct entry_request *q = c->env->record->request;
	struct stack_entry *e;

	if (q->withdraw_at != 0 && c->env->now.wall_ns >= q->withdraw_at) {
		abandon(c, ENTRY_FAILED,
			arena_printf(c->a,
				     "cancelled, because it timed out while it "
				     "was queued: %s",
				     waits));
	} else if (!str_eq(waits, q->waits)) {
		e = object_clone(c->env->record);
		e->request->waits = arena_strdup(object_arena(e), waits);
		tx_put(&c->ret->tx, e, c->env->record->head.version.index);
	}
}

void
queue_run(struct control *c)
{
	const bool removes = c->env->record->request->op == OP_STACK_REMOVE;
	const struct service *started = removes ? find_started(c) : NULL;
	const char *waits;

	if (started != NULL) {
		abandon(c, ENTRY_OVERTAKEN,
			arena_printf(c->a,
				     "service %s was started again meanwhile",
				     started->spec.name));
		return;
	}
	if (removes && has_running_task(c))
		return;
	decide(*c);
	waits = queue_reason(c->ret, c->a);
	if (c->ret->later || c->ret->zone[0] != '\0')
		control_error_text(c->ret, 503, "it is decided again");
	else if (waits != NULL)
		keep_waiting(c, waits);
	else if (c->ret->status >= 400)
		abandon(c, ENTRY_FAILED, arena_strdup(c->a, c->ret->why));
	else
		keep_answer(c);
}
