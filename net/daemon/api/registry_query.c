/*
 * registry_query.c - requests that a registry answers. A process of its own
 * asks it, as for a pull, and its answer is passed on. An image that is on this
 * host is answered from here if the registry fails to answer soon.
 *
 * A request that makes tasks of an image without a digest waits for the same
 * answer, and takes it along to the managers (core/model/image/pin.h).
 */
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/protocol/registry.h"
#include "exec/image/image.h"
#include "net/daemon/api/api.h"
#include "net/daemon/api/pending.h"
#include "core/api/pins.h"
#include "core/model/image/pin.h"
#include "core/protocol/oci.h"
#include "core/api/rights/tags.h"
#include "core/manager/pull_auth.h"
#include "exec/os/clock.h"

#define QUESTIONS_MAX 16 /* concurrent queries */
/* Clients ask before they create a service, and should not wait long for a
 * registry that they may not need. */
#define HERE_S 3.0
#define ELSEWHERE_S 8.0
#define NEEDED_S 25.0 /* for a request that fails without the answer */
#define REMEMBERED_MS                                                          \
	2000 /* from a failed question to the request that follows */

struct query {
	struct pending request;
	struct child *child;
	char *image; /* NULL: this host does not have it */
	ev_timer timer;
	bool is_needed; /* do not fall back to this host's version */
	enum tag_source source;
	uint64_t tag_key; /* of a question whose failure is remembered; or 0 */
	struct arena arena;
	struct request *next;	/* continues with the answer; or NULL */
	const char *next_image; /* what it names */
};

/* Adds the digest in an answer to GET /distribution. That of an image's
 * configuration is for one architecture. */
static void
add_pin(struct request *r, const char *image, const char *answer,
	struct arena *a)
{
	struct image_pin pin = { 0 };
	struct oci_distribution is;
	struct err ignored;

	if (model_json_read(&oci_distribution_type, answer, strlen(answer), a,
			    &is, &ignored) < 0 ||
	    str_empty(is.descriptor.digest))
		return;
	pin.digest = is.descriptor.digest;
	if (str_eq(is.descriptor.media_type, OCI_MEDIA_CONFIG) &&
	    is.platforms.count > 0)
		pin.architecture = is.platforms.v[0].architecture;
	r->params.pins = image_pin_write(&r->params.pins, image, &pin, a);
}

/* Answers GET /distribution from this host's images. */
static int
describe(struct daemon *d, const char *image, struct buf *body)
{
	const struct state *state = node_state(d->node);
	owned(arena_fini) struct arena a = { 0 };
	struct strings in_use = { 0 };

	if (state != NULL)
		in_use = pins_in_use(state, &a);
	return images_api_distribution(d->images, image, &in_use, body);
}

static void
answer_from_here(struct daemon *d, uint64_t request_id, const char *image)
{
	owned(buf_fini) struct buf body = { 0 };
	int status = describe(d, image, &body);

	http_reply(d->http, request_id, status, HTTP_JSON, body.p, body.len);
}

/* Answers GET /distribution from the tables. */
static void
answer_load(struct daemon *d, const struct request *r,
	    const struct load_record *l)
{
	owned(buf_fini) struct buf body = { 0 };
	struct oci_platform only = { .architecture = l->architecture,
				     .os = "linux" };
	const struct oci_distribution elsewhere = {
		{ .media_type = OCI_MEDIA_CONFIG, .digest = l->digest },
		{ &only, 1 }
	};

	if (images_origin(d->images, l->digest) == IMAGE_ABSENT)
		model_json_write(&oci_distribution_type, &elsewhere, &body);
	else
		(void)describe(d, l->digest, &body); /* it is here */
	if (r->params.service != NULL) {
		body.len = (size_t)(strrchr(buf_cstr(&body), '}') - body.p);
		buf_puts(&body, ",\"Recorded\":true}\n");
	}
	http_reply(d->http, r->id, 200, HTTP_JSON, body.p, body.len);
}

static void
on_gone(struct pending *p)
{
	struct query *q = container_of(p, struct query, request);

	ev_timer_stop(p->d->loop, &q->timer);
	if (q->child != NULL)
		child_forget(q->child);
	mem_free(q->image);
	arena_wipe(&q->arena);
	mem_free(q);
}

static const struct pending_ops ops = { .gone = on_gone };

static uint64_t
key_of_tag(const char *image)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *tag = image_full_tag(str_or(image, ""), &a);

	return tag != NULL ? image_key(tag) : 0;
}

/* A client creates its service whatever the answer was, and Docker's client
 * does not say that it has queried the registry. */
static void
remember_failure(struct daemon *d, uint64_t key)
{
	memmove(d->unanswered + 1, d->unanswered,
		sizeof(d->unanswered) - sizeof(*d->unanswered));
	d->unanswered[0] =
		(struct unanswered){ key, clock_now().mono_ms + REMEMBERED_MS };
}

