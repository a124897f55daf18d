/* buf.c - see buf.h. */
#include "core/base/buf.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"

#define CACHED_MAX 1024 /* bytes of a block that malloc(3) caches */
#define SHORT_MAX 256	/* a longer text is formatted twice */

void
buf_fini(struct buf *b)
{
	if (b->secret)
		mem_wipe(b->p, b->cap);
	mem_free(b->p);
	*b = (struct buf){ 0 };
}

void
buf_clear(struct buf *b)
{
	b->len = 0;
}

static void
resize(struct buf *b, size_t cap)
{
	char *old = b->p;

	/* realloc(3) may leave a copy, and does not use the thread's cache. */
	if (old != NULL && (b->secret || cap <= CACHED_MAX)) {
		b->p = mem_resize(NULL, cap);
		memcpy(b->p, old, max_u64(b->len, b->cap));
		mem_wipe(old, b->secret ? b->cap : 0);
		mem_free(old);
	} else {
		b->p = mem_resize(old, cap);
	}
	b->cap = cap;
}

char *
buf_room(struct buf *b, size_t len)
{
	size_t cap = b->cap ? b->cap : 64;

	check(len <= SIZE_MAX / 4 - b->len);
	while (cap < b->len + len)
		cap *= 2;
	if (cap != b->cap || b->p == NULL)
		resize(b, cap);
	return b->p + b->len;
}

static bool
fits(struct buf *b, size_t len)
{
	if (b->max == 0 || (b->len <= b->max && len <= b->max - b->len))
		return true;
	b->full = true;
	return false;
}

/* Whether len more bytes need neither memory nor a look at the limit. */
static bool
has_room(const struct buf *b, size_t len)
{
	return b->max == 0 && b->cap > b->len && len < b->cap - b->len;
}

void
buf_put(struct buf *b, const void *p, size_t len)
{
	if (len == 0 || !fits(b, len))
		return;
	memcpy(has_room(b, len) ? b->p + b->len : buf_room(b, len), p, len);
	b->len += len;
}

void
buf_puts(struct buf *b, const char *s)
{
	buf_put(b, s, strlen(s));
}

void
buf_putc(struct buf *b, char c)
{
	if (has_room(b, 1))
		b->p[b->len++] = c;
	else
		buf_put(b, &c, 1);
}

void
buf_printf(struct buf *b, const char *fmt, ...)
{
	char text[SHORT_MAX];
	va_list ap;
	int len;

	va_start(ap, fmt);
	len = vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	check(len >= 0);
	if (fits(b, (size_t)len)) {
		char *to = buf_room(b, (size_t)len + 1);

		va_start(ap, fmt);
		if (len < SHORT_MAX)
			memcpy(to, text, (size_t)len + 1);
		else
			vsnprintf(to, (size_t)len + 1, fmt, ap);
		va_end(ap);
		b->len += (size_t)len;
	}
	mem_wipe(text, sizeof(text)); /* it may be a secret */
}

void
buf_drop(struct buf *b, size_t len)
{
	check(len <= b->len);
	if (len > 0)
		memmove(b->p, b->p + len, b->len - len);
	b->len -= len;
}

const char *
buf_cstr(struct buf *b)
{
	*buf_room(b, 1) = '\0';
	return b->p;
}

char *
buf_take(struct buf *b)
{
	char *s;

	(void)buf_cstr(b);
	s = b->p;
	*b = (struct buf){ 0 };
	return s;
}
