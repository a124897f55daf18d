/*
 * attach.c - requests of clients of this host that the leader must
 * answer, although this may be a worker. Mostly tasks without a service:
 * processes that are connected to a network, and containers. The leader creates
 * the task, or ends it, and the agent does the rest as for any task. Then the
 * client is answered. The other requests are about networks that only this host
 * has.
 */
#include <errno.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/request/request.h"

#define ATTACHES_MAX 256
#define ATTACH_MS 20000 /* for the whole request, as in Docker */
#define READ_MS 3000	/* for a question */
/* Until the leader is asked again; the key prevents a second task. */
#define CALL_MS 3000
#define RETRY_MS 100

struct attach {
	struct list link;
	struct arena arena;
	struct request request; /* with a key; id 0: the client disconnected */
	const char *subject;	/* in arena: the process or container */
	uint64_t until_ms;	/* deadline */
	/* retry_ms: when to ask the leader again. call: 0 if none is open. */
	uint64_t retry_ms, call;
	char task_id[ID_LEN + 1]; /* "": no answer from the leader yet */
	bool begun;		  /* connect: the agent has the task */
	/* Connect: the container was on the network before. */
	bool was_on;
	bool undoes;	 /* a request that took too long */
	struct buf body; /* of a long answer, so far */
	/* The first generation of the view without the process, or with the
	 * container's new networks. */
	uint64_t generation;
};

static void
attach_free(struct node *n, struct attach *x)
{
	if (x->call != 0)
		rpc_forget(n, x->call);
	list_remove(&x->link);
	n->attach.count--;
	buf_fini(&x->body);
	arena_fini(&x->arena);
	mem_free(x);
}

static void
answer(struct node *n, struct attach *x, int status, struct buf *body)
{
	effect_reply(n, x->request.id, status, body);
	attach_free(n, x);
}

static bool
is_question(enum op op)
{
	return op_row(op)->changes == OP_CHANGES_NOTHING;
}

static uint64_t
wait_ms(enum op op)
{
	return is_question(op) ? READ_MS : ATTACH_MS;
}

static bool
has_container(const struct attach *x)
{
	return x->request.params.task != NULL;
}

static struct attach *
attach_new(struct node *n, const struct request *r, const char *subject)
{
	struct attach *x = mem_new(sizeof(*x));
	char key[ID_LEN + 1];

	arena_init(&x->arena);
	request_copy(r, &x->arena, &x->request);
	if (str_empty(r->key)) {
		forward_make_key(n, key);
		x->request.key = arena_strdup(&x->arena, key);
	}
	x->subject = arena_strdup(&x->arena, str_or(subject, x->request.key));
	x->until_ms = n->now.mono_ms + wait_ms(r->op);
	x->was_on = r->op == OP_NETWORK_CONNECT && has_container(x) &&
		    agent_is_on(n->agent, x->subject, r->target);
	list_append(&n->attach.list, &x->link);
	n->attach.count++;
	return x;
}

/* ---- kinds of requests -------------------------------------------------- */

static void step_connect(struct node *n, struct attach *x);
static void step_disconnect(struct node *n, struct attach *x);
static void step_create(struct node *n, struct attach *x);
static void step_remove(struct node *n, struct attach *x);
static void step_rename(struct node *n, struct attach *x);

/* The step of each operation after the leader's answer, and the operation that
 * undoes it if the step took too long. The others are done with the answer. */
static const struct kind {
	enum op op, undo;
	void (*step)(struct node *n, struct attach *x);
} kinds[] = {
	{ OP_NETWORK_CONNECT, OP_NETWORK_DISCONNECT, step_connect },
	{ OP_NETWORK_DISCONNECT, 0, step_disconnect },
	{ OP_CONTAINER_CREATE, OP_CONTAINER_REMOVE, step_create },
	{ OP_CONTAINER_REMOVE, 0, step_remove },
	{ OP_CONTAINER_RENAME, 0, step_rename },
};

