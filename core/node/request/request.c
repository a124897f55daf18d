/* request.c - passes API requests to the part that answers them. Every request
 * is answered exactly once, unless its client disconnects. */
#include <errno.h>

#include "core/api/receipt.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/node/link/refused.h"
#include "core/node/link/session.h"
#include "core/model/naming.h"
#include "core/node/member/identity_addr.h"
#include "core/node/member/member.h"
#include "core/node/member/restore.h"
#include "core/node/request/logs_resume.h"
#include "core/node/request/request.h"
#include "core/protocol/socket_scope.h"

#define NOT_IN_SWARM                                                           \
	"This node is not a swarm manager. Use \"docker swarm init\" or "      \
	"\"docker swarm join\" to connect this node to swarm and try again."
#define A_WORKER                                                               \
	"This node is not a swarm manager. Worker nodes can't be used to "     \
	"view or modify cluster state. Please run this command on a manager "  \
	"node or promote the current node to a manager."
#define LOCKED                                                                 \
	"Swarm is encrypted and needs to be unlocked before it can be used. "  \
	"Please use \"docker swarm unlock\" to unlock it."
#define ON_ITS_WAY                                                             \
	"This node is creating or joining a swarm: try again in a moment"
#define LEAVING "This node is leaving the swarm"
#define OTHER_REQUEST                                                          \
	"the Idempotency-Key %s was used for another request: each request "   \
	"needs its own key"
#define ALREADY_MEMBER                                                         \
	"This node is already part of a swarm. Use \"docker swarm leave\" to " \
	"leave this swarm and join another one."
#define STILL_JOINING                                                          \
	"This node is already creating or joining a swarm: wait until that "   \
	"has finished"

static const char *
local_state(const struct node *n)
{
	switch (n->phase) {
	case NODE_OUTSIDE:
		return "inactive";
	case NODE_MANAGER:
		return n->member.joining ? "pending" : "active";
	case NODE_WORKER:
	case NODE_LEAVING:
		return "active";
	case NODE_JOINING:
		return "pending";
	case NODE_LOCKED:
		return "locked";
	}
	unreachable();
}

static void
known_managers(struct node *n, struct control_env *env)
{
	const struct known_managers *known = identity_managers(n);
	struct control_manager *v =
		arena_array(&n->step.arena, known->v.count, sizeof(*v));

	for (uint32_t i = 0; i < known->v.count; i++)
		v[i] = (struct control_manager){ known->v.v[i].node_id,
						 known->v.v[i].addr };
	env->managers = v;
	env->manager_count = known->v.count;
}

static void
count_containers(const struct node *n, struct control_env *env)
{
	struct container_counts c = agent_count(n->agent);

	env->containers = c.all;
	env->containers_running = c.running;
	env->containers_frozen = c.frozen;
}

struct control_env
request_env(struct node *n)
{
	struct control_env env = { .state = n->state,
				   .controllers = n->controllers,
				   .now = n->now,
				   .rand_state = &n->rand_state,
				   .version = n->host.version,
				   .needs = n->disk.needs,
				   .root_dir = n->host.root_dir,
				   .runtime = n->host.runtime,
				   .kernel_version = n->host.kernel_version,
				   .load_balancer = n->host.load_balancer,
				   .registries = n->host.registries,
				   .cluster_registries = session_registries(n),
				   .operating_system = n->host.operating_system,
				   .default_addr = n->host.default_addr,
				   .description = &n->host.description };

	if (n->node_id[0] != '\0' && n->phase != NODE_JOINING)
		env.node_id = n->node_id;
	env.local_state = local_state(n);
	env.images = n->host.image_count;
	env.node_addr = identity_host(n);
	if (n->reach.data_addr[0] == '\0' && ip_text_is_public(env.node_addr))
		env.private_addrs =
			addr_private(&n->host.addrs, &n->step.arena);
	env.trouble = identity_trouble(n);
	if (env.trouble == NULL)
		env.trouble = data_path_trouble(n, &n->step.arena);
	env.path_untested = data_path_is_untested(n);
	rivals_fill_env(n, &env);
	clocks_fill_env(n, &env);
	refused_fill_env(n, &env);
	if (env.trouble == NULL && env.refused.count > 0 && !session_is_open(n))
		env.trouble = env.refused.v[0].why;
	if (n->phase == NODE_WORKER)
		known_managers(n, &env);
	if (n->phase == NODE_MANAGER && !n->member.joining &&
	    env.trouble == NULL && consensus_leader(n) == NULL)
		env.trouble = "The swarm does not have a leader: more than "
			      "half of its managers must be reachable";
	if (clocks_trouble(n) != NULL)
		env.trouble = arena_printf(
			&n->step.arena, "%s%s%s", str_or(env.trouble, ""),
			env.trouble != NULL ? "; " : "", clocks_trouble(n));
	if (n->agent != NULL)
		count_containers(n, &env);
	return env;
}

