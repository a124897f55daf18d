/* idle_trim.c - see idle_trim.h. */
#include "net/daemon/idle_trim.h"
#include <malloc.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

#include "core/base/list.h"
#include "net/daemon/daemon.h"

#define QUIET_S 2.
#define LINE_MAX_LEN 256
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
	ev_prepare turn;
	ev_timer timer;	    /* runs while there was work recently */
	uint64_t persisted; /* number of batches at the last check */
	uint64_t counted;   /* persisted when the timer last expired */
	bool keeps;	    /* malloc keeps large freed blocks for reuse */
};

/* Start and end of the code, defined by the linker. */
extern char __executable_start[], etext[];

/* Returns true under a debugger, whose breakpoints in the code would be
 * lost. */
static bool
is_traced(void)
{
	static const char key[] = "TracerPid:";
	FILE *f = fopen("/proc/self/status", "re");
	char line[LINE_MAX_LEN];
	bool traced = false;

	while (f != NULL && fgets(line, sizeof(line), f) != NULL)
		if (strncmp(line, key, sizeof(key) - 1) == 0)
			traced = strtol(line + sizeof(key) - 1, NULL, 10) != 0;
	if (f != NULL)
		fclose(f);
	return traced;
}

/* Drops the code's pages. They are unchanged copies of the file, and the kernel
 * reads them again when they are executed. */
static void
drop_code(void)
{
	static const uintptr_t page = 4096;
	uintptr_t first = (uintptr_t)__executable_start & ~(page - 1);
	uintptr_t end = (uintptr_t)etext & ~(page - 1);

	/* A failure only costs memory. */
	(void)madvise((void *)first, end - first, MADV_DONTNEED);
}

static void
keep_large(struct idle_trim *q, bool keep)
{
	if (keep == q->keeps)
		return;
	q->keeps = keep;
	(void)mallopt(M_MMAP_THRESHOLD, keep ? LARGE_BUSY_BYTES : LARGE_BYTES);
}

static void
on_timer(struct ev_loop *loop, ev_timer *w, int revents)
{
	struct idle_trim *q = container_of(w, struct idle_trim, timer);
	uint64_t batches = q->persisted - q->counted;

	(void)revents;
	q->counted = q->persisted;
	keep_large(q, batches >= BUSY_BATCHES);
	if (batches > 0)
		return; /* check again after QUIET_S */
	ev_timer_stop(loop, w);
	(void)malloc_trim(0);
	if (!is_traced())
		drop_code();
}

static void
on_turn(struct ev_loop *loop, ev_prepare *w, int revents)
{
	struct idle_trim *q = container_of(w, struct idle_trim, turn);
	uint64_t persisted = atomic_load(&q->d->mailbox.persisted);

	(void)revents;
	if (q->persisted == persisted)
		return;
	q->persisted = persisted;
	if (!ev_is_active(&q->timer))
		ev_timer_again(loop, &q->timer);
}

void
idle_trim_open(struct daemon *d)
{
	struct idle_trim *q = arena_alloc(&d->arena, sizeof(*q));

	q->d = d;
	(void)mallopt(M_ARENA_MAX, ARENAS);
	(void)mallopt(M_MMAP_THRESHOLD, LARGE_BYTES);
	ev_init(&q->timer, on_timer);
	q->timer.repeat = QUIET_S;
	/* The start is a burst of work, too. */
	ev_timer_again(d->loop, &q->timer);
	ev_prepare_init(&q->turn, on_turn);
	ev_prepare_start(d->loop, &q->turn);
}
