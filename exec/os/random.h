/*
 * random.h - random bytes from the kernel, good for keys. The process exits if
 * the kernel cannot provide any.
 */
#ifndef EXEC_OS_RANDOM_H
#define EXEC_OS_RANDOM_H

#include "core/base/base.h"

void random_fill(void *ret, size_t len);
uint64_t random_u64(void);
/* Fills size - 1 hex digits, and terminates them. */
void random_hex(char *ret, size_t size);
/* The same after a prefix, which must be shorter. */
void random_with(const char *prefix, char *ret, size_t size);

#endif
