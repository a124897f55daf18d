/*
 * consensus_snapshot.c - transfers the state to a manager that is missing more
 * entries than the log still has. The sender references the immutable objects
 * of one applied index and packs them piece by piece, while writes continue.
 * The receiver puts them together.
 *
 * The stream (core/state/records.h) begins with the log entry at the snapshot's
 * index.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "core/node/consensus.h"
#include "core/node/member/member.h"
#include "core/node/needs.h"
#include "core/node/request/request.h"
#include "core/state/records.h"

#define PIECE_BYTES 262144
#define ENTRY_HEAD 9 /* term and kind */

/* ---- sending ------------------------------------------------------------ */

struct snapshot_source {
	struct list link;
	uint64_t to, index;
	void **objects; /* holds one reference to each */
	size_t object_count, next;
	struct buf out; /* packed from offset on, and not acknowledged yet */
	uint64_t offset;
};

static void
source_free(struct snapshot_source *s)
{
	list_remove(&s->link);
	for (size_t i = 0; i < s->object_count; i++)
		object_unref(s->objects[i]);
	mem_free(s->objects);
	buf_fini(&s->out);
	mem_free(s);
}

static struct snapshot_source *
source_find(struct node *n, uint64_t to)
{
	list_each_of (struct snapshot_source, s, &n->snapshots.list)
		if (s->to == to)
			return s;
	return NULL;
}

static void
put_entry(struct buf *out, const struct raft_entry *e)
{
	records_put_head(out, RECORDS_ENTRY, ENTRY_HEAD + e->len);
	for (int shift = 56; shift >= 0; shift -= 8)
		buf_putc(out, (char)(e->term >> shift));
	buf_putc(out, (char)e->kind);
	buf_put(out, e->data, e->len);
}

static void
pin_objects(struct node *n, struct snapshot_source *s)
{
	size_t total = 0;

	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++)
		total += state_count(n->state, (enum object_type)t);
	s->objects = mem_new_array(total, sizeof(*s->objects));
	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++)
		for (size_t i = 0;
		     i < state_count(n->state, (enum object_type)t); i++)
			s->objects[s->object_count++] = object_ref(
				state_at(n->state, (enum object_type)t, i));
}

/* Returns NULL if the applied index has moved on, or the entry is no longer in
 * memory. */
static struct snapshot_source *
source_begin(struct node *n, const struct raft_msg *m)
{
	const struct raft_entry *at = raft_entry_at(n->raft, m->index);
	struct snapshot_source *s;

	if (m->offset != 0 || m->index != n->disk.applied || at == NULL)
		return NULL;
	s = mem_new(sizeof(*s));
	s->to = m->to;
	s->index = m->index;
	list_append(&n->snapshots.list, &s->link);
	pin_objects(n, s);
	put_entry(&s->out, at);
	return s;
}

bool
snapshot_fill(struct node *n, struct raft_msg *m)
{
	struct snapshot_source *s = source_find(n, m->to);

	if (s != NULL && (s->index != m->index || s->offset > m->offset)) {
		source_free(s);
		s = NULL;
	}
	if (s == NULL)
		s = source_begin(n, m);
	if (s == NULL || m->offset - s->offset > s->out.len) {
		raft_snapshot_restart(n->raft, m->to);
		return false;
	}
	/* The receiver has everything before the offset. */
	buf_drop(&s->out, (size_t)(m->offset - s->offset));
	s->offset = m->offset;
	while (s->out.len < PIECE_BYTES && s->next < s->object_count)
		records_put_object(&s->out, s->objects[s->next++]);
	m->len = min_u64(s->out.len, PIECE_BYTES);
	m->data = s->out.p;
	m->done = s->next == s->object_count && m->len == s->out.len;
	return true;
}

void
snapshot_tick(struct node *n)
{
	list_each_safe (it, tmp, &n->snapshots.list) {
		struct snapshot_source *s =
			container_of(it, struct snapshot_source, link);

		if (n->raft == NULL ||
		    raft_snapshot_of(n->raft, s->to) != s->index)
			source_free(s);
	}
}

/* ---- receiving ---------------------------------------------------------- */

struct snapshot_sink {
	struct state *state; /* the state received so far */
	struct raft_entry at;
	bool has_entry;
	struct buf in;	    /* an incomplete record */
	struct arena entry; /* owns at.data */
};

