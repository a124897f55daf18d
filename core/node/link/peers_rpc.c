/*
 * peers_rpc.c - see peers_rpc.h. A received message passes three checks: does
 * the peer's certificate allow it, is it for this node or for the leader, and
 * which function handles it. One table has the answers.
 */
#include "core/node/link/peers_rpc.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/link/refused.h"
#include "core/node/member/member.h"

/* A relayed message also carries its sender, so it must be smaller. */
#define RELAY_MAX (LINK_MESSAGE_MAX - 4096)

/* ---- permissions to send ------------------------------------------------ */

static void on_hello(struct node *n, const struct sender *from,
		     const struct message *m);
static void on_done(struct node *n, const struct sender *from,
		    const struct message *m);
static void on_more(struct node *n, const struct sender *from,
		    const struct message *m);
static void on_relay(struct node *n, const struct sender *from,
		     const struct message *m);

static const struct rpc_rule rules[MESSAGE_KIND_COUNT] = {
	[MESSAGE_HELLO] = { FROM_NODE, AT_ANY, on_hello },
	[MESSAGE_DONE] = { FROM_MANAGER, AT_ANY, on_done },
	[MESSAGE_ENROLL] = { FROM_ANONYMOUS, AT_LEADER, enrol_on_enroll },
	[MESSAGE_RENEW] = { FROM_NODE | FROM_EXPIRED, AT_LEADER,
			    enrol_on_renew },
	[MESSAGE_ENROLLED] = { FROM_MANAGER, AT_ANY, enrol_on_enrolled },
	[MESSAGE_LEAVE] = { FROM_NODE, AT_LEADER, enrol_on_leave },
	[MESSAGE_RAFT] = { FROM_MANAGER, AT_MANAGER, consensus_on_raft },
	[MESSAGE_RAFT_JOIN] = { FROM_MANAGER, AT_LEADER, roles_on_join },
	[MESSAGE_RAFT_GONE] = { FROM_MANAGER, AT_MANAGER, consensus_on_gone },
	[MESSAGE_REQUEST] = { FROM_MANAGER, AT_MANAGER, forward_on_request },
	[MESSAGE_REPLY] = { FROM_MANAGER, AT_ANY, forward_on_reply },
	[MESSAGE_REQUEST_GONE] = { FROM_MANAGER, AT_MANAGER, forward_on_gone },
	[MESSAGE_ATTACH] = { FROM_NODE, AT_LEADER, forward_on_attach },
	[MESSAGE_LOGS] = { FROM_MANAGER, AT_ANY, feed_on_logs },
	[MESSAGE_LOGS_STOP] = { FROM_MANAGER, AT_ANY, feed_on_stop },
	[MESSAGE_LOG_PIECE] = { FROM_NODE, AT_LEADER, logs_on_piece },
	[MESSAGE_MORE] = { FROM_MANAGER, AT_ANY, on_more },
	[MESSAGE_RELAY] = { FROM_MANAGER, AT_MANAGER, on_relay },
	[MESSAGE_SESSION] = { FROM_NODE, AT_LEADER, dispatch_on_session },
	[MESSAGE_HEARTBEAT] = { FROM_NODE, AT_LEADER, dispatch_on_heartbeat },
	[MESSAGE_STATUSES] = { FROM_NODE, AT_LEADER, dispatch_on_statuses },
	[MESSAGE_APPLIED] = { FROM_NODE, AT_LEADER, dispatch_on_applied },
	[MESSAGE_DOCTOR_CHECK] = { FROM_MANAGER, AT_ANY, doctor_on_check },
	[MESSAGE_FINDINGS] = { FROM_NODE, AT_LEADER, doctor_on_findings },
	[MESSAGE_SETTINGS] = { FROM_MANAGER, AT_ANY, session_on_settings },
	[MESSAGE_ASSIGN] = { FROM_MANAGER, AT_ANY, session_on_assign },
	[MESSAGE_HEARD] = { FROM_MANAGER, AT_ANY, session_on_heard },
	[MESSAGE_SESSION_LOST] = { FROM_MANAGER, AT_ANY, session_on_lost },
	[MESSAGE_CHALLENGE] = { FROM_MANAGER, AT_ANY, claim_on_challenge },
	[MESSAGE_CLAIM] = { FROM_NODE, AT_LEADER, rivals_on_claim },
};

const struct rpc_rule *
rpc_rule(int kind)
{
	if (kind <= 0 || kind >= MESSAGE_KIND_COUNT ||
	    rules[kind].handler == NULL)
		return NULL;
	return &rules[kind];
}

