/* wire.c - see wire.h. */
#include "exec/copier/wire.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>
#include <zstd.h>

#include "core/base/check.h"
#include "core/base/mem.h"
#include "core/base/str.h"
#include "core/model/reason/reason.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define HEAD_LEN sizeof(uint32_t)
#define COMPRESSED BIT(31)
#define COMPRESS_MIN 1024 /* bytes of a frame */
#define PROBE_EVERY 128	  /* frames */
#define LEVEL 1
/* For the pages of a database: 0.6 of the time, and a quarter more bytes. */
#define LEVEL_CHEAP (-1)

/* Sums in which old frames fade. */
struct costs {
	double written, write_ns;
	double plain, packed, pack_ns;
	uint32_t unpacked_frames;
};

struct wire {
	struct copier_stream stream;
	const char *peer;
	bool broken; /* nothing more may be written */
	uint64_t bytes;

	struct buf out, in, packed; /* out begins with room for the head */
	size_t in_at;
	struct arena record;

	ZSTD_CCtx *packer;
	ZSTD_DCtx *unpacker;
	enum wire_packing packing;
	struct costs costs;
};

static void
begin_frame(struct buf *b)
{
	buf_clear(b);
	buf_put(b, &(uint32_t){ 0 }, HEAD_LEN);
}

struct wire *
wire_new(const struct copier_stream *stream, const char *peer)
{
	struct wire *w = mem_new(sizeof(*w));

	w->stream = *stream;
	w->peer = peer;
	w->packer = ZSTD_createCCtx();
	w->unpacker = ZSTD_createDCtx();
	if (w->packer == NULL || w->unpacker == NULL)
		fatal("out of memory");
	begin_frame(&w->out);
	return w;
}

void
wire_free(struct wire *w)
{
	if (w == NULL)
		return;
	buf_fini(&w->out);
	buf_fini(&w->in);
	buf_fini(&w->packed);
	arena_fini(&w->record);
	ZSTD_freeCCtx(w->packer);
	ZSTD_freeDCtx(w->unpacker);
	mem_free(w);
}

uint64_t
wire_bytes(const struct wire *w)
{
	return w->bytes;
}

void
wire_pack(struct wire *w, enum wire_packing packing)
{
	w->packing = packing;
}

static ssize_t
read_file(void *fd, void *p, size_t cap)
{
	ssize_t n = read(*(int *)fd, p, cap);

	return n < 0 ? -errno : n;
}

static int
write_file(void *fd, const void *p, size_t len)
{
	return fs_write_all(*(int *)fd, p, len);
}

struct copier_stream
wire_file(int *fd)
{
	return (struct copier_stream){ read_file, write_file, fd };
}

static int
lost(struct wire *w, int code, struct err *e)
{
	w->broken = true;
	if (w->stream.read == read_file)
		return err_set(e, code, "cannot use the %s: %s", w->peer,
			       code == -EPIPE ? "it ends too early"
					      : strerror(-code));
	if (code == -EPIPE)
		return err_set(e, code, "the %s closed the connection",
			       w->peer);
	return err_set(e, code, "lost the connection to the %s: %s", w->peer,
		       strerror(-code));
}

static int
invalid(struct wire *w, const char *what, struct err *e)
{
	w->broken = true;
	return err_set(e, -EPROTO, "the %s sent %s", w->peer, what);
}

/* ---- writing ------------------------------------------------------------- */

size_t
wire_put(struct wire *w, const struct copier_record *record)
{
	uint32_t lens[2] = { 0, (uint32_t)record->payload.len };
	size_t at = w->out.len;

	buf_put(&w->out, lens, sizeof(lens));
	model_pack(&copier_record_type, record, &w->out);
	lens[0] = (uint32_t)(w->out.len - at - sizeof(lens));
	memcpy(w->out.p + at, lens, sizeof(lens));
	buf_put(&w->out, record->payload.p, record->payload.len);
	check(w->out.len <= WIRE_FRAME_MAX);
	return w->out.len;
}

static void
fade_in(double *sum, double value, double keep)
{
	*sum = *sum * keep + (value > 0 ? value : 0);
}

