/* catalog_pieces.c - the pieces of the files in a catalog; see catalog.h. */
#include "exec/copier/mirror/catalog.h"

#define EACH sizeof(struct piece)

_Static_assert(sizeof(struct catalog_file) <= EACH, "it weighs as one piece");

int
catalog_piece(struct catalog *l, uint64_t at, struct piece *ret)
{
	return backlog_read(&l->pieces, at, ret, EACH);
}

int
catalog_get_file(struct catalog *l, struct catalog_row row,
		 struct catalog_file *ret)
{
	*ret = (struct catalog_file){ 0 };
	return row.has_file
		       ? backlog_read(&l->pieces, row.pieces_at - sizeof(*ret),
				      ret, sizeof(*ret))
		       : 0;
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
	return row.pieces_count + row.has_file;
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
