/*
 * writer.c - the writing half of logs.h. It runs in each shim, so it is
 * small and keeps at most two partial lines in memory. Logs survive the end of
 * the shim but not a crash of the host, since they are not synced.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "core/base/mem.h"
#include "core/base/str.h"
#include "exec/log/line.h"
#include "exec/log/logs.h"
#include "exec/os/fs.h"

#define PIECE 16384

struct partial {
	struct buf text;
	int64_t time_ns; /* of the last bytes received */
};

struct log_writer {
	char *path;
	struct log_limits limits;
	int fd;
	uint64_t size;
	bool torn;		 /* the file ends within a line */
	struct partial parts[2]; /* stdout, stderr */
	struct buf out;
};

/* ---- rotation ------------------------------------------------------------ */

static bool
rotated_name(const char *path, uint32_t number, const char *suffix,
	     char ret[PATH_MAX])
{
	int len = snprintf(ret, PATH_MAX, "%s.%u%s", path, number, suffix);

	return len > 0 && len < PATH_MAX;
}

static int
compress_into(int from, const char *to)
{
	char piece[PIECE];
	gzFile z = gzopen(to, "wbe6");
	ssize_t n;

	if (z == NULL)
		return -1;
	while ((n = read(from, piece, sizeof(piece))) > 0)
		if (gzwrite(z, piece, (unsigned)n) != (int)n)
			break;
	if (gzclose(z) != Z_OK || n != 0)
		return -1;
	return 0;
}

/* If the compression fails, the uncompressed file stays. */
static void
compress_file(const char *path)
{
	char to[PATH_MAX + 4];
	own_fd int from = open(path, O_RDONLY | O_CLOEXEC);

	snprintf(to, sizeof(to), "%s.gz", path);
	if (from < 0)
		return;
	if (compress_into(from, to) == 0)
		(void)unlink(path);
	else
		(void)unlink(to);
}

static void
shift(const char *path, uint32_t number, const char *suffix)
{
	char from[PATH_MAX], to[PATH_MAX];

	if (rotated_name(path, number, suffix, from) &&
	    rotated_name(path, number + 1, suffix, to))
		(void)rename(from, to); /* fails if there is none */
}

/* Renames the rotated files. FILE.1 is the newest one. */
static void
shift_files(struct log_writer *w)
{
	char name[PATH_MAX];
	uint32_t last = w->limits.max_file - 1;

	if (rotated_name(w->path, last, "", name))
		(void)unlink(name);
	if (rotated_name(w->path, last, ".gz", name))
		(void)unlink(name);
	for (uint32_t i = last - 1; i > 0; i--) {
		shift(w->path, i, "");
		shift(w->path, i, ".gz");
	}
	if (rotated_name(w->path, 1, "", name) && rename(w->path, name) == 0 &&
	    w->limits.compress)
		compress_file(name);
}

static int
open_file(struct log_writer *w)
{
	struct stat st;
	char last = '\n';
	int fd = open(w->path,
		      O_RDWR | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC,
		      0640);

	if (fd < 0)
		return -errno;
	if (fstat(fd, &st) < 0) {
		fs_closep(&fd);
		return -errno;
	}
	fs_closep(&w->fd);
	w->fd = fd;
	w->size = (uint64_t)st.st_size;
	w->torn = st.st_size > 0 && pread(fd, &last, 1, st.st_size - 1) == 1 &&
		  last != '\n';
	return 0;
}

static int
rotate(struct log_writer *w)
{
	if (w->limits.max_file == 1) {
		if (ftruncate(w->fd, 0) < 0)
			return -errno;
		w->size = 0;
		w->torn = false;
		return 0;
	}
	/* On a full disk, the last rotation may have failed to make the file.
	 */
	if (fs_exists(w->path))
		shift_files(w);
	return open_file(w);
}

/* Ends a line that a killed shim or a full disk left incomplete, so that it
 * does not damage the next one. */
static int
end_torn_line(struct log_writer *w)
{
	int r = w->torn ? fs_write_all(w->fd, "\n", 1) : 0;

	w->size += w->torn && r == 0;
	w->torn = r < 0;
	return r;
}

