/* idle_trim.c - see idle_trim.h. */
#include "net/daemon/idle_trim.h"

#include <malloc.h>

#include "exec/os/mem_trim.h"
#include "net/daemon/daemon.h"
#include "net/daemon/host_usage.h"

#define QUIET_S 2.
#define IDLE_LOOKS 5 /* for each trim: the next timers map their code again */
/* All threads share one arena, since only the loop allocates much. */
#define ARENAS 1
/* Blocks of this size are mapped separately, so freeing them returns them to
 * the kernel. During many writes the limit is higher, because the blocks would
 * be needed again at once, page by page. */
#define LARGE_BYTES (128 << 10)
#define LARGE_BUSY_BYTES (4 << 20)
#define BUSY_BATCHES 250 /* in QUIET_S */

struct idle_trim {
	struct daemon *d;
	ev_timer timer;
	uint64_t persisted; /* the store's last batch at the last look */
	unsigned quiet;	    /* looks in a row that found no writes */
};

static void
on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct idle_trim *t = container_of(w, struct idle_trim, timer);
	uint64_t batches = atomic_load(&t->d->mailbox.persisted) - t->persisted;

	(void)loop, (void)revents;
	t->persisted += batches;
	if (t->quiet == 0)
		(void)mallopt(M_MMAP_THRESHOLD, batches >= BUSY_BATCHES
							? LARGE_BUSY_BYTES
							: LARGE_BYTES);
	/* Also without writes before: a long answer or a reading of the
	 * kernel's networks uses free pages again. */
	t->quiet = batches == 0 ? t->quiet + 1 : 0;
	if (t->quiet % IDLE_LOOKS == 1) {
		(void)malloc_trim(0);
		if (!host_usage_memory_is_short())
			mem_trim_code();
	}
}

void
idle_trim_open(struct daemon *d)
{
	struct idle_trim *t = arena_alloc(&d->arena, sizeof(*t));

	t->d = d;
	mem_lock_code();
	(void)mallopt(M_ARENA_MAX, ARENAS);
	(void)mallopt(M_MMAP_THRESHOLD, LARGE_BYTES);
	ev_timer_init(&t->timer, on_timer, QUIET_S, QUIET_S);
	ev_timer_start(d->loop, &t->timer);
}
