/* reader.h - reads the log of one task, oldest line first, across its
 * rotated files, while a shim may write and rotate it. */
#ifndef EXEC_LOG_READER_H
#define EXEC_LOG_READER_H

#include "core/base/err.h"
#include "exec/log/line.h"

struct log_reader;

/* path is the current log file. Fails with -ENOENT if there is none. Starts
 * with the last tail lines, or with the first line if tail is -1. */
int log_reader_open(const char *path, int64_t tail, struct log_reader **ret,
		    struct err *e);
/* The same, but leaves out the lines that are written from now on. */
int log_reader_open_written(const char *path, int64_t tail,
			    struct log_reader **ret, struct err *e);
/* As log_reader_open(), but starts with the lines in the last bytes of the log.
 */
int log_reader_open_last(const char *path, uint64_t bytes,
			 struct log_reader **ret, struct err *e);
/* Opens one compressed file that is no longer written to. */
int log_reader_open_packed(const char *path, struct log_reader **ret,
			   struct err *e);
void log_reader_close(struct log_reader *r); /* r may be NULL */

/* Returns false if there is no further line yet. *ret is valid until the next
 * call. */
bool log_reader_next(struct log_reader *r, struct log_line *ret);

#endif
