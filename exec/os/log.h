/* log.h - writes log lines to standard error. Only the outermost parts of the
 * program log; all others return their errors. */
#ifndef EXEC_OS_LOG_H
#define EXEC_OS_LOG_H

#include "core/base/base.h"

enum log_level { LOG_ERROR, LOG_WARN, LOG_INFO, LOG_DEBUG };

/* Sets the highest level that is written. The default is LOG_INFO. */
void log_up_to(enum log_level level);
/* Converts a name such as "warn". Returns false if there is no such level. */
bool log_level_named(const char *name, enum log_level *ret);

/*
 * Writes a line with time and level, cut at 2 KiB. If a warning or error is
 * repeated within a minute, it is only counted, and written again with the
 * count when the minute has passed.
 */
void log_print(enum log_level level, const char *fmt, ...) printf_like(2, 3);
/* The same for events, each of which is written even if the text is equal. */
void log_event(enum log_level level, const char *line);
/* Writes the counts of repeated messages whose minute has passed, or of all. */
void log_counts(bool all);

#endif
