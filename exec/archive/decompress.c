/*
 * decompress.c - decompresses streams; see decompress.h. Uses the decompressors
 * directly instead of through libarchive, because libarchive silently accepts
 * data after the end of a gzip stream, and because input and output must both
 * be counted.
 */
#include "exec/archive/decompress.h"

#include <bzlib.h>
#include <errno.h>
#include <lzma.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/archive/hasher.h"
#include "exec/archive/read_ahead.h"

#define UNZIP_IN_SIZE 65536
/* 2^27 bytes is zstd's own default limit; image tools use 2^23. */
#define UNZIP_ZSTD_WINDOW_LOG_MAX 27
/* "xz -9" needs 65 MiB for decompression. */
#define UNZIP_XZ_MEMORY_MAX (UINT64_C(128) << 20)
#define UNZIP_MAGIC_MAX 6
#define UNZIP_PADDING_MAX (1U << 20)
#define TRAILING_DATA "unexpected data follows the end of the compressed stream"

/* A compression format. read() decodes at most cap bytes to p. */
struct codec {
	unsigned char magic[UNZIP_MAGIC_MAX]; /* first bytes of a stream */
	/* 0: matches everything, for uncompressed data. */
	size_t magic_len;
	int (*start)(struct decompress *u, struct err *e);
	int (*read)(struct decompress *u, void *p, size_t cap, size_t *ret_len,
		    struct err *e);
	void (*end)(struct decompress *u);
};

struct decompress {
	decompress_read_fn *read;
	void *ctx;
	const char *what;
	struct decompress_limits limits;
	struct hasher *hash; /* may be NULL */
	uint64_t returned_bytes;
	bool wants_thread;
	/* If this is not NULL, its thread owns the fields below. */
	struct read_ahead *ahead;
	const struct codec *codec; /* NULL before the first read */
	union {
		z_stream gzip;
		bz_stream bzip2;
		lzma_stream xz;
		ZSTD_DStream *zstd;
	} state;
	bool in_frame; /* within a compressed stream */
	bool in_eof;
	size_t in_pos, in_len;
	uint64_t in_bytes, out_bytes; /* read; decoded */
	unsigned char in[UNZIP_IN_SIZE];
};

struct decompress *
decompress_new(decompress_read_fn *read, void *ctx, const char *what,
	       const struct decompress_limits *limits)
{
	struct decompress *u = mem_new(sizeof(*u));

	u->read = read;
	u->ctx = ctx;
	u->what = what;
	u->limits = *limits;
	return u;
}

void
decompress_free(struct decompress *u)
{
	if (u == NULL)
		return;
	read_ahead_free(u->ahead);
	if (u->codec != NULL && u->codec->end != NULL)
		u->codec->end(u);
	mem_free(u);
}

void
decompress_hash(struct decompress *u, struct hasher *h)
{
	u->hash = h;
}

void
decompress_use_thread(struct decompress *u)
{
	u->wants_thread = true;
}

int
decompress_read_fd(void *fd, void *p, size_t cap, size_t *ret_len,
		   struct err *e)
{
	ssize_t n;

	do
		n = read(*(int *)fd, p, cap);
	while (n < 0 && errno == EINTR);
	if (n < 0)
		return err_set(e, -errno, "%s", strerror(errno));
	*ret_len = (size_t)n;
	return 0;
}

static int
read_input(struct decompress *u, void *p, size_t cap, size_t *ret_len,
	   struct err *e)
{
	int r = u->read(u->ctx, p, cap, ret_len, e);

	if (r < 0)
		return err_wrap(e, r, "cannot read %s", u->what);
	if (*ret_len == 0)
		u->in_eof = true;
	u->in_bytes += *ret_len;
	return 0;
}

/* Reads once more, behind the buffered input. */
static int
fill_more(struct decompress *u, struct err *e)
{
	size_t n = 0;
	int r;

	if (u->in_pos > 0) {
		memmove(u->in, u->in + u->in_pos, u->in_len - u->in_pos);
		u->in_len -= u->in_pos;
		u->in_pos = 0;
	}
	check(u->in_len < UNZIP_IN_SIZE);
	r = read_input(u, u->in + u->in_len, UNZIP_IN_SIZE - u->in_len, &n, e);
	if (r == 0)
		u->in_len += n;
	return r;
}