static unsigned
peer_is(enum link_trust trust, bool manager)
{
	switch (trust) {
	case LINK_ANONYMOUS:
		return FROM_ANONYMOUS;
	case LINK_EXPIRED:
		return FROM_EXPIRED;
	case LINK_VERIFIED:
		return manager ? FROM_MANAGER : FROM_WORKER;
	}
	unreachable();
}

const char *
rpc_refusal(const struct rpc_self *self, const struct link_peer *peer, int kind)
{
	const struct rpc_rule *rule = rpc_rule(kind);
	bool manager = strcmp(peer->role, ROLE_NAME_MANAGER) == 0;

	if (rule == NULL)
		return "there is no such message";
	if (peer->trust != LINK_ANONYMOUS && !manager &&
	    strcmp(peer->role, ROLE_NAME_WORKER) != 0)
		return "the peer's certificate has no known role";
	if ((rule->from & peer_is(peer->trust, manager)) == 0)
		return "the peer's certificate does not allow it";
	if (peer->trust != LINK_ANONYMOUS && self->cluster_id != NULL &&
	    strcmp(peer->cluster_id, self->cluster_id) != 0)
		return "the peer's certificate belongs to another cluster";
	if (peer->trust != LINK_ANONYMOUS &&
	    self->is_removed(self->node, peer->node_id))
		return "the peer was removed from the cluster";
	if (rule->at != AT_ANY && !self->manager)
		return "this node is not a manager";
	return NULL;
}

static bool
is_removed(const struct node *n, const char *node_id)
{
	const struct cluster *c =
		n->state != NULL ? state_cluster(n->state) : NULL;

	for (uint32_t i = 0; c != NULL && i < c->removed.count; i++)
		if (str_eq(c->removed.v[i].node_id, node_id))
			return true;
	return false;
}

static struct rpc_self
self_of(const struct node *n)
{
	return (struct rpc_self){
		.cluster_id = n->cluster_id[0] != '\0' ? n->cluster_id : NULL,
		.manager = n->phase == NODE_MANAGER,
		.is_removed = is_removed,
		.node = n,
	};
}

/* ---- sending ------------------------------------------------------------ */

static void handle(struct node *n, const struct sender *from,
		   const struct message *m);

static struct sender
self_sender(const struct node *n)
{
	struct sender s = { .trust = LINK_VERIFIED,
			    .manager = n->phase == NODE_MANAGER };

	memcpy(s.node_id, n->node_id, sizeof(s.node_id));
	return s;
}

static void
relay(struct node *n, struct peer_link *l, const struct relay_body *body)
{
	struct relay_body copy = *body;

	peers_send(n, l,
		   &(struct message){ .kind = MESSAGE_RELAY, .relay = &copy });
}

void
rpc_send(struct node *n, const struct route *to, const struct message *m)
{
	struct sender self = self_sender(n);
	struct relay_body body = { .route = to->relay };
	struct buf packed = { 0 };
	struct peer_link *l;

	if (to->link == 0) {
		handle(n, &self, m);
		return;
	}
	l = peers_find(n, to->link);
	if (l == NULL)
		return; /* closed; its users were notified */
	if (!to->relayed) {
		peers_send(n, l, m);
		return;
	}
	message_pack(m, &packed);
	body.message = (struct bytes){ (uint8_t *)packed.p, packed.len };
	relay(n, l, &body);
	buf_fini(&packed);
}

void
rpc_done(struct node *n, const struct sender *to, uint64_t call, int code,
	 const char *err)
{
	struct done_body body = { .code = code, .err = err };

	if (call == 0)
		return;
	rpc_send(n, &to->route,
		 &(struct message){
			 .kind = MESSAGE_DONE, .call = call, .done = &body });
}

/* Returns the link to the leader, or NULL if there is no leader or no link. */
static struct peer_link *
leader_link(struct node *n)
{
	const char *id = consensus_leader(n);

	return id != NULL ? peers_to(n, id) : NULL;
}

static bool
relay_to_leader(struct node *n, const struct sender *from, uint64_t route,
		const void *p, size_t len)
{
	struct peer_link *l = leader_link(n);
	struct relay_body body = {
		.route = route,
		.trust = from->trust,
		.node_id = from->node_id,
		.manager = from->manager,
		.ip = from->ip,
		.message = { (uint8_t *)p, len },
	};

	if (l == NULL)
		return false;
	relay(n, l, &body);
	return true;
}

void
rpc_relay_gone(struct node *n, uint64_t link)
{
	struct peer_link *l = leader_link(n);

	if (l != NULL)
		relay(n, l,
		      &(struct relay_body){ .route = link, .gone = true });
}

