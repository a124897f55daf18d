/*
 * raft.h - consensus as a pure state machine, after Diego Ongaro's dissertation
 * (2014). Section numbers in core/raft refer to it: 3 for the rules, 9.6 for
 * pre-vote, 6.4 for reads. It reads no clock, does no I/O and cannot fail.
 *
 * After each call, the driver collects the results: raft_write_next() gives
 * what to write to the disk, raft_msg_next() what to send, raft_commit() what
 * may be applied, and raft_deadline() when to call again.
 *
 * A message that reports a vote or an entry as stored is held back until the
 * driver confirms the write (RAFT_PERSISTED). The same holds for this member's
 * own share in a commit. Writes are confirmed by number, not by index: an index
 * that was cut and written again has two writes, and only the second one
 * counts. Heartbeats are answered immediately, even if the disk is slow.
 */
#ifndef CORE_RAFT_RAFT_H
#define CORE_RAFT_RAFT_H

#include "core/base/base.h"
#include "core/base/err.h"

#define RAFT_MEMBERS_MAX 9
#define RAFT_ENTRY_MAX 3145728 /* bytes of one entry */
/* bytes of entries in a message, unless it has only one */
#define RAFT_APPEND_MAX 1048576
#define RAFT_OPEN_MAX 33554432 /* bytes proposed and not yet committed */
#define RAFT_WRITES_MAX 8      /* handed out and not yet persisted */
/* bytes sent to a member and not yet on its disk */
#define RAFT_WINDOW_MAX 8388608
#define RAFT_SLACK_MAX 500 /* applied entries kept for slow followers, */
#define RAFT_SLACK_BYTES_MAX 4194304 /* and their size in bytes */
/* bytes kept for an active member that is catching up */
#define RAFT_KEEP_BYTES_MAX 67108864
/* election timeout: from this to twice this, at random */
#define RAFT_ELECTION_MS 1000
#define RAFT_HEARTBEAT_MS 250

enum raft_role {
	RAFT_FOLLOWER,
	RAFT_PRE_CANDIDATE,
	RAFT_CANDIDATE,
	RAFT_LEADER
};

enum raft_entry_kind {
	RAFT_NOOP = 1, /* the first entry of a leader's term */
	RAFT_DATA,
	RAFT_CONFIG, /* a member list, see raft_members_pack() */
};

struct raft_entry {
	uint64_t index;
	uint64_t term;
	enum raft_entry_kind kind;
	void *data;
	size_t len;
};

struct raft_hard {
	uint64_t term;
	uint64_t vote; /* raft ID; 0: none */
};

/* The members of a cluster. IDs are unique, not 0, and in no order. All members
 * vote except learners, which only receive entries. At least one votes. */
struct raft_members {
	uint64_t id[RAFT_MEMBERS_MAX];
	uint32_t count;
	bool learner[RAFT_MEMBERS_MAX];
};
#define RAFT_MEMBERS_PACKED_MAX (9 * RAFT_MEMBERS_MAX)

/* Encodes the list as nine bytes per member, lowest ID first: the ID, then
 * flags (1: learner). Returns the length. */
size_t raft_members_pack(const struct raft_members *m,
			 uint8_t ret[RAFT_MEMBERS_PACKED_MAX]);
int raft_members_unpack(const void *p, size_t len, struct raft_members *ret,
			struct err *e);

enum raft_change { RAFT_ADD_LEARNER = 1, RAFT_PROMOTE, RAFT_REMOVE };

/*
 * Applies a change to m. *ret may be *m. Returns -EALREADY if it is in force
 * already, -ENOENT if there is no such member, -ENOSPC if there are
 * RAFT_MEMBERS_MAX members, -EPERM if it would remove the last voter, -EINVAL
 * if id is 0.
 */
int raft_members_change(const struct raft_members *m, enum raft_change change,
			uint64_t id, struct raft_members *ret);

enum raft_msg_type {
	/* requests a vote; with pre, asks if it would be granted */
	RAFT_VOTE = 1,
	RAFT_VOTED,
	RAFT_APPEND, /* entries, or none: a heartbeat */
	RAFT_APPENDED,
	/* Campaign immediately: the leader hands over. To the leader, it is a
	 * follower's request for that. */
	RAFT_TIMEOUT_NOW,
	/* a piece of the state, for a member that is far behind */
	RAFT_SNAPSHOT,
	RAFT_SNAPPED, /* how much of it was received */
};