/* Makes sure that at least one byte is buffered, unless the input has ended. */
static int
fill(struct decompress *u, struct err *e)
{
	if (u->in_pos < u->in_len || u->in_eof)
		return 0;
	return fill_more(u, e);
}

static int
damaged(struct decompress *u, const char *how, struct err *e)
{
	return err_set(e, -EPROTO, "%s is damaged: %s", u->what, how);
}

static int
no_memory(struct decompress *u, struct err *e)
{
	return err_set(e, -ENOMEM, "no memory to decompress %s", u->what);
}

/* ---- uncompressed ---------------------------------------------------- */

static int
plain_read(struct decompress *u, void *p, size_t cap, size_t *ret_len,
	   struct err *e)
{
	size_t n = min_u64(cap, u->in_len - u->in_pos);

	(void)e; /* cannot fail */
	memcpy(p, u->in + u->in_pos, n);
	u->in_pos += n;
	*ret_len = n;
	return 0;
}

/* Returns whether the next bytes need not pass through the input buffer. */
static bool
may_read_directly(const struct decompress *u)
{
	return u->codec->read == plain_read && u->in_pos == u->in_len &&
	       !u->in_eof;
}

/* ---- gzip (RFC 1952) ------------------------------------------------- */

#define GZIP_WINDOW_BITS (16 + MAX_WBITS) /* 16 selects the gzip format */

static int
gzip_start(struct decompress *u, struct err *e)
{
	if (inflateInit2(&u->state.gzip, GZIP_WINDOW_BITS) != Z_OK)
		return no_memory(u, e);
	return 0;
}

/* A gzip file may have several members. */
static int
gzip_next(struct decompress *u, struct err *e)
{
	if (u->in[u->in_pos] != 0x1f)
		return damaged(u, TRAILING_DATA, e);
	/* Cannot fail on an initialised stream. */
	(void)inflateReset(&u->state.gzip);
	u->in_frame = true;
	return 0;
}

static int
gzip_read(struct decompress *u, void *p, size_t cap, size_t *ret_len,
	  struct err *e)
{
	z_stream *z = &u->state.gzip;
	int r = u->in_frame ? 0 : gzip_next(u, e);

	if (r < 0)
		return r;
	z->next_in = u->in + u->in_pos;
	z->avail_in = (uInt)(u->in_len - u->in_pos);
	z->next_out = p;
	z->avail_out = (uInt)min_u64(cap, 1 << 30);
	r = inflate(z, Z_NO_FLUSH);
	if (r == Z_MEM_ERROR)
		return no_memory(u, e);
	if (r != Z_OK && r != Z_STREAM_END && r != Z_BUF_ERROR)
		return damaged(u, z->msg ?: "not gzip", e);
	if (r == Z_STREAM_END)
		u->in_frame = false;
	u->in_pos = u->in_len - z->avail_in;
	*ret_len = (size_t)(z->next_out - (Bytef *)p);
	return 0;
}

static void
gzip_end(struct decompress *u)
{
	(void)inflateEnd(&u->state.gzip); /* fails only if the start did */
}

/* ---- bzip2 ----------------------------------------------------------- */

static int
bzip2_start(struct decompress *u, struct err *e)
{
	if (BZ2_bzDecompressInit(&u->state.bzip2, 0, 0) != BZ_OK)
		return no_memory(u, e);
	return 0;
}

/* Parallel compressors write several streams, one after the other. */
static int
bzip2_next(struct decompress *u, struct err *e)
{
	if (u->in[u->in_pos] != 'B')
		return damaged(u, TRAILING_DATA, e);
	/* Cannot fail on an initialised stream. */
	(void)BZ2_bzDecompressEnd(&u->state.bzip2);
	memset(&u->state.bzip2, 0, sizeof(u->state.bzip2));
	u->in_frame = true;
	return bzip2_start(u, e);
}

static int
bzip2_read(struct decompress *u, void *p, size_t cap, size_t *ret_len,
	   struct err *e)
{
	bz_stream *z = &u->state.bzip2;
	int r = u->in_frame ? 0 : bzip2_next(u, e);