/* Compression pays if it takes less time than the stream would take for the
 * bytes that it saves. Now and then it is tried anyway: the data changes. */
static bool
should_pack(struct wire *w)
{
	struct costs *c = &w->costs;

	if (w->packing != WIRE_PACK_IF_FASTER)
		return w->packing == WIRE_PACK_ALWAYS;
	if (c->plain == 0 || ++c->unpacked_frames >= PROBE_EVERY)
		return true;
	return c->pack_ns * c->written < (c->plain - c->packed) * c->write_ns;
}

/* Returns whether w->packed has the frame, and is shorter. */
static bool
pack(struct wire *w)
{
	size_t plain = w->out.len - HEAD_LEN, len;
	int64_t began = clock_wall_ns();

	begin_frame(&w->packed);
	len = ZSTD_compressCCtx(w->packer, buf_room(&w->packed, plain), plain,
				w->out.p + HEAD_LEN, plain,
				w->packing == WIRE_PACK_ALWAYS ? LEVEL_CHEAP
							       : LEVEL);
	if (ZSTD_isError(len))
		len = plain;
	w->packed.len += len;
	w->costs.unpacked_frames = 0;
	fade_in(&w->costs.pack_ns, (double)(clock_wall_ns() - began), 0.75);
	fade_in(&w->costs.plain, (double)plain, 0.75);
	fade_in(&w->costs.packed, (double)len, 0.75);
	return len < plain;
}

static int
write_frame(struct wire *w, struct buf *frame, uint32_t flags, struct err *e)
{
	uint32_t head = (uint32_t)(frame->len - HEAD_LEN) | flags;
	int64_t began = clock_wall_ns();
	int r;

	memcpy(frame->p, &head, HEAD_LEN);
	r = w->stream.write(w->stream.ctx, frame->p, frame->len);
	if (r < 0)
		return lost(w, r, e);
	w->bytes += frame->len;
	fade_in(&w->costs.write_ns, (double)(clock_wall_ns() - began), 0.97);
	fade_in(&w->costs.written, (double)frame->len, 0.97);
	begin_frame(&w->out);
	return 0;
}

int
wire_flush(struct wire *w, struct err *e)
{
	if (w->out.len == HEAD_LEN)
		return 0;
	if (w->out.len >= COMPRESS_MIN && should_pack(w) && pack(w))
		return write_frame(w, &w->packed, COMPRESSED, e);
	return write_frame(w, &w->out, 0, e);
}

int
wire_send(struct wire *w, const struct copier_record *record, struct err *e)
{
	return wire_put(w, record) < WIRE_FRAME_FULL ? 0 : wire_flush(w, e);
}

void
wire_fail(struct wire *w, const struct err *why)
{
	struct err e;

	if (w->broken)
		return;
	begin_frame(&w->out);
	wire_put(w, &(struct copier_record){
			    .kind = COPIER_FAILED,
			    .reason = why->msg,
			    .code = reason_code((enum reason)why->reason) });
	(void)wire_flush(w, &e); /* the caller has its own error */
}

/* ---- reading ------------------------------------------------------------- */

static int
read_exactly(struct wire *w, void *p, size_t len, struct err *e)
{
	for (size_t at = 0; at < len;) {
		ssize_t n =
			w->stream.read(w->stream.ctx, (char *)p + at, len - at);

		if (n <= 0)
			return lost(w, n == 0 ? -EPIPE : (int)n, e);
		at += (size_t)n;
	}
	w->bytes += len;
	return 0;
}

int
wire_forward(struct wire *w, struct wire *file, struct err *e)
{
	const uint64_t written = file->bytes;
	int r = wire_flush(w, e);

	while (r == 0 && file->bytes - written < written) {
		uint32_t len;

		r = read_exactly(file, &len, HEAD_LEN, e);
		if (r == 0 && len > WIRE_FRAME_MAX)
			r = lost(file, -EIO, e);
		if (r == 0)
			r = read_exactly(file, buf_room(&w->out, len), len, e);
		if (r != 0)
			return r;
		w->out.len += len;
		r = wire_flush(w, e);
	}
	return r;
}

