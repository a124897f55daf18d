/* logs.c - the leader merges the logs of all nodes; see logs.h. */
#include "core/node/request/logs.h"

#include <stdio.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/base/str.h"
#include "core/codec/strings.h"
#include "core/model/naming.h"
#include "core/node/request/logs_impl.h"
#include "core/node/request/logs_resume.h"

#define INCOMPLETE                                                             \
	"warning: incomplete log stream. some logs could not be retrieved "    \
	"for the following reasons: "
#define REASONS_MAX 4096 /* bytes */
/* A node may send a piece that it has begun, even without credit. */
#define ROOM_SLACK 1048576
/* A followed log waits this long for the old lines of a silent node. */
#define BEHIND_MS 2000
/* For the session of a node that is not down, as after a change of leader. */
#define SESSION_MS 10000

/* ---- bookkeeping -------------------------------------------------------- */

static void
part_free(struct log_part *p)
{
	list_remove(&p->link);
	buf_fini(&p->queue);
	mem_free(p);
}

static void
read_free(struct node *n, struct log_read *r)
{
	list_each_safe (it, tmp, &r->parts)
		part_free(container_of(it, struct log_part, link));
	list_remove(&r->link);
	n->logs.read_count--;
	mem_free(r->service_id);
	mem_free(r->task_id);
	arena_fini(&r->arena);
	buf_fini(&r->why);
	mem_free(r);
}

static struct log_part *
part_new(struct log_read *r, const char *node_id)
{
	struct log_part *p = mem_new(sizeof(*p));

	snprintf(p->node_id, sizeof(p->node_id), "%s", node_id);
	list_append(&r->parts, &p->link);
	return p;
}

/* Returns the part for the node's tasks, or NULL. */
static struct log_part *
part_find(struct log_read *r, const char *node_id)
{
	list_each_of (struct log_part, p, &r->parts)
		if (!p->only_past && strcmp(p->node_id, node_id) == 0)
			return p;
	return NULL;
}

static struct log_part *
part_of_node(struct log_read *r, const char *node_id)
{
	struct log_part *p = part_find(r, node_id);

	return p != NULL ? p : part_new(r, node_id);
}

static struct log_part *
part_of_stream(struct node *n, uint64_t stream, struct log_read **ret)
{
	list_each_of (struct log_read, r, &n->logs.reads) {
		list_each (at, &r->parts) {
			struct log_part *p =
				container_of(at, struct log_part, link);

			*ret = r;
			if (stream != 0 && p->stream == stream)
				return p;
		}
	}
	return NULL;
}

static void
note_why(struct node *n, struct log_read *r, const char *node_id,
	 const char *what)
{
	const struct node_object *o = state_get(n->state, OBJECT_NODE, node_id);

	if (r->why.len > REASONS_MAX)
		return;
	buf_printf(&r->why, "%snode %s (%s) %s", r->why.len > 0 ? "; " : "",
		   node_id,
		   o != NULL ? str_or(o->description.hostname, "?") : "removed",
		   what);
}

/* ---- requests to nodes -------------------------------------------------- */

static bool
has_container(const struct task *t)
{
	const struct container_status *c = t->status.container;

	return !str_empty(t->node_id) && c != NULL &&
	       !str_empty(c->container_id);
}

struct kvs
logs_details(struct node *n, const struct task *t, const char *service)
{
	const struct log_origin o = { t->node_id, t->service_id, t->head.id,
				      service, t->slot };

	return log_details(&o, &n->step.arena);
}

/* Terminal output is also requested in frames, so that it can be merged. */
static void
request_of(struct node *n, const struct log_read *r, const struct task *t,
	   struct log_request *ret)
{
	*ret = (struct log_request){
		.task_id = t->head.id,
		.container_id = t->status.container->container_id,
		.details = logs_details(
			n, t, r->past.count > 0 ? t->service_name : NULL),
		.ended = task_state_ended(t->status.state),
	};
}

