/*
 * rest.h - the pause after a reading of the kernel's state. A reading takes
 * longer with more tasks, and the devices of each new task cause one. A pause
 * that grows with its processor time keeps the time to start many tasks from
 * growing quadratically.
 */
#ifndef EXEC_OS_REST_H
#define EXEC_OS_REST_H

#include <stdint.h>

struct rest {
	uint64_t cheap_us; /* the thread's time up to which there is no pause */
	uint64_t end_ms;
};

/* Call both around a reading. One of at most cheap_us needs no pause. */
void rest_before(struct rest *r, uint64_t cheap_us);
void rest_after(struct rest *r);
/* Returns the time until the next reading: least_ms or more, up to 10 s. */
uint64_t rest_left_ms(const struct rest *r, uint64_t least_ms);

#endif
