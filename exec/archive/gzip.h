/* gzip.h - the tar stream of a layer, compressed with gzip. The result is
 * always the same, so it need not be uploaded again to a registry that has it
 * from an earlier push. */
#ifndef EXEC_ARCHIVE_GZIP_H
#define EXEC_ARCHIVE_GZIP_H

#include "core/base/err.h"

struct gzip;

/* Like tar_split_open(). */
int gzip_open(int images_dir, const char *hex, struct gzip **ret,
	      struct err *e);
void gzip_close(struct gzip *p);
/* Returns the next piece, valid until the next call; *ret_len is 0 at the
 * end. */
int gzip_read(struct gzip *p, const void **ret, size_t *ret_len, struct err *e);
/* Uncompressed bytes: the total, and the number read so far. */
void gzip_progress(const struct gzip *p, uint64_t *ret_total,
		   uint64_t *ret_done);

#endif
