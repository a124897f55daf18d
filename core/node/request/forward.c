/*
 * forward.c - the manager that receives a request; see
 * forward.h. A request either waits, or has been sent to a leader. If
 * the leader changes or the link breaks, it waits again.
 */
#include "core/node/request/forward.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/upgrade.h"
#include "core/node/request/logs_resume.h"
#include "core/node/request/request.h"

#define NO_LEADER                                                              \
	"rpc error: code = Unknown desc = The swarm does not have a leader. "
#define FEW_MANAGERS                                                           \
	"It's possible that too few managers are online. Make sure more than " \
	"half of the managers are online. If they are lost for good, "         \
	"continue with a remaining one: docker swarm init --force-new-cluster"
#define UNKNOWN_OUTCOME                                                        \
	"the outcome is unknown: the leader was lost while it processed the "  \
	"change, which may or may not have been made; repeat the request "     \
	"with the same Idempotency-Key (%s), or check the result"

#define KEY_TIME_LEN 12 /* base-36 digits for any time in ns */
#define RETRY_MS 20	/* when the manager that was asked does not lead yet */
/* No timeout: forward_step() checks the time. */
#define CALL_MS (UINT64_C(1) << 50)

/* A removed node will never have a leader. It must not be advised to continue
 * alone by force. */
static const char *
no_leader(struct node *n)
{
	const char *advice = request_rejoin_advice(n);

	if (n->member.removed)
		return identity_trouble(n);
	return advice != NULL
		       ? arena_printf(&n->step.arena, NO_LEADER "%s", advice)
		       : NO_LEADER FEW_MANAGERS;
}

/* ---- waiting requests --------------------------------------------------- */

/* Makes a key that starts with the time, so that the store adds new receipts
 * next to each other, and deletes old ones next to each other. */
void
forward_make_key(struct node *n, char ret[ID_LEN + 1])
{
	static const char digits[] = "0123456789abcdefghijklmnopqrstuvwxyz";
	uint64_t when = n->now.wall_ns > 0 ? (uint64_t)n->now.wall_ns : 0;

	id_make(&n->rand_state, ret);
	for (int i = KEY_TIME_LEN; i-- > 0; when /= 36)
		ret[i] = digits[when % 36];
}

struct waiter *
waiter_new(struct node *n, const struct request *r)
{
	struct waiter *w = mem_new(sizeof(*w));
	char key[ID_LEN + 1];

	list_init(&w->link);
	arena_init(&w->arena);
	request_copy(r, &w->arena, &w->request);
	if (w->request.came_ms == 0)
		w->request.came_ms = n->now.mono_ms;
	if (op_has_receipt(r->op) && str_empty(r->key)) {
		forward_make_key(n, key);
		w->request.key = arena_strdup(&w->arena, key);
	}
	return w;
}

static bool
is_queued(const struct waiter *w)
{
	return !list_empty(&w->link);
}

static size_t
bytes_of(const struct waiter *w)
{
	return w->request.body_len + sizeof(*w);
}

void
waiter_free(struct node *n, struct waiter *w)
{
	if (w == NULL)
		return;
	if (is_queued(w)) {
		n->forward.waiter_count--;
		n->forward.waiter_bytes -= bytes_of(w);
		list_remove(&w->link);
	}
	if (w->call != 0)
		rpc_forget(n, w->call);
	buf_fini(&w->body);
	arena_wipe(&w->arena);
	mem_free(w);
}

void
waiter_queue(struct node *n, struct waiter *w)
{
	check(!is_queued(w) && w->call == 0);
	if (n->forward.waiter_count >= WAITING_MAX ||
	    n->forward.waiter_bytes + bytes_of(w) > WAITING_BYTES_MAX) {
		effect_error(n, w->request.id, 503,
			     "%u requests are already waiting for the leader: "
			     "try again later",
			     n->forward.waiter_count);
		waiter_free(n, w);
		return;
	}
	list_append(&n->forward.waiters, &w->link);
	n->forward.waiter_count++;
	n->forward.waiter_bytes += bytes_of(w);
}

static uint64_t
until_ms(const struct waiter *w)
{
	if (w->streaming)
		return UINT64_MAX;
	return w->request.came_ms + (w->asked ? ASKED_MS : WAITING_MS);
}

static void
cut_stream(struct node *n, const struct waiter *w)
{
	if (resume_on_cut(n, w->request.id))
		return;
	if (!w->json)
		effect_stream_error(n, w->request.id, RESUME_CUT);
	effect_stream_end(n, w->request.id);
}

