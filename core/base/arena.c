/* arena.c - see arena.h. */
#include "core/base/arena.h"

#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/mem.h"

#define BLOCK_MIN 480
#define BLOCK_MAX 65536
#define SHORT_MAX 256 /* a longer text is formatted twice */
#define ALIGN _Alignof(max_align_t)

struct arena_block {
	struct arena_block *next;
	size_t cap;
	_Alignas(max_align_t) unsigned char data[];
};

void
arena_init(struct arena *a)
{
	*a = (struct arena){ 0 };
}

void
arena_fini(struct arena *a)
{
	struct arena_block *next;

	for (struct arena_block *b = a->blocks; b != NULL; b = next) {
		next = b->next;
		mem_free(b);
	}
	arena_init(a);
}

void
arena_wipe(struct arena *a)
{
	for (struct arena_block *b = a->blocks; b != NULL; b = b->next)
		mem_wipe(b->data, b->cap);
	arena_fini(a);
}

/* Many arenas need only a little more than their first block, so the second one
 * is small too. */
static size_t
next_cap(const struct arena *a)
{
	if (a->blocks == NULL || a->blocks->next == NULL)
		return BLOCK_MIN;
	return a->blocks->cap < BLOCK_MAX / 2 ? a->blocks->cap * 2 : BLOCK_MAX;
}

static void
add_block(struct arena *a, size_t cap)
{
	struct arena_block *b = mem_new(sizeof(*b) + cap);

	b->cap = cap;
	b->next = a->blocks;
	a->blocks = b;
	a->used = 0;
}

void
arena_reserve(struct arena *a, size_t size)
{
	check(a->blocks == NULL);
	add_block(a, size);
}

void *
arena_alloc(struct arena *a, size_t size)
{
	void *p;

	check(size <= SIZE_MAX - ALIGN);
	size = (size + ALIGN - 1) / ALIGN * ALIGN;
	if (a->blocks == NULL || a->blocks->cap - a->used < size)
		add_block(a, max_u64(next_cap(a), size));
	p = a->blocks->data + a->used;
	a->used += size;
	a->total_bytes += size;
	return p;
}

void *
arena_array(struct arena *a, size_t count, size_t size)
{
	check(size == 0 || count <= SIZE_MAX / 2 / size);
	return arena_alloc(a, count * size);
}

static void *
copy_into(void *to, const void *v, size_t len)
{
	return len > 0 ? memcpy(to, v, len) : to;
}

void *
arena_extend(struct arena *a, const void *v, size_t count, size_t size)
{
	return copy_into(arena_array(a, count + 1, size), v, count * size);
}

void *
arena_grow(struct arena *a, void *v, size_t count, size_t size)
{
	if ((count & (count - 1)) != 0)
		return v;
	return copy_into(arena_array(a, max_u64(2 * count, 1), size), v,
			 count * size);
}

void *
arena_dup(struct arena *a, const void *p, size_t size)
{
	void *copy = arena_alloc(a, size);

	if (size > 0)
		memcpy(copy, p, size);
	return copy;
}

char *
arena_strdup(struct arena *a, const char *s)
{
	return s ? arena_dup(a, s, strlen(s) + 1) : NULL;
}

char *
arena_strndup(struct arena *a, const char *s, size_t len)
{
	char *copy = arena_alloc(a, len + 1);

	if (len > 0)
		memcpy(copy, s, len);
	return copy;
}

char *
arena_vprintf(struct arena *a, const char *fmt, va_list ap)
{
	char text[SHORT_MAX];
	va_list again;
	char *s;
	int len;

	va_copy(again, ap);
	len = vsnprintf(text, sizeof(text), fmt, again);
	va_end(again);
	check(len >= 0);
	s = arena_alloc(a, (size_t)len + 1);
	if (len < SHORT_MAX)
		memcpy(s, text, (size_t)len);
	else
		vsnprintf(s, (size_t)len + 1, fmt, ap);
	mem_wipe(text, sizeof(text)); /* it may be a secret */
	return s;
}

char *
arena_printf(struct arena *a, const char *fmt, ...)
{
	va_list ap;
	char *s;

	va_start(ap, fmt);
	s = arena_vprintf(a, fmt, ap);
	va_end(ap);
	return s;
}
