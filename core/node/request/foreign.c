/* foreign.c - the leader's side of forwarded requests; see
 * forward.h. It handles them like those of its own clients. */
#include <errno.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/member/member.h"
#include "core/node/request/forward.h"
#include "core/node/request/request.h"

struct foreign {
	struct list link;
	uint64_t id;
	struct sender from;
	uint64_t call;
	uint64_t open; /* bytes sent but not confirmed */
	/* a long answer; the bytes before sent were sent */
	int status; /* 0: no answer yet */
	struct buf body;
	size_t sent;
	bool full; /* a stream whose source was paused */
	/* Workers do not confirm: they ask for short answers. */
	bool parallel;
};

static struct foreign *
find(struct node *n, uint64_t id)
{
	list_each_of (struct foreign, f, &n->forward.foreign)
		if (f->id == id)
			return f;
	return NULL;
}

static struct foreign *
find_call(struct node *n, const struct sender *from, uint64_t call)
{
	list_each_of (struct foreign, f, &n->forward.foreign)
		if (f->call == call && f->from.route.link == from->route.link)
			return f;
	return NULL;
}

static void
foreign_free(struct node *n, struct foreign *f)
{
	list_remove(&f->link);
	n->forward.foreign_count--;
	buf_fini(&f->body);
	mem_free(f);
}

/* ---- received requests -------------------------------------------------- */

static bool
is_fine(const struct request_body *b)
{
	return b->op > 0 && b->op <= INT32_MAX &&
	       b->query.count <= REQUEST_QUERY_MAX &&
	       b->body.len <= REQUEST_BODY_MAX && b->api_minor <= 1000 &&
	       (str_empty(b->key) || request_key_valid(b->key));
}

static bool
comes_so(const struct op_row *row, enum op_forward how)
{
	return row->forward == how ||
	       (how == OP_FORWARD_ATTACH && row->from_workers);
}

static const char *
refusal(const struct node *n, const struct message *m, enum op_forward how)
{
	if (!is_fine(m->request) ||
	    !comes_so(op_row((enum op)m->request->op), how))
		return "the leader does not know this request: the versions of "
		       "the two managers are too different";
	if (m->call == 0)
		return "a forwarded request has no call number";
	if (n->forward.foreign_count >= FOREIGN_MAX)
		return "the leader has " TEXT_OF(
			FOREIGN_MAX) " requests of other "
				     "managers already: try again later";
	return NULL;
}

static struct foreign *
foreign_new(struct node *n, const struct sender *from, uint64_t call)
{
	struct foreign *f = mem_new(sizeof(*f));

	f->id = REQUEST_FOREIGN | ++n->forward.foreign_next;
	f->from = *from;
	f->call = call;
	list_append(&n->forward.foreign, &f->link);
	n->forward.foreign_count++;
	return f;
}

/* Returns false after a response. */
static bool
read_request(struct node *n, const struct sender *from,
	     const struct request_body *b, uint64_t id, struct request *ret)
{
	struct err e;

	*ret = (struct request){
		.id = id,
		.op = (enum op)b->op,
		.target = str_or(b->target, ""),

		.api_minor = (unsigned)b->api_minor,
		.head = b->head,
		.key = str_empty(b->key) ? NULL : b->key,
		.registry_auth =
			str_empty(b->registry_auth) ? NULL : b->registry_auth,
		.login = b->login,
		.source = b->source,
		.user_id = str_or(b->user_id, NULL),
		.caller = b->caller,
		.role = (int)min_u64(b->role, INT32_MAX),
		.node_id = from->node_id,
	};
	if (b->body.len > 0)
		ret->body = arena_strndup(&n->step.arena,
					  (const char *)b->body.p, b->body.len);
	ret->body_len = b->body.len;
	if (request_set_query(ret, b->query, &n->step.arena, &e) == 0)
		return true;
	effect_error(n, id, 400, "%s", e.msg);
	return false;
}

/* A manager that does not lead refuses a forwarded request and does not pass it
 * on. The sender will know the leader as soon as this node, and must notice a
 * broken link. */
void
forward_on_request(struct node *n, const struct sender *from,
		   const struct message *m)
{
	const char *why = refusal(n, m, OP_FORWARD_REQUEST);
	struct request r;

	if (!roles_is_manager(n, from->node_id)) {
		rpc_done(n, from, m->call, -EACCES,
			 "this node is no longer a manager");
		return;
	}
	if (why != NULL) {
		rpc_done(n, from, m->call, -EINVAL, why);
		return;
	}
	if (n->controllers == NULL) {
		rpc_done(n, from, m->call, -EAGAIN,
			 "this manager is not the leader");
		return;
	}
	/* The first copy may still arrive, on a link that only its sender knows
	 * to be broken. If this copy is refused, no receipt would stop the
	 * first one. */
	if (m->request->resent)
		peers_close_others(n, from->route.link);
	if (read_request(n, from, m->request, foreign_new(n, from, m->call)->id,
			 &r))
		request_answer(n, &r);
}

