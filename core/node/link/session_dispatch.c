/*
 * session_dispatch.c - connects the dispatcher (core/dispatcher/dispatcher.h)
 * to the links: passes it the received messages, and sends what it outputs.
 * Output for this node's own agent is passed on without packing.
 */
#include <errno.h>

#include "core/api/state_backup.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/manager/ca.h"
#include "core/manager/pull_auth.h"
#include "core/manager/node_grace.h"
#include "core/model/host/encryption.h"
#include "core/node/member/member.h"

#define NO_LEADER UINT64_MAX

/* ---- received messages -------------------------------------------------- */

static struct dispatcher_from
from_of(const struct sender *from, const struct message *m)
{
	return (struct dispatcher_from){ from->node_id, from->route, m->call };
}

static bool
has_none(struct node *n, const struct sender *from, const struct message *m)
{
	if (n->dispatcher != NULL)
		return false;
	rpc_done(n, from, m->call, -EAGAIN,
		 "the cluster has no leader at the moment");
	return true;
}

/* Returns the address at which a node that advertises none is seen. */
static const char *
seen_at(struct node *n, const struct sender *from)
{
	const struct peer_link *l = peers_find(n, from->route.link);

	if (from->ip[0] != '\0' || l == NULL)
		return from->ip;
	return l->peer.ip; /* a manager's own, unrelayed message */
}

/* Stores the leader's own address, which only the leader reports. Addresses of
 * other managers are seen on their links (roles_seen()). */
static void
own_address(struct node *n, const struct sender *from, const char *addr)
{
	owned(arena_fini) struct arena a = { 0 };

	if (from->route.link != 0 || n->reach.manager_addr[0] == '\0')
		return;
	if (n->reach.manager_addr[0] != ':' || !str_empty(addr))
		dispatcher_manager_at(
			n->dispatcher, n->node_id,
			roles_addr(n->reach.manager_addr, addr, &a));
}

static void
take_measured(struct node *n, const char *node_id,
	      const struct node_usage *usage, int disk)
{
	if (usage != NULL && n->controllers != NULL)
		controllers_usage(n->controllers, node_id, usage, n->now);
	dispatcher_disk(n->dispatcher, node_id, (enum disk_level)disk,
			usage != NULL ? usage->volumes_level : 0);
}

void
dispatch_on_session(struct node *n, const struct sender *from,
		    const struct message *m)
{
	const struct session_body *b = m->session;
	struct dispatcher_from f = from_of(from, m);
	struct dispatcher_hello h = {
		.token = m->claim != NULL ? m->claim->token : 0,
		.description = &b->description,
		.addr = str_or(b->addr, seen_at(n, from)),
		.gossip_port = b->gossip_port,
		.has = { b->assigned, b->checksum },
		.data_addr = b->data_addr,
		.data_mtu = b->data_mtu,
		.used_subnets = b->used_subnets,
		.load_balancer = b->load_balancer,
		.esp_epoch = b->esp_epoch,
		.has_tables = from->manager,
	};
	struct topic_set reports;

	if (has_none(n, from, m) || rivals_hold_session(n, from, m) ||
	    !topics_read_reports(n, from, m, &reports))
		return;
	/* A refused request may be late, and its reports old. */
	if (!dispatcher_session(n->dispatcher, &f, &h, n->now))
		return;
	topics_take_reports(n, from->node_id, &reports);
	controllers_volume_session(n->controllers, from->node_id);
	take_measured(n, from->node_id, b->usage, b->disk);
	own_address(n, from, h.addr);
}

void
dispatch_on_heartbeat(struct node *n, const struct sender *from,
		      const struct message *m)
{
	const struct heartbeat_body *b = m->heartbeat;
	struct dispatcher_from f = from_of(from, m);
	struct topic_set reports;

	if (has_none(n, from, m) || !topics_read_reports(n, from, m, &reports))
		return;
	dispatcher_heartbeat(n->dispatcher, &f, b->session, n->now);
	take_measured(n, from->node_id, b->usage, b->disk);
	/* A heartbeat of an earlier session may be late, and its reports old.
	 */
	if (!dispatcher_has_session(n->dispatcher, from->node_id, b->session))
		return;
	topics_take_reports(n, from->node_id, &reports);
	topics_order_images(n, from->node_id, b->session, b->disk_used);
}

void
dispatch_on_statuses(struct node *n, const struct sender *from,
		     const struct message *m)
{
	const struct statuses_body *b = m->statuses;
	struct dispatcher_from f = from_of(from, m);

	if (!has_none(n, from, m))
		dispatcher_statuses(n->dispatcher, &f, b->session, b->items.v,
				    b->items.count);
}

void
dispatch_on_applied(struct node *n, const struct sender *from,
		    const struct message *m)
{
	struct dispatcher_from f = from_of(from, m);

	if (!has_none(n, from, m))
		dispatcher_applied(n->dispatcher, &f, m->applied->session,
				   m->applied->ack);
}

