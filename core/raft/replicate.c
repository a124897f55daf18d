/*
 * replicate.c - sends the leader's entries to the other members (3.5) and finds
 * what is committed. Only entries of the leader's own term are counted; they
 * commit the older ones (3.6.2). Appends are made when the driver asks for
 * messages, so one append carries all that was proposed in the meantime.
 */
#include "core/base/check.h"
#include "core/base/rhythm.h"
#include "core/raft/quorum.h"
#include "core/raft/raft_impl.h"

void
raft_replicate_start(struct raft *r)
{
	for (uint32_t i = 0; i < r->peer_count; i++) {
		struct raft_peer *p = &r->peers[i];

		*p = (struct raft_peer){ .id = p->id,
					 .votes = p->votes,
					 .next = r->term_start,
					 .probing = true,
					 .beat = true };
	}
	r->round_open = false;
	r->beat_commit = r->commit;
	raft_append_own(r, RAFT_NOOP, NULL, 0);
	r->heartbeat_due_ms = r->now_ms + r->heartbeat_ms;
}

void
raft_replicate_tick(struct raft *r)
{
	if (r->role != RAFT_LEADER || r->now_ms < r->heartbeat_due_ms)
		return;
	raft_forget_removed(r);
	for (uint32_t i = 0; i < r->peer_count; i++)
		r->peers[i].beat = true;
	r->beat_commit = r->commit;
	r->transfer_sent = false; /* the message may have been lost */
	r->heartbeat_due_ms =
		rhythm_next_ms(r->phase_ms, r->heartbeat_ms, r->now_ms);
}

/* ---- sending ------------------------------------------------------------ */

static struct raft_msg
append_after(const struct raft *r, const struct raft_peer *p, uint64_t index)
{
	return (struct raft_msg){ .type = RAFT_APPEND,
				  .to = p->id,
				  .term = r->hard.term,
				  .index = index,
				  .index_term = raft_log_term(&r->log, index),
				  .commit = r->commit,
				  .round = r->round };
}

static bool
may_send_entries(const struct raft *r, const struct raft_peer *p)
{
	uint64_t bytes = raft_log_bytes(&r->log, p->match + 1, p->next - 1);

	if (p->next > raft_log_last(&r->log))
		return false;
	if (p->probing)
		return p->inflight == 0;
	return p->inflight < INFLIGHT_MAX && bytes < RAFT_WINDOW_MAX;
}

/* As many entries as fit into a message, but at least one. */
static size_t
entries_that_fit(const struct raft *r, uint64_t next)
{
	uint64_t last = raft_log_last(&r->log), bytes = 0, i = next;

	for (; i <= last; i++) {
		bytes += raft_log_at(&r->log, i)->len + ENTRY_COST;
		if (i > next && bytes > RAFT_APPEND_MAX)
			break;
	}
	return (size_t)(i - next);
}

static void
send_entries(const struct raft *r, struct raft_peer *p, struct raft_msg *ret)
{
	uint32_t at = (p->sent_first + p->inflight) % INFLIGHT_MAX;

	*ret = append_after(r, p, p->next - 1);
	ret->entry_count = entries_that_fit(r, p->next);
	ret->entries = raft_log_at(&r->log, p->next);
	check(ret->entries != NULL && ret->entry_count > 0);
	p->sent[at] = ret->index + ret->entry_count;
	p->inflight++;
	if (!p->probing)
		p->next += ret->entry_count;
}

/*
 * An empty append. If it matches, all earlier appends have arrived; if not, one
 * was lost. Entries cannot replace it: they are answered when they are on the
 * disk, a heartbeat immediately.
 */
static bool
send_heartbeat(const struct raft *r, struct raft_peer *p, uint64_t after,
	       struct raft_msg *ret)
{
	if (!p->beat)
		return false;
	p->beat = false;
	*ret = append_after(r, p, after);
	return true;
}

/* Returns true if the next entry, or the one before it, was trimmed. */
static bool
needs_snapshot(const struct raft *r, const struct raft_peer *p)
{
	if (p->next == 1)
		return r->log.first > 1;
	return raft_log_term(&r->log, p->next - 1) == 0;
}

static bool
next_for(struct raft *r, struct raft_peer *p, struct raft_msg *ret)
{
	/* While a snapshot is being sent, heartbeats must match any log. */
	if (p->snapshot.index != 0 || needs_snapshot(r, p))
		return raft_snapshot_send(r, p, ret) ||
		       send_heartbeat(r, p, 0, ret);
	if (may_send_entries(r, p)) {
		send_entries(r, p, ret);
		return true;
	}
	return send_heartbeat(r, p, p->next - 1, ret);
}

