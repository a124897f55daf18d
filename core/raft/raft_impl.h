/* raft_impl.h - shared by the files of core/raft, private to them. */
#ifndef CORE_RAFT_RAFT_IMPL_H
#define CORE_RAFT_RAFT_IMPL_H

#include "core/raft/raft.h"

#define INFLIGHT_MAX 16 /* unanswered appends to one member */
/* includes removed members that are still informed */
#define PEERS_MAX (2 * RAFT_MEMBERS_MAX)
/* memory of an entry besides its data, in bytes */
#define ENTRY_COST 64
/* the term counter can never overflow */
#define TERM_MAX (UINT64_MAX / 2)

/* Entries first to first + count - 1. The first one is v[start]. */
struct raft_log {
	struct raft_entry *v;
	uint64_t *sum; /* total bytes of the entries up to this one */
	size_t start, count, cap, sum_cap;
	uint64_t first;
};

void raft_log_fini(struct raft_log *l);
uint64_t raft_log_last(const struct raft_log *l);
/* Returns NULL if the entry is not in memory. */
const struct raft_entry *raft_log_at(const struct raft_log *l, uint64_t index);
/* Returns 0 if unknown: before or after the log. */
uint64_t raft_log_term(const struct raft_log *l, uint64_t index);
uint64_t raft_log_last_term(const struct raft_log *l);
/* Size of those entries that are in memory, with ENTRY_COST each. */
uint64_t raft_log_bytes(const struct raft_log *l, uint64_t from, uint64_t to);
/* Returns the lowest from for which raft_log_bytes(from, to) <= max, or to + 1
 * if even one entry is too large. */
uint64_t raft_log_from(const struct raft_log *l, uint64_t to, uint64_t max);
/* Copies the data. e->index must be the next one, or any in an empty log. */
void raft_log_append(struct raft_log *l, const struct raft_entry *e);
void raft_log_cut(struct raft_log *l, uint64_t from);
void raft_log_trim(struct raft_log *l, uint64_t first);

/* An unconfirmed write: the contents of the disk once it is done. */
struct raft_pending_write {
	uint64_t seq;
	struct raft_hard hard;
	uint64_t last; /* lowered if the log is cut in the meantime */
};

/* A snapshot that is being sent to a member. */
struct raft_sending {
	uint64_t index, index_term; /* 0: none */
	struct raft_members members;
	uint64_t offset; /* of the current piece */
	uint64_t sent_ms;
	bool waits; /* the piece is sent and not answered */
};

/* A snapshot that is being received. */
struct raft_receiving {
	/* The leader that sends it, and its term. 0: none. */
	uint64_t from, term;
	uint64_t index, index_term;
	struct raft_members members;
	uint64_t offset; /* of the next piece */
	bool done;
	bool has_piece; /* the driver has not taken the piece yet */
	struct raft_piece piece;
};

/* The data of a leader or candidate about another member. */
struct raft_peer {
	uint64_t id;
	bool votes;
	/* removed, but informed of it until removed_until_ms */
	bool removed;
	bool answered, granted; /* its answer to a candidate */
	bool has_refused;	/* the last pre-vote, in any term */
	uint64_t removed_until_ms;
	uint64_t next;	   /* the first entry to send */
	uint64_t match;	   /* last index on its disk */
	uint64_t heard_ms; /* last answer in this term; 0: none yet */
	uint64_t round;	   /* the newest read round that it has confirmed */
	uint64_t sent[INFLIGHT_MAX]; /* last index of each unanswered append */
	uint32_t sent_first, inflight;
	bool probing; /* one append at a time until one matches */
	bool beat;    /* a heartbeat is due */
	struct raft_sending snapshot;
};

struct raft {
	uint64_t id;
	uint64_t rand_state;
	uint64_t now_ms;
	uint64_t election_ms, heartbeat_ms, slack;
	uint32_t phase_ms;
	uint64_t extra_ms; /* the part of election_ms that raft_extend() set */
	enum raft_role role;
	struct raft_hard hard;
	uint64_t leader;
	uint64_t followed; /* the last leader that was heard, and when */
	uint64_t leader_heard_ms;
	bool has_asked;	   /* for pre-votes, since it last knew a leader */
	uint64_t offer_ms; /* no raft_offer_to_lead() before this */
	uint64_t commit;
	/* time to campaign; for a leader, to check its quorum */
	uint64_t election_due_ms;
	struct raft_log log;
	/* the newest list in the log, or else base */
	struct raft_members members;
	struct raft_members base; /* as of the log's first entry */
	/* index of members in the log; 0: not in the log */
	uint64_t config_index;
	struct raft_peer peers[PEERS_MAX];
	uint32_t peer_count;

	/* as leader */
	uint64_t term_start; /* index of the first entry of its term */
	uint64_t heartbeat_due_ms;
	uint64_t beat_commit; /* commit index at the last heartbeat */
	uint64_t transfer_to; /* 0: is not handing over */
	uint64_t transfer_due_ms;
	bool transfer_sent;
	uint64_t snapshot_index; /* the driver's state is at this index */
	uint64_t round;		 /* the newest read round */
	bool round_open;	 /* no quorum has confirmed it yet */

