/* gzip.h - the tar stream of a layer, compressed with gzip. The result is
 * always the same, so a registry that has it from an earlier push needs no
 * second copy. */
#ifndef EXEC_ARCHIVE_GZIP_H
#define EXEC_ARCHIVE_GZIP_H

#include "core/base/err.h"

struct pack;

/* Like layer_stream_open(). */
int pack_open(int images_dir, const char *hex, struct pack **ret,
	      struct err *e);
void pack_close(struct pack *p);
/* Returns the next piece, valid until the next call; *ret_len is 0 at the
 * end. */
int pack_read(struct pack *p, const void **ret, size_t *ret_len, struct err *e);
/* Bytes before the compression: all, and those that were read. */
void pack_progress(const struct pack *p, uint64_t *ret_total,
		   uint64_t *ret_done);

#endif