static int
flush(struct log_writer *w)
{
	size_t done = 0;
	int r = end_torn_line(w);

	while (r == 0 && done < w->out.len) {
		ssize_t n = write(w->fd, w->out.p + done, w->out.len - done);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			r = -errno;
			break;
		}
		done += (size_t)n;
		w->size += (uint64_t)n;
	}
	if (done > 0)
		w->torn = w->out.p[done - 1] != '\n';
	/* If the disk is full, drop the rest: the container must not stop. */
	buf_clear(&w->out);
	return r;
}

/* ---- lines --------------------------------------------------------------- */

static int
put_line(struct log_writer *w, const struct log_line *line)
{
	size_t before = w->out.len;
	uint64_t max = w->limits.max_size_bytes;
	int r;

	log_line_write(line, &w->out);
	if (max == 0 || w->size + w->out.len <= max ||
	    (w->size == 0 && before == 0))
		return w->out.len >= PIECE ? flush(w) : 0;
	/* This line starts the next file. */
	w->out.len = before;
	r = flush(w);
	if (r == 0)
		r = rotate(w);
	if (r == 0)
		log_line_write(line, &w->out);
	return r;
}

/* Writes the first len bytes. */
static int
put_partial(struct log_writer *w, struct partial *p, size_t len)
{
	struct log_line line = {
		.log = p->text.p,
		.len = len,
		.err = p == &w->parts[1],
		.time_ns = p->time_ns,
	};
	int r = len > 0 ? put_line(w, &line) : 0;

	if (len > 0)
		buf_drop(&p->text, len);
	return r;
}

/* Splits the bytes into lines. Complete lines are written immediately. */
static int
put_bytes(struct log_writer *w, struct partial *p, const char *s, size_t len)
{
	while (len > 0) {
		size_t room = LOG_PART_MAX - p->text.len;
		const char *end = memchr(s, '\n', min_u64(len, room));
		size_t n = end != NULL ? (size_t)(end + 1 - s)
				       : min_u64(len, room);
		int r;

		buf_put(&p->text, s, n);
		s += n;
		len -= n;
		if (end == NULL && p->text.len < LOG_PART_MAX)
			continue;
		/* JSON cannot hold half a character. */
		r = put_partial(
			w, p,
			end != NULL ? p->text.len
				    : str_utf8_whole(p->text.p, p->text.len));
		if (r < 0)
			return r;
	}
	return 0;
}

int
log_writer_put(struct log_writer *w, const char *stream, const void *p,
	       size_t len, int64_t wall_ns)
{
	struct partial *part = &w->parts[str_eq(stream, "stderr")];
	int r;

	part->time_ns = wall_ns;
	r = put_bytes(w, part, p, len);
	return r < 0 ? r : flush(w);
}

int
log_writer_open(const char *path, const struct log_limits *limits,
		struct log_writer **ret, struct err *e)
{
	struct log_writer *w = mem_new(sizeof(*w));
	int r;

	w->path = mem_strdup(path);
	w->limits = *limits;
	if (w->limits.max_file == 0)
		w->limits.max_file = 1;
	w->fd = -1;
	r = open_file(w);
	if (r < 0) {
		log_writer_close(w);
		return err_set(e, r, "cannot open the log %s: %s", path,
			       strerror(-r));
	}
	*ret = w;
	return 0;
}

void
log_writer_close(struct log_writer *w)
{
	if (w == NULL)
		return;
	for (size_t i = 0; w->fd >= 0 && i < ARRAY_LEN(w->parts); i++)
		/* there is no caller to report errors to */
		(void)put_partial(w, &w->parts[i], w->parts[i].text.len);
	if (w->fd >= 0)
		(void)flush(w);
	for (size_t i = 0; i < ARRAY_LEN(w->parts); i++)
		buf_fini(&w->parts[i].text);
	buf_fini(&w->out);
	fs_closep(&w->fd);
	mem_free(w->path);
	mem_free(w);
}
