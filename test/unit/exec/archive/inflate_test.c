/* inflate_test.c - streams of zlib with all kinds of blocks, and damaged ones.
 * test/fuzz/inflate_fuzz.c compares the two decoders on any bytes. */
#include "exec/archive/inflate.h"

#include <string.h>
#include <zlib.h>

#include "core/base/mem.h"
#include "test/t.h"

/* Longer than the decoder's window. */
#define TEXT_LEN 700000

/* Text with matches of all distances, and noise. */
static void
write_text(uint8_t *p)
{
	uint32_t x = 1;

	for (size_t i = 0; i < TEXT_LEN; i++) {
		x = x * 1103515245 + 12345;
		p[i] = i > 40000 && x >> 28 != 0
			       ? p[i - 1 - i / 1000 * 40 % 32768]
			       : (uint8_t)(x >> 20);
	}
}

static size_t
deflated(const uint8_t *p, int level, int strategy, uint8_t *ret, size_t cap)
{
	z_stream z = { .next_in = (uint8_t *)p, .avail_in = TEXT_LEN };

	EQ(deflateInit2(&z, level, Z_DEFLATED, -15, 8, strategy), Z_OK);
	z.next_out = ret;
	z.avail_out = (uInt)cap;
	EQ(deflate(&z, Z_FINISH), Z_STREAM_END);
	EQ(deflateEnd(&z), Z_OK);
	return cap - z.avail_out;
}

/* Gives the input in pieces. Returns the length of the output. */
static size_t
inflate_all(struct inflate *f, const uint8_t *p, size_t len, size_t piece,
	    uint8_t *ret)
{
	struct inflate_input in = { .p = p, .end = p };
	size_t done = 0;
	bool ended = false;

	inflate_reset(f);
	while (!ended) {
		size_t n;

		EQ_STR(inflate_read(f, &in, ret + done, TEXT_LEN - done + 1, &n,
				    &ended),
		       NULL);
		done += n;
		if (n > 0 || ended)
			continue;
		OK(!in.last);
		in.end += min_u64(piece, (size_t)(p + len - in.end));
		in.last = in.end == p + len;
	}
	EQ(in.p, p + len);
	return done;
}

T(streams_of_zlib_come_out_again)
{
	static const struct {
		const char *name;
		int level, strategy;
	} rows[] = {
		{ "stored", 0, Z_DEFAULT_STRATEGY },
		{ "fast", 1, Z_DEFAULT_STRATEGY },
		{ "default", 6, Z_DEFAULT_STRATEGY },
		{ "no matches", 6, Z_HUFFMAN_ONLY },
		{ "repeated bytes", 6, Z_RLE },
		{ "fixed codes", 6, Z_FIXED },
	};
	static const size_t pieces[] = { 1, 777, 65536, 1 << 20 };
	size_t cap = TEXT_LEN + 4096;
	uint8_t *text = mem_new(TEXT_LEN), *got = mem_new(TEXT_LEN + 1);
	uint8_t *packed = mem_new(cap + INFLATE_SLACK);
	struct inflate *f = inflate_new();

	write_text(text);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		size_t len = deflated(text, rows[i].level, rows[i].strategy,
				      packed, cap);

		T_ROW(rows[i].name);
		for (size_t k = 0; k < ARRAY_LEN(pieces); k++) {
			memset(got, 0, TEXT_LEN);
			EQ(inflate_all(f, packed, len, pieces[k], got),
			   TEXT_LEN);
			EQ(memcmp(got, text, TEXT_LEN), 0);
		}
	}
	inflate_free(f);
	mem_free(text);
	mem_free(got);
	mem_free(packed);
}

T(damaged_streams_are_refused)
{
	static const struct {
		const char *why;
		uint8_t bytes[16];
		size_t len;
	} rows[] = {
		{ "it is truncated", { 0 }, 0 },
		{ "it is truncated", { 0x01, 0x02, 0x00, 0xfd, 0xff, 'x' }, 6 },
		{ "it is truncated", { 0x4b }, 1 },
		{ "invalid block type", { 0x07 }, 1 },
		{ "invalid stored block lengths", { 0x01, 1, 0, 0, 0 }, 5 },
		{ "too many length or distance symbols",
		  { 0xfd, 0, 0, 0, 0, 0, 0, 0, 0 },
		  9 },
		{ "invalid code lengths set",
		  { 0x05, 0, 0, 0, 0, 0, 0, 0, 0, 0 },
		  10 },
		/* a match at the very beginning */
		{ "invalid distance too far back", { 0x03, 0x02, 0, 0 }, 4 },
	};
	struct inflate *f = inflate_new();

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		uint8_t data[16 + INFLATE_SLACK] = { 0 }, out[16];
		struct inflate_input in = { data, data + rows[i].len, true };
		const char *why = NULL;
		bool ended = false;
		size_t n;

		T_ROW(rows[i].why);
		memcpy(data, rows[i].bytes, rows[i].len);
		inflate_reset(f);
		while (why == NULL && !ended)
			why = inflate_read(f, &in, out, sizeof(out), &n,
					   &ended);
		EQ_STR(why, rows[i].why);
	}
	inflate_free(f);
}
