/*
 * check_raft.c - invariants of raft, checked for each member after each of its
 * events: there is one committed log, which every leader has completely, which
 * is on the disks of a quorum, and which gives the same tables on all members.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/node/node_impl.h"
#include "test/sim/sim.h"

#define TERMS_MAX 4096
#define IDS_MAX 512
#define READS_MAX 256 /* unconfirmed reads of a leader */
#define HASHED_BITS 12

/* An index of the log. */
struct slot {
	uint64_t term, hash; /* hash 0: not known to be committed */
	/* term of the member that first called it committed */
	uint64_t by;
	/* hash of the state after this entry; 0: not known */
	uint64_t tables;
};

/* A member, by its raft ID. */
struct raft_identity {
	uint64_t id;
	const struct host *host;
	uint64_t disk_made;
	/* its disk is lost; it counts as having had everything */
	bool lost;
	uint64_t lost_last;	  /* up to this index */
	uint64_t vote_term, vote; /* the newest vote that it sent */
};

/* An object that was hashed before. The reference keeps its address unique. */
struct hashed {
	const void *object;
	uint64_t hash;
};

struct raft_log_view {
	struct hashed hashed[1 << HASHED_BITS];
	struct slot *v; /* v[index - base - 1] */
	uint64_t base;	/* the log of a restored cluster begins far above 1 */
	size_t count, cap;
	uint64_t committed; /* the highest commit index of any member */
	struct {
		uint64_t term, id;
	} leaders[TERMS_MAX];
	size_t leader_count;
	struct raft_identity who[IDS_MAX];
	size_t who_count;
};

/* The last known state of a host's raft. */
struct raft_view {
	const struct raft *raft;
	uint64_t daemon, id;
	uint64_t commit, applied, last, term;
	enum raft_role role;
	struct raft_members members; /* before this step */
	/* a counter that gives the events below their order */
	uint64_t moment;
	/* by sequence number */
	struct {
		uint64_t seq, asked;
	} reads[READS_MAX];
	/* when each follower last answered this leader */
	struct {
		uint64_t id, at;
	} heard[IDS_MAX];
	size_t heard_count;
};

void
raft_view_init(struct world *w)
{
	w->raft_view = mem_new(sizeof(*w->raft_view));
	for (int i = 0; i <= w->plan.managers + w->plan.workers; i++)
		w->hosts[i].view = mem_new(sizeof(struct raft_view));
}

void
raft_view_fini(struct world *w)
{
	for (int i = 0; i <= w->plan.managers + w->plan.workers; i++)
		mem_free(w->hosts[i].view);
	for (size_t i = 0; i < ARRAY_LEN(w->raft_view->hashed); i++)
		object_unref(w->raft_view->hashed[i].object);
	mem_free(w->raft_view->v);
	mem_free(w->raft_view);
}

void
raft_view_reset(struct world *w)
{
	struct raft_log_view *view = w->raft_view;

	mem_free(view->v);
	view->v = NULL;
	view->count = view->cap = view->base = 0;
	view->committed = view->leader_count = 0; /* members keep their IDs */
	for (int i = 0; i < w->host_count; i++)
		*w->hosts[i].view = (struct raft_view){ 0 };
	w->seen_count = w->seen_applied = w->seen_entry = 0;
}

static struct slot *
slot(struct raft_log_view *view, uint64_t index)
{
	check(index > view->base);
	index -= view->base;
	while (view->count < index) {
		view->v = mem_grow(view->v, view->count, &view->cap,
				   sizeof(*view->v));
		view->v[view->count++] = (struct slot){ 0 };
	}
	return &view->v[index - 1];
}

static uint64_t
hash(uint64_t h, const void *p, size_t len)
{
	const unsigned char *bytes = p;

	for (size_t i = 0; i < len; i++)
		h = (h ^ bytes[i]) * UINT64_C(0x100000001b3);
	return h;
}

static uint64_t
entry_hash(const struct raft_entry *e)
{
	uint64_t h = hash(UINT64_C(0xcbf29ce484222325), e->data, e->len);

	return (h ^ e->term * 31 ^ (uint64_t)e->kind) | 1;
}

