/*
 * hasher.h - computes the digest of a stream on another thread, while the
 * caller decompresses and writes it. A short stream needs no thread.
 */
#ifndef EXEC_ARCHIVE_HASHER_H
#define EXEC_ARCHIVE_HASHER_H

#include "exec/archive/digest.h"

struct hasher;

struct hasher *hasher_new(void);
/* Copies the data. Waits if the thread is a megabyte behind. */
void hasher_put(struct hasher *h, const void *p, size_t len);
/* Returns the digest of all data, and frees h. */
void hasher_end(struct hasher *h, char ret[DIGEST_HEX_LEN + 1]);

#endif