/* Returns the link towards the leader, on which its answers arrive, too. NULL:
 * there is none, or this node is the leader. */
static struct peer_link *
path_to_leader(struct node *n)
{
	struct peer_link *l;

	if (n->phase == NODE_MANAGER)
		return n->controllers == NULL ? leader_link(n) : NULL;
	l = peers_find(n, n->session_link);
	return l != NULL && l->up && !l->closing ? l : NULL;
}

bool
rpc_send_leader(struct node *n, const struct message *m)
{
	struct sender self = self_sender(n);
	struct buf packed = { 0 };

	if (n->phase == NODE_MANAGER && n->controllers != NULL) {
		handle(n, &self, m);
		return true;
	}
	if (path_to_leader(n) == NULL)
		return false;
	if (n->phase != NODE_MANAGER) {
		peers_send(n, path_to_leader(n), m);
		return true;
	}
	message_pack(m, &packed);
	(void)relay_to_leader(n, &self, 0, packed.p, packed.len);
	buf_fini(&packed);
	return true;
}

/* ---- receiving ---------------------------------------------------------- */

static void
handle(struct node *n, const struct sender *from, const struct message *m)
{
	const struct rpc_rule *rule = rpc_rule(m->kind);

	check(rule != NULL);
	rule->handler(n, from, m);
}

/* Handles a message for the leader, or relays it if another manager leads. */
static void
to_leader(struct node *n, const struct sender *from, const struct message *m,
	  const void *p, size_t len)
{
	if (n->controllers != NULL)
		handle(n, from, m);
	else if (from->route.relayed ||
		 !relay_to_leader(n, from, from->route.link, p, len))
		rpc_done(n, from, m->call, -EAGAIN,
			 "the cluster has no leader at the moment");
}

/* Refuses a message. A removed node is notified even if it sent no call,
 * because it may not know that it was removed. */
static void
refuse(struct node *n, struct peer_link *l, const struct message *m,
       const char *why)
{
	bool removed = l->peer.trust != LINK_ANONYMOUS &&
		       is_removed(n, l->peer.node_id);
	struct done_body body = { .code = removed ? -ESTALE : -EACCES,
				  .err = why };

	if (m->call != 0 || removed)
		peers_send(n, l,
			   &(struct message){ .kind = MESSAGE_DONE,
					      .call = m->call,
					      .done = &body });
	peers_hang_up(n, l);
}

static struct sender
sender_of(const struct peer_link *l)
{
	struct sender s = { .route = { .link = l->id },
			    .trust = l->peer.trust,
			    .manager = l->is_manager };

	memcpy(s.node_id, l->peer.node_id, sizeof(s.node_id));
	memcpy(s.ip, l->peer.ip, sizeof(s.ip));
	return s;
}

static bool
is_about_claims(const struct message *m)
{
	return m->kind == MESSAGE_HELLO || m->kind == MESSAGE_CHALLENGE ||
	       m->kind == MESSAGE_CLAIM;
}

static void
deliver(struct node *n, const struct sender *from, const struct message *m,
	const void *p, size_t len)
{
	if (m->kind == MESSAGE_CLAIM && rivals_take_answer(n, from, m))
		return;
	if (rpc_rule(m->kind)->at == AT_LEADER)
		to_leader(n, from, m, p, len);
	else
		handle(n, from, m);
}

void
rpc_take(struct node *n, struct peer_link *l, const void *p, size_t len)
{
	struct rpc_self self = self_of(n);
	struct sender from = sender_of(l);
	struct message m;
	struct arena a;
	struct err e;
	const char *why;

	arena_init(&a);
	if (message_unpack(p, len, &a, &m, &e) < 0) {
		peers_hang_up(n, l);
		arena_fini(&a);
		return;
	}
	why = rpc_refusal(&self, &l->peer, m.kind);
	if (why == NULL && rpc_rule(m.kind)->at == AT_LEADER && len > RELAY_MAX)
		why = arena_printf(&a,
				   "the message has %zu bytes, and at most %d "
				   "can be relayed",
				   len, RELAY_MAX);
	if (why != NULL)
		refuse(n, l, &m, why);
	else if (!l->is_apart || is_about_claims(&m))
		deliver(n, &from, &m, p, len);
	if (m.kind == MESSAGE_REPLY)
		arena_wipe(&a); /* may have a secret */
	arena_fini(&a);
}

