/* decompress_test.c - gzip streams: members, headers, truncation and what may
 * follow them. */
#include "exec/archive/decompress.h"

#include <errno.h>
#include <string.h>
#include <zlib.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "test/t.h"

static const struct decompress_limits limits = { 1 << 30, 1, 1 << 30 };

struct input {
	const char *p;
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

/* Appends a member whose header has all optional fields. */
static void
put_member(struct buf *b, const char *text, size_t len, int level)
{
	gz_header header = { .name = (Bytef *)"name",
			     .comment = (Bytef *)"comment",
			     .extra = (Bytef *)"xx\0\0",
			     .extra_len = 4,
			     .hcrc = 1 };
	z_stream z = { .next_in = (Bytef *)text, .avail_in = (uInt)len };

	EQ(deflateInit2(&z, level, Z_DEFLATED, 31, 8, 0), Z_OK);
	EQ(deflateSetHeader(&z, &header), Z_OK);
	z.avail_out = (uInt)deflateBound(&z, len) + 64;
	z.next_out = (Bytef *)buf_room(b, z.avail_out);
	EQ(deflate(&z, Z_FINISH), Z_STREAM_END);
	b->len += z.total_out;
	EQ(deflateEnd(&z), Z_OK);
}

/* Both the input and the output are in pieces of at most this size. */
static int
decompress_once(const struct buf *packed, size_t piece, bool has_thread,
		struct buf *ret, struct err *e)
{
	struct input in = { packed->p, packed->len, piece };
	struct decompress *u = decompress_new(read_piece, &in, "it", &limits);
	size_t len = 1;
	int r = 0;

	if (has_thread)
		decompress_use_thread(u);
	buf_clear(ret);
	while (r == 0 && len > 0) {
		r = decompress_read(u, buf_room(ret, piece), piece, &len, e);
		ret->len += r == 0 ? len : 0;
	}
	EQ(decompress_bytes(u), ret->len);
	decompress_free(u);
	return r;
}

/* Checks that a thread changes neither the result nor the error. */
static int
decompress_all(const struct buf *packed, size_t piece, struct buf *ret,
	       struct err *e)
{
	owned(buf_fini) struct buf other = { 0 };
	struct err why = { 0 };
	int r = decompress_once(packed, piece, false, ret, e);

	EQ(decompress_once(packed, piece, true, &other, &why), r);
	if (r < 0)
		EQ_STR(why.msg, e->msg);
	else
		OK(other.len == ret->len &&
		   memcmp(other.p, ret->p, ret->len) == 0);
	return r;
}

static void
check_refused(const struct buf *packed, const char *why)
{
	owned(buf_fini) struct buf got = { 0 };
	struct err e = { 0 };

	for (size_t piece = 1; piece <= 1000; piece *= 10) {
		EQ(decompress_all(packed, piece, &got, &e), -EPROTO);
		OK(strstr(e.msg, why) != NULL);
	}
}

T(gzip_members_are_joined_in_pieces_of_any_size)
{
	static const size_t pieces[] = { 7, 4096, 1 << 20 };
	const size_t third = 100000;
	owned(buf_fini) struct buf packed = { 0 }, got = { 0 };
	char *text = mem_new(3 * third);
	struct err e = { 0 };
	uint64_t seed = 1;

	for (size_t i = 0; i < 3 * third; i++)
		text[i] = (char)('a' + rand_next(&seed) % 4);
	put_member(&packed, text, third, 0);
	put_member(&packed, text, 0, 6);
	put_member(&packed, text + third, third, 1);
	put_member(&packed, text + 2 * third, third, 6);
	for (size_t i = 0; i < ARRAY_LEN(pieces); i++) {
		EQ(decompress_all(&packed, pieces[i], &got, &e), 0);
		OK(got.len == 3 * third && memcmp(got.p, text, got.len) == 0);
	}
	mem_free(text);
}

T(gzip_may_not_end_within_a_member)
{
	owned(buf_fini) struct buf packed = { 0 };
	size_t first, whole;

	put_member(&packed, "first", 5, 6);
	first = packed.len;
	put_member(&packed, "second", 6, 6);
	whole = packed.len;
	/* One byte is not recognised as gzip. */
	for (packed.len = 2; packed.len < whole; packed.len++)
		if (packed.len != first)
			check_refused(&packed, "it is truncated");
}

T(only_zeros_may_follow_gzip)
{
	static const struct {
		const char *bytes;
		size_t len;
		const char *why; /* NULL: accepted */
	} rows[] = {
		{ "\0\0\0", 3, NULL },
		{ "x", 1, "unexpected data follows" },
		{ "\0\0x", 3, "unexpected data follows" },
		{ "\0\x1f\x8b", 3, "unexpected data follows" },
		/* an empty stream in zlib's own format */
		{ "\x78\x9c\x03\0\0\0\0\x01", 8, "unexpected data follows" },
		{ "\x1f\x9d", 2, "is damaged" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		owned(buf_fini) struct buf packed = { 0 }, got = { 0 };
		struct err e = { 0 };

		put_member(&packed, "text", 4, 6);
		buf_put(&packed, rows[i].bytes, rows[i].len);
		if (rows[i].why != NULL) {
			check_refused(&packed, rows[i].why);
			continue;
		}
		EQ(decompress_all(&packed, 1, &got, &e), 0);
		EQ_STR(buf_cstr(&got), "text");
	}
}

/* The header has a checksum, and a stored block has no redundant bytes. */
T(a_changed_byte_of_gzip_is_detected)
{
	owned(buf_fini) struct buf packed = { 0 };

	put_member(&packed, "text", 4, 0);
	for (size_t i = 2; i < packed.len; i++) {
		packed.p[i] ^= 1;
		check_refused(&packed, "it is damaged");
		packed.p[i] ^= 1;
	}
}

T(the_thread_stops_when_the_caller_does)
{
	const size_t len = 16 << 20;
	owned(buf_fini) struct buf packed = { 0 };
	char *zeros = mem_new(len);
	struct err e = { 0 };
	struct decompress *u;
	struct input in;
	size_t got;
	char byte;

	put_member(&packed, zeros, len, 0);
	in = (struct input){ packed.p, packed.len, packed.len };
	u = decompress_new(read_piece, &in, "it", &limits);
	decompress_use_thread(u);
	EQ(decompress_read(u, &byte, 1, &got, &e), 0);
	EQ(got, 1);
	decompress_free(u);
	OK(in.left > len - (2 << 20));
	mem_free(zeros);
}
