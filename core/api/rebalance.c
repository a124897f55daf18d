/*
 * rebalance.c - service rebalance: lists the tasks to move and lets the updater
 * move them.
 */
#include <stdlib.h>

#include "core/api/control_impl.h"
#include "core/base/json.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/manager/scheduler/rebalance.h"
#include "core/model/naming.h"
#include "core/model/status.h"

/* Returns false and sets the reply if the service cannot be rebalanced. */
static bool
may_rebalance(struct control *c, const struct service *s)
{
	int state = s->update_status == NULL ? 0 : s->update_status->state;
	const char *what = NULL;

	if (mode_is_per_node(mode_of(&s->spec))) {
		control_rpc_error(c->ret, RPC_FAILED_PRECONDITION,
				  "service %s is global: it has one task on "
				  "each node, and there is nothing to move",
				  str_or(s->spec.name, s->head.id));
		return false;
	}
	if (state == UPDATE_UPDATING || state == UPDATE_ROLLBACK_STARTED)
		what = "is in progress: wait for it to finish";
	else if ((state == UPDATE_PAUSED || state == UPDATE_ROLLBACK_PAUSED) &&
		 s->moving.count == 0)
		what = "is paused: update the service, or roll it back";
	if (what == NULL)
		return true;
	control_rpc_error(c->ret, RPC_FAILED_PRECONDITION,
			  "service %s cannot be rebalanced while an update of "
			  "it %s",
			  str_or(s->spec.name, s->head.id), what);
	return false;
}

static void
write_moves(const struct rebalance_move *v, size_t count, struct buf *out)
{
	struct json w = { .out = out };

	json_open(&w, '{');
	json_put_open(&w, "Moves", '[');
	for (size_t i = 0; i < count; i++) {
		json_open(&w, '{');
		json_put_str(&w, "TaskID", v[i].task->head.id);
		json_put_u64(&w, "Slot", v[i].task->slot);
		json_put_str(&w, "From", v[i].task->node_id);
		json_put_str(&w, "To", v[i].to);
		json_close(&w, '}');
	}
	json_close(&w, ']');
	json_close(&w, '}');
	buf_putc(out, '\n');
}

/* Gives the unchanged spec a new version: the tasks to move have an older one,
 * and their replacements the new one. */
void
control_replace_tasks(struct control *c, struct service *s,
		      const struct strings *task_ids, const char *message)
{
	struct arena *a = object_arena(s);

	s->spec_version = s->head.version.index;
	s->moving = strings_copy(task_ids, a);
	s->moving_restarts = false;
	qsort(s->moving.v, s->moving.count, sizeof(const char *), str_cmp_at);
	s->update_status = arena_alloc(a, sizeof(*s->update_status));
	s->update_status->state = UPDATE_UPDATING;
	s->update_status->started_at = c->env->now.wall_ns;
	s->update_status->message = arena_strdup(a, message);
	update_status_wait(s->update_status, NULL, a);
}

static void
propose_moves(struct control *c, const struct service *from,
	      const struct rebalance_move *v, size_t count, const char *body)
{
	struct service *s = object_clone(from);
	struct strings ids = { 0 };

	for (size_t i = 0; i < count; i++)
		*array_push(&ids, c->a) = v[i].task->head.id;
	control_replace_tasks(c, s, &ids, "rebalance in progress");
	tx_put(&c->ret->tx, s, from->head.version.index);
	control_propose(c, 200, body);
}

void
control_service_rebalance(struct control *c)
{
	const struct service *s = control_find(c, OBJECT_SERVICE, c->r->target);
	struct rebalance_question q;
	struct rebalance_move *moves;
	struct buf body = { 0 };
	size_t count;

	if (!s || !may_rebalance(c, s))
		return;
	q = (struct rebalance_question){
		.state = c->env->state,
		.service = s,
		.controllers = c->env->controllers,
		.now = c->env->now,
		.hash_seed = rand_next(c->env->rand_state),
	};
	count = rebalance_find(&q, c->a, &moves);
	write_moves(moves, count, &body);

	if (count == 0 || c->r->params.dry_run) {
		c->ret->status = 200;
		buf_puts(&c->ret->body, buf_cstr(&body));
	} else {
		propose_moves(c, s, moves, count, buf_cstr(&body));
	}
	buf_fini(&body);
}
