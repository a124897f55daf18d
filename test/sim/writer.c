/* writer.c - the store's writer thread: when a batch reaches a host's disk. */
#include <string.h>

#include "test/sim/sim.h"

static void sync_arm(struct host *h);

static void
on_sync(struct world *w, void *ctx, uint64_t at_us)
{
	struct host *h = ctx;
	struct disk *d = &h->disk;
	struct event ev = { .type = EVENT_PERSISTED };

	(void)w;
	if (h->sync_us != at_us || h->node == NULL)
		return;
	h->sync_us = UINT64_MAX;
	if (d->pending_count == 0)
		return;
	if (h->disk_full) {
		if (!h->disk_full_reported) {
			h->disk_full_reported = true;
			ev.type = EVENT_DISK_FULL;
			host_give(h, &ev);
		}
		return; /* host_disk_full() resumes it */
	}
	ev.batch_seq = d->pending[0]->seq;
	disk_write(d, d->pending[0]);
	batch_free(d->pending[0]);
	d->pending_count--;
	memmove(d->pending, d->pending + 1,
		d->pending_count * sizeof(d->pending[0]));
	memmove(d->due_us, d->due_us + 1,
		d->pending_count * sizeof(d->due_us[0]));
	sync_arm(h);
	host_give(h, &ev);
}

static void
sync_arm(struct host *h)
{
	if (h->disk.pending_count == 0 || h->sync_us != UINT64_MAX)
		return;
	h->sync_us = max_u64(h->disk.due_us[0], h->w->us);
	/* The writer thread stops with its process. */
	world_at(h->w, h, h->sync_us, on_sync, h, h->sync_us);
}

void
writer_submit(struct host *h, const struct batch *b)
{
	struct world *w = h->w;
	struct disk *d = &h->disk;
	uint64_t most = (w->calm ? 3 : w->plan.sync_ms) * US_PER_MS;
	uint64_t due = w->us + 100 + dice(w, most + 1);

	if (d->pending_count == 2) {
		world_fail(w, "%s: more than two pending batches", h->name);
		batch_free(b);
		return;
	}
	due = max_u64(due, h->stall_until_us);
	if (d->pending_count > 0)
		due = max_u64(due, d->due_us[d->pending_count - 1]);
	d->due_us[d->pending_count] = due;
	d->pending[d->pending_count++] = b;
	sync_arm(h);
}

void
host_disk_full(struct host *h, bool full)
{
	if (h->disk_full == full)
		return;
	world_trace(h->w, "%s: the disk %s", h->name,
		    full ? "is full" : "has space again");
	h->disk_full = full;
	if (full)
		return;
	if (h->disk_full_reported) {
		h->disk_full_reported = false;
		host_poke(h, EVENT_DISK_SPACE);
	}
	sync_arm(h);
}

void
host_on_reserve(struct host *h, bool on)
{
	if (h->on_reserve == on)
		return;
	world_trace(h->w, "%s: %s", h->name,
		    on ? "only the store's reserve is left on the disk"
		       : "the disk has more than the reserve again");
	h->on_reserve = on;
	host_poke(h, EVENT_DISK_USED);
}

/* In a crash, some of the pending writes are completed, in their order. */
void
writer_lose_pending(struct host *h)
{
	struct disk *d = &h->disk;
	size_t done = h->disk_full ? 0 : dice(h->w, d->pending_count + 1);

	for (size_t i = 0; i < d->pending_count; i++) {
		if (i < done)
			disk_write(d, d->pending[i]);
		batch_free(d->pending[i]);
	}
	d->pending_count = 0;
	h->sync_us = UINT64_MAX;
	h->disk_full_reported = false;
}

static void
on_written(struct world *w, void *ctx, uint64_t seq)
{
	struct host *h = ctx;
	struct event ev = { .type = EVENT_PERSISTED, .batch_seq = seq };

	(void)w;
	if (h->wiped_by == h->daemon)
		host_give(h, &ev);
}

/* The store waits for its writer thread, which reports as usual. */
void
writer_wipe(struct host *h)
{
	struct disk *d = &h->disk;

	if (d->pending_count > 0) {
		h->wiped_by = h->daemon;
		world_at(h->w, h, h->w->us + 100, on_written, h,
			 d->pending[d->pending_count - 1]->seq);
	}
	while (d->pending_count > 0)
		batch_free(d->pending[--d->pending_count]);
	h->sync_us = UINT64_MAX;
	disk_erase(d);
	h->lock_len = 0;
	h->disk_made++;
	h->seen_applied = 0;
}