	/*
	 * Sequence numbers of reads: the newest one; the last one of the open
	 * round; all up to read_confirmed are confirmed; all up to read_lost
	 * have failed. The read_reported ones were passed to the driver.
	 */
	uint64_t read_seq, read_asked, read_confirmed, read_lost;
	uint64_t read_reported, read_lost_reported;

	/* as follower, about this term's leader */
	uint64_t verified; /* the log agrees with the leader's up to here */
	uint64_t acked;	   /* last index reported to it as stored */
	uint64_t round_heard;
	bool answer_due;
	struct raft_receiving receiving;

	/* writes: due and unconfirmed */
	uint64_t unwritten; /* first index that was not handed out yet */
	uint64_t truncate_from;
	bool hard_dirty;
	uint64_t write_seq;
	struct raft_pending_write pending[RAFT_WRITES_MAX];
	uint32_t pending_count;
	struct raft_hard durable_hard;
	uint64_t durable_last;

	struct raft_msg *out;
	size_t out_next, out_count, out_cap;
	/* messages that wait until term and vote are on the disk */
	struct raft_msg *held;
	size_t held_count, held_cap;
};

/* ---- members.c ---------------------------------------------------------- */
/* Returns the position of id, or m->count if it is not a member. */
uint32_t raft_members_find(const struct raft_members *m, uint64_t id);
uint32_t raft_members_voters(const struct raft_members *m);
int raft_members_check(const struct raft_members *m, struct err *e);

/* ---- change.c ----------------------------------------------------------- */
void raft_use_members(struct raft *r);
struct raft_members raft_members_as_of(const struct raft *r, uint64_t index);
struct raft_peer *raft_peer(struct raft *r, uint64_t id);
bool raft_peer_is_active(const struct raft *r, const struct raft_peer *p);
uint32_t raft_quorum(const struct raft *r);
bool raft_may_campaign(const struct raft *r);
bool raft_votes_alone(const struct raft *r);
void raft_change_committed(struct raft *r);
void raft_forget_removed(struct raft *r);

/* ---- raft.c ------------------------------------------------------------- */
void raft_set_hard(struct raft *r, uint64_t term, uint64_t vote);
void raft_append_own(struct raft *r, enum raft_entry_kind kind,
		     const void *data, size_t len);

/* ---- write.c ------------------------------------------------------------ */
void raft_cut(struct raft *r, uint64_t from);
void raft_restart_log(struct raft *r, const struct raft_entry *at);
void raft_persisted(struct raft *r, uint64_t seq);
void raft_send(struct raft *r, const struct raft_msg *m);
void raft_send_held(struct raft *r, const struct raft_msg *m);

/* ---- election.c --------------------------------------------------------- */
void raft_become_follower(struct raft *r, uint64_t term, uint64_t leader);
void raft_follow(struct raft *r, const struct raft_msg *m);
bool raft_hears_leader(const struct raft *r);
void raft_election_reset(struct raft *r);
void raft_election_tick(struct raft *r);
void raft_election_persisted(struct raft *r);
void raft_on_vote(struct raft *r, const struct raft_msg *m);
void raft_on_voted(struct raft *r, const struct raft_msg *m);
void raft_on_timeout_now(struct raft *r, const struct raft_msg *m);

/* ---- replicate.c -------------------------------------------------------- */
void raft_replicate_start(struct raft *r);
void raft_replicate_tick(struct raft *r);
bool raft_replicate_next(struct raft *r, struct raft_msg *ret);
void raft_advance_commit(struct raft *r);
void raft_peer_heard(struct raft *r, struct raft_peer *p, uint64_t round);
void raft_on_appended(struct raft *r, const struct raft_msg *m);

/* ---- follow.c ----------------------------------------------------------- */
void raft_set_commit(struct raft *r, uint64_t commit);
uint64_t raft_ackable(const struct raft *r);
bool raft_answer_next(struct raft *r, struct raft_msg *ret);
void raft_refuse_term(struct raft *r, const struct raft_msg *m);
void raft_on_append(struct raft *r, const struct raft_msg *m);

/* ---- snapshot.c --------------------------------------------------------- */
bool raft_snapshot_send(struct raft *r, struct raft_peer *p,
			struct raft_msg *ret);
void raft_on_snapshot(struct raft *r, const struct raft_msg *m);
void raft_on_snapped(struct raft *r, const struct raft_msg *m);

/* ---- read.c ------------------------------------------------------------- */
void raft_read_begin(struct raft *r);
void raft_read_advance(struct raft *r);
void raft_read_lose(struct raft *r);

/* ---- transfer.c --------------------------------------------------------- */
void raft_transfer_tick(struct raft *r);
void raft_on_offer(struct raft *r, const struct raft_msg *m);
bool raft_transfer_next(struct raft *r, struct raft_msg *ret);
void raft_hand_over_and_leave(struct raft *r);

#endif