static uint64_t
credit_each(const struct log_read *r)
{
	uint64_t parts = 0, each;

	list_each (it, &r->parts)
		parts++;
	each = LOG_CREDIT_SUM_MAX / max_u64(parts, 1);
	return max_u64(min_u64(each, LOG_CREDIT_MAX), LOG_CREDIT_MIN);
}

static void
send_to(struct node *n, const struct log_part *p, int kind,
	struct logs_body *body)
{
	body->stream = p->stream;
	rpc_send(n, &p->route, &(struct message){ .kind = kind, .logs = body });
}

/* Returns whether further tasks may join the read. */
static bool
is_open(const struct log_read *r)
{
	return (r->service_id != NULL || r->stack.name != NULL) && !r->last;
}

static void
send_requests(struct node *n, const struct log_read *r,
	      const struct log_part *p, struct log_request *v, uint32_t count)
{
	const struct log_options *o = &r->options;
	struct logs_body body = {
		.tasks = { v, count },
		.out = o->out,
		.err = o->err,
		.follow = o->follow && !p->only_past,
		.timestamps = true,
		.details = o->details,
		.endless = is_open(r) && !p->only_past,
		.since_ns = o->since_ns,
		.until_ns = o->until_ns,
		.tail = o->tail,
		.credit = credit_each(r),
	};

	if (p->was_lost && (p->mark_count > 0 || !p->behind)) {
		body.since_ns = p->mark_count > 0 ? p->mark_ns : r->began_ns;
		body.tail = -1;
	}
	if (p->with_past) {
		body.past = r->past.v[0];
		body.past_id = r->past_id;
		body.more_past =
			(struct strings){ r->past.v + 1, r->past.count - 1 };
	}
	send_to(n, p, MESSAGE_LOGS, &body);
}

/* Returns the tasks that are on the part's node. */
static uint32_t
requests_of(struct node *n, const struct log_read *r, const struct log_part *p,
	    const struct task *const *tasks, size_t count,
	    struct log_request **ret)
{
	uint32_t found = 0;

	*ret = arena_array(&n->step.arena, count, sizeof(**ret));
	for (size_t i = 0; i < count; i++)
		if (str_eq(tasks[i]->node_id, p->node_id) &&
		    has_container(tasks[i]))
			request_of(n, r, tasks[i], &(*ret)[found++]);
	return found;
}

static bool
is_down(const struct node *n, const char *node_id)
{
	const struct node_object *o = state_get(n->state, OBJECT_NODE, node_id);

	return o == NULL || o->status.state == NODE_DOWN;
}

static void
open_stream(struct node *n, const struct log_read *r, struct log_part *p)
{
	p->stream = rand_next(&n->rand_state) | 1;
	p->owed = 0;
	p->room = credit_each(r) + ROOM_SLACK;
	p->heard_ms = n->now.mono_ms;
	p->repeats = p->was_lost ? p->mark_count : 0;
}

/* The part's node has no session. */
static void
miss(struct node *n, struct log_read *r, struct log_part *p,
     struct task_span tasks)
{
	bool down = is_down(n, p->node_id);

	if (p->behind && !down && n->now.mono_ms < p->heard_ms + SESSION_MS)
		return;
	if (p->behind && !p->was_lost && !p->only_past && !r->resumed)
		merge_put_last_lines(n, r, p, tasks);
	p->behind = false;
	/* Nothing follows, unless the host returns. */
	if (r->task_id != NULL && down)
		r->options.follow = false;
	p->finished = !r->options.follow || p->only_past;
	/* The logs of a removed node are gone for good, not missing. */
	if (p->finished &&
	    (p->was_lost || (!p->only_past && state_get(n->state, OBJECT_NODE,
							p->node_id) != NULL)))
		note_why(n, r, p->node_id,
			 p->was_lost ? "disconnected unexpectedly"
				     : "is not available");
}

static void
ask(struct node *n, struct log_read *r, struct log_part *p,
    struct task_span tasks)
{
	struct log_request *v = NULL;
	uint32_t found = 0;

