/*
 * pattern.h - regular expressions in Docker's filters, as in --filter
 * name=^web\. They are written in Go's syntax and matched by POSIX regexec().
 */
#ifndef CORE_PROTOCOL_PATTERN_H
#define CORE_PROTOCOL_PATTERN_H

#include "core/base/base.h"
#include "core/codec/type.h"

#define PATTERN_MAX 1000	/* bytes per expression */
#define PATTERN_REPEAT_MAX 1000 /* of {n,m}; nested ones multiply */

/* Compiles a list of expressions. If values is NULL, any text matches. */
struct patterns;
struct patterns *patterns_new(const struct strings *values);
void patterns_free(struct patterns *p);

/* Returns whether one of them matches a part of text. An invalid or too long
 * expression matches nothing: like Docker, answer such a filter with an empty
 * list, not with an error. */
bool patterns_match(const struct patterns *p, const char *text);

#endif
