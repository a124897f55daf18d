/*
 * disk.c - collects writes into batches. One batch fills while up to
 * BATCHES_MAX are being written, so that under load one sync covers everything
 * that arrived in the meantime.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/node/member/member.h"

static struct batch *
filling(struct node *n)
{
	if (n->disk.filling == NULL)
		n->disk.filling = batch_new(n->disk.seq);
	return n->disk.filling;
}

struct batch *
disk_batch(struct node *n)
{
	n->disk.urgent = true;
	return filling(n);
}

/*
 * For rows that follow from log entries on disk, and that a restart would
 * restore. They wait for a batch that is written anyway, so that a change costs
 * one sync. The wait is limited, so that a restart has little to do.
 */
struct batch *
disk_batch_later(struct node *n)
{
	if (n->disk.due_ms == 0)
		n->disk.due_ms = n->now.mono_ms + LATER_MS;
	return filling(n);
}

uint64_t
disk_deadline(const struct node *n)
{
	bool waits = n->disk.due_ms != 0 && n->disk.sent_count < BATCHES_MAX;

	return waits ? n->disk.due_ms : UINT64_MAX;
}

void
disk_init(struct node *n)
{
	n->disk.seq = 1;
}

void
disk_fini(struct node *n)
{
	batch_free(n->disk.filling);
}

/* Returns true if the batch is urgent, or its delay has passed. */
static bool
is_due(const struct node *n)
{
	if (n->disk.filling == NULL || batch_is_empty(n->disk.filling))
		return false;
	return n->disk.urgent ||
	       (n->disk.due_ms != 0 && n->disk.due_ms <= n->now.mono_ms);
}

void
disk_identity(struct node *n, const char *key, const void *p, size_t len)
{
	batch_row_put(disk_batch(n), TABLE_IDENTITY, key, p, len);
}

/* Raft's write is added last, so that a batch has at most one. */
static uint64_t
take_raft_write(struct node *n)
{
	struct raft_write w;
	struct batch *b;

	if (n->raft == NULL || !raft_write_next(n->raft, &w))
		return 0;
	b = disk_batch(n);
	b->hard_dirty = w.hard_dirty;
	b->hard = w.hard;
	b->truncate_from = w.truncate_from;
	for (size_t i = 0; i < w.entry_count; i++)
		batch_entry_add(b, &w.entries[i]);
	return w.seq;
}

/* Adds the applied index and the trimming of the log, which do not justify a
 * write on their own. */
static void
add_passengers(struct node *n, struct batch *b)
{
	uint64_t first;

	if (n->raft == NULL)
		return;
	if (n->disk.applied > n->disk.applied_sent) {
		b->applied = n->disk.applied;
		n->disk.applied_sent = n->disk.applied;
	}
	first = n->disk.trimmed > 0 ? raft_trim(n->raft, n->disk.trimmed) : 0;
	if (first > 1)
		b->trim_below = first;
}

void
disk_flush(struct node *n)
{
	while (n->disk.sent_count < BATCHES_MAX) {
		struct sent_batch sent = { 0 };

		sent.raft_seq = take_raft_write(n);
		if (!is_due(n))
			return;
		add_passengers(n, n->disk.filling);
		check(n->disk.filling->seq == n->disk.seq);
		sent.seq = n->disk.seq++;
		sent.applied = n->disk.applied_sent;
		n->disk.sent[n->disk.sent_count++] = sent;
		effect_add(n, EFFECT_PERSIST)->batch = n->disk.filling;
		n->disk.filling = NULL;
		n->disk.urgent = false;
		n->disk.due_ms = 0;
	}
}

static void
one_persisted(struct node *n, const struct sent_batch *sent)
{
	struct raft_event ev = { .type = RAFT_PERSISTED,
				 .now_ms = n->now.mono_ms,
				 .seq = sent->raft_seq };

	check(sent->seq == n->disk.durable_seq + 1);
	n->disk.durable_seq = sent->seq;
	if (n->raft == NULL || sent->seq <= n->disk.wiped_seq)
		return;
	n->disk.trimmed = max_u64(n->disk.trimmed, sent->applied);
	if (sent->raft_seq != 0)
		raft_step(n->raft, &ev);
}

void
disk_persisted(struct node *n, uint64_t seq)
{
	check(seq < n->disk.seq);
	while (n->disk.sent_count > 0 && n->disk.sent[0].seq <= seq) {
		struct sent_batch sent = n->disk.sent[0];

		n->disk.sent_count--;
		memmove(n->disk.sent, n->disk.sent + 1,
			n->disk.sent_count * sizeof(sent));
		one_persisted(n, &sent);
	}
}

/* The disk is full. Pending writes are kept; none was acknowledged. Waiting
 * clients are answered now. */
void
disk_is_full(struct node *n)
{
	n->disk.full = true;
	change_waits(n);
	join_waits(n);
	member_force_waits(n);
}

/* After a wipe: drops the current batch. Batches that were sent are gone,
 * too. */
void
disk_forget(struct node *n)
{
	batch_free(n->disk.filling);
	n->disk.filling = NULL;
	n->disk.urgent = false;
	n->disk.due_ms = 0;
	n->disk.needs = 0;
	n->work.row_seq = 0; /* the rows of that batch are gone */
	n->disk.wiped_seq = n->disk.seq - 1;
	n->disk.applied = n->disk.applied_sent = n->disk.trimmed = 0;
}
