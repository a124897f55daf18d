/* effect.c - the queue of effects, which the driver drains after each step. The
 * data that effects point to is copied and kept until the next step. */
#include <stdarg.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/map.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/member/member.h"
#include "core/node/request/logs_resume.h"
#include "core/overlay/names.h"
#include "core/protocol/http_text.h"

/* bytes; longer answers are moved instead of copied. */
#define BODY_COPY_MAX 65536

struct effect *
effect_add(struct node *n, enum effect_type type)
{
	n->step.effects = mem_grow(n->step.effects, n->step.count, &n->step.cap,
				   sizeof(*n->step.effects));
	n->step.effects[n->step.count] = (struct effect){ .type = type };
	return &n->step.effects[n->step.count++];
}

/* Keeps a body until the next step. */
static void
keep_body(struct node *n, struct buf *body)
{
	n->step.bodies = mem_grow(n->step.bodies, n->step.body_count,
				  &n->step.body_cap, sizeof(*n->step.bodies));
	n->step.bodies[n->step.body_count++] = *body;
	*body = (struct buf){ 0 };
}

static void
free_bodies(struct node *n)
{
	for (size_t i = 0; i < n->step.body_count; i++)
		buf_fini(&n->step.bodies[i]);
	n->step.body_count = 0;
}

void
effect_reply(struct node *n, uint64_t request_id, int status, struct buf *body)
{
	struct effect *e;

	if (request_id == 0)
		return; /* the client disconnected */
	check(status >= 100);
	if ((request_id & REQUEST_FOREIGN) != 0) {
		foreign_reply(n, request_id, status, body);
		return;
	}
	if (resume_on_reply(n, request_id, status))
		return;
	if (request_id == REQUEST_FIRST)
		first_answered(n, status);
	e = effect_add(n, EFFECT_REPLY);
	e->request_id = request_id;
	e->status = status;
	e->body_len = body != NULL ? body->len : 0;
	if (e->body_len == 0) {
		e->body = "";
	} else if (e->body_len < BODY_COPY_MAX) {
		e->body = arena_dup(&n->step.arena, body->p, body->len);
	} else {
		e->body = body->p;
		keep_body(n, body);
	}
}

void
effect_error(struct node *n, uint64_t request_id, int status, const char *fmt,
	     ...)
{
	struct control_reply reply = { 0 };
	char *message;
	va_list ap;

	va_start(ap, fmt);
	message = arena_vprintf(&n->step.arena, fmt, ap);
	va_end(ap);
	control_error(&reply, status, "%s", message);
	effect_reply(n, request_id, reply.status, &reply.body);
	control_reply_fini(&reply);
}

void
effect_disk_full(struct node *n, uint64_t request_id)
{
	effect_error(n, request_id, 503,
		     "the disk that holds %s is full: nothing can be changed "
		     "until there is space",
		     n->host.root_dir);
}

void
effect_disk_waits(struct node *n, uint64_t request_id)
{
	effect_error(n, request_id, 503,
		     "the disk that holds %s is full: the change is queued, "
		     "and will be applied once there is space",
		     n->host.root_dir);
}

void
effect_stream(struct node *n, uint64_t request_id, enum stream_kind kind,
	      const void *p, size_t len)
{
	if ((request_id & REQUEST_FOREIGN) != 0)
		foreign_stream(n, request_id, kind, p, len);
	else if (!resume_on_piece(n, request_id, kind,
				  (struct bytes){ p, len }))
		effect_stream_local(n, request_id, kind, p, len);
}

void
effect_stream_local(struct node *n, uint64_t request_id, enum stream_kind kind,
		    const void *p, size_t len)
{
	struct effect *e = effect_add(n, EFFECT_STREAM);

	e->request_id = request_id;
	e->stream = kind;
	e->body = len > 0 ? arena_dup(&n->step.arena, p, len) : "";
	e->body_len = len;
}

void
effect_stream_error(struct node *n, uint64_t request_id, const char *why)
{
	char head[OUTPUT_HEAD];
	struct buf frame = { 0 };

	output_head_write(head, OUTPUT_ERROR, strlen(why));
	buf_put(&frame, head, sizeof(head));
	buf_puts(&frame, why);
	effect_stream(n, request_id, STREAM_FRAMES, frame.p, frame.len);
	buf_fini(&frame);
}

