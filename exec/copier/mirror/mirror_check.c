/* mirror_check.c - compares a copy on the sender's host with the catalog that
 * was made for it; see mirror.h. */
#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/copier/mirror/mirror_impl.h"
#include "exec/copier/origin.h"
#include "exec/os/fs.h"

#define SPAN_BYTES ((uint64_t)PIECE_SPAN_MAX)
#define SECTOR_BYTES 512

struct comparison {
	struct catalog *catalog;
	struct origin origin;
	/* The file that is being compared: */
	const char *path;
	int fd;
	struct catalog_row row; /* its pieces are consumed */
	uint64_t size;
	uint8_t buffer[PIECE_SPAN_MAX];
};

/* ---- blocks -------------------------------------------------------------- */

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
	return a->row.pieces_count > 0
		       ? catalog_piece(a->catalog, a->row.pieces_at, ret)
		       : 0;
}

/* Returns 1 if the block is as in the catalog, 0, or -errno. Zeros equal holes:
 * whether reserved space is a hole depends on the page cache. */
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
		a->row.pieces_at += sizeof(piece);
		a->row.pieces_count--;
		r = peek(a, &next);
		len = match_piece(
			a, p, min_u64(next.offset, end) - piece.offset, piece);
		is_same &= len > 0 && is_zero(block.p + (at - block.offset),
					      piece.offset - at);
		at = piece.offset + len;
	}
	return r ?: is_same && is_zero(block.p + (at - block.offset), end - at);
}

/* ---- files --------------------------------------------------------------- */

static int
compare_span(struct comparison *a, uint64_t at)
{
	const uint64_t len = min_u64(SPAN_BYTES, a->size - at);
	const ssize_t n = pread(a->fd, a->buffer, len, (off_t)at);

	if (n < 0)
		return subpath_fail("read", a->path, -errno, NULL, a->origin.e);
	memset(a->buffer + n, 0, len - (uint64_t)n);
	for (uint64_t i = 0; i < len; i += PIECE_LEN_MAX) {
		const int r = match_block(
			a, (struct piece_span){ at + i,
						min_u64(PIECE_LEN_MAX, len - i),
						a->buffer + i });

		if (r < 0)
			return catalog_fail(r, a->origin.e);
		if (r == 0)
			return subpath_fail("verify", a->path, -EBADMSG,
					    "its content has changed",
					    a->origin.e);
	}
	return 0;
}

/* Moves *at to the next span in which either side has data. */
static int
skip_holes(struct comparison *a, uint64_t *at)
{
	struct piece next = { 0 };
	const int r = catalog_seek(a->catalog, &a->row, *at) ?: peek(a, &next);

	if (next.offset >= *at + SPAN_BYTES) {
		const off_t data = lseek(a->fd, (off_t)*at, SEEK_DATA);

		*at = min_u64(next.offset, (uint64_t)data);
		*at = min_u64(*at - *at % SPAN_BYTES, a->size);
	}
	return catalog_fail(r, a->origin.e);
}

static int
compare_file(struct comparison *a)
{
	int r = 0;

	for (uint64_t at = 0;
	     r == 0 && (r = skip_holes(a, &at)) == 0 && at < a->size;
	     at += SPAN_BYTES)
		r = compare_span(a, at);
	return r;
}

static int
check_copied_file(struct comparison *a)
{
	own_fd int fd = a->fd = origin_open(&a->origin, a->path);
	struct inode n;
	const int r = fd < 0 ? fd : inode_stat(fd, "", &n);

	if (r < 0)
		return subpath_fail("read", a->path,
				    origin_is_gone(r) ? -EBADMSG : r, NULL,
				    a->origin.e);
	a->size = n.size;
	return compare_file(a);
}

static int
check_files(struct comparison *a, int data, struct err *e)
{
	owned(buf_fini) struct buf path = { 0 };
	struct catalog *l = a->catalog;
	int r = 0;

	origin_init(&a->origin, data, 0, e);
	for (uint64_t at = 0; r == 0 && at < backlog_len(&l->names);) {
		r = backlog_get_text(&l->names, &at, &path)
			    ?: catalog_get(l, buf_cstr(&path), &a->row);
		a->path = path.p;
		r = catalog_fail(r, e);
		if (r == 0 && a->row.kind == CATALOG_FILE)
			r = check_copied_file(a);
	}
	workdir_fini(&a->origin.workdir);
	return r;
}

static bool
open_own_catalog(int dir, int catalog, struct catalog *ret)
{
	owned(arena_fini) struct arena a = { 0 };

	return catalog_open_kept(ret, catalog,
				 (uint64_t)mirror_state_of(dir, &a).as_of);
}

uint64_t
mirror_cataloged_bytes(int dir, int catalog)
{
	struct catalog l;
	uint64_t bytes;

	if (!open_own_catalog(dir, catalog, &l))
		return 0;
	bytes = catalog_sync(&l) == 0 ? l.pieces_used * PIECE_LEN_MAX : 0;
	catalog_fini(&l);
	return bytes;
}

int
mirror_check_copy(int dir, int catalog, struct err *e)
{
	own_fd int data =
		subpath_open_name(dir, MIRROR_DATA, O_RDONLY | O_DIRECTORY);
	owned(mem_freep) struct comparison *a = mem_new(sizeof(*a));
	struct catalog l;
	int r;

	if (!open_own_catalog(dir, catalog, &l))
		return 0;
	a->catalog = &l;
	r = check_files(a, data, e);
	catalog_fini(&l);
	return r;
}
