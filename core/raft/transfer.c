/*
 * transfer.c - leadership transfer (3.10): the leader stops accepting
 * proposals, waits until the other member has all entries, and tells it to
 * campaign.
 */
#include <errno.h>

#include "core/base/check.h"
#include "core/raft/raft_impl.h"

#define OFFER_AGAIN_MS 10000
/* If no member reaches all others, leadership must not circle all the time. */
#define OFFER_BACK_MS 60000

/* Returns the most up-to-date active voter, or NULL. */
static struct raft_peer *
best(struct raft *r)
{
	struct raft_peer *found = NULL;

	for (uint32_t i = 0; i < r->peer_count; i++) {
		struct raft_peer *p = &r->peers[i];

		if (p->votes && raft_peer_is_active(r, p) &&
		    (found == NULL || p->match > found->match))
			found = p;
	}
	return found;
}

int
raft_transfer(struct raft *r, uint64_t to)
{
	struct raft_peer *p;

	if (r->role != RAFT_LEADER)
		return -EAGAIN;
	if (r->transfer_to != 0)
		return -EBUSY;
	if (to == r->id)
		return -EALREADY;
	if (to != 0 && !raft_is_voter(r, to))
		return -ENOENT;
	p = to != 0 ? raft_peer(r, to) : best(r);
	if (p == NULL || !raft_peer_is_active(r, p))
		return -EHOSTUNREACH;
	r->transfer_to = p->id;
	r->transfer_sent = false;
	r->transfer_due_ms = r->now_ms + r->election_ms;
	return 0;
}

bool
raft_is_handing_over(const struct raft *r)
{
	return r->role == RAFT_LEADER && r->transfer_to != 0;
}

void
raft_transfer_tick(struct raft *r)
{
	if (r->transfer_to != 0 && (r->now_ms >= r->transfer_due_ms ||
				    !raft_is_voter(r, r->transfer_to)))
		r->transfer_to = 0;
}

static struct raft_msg
timeout_now(const struct raft *r, uint64_t to)
{
	return (struct raft_msg){ .type = RAFT_TIMEOUT_NOW,
				  .to = to,
				  .term = r->hard.term };
}

bool
raft_transfer_next(struct raft *r, struct raft_msg *ret)
{
	struct raft_peer *p;

	if (r->transfer_to == 0 || r->transfer_sent)
		return false;
	p = raft_peer(r, r->transfer_to);
	if (p == NULL || p->match < raft_log_last(&r->log))
		return false;
	r->transfer_sent = true;
	*ret = timeout_now(r, p->id);
	return true;
}

void
raft_offer_to_lead(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg offer = timeout_now(r, r->leader);

	if (m->type != RAFT_VOTE || !m->pre || !m->transfer ||
	    m->from == r->leader || !raft_is_voter(r, m->from) ||
	    !raft_is_voter(r, r->id) || r->role != RAFT_FOLLOWER ||
	    !raft_hears_leader(r) || r->now_ms < r->offer_ms)
		return;
	r->offer_ms = r->now_ms + OFFER_AGAIN_MS;
	raft_send(r, &offer);
}

static bool
hears_all_voters(const struct raft *r)
{
	for (uint32_t i = 0; i < r->peer_count; i++)
		if (r->peers[i].votes && !raft_peer_is_active(r, &r->peers[i]))
			return false;
	return true;
}

/* The link may have recovered meanwhile. */
void
raft_on_offer(struct raft *r, const struct raft_msg *m)
{
	if (m->term == r->hard.term && !hears_all_voters(r) &&
	    raft_transfer(r, m->from) == 0)
		r->offer_ms = r->now_ms + OFFER_BACK_MS;
}

/* Called when the leader's own removal is committed. */
void
raft_hand_over_and_leave(struct raft *r)
{
	struct raft_peer *p = best(r);
	struct raft_msg m;

	check(r->role == RAFT_LEADER);
	if (p != NULL) {
		m = timeout_now(r, p->id);
		raft_send(r, &m);
	}
	raft_become_follower(r, r->hard.term, 0);
}
