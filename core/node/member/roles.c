/*
 * roles.c - promotion and demotion of managers. The node objects have
 * the wanted roles, and the leader changes the raft members one at a time to
 * match. A new member first receives the log as a learner. A demoted one leaves
 * the raft before its certificate says worker. A leader that is demoted hands
 * leadership over, and its successor removes it.
 */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/manager/grants.h"
#include "core/manager/upgrade.h"
#include "core/node/consensus.h"
#include "core/node/member/member.h"

/* While a learner catches up, or a removal has to wait. */
#define RECHECK_MS 100
#define JOIN_AGAIN_MS 500
#define LOST_AGAIN_MS 3000 /* most elections take less */
#define GONE_AGAIN_MS 2000

bool
roles_is_manager(const struct node *n, const char *node_id)
{
	const struct node_object *o =
		n->controllers != NULL
			? state_get(n->state, OBJECT_NODE, node_id)
			: NULL;

	return n->controllers == NULL || (o != NULL && o->role == ROLE_MANAGER);
}

/* ---- changes by the leader ---------------------------------------------- */

static bool
wants_manager(const struct node_object *o)
{
	return o->spec.role == ROLE_MANAGER && o->role == ROLE_MANAGER;
}

static const struct node_object *
wanted_member(const struct node *n, uint64_t raft_id)
{
	state_each (struct node_object, o, n->state, OBJECT_NODE)
		if (o->raft_id == raft_id && wants_manager(o))
			return o;
	return NULL;
}

static void
check_again(struct node *n)
{
	n->roles.at_ms = n->now.mono_ms + RECHECK_MS;
}

static void
change_member(struct node *n, enum raft_change change, uint64_t id)
{
	uint64_t index, term;

	(void)raft_propose_change(n->raft, change, id, &index, &term);
	check_again(n);
}

/* Returns false if the member cannot be removed yet. The caller then continues
 * with other changes, which may make it possible. */
static bool
remove_member(struct node *n, uint64_t id)
{
	uint32_t left, needed;

	check_again(n);
	if (raft_can_remove(n->raft, id, &left, &needed) < 0)
		return false; /* the remaining members would have no quorum */
	if (id == n->raft_id)
		return raft_transfer(n->raft, 0) == 0;
	change_member(n, RAFT_REMOVE, id);
	return true;
}

/* Removes a member that is down and not wanted. This is done before others are
 * added, because the member only enlarges the quorum. */
static bool
remove_dead(struct node *n, const struct raft_members *m)
{
	struct raft_peer_status s;

	for (uint32_t i = 0; i < m->count; i++)
		if (wanted_member(n, m->id[i]) == NULL &&
		    raft_peer_status(n->raft, m->id[i], &s) == 0 && !s.active &&
		    remove_member(n, m->id[i]))
			return true;
	return false;
}

/* Makes one change towards the wanted members. Returns false if there is
 * nothing to do now. */
static bool
step_members(struct node *n)
{
	struct raft_members m = *raft_members(n->raft);

	if (remove_dead(n, &m))
		return true;
	for (uint32_t i = 0; i < m.count; i++) {
		if (m.learner[i] && wanted_member(n, m.id[i]) != NULL) {
			if (raft_is_caught_up(n->raft, m.id[i]))
				change_member(n, RAFT_PROMOTE, m.id[i]);
			check_again(n);
		} else if (wanted_member(n, m.id[i]) == NULL &&
			   remove_member(n, m.id[i])) {
			return true;
		}
	}
	state_each (struct node_object, o, n->state, OBJECT_NODE) {
		if (o->raft_id == 0 || !wants_manager(o) ||
		    raft_is_member(n->raft, o->raft_id))
			continue;
		change_member(n, RAFT_ADD_LEARNER, o->raft_id);
		return true;
	}
	return false;
}

/* Sets the role for the node's next certificate to the wanted one, as soon as
 * the raft members allow it. */
static void
step_role(struct node *n, const struct node_object *o, struct tx *tx)
{
	struct node_object *to;

	if (o->spec.role == o->role || o->spec.role == 0)
		return;
	if (o->spec.role == ROLE_WORKER && o->raft_id != 0 &&
	    raft_is_member(n->raft, o->raft_id)) {
		check_again(n);
		return;
	}
	to = object_clone(o);
	to->role = o->spec.role;
	if (to->role == ROLE_WORKER) {
		to->raft_id = 0;
		to->manager_addr = NULL;
	}
	tx_put(tx, to, o->head.version.index);
}

