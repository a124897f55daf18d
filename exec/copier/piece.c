/* piece.c - see piece.h. */
#include "exec/copier/piece.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>
#include <xxhash.h>

#include "core/base/check.h"

#define PREFETCH_BYTES (128 << 10)
#define PREFETCH_BATCH 32

struct piece_hash
piece_hash(const struct piece_secret *s, const void *p, size_t len)
{
	struct piece_hash wide;
	XXH128_hash_t h;

	if (piece_hash_wide(s, p, len, &wide))
		return wide;
	h = XXH3_128bits_withSecret(p, len, s->bytes, sizeof(s->bytes));
	return (struct piece_hash){ h.low64, h.high64 };
}

struct piece
piece_take(const struct piece_secret *s, struct piece_span *span)
{
	size_t len = min_u64(span->len,
			     PIECE_LEN_MAX - span->offset % PIECE_LEN_MAX);
	struct piece piece = { span->offset, piece_hash(s, span->p, len) };

	piece.hash.low ^= piece.offset;
	span->offset += len;
	span->p += len;
	span->len -= len;
	return piece;
}

static int
hole_until(struct piece_reader *r, uint64_t end, struct piece_span *ret)
{
	*ret = (struct piece_span){ r->at, min_u64(end, r->to) - r->at, NULL };
	r->at += ret->len;
	return 0;
}

/* The file may change between any two calls. */
int
piece_read(struct piece_reader *r, struct piece_span *ret)
{
	size_t len = PIECE_SPAN_MAX - r->at % PIECE_LEN_MAX;
	ssize_t n;

	check(r->at < r->to);
	if (r->at >= r->data_end) {
		off_t next = lseek(r->fd, (off_t)r->at, SEEK_HOLE);

		if (next == (off_t)r->at) {
			next = lseek(r->fd, next, SEEK_DATA);
			if (next > (off_t)r->at)
				return hole_until(r, (uint64_t)next, ret);
		}
		if (next < 0)
			return errno == ENXIO ? hole_until(r, r->to, ret)
					      : -errno;
		r->data_end = max_u64((uint64_t)next, r->at + 1);
	}
	len = min_u64(len, min_u64(r->data_end, r->to) - r->at);
	n = pread(r->fd, r->buffer, len, (off_t)r->at);
	if (n <= 0)
		return n == 0 ? hole_until(r, r->to, ret) : -errno;
	*ret = (struct piece_span){ r->at, (uint64_t)n, r->buffer };
	r->at += ret->len;
	return 0;
}

/* One call reads no more than the disk takes in one request. Waiting now and
 * then leaves room in its queue. */
void
piece_prefetch(int fd, uint64_t size)
{
	uint64_t calls = 0;
	char byte;

	for (off_t at = lseek(fd, 0, SEEK_DATA); at >= 0 && (uint64_t)at < size;
	     at = lseek(fd, at, SEEK_DATA)) {
		const off_t end = lseek(fd, at, SEEK_HOLE);

		if (end <= at)
			return;
		for (; at < end && (uint64_t)at < size; at += PREFETCH_BYTES) {
			(void)readahead(fd, at,
					PREFETCH_BYTES); /* a read fails, too */
			if (++calls % PREFETCH_BATCH == 0 ||
			    at + PREFETCH_BYTES >= end)
				(void)!pread(fd, &byte, 1, at);
		}
	}
}

void
piece_uncache(int fd)
{
	(void)posix_fadvise(fd, 0, 0,
			    POSIX_FADV_DONTNEED); /* a read fails, too */
}

/* The last block of a file is freed only if the hole covers all of it. */
int
piece_punch(int fd, uint64_t at, uint64_t len, uint64_t size)
{
	const off_t data = lseek(fd, (off_t)at, SEEK_DATA);
	const uint64_t end = at + len;

	if (data < 0 ? errno == ENXIO : (uint64_t)data >= end)
		return 0;
	if (end == size && end < INT64_MAX - PIECE_LEN_MAX)
		len += -end % PIECE_LEN_MAX;
	if (fallocate(fd, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, (off_t)at,
		      (off_t)len) < 0)
		return -errno;
	return 0;
}
