/*
 * follow.c - a follower and the entries that it receives (3.5). Heartbeats are
 * answered immediately and entries when they are on the disk: a slow disk must
 * make neither the leader nor this follower look dead.
 */
#include "core/base/check.h"
#include "core/raft/raft_impl.h"

void
raft_set_commit(struct raft *r, uint64_t commit)
{
	check(commit >= r->commit);
	check(commit <= raft_log_last(&r->log));
	r->commit = commit;
}

/*
 * Returns the last index that the leader may count as stored here: it agrees
 * with the leader's log and is on the disk, together with the current term.
 * Committed entries are the same on all members.
 */
uint64_t
raft_ackable(const struct raft *r)
{
	if (r->durable_hard.term != r->hard.term)
		return 0;
	return min_u64(max_u64(r->verified, r->commit), r->durable_last);
}

bool
raft_answer_next(struct raft *r, struct raft_msg *ret)
{
	if (!r->answer_due || r->role != RAFT_FOLLOWER || r->leader == 0)
		return false;
	r->answer_due = false;
	r->acked = raft_ackable(r);
	*ret = (struct raft_msg){ .type = RAFT_APPENDED,
				  .to = r->leader,
				  .term = r->hard.term,
				  .ok = true,
				  .index = max_u64(r->verified, r->commit),
				  .match = r->acked,
				  .round = r->round_heard };
	return true;
}

/* Tells the leader of an older term about the newer one. */
void
raft_refuse_term(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg answer = { .type = RAFT_APPENDED,
				   .to = m->from,
				   .term = r->hard.term };

	raft_send_held(r, &answer);
}

/* Returns where the log may still agree with the leader's. Skips a whole term
 * at a time, and never goes below the commit index. */
static uint64_t
conflict_hint(const struct raft *r, uint64_t index)
{
	uint64_t last = raft_log_last(&r->log);
	uint64_t term;

	if (index > last)
		return last;
	term = raft_log_term(&r->log, index);
	while (index > r->commit && raft_log_term(&r->log, index) == term)
		index--;
	return index;
}

static void
refuse(struct raft *r, const struct raft_msg *m)
{
	struct raft_msg answer = { .type = RAFT_APPENDED,
				   .to = m->from,
				   .term = r->hard.term,
				   .index = m->index,
				   .round = r->round_heard };

	answer.match = conflict_hint(r, m->index);
	answer.index_term = raft_log_term(&r->log, answer.match);
	raft_send(r, &answer);
}

static bool
prev_matches(const struct raft *r, const struct raft_msg *m)
{
	/* Committed entries are the same everywhere, even if they are trimmed
	 * here. */
	return m->index <= r->commit ||
	       raft_log_term(&r->log, m->index) == m->index_term;
}

/* Returns true if m contradicts a committed entry. No correct leader sends
 * that. */
static bool
denies_commit(const struct raft *r, const struct raft_msg *m)
{
	uint64_t own = raft_log_term(&r->log, m->index);

	if (m->index <= r->commit && own != 0 && own != m->index_term)
		return true;
	for (size_t i = 0; i < m->entry_count; i++) {
		own = raft_log_term(&r->log, m->entries[i].index);
		if (m->entries[i].index <= r->commit && own != 0 &&
		    own != m->entries[i].term)
			return true;
	}
	return false;
}

static void
take_entries(struct raft *r, const struct raft_msg *m)
{
	for (size_t i = 0; i < m->entry_count; i++) {
		const struct raft_entry *e = &m->entries[i];

		if (e->index <= r->commit)
			continue;
		if (raft_log_term(&r->log, e->index) == e->term)
			continue;
		if (e->index <= raft_log_last(&r->log))
			raft_cut(r, e->index);
		raft_log_append(&r->log, e);
		if (e->kind == RAFT_CONFIG)
			raft_use_members(r);
	}
}

void
raft_on_append(struct raft *r, const struct raft_msg *m)
{
	uint64_t last = m->index + m->entry_count;
	bool asks = m->entry_count == 0 || m->round > r->round_heard;

	if (m->term < r->hard.term) {
		raft_refuse_term(r, m);
		return;
	}
	/* A term has only one leader: the sender is faulty. */
	if (r->role == RAFT_LEADER || denies_commit(r, m))
		return;
	raft_follow(r, m);
	r->round_heard = max_u64(r->round_heard, m->round);
	/* An empty log accepts only the first entry. */
	if (!prev_matches(r, m)) {
		refuse(r, m);
		return;
	}
	take_entries(r, m);
	r->verified = max_u64(r->verified, last);
	if (m->commit > r->commit)
		raft_set_commit(r,
				max_u64(r->commit, min_u64(m->commit, last)));
	/* Otherwise the answer is due when the entries are on the disk. */
	if (asks || raft_ackable(r) >= last)
		r->answer_due = true;
}
