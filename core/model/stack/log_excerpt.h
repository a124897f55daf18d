/*
 * log_excerpt.h - selects the end of a failed task's log that is stored and
 * shown with the failure.
 */
#ifndef CORE_MODEL_STACK_LOG_EXCERPT_H
#define CORE_MODEL_STACK_LOG_EXCERPT_H

#include "core/model/objects.h"

#define LOG_EXCERPT_ENTRIES 10
#define LOG_EXCERPT_LINES_MAX 60
#define LOG_EXCERPT_BYTES_MAX 4000

/* Returns the last entries of lines, and borrows from it. An indented line
 * continues the entry above it, so a stack trace does not displace its error
 * message. The limits on lines and bytes never leave fewer lines than
 * LOG_EXCERPT_ENTRIES. */
struct strings log_excerpt(const struct strings *lines);

#endif
