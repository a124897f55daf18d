/* send.c - the sender: answers requests for listings and contents, and keeps
 * nothing from one to the next. */
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/copier/copier.h"
#include "exec/copier/piece.h"
#include "exec/copier/subpath.h"
#include "exec/copier/wire.h"
#include "exec/os/clock.h"
#include "exec/os/fs.h"

#define SETTLE_MS 3000
#define FLUSH_EVERY_MS 100 /* so that the receiver sees progress */

struct sender {
	struct wire *wire;
	struct workdir workdir;
	struct piece_secret secret;
	uint64_t settle_ms;
	bool has_true_times;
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

static uint64_t
stamp_of(int fd)
{
	struct inode now;

	return inode_stat(fd, "", &now) < 0 ? 0 : now.stamp;
}

/* These errors mean that the tree has changed, or that a program has a lease on
 * the file. */
static bool
is_gone(int code)
{
	return code == -ENOENT || code == -ENOTDIR || code == -ELOOP ||
	       code == -ESTALE || code == -EAGAIN || code == -ENXIO;
}

static int
end_gone_or_fail(struct sender *s, const char *path, int code)
{
	return is_gone(code) ? put_end(s, 0)
			     : subpath_fail("read", path, code, NULL, s->e);
}

/* ---- listings ------------------------------------------------------------ */

/* On these, the first write by mmap to a clean page changes the ctime. On tmpfs
 * it does not; of others it is not known. */
static bool
has_true_times(int fd)
{
	struct statfs fs;

	return fstatfs(fd, &fs) == 0 &&
	       (fs.f_type == EXT4_SUPER_MAGIC || fs.f_type == XFS_SUPER_MAGIC ||
		fs.f_type == BTRFS_SUPER_MAGIC);
}

/* Reads the clock first: a change after that gets a later ctime. */
static int
describe(struct sender *s, const char *name, const char *path, struct arena *a,
	 struct inode *ret)
{
	int r = inode_read(name,
			   clock_wall_ns() - (int64_t)s->settle_ms * NS_PER_MS,
			   a, ret);

	if (r < 0)
		return subpath_fail("copy", path, r,
				    r == -E2BIG ? "it has too many extended "
						  "attributes"
						: NULL,
				    s->e);
	ret->settled &= s->has_true_times;
	return 0;
}

static int
put_entry(struct sender *s, const char *dir, const char *name, struct buf *path)
{
	owned(arena_fini) struct arena a = { 0 };
	struct inode inode;
	int r;

	if (subpath_join(dir, name, path) == NULL)
		return subpath_fail("copy", buf_cstr(path), -ENAMETOOLONG,
				    "its path is longer than " TEXT_OF(
					    COPIER_PATH_MAX) " bytes",
				    s->e);
	r = describe(s, name, path->p, &a, &inode);
	if (r < 0)
		return is_gone(r) ? 0 : r;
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
	int r = workdir_enter(&s->workdir, dir);

	if (r == 0)
		r = workdir_names_begin(&s->workdir, &names);
	while (r == 0 && (r = workdir_names_next(&names, &name)) > 0) {
		r = put_entry(s, dir, name, &path);
		if (r < 0)
			return r;
	}
	return r < 0 ? end_gone_or_fail(s, dir, r)
		     : put_end(s, stamp_of(s->workdir.fd));
}

/* ---- contents ------------------------------------------------------------ */

/* Returns 0 for a regular file, else -errno. */
static int
check_regular(int dir, const char *name)
{
	struct inode inode;
	int r = inode_stat(dir, name, &inode);

	return r < 0 ? r : S_ISREG(inode.mode) ? 0 : -ENOENT;
}

/* Looks first, because opening a FIFO or a device has effects. */
static int
open_regular(struct sender *s, const char *path)
{
	const char *name = subpath_name(path);
	own_fd int fd = -1;
	int r = workdir_enter_parent(&s->workdir, path);

	if (r == 0)
		r = check_regular(s->workdir.fd, name);
	if (r < 0)
		return r;
	fd = subpath_open_name(s->workdir.fd, name,
			       O_RDONLY | O_NONBLOCK | O_NOCTTY);
	/* A socket or a device may have taken the name meanwhile. */
	r = fd < 0 ? check_regular(s->workdir.fd, name) : check_regular(fd, "");
	return r < 0 ? r : fs_take(&fd);
}

/*
 * Returns true if, from now on, the content cannot change without a new ctime.
 * write() sets the time when it begins, and may then stall. It holds the
 * inode's lock, for which lseek() waits on ext4 and btrfs, and read() on XFS. A
 * mapped page changes without a new time until it has been written back.
 */
static bool
flush(int fd)
{
	char byte;

	return (lseek(fd, 0, SEEK_DATA) >= 0 || errno == ENXIO) &&
	       pread(fd, &byte, 1, 0) >= 0 &&
	       sync_file_range(fd, 0, 0,
			       SYNC_FILE_RANGE_WAIT_BEFORE |
				       SYNC_FILE_RANGE_WRITE |
				       SYNC_FILE_RANGE_WAIT_AFTER) == 0;
}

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
	own_fd int fd = open_regular(s, path);
	struct piece_reader reader = { fd, request->from, request->to,
				       .buffer = s->buffer };
	struct bytes theirs = request->payload;
	bool sure;

	if (fd < 0)
		return end_gone_or_fail(s, path, fd);
	sure = !request->flush || flush(fd);
	while (reader.at < reader.to) {
		struct piece_span span;
		int r = piece_read(&reader, &span);

		if (r < 0)
			return end_gone_or_fail(s, path, r);
		r = put_span(s, span, &theirs);
		if (r < 0)
			return r;
	}
	return put_end(s, sure ? stamp_of(fd) : 0);
}

/* ---- the round ----------------------------------------------------------- */

static int
greet(struct sender *s)
{
	owned(arena_fini) struct arena a = { 0 };
	struct copier_record hello;
	struct inode root;
	struct now now;
	int r = wire_next(s->wire, &hello, s->e);

	if (r == 0)
		r = wire_check_hello(s->wire, &hello, s->e);
	if (r < 0)
		return r;
	if (hello.payload.len != sizeof(s->secret))
		return wire_unexpected(s->wire, s->e);
	memcpy(&s->secret, hello.payload.p, sizeof(s->secret));
	r = workdir_enter(&s->workdir, "");
	if (r < 0)
		return subpath_fail("read", "", r, NULL, s->e);
	r = describe(s, ".", "", &a, &root);
	if (r < 0)
		return r;
	now = clock_now();
	return put(s, &(struct copier_record){
			      .kind = COPIER_HELLO,
			      .version = COPIER_VERSION,
			      .booted_ms = now.wall_ns / NS_PER_MS -
					   (int64_t)now.mono_ms,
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
	s->workdir = (struct workdir){ .root = config->data, .fd = -1 };
	s->settle_ms = config->settle_ms > 0 ? config->settle_ms : SETTLE_MS;
	s->has_true_times = has_true_times(config->data);
	s->e = e;
	r = serve(s);
	if (r < 0)
		wire_fail(s->wire, e->msg);
	workdir_fini(&s->workdir);
	wire_free(s->wire);
	mem_free(s);
	return r;
}
