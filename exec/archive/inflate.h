/*
 * inflate.h - decompresses deflate streams (RFC 1951), more than twice as fast
 * as zlib, and refuses what zlib refuses. For large streams: it works on large
 * pieces.
 */
#ifndef EXEC_ARCHIVE_INFLATE_H
#define EXEC_ARCHIVE_INFLATE_H

#include "core/base/base.h"

/* The minimum input needed to make progress, except at the end of the
 * stream. */
#define INFLATE_NEEDS 1024
/* Bytes after the end of the input that must be readable. Their values are
 * ignored. */
#define INFLATE_SLACK 64

struct inflate;

struct inflate *inflate_new(void);
void inflate_free(struct inflate *f); /* f may be NULL */
/* Begins another stream. */
void inflate_reset(struct inflate *f);

struct inflate_input {
	const uint8_t *p, *end; /* p advances */
	bool last;		/* nothing follows */
};

/*
 * Returns at most cap bytes. If there are none, *ended tells whether the stream
 * has ended (p then points past its end), or needs more input. Returns NULL, or
 * why the stream is damaged.
 */
const char *inflate_read(struct inflate *f, struct inflate_input *in, void *ret,
			 size_t cap, size_t *ret_len, bool *ended);

#endif
