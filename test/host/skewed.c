/* skewed.c - makes a swarm whose wall clock is off by the seconds in the file
 * /run/skew. The kernel has one wall clock for all hosts of a test. */
#include <stdio.h>
#include <stdlib.h>

#include "exec/os/clock.h"

int64_t __real_clock_wall_ns(void);
int64_t __wrap_clock_wall_ns(void);
struct now __wrap_clock_now(void);

int64_t
__wrap_clock_wall_ns(void)
{
	FILE *f = fopen("/run/skew", "re");
	char line[32] = "";

	if (f != NULL) {
		if (fgets(line, sizeof(line), f) == NULL)
			line[0] = '\0';
		(void)fclose(f);
	}
	return __real_clock_wall_ns() + strtoll(line, NULL, 10) * NS_PER_S;
}

struct now
__wrap_clock_now(void)
{
	return (struct now){ .mono_ms = clock_mono_ms(),
			     .wall_ns = __wrap_clock_wall_ns() };
}
