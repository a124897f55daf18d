/* clock.h - the clocks of this host. */
#ifndef EXEC_OS_CLOCK_H
#define EXEC_OS_CLOCK_H

#include <time.h>

#include "core/base/base.h"

int64_t clock_wall_ns(void); /* since 1970; may jump */
/* Since the host's start, with the time in which it was suspended. */
uint64_t clock_mono_ms(void);
/* The processor time that the calling thread has used. */
uint64_t clock_thread_us(void);
/* A deadline for pthread_cond_clockwait() with CLOCK_MONOTONIC. */
struct timespec clock_after_ms(uint64_t ms);
struct now clock_now(void); /* both, for core/ */

#endif
