/*
 * rest.h - the delay after reading the kernel's state. A read takes longer with
 * more tasks, and each new task's devices trigger one. A delay proportional to
 * the read's processor time keeps the start of many tasks from taking quadratic
 * time.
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