/* Increases the count of forced clusters, in the transaction that stores this
 * node's new raft ID. */
static void
count_force(struct node *n, struct tx *tx)
{
	const struct cluster *c = state_cluster(n->state);
	struct cluster *to = object_clone(c);

	/* Tables from a backup may have a lower count than workers have seen.
	 * So the time in seconds is used if it is higher. */
	to->forces = force_new_cluster_known(n) + 1;
	if (n->now.wall_ns > 0)
		to->forces = max_u64(to->forces,
				     (uint64_t)n->now.wall_ns / NS_PER_S);
	grants_end_counted(to);
	tx_put(tx, to, c->head.version.index);
}

/* After a forced new cluster, the former managers become workers. */
static void
step_forced(struct node *n, const struct node_object *o, struct tx *tx)
{
	bool own = str_eq(o->head.id, n->node_id);
	struct node_object *to;

	if (own ? o->raft_id == n->raft_id && wants_manager(o)
		: o->raft_id == 0)
		return;
	to = object_clone(o);
	to->raft_id = own ? n->raft_id : 0;
	to->spec.role = to->role = own ? ROLE_MANAGER : ROLE_WORKER;
	to->spec_version = o->head.version.index;
	tx_put(tx, to, o->head.version.index);
	if (own)
		count_force(n, tx);
}

void
roles_tx(struct node *n, struct tx *tx)
{
	state_each (struct node_object, o, n->state, OBJECT_NODE) {
		if (n->force.demote_others)
			step_forced(n, o, tx);
		else
			step_role(n, o, tx);
	}
	if (!n->force.demote_others || tx->count > 0)
		return;
	n->force.demote_others = false;
	force_new_cluster_announce(n);
}

static bool
is_drained(const struct node_object *o)
{
	return o->spec.availability == NODE_DRAIN;
}

/* An administrator drains a node before maintenance, so a drained leader hands
 * leadership over to a member that is not drained. */
static void
step_drained(struct node *n)
{
	const struct node_object *self =
		state_get(n->state, OBJECT_NODE, n->node_id);
	const struct raft_members *m = raft_members(n->raft);

	if (self == NULL || !is_drained(self))
		return;
	for (uint32_t i = 0; i < m->count; i++) {
		const struct node_object *o = wanted_member(n, m->id[i]);

		if (o == NULL || o == self || is_drained(o) || m->learner[i])
			continue;
		if (raft_transfer(n->raft, m->id[i]) == 0)
			return;
		check_again(n); /* it does not answer now */
	}
}

void
roles_init(struct node *n)
{
	n->roles.at_ms = UINT64_MAX;
}

/* The proposal of a manager's new address fails if its session changes the node
 * at the same time. The session then tells which link has the new address. */
static void
step_addrs(struct node *n)
{
	list_each (it, &n->peers.managers) {
		const struct peer_link *l =
			container_of(it, struct peer_link, managers);
		const struct node_object *o =
			state_get(n->state, OBJECT_NODE, l->peer.node_id);

		if (l->helloed && o != NULL &&
		    str_eq(o->status.addr, l->peer.ip))
			roles_seen(n, l);
	}
}

void
roles_step(struct node *n)
{
	if (n->controllers == NULL || n->force.demote_others ||
	    (!n->roles.dirty && n->now.mono_ms < n->roles.at_ms))
		return;
	n->roles.dirty = false;
	n->roles.at_ms = UINT64_MAX;
	/* Roles depend on the members, so check them again. */
	n->changes.dirty = true;
	if (!step_members(n))
		step_drained(n);
	step_addrs(n);
}

static bool is_left_behind(const struct node *n);
static bool asks(const struct node *n);

uint64_t
roles_deadline(const struct node *n)
{
	if (is_left_behind(n))
		return n->member.gone_at_ms;
	if (n->controllers == NULL)
		return asks(n) && n->member.join_call == 0
			       ? n->member.join_at_ms
			       : UINT64_MAX;
	if (n->force.demote_others)
		return UINT64_MAX; /* not before the others are demoted */
	return n->roles.dirty ? n->now.mono_ms : n->roles.at_ms;
}