/* ---- members ------------------------------------------------------------ */

static struct raft_identity *
identity_of(struct world *w, uint64_t id)
{
	struct raft_log_view *view = w->raft_view;

	for (size_t i = 0; i < view->who_count; i++)
		if (view->who[i].id == id)
			return &view->who[i];
	return NULL;
}

/* A raft ID belongs to one disk forever. */
static void
check_identity(struct host *h)
{
	struct world *w = h->w;
	struct raft_log_view *view = w->raft_view;
	uint64_t id = h->node->raft_id;
	struct raft_identity *x = id != 0 ? identity_of(w, id) : NULL;

	if (id == 0)
		return;
	if (x != NULL) {
		if (x->host != h || x->disk_made != h->disk_made)
			world_fail(w, "raft id %" PRIx64 " is %s's and %s's",
				   id, x->host->name, h->name);
		return;
	}
	check(view->who_count < IDS_MAX);
	view->who[view->who_count++] = (struct raft_identity){
		.id = id, .host = h, .disk_made = h->disk_made
	};
}

void
check_disk_lost(struct host *h)
{
	struct raft_log_view *view = h->w->raft_view;

	for (size_t i = 0; i < view->who_count; i++) {
		struct raft_identity *x = &view->who[i];

		if (x->host != h || x->disk_made != h->disk_made || x->lost)
			continue;
		x->lost = true;
		x->lost_last = max_u64(disk_last(&h->disk), h->disk.applied);
	}
}

/* Returns true if the member's disk has the entry, in its log or in its
 * state. */
static bool
is_durable_on(struct world *w, uint64_t id, uint64_t index, uint64_t term)
{
	const struct raft_identity *x = identity_of(w, id);

	if (x == NULL)
		return false;
	if (x->lost || x->disk_made != x->host->disk_made)
		return true; /* cannot be checked any more */
	return x->host->disk.applied >= index ||
	       disk_term(&x->host->disk, index) == term;
}

static bool
is_on_quorum(struct world *w, const struct raft_members *m, uint64_t index,
	     uint64_t term)
{
	uint32_t voters = 0, held = 0;

	for (uint32_t i = 0; i < m->count; i++) {
		if (m->learner[i])
			continue;
		voters++;
		held += is_durable_on(w, m->id[i], index, term);
	}
	return held >= voters / 2 + 1;
}

/*
 * An entry must be on the disks of a quorum before any member calls it
 * committed. A change of members that was appended in the same step does not
 * count for that quorum yet.
 */
static void
check_quorum(struct host *h, uint64_t index, uint64_t term)
{
	const struct raft_members *m = raft_members(h->node->raft);
	const struct raft_members *before = &h->view->members;

	if (!is_on_quorum(h->w, m, index, term) &&
	    (before->count == 0 || !is_on_quorum(h->w, before, index, term)))
		world_fail(h->w,
			   "quorum: %s calls %" PRIu64
			   " committed, and no quorum has "
			   "it on the disk",
			   h->name, index);
}

/* ---- committed entries -------------------------------------------------- */

static void
check_entry(struct host *h, uint64_t index)
{
	struct world *w = h->w;
	const struct raft_entry *e = raft_entry_at(h->node->raft, index);
	struct slot *s = slot(w->raft_view, index);
	uint64_t sum;

	if (e == NULL)
		return; /* trimmed, or part of a snapshot */
	sum = entry_hash(e);
	if (s->hash == 0) {
		s->hash = sum;
		s->term = e->term;
		s->by = raft_term(h->node->raft);
	} else if (s->hash != sum) {
		world_fail(w,
			   "%s has another entry %" PRIu64 " committed (of "
			   "term %" PRIu64 ") than was committed before (of "
			   "term %" PRIu64 ")",
			   h->name, index, e->term, s->term);
	}
}