/* A message between members. Unused fields are 0. */
struct raft_msg {
	enum raft_msg_type type;
	uint64_t from, to; /* raft IDs */
	/* the sender's term; in a pre-vote, the one it would campaign in */
	uint64_t term;
	bool pre; /* VOTE, VOTED */
	/* VOTE: the leader asked for this election (3.10). With pre: the
	 * receiver refused the last one, and the sender still hears no leader.
	 */
	bool transfer;
	bool ok; /* VOTED: granted; APPENDED: the logs matched */
	/*
	 * VOTE: the sender's last entry. APPEND: the entry before entries.
	 * SNAPSHOT, SNAPPED: the last entry in the snapshot. APPENDED with ok:
	 * the last entry received in order; without: the entry that did not
	 * match, with index_term of the entry at match.
	 */
	uint64_t index, index_term;
	uint64_t commit;		  /* APPEND */
	const struct raft_entry *entries; /* APPEND: ascending from index + 1 */
	size_t entry_count;
	/* APPENDED with ok: all up to here is on the disk; without: retry after
	 * this index. */
	uint64_t match;
	/* APPEND: number of the read round; APPENDED: the newest one
	 * received */
	uint64_t round;
	struct raft_members members; /* SNAPSHOT: as of index */
	/* SNAPSHOT: position of data; SNAPPED: position to continue from. */
	uint64_t offset;
	const void *data;
	size_t len;
	bool done; /* SNAPSHOT: data is the last piece */
};

/* The stored state that a member starts from. Everything is copied. */
struct raft_start {
	uint64_t id; /* of this member; never 0 */
	uint64_t seed;
	struct raft_hard hard;
	uint64_t applied; /* the stored state includes all entries up to here */
	const struct raft_entry *entries; /* ascending, without gaps */
	size_t entry_count;
	/* As of applied; a later RAFT_CONFIG in entries replaces it. count 0: a
	 * new member that does not know the cluster yet. */
	struct raft_members members;
	/* 0: RAFT_ELECTION_MS, RAFT_HEARTBEAT_MS, RAFT_SLACK_MAX */
	uint64_t election_ms, heartbeat_ms, slack;
	uint32_t phase_ms; /* of the heartbeats: see rhythm.h */
};

/*
 * Checks that a member can start from this. Data from a disk may belong to
 * another member, or be older than the rest. Fails with one sentence that says
 * what does not fit.
 */
int raft_start_check(const struct raft_start *start, struct err *e);

struct raft;

/* config must have passed raft_start_check(). */
struct raft *raft_new(const struct raft_start *config, uint64_t now_ms);
void raft_free(struct raft *r); /* r may be NULL */

/*
 * Creates a new cluster with this member: a log with the member list and one
 * entry with data, as if elected in term 1. All of it is one write, so a crash
 * leaves either the whole cluster or none. Called once, after raft_new() with
 * nothing stored.
 */
void raft_bootstrap(struct raft *r, const void *data, size_t len,
		    uint64_t now_ms);
/* The same for a state that exists already, as if it had come as a snapshot at
 * this index and term. The caller stores the state with the next write. */
void raft_bootstrap_at(struct raft *r, uint64_t index, uint64_t term,
		       uint64_t now_ms);

/*
 * Continues alone after the majority was lost, with all that the log holds.
 * Uncommitted entries are kept: the lost members may have acknowledged them,
 * and that can no longer be determined. One more entry, in a new term, makes
 * this member the only one. Called once, after raft_new(); the log must not be
 * empty. start->id must be a new ID, because the lost members may come back and
 * would count the old one as theirs.
 */
void raft_force_alone(struct raft *r, uint64_t now_ms);

enum raft_event_type {
	RAFT_TICK = 1,
	RAFT_RECV,
	RAFT_PERSISTED, /* write seq and all before it are on the disk */
};
struct raft_event {
	enum raft_event_type type;
	uint64_t now_ms;
	/* RECV: borrowed; malformed ones are dropped */
	const struct raft_msg *msg;
	uint64_t seq; /* PERSISTED */
};
void raft_step(struct raft *r, const struct raft_event *ev);