bool
raft_replicate_next(struct raft *r, struct raft_msg *ret)
{
	if (r->role != RAFT_LEADER)
		return false;
	for (uint32_t i = 0; i < r->peer_count; i++)
		if (next_for(r, &r->peers[i], ret))
			return true;
	return false;
}

/* ---- answers ------------------------------------------------------------ */

void
raft_advance_commit(struct raft *r)
{
	uint64_t match[PEERS_MAX + 1];
	uint64_t held;
	uint32_t n = 0;

	check(r->role == RAFT_LEADER);
	/* The leader's own disk counts like any other: when the write is
	 * done. */
	if (raft_is_voter(r, r->id))
		match[n++] = r->durable_last;
	for (uint32_t i = 0; i < r->peer_count; i++)
		if (r->peers[i].votes)
			match[n++] = r->peers[i].match;
	held = raft_quorum_match(match, n);
	if (held <= r->commit || raft_log_term(&r->log, held) != r->hard.term)
		return;
	raft_set_commit(r, held);
	raft_read_advance(r);
	raft_change_committed(r);
}

/* p has answered in this term. */
void
raft_peer_heard(struct raft *r, struct raft_peer *p, uint64_t round)
{
	p->heard_ms = r->now_ms;
	p->round = max_u64(p->round, min_u64(round, r->round));
}

/* Otherwise on_refused() would mistake each refusal for an outdated one. The
 * commit index never falls, so forgetting is safe. */
void
raft_peer_returned(struct raft *r, uint64_t id)
{
	struct raft_peer *p = raft_peer(r, id);

	if (r->role != RAFT_LEADER || p == NULL)
		return;
	p->match = 0;
	p->beat = true;
}

/* Returns true if the log has the next entry that p needs. */
static bool
is_past_snapshot(const struct raft *r, const struct raft_peer *p)
{
	return p->match >= p->snapshot.index || p->match >= r->log.first;
}

static void
resume_from(struct raft_peer *p, uint64_t next)
{
	p->snapshot = (struct raft_sending){ 0 };
	p->probing = false;
	p->inflight = 0;
	p->next = next;
}

static void
on_matched(struct raft *r, struct raft_peer *p, const struct raft_msg *m)
{
	uint64_t last = raft_log_last(&r->log);

	if (m->match > last || m->index > last)
		return; /* impossible: these entries do not exist */
	p->match = max_u64(p->match, m->match);
	while (p->inflight > 0 && p->sent[p->sent_first] <= m->index) {
		p->sent_first = (p->sent_first + 1) % INFLIGHT_MAX;
		p->inflight--;
	}
	if (p->snapshot.index != 0) {
		if (is_past_snapshot(r, p))
			resume_from(p, p->match + 1);
	} else if (p->probing) {
		if (max_u64(m->index, p->match) + 1 >= p->next)
			resume_from(p, max_u64(m->index, p->match) + 1);
	} else {
		p->next = max_u64(p->next, p->match + 1);
	}
	raft_advance_commit(r);
}

/* Returns the last index where the two logs may agree. Skips entries whose term
 * is newer than any that the member has up to there. */
static uint64_t
agree_at_most(const struct raft *r, const struct raft_peer *p,
	      const struct raft_msg *m)
{
	uint64_t at = min_u64(m->match, m->index - 1);

	while (m->index_term != 0 && at > p->match &&
	       raft_log_term(&r->log, at) > m->index_term)
		at--;
	return max_u64(at, p->match);
}

static void
on_refused(struct raft *r, struct raft_peer *p, const struct raft_msg *m)
{
	/* An outdated answer: we know of a later index, or have moved on. */
	if (p->snapshot.index != 0 || m->index <= p->match ||
	    m->index >= p->next || (p->probing && m->index != p->next - 1))
		return;
	p->probing = true;
	p->inflight = 0;
	p->next = agree_at_most(r, p, m) + 1;
}

void
raft_on_appended(struct raft *r, const struct raft_msg *m)
{
	struct raft_peer *p = raft_peer(r, m->from);

	if (r->role != RAFT_LEADER || p == NULL || m->term != r->hard.term)
		return;
	raft_peer_heard(r, p, m->round);
	raft_read_advance(r);
	if (m->ok)
		on_matched(r, p, m);
	else
		on_refused(r, p, m);
}