void
effect_stream_end(struct node *n, uint64_t request_id)
{
	if ((request_id & REQUEST_FOREIGN) != 0)
		foreign_stream_end(n, request_id);
	else if (!resume_on_end(n, request_id))
		effect_add(n, EFFECT_STREAM_END)->request_id = request_id;
}

void
effect_call(struct node *n, const struct call_order *o)
{
	struct call_order *copy = arena_dup(&n->step.arena, o, sizeof(*o));

	copy->request = model_dup(o->kind->request, o->request, &n->step.arena);
	n->step.secret = true;
	effect_add(n, EFFECT_CALL)->call = copy;
}

/* ---- orders to the runner ----------------------------------------------- */

static void
free_orders(struct list *orders)
{
	list_each_safe (it, tmp, orders) {
		struct held_order *h =
			container_of(it, struct held_order, link);

		list_remove(it);
		object_unref(h->order.task);
		arena_fini(&h->arena);
		mem_free(h);
	}
}

static void
release(struct node *n, struct held_order *h)
{
	list_remove(&h->link);
	list_append(&n->step.spent_orders, &h->link);
	effect_add(n, EFFECT_RUNNER)->order = &h->order;
}

/* A lease depends on no row, and must not wait for a slow disk. */
void
effect_order(struct node *n, const struct runner_order *o)
{
	struct held_order *h = mem_new(sizeof(*h));

	arena_init(&h->arena);
	model_copy(&runner_order_type, o, &h->arena, &h->order);
	h->order.task = o->task != NULL ? object_ref(o->task) : NULL;
	h->need_seq = n->work.row_seq;
	list_append(&n->work.held_orders, &h->link);
	if (o->verb == RUNNER_LEASE)
		release(n, h);
}

/*
 * The store cannot write. Orders that create nothing are released before their
 * rows are on disk, since they may be what frees the disk. After a crash, the
 * agent assumes that such a container exited on its own. The orders of a task
 * keep their sequence.
 */
static void
release_harmless(struct node *n)
{
	struct map held;

	map_init(&held, 0); /* no random seed: managers create the IDs */
	list_each_safe (it, tmp, &n->work.held_orders) {
		struct held_order *h =
			container_of(it, struct held_order, link);
		const char *id = str_or(h->order.task_id, "");

		if (map_get(&held, id) != NULL)
			continue;
		if (h->order.verb == RUNNER_PREPARE ||
		    h->order.verb == RUNNER_START)
			(void)map_put(&held, id, h);
		else
			release(n, h);
	}
	map_fini(&held);
}

/* Sends orders whose worker rows are on disk. A node that leaves with a full
 * disk does not wait: its rows are deleted next, which also frees space. */
void
effect_release_orders(struct node *n)
{
	bool wait = n->phase != NODE_LEAVING || !n->disk.full;

	list_each_safe (it, tmp, &n->work.held_orders) {
		struct held_order *h =
			container_of(it, struct held_order, link);

		if (wait && h->need_seq > n->disk.durable_seq)
			break;
		if (h->order.verb == RUNNER_PREPARE && claim_is_in_doubt(n))
			break;
		release(n, h);
	}
	if (n->disk.full)
		release_harmless(n);
}

void
effect_step_begin(struct node *n)
{
	/* The driver has taken all effects. */
	check(n->step.next == n->step.count);
	n->step.next = n->step.count = 0;
	free_orders(&n->step.spent_orders);
	free_bodies(n);
	if (n->step.secret)
		arena_wipe(&n->step.arena);
	arena_fini(&n->step.arena);
	n->step.secret = false;
}

void
effect_init(struct node *n)
{
	list_init(&n->step.spent_orders);
	arena_init(&n->step.arena);
}

void
effect_fini(struct node *n)
{
	for (size_t i = n->step.next; i < n->step.count; i++) {
		batch_free(n->step.effects[i].batch);
		names_unref(n->step.effects[i].names);
	}
	free_orders(&n->step.spent_orders);
	free_orders(&n->work.held_orders);
	mem_free(n->step.effects);
	free_bodies(n);
	mem_free(n->step.bodies);
	arena_wipe(&n->step.arena);
}
