/*
 * inflate_fuzz.c - any bytes as a deflate stream, for our decoder and zlib's:
 * both refuse them, or both return the same data. The first byte says in which
 * pieces ours gets its input.
 */
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "core/base/check.h"
#include "exec/archive/inflate.h"

#define OUT_MAX (1 << 20)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* Returns the length of the output, or -1. Stops after OUT_MAX bytes. */
static long
by_zlib(const uint8_t *p, size_t len, uint8_t *ret, size_t *ret_used)
{
	z_stream z = { .next_in = (uint8_t *)p, .avail_in = (uInt)len };
	int r;

	check(inflateInit2(&z, -15) == Z_OK);
	z.next_out = ret;
	z.avail_out = OUT_MAX;
	r = inflate(&z, Z_NO_FLUSH);
	*ret_used = len - z.avail_in;
	check(inflateEnd(&z) == Z_OK);
	if (r == Z_STREAM_END || z.avail_out == 0)
		return OUT_MAX - (long)z.avail_out;
	return -1;
}

static long
by_ours(const uint8_t *p, size_t len, size_t piece, uint8_t *ret,
	size_t *ret_used)
{
	struct inflate *f = inflate_new();
	struct inflate_input in = { .p = p, .end = p, .last = len == 0 };
	const char *why = NULL;
	size_t done = 0;
	bool ended = false;

	inflate_reset(f);
	while (why == NULL && !ended && done < OUT_MAX) {
		size_t n;

		why = inflate_read(f, &in, ret + done, OUT_MAX - done, &n,
				   &ended);
		check(in.p <= in.end || why != NULL);
		if (why == NULL && !ended && n == 0) {
			check(!in.last); /* else there must be progress */
			in.end += min_u64(piece, (size_t)(p + len - in.end));
			in.last = in.end == p + len;
		}
		done += n;
	}
	*ret_used = (size_t)(in.p - p);
	inflate_free(f);
	return why == NULL ? (long)done : -1;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t one[OUT_MAX], other[OUT_MAX];
	size_t used[2];
	uint8_t *copy;
	long n;

	if (size == 0)
		return 0;
	copy = calloc(1, size - 1 + INFLATE_SLACK);
	check(copy != NULL);
	memcpy(copy, data + 1, size - 1);
	n = by_zlib(copy, size - 1, one, &used[0]);
	check(by_ours(copy, size - 1, 1 + 16 * data[0], other, &used[1]) == n);
	if (n >= 0 && n < OUT_MAX)
		check(used[0] == used[1]);
	if (n > 0)
		check(memcmp(one, other, (size_t)n) == 0);
	free(copy);
	return 0;
}
