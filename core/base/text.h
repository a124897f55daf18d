/*
 * text.h - text files as saved by different systems and editors: with a
 * byte-order mark, in UTF-16, with CRLF, or without a final newline.
 */
#ifndef CORE_BASE_TEXT_H
#define CORE_BASE_TEXT_H

#include "core/base/arena.h"
#include "core/base/err.h"

/* Returns the file's bytes as UTF-8 with lines separated by "\n", in a. Fails
 * with -EINVAL if they are not text; e has "PATH:LINE: " and the reason. */
int text_decode(const char *path, const char *bytes, size_t len,
		struct arena *a, char **ret, struct err *e);

#endif
