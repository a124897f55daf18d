/*
 * leave.c - swarm leave. A manager is first removed from the raft
 * members, if others can do that. Then the managers are notified, the
 * containers stop, and the node's state is deleted. Every wait has a short
 * timeout, so leaving always completes.
 */
#include <string.h>

#include "core/base/name_list.h"
#include "core/base/str.h"
#include "core/model/proxy/proxy.h"
#include "core/node/member/member.h"

#define REMOVED_MS 5000 /* for the removal from the raft members */
#define NOTIFY_MS 2000	/* for the managers to be notified */

#define NOT_MEMBER "This node is not part of a swarm"
#define MANAGER                                                                \
	"You are attempting to leave the swarm on a node that is "             \
	"participating as a manager. "
#define LAST                                                                   \
	"Removing the last manager erases all current state of the swarm. "    \
	"Use `--force` to ignore this message. "
#define LOSES                                                                  \
	"Removing this node leaves %u managers out of %u. Without a Raft "     \
	"quorum your swarm will be inaccessible. "
#define UNKNOWN "Doing so may lose the consensus of your cluster. "
#define RESTORE                                                                \
	"The only way to restore a swarm that has lost consensus is to "       \
	"reinitialize it with `--force-new-cluster`. Use `--force` to "        \
	"suppress this message."

/* ---- warnings without --force ------------------------------------------- */

static const char *
manager_warning(struct node *n)
{
	uint32_t voters = consensus_voters(n), after = 0, needed = 0;
	int r = n->controllers != NULL
			? raft_can_remove(n->raft, n->raft_id, &after, &needed)
			: 0;

	if (voters == 1 && n->controllers != NULL)
		return MANAGER LAST;
	if (r < 0)
		return arena_printf(&n->step.arena, MANAGER LOSES RESTORE,
				    after, voters);
	return consensus_leader(n) == NULL ? MANAGER UNKNOWN RESTORE
					   : MANAGER RESTORE;
}

/* In Docker, the containers of "docker run" keep running. Here they need the
 * managers. */
static const char *
containers_warning(struct node *n)
{
	struct arena *a = &n->step.arena;
	struct container_uses all = { 0 };
	struct name_list names = { 0 };

	node_container_uses(n, a, &all);
	for (uint32_t i = 0; i < all.count; i++)
		if (str_empty(all.v[i].service) && !all.v[i].unknown &&
		    !all.v[i].is_system)
			name_list_add(&names, a, all.v[i].name);
	if (names.count == 0)
		return "";
	return arena_printf(a,
			    "These standalone containers will be stopped "
			    "permanently when this node leaves: %s. Their "
			    "files are kept, except with --rm. ",
			    name_list_text(&names, a));
}

static const char *
volumes_warning(struct node *n)
{
	const struct volume_orders *all = &n->volumes.gate.orders;

	for (uint32_t i = 0; i < all->all.count; i++) {
		const struct volume_order *o = &all->all.v[i];

		if (o->verb == VOLUME_KEEP && o->last)
			return arena_printf(&n->step.arena,
					    "This node has the only copy of "
					    "%s, and service %s would wait for "
					    "it: first run \"swarm node "
					    "drain\" on a manager. ",
					    o->name, o->text);
	}
	return "";
}

/* Returns whether the node stays. */
static bool
is_refused(struct node *n, const struct request *r)
{
	const char *stays =
		arena_printf(&n->step.arena, "%s%s", volumes_warning(n),
			     containers_warning(n));

	if (r->params.force || claim_is_clone(n) ||
	    (n->phase != NODE_MANAGER && *stays == '\0'))
		return false;
	effect_error(n, r->id, 503, "%s%s", stays,
		     n->phase == NODE_MANAGER
			     ? manager_warning(n)
			     : "Use `--force` to ignore this message.");
	return true;
}

/* ---- notification of the managers --------------------------------------- */

/* Returns a link to any manager, which relays the message to the leader. */
static struct peer_link *
some_manager(struct node *n)
{
	struct peer_link *l = peers_find(n, n->session_link);

	if (l != NULL && l->up && !l->closing)
		return l;
	if (list_empty(&n->peers.managers))
		return NULL;
	return container_of(n->peers.managers.next, struct peer_link, managers);
}

static void
on_notified(struct node *n, void *ctx, const struct message *m, const char *why)
{
	(void)ctx, (void)m, (void)why;
	n->leave.call = 0;
}

/* Dials the next known manager if there is no link. */
static void
dial_next(struct node *n)
{
	const struct known_managers *m = identity_managers(n);

	while (n->session_link == 0 && n->leave.dialled < m->v.count) {
		const struct peer_addr *to = &m->v.v[n->leave.dialled++];

		if (!str_eq(to->node_id, n->node_id) && !str_empty(to->addr))
			n->session_link =
				peers_dial(n, USE_SESSION, to->addr, NULL)->id;
	}
}

static void
tell(struct node *n)
{
	struct message m = { .kind = MESSAGE_LEAVE, .claim = claim_own(n) };
	struct peer_link *l = some_manager(n);

	if (l == NULL)
		dial_next(n);
	else
		n->leave.call = rpc_call(n, &(struct route){ .link = l->id },
					 &m, NOTIFY_MS, on_notified, NULL);
	n->leave.unnotified = l == NULL && n->session_link != 0 &&
			      n->now.mono_ms < n->leave.until_ms;
}

