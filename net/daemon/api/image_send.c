/*
 * image_send.c - answers requests to save and to push images, with what the
 * process of image_sender.c writes.
 */
#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/registry.h"
#include "exec/image/image.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/event_emit.h"
#include "net/daemon/api/pending.h"
#include "core/model/team/audit.h"

#define QUEUE_MAX 262144 /* bytes for a client that reads slowly */

struct sending {
	struct pending request;
	struct child *child;
	bool has_failed;
	char *repository;	   /* of a push; NULL: a save */
	struct audit_later *audit; /* of a push, for its result */
	struct err why;		   /* a save has failed before its first byte */
};

static bool
on_piece(void *ctx, const void *p, size_t len)
{
	const struct pending *r = &((struct sending *)ctx)->request;

	(void)http_stream(r->d->http, r->id, "application/x-tar", p, len);
	return !http_is_behind(r->d->http, r->id, QUEUE_MAX);
}

static void
sending_free(struct sending *s, bool has_ended)
{
	if (s->audit != NULL)
		api_audit_end(s->request.d, s->audit,
			      has_ended && !s->has_failed ? AUDIT_DONE
							  : AUDIT_FAILED);
	mem_free(s->repository);
	mem_free(s);
}

static void
announce(const struct sending *s, const char *tag)
{
	owned(buf_fini) struct buf name = { 0 };

	buf_printf(&name, "%s:%s", s->repository, tag);
	event_emit_transfer(s->request.d, "push", buf_cstr(&name));
}

static void
on_report(void *ctx, const void *report)
{
	const struct image_report *r = report;
	struct sending *s = ctx;

	s->has_failed |= r->news == NEWS_FAILED;
	if (s->repository != NULL && r->news == NEWS_PUSHED)
		announce(s, str_or(r->id, ""));
	if (s->repository != NULL)
		api_progress(s->request.d, s->request.id, r);
	else
		(void)err_set(&s->why, -EIO, "%s", str_or(r->text, ""));
}

static void
fail_push(struct daemon *d, uint64_t request_id, const char *why)
{
	api_progress(
		d, request_id,
		&(struct image_report){ .news = NEWS_FAILED, .text = why });
	http_stream_end(d->http, request_id);
}

/* An error after the first byte cuts off the response, so the client sees that
 * the archive is incomplete. */
static void
on_ended(void *ctx, int code)
{
	struct sending *s = ctx;
	struct daemon *d = s->request.d;

	if (code == 0)
		http_stream_end(d->http, s->request.id);
	else if (s->repository != NULL)
		fail_push(d, s->request.id,
			  "the process that pushes images was killed");
	else
		api_refuse(d, s->request.id, 500, "%s",
			   str_or(s->why.msg,
				  "the process that saves images was killed"));
	pending_remove(&s->request);
	sending_free(s, code == 0);
}

static void
on_drained(struct pending *p)
{
	child_resume(container_of(p, struct sending, request)->child);
}

static void
on_gone(struct pending *p)
{
	struct sending *s = container_of(p, struct sending, request);

	child_kill(s->child);
	sending_free(s, false);
}

static void
start(struct daemon *d, const struct request *r, const struct send_order *order,
      const char *repository)
{
	static const struct pending_ops ops = { .drained = on_drained,
						.gone = on_gone };
	struct sending *s = mem_new(sizeof(*s));
	const struct child_config config = {
		.command = "image-sender",
		.argument = images_path(d->images),
		.order_type = &send_order_type,
		.order = order,
		.report_type = &image_report_type,
		.report = on_report,
		.output = order->push == NULL ? on_piece : NULL,
		.ended = on_ended,
		.ctx = s,
	};
	struct err e;

	s->repository = repository != NULL ? mem_strdup(repository) : NULL;
	if (child_start(&d->children, &config, &s->child, &e) == 0) {
		s->audit = repository != NULL ? api_audit_begin(r) : NULL;
		pending_add(d, &s->request, r->id, &ops);
		return;
	}
	api_refuse(d, r->id, 500, "%s", e.msg);
	sending_free(s, false);
}

/* GET /images/NAME/get, or /images/get?names=NAME&names=NAME */
static int
names_to_save(struct daemon *d, const struct request *r, struct arena *a,
	      struct send_order *order, struct err *e)
{
	const char *target = r->target;
	const struct strings names = str_empty(target)
					     ? r->params.names
					     : (struct strings){ &target, 1 };
	int code = 0;

	if (names.count == 0)
		return err_set(e, -EINVAL, "no image is named");
	for (uint32_t i = 0; code == 0 && i < names.count; i++)
		code = api_check_tag(d, r, names.v[i], e)
			       ?: images_to_send(d->images,
						 arena_strdup(a, names.v[i]), a,
						 order, e);
	return code;
}

/* POST /images/NAME/push?tag=TAG; without a tag, all of the repository. */
static void
start_push(struct daemon *d, const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *tag = r->params.tag;
	const char *name = tag == NULL
				   ? r->target
				   : arena_printf(&a, "%s:%s", r->target, tag);
	struct pull_order to = { .image = name,
				 .auth = r->registry_auth,
				 .hosts = node_registry_hosts(d->node, &a) };
	struct send_order order = { .push = &to };
	struct image_ref ref = { 0 };
	struct err e;

	if (image_ref_parse(name, &a, &ref, &e) < 0 || ref.digest != NULL ||
	    api_check_tag(d, r, name, &e) < 0) {
		api_refuse(d, r->id, 400, "%s",
			   ref.digest != NULL ? "cannot push a digest reference"
					      : e.msg);
		return;
	}
	api_progress(
		d, r->id,
		&(struct image_report){
			.news = NEWS_STATUS,
			.text = arena_printf(
				&a, "The push refers to repository [%s/%s]",
				ref.domain, ref.path) });
	if (images_to_send(d->images, name, &a, &order, &e) == 0 &&
	    order.images.v[0].names.count > 0) {
		start(d, r, &order,
		      arena_printf(&a, "%s/%s", ref.domain, ref.path));
		return;
	}
	api_audit_end(d, api_audit_begin(r), AUDIT_FAILED);
	fail_push(d, r->id,
		  arena_printf(&a,
			       "An image does not exist locally with the tag: "
			       "%s",
			       r->target));
}

void
api_image_send(struct daemon *d, const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };
	struct send_order order = { 0 };
	struct err e;
	int code;

	if (r->op == OP_IMAGE_PUSH) {
		start_push(d, r);
		return;
	}
	code = names_to_save(d, r, &a, &order, &e);
	if (code < 0)
		api_refuse(d, r->id, code == -ENOENT ? 404 : 400, "%s", e.msg);
	else
		start(d, r, &order, NULL);
}