static const struct kind *
kind_of(const struct attach *x)
{
	static const struct kind none;

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (kinds[i].op == x->request.op)
			return &kinds[i];
	return &none;
}

/* ---- requests to the leader --------------------------------------------- */

static void
take_reply(struct node *n, struct attach *x, const struct reply_body *r)
{
	bool waits = kind_of(x)->step != NULL;
	struct buf body = { 0 };

	if (r->status == CONTROL_ATTACH_LATER &&
	    x->request.op == OP_NETWORK_CONNECT)
		return;
	if (r->status == 200 && waits && r->body.len == ID_LEN) {
		memcpy(x->task_id, r->body.p, ID_LEN);
		return;
	}
	buf_put(&body, x->body.p, x->body.len);
	buf_put(&body, r->body.p, r->body.len);
	answer(n, x,
	       r->status >= (waits ? 400 : 200) && r->status < 600
		       ? (int)r->status
		       : 500,
	       &body);
	buf_fini(&body);
}

static void
on_answer(struct node *n, void *ctx, const struct message *m, const char *why)
{
	struct attach *x = ctx;

	x->call = 0;
	x->retry_ms = n->now.mono_ms + RETRY_MS;
	if (m != NULL && m->kind == MESSAGE_REPLY) {
		take_reply(n, x, m->reply);
	} else if (m != NULL && m->kind == MESSAGE_DONE &&
		   m->done->code != -EAGAIN) {
		if (is_question(x->request.op)) /* the leader is older */
			request_answer(n, &x->request);
		else
			effect_error(n, x->request.id, 503, "%s",
				     str_or(why, "the leader refused the "
						 "request"));
		attach_free(n, x);
	}
}

/* x may be answered and freed before this returns, if this node is the
 * leader. */
static void
ask(struct node *n, struct attach *x)
{
	const struct request *r = &x->request;
	struct request_body body = {
		.key = r->key,
		.op = (uint64_t)r->op,
		.target = r->target,
		.query = request_wire_query(r, &n->step.arena),
		.body = { (const uint8_t *)r->body, r->body_len },
		.api_minor = r->api_minor,
	};
	struct message m = { .kind = MESSAGE_ATTACH, .request = &body };
	uint64_t call;

	buf_clear(&x->body);
	call = rpc_call(n, NULL, &m, CALL_MS, on_answer, x);

	if (call != 0)
		x->call = call;
}

/* Keeps a piece of a long answer. Returns false if it is the last one, or no
 * answer to this part. */
bool
attach_take_piece(struct node *n, const struct message *m)
{
	const struct reply_body *r = m->reply;

	list_each_of (struct attach, x, &n->attach.list) {
		if (x->call != m->call || !r->more ||
		    x->body.len > FORWARD_BODY_MAX)
			continue;
		buf_put(&x->body, r->body.p, r->body.len);
		return true;
	}
	return false;
}

/* ---- progress ----------------------------------------------------------- */

/* Waits until the kernel has the container's new networks. */
static void
step_container(struct node *n, struct attach *x)
{
	bool is_on = agent_is_on(n->agent, x->task_id, x->request.target);

	if (is_on != (x->request.op == OP_NETWORK_CONNECT) ||
	    (is_on && agent_awaits_network(n->agent, x->task_id)))
		return;
	if (x->generation == 0)
		x->generation = network_generation(n);
	if (n->network.kernel_generation >= x->generation)
		answer(n, x, 200, NULL);
}

static void
step_connect(struct node *n, struct attach *x)
{
	const struct task_status *s = agent_status(n->agent, x->task_id);

	if (has_container(x))
		step_container(n, x);
	else if (s != NULL && s->state < TASK_RUNNING) {
		x->begun = true;
	} else if (s != NULL && s->state == TASK_RUNNING) {
		answer(n, x, 200, NULL);
	} else if (s != NULL || x->begun) {
		effect_error(n, x->request.id, 400, "%s",
			     str_or(s != NULL ? s->err : NULL,
				    "the process has ended"));
		attach_free(n, x);
	}
}

