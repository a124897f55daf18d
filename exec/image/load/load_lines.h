/* load_lines.h - reads the loader's progress lines, which arrive in pieces of
 * any length: why a pull failed, and how far it is,
 * and which images were loaded from an archive. */
#ifndef EXEC_IMAGE_LOAD_LOAD_LINES_H
#define EXEC_IMAGE_LOAD_LOAD_LINES_H

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/codec/strings.h"

struct layer_line;

struct load_lines {
	struct buf line; /* so far; the rest of a long one is dropped */
	struct layer_line *layers;
	size_t count, cap;
	bool waits;		 /* for another node that pulls the image */
	char error[ERR_MSG_MAX]; /* "": none so far */
	struct strings loaded;	 /* names or IDs */
	struct arena arena;	 /* of loaded */
};

#define LOAD_TEXT_MAX 64

/* l is zeroed before the first use. */
void load_lines_take(struct load_lines *l, const void *piece, size_t len);
/* Writes how much of the layers has arrived, as "43 of 120 MB", or "once
 * another node has it"; "" if nothing is known yet. */
void load_lines_text(const struct load_lines *l, char ret[LOAD_TEXT_MAX]);
void load_lines_fini(struct load_lines *l);

#endif
