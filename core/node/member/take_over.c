/*
 * take_over.c - a manager takes the leadership from one of an earlier release.
 * Only the later release knows what the earlier one is missing, and can refuse
 * or adapt it (core/manager/upgrade.h); and it understands all requests.
 */
#include "core/node/member/member.h"

/* An attempt fails if entries are on their way, and then costs an election. So
 * the pause doubles with each. */
#define PAUSE_MS 250
#define DOUBLINGS_MAX 10

static bool
is_drained(const struct node_object *o)
{
	return o != NULL && o->spec.availability == NODE_DRAIN;
}

/* Returns false if this node would hand the leadership over again. */
static bool
would_stay(const struct node *n, const struct peer_link *leader)
{
	const struct node_object *self =
		state_get(n->state, OBJECT_NODE, n->node_id);

	if (self == NULL || self->spec.role != ROLE_MANAGER ||
	    n->phase != NODE_MANAGER || n->member.joining || n->stop.asked)
		return false;
	if (n->disk.full || self->status.disk == DISK_FULL)
		return false;
	return !is_drained(self) || is_drained(state_get(n->state, OBJECT_NODE,
							 leader->peer.node_id));
}

void
take_over_on_append(struct node *n, const struct peer_link *l,
		    const struct raft_msg *m)
{
	struct node_roles *r = &n->roles;
	/* A leader sends this message when it hands over. */
	struct raft_msg now = { .type = RAFT_TIMEOUT_NOW,
				.from = m->from,
				.to = m->to,
				.term = m->term };

	if (l == NULL || l->release == 0 ||
	    l->release >= release_of_version(n->host.version))
		return;
	if (raft_leader(n->raft) != m->from ||
	    raft_commit(n->raft) < m->commit || !would_stay(n, l))
		return;
	if (r->take_over_ms == 0)
		r->take_over_ms =
			n->now.mono_ms + ((uint64_t)PAUSE_MS << r->take_overs);
	if (n->now.mono_ms < r->take_over_ms)
		return;
	r->take_over_ms = 0;
	r->take_overs += r->take_overs < DOUBLINGS_MAX;
	journal_say(n, false, "taking over from the leader, which has swarm %s",
		    release_name(l->release));
	raft_step(n->raft, &(struct raft_event){ .type = RAFT_RECV,
						 .now_ms = n->now.mono_ms,
						 .msg = &now });
}