/*
 * Appends an entry; data is copied. The entry is committed once raft_commit()
 * >= *ret_index, if the entry there still has *ret_term. Proposals made before
 * the next raft_msg_next() are sent together. Returns -EAGAIN if this member is
 * not the leader (see raft_leader()) or is handing over, -EFBIG if len is above
 * RAFT_ENTRY_MAX, -ENOBUFS if RAFT_OPEN_MAX bytes are uncommitted.
 */
int raft_propose(struct raft *r, const void *data, size_t len,
		 uint64_t *ret_index, uint64_t *ret_term);

/*
 * Appends a change of the members, one at a time, in force as soon as it is in
 * the log. A leader that removed itself leads until that is committed, then
 * hands over and steps down. Returns the errors of raft_propose() and
 * raft_members_change(), and -EBUSY if an earlier change or this leader's first
 * entry is not committed yet, or if it is handing over.
 */
int raft_propose_change(struct raft *r, enum raft_change change, uint64_t id,
			uint64_t *ret_index, uint64_t *ret_term);

struct raft_peer_status {
	uint64_t match; /* last index known to be on its disk */
	bool active;	/* answered within the election timeout */
	bool learner;
};

/* Returns the leader's data about another member. Returns -EAGAIN if this
 * member is not the leader, -ENOENT if id is this member or unknown. */
int raft_peer_status(const struct raft *r, uint64_t id,
		     struct raft_peer_status *ret);
/* Returns true if the member is active and has all that was committed at the
 * last heartbeat: it may be promoted. */
bool raft_is_caught_up(const struct raft *r, uint64_t id);

/*
 * Checks that the remaining voters would still have a quorum, counting only
 * those that the leader hears: returns -EPERM if not. Learners can always be
 * removed. ret_reachable_after is the number of remaining voters that it hears,
 * ret_needed the size of the quorum. Returns -EAGAIN if this member is not the
 * leader, -ENOENT for an unknown member.
 */
int raft_can_remove(const struct raft *r, uint64_t id,
		    uint32_t *ret_reachable_after, uint32_t *ret_needed);

/*
 * Hands over leadership to member to, or, if that is 0, to the most up-to-date
 * one. Proposals fail until a leader of a newer term is there, or for an
 * election timeout; then this member continues to lead. Returns -EAGAIN if this
 * member is not the leader, -EBUSY if it is handing over already, -ENOENT if to
 * has no vote, -EALREADY if to is this member, -EHOSTUNREACH if to, or every
 * other member, is silent.
 */
int raft_transfer(struct raft *r, uint64_t to);
/*
 * Call after raft_step() with m, if this member is fit to lead. If m shows that
 * a voter reaches this member but not its leader, this member asks the leader
 * to hand over. A broken link then leaves no member without a leader.
 */
void raft_offer_to_lead(struct raft *r, const struct raft_msg *m);
/*
 * Tells a follower that the leader's process has ended (its host refuses
 * connections). The follower then votes for others, and campaigns within a
 * quarter of the election timeout. Only a hint: if the leader is heard again,
 * it is followed again.
 */
void raft_leader_gone(struct raft *r);
/* Makes the election timeout that much longer than at the start, for slow
 * hosts. Safety does not depend on it, so members need not agree. */
void raft_extend(struct raft *r, uint64_t extra_ms);
/*
 * Tells a leader that a member has reconnected. Its disk may have been reverted
 * to a snapshot, so the leader finds out again which entries it has.
 */
void raft_peer_returned(struct raft *r, uint64_t id);
/* For tests. */
bool raft_is_handing_over(const struct raft *r);

/*
 * Starts a linearizable read (6.4). It may be answered when raft_read_next()
 * has given this seq or a higher one, from a state that has applied *ret_index:
 * by then a quorum has confirmed, after the read began, that it knows no newer
 * leader. Returns -EAGAIN if this member is not the leader.
 */
int raft_read(struct raft *r, uint64_t *ret_seq);
/* All reads up to *ret_seq are confirmed. Returns false if there are no new
 * ones. */
bool raft_read_next(struct raft *r, uint64_t *ret_seq, uint64_t *ret_index);
/*
 * Unconfirmed reads up to *ret_seq have failed, because this member no longer
 * leads. Call raft_read_next() first. Returns false if there are no new ones.
 */
bool raft_read_failed(struct raft *r, uint64_t *ret_seq);

