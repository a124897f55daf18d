/*
 * buf.h - a growing byte buffer. { 0 } is an empty one; buf_fini() frees it.
 *
 * If max is set, an append that would exceed it is dropped and full is set, so
 * the caller checks for overflow once, at the end. buf_room() ignores max.
 */
#ifndef CORE_BASE_BUF_H
#define CORE_BASE_BUF_H

#include "core/base/base.h"

struct buf {
	char *p; /* terminated only by buf_cstr() */
	size_t len;
	size_t cap;
	size_t max; /* bytes; 0: no limit */
	bool full;
	bool secret; /* zero the memory before freeing it */
};

void buf_fini(struct buf *b);
void buf_clear(struct buf *b); /* keeps the memory */
void buf_put(struct buf *b, const void *p, size_t len);
void buf_puts(struct buf *b, const char *s);
void buf_putc(struct buf *b, char c);
void buf_printf(struct buf *b, const char *fmt, ...) printf_like(2, 3);
/* Returns space for len bytes at p + b->len. The caller then adds to b->len. */
char *buf_room(struct buf *b, size_t len);
void buf_drop(struct buf *b, size_t len); /* removes the first len bytes */
const char *buf_cstr(struct buf *b);	  /* valid until the next change */
/* Returns the content as a terminated heap string that the caller frees; b is
 * left empty. */
char *buf_take(struct buf *b);

#endif