void
dispatch_changes(struct node *n, const struct changes *changes)
{
	if (n->dispatcher != NULL)
		dispatcher_changed(n->dispatcher, changes, n->now);
}

void
dispatch_route_down(struct node *n, const struct route *r)
{
	if (n->dispatcher != NULL)
		dispatcher_route_down(n->dispatcher, r, n->now);
}

bool
dispatch_route(struct node *n, const char *node_id, struct route *ret)
{
	return n->dispatcher != NULL &&
	       dispatcher_route(n->dispatcher, node_id, ret);
}

/* Tells the leader about a closed link to another manager, which it cannot see
 * itself. */
void
dispatch_link_down(struct node *n, const struct peer_link *l)
{
	if (n->dispatcher != NULL)
		dispatch_route_down(n, &(struct route){ .link = l->id });
	else if (n->phase == NODE_MANAGER && l->use == USE_INBOUND &&
		 !l->is_manager && l->peer.trust == LINK_VERIFIED)
		rpc_relay_gone(n, l->id);
}

/* ---- sent messages ------------------------------------------------------ */

static void
send_settings(struct node *n, const struct route *to,
	      const struct dispatcher_out *o)
{
	const struct dispatcher_settings *s = &o->settings;
	struct settings_body b = {
		.session = o->session,
		.heartbeat_ns = s->heartbeat_ns,
		.managers = { s->managers, s->manager_count },
		.gossip = { s->gossip, s->gossip_count },
		.gossip_full = s->gossip_full,
		.manager = s->node->role == ROLE_MANAGER,
		.renew = s->node->renew,
		.spec = s->node->spec,
		.forces = force_new_cluster_known(n),
		.on_hold = hold_is_on(n->state),
		.extra_ms = node_grace_extra_ms(n->state),
	};
	struct message m = { .kind = MESSAGE_SETTINGS,
			     .call = o->call,
			     .settings = &b,
			     .release = RELEASE_THIS };

	if (o->call != 0)
		logs_new_session(n, s->node->head.id);
	n->has_held_sessions |= b.on_hold;
	topics_put_orders(n, s->node->head.id, &m);
	if (s->cluster != NULL) {
		b.keys.v = s->cluster->gossip_keys.v;
		b.keys.count = s->cluster->gossip_keys.count;
		b.roots = ca_roots(s->cluster, &n->step.arena);
		b.data_path_port = s->cluster->data_path_port;
		b.encryption = encryption_of(s->cluster);
		b.esp_keys.v = s->cluster->esp_keys.v;
		b.esp_keys.count = s->cluster->esp_keys.count;
		n->step.secret = true;
	}
	rpc_send(n, to, &m);
}

static const char *
auth_of(struct node *n, const struct task *t)
{
	owned(arena_wipe) struct arena a = { 0 };
	const char *auth = pull_auth_of(n->state, t, &a);

	if (auth == NULL)
		return NULL;
	n->step.secret = true;
	return arena_strdup(&n->step.arena, auth);
}

static void
pack_tasks(struct node *n, const struct dispatcher_assign *a,
	   struct arena *arena, struct assign_body *b)
{
	struct packed_task *v = arena_array(arena, a->task_count, sizeof(*v));

	for (size_t i = 0; i < a->task_count; i++) {
		struct buf packed = { 0 };

		object_pack(a->tasks[i], &packed);
		v[i].object.p = arena_dup(arena, packed.p, packed.len);
		v[i].object.len = packed.len;
		buf_fini(&packed);
		v[i].registry_auth = auth_of(n, a->tasks[i]);
	}
	b->tasks.v = v;
	b->tasks.count = (uint32_t)a->task_count;
}

static void
send_assign(struct node *n, const struct route *to,
	    const struct dispatcher_out *o)
{
	const struct dispatcher_assign *a = &o->assign;
	struct assign_body b = {
		.session = o->session,
		.number = a->number,
		.full = a->full,
		.more = a->more,
		.gone_networks = a->gone_networks,
		.removed_items = a->removed_items,
		.removed = a->removed,
		.drained = a->drained,
		.items = a->items,
		.ack = a->ack,
		.count = a->after.count,
		.checksum = a->after.sum,
	};
	owned(arena_fini) struct arena arena = { 0 };

	if (to->link == 0) {
		for (size_t i = 0; i < a->task_count; i++)
			work_auth_put(n, a->tasks[i]->head.id,
				      auth_of(n, a->tasks[i]));
		session_assign(n, o->session, a);
		return;
	}
	pack_tasks(n, a, &arena, &b);
	rpc_send(n, to,
		 &(struct message){ .kind = MESSAGE_ASSIGN, .assign = &b });
}

static void
send_heartbeat(struct node *n, const struct route *to,
	       const struct dispatcher_out *o)
{
	struct heartbeat_body b = { .session = o->session,
				    .period_ns = o->period_ns };

	rpc_send(n, to,
		 &(struct message){ .kind = MESSAGE_HEARD,
				    .call = o->call,
				    .heartbeat = &b });
}

