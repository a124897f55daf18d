/* log.h - writes log lines to standard error. Only the outermost parts of the
 * program log; all others return their errors. */
#ifndef EXEC_OS_LOG_H
#define EXEC_OS_LOG_H

#include "core/base/base.h"

enum say_level { SAY_ERROR, SAY_WARN, SAY_INFO, SAY_DEBUG };

/* Sets the highest level that is written. The default is SAY_INFO. */
void say_up_to(enum say_level level);
/* Converts a name such as "warn". Returns false if there is no such level. */
bool say_level_named(const char *name, enum say_level *ret);

/*
 * Writes a line with time and level, cut at 2 KiB. If a warning or error is
 * repeated within a minute, it is only counted, and written again with the
 * count when the minute is over.
 */
void say(enum say_level level, const char *fmt, ...) printf_like(2, 3);
/* The same for events, each of which is written even if the text is equal. */
void say_event(enum say_level level, const char *line);
/* Writes the counts of repeated messages whose minute is over, or of all. */
void say_counts(bool all);

#endif
