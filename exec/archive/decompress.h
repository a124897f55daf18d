/*
 * decompress.h - reads a stream and decompresses gzip, bzip2, xz or zstd,
 * recognised by the first bytes; other data is returned unchanged. Limits
 * protect against decompression bombs.
 */
#ifndef EXEC_ARCHIVE_DECOMPRESS_H
#define EXEC_ARCHIVE_DECOMPRESS_H

#include "core/base/base.h"
#include "core/base/err.h"

struct decompress;
struct hasher;

struct decompress_limits {
	uint64_t bytes;	     /* maximum output */
	uint64_t ratio;	     /* maximum ratio of output to input ... */
	uint64_t ratio_from; /* ... checked after this many bytes of output */
};

/* Reads at most cap bytes of a stream; *ret_len is 0 only at its end. */
typedef int decompress_read_fn(void *ctx, void *p, size_t cap, size_t *ret_len,
			       struct err *e);

/* Borrows ctx and what, which names the stream in errors, for example "layer
 * 3". */
struct decompress *decompress_new(decompress_read_fn *read, void *ctx,
				  const char *what,
				  const struct decompress_limits *limits);
/* An decompress_read_fn for descriptors. fd is an int *. */
int decompress_read_fd(void *fd, void *p, size_t cap, size_t *ret_len,
		       struct err *e);
void decompress_free(struct decompress *u); /* u may be NULL */

/* Hashes the output from now on into h, which is borrowed. NULL stops it. */
void decompress_hash(struct decompress *u, struct hasher *h);
/*
 * Lets another thread read and decompress ahead, if the stream is compressed.
 * Call it before the first read. The caller may then not use ctx until
 * decompress_free(), which waits for a read that is in progress.
 */
void decompress_use_thread(struct decompress *u);

/*
 * Returns at most cap bytes; *ret_len is 0 only at the end. Fails with -EPROTO
 * if the data is damaged, truncated or followed by more than zeros, and with
 * -EFBIG if it exceeds a limit.
 */
int decompress_read(struct decompress *u, void *p, size_t cap, size_t *ret_len,
		    struct err *e);
uint64_t decompress_bytes(const struct decompress *u); /* read so far */
/* Reads and discards the rest, so that everything is hashed and checked. */
int decompress_drain(struct decompress *u, struct err *e);

/* Returns whether a stream that begins like this is compressed. */
bool decompress_is_packed(const void *p, size_t len);

#endif