/* People count the reachable managers before they stop one. So a learner, which
 * has no vote yet, is not among them. */
static enum reachability
reachability_of(struct node *n, const struct node_object *o)
{
	struct raft_peer_status peer;

	if (peers_to(n, o->head.id) == NULL)
		return REACH_UNREACHABLE;
	if (n->controllers == NULL)
		return REACH_REACHABLE;
	if (raft_peer_status(n->raft, o->raft_id, &peer) < 0 || !peer.active)
		return REACH_UNREACHABLE;
	return peer.learner ? REACH_UNKNOWN : REACH_REACHABLE;
}

static void
view_member(struct node *n, const struct node_object *o,
	    struct control_member *ret)
{
	bool self = str_eq(o->head.id, n->node_id);

	*ret = (struct control_member){
		.node_id = o->head.id,
		.leader = self && n->controllers != NULL,
		.reachability = self ? REACH_REACHABLE : reachability_of(n, o),
		.voters = consensus_voters(n),
	};
	if (n->controllers == NULL)
		return;
	ret->may_go = raft_can_remove(n->raft, self ? n->raft_id : o->raft_id,
				      &ret->answer, &ret->needed) != -EPERM;
}

static void
view_heard(struct node *n, struct control_env *env)
{
	for (size_t i = 0;
	     n->state != NULL && i < state_count(n->state, OBJECT_NODE); i++) {
		const struct node_object *o =
			state_at(n->state, OBJECT_NODE, i);

		if (o->status.state == NODE_DOWN &&
		    alive_is_heard(n, o->head.id))
			*array_push(&env->heard, &n->step.arena) = o->head.id;
	}
}

/* Adds what the tables do not say about the managers. */
static void
view_members(struct node *n, struct control_env *env)
{
	struct control_member *v;
	size_t count = 0;

	view_heard(n, env);
	v = arena_array(&n->step.arena, RAFT_MEMBERS_MAX, sizeof(*v));
	state_each (struct node_object, o, n->state, OBJECT_NODE) {
		/* After a forced new cluster the tables do not have this node's
		 * new raft ID immediately. */
		if ((str_eq(o->head.id, n->node_id) ||
		     (o->raft_id != 0 &&
		      raft_is_member(n->raft, o->raft_id))) &&
		    count < RAFT_MEMBERS_MAX)
			view_member(n, o, &v[count++]);
	}
	env->members = v;
	env->member_count = count;
}

/* A host behind NAT never has its public address. */
const char *
request_rejoin_advice(struct node *n)
{
	const struct node_object *o =
		n->state != NULL ? state_get(n->state, OBJECT_NODE, n->node_id)
				 : NULL;
	const char *was = o != NULL ? str_or(o->status.addr, "") : "";

	if (!addr_is_foreign(was, &n->host.addrs) ||
	    (ip_text_is_public(was) &&
	     !ip_text_is_public(str_or(n->host.default_addr, ""))))
		return NULL;
	return arena_printf(&n->step.arena,
			    "%s no longer has the address %s. If all managers "
			    "have new addresses, run this on all but one, with "
			    "the new address of that one: swarm join --rejoin "
			    "ADDRESS",
			    node_name(o), was);
}

static void
view_out_of_reach(struct node *n, struct control_env *env)
{
	state_each (struct node_object, o, n->state, OBJECT_NODE)
		if (!str_eq(o->head.id, n->node_id) &&
		    peers_to(n, o->head.id) == NULL &&
		    !alive_is_heard(n, o->head.id))
			*array_push(&env->out_of_reach, &n->step.arena) =
				o->head.id;
}

struct control_env
request_env_for_problems(struct node *n)
{
	struct control_env env = request_env(n);
	uint64_t lost_ms = n->journal.lost_ms;

	view_members(n, &env);
	env.leaderless = n->controllers == NULL;
	if (!env.leaderless)
		return env;
	env.rejoin_advice = request_rejoin_advice(n);
	view_out_of_reach(n, &env);
	if (lost_ms != 0)
		env.leaderless_since =
			n->now.wall_ns -
			(int64_t)(n->now.mono_ms - lost_ms) * NS_PER_MS;
	return env;
}

/* ---- answers ------------------------------------------------------------ */

