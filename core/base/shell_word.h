/* shell_word.h - quotes text for a shell. The results are in the arena. */
#ifndef CORE_BASE_SHELL_WORD_H
#define CORE_BASE_SHELL_WORD_H

#include "core/base/arena.h"

/* Returns text as one word of a script, in single quotes. */
const char *shell_word_quote(struct arena *a, const char *text);
/* Returns a name for a message or a suggested command, as ls(1) prints it: on
 * one line, and quoted only if a shell would interpret it. */
const char *shell_word_show(struct arena *a, const char *name);
/* Returns name with "_" for each character that would need quotes, and for a
 * leading "-". name may be NULL. */
const char *shell_word_plain(struct arena *a, const char *name);

#endif
