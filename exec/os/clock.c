/* clock.c - see clock.h. */
#include "exec/os/clock.h"

static int64_t
read_ns(clockid_t clock)
{
	struct timespec t;

	(void)clock_gettime(clock, &t); /* cannot fail */
	return t.tv_sec * NS_PER_S + t.tv_nsec;
}

int64_t
clock_wall_ns(void)
{
	return read_ns(CLOCK_REALTIME);
}

uint64_t
clock_mono_ms(void)
{
	return (uint64_t)(read_ns(CLOCK_BOOTTIME) / NS_PER_MS);
}

struct timespec
clock_after_ms(uint64_t ms)
{
	int64_t ns = read_ns(CLOCK_MONOTONIC) + (int64_t)ms * NS_PER_MS;

	return (struct timespec){ ns / NS_PER_S, ns % NS_PER_S };
}

struct now
clock_now(void)
{
	return (struct now){ .mono_ms = clock_mono_ms(),
			     .wall_ns = clock_wall_ns() };
}

uint64_t
clock_thread_us(void)
{
	return (uint64_t)read_ns(CLOCK_THREAD_CPUTIME_ID) / 1000;
}
