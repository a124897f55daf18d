/* lines.h - reads a stream of JSON objects, one per line, in pieces of any
 * size. */
#ifndef NET_CLI_LINES_H
#define NET_CLI_LINES_H

#include <jansson.h>

#include "core/base/buf.h"
#include "core/base/err.h"

#define LINES_LINE_MAX 4194304 /* bytes of a line */

struct lines {
	struct buf in; /* an incomplete line */
	/* Called with each object, which is borrowed. Returns -errno (with e)
	 * to stop. */
	int (*object)(void *ctx, json_t *object, struct err *e);
	void *ctx;
};

/* Returns 0, or -errno if a line is too long or not JSON, or if object()
 * failed. */
int lines_add(struct lines *l, const void *p, size_t len, struct err *e);
/* Handles a last line without a newline at the end of the stream. */
int lines_end(struct lines *l, struct err *e);
void lines_fini(struct lines *l);

#endif
