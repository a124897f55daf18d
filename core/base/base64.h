/* base64.h - RFC 4648: section 4 with padding, and section 5 for URLs. */
#ifndef CORE_BASE_BASE64_H
#define CORE_BASE_BASE64_H

#include "core/base/base.h"
#include "core/base/buf.h"

void base64_put(struct buf *out, const void *p, size_t len);
/* Appends to out. Returns false and leaves out unchanged if s is not base64. */
bool base64_read(const char *s, size_t len, struct buf *out);

/* base64url is written without padding, and read with or without. */
void base64_put_url(struct buf *out, const void *p, size_t len);
bool base64_read_url(const char *s, struct buf *out);

#endif