/* ---- requests to become a member ---------------------------------------- */

/* Returns the address that a manager advertises. If that is only a port, it is
 * combined with the IP address at which the manager is seen. May be allocated
 * in a. */
const char *
roles_addr(const char *named, const char *seen_ip, struct arena *a)
{
	if (str_empty(named) || named[0] != ':' || str_empty(seen_ip))
		return named;
	if (strchr(seen_ip, ':') != NULL)
		return arena_printf(a, "[%s]%s", seen_ip, named);
	return arena_printf(a, "%s%s", seen_ip, named);
}

static void
propose_member(struct node *n, const struct node_object *o, uint64_t raft_id,
	       const char *addr)
{
	struct node_object *to = object_clone(o);
	struct tx tx = { .wall_ns = n->now.wall_ns };
	struct err e;

	to->raft_id = raft_id;
	to->manager_addr = arena_strdup(object_arena(to), addr);
	tx_put(&tx, to, o->head.version.index);
	(void)change_propose_own(n, &tx, &e); /* it stays due */
}

/* A node with a manager's certificate and a raft ID asks to become a member. It
 * repeats that until it may vote; before, the answer is -EINPROGRESS. */
void
roles_on_join(struct node *n, const struct sender *from,
	      const struct message *m)
{
	const struct raft_join_body *j = m->raft_join;
	const struct node_object *o =
		state_get(n->state, OBJECT_NODE, from->node_id);
	struct arena a;
	struct err e;
	const char *addr;

	if (o == NULL || !wants_manager(o) || j->raft_id == 0) {
		rpc_done(n, from, m->call, -EPERM,
			 "this node does not have the manager role");
		return;
	}
	if (upgrade_check_manager(n->disk.needs, j->version, "this node", &e) <
	    0) {
		rpc_done(n, from, m->call, -EPERM, e.msg);
		return;
	}
	arena_init(&a);
	addr = roles_addr(j->manager_addr, from->ip, &a);
	if (o->raft_id != j->raft_id || !str_eq(o->manager_addr, addr))
		propose_member(n, o, j->raft_id, addr);
	arena_fini(&a);
	if (raft_is_voter(n->raft, j->raft_id))
		rpc_done(n, from, m->call, 0, NULL);
	else
		rpc_done(n, from, m->call, -EINPROGRESS,
			 "this node is still receiving the cluster's state");
}

/* Updates a manager's address in the tables if it connects from another one.
 * The certificate identifies the node, wherever it is. */
void
roles_seen(struct node *n, const struct peer_link *l)
{
	const struct node_object *o;
	struct arena a;
	const char *addr;

	if (n->controllers == NULL || !l->is_manager)
		return;
	o = state_get(n->state, OBJECT_NODE, l->peer.node_id);
	if (o == NULL || o->raft_id == 0 || o->raft_id != l->raft_id)
		return;
	arena_init(&a);
	addr = roles_addr(l->manager_addr, l->peer.ip, &a);
	if (!str_empty(addr) && !str_eq(addr, o->manager_addr))
		propose_member(n, o, o->raft_id, addr);
	arena_fini(&a);
}

/* Managers that moved while there was no leader have sent their HELLO already,
 * and it had no effect. */
void
roles_seen_all(struct node *n)
{
	list_each (it, &n->peers.managers) {
		const struct peer_link *l =
			container_of(it, struct peer_link, managers);

		if (l->helloed)
			roles_seen(n, l);
	}
}

/* ---- this node asks ----------------------------------------------------- */

/* A refusal may be the only sign of its demotion that a former member receives:
 * it requests no votes if its removal is in its log, or requests them only from
 * members that are gone. */
static void
on_answer(struct node *n, void *ctx, const struct message *m, const char *why)
{
	(void)ctx;
	n->member.join_call = 0;
	if (m != NULL && m->kind == MESSAGE_DONE && m->done->code == -EPERM &&
	    (n->member.joining || consensus_is_lost(n)))
		member_refused(n, why);
}