/* Adds the receipt to the transaction of the change, so that neither exists
 * alone. */
static void
add_receipt(struct proposal *p, const struct request *r,
	    struct control_reply *reply)
{
	if (str_empty(r->key) || !op_has_receipt(r->op))
		return;
	receipt_put(&reply->tx, r, reply->status, reply->body.p,
		    reply->body.len);
	p->key = mem_strdup(r->key);
}

static bool
is_own(const struct request *r)
{
	return r->id != 0 && (r->id & REQUEST_FOREIGN) == 0;
}

/* Keeps a copy of a local client's request. It is retried if the object was
 * changed concurrently, or if another manager becomes leader. Other managers
 * keep copies of the requests that they forward. */
static struct proposal *
proposal_for(struct node *n, const struct request *r,
	     struct control_reply *reply)
{
	struct proposal *p = proposal_new(PROPOSAL_REQUEST);
	bool own = is_own(r);
	bool kept = own && consensus_voters(n) > 1;

	p->op = r->op;
	p->request_id = r->id;
	if (own)
		p->again = waiter_new(n, r);
	add_receipt(p, kept ? &p->again->request : r, reply);
	p->status = reply->status;
	p->body = reply->body;
	reply->body = (struct buf){ 0 };
	reply->tx.wall_ns = n->now.wall_ns;
	return p;
}

static void
propose_for(struct node *n, const struct request *r,
	    struct control_reply *reply)
{
	struct proposal *p;
	struct err e;
	int code;

	if (space_refuses(n, r->id, &reply->tx))
		return;
	if (n->changes.count >= PROPOSALS_MAX) {
		effect_error(n, r->id, 503,
			     "%d changes are already waiting for the disk: try "
			     "again later",
			     PROPOSALS_MAX);
		return;
	}
	p = proposal_for(n, r, reply);
	code = change_propose(n, &reply->tx, p, &e);
	if (code == 0)
		return;
	if (code == -EAGAIN) {
		request_again(n, r->id, p->again, false);
		p->again = NULL;
	} else {
		effect_error(n, r->id, 503, "%s", e.msg);
	}
	proposal_free(n, p);
}

bool
request_receipt(struct node *n, uint64_t request_id, const char *key)
{
	const struct receipt *o = state_get(n->state, OBJECT_RECEIPT, key);
	struct buf body = { 0 };

	if (o == NULL)
		return false;
	buf_put(&body, o->body.p, o->body.len);
	effect_reply(n, request_id, (int)o->status, &body);
	buf_fini(&body);
	return true;
}

/* Answers from the receipt if the request was executed before under the same
 * key. Returns false if it was not. */
static bool
was_done(struct node *n, const struct request *r)
{
	const struct receipt *o;

	if (str_empty(r->key) || !op_has_receipt(r->op))
		return false;
	o = receipt_find(n->state, r);
	if (o == NULL)
		return false;
	if (receipt_is_of(o, r))
		return request_receipt(n, r->id, r->key);
	effect_error(n, r->id, 422, OTHER_REQUEST, r->key);
	return true;
}

/*
 * Returns true if a pending change may conflict with this one in a way that
 * object versions do not reveal: one request starts to use a network or a
 * secret while another deletes it.
 */
static bool
crosses_another(const struct node *n, enum op op)
{
	unsigned both = OP_USES_AND_REMOVES_PARTS;
	unsigned parts = op_row(op)->parts, other;

	if (parts == 0)
		return false;
	list_each_of (const struct proposal, p, &n->changes.list) {
		if (p->kind != PROPOSAL_REQUEST)
			continue;
		other = op_row(p->op)->parts;
		if (other != 0 && (parts | other) == both)
			return true;
	}
	return false;
}

void
request_control(struct node *n, const struct request *r,
		const struct control_secrets *secrets,
		struct control_page *page, struct control_reply *ret)
{
	struct control_env env = request_env(n);

	env.secrets = secrets;
	env.page = page;
	env.changed = n->overviews.changed;
	if (is_own(r))
		env.egress_subnet = n->host.egress_subnet;
	if (op_row(r->op)->sees_managers && n->controllers != NULL)
		view_members(n, &env);
	control_request(&env, r, ret);
	hold_check(n->state, ret);
}

static void
decide_later(struct node *n, const struct request *r)
{
	request_again(n, r->id, is_own(r) ? waiter_new(n, r) : NULL, false);
}

