/*
 * share.c - asks the leader where a process that pulls an image gets it from,
 * and answers such questions as the leader (core/manager/scheduler/sharing.h).
 * The requests are sent as MESSAGE_ATTACH. If one fails, the registry is asked.
 */
#include <errno.h>

#include "core/base/str.h"
#include "core/manager/references.h"
#include "core/manager/scheduler/image_gc.h"
#include "core/node/request/request.h"
#include "core/protocol/sharing.h"

#define ANSWER_MS 3000

static void
on_answer(struct node *n, void *ctx, const struct message *m, const char *why)
{
	uint64_t request_id = (uintptr_t)ctx;
	struct buf body = { 0 };

	if (m == NULL || m->kind != MESSAGE_REPLY) {
		effect_error(n, request_id, 503, "%s",
			     str_or(why, "the leader does not share images"));
		return;
	}
	buf_put(&body, m->reply->body.p, m->reply->body.len);
	effect_reply(n, request_id, 200, &body);
	buf_fini(&body);
}

void
share_take(struct node *n, const struct request *r)
{
	struct request_body body = {
		.op = OP_IMAGE_SOURCES,
		.body = { (const uint8_t *)r->body, r->body_len },
	};
	struct message m = { .kind = MESSAGE_ATTACH, .request = &body };

	if (n->phase != NODE_MANAGER && n->phase != NODE_WORKER)
		request_refuse(n, r->id);
	else
		(void)rpc_call(n, NULL, &m, ANSWER_MS, on_answer,
			       (void *)(uintptr_t)r->id);
}

/* Moves the keys to a. */
static struct bytes
take_keys(struct buf *keys, struct arena *a)
{
	const struct bytes ret = { arena_dup(a, buf_cstr(keys), keys->len),
				   keys->len };

	buf_clear(keys);
	return ret;
}

static void
report_needed(const struct node *n, struct arena *a, struct share_answer *ret)
{
	owned(buf_fini) struct buf keys = { 0 };

	ret->features = references_feature_images(n->state, a);
	image_gc_needed(n->state, &keys);
	ret->needed = take_keys(&keys, a);
	image_gc_expendable(n->controllers, &keys);
	ret->expendable = take_keys(&keys, a);
	image_gc_scarce(n->controllers, &keys);
	ret->scarce = take_keys(&keys, a);
}

void
share_on_ask(struct node *n, const struct sender *from, const struct message *m)
{
	const struct bytes *text = &m->request->body;
	struct reply_body reply = { .status = 200 };
	struct share_answer answer;
	struct buf body = { 0 };
	struct share_ask ask;
	struct arena a;
	struct err e;

	arena_init(&a);
	if (n->controllers == NULL) {
		rpc_done(n, from, m->call, -EAGAIN,
			 "the cluster has no leader at the moment");
	} else if (text->len > SHARE_ASK_MAX ||
		   model_json_read(&share_ask_type, (const char *)text->p,
				   text->len, &a, &ask, &e) < 0) {
		rpc_done(n, from, m->call, -EINVAL,
			 "the question for an image is malformed");
	} else {
		controllers_share(n->controllers, from->node_id, &ask, n->now,
				  &a, &answer);
		if (ask.about == SHARE_NEEDED)
			report_needed(n, &a, &answer);
		model_json_write(&share_answer_type, &answer, &body);
		reply.body = (struct bytes){ (uint8_t *)body.p, body.len };
		rpc_send(n, &from->route,
			 &(struct message){ .kind = MESSAGE_REPLY,
					    .call = m->call,
					    .reply = &reply });
	}
	buf_fini(&body);
	arena_fini(&a);
}
