/* files.h - the log files of one task, in ROOT/containers/TASK. */
#ifndef EXEC_LOG_FILES_H
#define EXEC_LOG_FILES_H

#include <limits.h>

#include "core/base/arena.h"
#include "core/codec/type.h"

/* Of the current file; the rotated ones add .1 or .1.gz, and so on. */
void log_files_path(const char *root, const char *task_id, char ret[PATH_MAX]);
uint64_t log_files_size(const char *root, const char *task_id); /* of all */
/* Deletes the rotated files of a task that has ended. Returns their bytes. */
uint64_t log_files_drop_rotated(const char *root, const char *task_id);

#define LOG_LAST_LINE_MAX 200 /* bytes */
/* Returns the log_excerpt() as text, without newlines; in a. */
struct strings log_files_last_lines(const char *root, const char *task_id,
				    struct arena *a);

#endif