/* Returns whether a query for the tag has just failed, and clears that
 * record. */
static bool
take_failure(struct daemon *d, uint64_t key)
{
	for (size_t i = 0; i < ARRAY_LEN(d->unanswered); i++)
		if (d->unanswered[i].key == key &&
		    d->unanswered[i].until_ms > clock_now().mono_ms) {
			d->unanswered[i].until_ms = 0;
			return true;
		}
	return false;
}

/* Frees q. */
static void
fail(struct query *q, uint64_t status, const char *why)
{
	struct pending *p = &q->request;

	if (q->source == TAG_UNCLEAR && status == 404)
		q->is_needed = false; /* the tag is only here */
	else if (q->tag_key != 0)
		remember_failure(p->d, q->tag_key);
	if (q->next != NULL && q->is_needed)
		q->next->params.pin_failure = arena_strdup(&q->arena, why);
	if (q->next != NULL)
		inbox_add(&p->d->inbox, EVENT_REQUEST, .request = q->next);
	else if (q->image != NULL && !q->is_needed)
		answer_from_here(p->d, p->id, q->image);
	else
		api_refuse(p->d, p->id,
			   status >= 400 && status <= 599 ? (int)status : 500,
			   "%s", why);
	pending_gone(p);
}

/* ---- the process that asks ------------------------------------------- */

static void
on_report(void *ctx, const void *report)
{
	const struct image_report *r = report;
	const char *text = str_or(r->text, "");
	struct query *q = ctx;

	if (r->news != NEWS_ANSWER) {
		fail(q, r->status, text);
		return;
	}
	if (q->next != NULL) {
		add_pin(q->next, q->next_image, text, &q->arena);
		inbox_add(&q->request.d->inbox, EVENT_REQUEST,
			  .request = q->next);
	} else {
		http_reply(q->request.d->http, q->request.id, 200, HTTP_JSON,
			   text, strlen(text));
	}
	pending_gone(&q->request);
}

static void
on_ended(void *ctx, int code)
{
	(void)code;
	fail(ctx, 500, "the process that queries the registry exited early");
}

static void
on_timeout(struct ev_loop *loop, ev_timer *w, int revents)
{
	(void)loop, (void)revents;
	fail(container_of(w, struct query, timer), 500,
	     "the registry did not respond in time");
}

/* ---- requests -------------------------------------------------------- */

static bool
is_busy(const struct daemon *d)
{
	size_t count = 0;

	list_each (it, &d->pending)
		count += container_of(it, struct pending, link)->ops == &ops;
	return count >= QUESTIONS_MAX;
}

/* Docker's client does not say for which service it asks. */
static bool
is_from_docker(const struct request *r)
{
	return r->op == OP_DISTRIBUTION && r->params.service == NULL;
}

static bool
is_needed(struct daemon *d, const struct request *r, const char *image)
{
	return r->op == OP_SYSTEM_IMAGE_UPDATE ||
	       r->params.needs_current == YES ||
	       (is_from_docker(r) &&
		pins_follow_tag(node_state(d->node), image));
}

/* Decides whether this host's version will do if the registry fails. */
static void
prepare_failure(struct daemon *d, const struct request *r, const char *image,
		struct query *q)
{
	q->source = r->op != OP_SYSTEM_IMAGE_UPDATE
			    ? images_tag_source(d->images, image)
			    : TAG_PULLED;
	if (q->source == TAG_GIVEN)
		return;
	q->is_needed = is_needed(d, r, image);
	if (r->op == OP_DISTRIBUTION && r->params.needs_current != YES &&
	    image_pin_is_wanted(image))
		q->tag_key = key_of_tag(image);
}

/* here: this host has the image, if the order is about one. */
static void
ask(struct daemon *d, const struct request *r, struct pull_order *order,
    bool here)
{
	struct child_config config = {
		.command = "image-loader",
		.argument = images_path(d->images),
		.order_type = &load_order_type,
		.order = &(struct load_order){ .queries = true },
		.report_type = &image_report_type,
		.report = on_report,
		.ended = on_ended,
	};
	struct query *q;
	struct err e;

	if (is_busy(d)) {
		api_refuse(d, r->id, 503,
			   "too many concurrent registry queries: try again");
		return;
	}
	config.ctx = q = mem_new(sizeof(*q));
	prepare_failure(d, r, order->image, q);
	q->image = here ? mem_strdup(order->image) : NULL;
	if (op_row(r->op)->at != OP_AT_REGISTRY) {
		q->next = arena_alloc(&q->arena, sizeof(*q->next));
		request_copy(r, &q->arena, q->next);
		q->next_image = arena_strdup(&q->arena, order->image);
	}
	pending_add(d, &q->request, r->id, &ops);
	ev_timer_init(&q->timer, on_timeout,
		      q->is_needed		   ? NEEDED_S
		      : here && !is_from_docker(r) ? HERE_S
						   : ELSEWHERE_S,
		      0);
	ev_timer_start(d->loop, &q->timer);
	if (order->server == NULL)
		order->hosts = node_registry_hosts(d->node, &q->arena);
	if (child_start(&d->children, &config, &q->child, &e) == 0)
		child_send(q->child, &pull_order_type, order);
	else
		fail(q, 500, e.msg);
}

