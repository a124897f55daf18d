/* catalog_pieces.c - the pieces of the files in a catalog; see catalog.h. */
#include <string.h>

#include "core/base/hash.h"
#include "exec/copier/mirror/catalog.h"
#include "exec/os/fs.h"

#define EACH sizeof(struct piece)
#define FILE_WEIGHT (sizeof(struct catalog_file) / EACH)
#define EDITS_HELD 4096
#define RUN_BYTES_MAX 32768 /* of adjacent edits, in one write */

_Static_assert(sizeof(struct catalog_file) % EACH == 0, "edits have one size");

struct edit {
	uint64_t at;
	struct piece piece;
};

static struct piece_hash
key_of(uint64_t at)
{
	return (struct piece_hash){ 2 * at, hash_mix(at) };
}

int
catalog_piece(struct catalog *l, uint64_t at, struct piece *ret)
{
	struct disk_map_value edited;
	const int r = l->edits.count > 0
			      ? disk_map_get(&l->edits, key_of(at), &edited)
			      : 0;

	if (r <= 0)
		return r ?: backlog_read(&l->pieces, at, ret, EACH);
	memcpy(ret, &edited, EACH);
	return 0;
}

int
catalog_get_file(struct catalog *l, struct catalog_row row,
		 struct catalog_file *ret)
{
	struct piece parts[FILE_WEIGHT] = { 0 };
	int r = 0;

	for (size_t i = 0; r == 0 && row.has_file && i < FILE_WEIGHT; i++)
		r = catalog_piece(l, row.pieces_at - sizeof(*ret) + i * EACH,
				  &parts[i]);
	memcpy(ret, parts, sizeof(*ret));
	return r;
}

/* A binary search. Its first three steps find the place in a file without
 * holes. */
int
catalog_seek(struct catalog *l, struct catalog_row *row, uint64_t offset)
{
	uint64_t low = 0, high = row->pieces_count, guess = 0;
	struct piece piece;

	for (int step = 0; low < high; step++) {
		const uint64_t i = step < 3 && guess >= low
					   ? min_u64(guess, high - 1)
					   : low + (high - low) / 2;
		const int r =
			catalog_piece(l, row->pieces_at + i * EACH, &piece);

		if (r < 0)
			return r;
		if (piece.offset >= offset) {
			high = i;
			continue;
		}
		low = i + 1;
		guess = i +
			max_u64((offset - piece.offset - 1) / PIECE_LEN_MAX, 1);
	}
	row->pieces_at += low * EACH;
	row->pieces_count -= low;
	return 0;
}

uint64_t
catalog_weight(struct catalog_row row)
{
	return row.pieces_count + row.has_file * FILE_WEIGHT;
}

int
catalog_begin_pieces(struct catalog *l, struct catalog_row *row,
		     const struct catalog_file *file)
{
	const int r = row->has_file
			      ? backlog_append(&l->pieces, file, sizeof(*file))
			      : 0;

	row->pieces_at = backlog_len(&l->pieces);
	return r;
}

/* ---- edits --------------------------------------------------------------- */

int
catalog_log_edit(struct backlog *log, uint64_t at, const void *p, size_t len)
{
	int r = 0;

	for (size_t i = 0; r == 0 && i < len; i += EACH) {
		struct edit x = { .at = at + i };

		memcpy(&x.piece, (const char *)p + i, EACH);
		r = backlog_append(log, &x, sizeof(x));
	}
	return r;
}

static int
begin_edits(struct catalog *l)
{
	l->edits.fd = backlog_scratch(l->dir);
	l->edit_log.fd = backlog_scratch(l->dir);
	if (l->edits.fd < 0 || l->edit_log.fd < 0)
		return l->edits.fd < 0 ? l->edits.fd : l->edit_log.fd;
	return disk_map_reserve(&l->edits, EDITS_HELD)
		       ?: disk_map_hold(&l->edits);
}

int
catalog_take_edits(struct catalog *l, struct backlog *log)
{
	int r = backlog_len(log) > 0 && l->edits.fd < 0 ? begin_edits(l) : 0;
	struct disk_map_value value = { 0 };
	struct edit x;

	for (uint64_t at = 0; r == 0 && at < backlog_len(log);
	     at += sizeof(x)) {
		r = backlog_read(log, at, &x, sizeof(x));
		memcpy(&value, &x.piece, EACH);
		r = r ?: disk_map_put(&l->edits, key_of(x.at), &value)
			 ?: backlog_append(&l->edit_log, &x, sizeof(x));
	}
	return r;
}

int
catalog_apply_edits(struct catalog *l)
{
	owned(buf_fini) struct buf run = { 0 };
	uint64_t run_at = 0;
	struct edit x;
	int r = 0;

	for (uint64_t at = 0; r == 0 && at < backlog_len(&l->edit_log);
	     at += sizeof(x)) {
		r = backlog_read(&l->edit_log, at, &x, sizeof(x));
		if (r == 0 &&
		    (x.at != run_at + run.len || run.len >= RUN_BYTES_MAX)) {
			r = fs_write_all_at(l->pieces.fd, run.p, run.len,
					    run_at);
			buf_clear(&run);
			run_at = x.at;
		}
		buf_put(&run, &x.piece, EACH);
	}
	return r ?: fs_write_all_at(l->pieces.fd, run.p, run.len, run_at);
}
