/* idle_trim.c - see idle_trim.h. */
#include "net/daemon/idle_trim.h"

#include <malloc.h>

#include "exec/os/mem_trim.h"
#include "net/daemon/daemon.h"
#include "net/daemon/host_usage.h"

#define QUIET_S 2.
#define TRIM_LOOKS 5 /* for each trim: the next timers map their code again */
/* Code is trimmed less often once the writes have ended for this many trims. */
#define CODE_TRIMS 6
/* All threads share one arena, since only the loop allocates much. */
#define ARENAS 1
/* Blocks of this size are mapped separately, so freeing them returns them to
 * the kernel. During many writes the limit is higher, because the blocks would
 * be needed again immediately, page by page. */
#define LARGE_BYTES (128 << 10)
#define LARGE_BUSY_BYTES (4 << 20)
#define BUSY_BATCHES 250 /* in QUIET_S */
#define BUSY_ENTRIES 32	 /* in one batch: many writers make few batches */

struct idle_trim {
	struct daemon *d;
	ev_timer timer;
	uint64_t persisted; /* the store's last batch at the last look */
	bool wrote;	    /* the last look found writes */
	bool was_crowded;   /* a batch since the last look had BUSY_ENTRIES */
	unsigned trims;	    /* since the last write */
	unsigned looks;	    /* since the last trim or busy look */
};

static void
set_limits(bool is_busy)
{
	(void)mallopt(M_MMAP_THRESHOLD,
		      is_busy ? LARGE_BUSY_BYTES : LARGE_BYTES);
	(void)mallopt(M_TRIM_THRESHOLD,
		      is_busy ? 4 * LARGE_BUSY_BYTES : LARGE_BYTES);
}

void
idle_trim_note(struct daemon *d, const struct batch *b)
{
	if (b->entry_count < BUSY_ENTRIES || d->idle_trim->was_crowded)
		return;
	d->idle_trim->was_crowded = true;
	set_limits(true);
}

static void
on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct idle_trim *t = container_of(w, struct idle_trim, timer);
	uint64_t batches = atomic_load(&t->d->mailbox.persisted) - t->persisted;
	const bool is_busy = batches >= BUSY_BATCHES || t->was_crowded;
	const bool has_ended = t->wrote && batches == 0;

	(void)loop, (void)revents;
	if (t->wrote)
		set_limits(is_busy);
	t->was_crowded = false;
	t->persisted += batches;
	t->wrote = batches > 0 || is_busy;
	t->trims = t->wrote ? 0 : t->trims;
	t->looks = is_busy ? 0 : t->looks + 1;
	/* Also trim at intervals: reads use free pages too, and a few writes
	 * may continue indefinitely, such as those for a task that keeps
	 * failing. */
	if (!has_ended && t->looks < TRIM_LOOKS)
		return;
	t->looks = 0;
	(void)malloc_trim(0);
	t->trims++;
	if ((t->trims < CODE_TRIMS || t->trims % CODE_TRIMS == 0) &&
	    !host_usage_memory_is_short())
		mem_trim_code();
}

void
idle_trim_open(struct daemon *d)
{
	struct idle_trim *t = arena_alloc(&d->arena, sizeof(*t));

	d->idle_trim = t;
	t->d = d;
	t->wrote = true; /* the start is a burst too */
	mem_lock_code();
	(void)mallopt(M_ARENA_MAX, ARENAS);
	set_limits(false);
	ev_timer_init(&t->timer, on_timer, QUIET_S, QUIET_S);
	ev_timer_start(d->loop, &t->timer);
}