	if (p->finished)
		return;
	if (!p->only_past)
		found = requests_of(n, r, p, tasks.v, tasks.count, &v);
	if (found == 0 && !(p->with_past && p->stream == 0)) {
		p->behind &= p->stream != 0;
		return;
	}
	if (p->stream == 0 && !dispatch_route(n, p->node_id, &p->route)) {
		miss(n, r, p, tasks);
		return;
	}
	if (found > LOG_SOURCES_MAX) {
		note_why(n, r, p->node_id,
			 "has more than " TEXT_OF(
				 LOG_SOURCES_MAX) " of the tasks: ask for "
						  "fewer");
		found = LOG_SOURCES_MAX;
	}
	if (p->stream == 0)
		open_stream(n, r, p);
	send_requests(n, r, p, v, found);
}

static bool
is_followed(const struct log_read *r, const struct task *t)
{
	if (r->stack.name != NULL)
		return control_logs_include_task(&r->stack, t);
	return r->service_id != NULL ? str_eq(r->service_id, t->service_id)
				     : str_eq(r->task_id, t->head.id);
}

static struct task_span
tasks_of_stack(struct node *n, const struct log_read *r)
{
	LIST_OF(const struct task *) found = { 0 };

	state_each (struct task, t, n->state, OBJECT_TASK)
		if (is_followed(r, t))
			*array_push(&found, &n->step.arena) = t;
	return (struct task_span){ found.v, found.count };
}

static struct task_span
tasks_by_id(struct node *n, const struct strings *ids)
{
	LIST_OF(const struct task *) found = { 0 };

	for (uint32_t i = 0; i < ids->count; i++) {
		const struct task *t =
			state_get(n->state, OBJECT_TASK, ids->v[i]);

		if (t != NULL)
			*array_push(&found, &n->step.arena) = t;
	}
	return (struct task_span){ found.v, found.count };
}

static struct task_span
tasks_of(struct node *n, const struct log_read *r, const struct task **one)
{
	*one = NULL;
	if (r->task_ids.count > 0)
		return tasks_by_id(n, &r->task_ids);
	if (r->stack.name != NULL)
		return tasks_of_stack(n, r);
	if (r->service_id != NULL)
		return state_tasks_of_service(n->state, r->service_id);
	if (r->task_id != NULL)
		*one = state_get(n->state, OBJECT_TASK, r->task_id);
	return (struct task_span){ one, *one != NULL };
}

/* ---- passing lines on ---------------------------------------------------- */

/* A part whose lines wait for those of others needs no credit yet. */
static void
give_credit(struct node *n, struct log_read *r)
{
	list_each_of (struct log_part, p, &r->parts) {
		struct logs_body body = { .credit = p->owed };

		if (r->full || p->owed == 0 || p->stream == 0 ||
		    (p->at < p->queue.len && p->owed < LOG_CREDIT_MIN / 2))
			continue;
		p->room += p->owed;
		p->owed = 0;
		p->heard_ms = n->now.mono_ms;
		send_to(n, p, MESSAGE_MORE, &body);
	}
}

static void
pass_on(struct node *n, struct log_read *r)
{
	owned(buf_fini) struct buf lines = { 0 };

	do {
		buf_clear(&lines);
		merge_take(r, &lines);
		if (lines.len > 0)
			effect_stream(n, r->request_id,
				      r->options.raw ? STREAM_RAW
						     : STREAM_FRAMES,
				      lines.p, lines.len);
	} while (lines.len >= MERGE_BYTES);
	give_credit(n, r);
	/* Most nodes of a large cluster have nothing, and only slow the merge.
	 */
	list_each_safe (it, tmp, &r->parts) {
		struct log_part *p = container_of(it, struct log_part, link);

		if (p->only_past && p->finished && p->at == p->queue.len)
			part_free(p);
	}
}

/* ---- end of a read ------------------------------------------------------ */

