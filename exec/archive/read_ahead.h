/*
 * read_ahead.h - reads a stream on another thread, up to a megabyte ahead of
 * the caller, so that producing and consuming it overlap.
 */
#ifndef EXEC_ARCHIVE_READ_AHEAD_H
#define EXEC_ARCHIVE_READ_AHEAD_H

#include "exec/archive/decompress.h"

struct read_ahead;

/* Returns NULL if no thread can be started. Otherwise, only the thread may use
 * ctx until read_ahead_free(). */
struct read_ahead *read_ahead_new(decompress_read_fn *read, void *ctx);
/* Returns what read() returned, in the same order. The end of the stream and an
 * error are final. */
int read_ahead_read(struct read_ahead *a, void *p, size_t cap, size_t *ret_len,
		    struct err *e);
/* Waits for a call of read() that is in progress. a may be NULL. */
void read_ahead_free(struct read_ahead *a);

#endif
