/* tar_split_writer.c - writes records of tar streams; see tar_split_writer.h.
 */
#include "exec/archive/tar_split_writer.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zlib.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/mem.h"
#include "exec/archive/digest.h"
#include "exec/archive/tar_split_format.h"
#include "exec/os/fs.h"

/* Shorter contents are stored in the record: a reference is as long. */
#define CONTENT_MIN 64
#define OUT_SIZE 16384

/* A reference that is not written yet, because it may continue. */
struct reference {
	char path[PATH_MAX];
	uint64_t offset, len; /* len 0: none */
};

struct tar_split_writer {
	int dir;
	int fd;
	z_stream z;
	/* The stream before this position is in the record. The remaining data
	 * is in early, then in the last piece. */
	uint64_t done;
	struct buf early;
	const char *last;
	size_t last_len;
	uint64_t last_at; /* its position in the stream */
	struct reference ref;
	char path[PATH_MAX]; /* of the last reference in the record */
	struct buf replaced; /* the list; see tar_split_format.h */
	uint32_t replaced_count;
	int code; /* the first error of a write; 0: none */
	unsigned char out[OUT_SIZE];
};

int
tar_split_writer_new(int dir, struct tar_split_writer **ret, struct err *e)
{
	struct tar_split_writer *w;
	int fd = openat(dir, TAR_SPLIT_RECORD,
			O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC,
			0600);

	if (fd < 0 || lseek(fd, TAR_SPLIT_HEAD_LEN, SEEK_SET) < 0) {
		int code = -errno;

		fs_closep(&fd);
		return err_set(e, code, "cannot create its record: %s",
			       strerror(-code));
	}
	w = mem_new(sizeof(*w));
	w->dir = dir;
	w->fd = fd;
	w->z.next_out = w->out;
	w->z.avail_out = sizeof(w->out);
	if (deflateInit(&w->z, Z_BEST_SPEED) != Z_OK)
		fatal("out of memory");
	*ret = w;
	return 0;
}

void
tar_split_writer_free(struct tar_split_writer *w)
{
	if (w == NULL)
		return;
	(void)deflateEnd(&w->z); /* complains about data that is dropped */
	fs_closep(&w->fd);
	buf_fini(&w->early);
	buf_fini(&w->replaced);
	mem_free(w);
}

/* ---- the file -------------------------------------------------------- */

/* Errors are reported by tar_split_writer_finish(). */
static void
write_out(struct tar_split_writer *w, const void *p, size_t len)
{
	while (len > 0 && w->code == 0) {
		ssize_t n = write(w->fd, p, len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			w->code = -errno;
			return;
		}
		p = (const char *)p + n;
		len -= (size_t)n;
	}
}

static void
compress_to(struct tar_split_writer *w, int flush)
{
	int r;

	do {
		r = deflate(&w->z, flush);
		check(r != Z_STREAM_ERROR);
		if (w->z.avail_out > 0 && flush == Z_NO_FLUSH)
			return;
		write_out(w, w->out, sizeof(w->out) - w->z.avail_out);
		w->z.next_out = w->out;
		w->z.avail_out = sizeof(w->out);
	} while (flush == Z_NO_FLUSH ? w->z.avail_in > 0 : r != Z_STREAM_END);
}

static void
put(struct tar_split_writer *w, const void *p, size_t len)
{
	while (len > 0) {
		size_t n = min_u64(len, UINT_MAX);

		w->z.next_in = (unsigned char *)p;
		w->z.avail_in = (uInt)n;
		compress_to(w, Z_NO_FLUSH);
		p = (const char *)p + n;
		len -= n;
	}
}

static size_t
add_number(unsigned char *p, uint64_t v)
{
	size_t len = 0;

	for (; v >= 0x80; v >>= 7)
		p[len++] = (unsigned char)(v | 0x80);
	p[len++] = (unsigned char)v;
	return len;
}

static void
put_number(struct tar_split_writer *w, uint64_t v)
{
	unsigned char p[10];

	put(w, p, add_number(p, v));
}

/* ---- steps ----------------------------------------------------------- */

static void
put_reference(struct tar_split_writer *w)
{
	struct reference *r = &w->ref;
	bool same = strcmp(r->path, w->path) == 0;
	size_t len = same ? 0 : strlen(r->path);

	if (r->len == 0)
		return;
	put_number(w, TAR_SPLIT_FILE);
	put_number(w, len);
	put(w, r->path, len);
	put_number(w, r->offset);
	put_number(w, r->len);
	if (!same)
		memcpy(w->path, r->path, len + 1);
	r->len = 0;
}

static void
put_bytes(struct tar_split_writer *w, const void *p, size_t len)
{
	put_reference(w);
	put_number(w, TAR_SPLIT_BYTES);
	put_number(w, len);
	put(w, p, len);
}

/* Returns the longest piece from w->done on that is in one place. */
static size_t
next_piece(const struct tar_split_writer *w, const char **ret)
{
	if (w->done < w->last_at) {
		*ret = w->early.p;
		return w->early.len;
	}
	*ret = w->last + (w->done - w->last_at);
	return w->last_len - (size_t)(w->done - w->last_at);
}

static void
advance(struct tar_split_writer *w, size_t len)
{
	if (w->done < w->last_at)
		buf_drop(&w->early, len);
	w->done += len;
}

