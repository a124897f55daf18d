/* round.c - see round.h. The copier takes folders. A single file is sent whole:
 * its owner, mode and size, and then its bytes. */
#include "exec/migration/round.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "exec/copier/copier.h"
#include "exec/os/confine.h"
#include "exec/os/fs.h"
#include "exec/os/spawn.h"

#define PIECE_BYTES (256U << 10)

struct round {
	const struct migration_end *end;
	const struct migration_message *order;
	int fd; /* the source, or the directory of the copy */
	struct arena arena;
	struct bytes unread;
};

struct file_head {
	uint64_t size, uid, gid, mode;
};

/* ---- the stream ---------------------------------------------------------- */

static ssize_t
stream_read(void *ctx, void *p, size_t cap)
{
	struct round *r = ctx;
	struct migration_message m;
	struct err ignored;

	while (r->unread.len == 0) {
		arena_fini(&r->arena);
		if (migration_read(r->end->in, &r->arena, &m, &ignored) < 0 ||
		    m.kind != MIGRATION_DATA)
			return -EPIPE;
		r->unread = m.data;
	}
	cap = min_u64(cap, r->unread.len);
	memcpy(p, r->unread.p, cap);
	r->unread = (struct bytes){ r->unread.p + cap, r->unread.len - cap };
	return (ssize_t)cap;
}

static int
stream_write(void *ctx, const void *p, size_t len)
{
	const struct round *r = ctx;
	struct err ignored;
	int code = 0;

	for (size_t at = 0; code == 0 && at < len; at += PIECE_BYTES) {
		const struct migration_message m = {
			MIGRATION_DATA,
			.data = { (const uint8_t *)p + at,
				  min_u64(len - at, PIECE_BYTES) }
		};

		code = migration_write(r->end->out, &m, &ignored);
	}
	return code;
}

static void
on_progress(void *ctx, const struct copier_progress *p)
{
	const struct migration_message m = { MIGRATION_PROGRESS,
					     .number = p->bytes_done,
					     .total = p->bytes_total };
	struct err ignored; /* the next read fails, too */

	(void)migration_write(((struct round *)ctx)->end->out, &m, &ignored);
}

/* ---- a single file ------------------------------------------------------- */

static int
file_failed(const char *what, int code, struct err *e)
{
	return err_set(e, code, "cannot %s the file: %s", what,
		       strerror(-code));
}

static int
send_file(struct round *r, const struct stat *st, struct err *e)
{
	const struct file_head head = { htobe64(st->st_size),
					htobe64(st->st_uid),
					htobe64(st->st_gid),
					htobe64(st->st_mode & 07777) };
	char *piece = arena_alloc(&r->arena, PIECE_BYTES);
	int code = stream_write(r, &head, sizeof(head));

	for (uint64_t left = st->st_size; code == 0 && left > 0;) {
		const ssize_t n =
			read(r->fd, piece, min_u64(left, PIECE_BYTES));

		if (n <= 0)
			return file_failed("read", n < 0 ? -errno : -EAGAIN, e);
		code = stream_write(r, piece, (size_t)n);
		left -= (size_t)n;
	}
	return code < 0 ? file_failed("send", code, e) : 0;
}

static int
receive_file(struct round *r, struct err *e)
{
	own_fd int fd = openat(
		r->fd, "_data",
		O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
	struct file_head head;
	char piece[16384];
	int code = fd < 0 ? -errno : 0;

	if (code == 0 && stream_read(r, &head, sizeof(head)) != sizeof(head))
		code = -EPIPE;
	for (uint64_t left = code == 0 ? be64toh(head.size) : 0;
	     code == 0 && left > 0;) {
		const ssize_t n =
			stream_read(r, piece, min_u64(left, sizeof(piece)));

		code = n < 0 ? (int)n : fs_write_all(fd, piece, (size_t)n);
		left -= (uint64_t)n;
	}
	if (code == 0 &&
	    (fchown(fd, (uid_t)be64toh(head.uid), (gid_t)be64toh(head.gid)) <
		     0 ||
	     fchmod(fd, be64toh(head.mode) & 07777) < 0 || fsync(fd) < 0))
		code = -errno;
	return code < 0 ? file_failed("write", code, e) : 0;
}

/* ---- the two sides ------------------------------------------------------- */

static int
send_confined(void *ctx, struct err *e)
{
	struct round *r = ctx;
	const struct copier_sender config = {
		r->fd, .stream = { stream_read, stream_write, r }
	};
	struct stat st;

	if (fstat(r->fd, &st) == 0 && S_ISREG(st.st_mode))
		return send_file(r, &st, e);
	return confine_close_dirs(r->fd, e)
		       ?: confine_volume_sender(r->fd, e)
		       ?: copier_send(&config, e);
}

static int
receive_confined(void *ctx, struct err *e)
{
	struct round *r = ctx;
	const struct copier_receiver config = {
		r->fd,
		{ stream_read, stream_write, r },
		r->order->is_final,
		.progress = on_progress,
		.ctx = r,
	};
	struct copier_result result;

	if (r->order->is_file)
		return receive_file(r, e);
	return confine_close_dirs(r->fd, e)
		       ?: confine_volume_receiver(r->fd, e)
		       ?: copier_receive(&config, &result, e);
}

int
round_send(const struct migration_end *end, struct err *e)
{
	own_fd int fd = open(end->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);

	if (fd < 0)
		return err_set(e, -errno, "cannot open it: %s",
			       strerror(errno));
	return spawn_call(send_confined, &(struct round){ end, .fd = fd }, e);
}

int
round_receive(const struct migration_end *end, int dir,
	      const struct migration_message *order, struct err *e)
{
	return spawn_call(receive_confined,
			  &(struct round){ end, order, .fd = dir }, e);
}