/* ---- leaving ------------------------------------------------------------ */

static void
leave_now(struct node *n)
{
	const bool is_quiet = claim_is_quiet(n);

	join_left(n);
	n->leave.removing = false;
	rpc_forget(n, n->leave.call);
	n->leave.call = 0;
	n->phase = NODE_LEAVING;
	disk_identity(n, ROW_LEAVING, "1", 1);
	member_end_consensus(n);
	n->leave.until_ms = n->now.mono_ms + NOTIFY_MS;
	n->leave.dialled = 0;
	n->leave.unnotified = false;
	if (!is_quiet) /* a clone would sign the original off */
		tell(n);
	if (n->work.scanned)
		agent_leave(n->agent, n->now);
}

void
leave_immediately(struct node *n)
{
	leave_now(n);
}

static void
on_removing(struct node *n, void *ctx, const struct message *m, const char *why)
{
	(void)ctx, (void)why;
	n->leave.call = 0;
	/* The removal failed or no manager answered, but leaving is forced. */
	if (n->leave.removing &&
	    (m == NULL || m->kind != MESSAGE_DONE || m->done->code != 0))
		leave_now(n);
}

static void
leave_raft(struct node *n)
{
	struct message m = { .kind = MESSAGE_LEAVE, .claim = claim_own(n) };
	uint64_t call;

	n->leave.removing = true;
	n->leave.until_ms = n->now.mono_ms + REMOVED_MS;
	call = rpc_call(n, NULL, &m, REMOVED_MS, on_removing, NULL);
	/* If leave_now() has run in the meantime, it has made its own call. */
	if (n->leave.removing)
		n->leave.call = call;
}

/* The last manager has no other proxy to send its visitors to. */
static bool
awaits_proxy(struct node *n)
{
	return (n->phase == NODE_WORKER ||
		(n->phase == NODE_MANAGER && consensus_voters(n) > 1)) &&
	       features_prepare_leave(n);
}

void
member_leave(struct node *n, const struct request *r)
{
	owned(buf_fini) struct buf body = { 0 };
	bool member = n->phase == NODE_MANAGER || n->phase == NODE_WORKER ||
		      n->phase == NODE_LEAVING;

	if (!member) {
		effect_error(n, r->id, 503, NOT_MEMBER);
		return;
	}
	if (n->leave.request_id != 0) {
		effect_error(n, r->id, 503,
			     "This node is leaving the swarm already");
		return;
	}
	if (is_refused(n, r))
		return;
	if (r->params.announce && awaits_proxy(n)) {
		buf_puts(&body, PROXY_LEAVING_ANSWER);
		effect_reply(n, r->id, 202, &body);
		return;
	}
	n->leave.request_id = r->id;
	if (n->phase == NODE_LEAVING || n->leave.removing)
		return;
	if (n->phase == NODE_MANAGER && consensus_voters(n) > 1 &&
	    consensus_leader(n) != NULL && !claim_is_clone(n))
		leave_raft(n);
	else
		leave_now(n);
}

/* This node was removed from the raft members. */
bool
leave_removed(struct node *n)
{
	if (!n->leave.removing)
		return false;
	leave_now(n);
	return true;
}

void
member_removed(struct node *n)
{
	/* A leader has the support of a majority, so on a leader the report
	 * must be wrong. */
	if (n->member.removed || !work_is_in_cluster(n) ||
	    n->controllers != NULL)
		return;
	n->member.removed = true;
	if (n->work.scanned)
		agent_leave(n->agent, n->now);
}

void
member_accepted(struct node *n, uint64_t forces)
{
	if (!n->member.removed || forces == 0 || !work_is_in_cluster(n))
		return;
	n->member.removed = false;
	agent_stay(n->agent);
}

static bool
waits_for_managers(const struct node *n)
{
	return n->leave.call != 0 || n->leave.unnotified;
}

static bool
has_left(const struct node *n)
{
	/* Orders must not remain, since they would be executed after the
	 * wipe. */
	return n->phase == NODE_LEAVING && n->work.scanned &&
	       agent_is_empty(n->agent) && list_empty(&n->work.held_orders) &&
	       (!waits_for_managers(n) || n->now.mono_ms >= n->leave.until_ms);
}

void
member_leave_step(struct node *n)
{
	uint64_t leaver = n->leave.request_id;

	if (n->leave.removing && n->now.mono_ms >= n->leave.until_ms)
		leave_now(n);
	if (n->phase == NODE_LEAVING && n->leave.unnotified)
		tell(n);
	if (!has_left(n))
		return;
	rpc_forget(n, n->leave.call);
	n->leave.call = 0;
	member_forget(n);
	n->phase = NODE_OUTSIDE;
	n->leave.request_id = 0;
	effect_reply(n, leaver, 200, NULL);
}

uint64_t
leave_deadline(const struct node *n)
{
	bool waits = n->leave.removing ||
		     (n->phase == NODE_LEAVING && waits_for_managers(n));

	if (has_left(n))
		return 0; /* its last order was released after its step */
	return waits && n->leave.until_ms > n->now.mono_ms ? n->leave.until_ms
							   : UINT64_MAX;
}