/* A disconnect is complete only when the kernel has also applied it. */
static void
step_disconnect(struct node *n, struct attach *x)
{
	if (has_container(x)) {
		step_container(n, x);
		return;
	}
	if (!agent_has_ended(n->agent, x->task_id))
		return;
	if (x->generation == 0)
		x->generation = network_generation(n);
	if (n->network.kernel_generation >= x->generation)
		answer(n, x, 200, NULL);
}

static void
step_create(struct node *n, struct attach *x)
{
	const struct task_status *s = agent_status(n->agent, x->task_id);
	owned(buf_fini) struct buf body = { 0 };
	const char *id;

	if (s != NULL && s->state >= TASK_READY && s->state <= TASK_RUNNING &&
	    agent_container(n->agent, x->task_id, &id) != NULL) {
		buf_printf(&body, "{\"Id\":\"%s\",\"Warnings\":[]}\n", id);
		answer(n, x, 201, &body);
	} else if (s != NULL && s->state < TASK_READY) {
		x->begun = true;
	} else if (s != NULL || x->begun) {
		effect_error(n, x->request.id, 400, "%s",
			     str_or(s != NULL ? s->err : NULL,
				    "the container was removed"));
		attach_free(n, x);
	}
}

static void
step_remove(struct node *n, struct attach *x)
{
	if (agent_status(n->agent, x->task_id) == NULL)
		answer(n, x, 204, NULL);
}

static void
step_rename(struct node *n, struct attach *x)
{
	const char *name = str_or(x->request.params.name, ""), *id;
	const struct task *t =
		agent_container(n->agent, name + (name[0] == '/'), &id);

	if (t != NULL && str_eq(t->head.id, x->task_id))
		answer(n, x, 204, NULL);
}

/* Fails a request that took too long. A late connection is undone, because the
 * client has been informed that it failed. */
static void
give_up(struct node *n, struct attach *x)
{
	enum op undo = kind_of(x)->undo;
	struct request back = x->request;

	if (x->task_id[0] == '\0')
		effect_error(
			n, x->request.id, 504,
			"the leader could not be reached within %llu seconds",
			(unsigned long long)wait_ms(x->request.op) / 1000);
	else
		effect_error(
			n, x->request.id, 504,
			"this node has not finished after %d seconds: is it "
			"overloaded, or is the network out of addresses?",
			ATTACH_MS / 1000);
	if ((undo == OP_NETWORK_DISCONNECT && !x->was_on) ||
	    (undo == OP_CONTAINER_REMOVE && x->task_id[0] != '\0')) {
		back.op = undo;
		back.id = 0;
		back.key = NULL;
		if (undo == OP_CONTAINER_REMOVE)
			back.target = x->task_id;
		attach_new(n, &back, x->subject)->undoes = true;
	}
	attach_free(n, x);
}

/* Requests for the same process are executed in order, because a process may be
 * disconnected and connected again. */
static bool
is_next(const struct node *n, const struct attach *x)
{
	list_each_of (const struct attach, o, &n->attach.list)
		if (str_eq(o->subject, x->subject))
			return o == x;
	return true;
}

/* Another client may have found the container, and started it. Then it has
 * files, so its creation is not undone. */
static bool
is_too_late_to_undo(const struct node *n, const struct attach *x)
{
	struct container_look l;

	return x->undoes && x->request.op == OP_CONTAINER_REMOVE &&
	       agent_look(n->agent, x->request.target, &l) &&
	       (l.runs || l.started_at != 0);
}

static void
step(struct node *n, struct attach *x)
{
	if (n->phase != NODE_MANAGER && n->phase != NODE_WORKER) {
		request_refuse(n, x->request.id);
		attach_free(n, x);
	} else if (n->now.mono_ms >= x->until_ms) {
		give_up(n, x);
	} else if (x->task_id[0] != '\0') {
		kind_of(x)->step(n, x);
	} else if (is_too_late_to_undo(n, x)) {
		attach_free(n, x);
	} else if (x->call == 0 && n->now.mono_ms >= x->retry_ms &&
		   is_next(n, x)) {
		ask(n, x);
	}
}