/* Accepts one frame of zstd's current format, and none of its old decoders. */
static int
unpack(struct wire *w, const char *p, size_t len, struct err *e)
{
	const uint32_t magic = ZSTD_MAGICNUMBER;
	size_t plain;

	if (len < sizeof(magic) || memcmp(p, &magic, sizeof(magic)) != 0 ||
	    ZSTD_findFrameCompressedSize(p, len) != len)
		return invalid(w, "invalid compressed data", e);
	plain = ZSTD_decompressDCtx(w->unpacker,
				    buf_room(&w->in, WIRE_FRAME_MAX),
				    WIRE_FRAME_MAX, p, len);
	if (ZSTD_isError(plain))
		return invalid(w, "invalid compressed data", e);
	w->in.len = plain;
	return 0;
}

static int
read_frame(struct wire *w, struct err *e)
{
	uint32_t head, len;
	struct buf *to;
	int r = read_exactly(w, &head, HEAD_LEN, e);

	if (r < 0)
		return r;
	len = head & ~COMPRESSED;
	if (len > WIRE_FRAME_MAX)
		return invalid(w, "a frame that is too long", e);
	w->in_at = w->in.len = w->packed.len = 0;
	to = head & COMPRESSED ? &w->packed : &w->in;
	r = read_exactly(w, buf_room(to, len), len, e);
	if (r < 0)
		return r;
	to->len = len;
	return to == &w->packed ? unpack(w, to->p, len, e) : 0;
}

static int
read_record(struct wire *w, struct copier_record *ret, struct err *e)
{
	const uint8_t *p = (const uint8_t *)w->in.p + w->in_at;
	size_t left = w->in.len - w->in_at;
	uint32_t lens[2];

	if (left < sizeof(lens))
		return invalid(w, "an incomplete record", e);
	memcpy(lens, p, sizeof(lens));
	p += sizeof(lens);
	if ((uint64_t)lens[0] + lens[1] > left - sizeof(lens))
		return invalid(w, "an incomplete record", e);
	w->in_at += sizeof(lens) + lens[0] + lens[1];
	arena_fini(&w->record);
	if (model_unpack(&copier_record_type, p, lens[0], &w->record, ret, e) <
	    0)
		return invalid(w, "an invalid record", e);
	ret->payload = (struct bytes){ p + lens[0], lens[1] };
	return copier_record_is_valid(ret) ? 0
					   : invalid(w, "an invalid record", e);
}

static int
peer_failed(struct wire *w, const struct copier_record *said, struct err *e)
{
	w->broken = true;
	err_set(e, -EREMOTE, "the %s failed: %s", w->peer,
		str_or(said->reason, "it gave no reason"));
	for (char *c = e->msg; *c != '\0'; c++)
		if ((uint8_t)*c < ' ' || *c == 0x7f)
			*c = '?';
	return err_because(e, failure_reason(said->code, said->reason),
			   -EREMOTE);
}

int
wire_next(struct wire *w, struct copier_record *ret, struct err *e)
{
	int r = 0;

	if (w->in_at == w->in.len) {
		r = wire_flush(w, e);
		if (r == 0)
			r = read_frame(w, e);
	}
	if (r == 0)
		r = read_record(w, ret, e);
	if (r == 0 && ret->kind == COPIER_FAILED)
		return peer_failed(w, ret, e);
	return r;
}

int
wire_expect(struct wire *w, enum copier_kind kind, struct copier_record *ret,
	    struct err *e)
{
	int r = wire_next(w, ret, e);

	return r == 0 && ret->kind != kind ? wire_unexpected(w, e) : r;
}

bool
wire_is_drained(const struct wire *w)
{
	return w->in_at == w->in.len;
}

int
wire_unexpected(struct wire *w, struct err *e)
{
	return invalid(w, "an unexpected record", e);
}

int
wire_check_hello(struct wire *w, const struct copier_record *hello,
		 struct err *e)
{
	if (hello->kind != COPIER_HELLO)
		return wire_unexpected(w, e);
	if (hello->version == COPIER_VERSION)
		return 0;
	return err_set(
		e, -EPROTO,
		"the %s speaks version %llu of the protocol for volumes, not "
		"%d: run the same version of swarm on both hosts",
		w->peer, (unsigned long long)hello->version, COPIER_VERSION);
}
