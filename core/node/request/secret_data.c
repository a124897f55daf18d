/*
 * secret_data.c - gets the content of a secret or config for a task of this
 * node from the leader, and answers such questions as the leader. They travel
 * as MESSAGE_ATTACH, which managers of earlier releases relay.
 *
 * A long content is asked for in pieces, each with the offset of its first
 * byte: so no answer delays other messages for long, and the next leader can
 * continue. Contents never change.
 */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/secret_data.h"
#include "core/model/naming.h"
#include "core/node/node_impl.h"

#define ANSWER_MS 5000
#define OFFSET "offset"

/* ---- the node that asks -------------------------------------------------- */

static void
answer(struct node *n, uint64_t request_id, int status, const void *p,
       size_t len)
{
	struct buf body = { .secret = true };

	n->step.secret = true;
	buf_put(&body, p, len);
	effect_reply(n, request_id, status, &body);
	buf_fini(&body);
}

static void
refuse(struct node *n, uint64_t request_id, const char *why)
{
	answer(n, request_id, 503, why, strlen(why));
}

static void
on_answer(struct node *n, void *ctx, const struct message *m, const char *why)
{
	uint64_t request_id = (uintptr_t)ctx;
	const struct bytes *piece;

	if (m == NULL) {
		refuse(n, request_id, "no manager answers");
	} else if (m->kind != MESSAGE_REPLY ||
		   m->reply->body.len > CONTENT_PIECE_MAX) {
		refuse(n, request_id,
		       str_or(why, "the leader's answer is invalid"));
	} else {
		piece = &m->reply->body;
		answer(n, request_id, m->reply->more ? 206 : 200, piece->p,
		       piece->len);
	}
}

void
content_take(struct node *n, const struct request *r)
{
	struct request_body body = {
		.op = OP_CONTENT,
		.target = r->target,
		.query = r->query,
	};
	struct message m = { .kind = MESSAGE_ATTACH, .request = &body };

	if (n->phase != NODE_MANAGER && n->phase != NODE_WORKER)
		refuse(n, r->id, "this node is in no swarm");
	else
		(void)rpc_call(n, NULL, &m, ANSWER_MS, on_answer,
			       (void *)(uintptr_t)r->id);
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
content_on_ask(struct node *n, const struct sender *from,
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
		rpc_done(n, from, m->call, -EINVAL, "the offset is no number");
	else if (c == NULL)
		rpc_done(n, from, m->call, -EACCES,
			 "the leader knows no task of this node that uses it");
	else
		give_piece(n, from, m->call, c, offset);
}
