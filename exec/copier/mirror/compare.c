/* compare.c - see compare.h. */
#include "exec/copier/mirror/compare.h"

#include <errno.h>
#include <unistd.h>

#define SPAN_BYTES ((uint64_t)PIECE_SPAN_MAX)
#define SECTOR_BYTES 512

/* A piece may have ended earlier, at a hole. Returns its length, or 0. */
static uint64_t
match_piece(const struct comparison *a, const uint8_t *p, uint64_t len,
	    struct piece wanted)
{
	for (; len > 0; len = (len - 1) / SECTOR_BYTES * SECTOR_BYTES) {
		const struct piece found = piece_take(
			&a->catalog->secret,
			&(struct piece_span){ wanted.offset, len, p });

		if (memcmp(&found, &wanted, sizeof(found)) == 0)
			return len;
	}
	return 0;
}

static bool
is_zero(const uint8_t *p, uint64_t len)
{
	return len == 0 || (*p == 0 && memcmp(p, p + 1, len - 1) == 0);
}

/* Returns the offset of the next piece, or UINT64_MAX, in ret->offset. */
static int
peek(struct comparison *a, struct piece *ret)
{
	ret->offset = UINT64_MAX;
	return a->left.pieces_count > 0
		       ? catalog_piece(a->catalog, a->left.pieces_at, ret)
		       : 0;
}

/* Returns 1 if the block is as in the catalog, 0, or -errno. */
static int
match_block(struct comparison *a, struct piece_span block)
{
	const uint64_t end = block.offset + block.len;
	uint64_t at = block.offset;
	struct piece piece, next;
	bool is_same = true;
	int r = peek(a, &next);

	while (r == 0 && next.offset < end && next.offset >= at) {
		const uint8_t *p = block.p + (next.offset - block.offset);
		uint64_t len;

		piece = next;
		a->left.pieces_at += sizeof(piece);
		a->left.pieces_count--;
		r = peek(a, &next);
		len = match_piece(
			a, p, min_u64(next.offset, end) - piece.offset, piece);
		is_same &= len > 0 && is_zero(block.p + (at - block.offset),
					      piece.offset - at);
		at = piece.offset + len;
	}
	return r ?: is_same && is_zero(block.p + (at - block.offset), end - at);
}

/* Returns as compare_range(). */
static int
compare_span(struct comparison *a, uint64_t *at, uint64_t end)
{
	const uint64_t len = min_u64(SPAN_BYTES, end - *at);
	const ssize_t n = pread(a->fd, a->buffer, len, (off_t)*at);

	if (n < 0)
		return subpath_fail("read", a->path, -errno, NULL, a->origin.e);
	memset(a->buffer + n, 0, len - (uint64_t)n);
	for (uint64_t i = 0; i < len; i += PIECE_LEN_MAX) {
		const struct piece_span block = {
			*at, min_u64(PIECE_LEN_MAX, len - i), a->buffer + i
		};
		const int r = match_block(a, block);

		if (r <= 0)
			return catalog_fail(r, a->origin.e) ?: 1;
		*at += block.len;
	}
	return 0;
}

/* Moves *at to the next block in which either side has data. */
static int
skip_holes(struct comparison *a, uint64_t *at, uint64_t end)
{
	struct piece next = { 0 };
	const int r = catalog_seek(a->catalog, &a->left, *at) ?: peek(a, &next);

	if (next.offset >= *at + SPAN_BYTES) {
		const off_t data = lseek(a->fd, (off_t)*at, SEEK_DATA);

		*at = min_u64(next.offset, (uint64_t)data);
		*at = min_u64(*at - *at % PIECE_LEN_MAX, end);
	}
	return catalog_fail(r, a->origin.e);
}

int
compare_range(struct comparison *a, uint64_t *at, uint64_t end)
{
	int r = 0;

	a->left = a->row;
	while (r == 0 && *at < end && (r = skip_holes(a, at, end)) == 0)
		r = compare_span(a, at, end);
	return r;
}
