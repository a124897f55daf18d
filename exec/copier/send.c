/* send.c - the sender: answers requests for listings and contents, and keeps
 * nothing from one to the next. */
#include <errno.h>

#include "core/base/mem.h"
#include "exec/copier/copier.h"
#include "exec/copier/origin.h"
#include "exec/copier/piece.h"
#include "exec/copier/subpath.h"
#include "exec/copier/wire.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define FLUSH_EVERY_MS 100 /* so that the receiver sees progress */

struct sender {
	struct wire *wire;
	struct origin origin;
	struct piece_secret secret;
	uint64_t flushed_ms;
	struct err *e;
	uint8_t buffer[PIECE_SPAN_MAX];
};

static int
put(struct sender *s, const struct copier_record *record)
{
	if (wire_put(s->wire, record) < WIRE_FRAME_FULL &&
	    clock_mono_ms() - s->flushed_ms < FLUSH_EVERY_MS)
		return 0;
	s->flushed_ms = clock_mono_ms();
	return wire_flush(s->wire, s->e);
}

static int
put_end(struct sender *s, uint64_t stamp)
{
	return put(s, &(struct copier_record){ .kind = COPIER_END,
					       .stamp = stamp });
}

static int
end_gone_or_fail(struct sender *s, const char *path, int code)
{
	return origin_is_gone(code)
		       ? put_end(s, 0)
		       : subpath_fail("read", path, code, NULL, s->e);
}

/* ---- listings ------------------------------------------------------------ */

static int
put_entry(struct sender *s, const char *dir, const char *name, struct buf *path)
{
	owned(arena_fini) struct arena a = { 0 };
	struct inode inode;
	int r;

	if (origin_join(dir, name, path, s->e) < 0)
		return -ENAMETOOLONG;
	r = origin_read(&s->origin, name, path->p, &a, &inode);
	if (r < 0)
		return origin_is_gone(r) ? 0 : r;
	return put(s, &(struct copier_record){ .kind = COPIER_ENTRY,
					       .path = bytes_of_string(name),
					       .inode = &inode });
}

static int
answer_list(struct sender *s, const char *dir)
{
	owned(buf_fini) struct buf path = { 0 };
	struct workdir_names names;
	const char *name;
	int r = workdir_enter(&s->origin.workdir, dir);

	if (r == 0)
		r = workdir_names_begin(&s->origin.workdir, &names);
	while (r == 0 && (r = workdir_names_next(&names, &name)) > 0) {
		r = put_entry(s, dir, name, &path);
		if (r < 0)
			return r;
	}
	return r < 0 ? end_gone_or_fail(s, dir, r)
		     : put_end(s, origin_stamp(s->origin.workdir.fd));
}

/* ---- contents ------------------------------------------------------------ */

/* Removes the first piece from span, and those before it from theirs. Returns
 * whether the receiver has it. */
static bool
take_piece(struct sender *s, struct piece_span *span, struct bytes *theirs)
{
	const struct piece ours = piece_take(&s->secret, span);
	struct piece piece;

	for (; theirs->len > 0; theirs->p += sizeof(piece)) {
		memcpy(&piece, theirs->p, sizeof(piece));
		if (piece.offset >= ours.offset)
			return memcmp(&piece, &ours, sizeof(piece)) == 0;
		theirs->len -= sizeof(piece);
	}
	return false;
}

static int
put_run(struct sender *s, bool same, const uint8_t *p, const uint8_t *end)
{
	const size_t len = (size_t)(end - p);

	if (len == 0)
		return 0;
	if (same)
		return put(s, &(struct copier_record){ .kind = COPIER_SAME,
						       .len = len });
	return put(s, &(struct copier_record){ .kind = COPIER_DATA,
					       .payload = { p, len } });
}

static int
put_span(struct sender *s, struct piece_span span, struct bytes *theirs)
{
	const uint8_t *run = span.p;
	bool same = false;
	int r = 0;

	if (span.p == NULL)
		return put(s, &(struct copier_record){ .kind = COPIER_HOLE,
						       .len = span.len });
	if (theirs->len == 0)
		return put_run(s, false, span.p, span.p + span.len);
	while (r == 0 && span.len > 0) {
		const uint8_t *piece = span.p;

		if (take_piece(s, &span, theirs) == same)
			continue;
		r = put_run(s, same, run, piece);
		run = piece;
		same = !same;
	}
	return r < 0 ? r : put_run(s, same, run, span.p);
}

static int
answer_read(struct sender *s, const struct copier_record *request)
{
	const char *path = bytes_string(request->path);
	own_fd int fd = origin_open(&s->origin, path);
	struct piece_reader reader = { fd, request->from, request->to,
				       .buffer = s->buffer };
	struct bytes theirs = request->payload;
	bool sure;

	if (fd < 0)
		return end_gone_or_fail(s, path, fd);
	sure = !request->flush || origin_flush(fd);
	while (reader.at < reader.to) {
		struct piece_span span;
		int r = piece_read(&reader, &span);

		if (r < 0)
			return end_gone_or_fail(s, path, r);
		r = put_span(s, span, &theirs);
		if (r < 0)
			return r;
	}
	return put_end(s, sure ? origin_stamp(fd) : 0);
}

/* ---- the round ----------------------------------------------------------- */

static int
greet(struct sender *s)
{
	owned(arena_fini) struct arena a = { 0 };
	struct copier_record hello;
	struct inode root;
	int r = wire_next(s->wire, &hello, s->e);

	if (r == 0)
		r = wire_check_hello(s->wire, &hello, s->e);
	if (r < 0)
		return r;
	if (hello.payload.len != sizeof(s->secret))
		return wire_unexpected(s->wire, s->e);
	memcpy(&s->secret, hello.payload.p, sizeof(s->secret));
	r = workdir_enter(&s->origin.workdir, "");
	if (r < 0)
		return subpath_fail("read", "", r, NULL, s->e);
	r = origin_read(&s->origin, ".", "", &a, &root);
	if (r < 0)
		return r;
	return put(s, &(struct copier_record){
			      .kind = COPIER_HELLO,
			      .version = COPIER_VERSION,
			      .booted_ms = origin_booted_ms(),
			      .inode = &root,
		      });
}

static int
serve(struct sender *s)
{
	struct copier_record request;
	int r = greet(s);

	while (r == 0 && (r = wire_next(s->wire, &request, s->e)) == 0) {
		if (request.kind == COPIER_DONE)
			return 0;
		if (request.kind == COPIER_LIST)
			r = answer_list(s, bytes_string(request.path));
		else if (request.kind == COPIER_READ)
			r = answer_read(s, &request);
		else
			r = wire_unexpected(s->wire, s->e);
	}
	return r;
}

int
copier_send(const struct copier_sender *config, struct err *e)
{
	struct sender *s = mem_new(sizeof(*s));
	int r;

	s->wire = wire_new(&config->stream, "receiver");
	origin_init(&s->origin, config->data, config->settle_ms, e);
	s->e = e;
	r = serve(s);
	if (r < 0)
		wire_fail(s->wire, e);
	workdir_fini(&s->origin.workdir);
	wire_free(s->wire);
	mem_free(s);
	return r;
}
