/*
 * tar_split_writer.h - writes the record of a layer while it is unpacked. From
 * it, tar_split.h returns the layer's tar stream.
 *
 * The caller passes all bytes of the stream, and says which of them it wrote to
 * which file. These are compared with the stream; everything else is stored in
 * the record itself. So the record is correct regardless of how the tar is
 * interpreted.
 */
#ifndef EXEC_ARCHIVE_TAR_SPLIT_WRITER_H
#define EXEC_ARCHIVE_TAR_SPLIT_WRITER_H

#include "core/base/base.h"
#include "core/base/err.h"

struct tar_split_writer;

#define TAR_SPLIT_RECORD "stream"
#define TAR_SPLIT_KEPT "kept"
/* Writes the record to TAR_SPLIT_RECORD, and moves replaced files to
 * TAR_SPLIT_KEPT, both in dir, which is borrowed. */
int tar_split_writer_new(int dir, struct tar_split_writer **ret, struct err *e);
void tar_split_writer_free(struct tar_split_writer *w); /* w may be NULL */

/* Passes the next piece of the stream. p must stay valid until
 * tar_split_writer_release(). */
void tar_split_writer_put(struct tar_split_writer *w, const void *p,
			  size_t len);
/* Call this before the last piece becomes invalid. parsed is a position in the
 * stream: nothing before it will be declared as content any more. */
void tar_split_writer_release(struct tar_split_writer *w, uint64_t parsed);

struct tar_split_content {
	const void *p;
	size_t len;
	uint64_t position; /* in the stream */
	const char *path;  /* in the layer, clean and without links */
	uint64_t offset;   /* in the file */
};
/* Declares that a part of the stream was written to a file. */
void tar_split_writer_content(struct tar_split_writer *w,
			      const struct tar_split_content *c);
/*
 * Another entry of the layer replaces name below dir: moves it away instead of
 * deleting it, because contents were declared to be in it. path is its path in
 * the layer, without links.
 */
int tar_split_writer_replace(struct tar_split_writer *w, int dir,
			     const char *name, const char *path, struct err *e);

/* Completes the record, after the whole stream was put. */
int tar_split_writer_finish(struct tar_split_writer *w, struct err *e);

#endif