	if (r < 0)
		return r;
	z->next_in = (char *)u->in + u->in_pos;
	z->avail_in = (unsigned int)(u->in_len - u->in_pos);
	z->next_out = p;
	z->avail_out = (unsigned int)min_u64(cap, 1 << 30);
	r = BZ2_bzDecompress(z);
	if (r != BZ_OK && r != BZ_STREAM_END)
		return damaged(u, "not bzip2", e);
	if (r == BZ_STREAM_END)
		u->in_frame = false;
	u->in_pos = u->in_len - z->avail_in;
	*ret_len = (size_t)(z->next_out - (char *)p);
	return 0;
}

static void
bzip2_end(struct decompress *u)
{
	/* Cannot fail on an initialised stream. */
	(void)BZ2_bzDecompressEnd(&u->state.bzip2);
}

/* ---- xz -------------------------------------------------------------- */

static int
xz_start(struct decompress *u, struct err *e)
{
	u->state.xz = (lzma_stream)LZMA_STREAM_INIT;
	if (lzma_stream_decoder(&u->state.xz, UNZIP_XZ_MEMORY_MAX,
				LZMA_CONCATENATED) != LZMA_OK)
		return no_memory(u, e);
	return 0;
}

static const char *
xz_error(lzma_ret r)
{
	if (r == LZMA_MEMLIMIT_ERROR)
		return "more than 128 MiB are needed to decompress it";
	return r == LZMA_FORMAT_ERROR ? TRAILING_DATA : "not xz";
}

/* liblzma finds further streams itself. LZMA_FINISH tells it that the input has
 * ended. */
static int
xz_read(struct decompress *u, void *p, size_t cap, size_t *ret_len,
	struct err *e)
{
	lzma_stream *z = &u->state.xz;
	lzma_ret r;

	u->in_frame = true;
	z->next_in = u->in + u->in_pos;
	z->avail_in = u->in_len - u->in_pos;
	z->next_out = p;
	z->avail_out = cap;
	r = lzma_code(z, u->in_eof ? LZMA_FINISH : LZMA_RUN);
	if (r != LZMA_OK && r != LZMA_STREAM_END && r != LZMA_BUF_ERROR)
		return damaged(u, xz_error(r), e);
	if (r == LZMA_STREAM_END)
		u->in_frame = false;
	u->in_pos = u->in_len - z->avail_in;
	*ret_len = cap - z->avail_out;
	return 0;
}

static void
xz_end(struct decompress *u)
{
	lzma_end(&u->state.xz);
}

/* ---- zstd ------------------------------------------------------------ */

static int
zstd_start(struct decompress *u, struct err *e)
{
	u->state.zstd = ZSTD_createDStream();
	if (u->state.zstd == NULL || ZSTD_isError(ZSTD_DCtx_setParameter(
					     u->state.zstd, ZSTD_d_windowLogMax,
					     UNZIP_ZSTD_WINDOW_LOG_MAX)))
		return no_memory(u, e);
	return 0;
}

static int
zstd_read(struct decompress *u, void *p, size_t cap, size_t *ret_len,
	  struct err *e)
{
	ZSTD_inBuffer in = { u->in, u->in_len, u->in_pos };
	ZSTD_outBuffer out = { p, cap, 0 };
	size_t r = ZSTD_decompressStream(u->state.zstd, &out, &in);

	if (ZSTD_isError(r))
		return damaged(u, ZSTD_getErrorName(r), e);
	u->in_frame = r != 0;
	u->in_pos = in.pos;
	*ret_len = out.pos;
	return 0;
}

static void
zstd_end(struct decompress *u)
{
	(void)ZSTD_freeDStream(u->state.zstd); /* accepts NULL; cannot fail */
}

/* ---- the stream ------------------------------------------------------ */

static const struct codec codecs[] = {
	{ "\x1f\x8b", 2, gzip_start, gzip_read, gzip_end },
	{ "BZh", 3, bzip2_start, bzip2_read, bzip2_end },
	{ "\xfd"
	  "7zXZ",
	  6, xz_start, xz_read, xz_end },
	{ "\x28\xb5\x2f\xfd", 4, zstd_start, zstd_read, zstd_end },
	{ "", 0, NULL, plain_read, NULL },
};

