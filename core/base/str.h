/* str.h - string comparison, UTF-8, and parsing of numbers. */
#ifndef CORE_BASE_STR_H
#define CORE_BASE_STR_H

#include "core/base/base.h"

bool str_eq(const char *a, const char *b); /* NULL equals "" */
bool str_empty(const char *s);		   /* NULL or "" */
bool str_starts(const char *s, const char *prefix);
bool str_ends(const char *s, const char *suffix);
int str_cmp_nocase(const char *a, const char *b); /* ASCII only */
/* otherwise, if s is empty */
const char *str_or(const char *s, const char *otherwise);

/* Accept only decimal digits, and a sign for i64. On failure *ret is
 * unchanged. */
bool str_to_u64(const char *s, uint64_t *ret);
bool str_to_i64(const char *s, int64_t *ret);

/* Returns the length of the UTF-8 sequence at s, 1 to 4, or 0 if it is invalid.
 * len is the length of s, at least 1. */
size_t str_utf8_len(const char *s, size_t len);
/* Returns len without an incomplete last character. */
size_t str_utf8_whole(const char *s, size_t len);

/* Writes 2 * len hex digits, and terminates them. */
void str_hex(const void *p, size_t len, char *ret);

/* Compares digits as numbers: "web2" comes before "web10". A total order. */
int str_cmp_natural(const char *a, const char *b);

/* Returns how many characters must be added, dropped, replaced or swapped to
 * turn a into b, without regard to case. Returns limit if the distance is at
 * least limit, or if b has over 64 characters. */
size_t str_typos(const char *a, const char *b, size_t limit);

/* For qsort() of an array of strings. */
int str_cmp_at(const void *x, const void *y);

/* Returns the value, or -1 for another character. */
int str_hex_digit(char c);

bool str_is_alnum(char c);

#endif