void
attach_step(struct node *n)
{
	list_each_safe (it, tmp, &n->attach.list)
		step(n, container_of(it, struct attach, link));
}

uint64_t
attach_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	list_each_of (const struct attach, x, &n->attach.list) {
		at = min_u64(at, x->until_ms);
		if (x->task_id[0] == '\0' && x->call == 0 && is_next(n, x))
			at = min_u64(at, x->retry_ms);
	}
	return at;
}

/* ---- new requests ------------------------------------------------------- */

bool
attach_ask(struct node *n, const struct request *r, const char *subject)
{
	if ((n->phase != NODE_MANAGER && n->phase != NODE_WORKER) ||
	    n->agent == NULL) {
		request_refuse(n, r->id);
		return false;
	}
	if (n->attach.count >= ATTACHES_MAX) {
		effect_error(n, r->id, 503,
			     "%d requests are already waiting for the leader "
			     "or this node: try again later",
			     ATTACHES_MAX);
		return false;
	}
	(void)attach_new(n, r, subject);
	return true;
}

bool
attach_is_open(const struct node *n, const char *subject)
{
	list_each (it, &n->attach.list)
		if (str_eq(container_of(it, struct attach, link)->subject,
			   subject))
			return true;
	return false;
}

/* Returns the task of a container without a service, or NULL for a process or
 * after an answer. A number always means a process, even if a container's ID
 * starts with it. */
static const struct task *
find_container(struct node *n, uint64_t request_id, const char *ref,
	       bool *ret_answered)
{
	const struct task *t = NULL;
	const char *container_id;
	uint64_t pid;

	if (!str_to_u64(ref, &pid))
		t = agent_container(n->agent, ref, &container_id);
	*ret_answered = t != NULL && t->standalone == NULL;
	if (!*ret_answered)
		return t;
	effect_error(n, request_id, 403,
		     "%s is a container of service %s: change the service's "
		     "networks with \"swarm service update --network-add\" or "
		     "--network-rm",
		     ref, str_or(t->service_name, ""));
	return NULL;
}

/* "docker network inspect" lists the load balancer like a container, called
 * NETWORK-endpoint. Ansible disconnects all that it finds there before it
 * removes the network, which also removes the balancer. */
static bool
is_balancer(const char *container)
{
	return str_ends(container, "-endpoint");
}

static void
take_connection(struct node *n, const struct request *r, const char *ref)
{
	struct request ask = *r;
	bool answered;
	const struct task *t = find_container(n, r->id, ref, &answered);

	if (t != NULL) {
		ask.params.task = t->head.id;
		ref = t->head.id;
	}
	if (answered)
		return;
	if (t == NULL && r->op == OP_NETWORK_DISCONNECT && is_balancer(ref))
		effect_reply(n, r->id, 200, NULL);
	else
		(void)attach_ask(n, &ask, ref);
}

void
attach_take(struct node *n, const struct request *r)
{
	struct control_reply reply = { 0 };
	struct control_env env = request_env(n);
	struct attach_params w;

	if ((n->phase != NODE_MANAGER && n->phase != NODE_WORKER) ||
	    n->agent == NULL)
		request_refuse(n, r->id);
	else if (!control_attach_read(&env, r, &n->step.arena, &w, &reply))
		effect_reply(n, r->id, reply.status, &reply.body);
	else
		take_connection(n, r, w.container);
	control_reply_fini(&reply);
}

void
attach_gone(struct node *n, uint64_t request_id)
{
	list_each_of (struct attach, x, &n->attach.list)
		if (x->request.id == request_id)
			x->request.id = 0;
}

void
attach_init(struct node *n)
{
	list_init(&n->attach.list);
}

void
attach_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->attach.list)
		attach_free(n, container_of(it, struct attach, link));
}