static void
stop_parts(struct node *n, struct log_read *r)
{
	list_each_of (struct log_part, p, &r->parts) {
		if (p->stream != 0)
			send_to(n, p, MESSAGE_LOGS_STOP, &(struct logs_body){});
		p->stream = 0;
	}
}

static void
end_read(struct node *n, struct log_read *r)
{
	struct buf why = { 0 };

	if (r->why.len > 0 && !r->options.raw) {
		buf_puts(&why, INCOMPLETE);
		buf_put(&why, r->why.p, r->why.len);
		effect_stream_error(n, r->request_id, buf_cstr(&why));
	}
	buf_fini(&why);
	effect_stream_end(n, r->request_id);
	read_free(n, r);
}

static bool
has_service(const struct node *n, const struct log_read *r)
{
	if (r->stack.name == NULL)
		return state_get(n->state, OBJECT_SERVICE, r->service_id) !=
		       NULL;
	state_each (struct service, s, n->state, OBJECT_SERVICE)
		if (control_logs_include(&r->stack, s->spec.name,
					 &s->spec.labels))
			return true;
	return false;
}

/* Returns true if no further task can be added. */
static bool
is_last(struct node *n, const struct log_read *r)
{
	const struct task *one;

	if (!r->options.follow ||
	    (r->options.until_ns != 0 && n->now.wall_ns > r->options.until_ns))
		return true;
	if (r->task_id != NULL)
		return tasks_of(n, r, &one).count == 0 ||
		       task_state_ended(one->status.state);
	return !has_service(n, r) && tasks_of(n, r, &one).count == 0;
}

/* Forwards the data that has arrived, and ends the read if no more can
 * arrive. */
static void
advance(struct node *n, struct log_read *r)
{
	bool open = false;

	if (r->busy)
		return;
	pass_on(n, r);
	if (!is_last(n, r))
		return;
	if (is_open(r)) {
		r->last = r->busy = true;
		list_each_of (struct log_part, p, &r->parts)
			if (p->stream != 0 && !p->only_past)
				send_requests(n, r, p, NULL, 0);
		r->busy = false;
		pass_on(n, r);
	}
	list_each_of (struct log_part, p, &r->parts)
		open |= p->stream != 0 || p->behind;
	if (!open)
		end_read(n, r);
}

/* ---- start of a read ---------------------------------------------------- */

static struct log_read *
read_new(struct node *n, const struct request *q,
	 const struct log_selection *sel, const struct log_options *options)
{
	struct log_read *r = mem_new(sizeof(*r));
	const struct task *one = sel->count > 0 ? sel->tasks[0] : NULL;

	r->request_id = q->id;
	r->options = *options;
	r->resumed = q->params.resumed;
	r->began_ns = options->since_ns > n->now.wall_ns ? options->since_ns
							 : n->now.wall_ns;
	for (size_t i = 0; !options->follow && i < sel->count; i++)
		*array_push(&r->task_ids, &r->arena) =
			arena_strdup(&r->arena, sel->tasks[i]->head.id);
	r->past = strings_copy(&sel->past, &r->arena);
	r->past_id = arena_strdup(&r->arena, sel->past_id);
	if (options->follow) {
		r->service_id = mem_strdup(sel->service_id);
		r->stack.name = arena_strdup(&r->arena, sel->stack.name);
		r->stack.is_system = sel->stack.is_system;
		r->stack.services =
			strings_copy(&sel->stack.services, &r->arena);
	}
	if (options->follow && !is_open(r) && one != NULL)
		r->task_id = mem_strdup(one->head.id);
	list_init(&r->parts);
	list_append(&n->logs.reads, &r->link);
	n->logs.read_count++;
	return r;
}

/* All parts are created before the first is asked, because they share the
 * credit. No table says where the removed tasks ran, so each node is asked for
 * them. */
