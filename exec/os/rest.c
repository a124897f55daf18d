/* rest.c - see rest.h. */
#include "exec/os/rest.h"

#include "exec/os/clock.h"

#define REST_FACTOR 1000 /* the pause against the processor time */
#define REST_MAX_MS 10000

void
rest_before(struct rest *r, uint64_t cheap_us)
{
	r->cheap_us = clock_thread_us() + cheap_us;
}

void
rest_after(struct rest *r)
{
	uint64_t us = max_u64(clock_thread_us(), r->cheap_us) - r->cheap_us;

	r->end_ms =
		clock_mono_ms() + min_u64(us * REST_FACTOR / 1000, REST_MAX_MS);
}

uint64_t
rest_left_ms(const struct rest *r, uint64_t least_ms)
{
	uint64_t now = clock_mono_ms();

	return max_u64(r->end_ms, now + least_ms) - now;
}
