/*
 * printable.h - keeps users' text from controlling a terminal, starting a line
 * or reversing its direction. The control characters are C0, DEL, C1, U+2028 to
 * U+202E, and U+2066 to U+2069.
 */
#ifndef CORE_BASE_PRINTABLE_H
#define CORE_BASE_PRINTABLE_H

#include "core/base/arena.h"

/* Returns the number of bytes of the character at s if it is a control
 * character, and 0 otherwise. s must not be at the end of its string. */
size_t printable_control_len(const char *s);
/* Returns text with this replacement for each control character, and for each
 * byte that is not UTF-8. The result is text itself, or is allocated in a. text
 * may be NULL. */
const char *printable_line(struct arena *a, const char *text, char replacement);

#endif