/* Answers a request that has timed out or cannot be served. */
static void
give_up(struct node *n, struct waiter *w)
{
	uint64_t id = w->request.id;

	if (w->streaming) {
		cut_stream(n, w);
	} else if (w->asked && op_has_receipt(w->request.op)) {
		effect_error(n, id, 503, UNKNOWN_OUTCOME, w->request.key);
	} else if (n->phase != NODE_MANAGER) {
		request_refuse(n, id);
	} else if (n->controllers != NULL) {
		effect_error(
			n, id, 503,
			"the request conflicted with other changes: try again");
	} else if (!request_answer_leaderless(n, &w->request)) {
		effect_error(n, id, 503, "%s", no_leader(n));
	}
	waiter_free(n, w);
}

void
request_again(struct node *n, uint64_t id, struct waiter *again, bool asked)
{
	if (again != NULL) {
		again->asked |= asked;
		again->retry_ms = n->now.mono_ms + RETRY_MS;
		waiter_queue(n, again);
	} else if ((id & REQUEST_FOREIGN) != 0) {
		foreign_again(n, id);
	} else if (asked) {
		effect_error(n, id, 503,
			     "this manager lost leadership while it processed "
			     "the change, which may or may not have been made");
	} else {
		effect_error(n, id, 503, "%s", no_leader(n));
	}
}

/* ---- requests to the leader --------------------------------------------- */

static void
notify_former_manager(struct node *n, const struct waiter *w)
{
	rpc_send(n, &(struct route){ .link = w->link_id },
		 &(struct message){ .kind = MESSAGE_REQUEST_GONE,
				    .call = w->call });
}

/* The call ended without an answer. */
static void
waits_again(struct node *n, struct waiter *w)
{
	w->call = 0;
	buf_clear(&w->body);
	if (w->streaming)
		give_up(n, w);
}

static void
take_reply(struct node *n, struct waiter *w, const struct reply_body *r)
{
	if (r->status < 200 || r->status > 599 ||
	    w->body.len + r->body.len > FORWARD_BODY_MAX) {
		effect_error(n, w->request.id, 500,
			     "the leader's response is invalid: are the "
			     "versions of the two managers too different?");
	} else {
		buf_put(&w->body, r->body.p, r->body.len);
		effect_reply(n, w->request.id, (int)r->status, &w->body);
	}
	waiter_free(n, w);
}

static void
on_answer(struct node *n, void *ctx, const struct message *m, const char *why)
{
	struct waiter *w = ctx;

	if (m != NULL && m->kind == MESSAGE_REPLY) {
		w->call = 0;
		take_reply(n, w, m->reply);
	} else if (m == NULL || m->kind != MESSAGE_DONE ||
		   m->done->code == -EAGAIN) {
		w->cut |= m == NULL;
		if (m != NULL)
			w->retry_ms = n->now.mono_ms + RETRY_MS;
		waits_again(n, w);
	} else {
		w->call = 0;
		effect_error(n, w->request.id, 503, "%s",
			     str_or(why, "the leader refused the request"));
		waiter_free(n, w);
	}
}

/* Answers a request that the leader's release would refuse without saying what
 * to do, or would carry out in part. Returns true if it has freed w. */
static bool
refuse_if_too_new(struct node *n, struct waiter *w, const struct peer_link *l)
{
	const struct node_object *o =
		state_get(n->state, OBJECT_NODE, l->peer.node_id);
	const char *name = o != NULL ? o->description.hostname : NULL;
	struct err e;

	if (l->release == 0 ||
	    upgrade_check_leader(&w->request, l->release,
				 str_or(name, "the leader"), &e) == 0)
		return false;
	effect_error(n, w->request.id, 503, "%s", e.msg);
	waiter_free(n, w);
	return true;
}

static void
send_request(struct node *n, struct waiter *w)
{
	const char *leader = consensus_leader(n);
	struct peer_link *l = leader != NULL ? peers_to(n, leader) : NULL;
	const struct request *r = &w->request;
	struct request_body body = {
		.key = r->key,
		.op = (uint64_t)r->op,
		.target = r->target,

		.body = { (const uint8_t *)r->body, r->body_len },
		.api_minor = r->api_minor,
		.head = r->head,
		.registry_auth = r->registry_auth,
		.login = r->login,
		.source = r->source,
		.user_id = r->user_id,
		.caller = r->caller,
		.role = (uint64_t)r->role,
		.resent = w->cut && op_has_receipt(r->op),
	};
	struct message m = { .kind = MESSAGE_REQUEST, .request = &body };

	if (l == NULL ||
	    (n->now.mono_ms < w->retry_ms && strcmp(leader, w->leader) == 0) ||
	    refuse_if_too_new(n, w, l))
		return;
	body.query = request_wire_query(r, &n->step.arena);
	w->asked = true;
	w->link_id = l->id;
	snprintf(w->leader, sizeof(w->leader), "%s", leader);
	w->call = rpc_call(n, &(struct route){ .link = l->id }, &m, CALL_MS,
			   on_answer, w);
}

static bool
leads_no_more(const struct node *n, const struct waiter *w)
{
	const char *leader = consensus_leader(n);

	return leader != NULL && strcmp(leader, w->leader) != 0;
}