/* The last entry matches everything. */
static const struct codec *
find_codec(const void *p, size_t len)
{
	const struct codec *c = codecs;

	while (len < c->magic_len || memcmp(p, c->magic, c->magic_len) != 0)
		c++;
	return c;
}

bool
decompress_is_packed(const void *p, size_t len)
{
	return find_codec(p, len)->magic_len > 0;
}

static int
count_out(struct decompress *u, size_t len, struct err *e)
{
	u->out_bytes += len;
	if (u->out_bytes > u->limits.bytes)
		return err_set(e, -EFBIG,
			       "%s unpacks to more than the %llu bytes that "
			       "are allowed",
			       u->what, (unsigned long long)u->limits.bytes);
	if (u->out_bytes > u->limits.ratio_from &&
	    u->out_bytes / u->limits.ratio > u->in_bytes)
		return err_set(e, -EFBIG,
			       "%s unpacks to more than %llu times its size",
			       u->what, (unsigned long long)u->limits.ratio);
	return 0;
}

/* bsdtar fills its output to a pipe with zeros, up to a whole block. No stream
 * begins with a zero. */
static int
skip_padding(struct decompress *u, struct err *e)
{
	int r = 0;

	for (size_t n = 0; r == 0 && u->in_pos < u->in_len; n++) {
		if (u->in[u->in_pos++] != 0 || n == UNZIP_PADDING_MAX)
			return damaged(u, TRAILING_DATA, e);
		r = fill(u, e);
	}
	return r;
}

static bool
is_at_padding(const struct decompress *u)
{
	return u->codec->magic_len > 0 && !u->in_frame &&
	       u->in_pos < u->in_len && u->in[u->in_pos] == 0;
}

/*
 * A decoder may still hold output when the input has ended, so call it until it
 * returns nothing.
 */
static int
decode(void *ctx, void *p, size_t cap, size_t *ret_len, struct err *e)
{
	struct decompress *u = ctx;
	size_t len = 0;
	int r = 0;

	if (may_read_directly(u))
		r = read_input(u, p, cap, &len, e);
	while (r == 0 && len == 0) {
		r = fill(u, e);
		if (r == 0 && is_at_padding(u))
			r = skip_padding(u, e);
		if (r < 0)
			return r;
		if (u->in_pos == u->in_len && !u->in_frame)
			break;
		r = u->codec->read(u, p, cap, &len, e);
		if (r == 0 && len == 0 && u->in_frame && u->in_eof &&
		    u->in_pos == u->in_len)
			return damaged(u, "it is truncated", e);
	}
	if (r == 0)
		r = count_out(u, len, e);
	if (r == 0)
		*ret_len = len;
	return r;
}

static int
start(struct decompress *u, struct err *e)
{
	int r;

	while (u->in_len < UNZIP_MAGIC_MAX && !u->in_eof) {
		r = fill_more(u, e);
		if (r < 0)
			return r;
	}
	u->codec = find_codec(u->in, u->in_len);
	if (u->codec->start == NULL)
		return 0;
	r = u->codec->start(u, e);
	if (r == 0 && u->wants_thread)
		u->ahead = read_ahead_new(decode, u);
	return r;
}

int
decompress_read(struct decompress *u, void *p, size_t cap, size_t *ret_len,
		struct err *e)
{
	int r = u->codec == NULL ? start(u, e) : 0;

	check(cap > 0);
	if (r == 0)
		r = u->ahead != NULL
			    ? read_ahead_read(u->ahead, p, cap, ret_len, e)
			    : decode(u, p, cap, ret_len, e);
	if (r < 0)
		return r;
	u->returned_bytes += *ret_len;
	if (u->hash != NULL)
		hasher_put(u->hash, p, *ret_len);
	return 0;
}

uint64_t
decompress_bytes(const struct decompress *u)
{
	return u->returned_bytes;
}

int
decompress_drain(struct decompress *u, struct err *e)
{
	char scrap[16384];
	size_t len = 1;
	int r = 0;

	while (r == 0 && len > 0)
		r = decompress_read(u, scrap, sizeof(scrap), &len, e);
	return r;
}
