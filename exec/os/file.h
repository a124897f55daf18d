/* file.h - small files of our own, by name below a directory descriptor. */
#ifndef EXEC_OS_FILE_H
#define EXEC_OS_FILE_H

#include "core/base/buf.h"
#include "core/base/err.h"

/* Appends the contents to ret. Fails with -ENOENT if the file is missing and
 * with -EFBIG if it is longer than max bytes. */
int file_read(int dir, const char *name, size_t max, struct buf *ret,
	      struct err *e);
/* Creates the file or overwrites it in place, and syncs it. */
int file_write(int dir, const char *name, const void *p, size_t len,
	       struct err *e);
/* Like mkdir, but an existing directory is fine. */
int file_mkdir(int dir, const char *name, unsigned mode, struct err *e);

#endif