static void
put_until(struct tar_split_writer *w, uint64_t position)
{
	position = min_u64(position, w->last_at + w->last_len);
	while (w->done < position) {
		const char *p;
		size_t len = next_piece(w, &p);

		len = min_u64(len, position - w->done);
		put_bytes(w, p, len);
		advance(w, len);
	}
}

void
tar_split_writer_put(struct tar_split_writer *w, const void *p, size_t len)
{
	check(w->last_len == 0);
	w->last = p;
	w->last_len = len;
}

void
tar_split_writer_release(struct tar_split_writer *w, uint64_t parsed)
{
	uint64_t end = w->last_at + w->last_len;

	put_until(w, parsed);
	if (w->done < end) {
		uint64_t from = max_u64(w->done, w->last_at) - w->last_at;

		buf_put(&w->early, w->last + from, w->last_len - from);
	}
	w->last_at = end;
	w->last_len = 0;
}

/* ---- contents -------------------------------------------------------- */

/* Compares the stream from w->done on. Usually the content is the stream's
 * piece itself, not a copy. */
static bool
is_next(const struct tar_split_writer *w, const struct tar_split_content *c)
{
	const char *p;
	size_t len = next_piece(w, &p), early = 0;

	if (w->done < w->last_at) {
		early = min_u64(len, c->len);
		if (memcmp(p, c->p, early) != 0)
			return false;
		p = w->last;
	}
	return early == c->len || p == (const char *)c->p + early ||
	       memcmp(p, (const char *)c->p + early, c->len - early) == 0;
}

static bool
continues(const struct tar_split_writer *w, const struct tar_split_content *c)
{
	const struct reference *r = &w->ref;

	return r->len > 0 && c->position == w->done &&
	       c->offset == r->offset + r->len && strcmp(c->path, r->path) == 0;
}

void
tar_split_writer_content(struct tar_split_writer *w,
			 const struct tar_split_content *c)
{
	uint64_t end = w->last_at + w->last_len;
	bool more = continues(w, c);

	if (c->position < w->done || c->position > end ||
	    c->len > end - c->position || (c->len < CONTENT_MIN && !more) ||
	    strlen(c->path) >= sizeof(w->ref.path))
		return;
	put_until(w, c->position);
	if (!is_next(w, c))
		return;
	if (!more) {
		put_reference(w);
		snprintf(w->ref.path, sizeof(w->ref.path), "%s", c->path);
		w->ref.offset = c->offset;
	}
	w->ref.len += c->len;
	for (size_t left = c->len, n; left > 0; left -= n) {
		const char *ignored;

		n = min_u64(left, next_piece(w, &ignored));
		advance(w, n);
	}
}

/* ---- replaced files -------------------------------------------------- */

static int
keep(struct tar_split_writer *w, int dir, const char *name, struct err *e)
{
	char kept[sizeof(TAR_SPLIT_KEPT "/4294967295")];
	int r = fs_mkdir_at(w->dir, TAR_SPLIT_KEPT, 0700, e);

	if (r < 0)
		return r;
	snprintf(kept, sizeof(kept), TAR_SPLIT_KEPT "/%u", w->replaced_count);
	if (renameat(dir, name, w->dir, kept) < 0)
		return err_set(e, -errno, "cannot replace \"%.100s\": %s", name,
			       strerror(errno));
	w->replaced_count++;
	return 0;
}

int
tar_split_writer_replace(struct tar_split_writer *w, int dir, const char *name,
			 const char *path, struct err *e)
{
	uint32_t len = (uint32_t)strlen(path);
	uint64_t at = htole64(w->done);

	if (w->replaced.len + TAR_SPLIT_REPLACED_HEAD_LEN + len >
	    TAR_SPLIT_REPLACED_MAX)
		return err_set(e, -EFBIG,
			       "the layer replaces too many of its own files");
	/* The next file with the same path is another one. */
	put_reference(w);
	w->path[0] = '\0';
	buf_put(&w->replaced, &at, sizeof(at));
	buf_put(&w->replaced, &(uint32_t){ htole32(len) }, sizeof(len));
	buf_put(&w->replaced, path, len);
	return keep(w, dir, name, e);
}

/* ---- the end --------------------------------------------------------- */

static void
put_head(struct tar_split_writer *w, uint64_t list_at)
{
	char head[TAR_SPLIT_HEAD_LEN] = TAR_SPLIT_MAGIC;
	uint64_t numbers[2] = { htole64(w->done), htole64(list_at) };

	memcpy(head + sizeof(head) - sizeof(numbers), numbers, sizeof(numbers));
	if (w->code == 0 && pwrite(w->fd, head, sizeof(head), 0) < 0)
		w->code = -errno;
}

int
tar_split_writer_finish(struct tar_split_writer *w, struct err *e)
{
	off_t list_at;

	put_until(w, UINT64_MAX);
	put_reference(w);
	compress_to(w, Z_FINISH);
	list_at = lseek(w->fd, 0, SEEK_CUR);
	write_out(w, w->replaced.p, w->replaced.len);
	put_head(w, (uint64_t)list_at);
	if (w->code < 0)
		return err_set(e, w->code,
			       "cannot write the record of its archive: %s",
			       strerror(-w->code));
	return 0;
}