/*
 * Returns the next write to the disk. Returns false if there is nothing, or if
 * RAFT_WRITES_MAX writes are unconfirmed. First cut the log from truncate_from
 * on (0: do not), then append the entries, which are borrowed until the next
 * call that is not a query. They follow the stored entries without a gap.
 * Exception: the write after raft_install() cuts from 1 on and starts a new
 * log.
 */
struct raft_write {
	uint64_t seq; /* 1, 2, 3, ... */
	bool hard_dirty;
	struct raft_hard hard;
	uint64_t truncate_from;
	const struct raft_entry *entries;
	size_t entry_count;
};
bool raft_write_next(struct raft *r, struct raft_write *ret);
bool raft_has_write(const struct raft *r);

/*
 * Returns the next message to send; entries are borrowed as above. For a
 * SNAPSHOT, the driver adds the piece of its state that begins at offset (see
 * raft_snapshot_at()).
 */
bool raft_msg_next(struct raft *r, struct raft_msg *ret);

/* Entries up to this index may be applied, in order. */
uint64_t raft_commit(const struct raft *r);
/* Returns NULL if the entry is not in memory: trimmed, or not there yet. */
const struct raft_entry *raft_entry_at(const struct raft *r, uint64_t index);
/*
 * Call when the stored state includes all entries up to index. Frees older
 * ones, except the last one, the slack for slow followers, and those that an
 * active member still needs. Returns the first index that is kept: the store
 * may delete the entries before it.
 */
uint64_t raft_trim(struct raft *r, uint64_t index);

/*
 * Snapshots, on the sending side. raft does not know the state: it says which
 * piece is needed, and the driver fills in data, len and done.
 *
 * The driver calls this after each applied entry. When raft_msg_next() returns
 * a RAFT_SNAPSHOT for a new index, it means the state at this very moment: the
 * driver must keep that state, and the entry raft_entry_at(index), for as long
 * as raft_snapshot_of(to) returns this index.
 */
void raft_snapshot_at(struct raft *r, uint64_t applied);
/* Index of the snapshot that is being sent to id, or 0. */
uint64_t raft_snapshot_of(const struct raft *r, uint64_t id);
/* The driver no longer has that state: start again with the newest one. */
void raft_snapshot_restart(struct raft *r, uint64_t id);

/* The receiving side: the next piece of a snapshot. offset 0 starts a new
 * snapshot, and all earlier pieces are void. */
struct raft_piece {
	uint64_t index, index_term;
	struct raft_members members; /* as of index */
	uint64_t offset;
	const void *data; /* borrowed from the received message */
	size_t len;
	bool done;
};
/* Call right after raft_step() with a RAFT_SNAPSHOT. The leader is then asked
 * for the next piece. */
bool raft_snapshot_next(struct raft *r, struct raft_piece *ret);
/* The received pieces are unusable: the leader sends all of them again. */
void raft_snapshot_abort(struct raft *r);
/*
 * Call when all pieces are there and the driver's state is built from them. at
 * is the entry at the snapshot's index; it is copied. The next write replaces
 * the log with that entry; the driver must store the state in the same batch.
 * Everything up to at then counts as committed and applied, and the leader is
 * notified when the write is done. Fails without any effect: -ESTALE if the
 * snapshot is no longer wanted, -EINVAL if at does not match it.
 */
int raft_install(struct raft *r, const struct raft_entry *at);

enum raft_role raft_role(const struct raft *r);
uint64_t raft_term(const struct raft *r);
uint64_t raft_leader(const struct raft *r); /* raft ID; 0: unknown */
/* Returns the last other member that this one followed as leader, and when it
 * was last heard. Returns 0 if there was none since raft_new(). */
uint64_t raft_followed(const struct raft *r, uint64_t *ret_heard_ms);
uint64_t raft_last_index(const struct raft *r);
/* The newest list in the log, committed or not. */
const struct raft_members *raft_members(const struct raft *r);
bool raft_is_member(const struct raft *r, uint64_t id);
bool raft_is_voter(const struct raft *r, uint64_t id);
/* Returns true if a committed change has removed this member. */
bool raft_is_removed(const struct raft *r);
/* Returns true if the leader's first entry of this term is committed: the state
 * at raft_commit() then includes all that was ever acknowledged (6.4). */
bool raft_is_ready(const struct raft *r);
uint64_t raft_deadline(const struct raft *r); /* ms; UINT64_MAX: none */

#endif