void
request_decide(struct node *n, const struct request *r,
	       const struct control_secrets *secrets)
{
	struct control_page page = { .piece = LISTS_PIECE };
	struct control_reply reply = { 0 };

	if (was_done(n, r) || overview_waits(n, r))
		return;
	if (crosses_another(n, r->op)) {
		decide_later(n, r);
		return;
	}
	request_control(n, r, secrets, &page, &reply);
	if (reply.zone[0] != '\0')
		controllers_want_zone(n->controllers, reply.zone);
	if (control_page_is_open(&page))
		lists_add(n, r, &page, &reply.body);
	else if (reply.later || reply.zone[0] != '\0')
		decide_later(n, r);
	else if (reply.propose)
		propose_for(n, r, &reply);
	else if (overview_postpone(n, r, reply.again_ms))
		buf_clear(&reply.body);
	else if (op_is_for_leader(r->op) && n->phase == NODE_MANAGER)
		consensus_reply(n, r, reply.status, &reply.body);
	else
		effect_reply(n, r->id, reply.status, &reply.body);
	control_page_fini(&page);
	control_reply_fini(&reply);
}

bool
request_answer_leaderless(struct node *n, const struct request *r)
{
	struct control_reply reply = { 0 };
	struct control_env env;

	if (!op_row(r->op)->leaderless || n->member.removed ||
	    state_cluster(n->state) == NULL)
		return false;
	env = request_env_for_problems(n);
	control_request(&env, r, &reply);
	effect_reply(n, r->id, reply.status, &reply.body);
	control_reply_fini(&reply);
	return true;
}

/* A node that does not answer would not answer about its containers either. */
static struct agent_tasks
reachable_tasks(struct node *n)
{
	struct object_span all = state_all(n->state, OBJECT_TASK);
	const struct task **v =
		arena_array(&n->step.arena, all.count, sizeof(*v));
	size_t count = 0;

	for (size_t i = 0; i < all.count; i++)
		if (state_task_runs(n->state, all.v[i]))
			v[count++] = all.v[i];
	return (struct agent_tasks){ v, count };
}

static void
containers(struct node *n, const struct request *r)
{
	struct buf body = { 0 };
	int status;

	if (n->agent != NULL) {
		status = n->state != NULL && r->params.cluster
				 ? agent_containers_with(n->agent, r,
							 reachable_tasks(n),
							 n->now, &body)
				 : agent_containers(n->agent, r, n->now, &body);
		effect_reply(n, r->id, status, &body);
	} else if (r->op == OP_CONTAINER_LIST) {
		buf_puts(&body, "[]");
		effect_reply(n, r->id, 200, &body);
	} else {
		effect_error(n, r->id, 404, "No such container: %s", r->target);
	}
	buf_fini(&body);
}

static void
enter(struct node *n, const struct request *r)
{
	if (n->phase == NODE_JOINING)
		effect_error(n, r->id, 503, STILL_JOINING);
	else if (n->phase == NODE_MANAGER && r->op == OP_SWARM_INIT &&
		 member_force(n, r))
		return;
	else if ((n->phase == NODE_MANAGER || n->phase == NODE_WORKER) &&
		 r->op == OP_SWARM_JOIN && rejoin_start(n, r))
		return;
	else if (n->phase != NODE_OUTSIDE)
		effect_error(n, r->id, 503, ALREADY_MEMBER);
	else if (r->op == OP_SWARM_INIT)
		init_start(n, r);
	else if (r->op == OP_BACKUP_UPLOAD)
		restore_upload(n, r);
	else
		join_start(n, r);
}

static void
refuse_unlock(struct node *n, const struct request *r)
{
	effect_error(n, r->id, 409, "swarm is not locked");
}

/* The handlers of operations whose row has OP_AT_NODE. */
static void (*const handlers[OP_END])(struct node *n,
				      const struct request *r) = {
	[OP_EVENTS] = watch_events,
	[OP_WATCH] = watch_objects,
	[OP_SWARM_INIT] = enter,
	[OP_SWARM_JOIN] = enter,
	[OP_BACKUP_UPLOAD] = enter,
	[OP_BACKUP_CREATE] = swarm_backup,
	[OP_SWARM_LEAVE] = member_leave,
	[OP_SWARM_UPDATE] = swarm_update,
	[OP_SWARM_UNLOCK] = refuse_unlock,
	[OP_SWARM_DOCTOR] = doctor_ask,
	[OP_STACK_LOGS] = watch_logs,
	[OP_ROUTE_LOGS] = watch_logs,
	[OP_SERVICE_LOGS] = watch_logs,
	[OP_TASK_LOGS] = watch_logs,
	[OP_CONTAINER_LIST] = containers,
	[OP_CONTAINER_INSPECT] = containers,
	[OP_CONTAINER_LOGS] = watch_container_logs,
	[OP_CONTAINER_START] = container_change,
	[OP_CONTAINER_STOP] = container_change,
	[OP_CONTAINER_RESTART] = container_change,
	[OP_CONTAINER_KILL] = container_kill,
	[OP_CONTAINER_PAUSE] = container_pause,
	[OP_CONTAINER_UNPAUSE] = container_pause,
	[OP_CONTAINER_WAIT] = container_wait,
	[OP_CONTAINER_CREATE] = container_create,
	[OP_CONTAINER_REMOVE] = container_remove,
	[OP_CONTAINER_RENAME] = container_edit,
	[OP_CONTAINER_UPDATE] = container_edit,
	[OP_CONTAINER_PRUNE] = container_prune,
	[OP_NETWORK_CONNECT] = attach_take,
	[OP_NETWORK_DISCONNECT] = attach_take,
	[OP_IMAGE_SOURCES] = share_take,
	[OP_CERT_ADD] = swarm_cert_add,
};

