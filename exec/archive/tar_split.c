/*
 * tar_split.c - returns the tar stream of an unpacked layer; see tar_split.h.
 * The record is checked like foreign data: it may be damaged, and then must
 * lead neither out of the layer nor to a crash.
 */
#include "exec/archive/tar_split.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/openat2.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>
#include <zlib.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/archive/digest.h"
#include "exec/archive/tar_split_format.h"
#include "exec/os/fs.h"

#define IN_SIZE 16384

/* A file or directory that a later entry of the layer replaced. */
struct replaced {
	const char *path;
	uint64_t at;	 /* position in the stream */
	uint32_t number; /* its name among the kept files; in their order */
};

struct tar_split {
	char hex[DIGEST_HEX_LEN + 1];
	int layer, kept; /* directories; kept may be -1 */
	int fd;		 /* the record */
	uint64_t size, done;
	struct digest digest;
	z_stream z;
	struct replaced *replaced; /* sorted by path, then position */
	size_t replaced_count;
	struct buf paths; /* of replaced */
	/* The current step. */
	enum tar_split_step step;
	uint64_t left;	 /* bytes */
	uint64_t offset; /* in the file */
	int file;	 /* -1: none */
	char path[PATH_MAX];
	unsigned char in[IN_SIZE];
};

static int
damaged(const struct tar_split *s, const char *how, struct err *e)
{
	return err_set(e, -EIO,
		       "the layer %.12s is damaged on this host: %s; remove "
		       "its images and pull or load them again",
		       s->hex, how);
}

/* ---- the record ------------------------------------------------------ */

static int
read_record(struct tar_split *s, void *p, size_t len, struct err *e)
{
	s->z.next_out = p;
	s->z.avail_out = (uInt)len;
	while (s->z.avail_out > 0) {
		int r;

		if (s->z.avail_in == 0) {
			ssize_t n = read(s->fd, s->in, sizeof(s->in));

			if (n <= 0)
				return damaged(s, "its record is truncated", e);
			s->z.next_in = s->in;
			s->z.avail_in = (uInt)n;
		}
		r = inflate(&s->z, Z_NO_FLUSH);
		if ((r != Z_OK && r != Z_STREAM_END) ||
		    (r == Z_STREAM_END && s->z.avail_out > 0))
			return damaged(s, "its record is invalid", e);
	}
	return 0;
}

static int
read_number(struct tar_split *s, uint64_t *ret, struct err *e)
{
	uint64_t v = 0;
	unsigned char c = 0x80;

	for (int shift = 0; c & 0x80; shift += 7) {
		int r = shift < 64 ? read_record(s, &c, 1, e)
				   : damaged(s, "its record is invalid", e);

		if (r < 0)
			return r;
		v |= (uint64_t)(c & 0x7f) << shift;
	}
	*ret = v;
	return 0;
}

/* ---- files ----------------------------------------------------------- */

static int
by_path(const void *x, const void *y)
{
	const struct replaced *a = x, *b = y;
	int order = strcmp(a->path, b->path);

	if (order != 0)
		return order;
	if (a->at != b->at)
		return a->at < b->at ? -1 : 1;
	return a->number < b->number ? -1 : a->number > b->number;
}

/* Returns the first replacement of path after the current position. */
static const struct replaced *
find_replaced(const struct tar_split *s, const char *path)
{
	struct replaced key = { .path = path, .at = s->done + 1 };
	size_t from = 0, to = s->replaced_count;

	while (from < to) {
		size_t mid = from + (to - from) / 2;

		if (by_path(&s->replaced[mid], &key) < 0)
			from = mid + 1;
		else
			to = mid;
	}
	if (from == s->replaced_count ||
	    strcmp(s->replaced[from].path, path) != 0)
		return NULL;
	return &s->replaced[from];
}

/*
 * A file that was replaced, or is in a directory that was, is among the kept
 * files. The first replacement counts: the following ones were of others with
 * the same path.
 */
static const struct replaced *
where_is(const struct tar_split *s, const char **ret_rest)
{
	const struct replaced *first = NULL;
	char prefix[PATH_MAX];

	for (size_t i = 1; s->replaced_count > 0 && i <= strlen(s->path); i++) {
		const struct replaced *it;

		if (s->path[i] != '/' && s->path[i] != '\0')
			continue;
		memcpy(prefix, s->path, i);
		prefix[i] = '\0';
		it = find_replaced(s, prefix);
		if (it == NULL || (first != NULL && first->number < it->number))
			continue;
		first = it;
		*ret_rest = s->path + i;
	}
	return first;
}

