/*
 * image_send.c - answers requests to save and to push images, with what the
 * process of image_sender.c writes.
 */
#include "net/daemon/daemon.h"

#include <errno.h>
#include <string.h>

#include "core/base/json.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/registry.h"
#include "exec/image/sender.h"

#define QUEUE_MAX 262144 /* bytes for a client that reads slowly */

struct sending {
	struct list link;
	struct daemon *d;
	uint64_t request_id;
	struct sender *sender;
	bool pushes;
	bool begun;
	struct buf refusal; /* why nothing can be sent, as JSON */
};

static struct sending *
find(struct daemon *d, uint64_t request_id)
{
	list_each (it, &d->sends) {
		struct sending *s = container_of(it, struct sending, link);

		if (s->request_id == request_id)
			return s;
	}
	return NULL;
}

static void
sending_free(struct sending *s)
{
	list_remove(&s->link);
	buf_fini(&s->refusal);
	mem_free(s);
}

/* The process writes an archive, or an error. */
static bool
on_piece(void *ctx, const void *p, size_t len)
{
	struct sending *s = ctx;
	struct http_server *http = s->d->http;

	if (!s->pushes && !s->begun && *(const char *)p == '{') {
		buf_put(&s->refusal, p, len);
		return true;
	}
	s->begun = true;
	(void)http_stream(http, s->request_id,
			  s->pushes ? "application/json" : "application/x-tar",
			  p, len);
	return !http_is_behind(http, s->request_id, QUEUE_MAX);
}

static void
say_error(struct daemon *d, uint64_t request_id, const char *why)
{
	struct buf line = { 0 };

	send_put_error(&line, why);
	(void)http_stream(d->http, request_id, "application/json", line.p,
			  line.len);
	buf_fini(&line);
}

/* An error after the first byte cuts off the response, so the client sees that
 * the archive is incomplete. */
static void
on_ended(void *ctx, bool done)
{
	struct sending *s = ctx;

	if (!done && s->pushes)
		say_error(s->d, s->request_id,
			  "the process that pushes images was killed");
	if (done || s->pushes)
		http_stream_end(s->d->http, s->request_id);
	else if (s->refusal.len > 0)
		http_reply(s->d->http, s->request_id, 500, "application/json",
			   s->refusal.p, s->refusal.len);
	else
		answer_error(s->d, s->request_id, 500,
			     "the process that saves images was killed");
	sending_free(s);
}

static void
start(struct daemon *d, uint64_t request_id, const struct send_order *order)
{
	struct sending *s = mem_new(sizeof(*s));
	struct buf text = { 0 };
	struct sender_config config = {
		.loop = d->loop,
		.images = d->images,
		.self = d->self,
		.piece = on_piece,
		.ended = on_ended,
		.ctx = s,
	};
	struct err e;

	s->d = d;
	s->request_id = request_id;
	s->pushes = order->push != NULL;
	list_append(&d->sends, &s->link);
	model_json_write(&send_order_type, order, &text);
	config.order = buf_cstr(&text);
	if (sender_start(&config, &s->sender, &e) < 0) {
		answer_error(d, request_id, 500, e.msg);
		sending_free(s);
	}
	mem_wipe(text.p, text.len);
	buf_fini(&text);
}

/* GET /images/NAME/get, or /images/get?names=NAME&names=NAME */
static int
names_to_save(struct daemon *d, const struct request *r, struct arena *a,
	      struct send_order *order, struct err *e)
{
	char *names =
		arena_strdup(a, str_or(r->target, request_query(r, "names")));
	int code = 0;

	if (*names == '\0')
		return err_set(e, -EINVAL, "no image is named");
	for (char *next; code == 0 && names != NULL; names = next) {
		next = strchr(names, ',');
		if (next != NULL)
			*next++ = '\0';
		code = images_to_send(d->images, names, a, order, e);
	}
	return code;
}

static void
say_repository(struct daemon *d, uint64_t request_id,
	       const struct image_ref *ref)
{
	struct buf line = { 0 };

	buf_printf(&line,
		   "{\"status\":\"The push refers to repository [%s/%s]\"}\r\n",
		   ref->domain, ref->path);
	(void)http_stream(d->http, request_id, "application/json", line.p,
			  line.len);
	buf_fini(&line);
}

/* POST /images/NAME/push?tag=TAG; without a tag, all of the repository. */
static void
start_push(struct daemon *d, const struct request *r)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *tag = request_query(r, "tag");
	const char *name = *tag == '\0'
				   ? r->target
				   : arena_printf(&a, "%s:%s", r->target, tag);
	struct pull_order to = { .image = name,
				 .auth = r->registry_auth,
				 .hosts = d->options.hosts };
	struct send_order order = { .push = &to };
	struct image_ref ref = { 0 };
	struct err e;

	if (image_ref_parse(name, &a, &ref, &e) < 0 || ref.digest != NULL) {
		answer_error(d, r->id, 400,
			     ref.digest != NULL
				     ? "cannot push a digest reference"
				     : e.msg);
		return;
	}
	say_repository(d, r->id, &ref);
	if (images_to_send(d->images, name, &a, &order, &e) == 0 &&
	    order.images.v[0].names.count > 0) {
		start(d, r->id, &order);
		return;
	}
	say_error(d, r->id,
		  arena_printf(&a,
			       "An image does not exist locally with the tag: "
			       "%s",
			       r->target));
	http_stream_end(d->http, r->id);
}

void
send_start(struct daemon *d, const struct request *r)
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
		answer_error(d, r->id, code == -ENOENT ? 404 : 400, e.msg);
	else
		start(d, r->id, &order);
}

bool
send_gone(struct daemon *d, uint64_t request_id)
{
	struct sending *s = find(d, request_id);

	if (s == NULL)
		return false;
	sender_stop(s->sender);
	sending_free(s);
	return true;
}

bool
send_drained(struct daemon *d, uint64_t request_id)
{
	struct sending *s = find(d, request_id);

	if (s != NULL)
		sender_resume(s->sender);
	return s != NULL;
}
