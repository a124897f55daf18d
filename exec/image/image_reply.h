/* image_reply.h - shared by the files that answer the images API. */
#ifndef EXEC_IMAGE_IMAGE_REPLY_H
#define EXEC_IMAGE_IMAGE_REPLY_H

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/protocol/request.h"

/* Writes {"message":...} to body and returns the HTTP status for code. */
int image_reply_error(struct buf *body, int code, const char *message);

/*
 * Reads the filter until=T, where T is a time, seconds since 1970, or a
 * duration before now. Returns INT64_MAX if it is not given.
 */
int image_read_until(const struct filters *f, int64_t *ret_ns, struct err *e);

/* A filter's value as a boolean: only "0" and "false" are false. */
static inline bool
image_reply_bool(const char *value)
{
	return !str_eq(value, "0") && !str_eq(value, "false");
}

#endif
