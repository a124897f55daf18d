/*
 * numbers.h - a bitmap of the used numbers of a range, for addresses and ports.
 * A number that was taken twice stays taken until it was returned twice, so
 * removing and adding the same object changes nothing.
 */
#ifndef CORE_MANAGER_ALLOCATOR_NUMBERS_H
#define CORE_MANAGER_ALLOCATOR_NUMBERS_H

#include "core/base/base.h"

struct numbers {
	uint32_t first, count; /* the range */
	uint32_t taken;	       /* how many are in use */
	uint64_t *bits;
	uint32_t *twice; /* one entry for each additional owner of a number */
	size_t twice_count, twice_cap;
};

/* first + count must be at most UINT32_MAX, and count at least 1. */
void numbers_init(struct numbers *n, uint32_t first, uint32_t count);
void numbers_fini(struct numbers *n);

/* Numbers outside the range are ignored. */
void numbers_take(struct numbers *n, uint32_t v);
void numbers_give_back(struct numbers *n, uint32_t v);
bool numbers_has(const struct numbers *n, uint32_t v); /* in use */
/* Returns whether v is in the range and free. */
bool numbers_may_give(const struct numbers *n, uint32_t v);

/* Finds the first free number above after, or else the first free one at all.
 * Returns false if none is free. */
bool numbers_next(const struct numbers *n, uint32_t after, uint32_t *ret);

static inline uint32_t
numbers_free(const struct numbers *n)
{
	return n->count - n->taken;
}

#endif
