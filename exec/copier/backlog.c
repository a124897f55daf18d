/* backlog.c - see backlog.h. */
#include "exec/copier/backlog.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "exec/copier/copier.h"
#include "exec/os/fs.h"

#define TAIL_MAX 32768
#define WINDOW_LEN 8192

void
backlog_fini(struct backlog *b)
{
	fs_closep(&b->fd);
	buf_fini(&b->tail);
	buf_fini(&b->window);
}

uint64_t
backlog_len(const struct backlog *b)
{
	return b->written + b->tail.len;
}

int
backlog_flush(struct backlog *b)
{
	int r = fs_write_all_at(b->fd, b->tail.p, b->tail.len, b->written);

	if (r < 0)
		return r;
	b->written += b->tail.len;
	buf_clear(&b->tail);
	return 0;
}

int
backlog_append(struct backlog *b, const void *p, size_t len)
{
	buf_put(&b->tail, p, len);
	return b->tail.len < TAIL_MAX ? 0 : backlog_flush(b);
}

static int
move_window(struct backlog *b, uint64_t at, size_t len)
{
	size_t cap = max_u64(len, WINDOW_LEN);
	int r = at + len > b->written ? backlog_flush(b) : 0;
	ssize_t n;

	if (r < 0)
		return r;
	buf_clear(&b->window);
	n = pread(b->fd, buf_room(&b->window, cap), cap, (off_t)at);
	if (n < (ssize_t)len)
		return n < 0 ? -errno : -EIO;
	b->window_at = at;
	b->window.len = (size_t)n;
	return 0;
}

int
backlog_read(struct backlog *b, uint64_t at, void *ret, size_t len)
{
	int r = 0;

	if (at < b->window_at || at + len > b->window_at + b->window.len)
		r = move_window(b, at, len);
	if (r == 0 && len > 0)
		memcpy(ret, b->window.p + (at - b->window_at), len);
	return r;
}

int
backlog_put(struct backlog *b, const struct type *t, const void *record)
{
	size_t at = b->tail.len;
	uint32_t len = 0;

	buf_put(&b->tail, &len, sizeof(len));
	model_pack(t, record, &b->tail);
	len = (uint32_t)(b->tail.len - at - sizeof(len));
	memcpy(b->tail.p + at, &len, sizeof(len));
	return backlog_append(b, NULL, 0);
}

int
backlog_get(struct backlog *b, const struct type *t, uint64_t *at,
	    struct arena *a, void *ret)
{
	owned(mem_freep) char *packed = NULL;
	struct err e;
	uint32_t len;
	int r = backlog_read(b, *at, &len, sizeof(len));

	if (r < 0)
		return r;
	packed = mem_resize(NULL, len);
	r = backlog_read(b, *at + sizeof(len), packed, len);
	if (r < 0)
		return r;
	*at += sizeof(len) + len;
	return model_unpack(t, packed, len, a, ret, &e) < 0 ? -EIO : 0;
}

int
backlog_put_text(struct backlog *b, const char *text)
{
	const uint32_t len = (uint32_t)strlen(text);

	buf_put(&b->tail, &len, sizeof(len));
	return backlog_append(b, text, len);
}

int
backlog_get_text(struct backlog *b, uint64_t *at, struct buf *ret)
{
	uint32_t len;
	int r = backlog_read(b, *at, &len, sizeof(len));

	if (r < 0 || len > COPIER_PATH_MAX + 1)
		return r < 0 ? r : -EIO;
	buf_clear(ret);
	r = backlog_read(b, *at + sizeof(len), buf_room(ret, len), len);
	ret->len = r < 0 ? 0 : len;
	*at += sizeof(len) + len;
	return r;
}

int
backlog_scratch(int dir)
{
	int fd = dir == BACKLOG_MEMORY
			 ? memfd_create("backlog", MFD_CLOEXEC)
			 : openat(dir, ".", O_TMPFILE | O_RDWR | O_CLOEXEC,
				  0600);

	return fd < 0 ? -errno : fd;
}

int
backlog_store(int dir, const char *name, int fd)
{
	struct stat st;

	if (fsync(fd) < 0 || fstat(fd, &st) < 0)
		return -errno;
	if (st.st_nlink > 0)
		return 0;
	(void)unlinkat(dir, name, 0); /* linkat() fails if it stays */
	return linkat(fd, "", dir, name, AT_EMPTY_PATH) < 0 ? -errno : 0;
}

int
backlog_copy(struct backlog *b, struct backlog *from, uint64_t at, uint64_t len)
{
	char part[WINDOW_LEN];
	int r = 0;

	for (size_t n; r == 0 && len > 0; at += n, len -= n) {
		n = min_u64(len, sizeof(part));
		r = backlog_read(from, at, part, n);
		if (r == 0)
			r = backlog_append(b, part, n);
	}
	return r;
}