static void
step_call(struct node *n, struct waiter *w)
{
	bool late = n->now.mono_ms >= until_ms(w);
	bool other = n->phase != NODE_MANAGER || leads_no_more(n, w);

	if (!late && !other)
		return;
	notify_former_manager(n, w);
	rpc_forget(n, w->call);
	if (late) {
		w->call = 0;
		give_up(n, w);
	} else {
		waits_again(n, w);
	}
}

static void
step_waiting(struct node *n, struct waiter *w)
{
	if (n->phase != NODE_MANAGER) {
		give_up(n, w);
	} else if (n->controllers != NULL && n->now.mono_ms >= w->retry_ms) {
		request_answer(n, &w->request);
		waiter_free(n, w);
	} else if (n->disk.full && consensus_voters(n) <= 1) {
		effect_disk_full(n, w->request.id);
		waiter_free(n, w);
	} else if (n->now.mono_ms >= until_ms(w) ||
		   (n->journal.logged && consensus_leader(n) == NULL &&
		    op_row(w->request.op)->leaderless)) {
		give_up(n, w);
	} else {
		send_request(n, w);
	}
}

void
forward_step(struct node *n)
{
	list_each_safe (it, tmp, &n->forward.waiters) {
		struct waiter *w = container_of(it, struct waiter, link);

		if (w->call != 0)
			step_call(n, w);
	}
	list_each_safe (it, tmp, &n->forward.waiters) {
		struct waiter *w = container_of(it, struct waiter, link);

		if (w->call == 0)
			step_waiting(n, w);
	}
}

uint64_t
forward_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	list_each_of (const struct waiter, w, &n->forward.waiters) {
		at = min_u64(at, until_ms(w));
		if (w->call == 0 && w->retry_ms > n->now.mono_ms)
			at = min_u64(at, w->retry_ms);
	}
	return at;
}

/* ---- answers in pieces -------------------------------------------------- */

static void
taken(struct node *n, struct waiter *w, uint64_t bytes)
{
	struct logs_body body = { .credit = bytes };

	if (bytes > 0 && w->call != 0)
		rpc_send(n, &(struct route){ .link = w->link_id },
			 &(struct message){ .kind = MESSAGE_MORE,
					    .call = w->call,
					    .logs = &body });
}

static void
take_stream(struct node *n, struct waiter *w, const struct reply_body *r)
{
	enum stream_kind kind = r->json	 ? STREAM_JSON
				: r->raw ? STREAM_RAW
					 : STREAM_FRAMES;

	w->streaming = true;
	w->json = r->json;
	if (r->body.len > 0 || !r->ended)
		effect_stream(n, w->request.id, kind, r->body.p, r->body.len);
	if (r->ended) {
		effect_stream_end(n, w->request.id);
		waiter_free(n, w);
	} else if (w->full) {
		w->owed += r->body.len;
	} else {
		taken(n, w, r->body.len);
	}
}

static struct waiter *
waiter_of_call(struct node *n, const struct sender *from, uint64_t call)
{
	list_each_of (struct waiter, w, &n->forward.waiters)
		if (call != 0 && w->call == call &&
		    w->link_id == from->route.link)
			return w;
	return NULL;
}

void
forward_on_reply(struct node *n, const struct sender *from,
		 const struct message *m)
{
	struct waiter *w = waiter_of_call(n, from, m->call);
	const struct reply_body *r = m->reply;

	if (w == NULL) {
		/* The answer to a call of attach.c, or to a request
		 * that was given up. */
		if (!attach_take_piece(n, m))
			(void)rpc_answer(n, m);
		return;
	}
	if (r->status == 0) {
		take_stream(n, w, r);
	} else if (r->more && w->body.len + r->body.len <= FORWARD_BODY_MAX) {
		buf_put(&w->body, r->body.p, r->body.len);
		taken(n, w, r->body.len);
	} else {
		(void)rpc_answer(n, m);
	}
}

/* The local client reads too slowly, or has caught up: pauses or resumes the
 * leader. */
void
forward_room(struct node *n, uint64_t request_id, bool room)
{
	list_each_of (struct waiter, w, &n->forward.waiters) {
		if (w->request.id != request_id || !w->streaming)
			continue;
		w->full = !room;
		if (!room)
			return;
		taken(n, w, w->owed);
		w->owed = 0;
		return;
	}
}

/* ---- end ---------------------------------------------------------------- */

void
forward_gone(struct node *n, uint64_t request_id)
{
	list_each_safe (it, tmp, &n->forward.waiters) {
		struct waiter *w = container_of(it, struct waiter, link);

		if (w->request.id != request_id)
			continue;
		if (w->call != 0)
			notify_former_manager(n, w);
		waiter_free(n, w);
	}
}

void
forward_init(struct node *n)
{
	list_init(&n->forward.waiters);
	list_init(&n->forward.foreign);
}
