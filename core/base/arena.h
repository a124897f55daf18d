/*
 * arena.h - memory that is freed all at once. Allocations live exactly as long
 * as the arena and are never freed alone. An arena has one owner.
 */
#ifndef CORE_BASE_ARENA_H
#define CORE_BASE_ARENA_H

#include <stdarg.h>

#include "core/base/base.h"

struct arena_block;

struct arena {
	struct arena_block *blocks; /* newest first */
	size_t used;		    /* bytes used in the newest block */
	size_t total_bytes;	    /* allocated from all blocks */
};

void arena_init(struct arena *a);
/* Allocates one block for size bytes of total_bytes. The arena must be
 * empty. */
void arena_reserve(struct arena *a, size_t size);
/* frees everything; the arena can be used again */
void arena_fini(struct arena *a);
/* the same, but zeroes the memory first: for secrets */
void arena_wipe(struct arena *a);

/* Zeroed, aligned for any type, never NULL. size 0 gives a valid pointer. */
void *arena_alloc(struct arena *a, size_t size);
void *arena_array(struct arena *a, size_t count, size_t size);

/* Return an array with the count elements of v and room for one more, zeroed.
 * arena_grow() copies only when count is a power of two, so v must be the
 * result of the previous call. */
void *arena_extend(struct arena *a, const void *v, size_t count, size_t size);
void *arena_grow(struct arena *a, void *v, size_t count, size_t size);

void *arena_dup(struct arena *a, const void *p, size_t size);
/* s may be NULL, then returns NULL */
char *arena_strdup(struct arena *a, const char *s);
char *arena_strndup(struct arena *a, const char *s, size_t len);
char *arena_printf(struct arena *a, const char *fmt, ...) printf_like(2, 3);
char *arena_vprintf(struct arena *a, const char *fmt, va_list ap);

#endif