static bool
is_name(const char *image, struct err *e)
{
	owned(arena_fini) struct arena a = { 0 };
	struct image_ref ref;

	return image_ref_parse(image, &a, &ref, e) == 0;
}

/* A pipeline has no registry login, so its service's login is used instead. */
static const char *
login_for(struct daemon *d, const struct request *r, struct arena *a)
{
	const struct state *state = node_state(d->node);
	const struct service *s = tags_asked_service(state, r);
	struct registry_auth sent;

	if (s == NULL || (registry_auth_read(r->registry_auth, a, &sent) &&
			  registry_auth_has_login(&sent)))
		return node_registry_auth(d->node, r->target, r->registry_auth,
					  a);
	return pull_auth_for(
		state, r->target,
		registry_auth_bind(s->registry_auth, spec_image(&s->spec), a),
		a);
}

static void
find_digest(struct daemon *d, const struct request *r)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct pull_order order = {
		.image = r->target,
		.auth = login_for(d, r, &a),
		.expected = r->params.expected,
	};
	enum image_origin origin = images_origin(d->images, r->target);
	struct err e;
	bool named = is_name(r->target, &e);
	const struct load_record *l = api_load_asked(d, r);

	if (l != NULL)
		answer_load(d, r, l);
	else if (origin == IMAGE_MADE || (origin == IMAGE_PULLED && !named))
		answer_from_here(d, r->id, r->target);
	else if (!named)
		api_refuse(d, r->id, 400, "%s", e.msg);
	else
		ask(d, r, &order, origin == IMAGE_PULLED);
}

/* "registry add" tries out the trust that it is going to store. */
static void
try_out(const struct registry_change *c, const char *host, struct arena *a,
	struct registry_hosts *h)
{
	if (c->insecure == YES)
		strings_add(&h->insecure, a, host);
	if (c->insecure == NO)
		(void)strings_remove(&h->insecure, host); /* if it is there */
	if (c->no_ca || !str_empty(c->ca))
		h->authorities =
			kvs_with(&h->authorities, a, host, str_or(c->ca, ""));
}

static void
log_in(struct daemon *d, const struct request *r)
{
	owned(arena_wipe) struct arena a = { 0 };
	struct pull_order order = { .hosts = node_registry_hosts(d->node, &a) };
	struct registry_change c;
	struct err e;

	if (model_json_read(&registry_change_type, str_or(r->body, ""),
			    r->body_len, &a, &c, &e) < 0) {
		api_refuse(d, r->id, 400, "%s", e.msg);
		return;
	}
	order.server = registry_host(c.login.server, &a);
	order.auth = registry_auth_write(&c.login, &a);
	order.probes = c.probe;
	try_out(&c, order.server, &a, &order.hosts);
	ask(d, r, &order, false);
}

void
api_registry_query(struct daemon *d, const struct request *r)
{
	if (r->op == OP_AUTH)
		log_in(d, r);
	else
		find_digest(d, r);
}

/* Without a pin, the first task resolves the tag, so a failure here never
 * rejects the request. */
void
api_pin_first(struct daemon *d, const struct request *r)
{
	const struct state *state = node_state(d->node);
	owned(arena_wipe) struct arena a = { 0 };
	struct pins_wanted want = { .pins = r->params.pins };
	struct request next = *r;

	if (state != NULL)
		pins_find(&(struct control_env){ state, .now = clock_now() }, r,
			  &a, &want);
	next.params.pins = want.pins;
	if (want.needs_current && next.params.needs_current == UNSET)
		next.params.needs_current = YES;
	if (take_failure(d, key_of_tag(want.new_image)))
		next.params.pin_failure = "its registry has not responded";
	for (uint32_t i = 0; i < want.images.count; i++) {
		struct pull_order order = { .image = want.images.v[i],
					    .auth = want.registry_auth };
		const char *meant = api_image_meant(d, r, order.image, &a);
		enum image_origin origin = images_origin(d->images, meant);
		owned(buf_fini) struct buf answer = { 0 };

		if (origin != IMAGE_MADE && want.asks_registry && !is_busy(d)) {
			ask(d, &next, &order, origin == IMAGE_PULLED);
			return;
		}
		if (origin == IMAGE_MADE && describe(d, meant, &answer) == 200)
			add_pin(&next, order.image, buf_cstr(&answer), &a);
	}
	inbox_add(&d->inbox, EVENT_REQUEST, .request = &next);
}