static void
on_hello(struct node *n, const struct sender *from, const struct message *m)
{
	struct peer_link *l = peers_find(n, from->route.link);
	const struct hello_body *h = m->hello;

	if (l == NULL || l->helloed)
		return;
	l->helloed = true;
	if (h->wire_version > WIRE_VERSION ||
	    refused_on_hello(n, l, h->version)) {
		peers_hang_up(n, l);
		return;
	}
	l->token = m->claim != NULL ? m->claim->token : 0;
	if (claim_takes_hello(n, l, m->claim) ||
	    rivals_hold_link(n, l, m->claim))
		return;
	l->raft_id = h->raft_id;
	l->gossip_port = h->gossip_port;
	l->forces = h->forces;
	l->release = str_empty(h->version) ? 0 : release_of_version(h->version);
	/* Only managers are believed about this node's address, since it is
	 * passed on to all nodes. */
	if (from->manager && h->seen != NULL &&
	    strlen(h->seen) < sizeof(n->reach.seen_ip))
		memcpy(n->reach.seen_ip, h->seen, strlen(h->seen) + 1);
	if (h->manager_addr != NULL && strlen(h->manager_addr) < LINK_ADDR_MAX)
		l->manager_addr = mem_strdup(h->manager_addr);
	peers_hello(n, l);
}

static void
on_more(struct node *n, const struct sender *from, const struct message *m)
{
	if (m->call != 0)
		forward_on_more(n, from, m);
	else
		feed_on_more(n, m);
}

/* ---- relay -------------------------------------------------------------- */

/* Receives the leader's answer, for a peer of this manager or for itself. */
static void
relay_back(struct node *n, const struct sender *from,
	   const struct relay_body *r)
{
	struct peer_link *l;
	struct message m;
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	if (r->route != 0) {
		l = peers_find(n, r->route);
		if (l != NULL && r->message.len > 0)
			peers_send_packed(n, l, r->message.p, r->message.len);
		return;
	}
	/* Treat the message as if it came over a link to the leader. */
	if (message_unpack(r->message.p, r->message.len, &a, &m, &e) == 0 &&
	    rpc_rule(m.kind) != NULL && m.kind != MESSAGE_RELAY &&
	    rpc_rule(m.kind)->at != AT_LEADER &&
	    (rpc_rule(m.kind)->from & FROM_MANAGER) != 0)
		handle(n, from, &m);
}

static void
set_text(char *to, size_t size, const char *text)
{
	snprintf(to, size, "%s", str_or(text, ""));
}

/* Receives a message for the leader from another manager, which has
 * authenticated the sender. */
static void
relay_in(struct node *n, const struct sender *from, const struct relay_body *r)
{
	struct rpc_self self = self_of(n);
	struct link_peer peer = { .trust = (enum link_trust)r->trust };
	struct sender origin = { .trust = peer.trust,
				 .manager = r->manager,
				 .route = { from->route.link, true,
					    r->route } };
	struct message m;
	owned(arena_fini) struct arena a = { 0 };
	struct err e;

	if (r->trust < LINK_ANONYMOUS || r->trust > LINK_EXPIRED ||
	    strlen(str_or(r->node_id, "")) > ID_LEN ||
	    strlen(str_or(r->ip, "")) >= IP_TEXT_MAX)
		return;
	set_text(origin.node_id, sizeof(origin.node_id), r->node_id);
	set_text(origin.ip, sizeof(origin.ip), r->ip);
	set_text(peer.node_id, sizeof(peer.node_id), r->node_id);
	set_text(peer.cluster_id, sizeof(peer.cluster_id), n->cluster_id);
	set_text(peer.role, sizeof(peer.role),
		 r->manager ? ROLE_NAME_MANAGER : ROLE_NAME_WORKER);
	if (message_unpack(r->message.p, r->message.len, &a, &m, &e) == 0 &&
	    rpc_refusal(&self, &peer, m.kind) == NULL &&
	    rpc_rule(m.kind)->at == AT_LEADER)
		to_leader(n, &origin, &m, r->message.p, r->message.len);
}

/* A demoted manager may only send its own messages. */
static bool
may_vouch(const struct node *n, const struct sender *from,
	  const struct relay_body *r)
{
	return roles_is_manager(n, from->node_id) ||
	       str_eq(r->node_id, from->node_id);
}

/* Returns true if the sender is no longer a manager. Its certificate may still
 * say so for a while. */
static bool
was_demoted(const struct node *n, const struct sender *from)
{
	const struct node_object *o =
		n->state != NULL
			? state_get(n->state, OBJECT_NODE, from->node_id)
			: NULL;

	return o != NULL && o->role != ROLE_MANAGER;
}

