/*
 * fetch.c - gets the content of a secret or config for a task of this
 * node from the leader, and answers such requests as the leader. They travel
 * as MESSAGE_ATTACH, which any manager relays.
 *
 * A long content is asked for in pieces, each with the offset of its first
 * byte: so no answer delays other messages for long, and the next leader can
 * continue. Contents never change.
 */
#include <errno.h>

#include "core/base/str.h"
#include "core/model/secret_data.h"
#include "core/node/node_impl.h"

#define ANSWER_MS 5000
#define RETRY_MS 1000
#define FETCHES_MAX                                                            \
	8 /* concurrently: each is in memory until it is complete              \
	   * \ */
#define PACKED_MAX (CONFIG_BYTES_MAX + CONTENT_PIECE_MAX)
#define OFFSET "offset"

/* ---- the node that asks -------------------------------------------------- */

/* Managers keep each status in their log, so only a new reason is shown. */
static void
retry_later(struct node *n, struct supply_job *j, const char *why)
{
	j->due_ms = n->now.mono_ms + RETRY_MS;
	if (supply_note(j, why))
		supply_show(n, j);
}

void
supply_fetch_report(struct node *n, struct supply_job *j,
		    const struct supply_report *r)
{
	j->ordered = false;
	buf_clear(&j->data);
	if (r->event == SUPPLY_DONE)
		supply_end(n, j, NULL);
	else
		retry_later(n, j, r->text);
}

static void
on_answer(struct node *n, void *ctx, const struct message *m, const char *why)
{
	struct supply_job *j = ctx;

	j->call = 0;
	if (m == NULL) {
		retry_later(n, j, "no manager is responding");
		return;
	}
	if (m->kind != MESSAGE_REPLY ||
	    j->data.len + m->reply->body.len > PACKED_MAX) {
		retry_later(n, j,
			    str_or(why, "the leader's response is invalid"));
		return;
	}
	buf_put(&j->data, m->reply->body.p, m->reply->body.len);
	if (m->reply->more) {
		j->due_ms = n->now.mono_ms;
		return;
	}
	j->ordered = true;
	(void)supply_order(n, SUPPLY_KEEP, j);
}

static void
ask_leader(struct node *n, struct supply_job *j)
{
	struct kv offset = { OFFSET,
			     arena_printf(&n->step.arena, "%zu", j->data.len) };
	struct request_body body = { .op = OP_CONTENT,
				     .target = j->name,
				     .query = { &offset, 1 } };
	struct message m = { .kind = MESSAGE_ATTACH, .request = &body };

	n->step.secret = true;
	j->due_ms = UINT64_MAX;
	j->call = rpc_call(n, NULL, &m, ANSWER_MS, on_answer, j);
}

/* Fetches that fail do not count, so that they do not block others. */
void
supply_fetch_step(struct node *n)
{
	unsigned running = 0;

	list_each_safe (it, tmp, &n->supply.fetches) {
		struct supply_job *j =
			container_of(it, struct supply_job, link);
		bool queued =
			j->call == 0 && !j->ordered && j->due_ms == UINT64_MAX;

		if (j->waiting == 0) {
			supply_end(n, j, NULL);
			continue;
		}
		if (queued ? running < FETCHES_MAX
			   : j->due_ms <= n->now.mono_ms)
			ask_leader(n, j);
		running += j->text == NULL;
	}
}

/* ---- the leader ---------------------------------------------------------- */

/* Returns true if a task of the node names the content and may still run. */
static bool
may_have(const struct node *n, const char *node_id, const char *content_id)
{
	struct task_span tasks = state_tasks_of_node(n->state, node_id);

	for (size_t i = 0; i < tasks.count; i++) {
		const struct task *t = tasks.v[i];

		if (!task_state_ended(t->status.state) &&
		    t->desired_state < TASK_SHUTDOWN &&
		    secret_data_is_used(t->spec.container, content_id))
			return true;
	}
	return false;
}

static void
give_piece(struct node *n, const struct sender *from, uint64_t call,
	   const struct content *c, uint64_t offset)
{
	struct reply_body reply = { .status = 200 };
	struct buf packed = { .secret = true };
	size_t len;

	object_pack(c, &packed);
	offset = min_u64(offset, packed.len);
	len = min_u64(packed.len - offset, CONTENT_PIECE_MAX);
	reply.body = (struct bytes){ (uint8_t *)packed.p + offset, len };
	reply.more = offset + len < packed.len;
	rpc_send(n, &from->route,
		 &(struct message){ .kind = MESSAGE_REPLY,
				    .call = call,
				    .reply = &reply });
	buf_fini(&packed);
}

void
supply_fetch_serve(struct node *n, const struct sender *from,
		   const struct message *m)
{
	const char *id = str_or(m->request->target, "");
	const char *from_byte = kvs_get(&m->request->query, OFFSET);
	const struct content *c = NULL;
	uint64_t offset = 0;

	if (n->controllers != NULL && may_have(n, from->node_id, id))
		c = state_get(n->state, OBJECT_CONTENT, id);
	if (n->controllers == NULL)
		rpc_done(n, from, m->call, -EAGAIN,
			 "the cluster has no leader at the moment");
	else if (from_byte != NULL && !str_to_u64(from_byte, &offset))
		rpc_done(n, from, m->call, -EINVAL,
			 "the offset is not a number");
	else if (c == NULL)
		rpc_done(n, from, m->call, -EACCES,
			 "the leader knows no task of this node that uses it");
	else
		give_piece(n, from, m->call, c, offset);
}
