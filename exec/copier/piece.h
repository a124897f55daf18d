/*
 * piece.h - the units in which contents are compared. A piece is a run of data,
 * without a hole, within one aligned block of a file. Holes cost nothing,
 * however large they are.
 */
#ifndef EXEC_COPIER_PIECE_H
#define EXEC_COPIER_PIECE_H

#include "core/base/base.h"

#define PIECE_LEN_MAX 8192U /* a block; the page of most databases */
#define PIECE_SPAN_MAX (32 * PIECE_LEN_MAX)

/* Random, so that a program cannot prepare two blocks with one hash. */
struct piece_secret {
	uint8_t bytes[192];
};

struct piece_hash {
	uint64_t low, high;
};

/* These bytes are on the wire and on the disk. */
struct piece {
	uint64_t offset;
	struct piece_hash hash; /* covers the offset and the length, too */
};

_Static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "one byte order");

/* A part of a file: data, or a hole if p is NULL. */
struct piece_span {
	uint64_t offset, len;
	const uint8_t *p;
};

struct piece_hash piece_hash(const struct piece_secret *s, const void *p,
			     size_t len);
/* piece_wide.c: the same result, by AVX2. Returns false if the processor does
 * not support that. */
bool piece_hash_wide(const struct piece_secret *s, const void *p, size_t len,
		     struct piece_hash *ret);
/* Removes the first piece from a span of data, and returns it. */
struct piece piece_take(const struct piece_secret *s, struct piece_span *span);

struct piece_reader {
	int fd;
	uint64_t at, to;
	uint8_t *buffer;   /* of PIECE_SPAN_MAX bytes; borrowed */
	uint64_t data_end; /* starts as 0 */
};

/* Reads the next span; at must be below to. Whatever is beyond the file's end
 * is a hole. Returns 0 or -errno. */
int piece_read(struct piece_reader *r, struct piece_span *ret);
/* Brings the file into the cache. That costs little if it is there. */
void piece_prefetch(int fd, uint64_t size);
/* Lets the next reads of a synced file come from the disk. */
void piece_uncache(int fd);
/* Makes a hole in a file of that size. Returns 0 or -errno. */
int piece_punch(int fd, uint64_t at, uint64_t len, uint64_t size);

#endif