static void
make_parts(struct node *n, struct log_read *r, const struct log_selection *sel)
{
	struct object_span nodes = state_all(n->state, OBJECT_NODE);

	for (size_t i = 0; i < sel->count; i++)
		if (has_container(sel->tasks[i]))
			(void)part_of_node(r, sel->tasks[i]->node_id);
	for (size_t i = 0; r->past.count > 0 && i < nodes.count; i++) {
		const struct node_object *o = nodes.v[i];

		if (part_find(r, o->head.id) == NULL)
			part_new(r, o->head.id)->only_past = true;
	}
}

void
logs_read(struct node *n, const struct request *q,
	  const struct log_selection *sel, const struct log_options *options)
{
	struct log_read *r;

	if (n->logs.read_count >= LOG_READS_MAX) {
		effect_error(n, q->id, 503,
			     "%d logs are already being read: try again later",
			     LOG_READS_MAX);
		return;
	}
	r = read_new(n, q, sel, options);
	/* Send the headers first: a followed log may not have a line yet. They
	 * tell logs_resume.c that the task has a terminal, even though frames
	 * follow. */
	effect_stream(n, q->id, sel->tty ? STREAM_RAW : STREAM_FRAMES, NULL, 0);
	make_parts(n, r, sel);
	r->busy = true;
	list_each_of (struct log_part, p, &r->parts) {
		p->behind = true;
		p->heard_ms = n->now.mono_ms;
		p->with_past = r->past.count > 0;
		ask(n, r, p, (struct task_span){ sel->tasks, sel->count });
	}
	r->busy = false;
	advance(n, r);
}

/* Adds a task to a followed log once it has a container. */
static void
join(struct node *n, struct log_read *r, const struct change *c)
{
	const struct task *before = c->before, *after = c->after;
	struct log_part *p;

	if (c->type != OBJECT_TASK || after == NULL || !has_container(after) ||
	    (before != NULL && has_container(before)))
		return;
	if (!is_followed(r, after))
		return;
	p = part_of_node(r, after->node_id);
	p->finished = false;
	if (p->stream != 0 ||
	    !p->was_lost) /* else check_nodes() asks for all */
		ask(n, r, p, (struct task_span){ &after, 1 });
}

void
logs_changes(struct node *n, const struct changes *changes)
{
	if (n->controllers == NULL)
		return;
	list_each_safe (it, tmp, &n->logs.reads) {
		struct log_read *r = container_of(it, struct log_read, link);

		r->busy = true;
		for (size_t i = 0; i < changes->count && r->options.follow; i++)
			join(n, r, &changes->v[i]);
		r->busy = false;
		advance(n, r);
	}
}

/* ---- received pieces ---------------------------------------------------- */

/* Stops a node that breaks the rules. Beyond its credit, it would fill the
 * memory of this manager. */
static void
part_cut(struct node *n, struct log_read *r, struct log_part *p,
	 const char *why)
{
	note_why(n, r, p->node_id, why);
	send_to(n, p, MESSAGE_LOGS_STOP, &(struct logs_body){});
	p->stream = 0;
	p->behind = false;
	p->finished = true;
	advance(n, r);
}

void
logs_on_piece(struct node *n, const struct sender *from,
	      const struct message *m)
{
	const struct logs_body *b = m->logs;
	struct log_read *r;
	struct log_part *p = part_of_stream(n, b->stream, &r);
	struct logs_body stop = { .stream = b->stream };

	if (p == NULL || !str_eq(p->node_id, from->node_id)) {
		if (!b->last)
			rpc_send(n, &from->route,
				 &(struct message){ .kind = MESSAGE_LOGS_STOP,
						    .logs = &stop });
		return;
	}
	if (b->piece.len > p->room) {
		part_cut(n, r, p, "sent more than was requested");
		return;
	}
	if (!merge_put(p, b->piece)) {
		part_cut(n, r, p, "sent a garbled log");
		return;
	}
	p->room -= b->piece.len;
	p->heard_ms = n->now.mono_ms;
	if (b->caught_up)
		p->behind = p->with_past = false;
	if (b->last) {
		if (!str_empty(b->why))
			note_why(n, r, p->node_id, b->why);
		p->stream = 0;
		p->behind = p->with_past = false;
		p->finished = true;
	}
	advance(n, r);
}

