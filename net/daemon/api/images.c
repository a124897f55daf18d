/* images.c - requests that the image store answers at once. */
#include "net/daemon/api/api.h"
#include "exec/image/answer.h"
#include "net/daemon/api/event_emit.h"
#include "net/daemon/local_images.h"

void
api_images(struct daemon *d, const struct request *r)
{
	struct strings used = { 0 };
	struct buf body = { 0 };
	struct arena a;
	int status;

	arena_init(&a);
	node_images_used(d->node, &a, &used);
	status = images_answer(d->images, r, &used, &body);
	if (op_row(r->op)->changes == OP_CHANGES_HOST)
		local_images_report(d);
	if (r->op == OP_IMAGE_TAG && status == 201)
		event_emit_tag(d, r);
	/* http_reply() frees the request. */
	http_reply(d->http, r->id, status, HTTP_JSON, body.p, body.len);
	buf_fini(&body);
	arena_fini(&a);
}
