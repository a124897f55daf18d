/* gzip.c - compresses layers; see gzip.h. */
#include "exec/archive/gzip.h"

#include <zlib.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/archive/tar_split.h"

#define IN_SIZE 65536
#define OUT_SIZE 65536
/* Twice as fast as zlib's default, and three per cent larger. */
#define LEVEL 4
#define GZIP_WINDOW (15 + 16) /* + 16: with gzip's header */

struct gzip {
	struct tar_split *stream;
	uint64_t done;
	z_stream z;
	bool ended;
	unsigned char in[IN_SIZE], out[OUT_SIZE];
};

int
gzip_open(int images_dir, const char *hex, struct gzip **ret, struct err *e)
{
	struct tar_split *stream;
	struct gzip *p;
	int r = tar_split_open(images_dir, hex, &stream, e);

	if (r < 0)
		return r;
	p = mem_new(sizeof(*p));
	p->stream = stream;
	if (deflateInit2(&p->z, LEVEL, Z_DEFLATED, GZIP_WINDOW, 8,
			 Z_DEFAULT_STRATEGY) != Z_OK)
		fatal("out of memory");
	*ret = p;
	return 0;
}

void
gzip_close(struct gzip *p)
{
	tar_split_close(p->stream);
	(void)deflateEnd(&p->z); /* complains if the end was not reached */
	mem_free(p);
}

int
gzip_read(struct gzip *p, const void **ret, size_t *ret_len, struct err *e)
{
	p->z.next_out = p->out;
	p->z.avail_out = sizeof(p->out);
	while (!p->ended && p->z.avail_out > 0) {
		size_t len;
		int r;

		if (p->z.avail_in == 0) {
			r = tar_split_read(p->stream, p->in, sizeof(p->in),
					   &len, e);
			if (r < 0)
				return r;
			p->z.next_in = p->in;
			p->z.avail_in = (uInt)len;
			p->done += len;
		}
		r = deflate(&p->z, p->z.avail_in == 0 ? Z_FINISH : Z_NO_FLUSH);
		check(r != Z_STREAM_ERROR);
		p->ended = r == Z_STREAM_END;
	}
	*ret = p->out;
	*ret_len = sizeof(p->out) - p->z.avail_out;
	return 0;
}

void
gzip_progress(const struct gzip *p, uint64_t *ret_total, uint64_t *ret_done)
{
	*ret_total = tar_split_size(p->stream);
	*ret_done = p->done;
}