void
logs_room(struct node *n, uint64_t request_id, bool room)
{
	list_each_of (struct log_read, r, &n->logs.reads) {
		if (r->request_id != request_id)
			continue;
		r->full = !room;
		give_credit(n, r);
		return;
	}
}

/* ---- lost nodes and clients --------------------------------------------- */

/* The node is no longer connected. When it is back, it resumes at its mark. */
static void
part_lost(struct node *n, struct log_part *p)
{
	p->stream = 0;
	p->was_lost = true;
	p->heard_ms = n->now.mono_ms;
}

static bool
route_is(const struct route *a, const struct route *b)
{
	if (a->link != b->link)
		return false;
	return !b->relayed || (a->relayed && a->relay == b->relay);
}

void
logs_route_down(struct node *n, const struct route *route)
{
	list_each_safe (it, tmp, &n->logs.reads) {
		struct log_read *r = container_of(it, struct log_read, link);

		list_each (at, &r->parts) {
			struct log_part *p =
				container_of(at, struct log_part, link);

			if (p->stream != 0 && route_is(&p->route, route))
				part_lost(n, p);
		}
		advance(n, r);
	}
}

void
logs_new_session(struct node *n, const char *node_id)
{
	list_each_of (struct log_read, r, &n->logs.reads)
		list_each_of (struct log_part, p, &r->parts)
			if (p->stream != 0 && str_eq(p->node_id, node_id))
				part_lost(n, p);
}

/* Finds nodes that have lost their session, and asks nodes that are back. */
static void
check_nodes(struct node *n, struct log_read *r)
{
	const struct task *one;
	struct task_span tasks = tasks_of(n, r, &one);

	r->busy = true;
	list_each_of (struct log_part, p, &r->parts) {
		struct route now;

		if (p->stream != 0 && (!dispatch_route(n, p->node_id, &now) ||
				       !route_is(&p->route, &now)))
			part_lost(n, p);
		if (p->stream == 0)
			ask(n, r, p, tasks);
		if (r->options.follow && p->stream != 0 &&
		    p->at == p->queue.len && p->owed == 0 &&
		    n->now.mono_ms >= p->heard_ms + BEHIND_MS)
			p->behind = false;
	}
	r->busy = false;
	advance(n, r);
}

void
logs_tick(struct node *n)
{
	if (n->now.mono_ms < n->logs.at_ms)
		return;
	n->logs.at_ms = n->now.mono_ms + LOG_LOOK_MS;
	list_each_safe (it, tmp, &n->logs.reads)
		check_nodes(n, container_of(it, struct log_read, link));
}

uint64_t
logs_deadline(const struct node *n)
{
	return list_empty(&n->logs.reads) ? UINT64_MAX : n->logs.at_ms;
}

void
logs_gone(struct node *n, uint64_t request_id)
{
	list_each_safe (it, tmp, &n->logs.reads) {
		struct log_read *r = container_of(it, struct log_read, link);

		if (r->request_id != request_id)
			continue;
		stop_parts(n, r);
		read_free(n, r);
	}
}

void
logs_lost(struct node *n)
{
	list_each_safe (it, tmp, &n->logs.reads) {
		struct log_read *r = container_of(it, struct log_read, link);

		stop_parts(n, r);
		if (!r->options.raw)
			effect_stream_error(n, r->request_id, RESUME_CUT);
		effect_stream_end(n, r->request_id);
		read_free(n, r);
	}
}

void
logs_init(struct node *n)
{
	list_init(&n->logs.reads);
	list_init(&n->logs.feeds);
}

void
logs_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->logs.reads)
		read_free(n, container_of(it, struct log_read, link));
	feed_fini(n);
}
