/* caps.h - computes a container's capabilities by Docker's rules. */
#ifndef EXEC_OCI_CAPS_H
#define EXEC_OCI_CAPS_H

#include "core/base/err.h"
#include "core/codec/type.h"

#define CAP_COUNT 41

/* The index is the kernel's number; CAP_CHOWN is 0. */
extern const char *const cap_names[CAP_COUNT];

/* Docker's defaults in Docker's order; ends with -1. */
extern const int cap_defaults[];

/*
 * Returns a bit mask: the 14 default capabilities, minus drop, plus add. "ALL"
 * in either list means all bits of possible. Names may be in any case and the
 * prefix CAP_ is optional.
 */
int caps_compute(const struct strings *add, const struct strings *drop,
		 uint64_t possible, uint64_t *ret, struct err *e);

/* Returns the capabilities that this kernel has and this process can pass
 * on. */
uint64_t caps_possible(void);

#endif