void
forward_on_attach(struct node *n, const struct sender *from,
		  const struct message *m)
{
	const char *why = refusal(n, m, OP_FORWARD_ATTACH);
	struct foreign *f;
	struct request r;

	if (why != NULL) {
		rpc_done(n, from, m->call, -EINVAL, why);
		return;
	}
	if (m->request->op == OP_IMAGE_SOURCES) {
		share_on_ask(n, from, m);
		return;
	}
	if (m->request->op == OP_CONTENT) {
		supply_fetch_serve(n, from, m);
		return;
	}
	f = foreign_new(n, from, m->call);
	f->parallel = true;
	if (read_request(n, from, m->request, f->id, &r))
		request_decide(n, &r, NULL);
}

void
forward_on_gone(struct node *n, const struct sender *from,
		const struct message *m)
{
	struct foreign *f = find_call(n, from, m->call);

	if (f == NULL)
		return;
	request_gone(n, f->id);
	foreign_free(n, f);
}

void
forward_link_down(struct node *n, uint64_t link)
{
	list_each_safe (it, tmp, &n->forward.foreign) {
		struct foreign *f = container_of(it, struct foreign, link);

		if (f->from.route.link != link)
			continue;
		request_gone(n, f->id);
		foreign_free(n, f);
	}
}

/* ---- answers ------------------------------------------------------------ */

static void
send_reply(struct node *n, const struct foreign *f, struct reply_body *body)
{
	rpc_send(n, &f->from.route,
		 &(struct message){ .kind = MESSAGE_REPLY,
				    .call = f->call,
				    .reply = body });
}

/* Sends as many pieces as the window allows. The request ends with the last
 * one. */
static void
send_pieces(struct node *n, struct foreign *f)
{
	bool more = true;

	while (more && (f->parallel || f->open < FOREIGN_WINDOW)) {
		size_t left = f->body.len - f->sent;
		size_t len = min_u64(left, FOREIGN_PIECE_MAX);
		struct reply_body body = {
			.status = (uint64_t)f->status,
			.body = { (const uint8_t *)f->body.p + f->sent, len },
			.more = len < left,
		};

		if (len == 0)
			body.body.p = NULL;
		send_reply(n, f, &body);
		f->sent += len;
		f->open += len;
		more = body.more;
	}
	if (!more)
		foreign_free(n, f);
}

void
foreign_reply(struct node *n, uint64_t id, int status, const struct buf *body)
{
	struct foreign *f = find(n, id);

	if (f == NULL || f->status != 0)
		return;
	f->status = status;
	if (body != NULL)
		buf_put(&f->body, body->p, body->len);
	send_pieces(n, f);
}

void
foreign_stream(struct node *n, uint64_t id, enum stream_kind kind,
	       const void *p, size_t len)
{
	struct foreign *f = find(n, id);
	struct reply_body body = { .raw = kind == STREAM_RAW,
				   .json = kind == STREAM_JSON };
	size_t sent = 0;

	if (f == NULL)
		return;
	do { /* even an empty piece, which starts the stream */
		body.body.p = len > 0 ? (const uint8_t *)p + sent : NULL;
		body.body.len = min_u64(len - sent, FOREIGN_PIECE_MAX);
		send_reply(n, f, &body);
		sent += body.body.len;
	} while (sent < len);
	f->open += len;
	if (f->open < FOREIGN_WINDOW || f->full)
		return;
	f->full = true;
	logs_room(n, id, false);
}

void
foreign_stream_end(struct node *n, uint64_t id)
{
	struct foreign *f = find(n, id);

	if (f == NULL)
		return;
	send_reply(n, f, &(struct reply_body){ .ended = true });
	foreign_free(n, f);
}

void
foreign_again(struct node *n, uint64_t id)
{
	struct foreign *f = find(n, id);

	if (f == NULL)
		return;
	rpc_done(n, &f->from, f->call, -EAGAIN,
		 "this manager is no longer the leader");
	foreign_free(n, f);
}

void
forward_on_more(struct node *n, const struct sender *from,
		const struct message *m)
{
	struct foreign *f = find_call(n, from, m->call);

	if (f == NULL)
		return;
	f->open -= min_u64(f->open, m->logs->credit);
	if (f->status != 0) {
		send_pieces(n, f);
	} else if (f->full && f->open < FOREIGN_WINDOW) {
		f->full = false;
		logs_room(n, f->id, true);
	}
}

void
forward_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->forward.foreign)
		foreign_free(n, container_of(it, struct foreign, link));
	list_each_safe (it, tmp, &n->forward.waiters)
		waiter_free(n, container_of(it, struct waiter, link));
}
