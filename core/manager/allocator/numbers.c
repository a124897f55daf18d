/* numbers.c - see numbers.h. */
#include "core/manager/allocator/numbers.h"

#include "core/base/check.h"
#include "core/base/mem.h"

void
numbers_init(struct numbers *n, uint32_t first, uint32_t count)
{
	check(count > 0);
	check(count <= UINT32_MAX - first);
	*n = (struct numbers){ .first = first, .count = count };
	n->bits = mem_new_array((count + 63) / 64, sizeof(uint64_t));
}

void
numbers_fini(struct numbers *n)
{
	mem_free(n->bits);
	mem_free(n->twice);
	*n = (struct numbers){ 0 };
}

static bool
is_in(const struct numbers *n, uint32_t v)
{
	return v >= n->first && v - n->first < n->count;
}

bool
numbers_has(const struct numbers *n, uint32_t v)
{
	uint32_t at = v - n->first;

	return is_in(n, v) && (n->bits[at / 64] >> (at % 64) & 1) != 0;
}

bool
numbers_may_give(const struct numbers *n, uint32_t v)
{
	return is_in(n, v) && !numbers_has(n, v);
}

void
numbers_take(struct numbers *n, uint32_t v)
{
	uint32_t at = v - n->first;

	if (!is_in(n, v))
		return;
	if (numbers_has(n, v)) {
		n->twice = mem_grow(n->twice, n->twice_count, &n->twice_cap,
				    sizeof(uint32_t));
		n->twice[n->twice_count++] = v;
		return;
	}
	n->bits[at / 64] |= UINT64_C(1) << (at % 64);
	n->taken++;
	check(n->taken <= n->count);
}

void
numbers_give_back(struct numbers *n, uint32_t v)
{
	uint32_t at = v - n->first;

	if (!is_in(n, v))
		return;
	check(numbers_has(n, v));
	for (size_t i = 0; i < n->twice_count; i++)
		if (n->twice[i] == v) {
			n->twice[i] = n->twice[--n->twice_count];
			return;
		}
	n->bits[at / 64] &= ~(UINT64_C(1) << (at % 64));
	n->taken--;
}

/* Returns the first free index from at on, or count. */
static uint32_t
free_from(const struct numbers *n, uint32_t at)
{
	while (at < n->count) {
		uint64_t open = ~n->bits[at / 64] >> (at % 64);

		if (open != 0) {
			at += (uint32_t)__builtin_ctzll(open);
			return at < n->count ? at : n->count;
		}
		at += 64 - at % 64;
	}
	return n->count;
}

bool
numbers_next(const struct numbers *n, uint32_t after, uint32_t *ret)
{
	uint32_t at = n->count;

	if (numbers_free(n) == 0)
		return false;
	if (after >= n->first && after - n->first < n->count)
		at = free_from(n, after - n->first + 1);
	if (at == n->count)
		at = free_from(n, 0);
	check(at < n->count);
	*ret = n->first + at;
	return true;
}