static int
open_below(int dir, const char *path)
{
	struct open_how how = {
		/* O_NONBLOCK: a FIFO must not block. */
		.flags = O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC,
		.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS |
			   RESOLVE_NO_MAGICLINKS,
	};
	struct stat st;
	long fd;

	do
		fd = syscall(SYS_openat2, dir, path, &how, sizeof(how));
	while (fd < 0 && errno == EINTR);
	if (fd >= 0 && (fstat((int)fd, &st) < 0 || !S_ISREG(st.st_mode))) {
		(void)close((int)fd);
		return -1;
	}
	return (int)fd;
}

static int
open_file(struct tar_split *s, struct err *e)
{
	const char *rest = NULL;
	const struct replaced *it = where_is(s, &rest);
	char kept[PATH_MAX + 16];

	fs_closep(&s->file);
	s->file = -1;
	if (it == NULL) {
		s->file = open_below(s->layer, s->path);
	} else if (s->kept >= 0) {
		snprintf(kept, sizeof(kept), "%u%s", it->number, rest);
		s->file = open_below(s->kept, kept);
	}
	return s->file < 0 ? damaged(s, "a file is missing", e) : 0;
}

static int
read_file(struct tar_split *s, void *p, size_t len, struct err *e)
{
	while (len > 0) {
		ssize_t n = pread(s->file, p, len, (off_t)s->offset);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_set(e, -EIO,
				       "cannot read a file of the "
				       "layer %.12s: %s",
				       s->hex, strerror(errno));
		if (n == 0)
			return damaged(s, "a file is shorter than it was", e);
		p = (char *)p + n;
		len -= (size_t)n;
		s->offset += (uint64_t)n;
	}
	return 0;
}

/* ---- steps ----------------------------------------------------------- */

static int
read_reference(struct tar_split *s, struct err *e)
{
	uint64_t len;
	int r = read_number(s, &len, e);

	if (r == 0 && len >= sizeof(s->path))
		return damaged(s, "its record is invalid", e);
	if (r == 0 && len > 0) {
		r = read_record(s, s->path, len, e);
		s->path[len] = '\0';
		if (r == 0)
			r = open_file(s, e);
	}
	if (r == 0)
		r = read_number(s, &s->offset, e);
	if (r == 0 && (s->file < 0 || s->offset > INT64_MAX))
		return damaged(s, "its record is invalid", e);
	return r;
}

static int
next_step(struct tar_split *s, struct err *e)
{
	uint64_t step;
	int r = read_number(s, &step, e);

	if (r == 0 && step != TAR_SPLIT_BYTES && step != TAR_SPLIT_FILE)
		return damaged(s, "its record is incomplete", e);
	if (r == 0 && step == TAR_SPLIT_FILE)
		r = read_reference(s, e);
	if (r == 0)
		r = read_number(s, &s->left, e);
	if (r == 0 && (s->left == 0 || s->left > s->size - s->done))
		return damaged(s, "its record is invalid", e);
	s->step = (enum tar_split_step)step;
	return r;
}

static int
check_digest(const struct tar_split *s, struct err *e)
{
	char hex[DIGEST_HEX_LEN + 1];

	digest_hex(&s->digest, hex);
	return strcmp(hex, s->hex) == 0
		       ? 0
		       : damaged(s, "its files were changed", e);
}

int
tar_split_read(struct tar_split *s, void *p, size_t cap, size_t *ret_len,
	       struct err *e)
{
	size_t len = 0;
	int r = 0;

	check(cap > 0);
	cap = min_u64(cap, min_u64(s->size - s->done, 1 << 30));
	while (r == 0 && len < cap) {
		size_t n;

		if (s->left == 0)
			r = next_step(s, e);
		if (r < 0)
			return r;
		n = min_u64(cap - len, s->left);
		r = s->step == TAR_SPLIT_FILE
			    ? read_file(s, (char *)p + len, n, e)
			    : read_record(s, (char *)p + len, n, e);
		len += n;
		s->left -= n;
		s->done += n;
	}
	if (r == 0 && len > 0) {
		digest_put(&s->digest, p, len);
		if (s->done == s->size)
			r = check_digest(s, e);
	}
	if (r == 0)
		*ret_len = len;
	return r;
}

/* ---- open ------------------------------------------------------------ */