static void
sink_free(struct node *n)
{
	struct snapshot_sink *k = n->snapshots.sink;

	if (k == NULL)
		return;
	n->snapshots.sink = NULL;
	state_free(k->state);
	buf_fini(&k->in);
	arena_fini(&k->entry);
	mem_free(k);
}

static struct snapshot_sink *
sink_begin(struct node *n)
{
	struct snapshot_sink *k = mem_new(sizeof(*k));

	sink_free(n);
	k->state = state_new(rand_next(&n->rand_state));
	arena_init(&k->entry);
	n->snapshots.sink = k;
	return k;
}

static bool
take_entry(struct snapshot_sink *k, const struct raft_piece *piece,
	   const uint8_t *p, size_t len)
{
	uint64_t term = 0;

	if (k->has_entry || len < ENTRY_HEAD)
		return false;
	for (int i = 0; i < 8; i++)
		term = term << 8 | p[i];
	if (p[8] < RAFT_NOOP || p[8] > RAFT_CONFIG)
		return false;
	k->has_entry = true;
	k->at = (struct raft_entry){
		.index = piece->index,
		.term = term,
		.kind = (enum raft_entry_kind)p[8],
		.len = len - ENTRY_HEAD,
	};
	k->at.data = arena_dup(&k->entry, p + ENTRY_HEAD, k->at.len);
	return true;
}

/* Unpacks all complete records. Returns false if the data is malformed. */
static bool
take_records(struct snapshot_sink *k, const struct raft_piece *piece)
{
	struct bytes rest = { (const uint8_t *)k->in.p, k->in.len };
	struct state_record r;
	int code;

	while ((code = records_next(&rest, &r)) > 0)
		if (r.kind == RECORDS_ENTRY
			    ? !take_entry(k, piece, r.body.p, r.body.len)
			    : !records_load(k->state, &r))
			return false;
	buf_drop(&k->in, k->in.len - rest.len);
	return code == 0;
}

void
snapshot_store(struct node *n, const struct raft_members *members)
{
	struct batch *b = disk_batch(n);
	uint8_t packed[RAFT_MEMBERS_PACKED_MAX];
	size_t len = raft_members_pack(members, packed);

	batch_replace_rows(b);
	for (int t = OBJECT_CLUSTER; t < OBJECT_TYPE_COUNT; t++)
		for (size_t i = 0;
		     i < state_count(n->state, (enum object_type)t); i++) {
			const struct object *o =
				state_at(n->state, (enum object_type)t, i);
			struct buf row = { 0 };

			needs_note(n, o);
			object_pack(o, &row);
			batch_row_put(b, t, o->id, row.p, row.len);
			buf_fini(&row);
		}
	disk_identity(n, ROW_MEMBERS, packed, len);
}

static void
install(struct node *n, const struct raft_piece *piece)
{
	struct snapshot_sink *k = n->snapshots.sink;

	/* This node may have been the leader until this message. */
	member_update_leadership(n);
	dispatch_update_leadership(n);
	check(n->controllers == NULL);
	check(n->dispatcher == NULL);
	if (k->in.len > 0 || !k->has_entry || state_cluster(k->state) == NULL) {
		raft_snapshot_abort(n->raft);
		return;
	}
	if (raft_install(n->raft, &k->at) < 0)
		return;
	state_free(n->state);
	n->state = k->state;
	k->state = NULL;
	n->disk.applied = piece->index;
	snapshot_store(n, &piece->members);
	watch_reset(n);
	alive_reset(n);
	n->peers.listed = false;
	n->changes.dirty = true;
}

void
snapshot_take(struct node *n)
{
	struct raft_piece piece;

	while (raft_snapshot_next(n->raft, &piece)) {
		struct snapshot_sink *k = n->snapshots.sink;

		if (piece.offset == 0)
			k = sink_begin(n);
		if (k == NULL) {
			raft_snapshot_abort(n->raft);
			continue;
		}
		buf_put(&k->in, piece.data, piece.len);
		if (!take_records(k, &piece)) {
			raft_snapshot_abort(n->raft);
			sink_free(n);
			continue;
		}
		if (!piece.done)
			continue;
		install(n, &piece);
		sink_free(n);
	}
}

void
snapshot_fini(struct node *n)
{
	sink_free(n);
	list_each_safe (it, tmp, &n->snapshots.list)
		source_free(container_of(it, struct snapshot_source, link));
}
