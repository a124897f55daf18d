/* path.c - see path.h. */
#include "core/overlay/path.h"

#define MISSES_MAX 4
/* The limit of gaps among 32 requests. An outage is one gap, however long it
 * is. A path that loses a fifth of its packets has five gaps on average, and
 * one that loses 2% hardly ever does. */
#define GAPS_MAX 4

static unsigned
count_gaps(uint32_t losses)
{
	return (unsigned)__builtin_popcount(losses & ~(losses >> 1));
}

void
path_note_round(struct path *p, bool has_small, bool has_large)
{
	if (has_small || has_large)
		p->misses = 0;
	else if (p->misses <= MISSES_MAX)
		p->misses++;
	if (has_large)
		p->large_misses = 0;
	else if (has_small && p->large_misses <= MISSES_MAX + 1)
		p->large_misses++;
	p->losses = p->losses << 2 | (has_small ? 0 : 2) | (has_large ? 0 : 1);
	if (path_state(p) >= PATH_NARROW)
		p->losses = 0;
	p->is_lossy = p->losses != 0 &&
		      (p->is_lossy || count_gaps(p->losses) > GAPS_MAX);
}

enum path_state
path_state(const struct path *p)
{
	if (p->misses > MISSES_MAX)
		return PATH_CUT;
	if (p->large_misses > MISSES_MAX + 1)
		return PATH_NARROW;
	return p->is_lossy ? PATH_LOSSY : PATH_GOOD;
}

bool
path_is_calm(const struct path *p)
{
	return p->losses == 0 && path_state(p) == PATH_GOOD;
}
