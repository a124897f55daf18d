/* reader.c - see reader.h. */
#include "exec/log/reader.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "core/base/mem.h"
#include "core/model/log_limits.h"
#include "exec/os/fs.h"

#define READ_PIECE 16384
#define SCAN_PIECE 65536
#define HEAD_LEN LOG_JSON_MAX /* contains a complete line, and so a time */
/* Limit for unpacking a compressed file, well above usual log sizes. */
#define UNPACKED_MAX (UINT64_C(1) << 30)

struct log_file {
	int fd;
	bool packed; /* compressed after its rotation */
	struct stat st;
};

struct log_reader {
	char *path;
	struct log_file file;
	/* text of a compressed file; -1 if it is not compressed */
	int unpacked;
	gzFile packed; /* of log_reader_open_packed(), instead of the above */
	/* Reading ends in this file, at its st.st_size; fd is -1 if reading
	 * continues. */
	struct log_file last;
	bool in_last;
	uint64_t pos;
	struct buf buf; /* bytes read; those from at on are not used yet */
	size_t at;
	bool skipping; /* within a line that is too long */
	struct buf scratch;
};

/* ---- log files ----------------------------------------------------------- */

static int
open_name(const char *path, uint32_t number, const char *suffix)
{
	char name[PATH_MAX];
	int len = number == 0 ? snprintf(name, sizeof(name), "%s", path)
			      : snprintf(name, sizeof(name), "%s.%u%s", path,
					 number, suffix);

	if (len < 0 || (size_t)len >= sizeof(name)) {
		errno = ENAMETOOLONG;
		return -1;
	}
	return open(name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
}

/*
 * Opens the rotated file with this number or the next one, and sets *number to
 * the one after it. Returns false if there is none. While the writer renames
 * its files, one number is missing for a moment. Files only move to higher
 * numbers, so a scan from new to old may see a file twice but never misses one.
 */
static bool
open_next(const char *path, uint32_t *number, struct log_file *ret)
{
	for (int missed = 0; missed < 2 && *number <= LOG_FILES_MAX; missed++) {
		uint32_t i = (*number)++;

		ret->fd = open_name(path, i, "");
		ret->packed = ret->fd < 0 && i > 0;
		if (ret->packed)
			ret->fd = open_name(path, i, ".gz");
		if (ret->fd < 0)
			continue;
		if (fstat(ret->fd, &ret->st) == 0)
			return true;
		fs_closep(&ret->fd);
	}
	return false;
}

/* Reads the first bytes of the file's text. Returns their number, or -1. */
static int
read_head(const struct log_file *f, char *ret)
{
	int copy, n;
	gzFile z;

	if (!f->packed)
		return (int)pread(f->fd, ret, HEAD_LEN, 0);
	copy = lseek(f->fd, 0, SEEK_SET) < 0 ? -1
					     : fcntl(f->fd, F_DUPFD_CLOEXEC, 0);
	z = copy >= 0 ? gzdopen(copy, "rb") : NULL;
	if (z == NULL) {
		fs_closep(&copy);
		return -1;
	}
	n = gzread(z, ret, HEAD_LEN);
	(void)gzclose_r(z); /* cannot fail after reading */
	return n;
}

/*
 * Returns true if both are the same log file. Compression creates a new file,
 * but the text's beginning stays the same and contains a time in nanoseconds.
 */
static bool
is_same(const struct log_file *a, const struct log_file *b)
{
	char *is, *was;
	bool same;
	int n;

	if (a->st.st_ino == b->st.st_ino && a->st.st_dev == b->st.st_dev)
		return true;
	if (!a->packed || b->packed)
		return false;
	is = mem_new(HEAD_LEN);
	was = mem_new(HEAD_LEN);
	n = read_head(a, is);
	same = n > 0 && n == read_head(b, was) &&
	       memcmp(is, was, (size_t)n) == 0;
	mem_free(is);
	mem_free(was);
	return same;
}

/* Finds the file after was. If was is NULL or does not exist any more, finds
 * the oldest one. */
static bool
find_newer(const char *path, const struct log_file *was, struct log_file *ret)
{
	struct log_file file;
	uint32_t number = 0;

	ret->fd = -1;
	while (open_next(path, &number, &file)) {
		if (was != NULL && is_same(&file, was)) {
			fs_closep(&file.fd);
			break;
		}
		fs_closep(&ret->fd);
		*ret = file;
	}
	return ret->fd >= 0;
}

static bool
find_older(const char *path, const struct log_file *was, struct log_file *ret)
{
	uint32_t number = 0;
	bool met = false;

	while (open_next(path, &number, ret)) {
		bool same = is_same(ret, was);

		if (met && !same)
			return true;
		met = met || same;
		fs_closep(&ret->fd);
	}
	return false;
}

static bool
is_deleted(const char *path, const struct log_file *was)
{
	struct log_file file;
	uint32_t number = 0;
	bool met = false;

	while (!met && open_next(path, &number, &file)) {
		met = is_same(&file, was);
		fs_closep(&file.fd);
	}
	return !met;
}

static int
gunzip(int from, int to)
{
	char piece[READ_PIECE];
	uint64_t total = 0;
	int copy = lseek(from, 0, SEEK_SET) < 0
			   ? -1
			   : fcntl(from, F_DUPFD_CLOEXEC, 0);
	gzFile z = copy >= 0 ? gzdopen(copy, "rb") : NULL;
	int n = 0, r = 0;

	if (z == NULL) {
		fs_closep(&copy);
		return -EIO;
	}
	while (r == 0 && total < UNPACKED_MAX &&
	       (n = gzread(z, piece, sizeof(piece))) > 0) {
		r = fs_write_all(to, piece, (size_t)n);
		total += (uint64_t)n;
	}
	(void)gzclose_r(z); /* cannot fail after reading */
	return r;	    /* of a damaged file, show what could be unpacked */
}

/* Unpacks a compressed file into an unnamed file in the same directory, or into
 * memory if the disk is full. */
static int
unpack(const char *path, int packed)
{
	char dir[PATH_MAX], *slash;
	int plain;

	snprintf(dir, sizeof(dir), "%s", path);
	slash = strrchr(dir, '/');
	snprintf(slash != NULL ? slash : dir, 2, "%s", slash ? "/" : ".");
	if (slash != NULL && slash != dir)
		*slash = '\0';
	plain = open(dir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (plain >= 0 && gunzip(packed, plain) == 0)
		return plain;
	fs_closep(&plain);
	plain = memfd_create("log", MFD_CLOEXEC);
	if (plain >= 0)
		(void)gunzip(packed, plain);
	return plain;
}

static void
leave(struct log_reader *r)
{
	fs_closep(&r->unpacked);
	fs_closep(&r->file.fd);
	r->unpacked = -1;
	r->file.fd = -1;
}

static void
rewind_file(struct log_reader *r)
{
	r->pos = 0;
	r->at = 0;
	buf_clear(&r->buf);
	r->skipping = false;
}

/* Continues with this file and owns it. Returns false if it cannot be unpacked;
 * the caller then skips it. */
static bool
enter(struct log_reader *r, struct log_file *file)
{
	int unpacked = file->packed ? unpack(r->path, file->fd) : -1;

	if (file->packed && unpacked < 0) {
		fs_closep(&file->fd);
		return false;
	}
	leave(r);
	r->file = *file;
	r->unpacked = unpacked;
	r->in_last = r->last.fd >= 0 && is_same(file, &r->last);
	rewind_file(r);
	return true;
}

static int
text_of(const struct log_reader *r)
{
	return r->file.packed ? r->unpacked : r->file.fd;
}

/* ---- finding the start --------------------------------------------------- */

static uint64_t
size_of(const struct log_reader *r)
{
	struct stat st;

	if (r->in_last && !r->last.packed)
		return (uint64_t)r->last.st.st_size;
	return fstat(text_of(r), &st) == 0 ? (uint64_t)st.st_size : 0;
}

/* Returns the offset of the last *want lines. Sets *want to the number of
 * lines still missing, which are in older files. */
static uint64_t
tail_offset(const struct log_reader *r, uint64_t *want)
{
	uint64_t end = size_of(r), seen = 0;
	char *piece = mem_new(SCAN_PIECE);
	uint64_t offset = 0;

	for (uint64_t at = end; at > 0 && offset == 0;) {
		size_t n = min_u64(at, SCAN_PIECE);

		at -= n;
		if (pread(text_of(r), piece, n, (off_t)at) != (ssize_t)n)
			break;
		for (size_t i = n; i > 0 && offset == 0; i--)
			if (piece[i - 1] == '\n' && seen++ == *want)
				offset = at + i;
	}
	mem_free(piece);
	*want -= offset > 0 ? *want : min_u64(seen, *want);
	return offset;
}

/* Goes back from the newest file to the one where the tail starts. */
static void
seek_tail(struct log_reader *r, uint64_t lines)
{
	struct log_file older;

	r->pos = tail_offset(r, &lines);
	while (lines > 0 && find_older(r->path, &r->file, &older) &&
	       enter(r, &older))
		r->pos = tail_offset(r, &lines);
}

static struct log_reader *
reader_new(const char *path)
{
	struct log_reader *r = mem_new(sizeof(*r));

	r->path = mem_strdup(path);
	r->last.fd = -1;
	r->file.fd = -1;
	r->unpacked = -1;
	return r;
}

static bool
find_first(const struct log_reader *r, int64_t tail, struct log_file *ret)
{
	uint32_t number = 0;

	if (tail < 0)
		return find_newer(r->path, NULL, ret);
	if (r->last.fd < 0)
		return open_next(r->path, &number, ret);
	*ret = r->last;
	ret->fd = fcntl(r->last.fd, F_DUPFD_CLOEXEC, 0);
	return ret->fd >= 0;
}

/* Moves r to *ret, or closes it. */
static int
begin(struct log_reader *r, int64_t tail, struct log_reader **ret,
      struct err *e)
{
	struct log_file first;
	int code = 0;

	if (!find_first(r, tail, &first))
		code = err_set(e, -errno, "cannot open the log %s: %s", r->path,
			       strerror(errno));
	else if (!enter(r, &first))
		code = err_set(e, -EIO, "cannot unpack the log %s", r->path);
	if (code < 0) {
		log_reader_close(r);
		return code;
	}
	if (tail == 0)
		r->pos = size_of(r);
	else if (tail > 0)
		seek_tail(r, (uint64_t)tail);
	*ret = r;
	return 0;
}

int
log_reader_open(const char *path, int64_t tail, struct log_reader **ret,
		struct err *e)
{
	return begin(reader_new(path), tail, ret, e);
}

int
log_reader_open_written(const char *path, int64_t tail, struct log_reader **ret,
			struct err *e)
{
	struct log_reader *r = reader_new(path);
	uint32_t number = 0;

	(void)open_next(path, &number, &r->last); /* begin() fails, too */
	return begin(r, tail, ret, e);
}

int
log_reader_open_last(const char *path, uint64_t bytes, struct log_reader **ret,
		     struct err *e)
{
	struct log_file older;
	struct log_reader *r;
	int code = log_reader_open(path, 0, &r, e);

	if (code < 0)
		return code;
	while (r->pos < bytes && find_older(r->path, &r->file, &older)) {
		uint64_t newer = r->pos;

		if (!enter(r, &older))
			break;
		bytes -= newer;
		r->pos = size_of(r);
	}
	r->pos -= min_u64(r->pos, bytes);
	r->skipping = r->pos > 0;
	r->pos -= r->skipping; /* a line may begin exactly there */
	*ret = r;
	return 0;
}

int
log_reader_open_packed(const char *path, struct log_reader **ret, struct err *e)
{
	gzFile z = gzopen(path, "rbe");

	if (z == NULL)
		return err_set(e, -errno, "cannot open the log %s: %s", path,
			       strerror(errno));
	*ret = reader_new(path);
	(*ret)->packed = z;
	return 0;
}

void
log_reader_close(struct log_reader *r)
{
	if (r == NULL)
		return;
	leave(r);
	fs_closep(&r->last.fd);
	if (r->packed != NULL)
		(void)gzclose_r(r->packed); /* cannot fail after reading */
	buf_fini(&r->buf);
	buf_fini(&r->scratch);
	mem_free(r->path);
	mem_free(r);
}

/* ---- reading lines ------------------------------------------------------- */

static ssize_t
read_piece(struct log_reader *r, char *ret)
{
	uint64_t len = READ_PIECE;
	ssize_t n;

	if (r->packed != NULL)
		return gzread(r->packed, ret, READ_PIECE);
	if (r->in_last)
		len = min_u64(len, max_u64(size_of(r), r->pos) - r->pos);
	do
		n = pread(text_of(r), ret, len, (off_t)r->pos);
	while (n < 0 && errno == EINTR);
	return n;
}

/* Reads more bytes of the current file. Returns false at its end. */
static bool
fill(struct log_reader *r)
{
	ssize_t n;

	buf_drop(&r->buf, r->at);
	r->at = 0;
	if (r->buf.len > LOG_JSON_MAX) {
		buf_clear(&r->buf);
		r->skipping = true;
	}
	n = read_piece(r, buf_room(&r->buf, READ_PIECE));
	if (n <= 0)
		return false;
	r->buf.len += (size_t)n;
	r->pos += (uint64_t)n;
	return true;
}

/*
 * Called at the end of the current file. If it has been rotated, the writer may
 * have added lines after our last read, so it is read once more before the next
 * file.
 */
static bool
next_file(struct log_reader *r)
{
	struct log_file newer;

	if (r->packed != NULL || fstat(r->file.fd, &r->file.st) < 0)
		return false;
	if (r->in_last || (r->last.fd >= 0 && is_deleted(r->path, &r->last)))
		return false;
	if (find_newer(r->path, &r->file, &newer)) {
		if (!fill(r))
			return enter(r, &newer);
		fs_closep(&newer.fd);
		return true;
	}
	if (r->file.packed || (uint64_t)r->file.st.st_size >= r->pos)
		return false;
	rewind_file(r); /* the writer truncated the file: max-file=1 */
	return true;
}

/* Returns the next complete line without its newline, or NULL if there is none
 * yet. */
static const char *
take_line(struct log_reader *r, size_t *ret_len)
{
	for (;;) {
		const char *start = r->buf.p + r->at, *end = NULL;
		bool skip = r->skipping;

		if (r->buf.len > r->at)
			end = memchr(start, '\n', r->buf.len - r->at);
		if (end == NULL) {
			if (!fill(r) && !next_file(r))
				return NULL;
			continue;
		}
		r->at += (size_t)(end - start) + 1;
		r->skipping = false;
		if (skip)
			continue;
		*ret_len = (size_t)(end - start);
		return start;
	}
}

bool
log_reader_next(struct log_reader *r, struct log_line *ret)
{
	const char *p;
	size_t len;

	while ((p = take_line(r, &len)) != NULL) {
		/* A crash of the host can leave zeros before a line. */
		const char *zero = memrchr(p, '\0', len);
		size_t skip = zero != NULL ? (size_t)(zero + 1 - p) : 0;

		if (log_line_read(p + skip, len - skip, &r->scratch, ret))
			return true;
	}
	return false;
}