static int
read_list(struct tar_split *s, struct err *e)
{
	size_t at = 0, cap = 0;

	for (; at + TAR_SPLIT_REPLACED_HEAD_LEN <= s->paths.len;) {
		char *p = s->paths.p + at;
		uint64_t position;
		uint32_t len;

		memcpy(&position, p, sizeof(position));
		memcpy(&len, p + sizeof(position), sizeof(len));
		len = le32toh(len);
		if (len > s->paths.len - at - TAR_SPLIT_REPLACED_HEAD_LEN)
			break;
		/* Terminates the path by moving it over its head. */
		memmove(p, p + TAR_SPLIT_REPLACED_HEAD_LEN, len);
		p[len] = '\0';
		s->replaced = mem_grow(s->replaced, s->replaced_count, &cap,
				       sizeof(*s->replaced));
		s->replaced[s->replaced_count] = (struct replaced){
			.path = p,
			.at = le64toh(position),
			.number = (uint32_t)s->replaced_count,
		};
		s->replaced_count++;
		at += TAR_SPLIT_REPLACED_HEAD_LEN + len;
	}
	if (at != s->paths.len)
		return damaged(s, "its record is invalid", e);
	if (s->replaced_count > 0)
		qsort(s->replaced, s->replaced_count, sizeof(*s->replaced),
		      by_path);
	return 0;
}

static int
read_head(struct tar_split *s, struct err *e)
{
	char head[TAR_SPLIT_HEAD_LEN];
	uint64_t numbers[2], list_at, len;
	struct stat st;

	if (read(s->fd, head, sizeof(head)) != sizeof(head) ||
	    fstat(s->fd, &st) < 0 ||
	    memcmp(head, TAR_SPLIT_MAGIC, strlen(TAR_SPLIT_MAGIC)) != 0)
		return damaged(s, "its record is invalid", e);
	memcpy(numbers, head + sizeof(head) - sizeof(numbers), sizeof(numbers));
	s->size = le64toh(numbers[0]);
	list_at = le64toh(numbers[1]);
	len = (uint64_t)st.st_size - list_at;
	if (list_at > (uint64_t)st.st_size || len > TAR_SPLIT_REPLACED_MAX)
		return damaged(s, "its record is invalid", e);
	if (len > 0 && pread(s->fd, buf_room(&s->paths, len), len,
			     (off_t)list_at) != (ssize_t)len)
		return damaged(s, "its record is truncated", e);
	s->paths.len = len;
	return read_list(s, e);
}

static int
open_parts(struct tar_split *s, int images_dir, struct err *e)
{
	char name[sizeof("streams/.kept") + DIGEST_HEX_LEN];
	int flags = O_RDONLY | O_NOFOLLOW | O_CLOEXEC;

	snprintf(name, sizeof(name), "layers/%s", s->hex);
	s->layer = openat(images_dir, name, flags | O_DIRECTORY);
	if (s->layer < 0)
		return err_set(e, -errno, "cannot open the layer %.12s: %s",
			       s->hex, strerror(errno));
	snprintf(name, sizeof(name), "streams/%s", s->hex);
	s->fd = openat(images_dir, name, flags);
	if (s->fd < 0)
		return err_set(
			e, -errno,
			errno == ENOENT
				? "the layer %.12s was unpacked by an older "
				  "version of swarm, which did not record its "
				  "archive: pull or load the image again"
				: "cannot open the record of the layer "
				  "%.12s",
			s->hex);
	snprintf(name, sizeof(name), "streams/%s.kept", s->hex);
	/* Exists only if files were replaced. */
	s->kept = openat(images_dir, name, flags | O_DIRECTORY);
	return read_head(s, e);
}

int
tar_split_open(int images_dir, const char *hex, struct tar_split **ret,
	       struct err *e)
{
	struct tar_split *s;
	int r;

	if (!digest_is_hex(hex))
		return err_set(e, -ENOENT, "\"%.80s\" is not the ID of a layer",
			       hex);
	s = mem_new(sizeof(*s));
	memcpy(s->hex, hex, sizeof(s->hex));
	s->layer = s->kept = s->fd = s->file = -1;
	digest_init(&s->digest);
	if (inflateInit(&s->z) != Z_OK)
		fatal("out of memory");
	r = open_parts(s, images_dir, e);
	if (r == 0)
		*ret = s;
	else
		tar_split_close(s);
	return r;
}

void
tar_split_close(struct tar_split *s)
{
	if (s == NULL)
		return;
	(void)inflateEnd(&s->z); /* cannot fail on an initialised stream */
	fs_closep(&s->layer);
	fs_closep(&s->kept);
	fs_closep(&s->fd);
	fs_closep(&s->file);
	buf_fini(&s->paths);
	mem_free(s->replaced);
	mem_free(s);
}

uint64_t
tar_split_size(const struct tar_split *s)
{
	return s->size;
}
