/*
 * tar_split_writer.h - writes the record of a layer while it is unpacked. From
 * it, tar_split.h returns the layer's tar stream.
 *
 * The caller passes all bytes of the stream, and says which of them it wrote to
 * which file. These are compared with the stream; everything else is stored in
 * the record itself. So the record is correct however the tar is to be read.
 */
#ifndef EXEC_ARCHIVE_TAR_SPLIT_WRITER_H
#define EXEC_ARCHIVE_TAR_SPLIT_WRITER_H

#include "core/base/base.h"
#include "core/base/err.h"

struct stream_writer;

#define STREAM_RECORD "stream"
#define STREAM_KEPT "kept"
/* Writes the record to STREAM_RECORD, and moves replaced files to STREAM_KEPT,
 * both in dir, which is borrowed. */
int stream_writer_new(int dir, struct stream_writer **ret, struct err *e);
void stream_writer_free(struct stream_writer *w); /* w may be NULL */

/* Passes the next piece of the stream. p must stay valid until
 * stream_writer_release(). */
void stream_writer_put(struct stream_writer *w, const void *p, size_t len);
/* Call this before the last piece becomes invalid. parsed is a position in the
 * stream: nothing before it will be declared as content any more. */
void stream_writer_release(struct stream_writer *w, uint64_t parsed);

struct stream_content {
	const void *p;
	size_t len;
	uint64_t position; /* in the stream */
	const char *path;  /* in the layer, clean and without links */
	uint64_t offset;   /* in the file */
};
/* Declares that a part of the stream was written to a file. */
void stream_writer_content(struct stream_writer *w,
			   const struct stream_content *c);
/*
 * Another entry of the layer replaces name below dir: moves it away instead of
 * deleting it, because contents were declared to be in it. path is its path in
 * the layer, without links.
 */
int stream_writer_replace(struct stream_writer *w, int dir, const char *name,
			  const char *path, struct err *e);

/* Completes the record, after the whole stream was put. */
int stream_writer_finish(struct stream_writer *w, struct err *e);

#endif
