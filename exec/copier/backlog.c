/* backlog.c - see backlog.h. */
#include "exec/copier/backlog.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "core/base/mem.h"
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