static void
check_commit(struct host *h)
{
	struct raft_log_view *view = h->w->raft_view;
	uint64_t commit = raft_commit(h->node->raft);
	struct raft_view *v = h->view;
	const struct raft_entry *e;

	if (commit < v->commit)
		world_fail(h->w,
			   "%s: the commit goes back from %" PRIu64
			   " to %" PRIu64,
			   h->name, v->commit, commit);
	for (uint64_t i = max_u64(v->commit, view->base) + 1;
	     i <= commit && !h->w->failed; i++)
		check_entry(h, i);
	e = raft_entry_at(h->node->raft, commit);
	/* A leader commits by counting entries of its own term only. */
	if (commit > v->commit && e != NULL && v->role == RAFT_LEADER &&
	    v->term == raft_term(h->node->raft) && e->term != v->term)
		world_fail(h->w,
			   "own term: %s leads in term %" PRIu64
			   " and commits an entry of term %" PRIu64,
			   h->name, v->term, e->term);
	v->commit = commit;
	if (commit <= view->committed)
		return;
	if (e != NULL)
		check_quorum(h, commit, e->term);
	view->committed = commit;
}

static uint64_t
object_hash(const void *object)
{
	owned(buf_fini) struct buf b = { 0 };

	object_pack(object, &b);
	return hash(UINT64_C(0xcbf29ce484222325), b.p, b.len);
}

static uint64_t
recall_hash(struct raft_log_view *view, const void *object)
{
	uint64_t mixed = (uintptr_t)object * UINT64_C(0x9e3779b97f4a7c15);
	struct hashed *x = &view->hashed[mixed >> (64 - HASHED_BITS)];

	if (x->object != object) {
		object_unref(x->object);
		*x = (struct hashed){ object_ref(object), object_hash(object) };
	}
	return x->hash;
}

/* The same log gives the same tables on all members, also after a snapshot.
 * Without a view, all objects are hashed again, which reveals a change of a
 * committed one. */
static uint64_t
tables_hash(const struct state *s, struct raft_log_view *view)
{
	uint64_t h = 0;

	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++) {
		struct object_span all = state_all(s, (enum object_type)t);

		for (size_t i = 0; i < all.count; i++)
			h = h * 31 + (view != NULL ? recall_hash(view, all.v[i])
						   : object_hash(all.v[i]));
	}
	return h | 1;
}

/* It is slow, so it skips most entries. */
static void
check_applied(struct host *h, bool in_any_case)
{
	const struct node *n = h->node;
	uint64_t applied = n->disk.applied;
	struct slot *s;
	uint64_t sum;

	if (n->state == NULL || applied == 0 ||
	    (!in_any_case && applied * UINT64_C(0x9e3779b97f4a7c15) >> 61))
		return;
	s = slot(h->w->raft_view, applied);
	sum = tables_hash(n->state, in_any_case ? NULL : h->w->raft_view);
	if (s->tables == 0)
		s->tables = sum;
	else if (s->tables != sum)
		world_fail(h->w,
			   "same state: %s has other tables than another "
			   "member after "
			   "entry %" PRIu64,
			   h->name, applied);
}

/* ---- leaders ------------------------------------------------------------ */

/* A term has at most one leader. */
static void
check_alone(struct host *h, uint64_t term, uint64_t id)
{
	struct raft_log_view *view = h->w->raft_view;

	for (size_t i = 0; i < view->leader_count; i++)
		if (view->leaders[i].term == term) {
			if (view->leaders[i].id != id)
				world_fail(h->w,
					   "%s leads in term %" PRIu64
					   ", and so did another",
					   h->name, term);
			return;
		}
	check(view->leader_count < TERMS_MAX);
	view->leaders[view->leader_count].term = term;
	view->leaders[view->leader_count++].id = id;
	h->w->leaders++;
	h->w->leader_us = h->w->us;
	world_trace(h->w, "%s leads in term %" PRIu64, h->name, term);
}

/* A leader has all entries committed in earlier terms. (With a slow disk, a
 * member may become the leader of an old term late.) */
