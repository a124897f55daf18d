/*
 * registry_query.c - requests that a registry answers. A process of its own
 * asks it, as for a pull, and its answer is passed on. An image that is on this
 * host is answered from here if the registry fails to answer soon.
 */
#include "net/daemon/daemon.h"

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/registry.h"
#include "exec/image/load/loader_client.h"

#define QUESTIONS_MAX 16 /* at once */
#define ANSWER_MAX 1048576
/* Clients ask before they create a service, and should not wait long for a
 * registry that they may not need. */
#define HERE_S 3.0
#define ELSEWHERE_S 8.0

struct question {
	struct list link;
	struct daemon *d;
	uint64_t request_id;
	char *image;
	struct upload *upload;
	struct buf answer; /* "STATUS JSON", so far */
	ev_timer timer;
	bool here; /* this host has the image */
	bool answered;
};

static void
question_free(struct question *q)
{
	ev_timer_stop(q->d->loop, &q->timer);
	list_remove(&q->link);
	buf_fini(&q->answer);
	mem_free(q->image);
	mem_free(q);
}

static void
reply_json(struct daemon *d, uint64_t request_id, int status,
	   const struct buf *body)
{
	http_reply(d->http, request_id, status, "application/json", body->p,
		   body->len);
}

static void
answer_from_here(struct daemon *d, uint64_t request_id, const char *image)
{
	owned(buf_fini) struct buf body = { 0 };
	int status = images_api_distribution(d->images, image, &body);

	reply_json(d, request_id, status, &body);
}

/* Returns the status of a complete answer and removes it from the text, or
 * returns 0. */
static int
take_status(struct buf *answer)
{
	const char *text = buf_cstr(answer);
	uint64_t status;

	if (answer->full || answer->len < 5 || text[3] != ' ' ||
	    text[answer->len - 1] != '\n')
		return 0;
	answer->p[3] = '\0';
	if (!str_to_u64(text, &status) || status < 200 || status > 599)
		return 0;
	buf_drop(answer, 4);
	return (int)status;
}

static void
answer(struct question *q, const char *silent)
{
	int status = take_status(&q->answer);

	if (q->answered)
		return;
	q->answered = true;
	if (status != 200 && q->here)
		answer_from_here(q->d, q->request_id, q->image);
	else if (status != 0)
		reply_json(q->d, q->request_id, status, &q->answer);
	else
		answer_error(q->d, q->request_id, 500, silent);
}

/* ---- the process that asks ------------------------------------------- */

static void
on_lines(void *ctx, const void *p, size_t len)
{
	struct question *q = ctx;

	q->answer.max = ANSWER_MAX;
	buf_put(&q->answer, p, len);
}

static void
on_resume(void *ctx)
{
	(void)ctx; /* an order fits into the pipe, or follows by itself */
}

static void
on_ended(void *ctx, bool fine)
{
	struct question *q = ctx;

	(void)fine; /* the answer says it */
	answer(q, "the process that asks the registry ended early");
	question_free(q);
}

static void
on_timeout(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct question *q = container_of(w, struct question, timer);

	(void)loop, (void)revents;
	buf_clear(&q->answer);
	answer(q, "the registry did not answer in time");
	upload_abandon(q->upload); /* on_ended() follows */
}

static int
start(struct question *q, const struct pull_order *order, struct err *e)
{
	struct upload_config config = {
		.loop = q->d->loop,
		.images = q->d->images,
		.load = { .self = q->d->self, .ask = true },
		.lines = on_lines,
		.resume = on_resume,
		.ended = on_ended,
		.ctx = q,
	};
	struct buf text = { 0 };
	int r;

	model_json_write(&pull_order_type, order, &text);
	config.load.pull = buf_cstr(&text);
	r = upload_start(&config, &q->upload, e);
	mem_wipe(text.p, text.len);
	buf_fini(&text);
	return r;
}

/* ---- requests -------------------------------------------------------- */

static size_t
count_questions(const struct daemon *d)
{
	size_t count = 0;

	list_each (it, &d->questions)
		count++;
	return count;
}

/* here: this host has the image, if the order is about one. */
static void
ask(struct daemon *d, uint64_t request_id, struct pull_order *order, bool here)
{
	struct question *q;
	struct err e;

	if (count_questions(d) >= QUESTIONS_MAX) {
		answer_error(d, request_id, 503,
			     "too many questions to registries at once: try "
			     "again");
		return;
	}
	order->hosts = d->options.hosts;
	q = mem_new(sizeof(*q));
	q->d = d;
	q->request_id = request_id;
	q->image = mem_strdup(str_or(order->image, ""));
	q->here = here;
	list_append(&d->questions, &q->link);
	ev_timer_init(&q->timer, on_timeout, here ? HERE_S : ELSEWHERE_S, 0);
	if (start(q, order, &e) < 0) {
		answer(q, e.msg);
		question_free(q);
		return;
	}
	ev_timer_start(d->loop, &q->timer);
}

static bool
is_name(const char *image, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct image_ref ref;

	return image_ref_parse(image, &a, &ref, e) == 0;
}

static void
find_digest(struct daemon *d, const struct request *r)
{
	struct pull_order order = {
		.image = r->target,
		.auth = str_or(r->registry_auth,
			       node_registry_auth(d->node, r->target)),
	};
	enum image_origin origin = images_origin(d->images, r->target);
	struct err e;
	bool named = is_name(r->target, &e);

	if (origin == IMAGE_MADE || (origin == IMAGE_PULLED && !named))
		answer_from_here(d, r->id, r->target);
	else if (!named)
		answer_error(d, r->id, 400, e.msg);
	else
		ask(d, r->id, &order, origin == IMAGE_PULLED);
}

static void
log_in(struct daemon *d, const struct request *r)
{
	struct pull_order order = { 0 };
	struct registry_auth auth;
	struct arena a;
	struct err e;

	arena_init(&a);
	if (model_json_read(&registry_auth_type, str_or(r->body, ""),
			    r->body_len, &a, &auth, &e) < 0) {
		answer_error(d, r->id, 400, e.msg);
	} else {
		order.server = registry_host(auth.server, &a);
		order.auth = registry_auth_write(&auth, &a);
		ask(d, r->id, &order, false);
	}
	arena_wipe(&a);
}

void
ask_registry(struct daemon *d, const struct request *r)
{
	if (r->op == OP_AUTH)
		log_in(d, r);
	else
		find_digest(d, r);
}

void
ask_fini(struct daemon *d)
{
	list_each_safe (it, tmp, &d->questions)
		question_free(container_of(it, struct question, link));
}