static void
on_relay(struct node *n, const struct sender *from, const struct message *m)
{
	const struct relay_body *r = m->relay;

	if (r->gone)
		rpc_route_down(
			n, &(struct route){ from->route.link, true, r->route });
	else if (r->trust != 0 && may_vouch(n, from, r))
		relay_in(n, from, r);
	else if (r->trust == 0 && !was_demoted(n, from))
		relay_back(n, from, r);
}

/* ---- calls -------------------------------------------------------------- */

struct call {
	struct list link; /* ordered by number, and so by age */
	uint64_t number, until_ms;
	/* The link on which the answer arrives; 0: this node leads. */
	uint64_t link_id;
	call_done done;
	void *ctx;
};

static void
call_end(struct node *n, struct call *c, const struct message *m,
	 const char *why)
{
	struct call copy = *c;

	list_remove(&c->link);
	mem_free(c);
	n->rpc.count--;
	copy.done(n, copy.ctx, m, why);
}

static struct call *
call_find(struct node *n, uint64_t number)
{
	list_each_of (struct call, c, &n->rpc.list)
		if (c->number == number)
			return c;
	return NULL;
}

uint64_t
rpc_call(struct node *n, const struct route *to, struct message *m,
	 uint64_t timeout_ms, call_done done, void *ctx)
{
	struct call *c = mem_new(sizeof(*c));
	const struct peer_link *l = to == NULL ? path_to_leader(n) : NULL;
	uint64_t number = ++n->rpc.next;

	c->number = m->call = number;
	c->until_ms = n->now.mono_ms + timeout_ms;
	c->done = done;
	c->ctx = ctx;
	list_append(&n->rpc.list, &c->link);
	n->rpc.count++;
	c->link_id = to != NULL ? to->link : l != NULL ? l->id : 0;
	if (to != NULL) {
		rpc_send(n, to, m);
	} else if (!rpc_send_leader(n, m)) {
		/* Fail in the next rpc_tick(), because the caller does not have
		 * the number yet. */
		c->until_ms = n->now.mono_ms;
	}
	return call_find(n, number) != NULL ? number : 0;
}

void
rpc_forget(struct node *n, uint64_t number)
{
	struct call *c = call_find(n, number);

	if (c == NULL)
		return;
	list_remove(&c->link);
	mem_free(c);
	n->rpc.count--;
}

bool
rpc_answer(struct node *n, const struct message *m)
{
	struct call *c = m->call != 0 ? call_find(n, m->call) : NULL;

	if (c == NULL)
		return false;
	call_end(n, c, m, m->kind == MESSAGE_DONE ? m->done->err : NULL);
	return true;
}

static void
on_done(struct node *n, const struct sender *from, const struct message *m)
{
	if (m->done->code == -ESTALE && !was_demoted(n, from))
		member_removed(n);
	(void)rpc_answer(n, m);
}

/* Fails the calls whose answers would arrive on that link. */
void
rpc_link_down(struct node *n, uint64_t link, const char *why)
{
	bool again = true;

	while (again) {
		again = false;
		list_each_of (struct call, c, &n->rpc.list) {
			if (c->link_id != link)
				continue;
			call_end(n, c, NULL, why);
			again = true;
			break;
		}
	}
}

/* Messages on a link that is being closed are dropped, and so is the answer. */
static bool
is_cut_off(const struct node *n, const struct call *c)
{
	const struct peer_link *l =
		c->link_id != 0 ? peers_find((struct node *)n, c->link_id)
				: NULL;

	return l != NULL && l->closing;
}

/* Returns why a call will have no answer, or NULL if it may have one. */
static const char *
call_failure(const struct node *n, const struct call *c)
{
	if (is_cut_off(n, c))
		return "the connection was closed before a response arrived";
	if (c->until_ms <= n->now.mono_ms)
		return "timed out waiting for a response";
	return NULL;
}

void
rpc_tick(struct node *n)
{
	bool again = true;

	while (again) {
		again = false;
		list_each_of (struct call, c, &n->rpc.list) {
			const char *why = call_failure(n, c);

			if (why == NULL)
				continue;
			call_end(n, c, NULL, why);
			again = true;
			break;
		}
	}
}

uint64_t
rpc_deadline(const struct node *n)
{
	uint64_t at = UINT64_MAX;

	list_each_of (const struct call, c, &n->rpc.list)
		at = min_u64(at, is_cut_off(n, c) ? 0 : c->until_ms);
	return at;
}

void
rpc_init(struct node *n)
{
	list_init(&n->rpc.list);
}

void
rpc_fini(struct node *n)
{
	list_each_safe (it, tmp, &n->rpc.list)
		mem_free(container_of(it, struct call, link));
	list_init(&n->rpc.list);
	n->rpc.count = 0;
}