static void
check_complete(struct host *h)
{
	const struct raft *r = h->node->raft;
	struct raft_log_view *view = h->w->raft_view;

	for (uint64_t i = view->base + 1; i <= view->committed && !h->w->failed;
	     i++) {
		const struct raft_entry *e = raft_entry_at(r, i);
		const struct slot *s = slot(view, i);

		if (s->hash == 0 || s->by >= raft_term(r))
			continue;
		if (i > raft_last_index(r))
			world_fail(h->w,
				   "%s leads, and its log ends at %" PRIu64
				   " before what is committed, %" PRIu64,
				   h->name, raft_last_index(r), i);
		else if (e != NULL && entry_hash(e) != s->hash)
			world_fail(h->w,
				   "%s leads, and has another entry %" PRIu64
				   " than was committed",
				   h->name, i);
	}
}

/* At most one uncommitted change of members, and none before an entry of the
 * leader's term is committed. */
static void
check_changes(struct host *h)
{
	const struct raft *r = h->node->raft;
	uint64_t commit = raft_commit(r), last = raft_last_index(r);
	const struct raft_entry *at = raft_entry_at(r, commit);
	int open = 0;

	for (uint64_t i = commit + 1; i <= last; i++) {
		const struct raft_entry *e = raft_entry_at(r, i);

		if (e == NULL || e->kind != RAFT_CONFIG)
			continue;
		open++;
		/* Exceptions: the first member of a cluster, and
		 * force-new-cluster. */
		if (e->term == raft_term(r) && at != NULL &&
		    at->term != raft_term(r) && commit > 2 &&
		    raft_members(r)->count > 1)
			world_fail(h->w,
				   "member changes: %s changes the members "
				   "before an entry of "
				   "its term is committed",
				   h->name);
	}
	if (open > 1 && raft_members(r)->count > 1)
		world_fail(h->w,
			   "member changes: %s has %d open changes of members",
			   h->name, open);
}

/* ---- messages ----------------------------------------------------------- */

/* Called through the linker (planted.c) for each message that is sent. The data
 * that it reports as stored must be on the disk. */
void
raft_view_sent(struct host *h, const struct raft_msg *m)
{
	struct world *w = h->w;
	const struct raft_hard *hard = &h->disk.hard;
	struct raft_identity *x = identity_of(w, m->from);

	if (check_is_obsolete(h))
		return;
	if (m->type == RAFT_VOTED && m->ok && !m->pre) {
		if (hard->term != m->term || hard->vote != m->to)
			world_fail(w,
				   "durable vote: %s says that it votes in "
				   "term %" PRIu64
				   ", and its disk does not know",
				   h->name, m->term);
		if (x != NULL && x->vote_term == m->term && x->vote != m->to)
			world_fail(w,
				   "one vote: %s votes twice in term %" PRIu64,
				   h->name, m->term);
		if (x != NULL) {
			x->vote_term = m->term;
			x->vote = m->to;
		}
	}
	if (m->type == RAFT_APPENDED && m->ok &&
	    max_u64(disk_last(&h->disk), h->disk.applied) < m->match)
		world_fail(
			w,
			"durable append: %s says that it has all up to %" PRIu64
			" on its disk, and it ends at %" PRIu64,
			h->name, m->match, disk_last(&h->disk));
}

/* ---- reads -------------------------------------------------------------- */

void
raft_view_read(struct host *h, uint64_t seq)
{
	struct raft_view *v = h->view;

	v->reads[seq % READS_MAX].seq = seq;
	v->reads[seq % READS_MAX].asked = ++v->moment;
}

void
raft_view_heard(struct host *h, uint64_t id)
{
	struct raft_view *v = h->view;
	size_t i = 0;

	while (i < v->heard_count && v->heard[i].id != id)
		i++;
	check(i < IDS_MAX);
	v->heard_count = i == v->heard_count ? i + 1 : v->heard_count;
	v->heard[i].id = id;
	v->heard[i].at = ++v->moment;
}

static bool
quorum_heard_since(const struct host *h, const struct raft_members *m,
		   uint64_t moment)
{
	const struct raft_view *v = h->view;
	uint32_t voters = 0, heard = 0;

	for (uint32_t i = 0; i < m->count; i++) {
		if (m->learner[i])
			continue;
		voters++;
		heard += m->id[i] == h->node->raft_id;
		for (size_t k = 0; k < v->heard_count; k++)
			heard += v->heard[k].id == m->id[i] &&
				 v->heard[k].at > moment;
	}
	return heard >= voters / 2 + 1;
}

