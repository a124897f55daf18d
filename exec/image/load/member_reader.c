/* member_reader.c - reads a member of an archive; see member_reader.h. */
#include "exec/image/load/member_reader.h"

#include <errno.h>
#include <string.h>

#include "exec/archive/tar.h"
#include "exec/archive/decompress.h"

/* Where a tar header has the sum of its bytes, as octal digits. */
#define TAR_SUM 148
#define TAR_SUM_LEN 8

/* Reads the next piece. At the end, in->ended becomes true. */
static int
next_piece(struct member_reader *in, struct err *e)
{
	uint64_t offset = in->size;
	const void *p = NULL;
	size_t len = 0;
	int r = tar_piece(in->tar, &p, &len, &offset, e);

	if (r < 0)
		return r;
	in->ended = r == 0;
	if ((len > 0 && offset != in->size) ||
	    (in->ended && in->size != in->entry->size))
		return err_set(e, -EPERM,
			       "\"%.100s\" in the archive is refused: it is a "
			       "sparse file",
			       in->entry->name);
	hasher_put(in->hash, p, len);
	in->size += len;
	in->piece = p;
	in->piece_len = len;
	return 0;
}

/* Makes sure that there is a piece, unless the member has ended. */
static int
fill(struct member_reader *in, struct err *e)
{
	while (in->code == 0 && in->piece_len == 0 && !in->ended)
		in->code = next_piece(in, &in->why);
	if (in->code < 0)
		*e = in->why;
	return in->code;
}

static size_t
take(struct member_reader *in, void *p, size_t cap)
{
	size_t n = min_u64(cap, in->piece_len);

	if (n == 0) /* there may be no piece */
		return 0;
	memcpy(p, in->piece, n);
	in->piece += n;
	in->piece_len -= n;
	return n;
}

int
member_reader_begin(struct member_reader *in, struct tar *t,
		    const struct tar_entry *en, struct hasher *h, struct err *e)
{
	int r;

	*in = (struct member_reader){ .tar = t, .entry = en, .hash = h };
	do {
		r = fill(in, e);
		if (r == 0)
			in->head_len += take(in, in->head + in->head_len,
					     MEMBER_READER_HEAD - in->head_len);
	} while (r == 0 && in->head_len < MEMBER_READER_HEAD && !in->ended);
	return r;
}

static bool
is_tar_header(const unsigned char head[MEMBER_READER_HEAD])
{
	unsigned sum = TAR_SUM_LEN * ' ', said = 0;
	int i = TAR_SUM;

	for (int k = 0; k < MEMBER_READER_HEAD; k++)
		if (k < TAR_SUM || k >= TAR_SUM + TAR_SUM_LEN)
			sum += head[k];
	while (i < TAR_SUM + TAR_SUM_LEN && head[i] == ' ')
		i++;
	for (; i < TAR_SUM + TAR_SUM_LEN && head[i] >= '0' && head[i] < '8';
	     i++)
		said = 8 * said + (head[i] - '0');
	return said == sum;
}

enum member_reader_kind
member_reader_kind(const struct member_reader *in)
{
	if (decompress_is_packed(in->head, in->head_len))
		return MEMBER_READER_PACKED;
	return in->head_len == MEMBER_READER_HEAD && is_tar_header(in->head)
		       ? MEMBER_READER_TAR
		       : MEMBER_READER_OTHER;
}

int
member_reader_read(void *ctx, void *p, size_t cap, size_t *ret_len,
		   struct err *e)
{
	struct member_reader *in = ctx;
	size_t n = min_u64(cap, in->head_len - in->head_at);
	int r;

	if (n > 0) {
		memcpy(p, in->head + in->head_at, n);
		in->head_at += n;
		*ret_len = n;
		return 0;
	}
	r = fill(in, e);
	if (r == 0)
		*ret_len = take(in, p, cap);
	return r;
}

int
member_reader_end(struct member_reader *in, struct err *e)
{
	int r;

	do {
		in->piece_len = 0;
		r = fill(in, e);
	} while (r == 0 && !in->ended);
	return r;
}
