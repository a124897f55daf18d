/*
 * tar_split.h - the original tar stream of an unpacked layer, byte for byte.
 *
 * ROOT/images/streams/HEX is the record of the layer with the diff ID HEX: the
 * parts of its stream that are no file's content. The contents come from the
 * unpacked files. tar_split_writer.h writes records.
 *
 * The hash of the whole stream is compared with the diff ID before the last
 * bytes are returned. So a layer whose files were changed on the disk ends with
 * an error, and never looks complete.
 */
#ifndef EXEC_ARCHIVE_TAR_SPLIT_H
#define EXEC_ARCHIVE_TAR_SPLIT_H

#include "core/base/base.h"
#include "core/base/err.h"

struct tar_split;

/*
 * images_dir is ROOT/images, and is needed only for this call. Fails with
 * -ENOENT if the layer does not exist, or was unpacked by a release that wrote
 * no records; loading or pulling the image again creates the record.
 */
int tar_split_open(int images_dir, const char *hex, struct tar_split **ret,
		   struct err *e);
void tar_split_close(struct tar_split *s); /* s may be NULL */

uint64_t tar_split_size(const struct tar_split *s); /* bytes */

/*
 * Returns up to cap bytes; *ret_len is 0 only at the end. Fails with -EIO if
 * the layer was changed or is damaged. After a failure, only close s.
 */
int tar_split_read(struct tar_split *s, void *p, size_t cap, size_t *ret_len,
		   struct err *e);

#endif