/*
 * A read is linearizable if a quorum has confirmed, after the read began, that
 * it knows no newer leader (Ongaro 6.4). This checks the rule itself, not only
 * cases in which another leader exists.
 */
void
raft_view_confirmed(struct host *h, uint64_t seq)
{
	const struct raft_view *v = h->view;
	uint64_t asked = v->reads[seq % READS_MAX].asked;

	if (v->raft != h->node->raft || v->reads[seq % READS_MAX].seq != seq ||
	    check_is_obsolete(h))
		return;
	if (!quorum_heard_since(h, raft_members(v->raft), asked) &&
	    (v->members.count == 0 ||
	     !quorum_heard_since(h, &v->members, asked)))
		world_fail(h->w,
			   "confirmed read: %s answers a read, and has not "
			   "heard a quorum "
			   "since it was asked",
			   h->name);
}

/* ---- after each event --------------------------------------------------- */

void
raft_view_step(struct host *h)
{
	const struct raft *r = h->node->raft;
	struct raft_view *v = h->view;
	enum raft_role role;

	if (r == NULL) {
		v->raft = NULL;
		return;
	}
	if (v->raft != r || v->daemon != h->daemon ||
	    v->id != h->node->raft_id) {
		*v = (struct raft_view){ .raft = r,
					 .daemon = h->daemon,
					 .id = h->node->raft_id };
		check_identity(h);
	}
	if (raft_term(r) < v->term)
		world_fail(h->w, "%s: the term goes back", h->name);
	if (h->w->is_restored && h->w->raft_view->base == 0) {
		h->w->raft_view->base = h->node->disk.applied - 1;
		h->w->raft_view->committed = h->node->disk.applied;
	}
	check_commit(h);
	if (v->applied != h->node->disk.applied) {
		v->applied = h->node->disk.applied;
		check_applied(h, false);
	}
	role = raft_role(r);
	if (role == RAFT_LEADER &&
	    (v->role != RAFT_LEADER || v->term != raft_term(r))) {
		check_alone(h, raft_term(r), h->node->raft_id);
		check_complete(h);
	}
	if (role == RAFT_LEADER && v->last != raft_last_index(r))
		check_changes(h);
	v->role = role;
	v->term = raft_term(r);
	v->last = raft_last_index(r);
	v->members = *raft_members(r);
}

/* After a restart, the term, vote and entries that were reported as stored must
 * still be there, and the tables must be those of the stored index. */
void
raft_view_started(struct host *h)
{
	const struct raft_identity *x;

	if (h->node->raft == NULL)
		return;
	check_identity(h);
	check_applied(h, false);
	x = identity_of(h->w, h->node->raft_id);
	if (x != NULL && raft_term(h->node->raft) < x->vote_term)
		world_fail(h->w, "%s forgot that it voted in term %" PRIu64,
			   h->name, x->vote_term);
}

/* ---- at rest ------------------------------------------------------------ */

/* There is one leader, all others follow it, and all logs are equal. */
const char *
raft_view_rest(struct world *w, char *why, size_t size)
{
	const struct host *leader = admin_leader(w);
	uint64_t applied;

	if (leader == NULL)
		return "there is no leader";
	applied = leader->node->disk.applied;
	for (int i = 0; i < w->host_count; i++) {
		struct host *h = &w->hosts[i];

		if (h->gone || h->node == NULL || h->node->raft == NULL)
			continue;
		snprintf(why, size,
			 "%s: the leader has applied %" PRIu64
			 ", and it %" PRIu64 " of %" PRIu64,
			 h->name, applied, h->node->disk.applied,
			 raft_last_index(h->node->raft));
		if (h->node->disk.applied != applied ||
		    raft_last_index(h->node->raft) != applied ||
		    raft_commit(h->node->raft) != applied)
			return why;
		if (raft_leader(h->node->raft) != leader->node->raft_id)
			return "not all follow the leader";
		check_applied(h, true);
	}
	return NULL;
}