static void
send_out(struct node *n, const struct dispatcher_out *o)
{
	struct route to = o->route;

	switch (o->what) {
	case DISPATCH_SETTINGS:
		send_settings(n, &to, o);
		return;
	case DISPATCH_ASSIGN:
		if (!hold_is_on(n->state))
			send_assign(n, &to, o);
		return;
	case DISPATCH_HEARTBEAT:
		send_heartbeat(n, &to, o);
		return;
	case DISPATCH_DONE:
		rpc_done(n, &(struct sender){ .route = to }, o->call, o->code,
			 o->why);
		return;
	case DISPATCH_LOST:
		rpc_send(n, &to,
			 &(struct message){ .kind = MESSAGE_SESSION_LOST });
		return;
	}
	unreachable();
}

/* ---- leadership --------------------------------------------------------- */

void
dispatch_fini(struct node *n)
{
	dispatcher_free(n->dispatcher);
	n->dispatcher = NULL;
}

void
dispatch_update_leadership(struct node *n)
{
	const char *before;
	uint64_t heard_ms;

	if (n->controllers == NULL) {
		dispatch_fini(n);
	} else if (n->dispatcher == NULL) {
		n->dispatcher = dispatcher_new(n->state, &n->rand_state,
					       n->node_id, n->now);
		before = consensus_followed(n, &heard_ms);
		/* It may have been alive until its next heartbeat was due. */
		heard_ms += n->member.heartbeat_ms ?: RAFT_HEARTBEAT_MS;
		if (before != NULL)
			dispatcher_led(n->dispatcher, before,
				       min_u64(heard_ms, n->now.mono_ms));
		alive_report(n);
	}
}

static uint64_t
leader_link(struct node *n)
{
	const char *id = consensus_leader(n);
	const struct peer_link *l;

	if (n->dispatcher != NULL)
		return 0;
	l = id != NULL ? peers_to(n, id) : NULL;
	return l != NULL ? l->id : NO_LEADER;
}

/* Tells the workers connected to this manager when the leader, or the path to
 * it, has changed. They would only notice with their next heartbeat. */
static void
notify_workers(struct node *n)
{
	uint64_t link = leader_link(n);

	if (n->phase != NODE_MANAGER || link == NO_LEADER ||
	    link == n->notified_leader_link)
		return;
	n->notified_leader_link = link;
	for (size_t i = 0; i < n->peers.count; i++) {
		struct peer_link *l = n->peers.links[i];

		if (l->use == USE_INBOUND && !l->is_manager &&
		    l->peer.trust == LINK_VERIFIED)
			peers_send(n, l,
				   &(struct message){
					   .kind = MESSAGE_SESSION_LOST });
	}
}

/* The nodes of held sessions received no assignments. A new session delivers
 * all of them. */
static void
end_held_sessions(struct node *n)
{
	struct object_span all = state_all(n->state, OBJECT_NODE);
	struct route to;

	for (size_t i = 0; n->has_held_sessions && i < all.count; i++)
		if (dispatch_route(n, ((const struct object *)all.v[i])->id,
				   &to))
			rpc_send(n, &to,
				 &(struct message){
					 .kind = MESSAGE_SESSION_LOST });
	n->has_held_sessions = false;
}

static void
knock(struct node *n)
{
	const struct strings all =
		dispatcher_knocks(n->dispatcher, n->now, &n->step.arena);

	for (uint32_t i = 0; i < all.count; i++)
		alive_order(n, &(struct gossip_order){ .verb = GOSSIP_KNOCK,
						       .addr = all.v[i] });
}

void
dispatch_step(struct node *n)
{
	struct dispatcher_out o;

	notify_workers(n);
	if (n->dispatcher == NULL)
		return;
	knock(n);
	dispatcher_tick(n->dispatcher, n->now);
	if (!hold_is_on(n->state)) {
		end_held_sessions(n);
		topics_order_volumes(n);
	}
	if (feature_take_new_orders(n->controllers))
		dispatcher_want_all(n->dispatcher);
	while (dispatcher_next(n->dispatcher, n->now, &o))
		send_out(n, &o);
	work_drain(n);
}

uint64_t
dispatch_deadline(const struct node *n)
{
	return n->dispatcher != NULL ? dispatcher_deadline(n->dispatcher)
				     : UINT64_MAX;
}

/* ---- changes ------------------------------------------------------------ */

bool
dispatch_has_tx(const struct node *n)
{
	return n->dispatcher != NULL && dispatcher_has_tx(n->dispatcher);
}

void
dispatch_tx(struct node *n, struct tx *tx)
{
	dispatcher_tx(n->dispatcher, n->controllers, n->now, CHUNK_OPS_MAX, tx);
}

void
dispatch_tx_done(struct node *n, bool applied)
{
	if (n->dispatcher != NULL)
		dispatcher_tx_done(n->dispatcher, applied);
}
