/*
 * gzip_fuzz.c - any bytes as a gzip stream. The result must not depend on the
 * pieces in which the input arrives, whose size is in the first byte.
 */
#include <string.h>

#include "core/base/check.h"
#include "exec/archive/decompress.h"

#define OUT_MAX (1 << 20)

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct input {
	const uint8_t *p;
	size_t left, piece;
};

static int
read_piece(void *ctx, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct input *in = ctx;

	(void)e;
	*ret_len = min_u64(min_u64(cap, in->piece), in->left);
	memcpy(p, in->p, *ret_len);
	in->p += *ret_len;
	in->left -= *ret_len;
	return 0;
}

/* Returns the length of the output, or -1 if the stream is refused. */
static long
decompress_all(struct input in, uint8_t ret[OUT_MAX + 1])
{
	static const struct decompress_limits limits = { OUT_MAX, 1, OUT_MAX };
	struct decompress *u = decompress_new(read_piece, &in, "it", &limits);
	struct err e = { 0 };
	size_t done = 0, len = 1;
	int r = 0;

	while (r == 0 && len > 0) {
		r = decompress_read(u, ret + done, OUT_MAX + 1 - done, &len,
				    &e);
		done += r == 0 ? len : 0;
	}
	check(r == 0 || e.msg[0] != '\0');
	decompress_free(u);
	return r == 0 ? (long)done : -1;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static uint8_t whole[OUT_MAX + 1], pieces[OUT_MAX + 1];
	struct input in;
	long len;

	if (size < 3 || memcmp(data + 1, "\x1f\x8b", 2) != 0)
		return 0;
	in = (struct input){ data + 1, size - 1, size };
	len = decompress_all(in, whole);
	in.piece = 1U + data[0];
	check(decompress_all(in, pieces) == len);
	if (len > 0)
		check(memcmp(whole, pieces, (size_t)len) == 0);
	return 0;
}