void
request_answer(struct node *n, const struct request *r)
{
	if (!admit_on_leader(n, r))
		return;
	if (op_row(r->op)->at == OP_AT_CONTROL) {
		request_decide(n, r, NULL);
		return;
	}
	check(op_row(r->op)->at == OP_AT_NODE);
	if (handlers[r->op] != NULL)
		handlers[r->op](n, r);
	else if (!features_take_request(n, r))
		unreachable();
}

/* ---- entry points ------------------------------------------------------- */

void
request_refuse(struct node *n, uint64_t request_id)
{
	const char *why = NOT_IN_SWARM;

	switch (n->phase) {
	case NODE_OUTSIDE:
	case NODE_MANAGER:
		break;
	case NODE_WORKER:
		why = A_WORKER;
		break;
	case NODE_LEAVING:
		why = LEAVING;
		break;
	case NODE_JOINING:
		why = ON_ITS_WAY;
		break;
	case NODE_LOCKED:
		why = LOCKED;
		break;
	}
	effect_error(n, request_id, 503, "%s", why);
}

static void
wait_for_leader(struct node *n, const struct request *r)
{
	if (n->disk.full && consensus_voters(n) <= 1)
		effect_disk_full(n, r->id);
	else
		waiter_queue(n, waiter_new(n, r));
}

/* Every node has its own network "bridge", so the leader cannot answer for
 * it. */
static bool
is_about_bridge(const struct request *r)
{
	return r->op == OP_NETWORK_INSPECT && str_eq(r->target, "bridge");
}

static void
show_bridge(struct node *n, const struct request *r)
{
	struct control_env env = request_env(n);
	struct control_reply reply = { 0 };

	env.egress_subnet = n->host.egress_subnet;
	control_request(&env, r, &reply);
	effect_reply(n, r->id, reply.status, &reply.body);
	control_reply_fini(&reply);
}

void
request_take(struct node *n, const struct request *r)
{
	enum op_by by = op_row(r->op)->by;

	check(r->id != 0 && (r->id & REQUEST_FOREIGN) == 0);
	if (n->phase == NODE_LOCKED && locked_takes(n, r))
		return;
	r = resume_begin(n, r);
	if (by == OP_BY_ASKED)
		request_answer(n, r);
	else if (is_about_bridge(r))
		show_bridge(n, r);
	else if (n->phase == NODE_WORKER && op_row(r->op)->from_workers)
		(void)attach_ask(n, r, NULL);
	else if (n->phase != NODE_MANAGER && by == OP_BY_LEADER_OR_ASKED)
		request_answer(n, r);
	else if (n->phase != NODE_MANAGER)
		request_refuse(n, r->id);
	else if (n->controllers != NULL && list_empty(&n->forward.waiters))
		request_answer(n, r);
	else
		wait_for_leader(n, r);
}

void
request_gone(struct node *n, uint64_t request_id)
{
	change_forget(n, request_id);
	consensus_forget_read(n, request_id);
	watch_gone(n, request_id);
	init_gone(n, request_id);
	join_gone(n, request_id);
	rejoin_gone(n, request_id);
	swarm_update_gone(n, request_id);
	forward_gone(n, request_id);
	logs_gone(n, request_id);
	resume_gone(n, request_id);
	doctor_gone(n, request_id);
	attach_gone(n, request_id);
	container_gone(n, request_id);
	lists_gone(n, request_id);
	overview_gone(n, request_id);
	if (n->force.request_id == request_id)
		n->force.request_id = 0;
	if (n->leave.request_id == request_id)
		n->leave.request_id = 0;
}