/* Returns a link to the leader, or to any manager, which relays the request. */
static struct peer_link *
some_manager(struct node *n)
{
	const char *leader = consensus_leader(n);
	struct peer_link *l = leader != NULL ? peers_to(n, leader) : NULL;

	return l != NULL ? l : peers_some_manager(n);
}

void
consensus_join(struct node *n)
{
	n->member.joining = true;
	n->member.join_at_ms = 0;
}

/* Returns true if this node's own log says that it was removed. It requests no
 * votes then, so no other member would tell it. */
static bool
is_left_behind(const struct node *n)
{
	return n->raft != NULL && n->phase == NODE_MANAGER &&
	       !n->member.joining && raft_role(n->raft) != RAFT_LEADER &&
	       raft_is_removed(n->raft);
}

/* A new member's log may end before the entry that adds it. It looks left
 * behind until it gets the rest, and must not drop its vote for that later. */
void
consensus_gone_step(struct node *n)
{
	if (n->member.gone && n->raft != NULL && raft_leader(n->raft) != 0 &&
	    raft_is_member(n->raft, n->raft_id))
		n->member.gone = false;
	if (!is_left_behind(n) || n->now.mono_ms < n->member.gone_at_ms)
		return;
	n->member.gone_at_ms = n->now.mono_ms + GONE_AGAIN_MS;
	member_gone(n);
}

bool
consensus_is_lost(const struct node *n)
{
	return n->phase == NODE_MANAGER && n->controllers == NULL &&
	       consensus_leader(n) == NULL;
}

/* Returns true if this node asks to be a member. A member without a leader also
 * asks, since a member may have moved. */
static bool
asks(const struct node *n)
{
	return n->member.joining ||
	       (n->raft != NULL && n->raft_id != 0 && consensus_is_lost(n));
}

static void
ask_to_join(struct node *n)
{
	struct raft_join_body body = { n->raft_id, n->reach.manager_addr,
				       n->host.version };
	struct message m = { .kind = MESSAGE_RAFT_JOIN, .raft_join = &body };
	struct peer_link *l = some_manager(n);

	/* A manager that continued by force announces that in its HELLO. This
	 * node must then drop its state before it joins, so wait for the
	 * HELLO. */
	if (l != NULL && (n->member.joining || l->helloed))
		n->member.join_call =
			rpc_call(n, &(struct route){ .link = l->id }, &m,
				 JOIN_AGAIN_MS * 4, on_answer, NULL);
}

void
consensus_join_step(struct node *n)
{
	if (!asks(n)) {
		n->member.join_at_ms = n->now.mono_ms + LOST_AGAIN_MS;
		return;
	}
	if (n->member.joining && raft_is_voter(n->raft, n->raft_id) &&
	    raft_leader(n->raft) != 0 && n->disk.applied > 0 &&
	    n->disk.applied == raft_commit(n->raft)) {
		n->member.joining = false;
		member_joined(n);
		return;
	}
	if (n->member.join_call != 0 || n->now.mono_ms < n->member.join_at_ms)
		return;
	n->member.join_at_ms =
		n->now.mono_ms +
		(n->member.joining ? JOIN_AGAIN_MS : LOST_AGAIN_MS);
	ask_to_join(n);
}

/* ---- leaving ------------------------------------------------------------ */

int
roles_leave(struct node *n, const char *node_id, struct err *e)
{
	const struct node_object *o = state_get(n->state, OBJECT_NODE, node_id);
	struct node_object *to;
	struct tx tx = { .wall_ns = n->now.wall_ns };
	uint32_t left, needed;

	if (o == NULL)
		return err_set(e, -ENOENT, "node %s is not known", node_id);
	if (o->raft_id != 0 &&
	    raft_can_remove(n->raft, o->raft_id, &left, &needed) == -EPERM)
		return err_set(e, -EPERM,
			       "without this manager, only %u of the others "
			       "are responding, but quorum requires %u",
			       left, needed);
	if (o->spec.role == ROLE_WORKER)
		return 0; /* it asked before */
	to = object_clone(o);
	to->spec.role = ROLE_WORKER;
	to->spec_version = o->head.version.index;
	tx_put(&tx, to, o->head.version.index);
	return change_propose_own(n, &tx, e);
}
