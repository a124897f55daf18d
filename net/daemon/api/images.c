/* images.c - requests that the image store answers: at once, except that a
 * prune first asks the leader which images the cluster needs. */
#include <string.h>

#include "core/base/mem.h"
#include "core/codec/strings.h"
#include "core/protocol/sharing.h"
#include "exec/image/answer.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/event_emit.h"
#include "net/daemon/api/pending.h"
#include "net/daemon/image_load.h"
#include "net/daemon/local_images.h"

#define UNASKED                                                                \
	",\"Warnings\":[\"loaded images were kept, because no leader said "    \
	"which of them services need; \\\"swarm image rm\\\" removes "         \
	"one\"]}\n"

/* A prune that waits for the leader. */
struct prune {
	struct pending question;
	struct arena arena;
	struct request request;
};

/* needed has the images that must stay besides those of this node's tasks. */
static int
answer(struct daemon *d, const struct request *r, const struct strings *needed,
       struct buf *body)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings used = { 0 };
	int status;

	node_images_used(d->node, &a, &used);
	for (uint32_t i = 0; i < needed->count; i++)
		strings_add(&used, &a, needed->v[i]);
	status = images_answer(d->images, r, &used, body);
	if (op_row(r->op)->changes == OP_CHANGES_HOST)
		local_images_report(d);
	if (r->op == OP_IMAGE_TAG && status == 201)
		event_emit_tag(d, r);
	return status;
}

static void
prune_free(struct pending *p)
{
	struct prune *x = container_of(p, struct prune, question);

	pending_remove(p);
	arena_fini(&x->arena);
	mem_free(x);
}

/* A pulled image may go in any case: it can be pulled again. */
static void
prune_now(struct pending *p, const struct effect *f)
{
	struct prune *x = container_of(p, struct prune, question);
	owned(buf_fini) struct buf body = { 0 };
	struct strings needed = { 0 };
	struct share_answer leader;
	struct err ignored;
	bool known = f->status == 200 &&
		     model_json_read(&share_answer_type, f->body, f->body_len,
				     &x->arena, &leader, &ignored) == 0;
	size_t kept =
		images_add_loaded(p->d->images, known ? &leader.needed : NULL,
				  &x->arena, &needed);
	int status = answer(p->d, &x->request, &needed, &body);

	if (status == 200 && !known && kept > 0) {
		body.len -= strlen("}\n");
		buf_puts(&body, UNASKED);
	}
	http_reply(p->d->http, x->request.id, status, HTTP_JSON, body.p,
		   body.len);
	prune_free(p);
}

static void
prune_later(struct daemon *d, const struct request *r)
{
	static const struct pending_ops ops = { .gone = prune_free,
						.answer = prune_now };
	struct prune *x = mem_new(sizeof(*x));

	request_copy(r, &x->arena, &x->request);
	image_question_add(d, &x->question, &ops);
	image_question_ask(d, x->question.id,
			   &(struct share_ask){ .about = SHARE_NEEDED });
}

void
api_images(struct daemon *d, const struct request *r)
{
	owned(buf_fini) struct buf body = { 0 };
	int status;

	if (r->op == OP_IMAGE_PRUNE && node_id(d->node) != NULL) {
		prune_later(d, r);
		return;
	}
	status = answer(d, r, &(struct strings){ 0 }, &body);
	/* http_reply() frees the request. */
	http_reply(d->http, r->id, status, HTTP_JSON, body.p, body.len);
}
