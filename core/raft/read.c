/*
 * read.c - linearizable reads (6.4). The leader's appends carry the number of a
 * round. A member that answers with this number had not learned of a newer term
 * when it was asked. There is one round at a time, and it confirms all reads
 * that began before it. No clock is involved, so a leader that was suspended
 * for an hour gives no stale answers either.
 */
#include <errno.h>

#include "core/base/check.h"
#include "core/raft/raft_impl.h"

int
raft_read(struct raft *r, uint64_t *ret_seq)
{
	if (r->role != RAFT_LEADER)
		return -EAGAIN;
	*ret_seq = ++r->read_seq;
	raft_read_advance(r);
	return 0;
}

/* Called just before messages are made. */
void
raft_read_begin(struct raft *r)
{
	if (r->role != RAFT_LEADER || r->round_open ||
	    r->read_seq <= r->read_asked || r->peer_count == 0)
		return;
	r->round++;
	r->round_open = true;
	r->read_asked = r->read_seq;
	for (uint32_t i = 0; i < r->peer_count; i++)
		if (r->peers[i].votes)
			r->peers[i].beat = true;
}

static uint32_t
answers(const struct raft *r)
{
	uint32_t n = raft_is_voter(r, r->id);

	for (uint32_t i = 0; i < r->peer_count; i++)
		n += r->peers[i].votes && r->peers[i].round >= r->round;
	return n;
}

void
raft_read_advance(struct raft *r)
{
	/* Until its first entry is committed, a leader may not know all entries
	 * that were committed before. */
	if (!raft_is_ready(r))
		return;
	if (raft_votes_alone(r)) {
		r->read_asked = r->read_confirmed = r->read_seq;
		r->round_open = false;
		return;
	}
	if (!r->round_open || answers(r) < raft_quorum(r))
		return;
	r->round_open = false;
	r->read_confirmed = r->read_asked;
}

void
raft_read_lose(struct raft *r)
{
	r->round_open = false;
	r->read_asked = r->read_seq;
	if (r->read_seq > r->read_confirmed)
		r->read_lost = r->read_seq;
}

bool
raft_read_next(struct raft *r, uint64_t *ret_seq, uint64_t *ret_index)
{
	if (r->read_confirmed <= r->read_reported)
		return false;
	r->read_reported = r->read_confirmed;
	*ret_seq = r->read_confirmed;
	*ret_index = r->commit;
	return true;
}

bool
raft_read_failed(struct raft *r, uint64_t *ret_seq)
{
	if (r->read_lost <= r->read_lost_reported)
		return false;
	check(r->read_lost <= r->read_seq);
	r->read_lost_reported = r->read_lost;
	*ret_seq = r->read_lost;
	return true;
}
