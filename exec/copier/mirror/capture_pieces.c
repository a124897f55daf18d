/*
 * capture_pieces.c - makes the new pieces of a file from the old ones and from
 * those that were read, in ascending order.
 */
#include "exec/copier/mirror/capture_impl.h"

#define EACH sizeof(struct piece)

int
capture_find_piece(struct capture *c, struct catalog_row *old,
		   struct piece ours)
{
	struct piece theirs;

	while (old->pieces_count > 0) {
		const int r =
			catalog_piece(c->c.catalog, old->pieces_at, &theirs);

		if (r < 0 || theirs.offset > ours.offset)
			return catalog_fail(r, c->e);
		old->pieces_at += EACH;
		old->pieces_count--;
		if (theirs.offset == ours.offset)
			return memcmp(&theirs, &ours, sizeof(ours)) == 0;
	}
	return 0;
}

int
capture_begin_pieces(struct capture *c, struct file *f)
{
	f->digest = 1;
	f->now.size = f->inode.size;
	f->row.has_file =
		capture_is_large(c, f->inode.size, IDENTIFIED_BYTES_MIN);
	return catalog_fail(catalog_begin_pieces(&c->next, &f->row, &f->now),
			    c->e);
}

int
capture_add_piece(struct capture *c, struct file *f, struct piece piece)
{
	if (f->is_marked)
		return catalog_fail(backlog_append(&c->fresh, &piece, EACH),
				    c->e);
	f->row.pieces_count++;
	f->digest += piece.hash.low;
	return catalog_fail(backlog_append(&c->next.pieces, &piece, EACH),
			    c->e);
}

int
capture_keep_pieces(struct capture *c, struct file *f, uint64_t from,
		    uint64_t to)
{
	struct catalog *old = c->c.catalog;
	int r = catalog_seek(old, &f->old, from);
	struct catalog_row run = f->old;
	struct piece piece;

	r = r ?: catalog_seek(old, &f->old, to);
	run.pieces_count -= f->old.pieces_count;
	r = catalog_fail(r, c->e);
	for (uint64_t i = 0; r == 0 && i < run.pieces_count; i++)
		r = catalog_fail(catalog_piece(old, run.pieces_at + i * EACH,
					       &piece),
				 c->e)
			    ?: capture_add_piece(c, f, piece);
	return r;
}
