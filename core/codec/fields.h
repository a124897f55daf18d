/*
 * fields.h - macros for the rows of field tables; only for the .c files that
 * define tables. THIS is the struct that a table describes. Each row checks at
 * compile time that the member has the C type of its kind.
 */
#ifndef CORE_CODEC_FIELDS_H
#define CORE_CODEC_FIELDS_H

#include "core/codec/type.h"

#define OMIT FIELD_OMIT
#define INTERNAL FIELD_INTERNAL
#define FILL FIELD_FILL
#define SINCE(release) FIELD_SINCE(release)
#define KEYED FIELD_KEYED

#define MEMBER(m) __typeof__(((THIS *)0)->m)
/* Evaluates to 0; does not compile if cond is false. */
#define MUST(cond) (0 * sizeof(char[(cond) ? 1 : -1]))
#define SAME(x, y) __builtin_types_compatible_p(x, y)

/* clang-format off */
#define ROW(m, name, tag, k, fl, must, table, words) \
	{ name, tag, (uint32_t)(offsetof(THIS, m) + MUST(must)), k, fl, table, \
	  { words } }
/* clang-format on */
#define PLAIN(m, name, tag, k, fl, T)                                          \
	ROW(m, name, tag, k, fl, SAME(MEMBER(m), T), NULL, NULL)

#define STRING(m, name, tag, fl)                                               \
	PLAIN(m, name, tag, FIELD_STRING, fl, const char *)
#define BOOL(m, name, tag, fl) PLAIN(m, name, tag, FIELD_BOOL, fl, bool)
#define I64(m, name, tag, fl) PLAIN(m, name, tag, FIELD_I64, fl, int64_t)
#define U64(m, name, tag, fl) PLAIN(m, name, tag, FIELD_U64, fl, uint64_t)
#define OPT_I64(m, name, tag, fl)                                              \
	PLAIN(m, name, tag, FIELD_OPT_I64, fl, struct opt_i64)
#define OPT_U64(m, name, tag, fl)                                              \
	PLAIN(m, name, tag, FIELD_OPT_U64, fl, struct opt_u64)
#define OPT_BOOL(m, name, tag, fl) PLAIN(m, name, tag, FIELD_OPT_BOOL, fl, int)
#define FLOAT(m, name, tag, fl) PLAIN(m, name, tag, FIELD_FLOAT, fl, double)
#define TIME(m, name, tag, fl) PLAIN(m, name, tag, FIELD_TIME, fl, int64_t)
#define BYTES(m, name, tag, fl)                                                \
	PLAIN(m, name, tag, FIELD_BYTES, fl, struct bytes)
#define STRINGS(m, name, tag, fl)                                              \
	PLAIN(m, name, tag, FIELD_STRINGS, fl, struct strings)
#define SET(m, name, tag, fl) PLAIN(m, name, tag, FIELD_SET, fl, struct strings)
#define KVS(m, name, tag, fl) PLAIN(m, name, tag, FIELD_KVS, fl, struct kvs)

/* The argument "what" names the enum (what_names), or the struct and its table
 * (what_type). */
#define ENUM(m, name, tag, fl, what)                                           \
	ROW(m, name, tag, FIELD_ENUM, fl, SAME(MEMBER(m), int), NULL,          \
	    &what##_names)
#define STRUCT(m, name, tag, fl, what)                                         \
	ROW(m, name, tag, FIELD_STRUCT, fl, SAME(MEMBER(m), struct what),      \
	    &what##_type, NULL)
#define EMBED(m, name, tag, what, table)                                       \
	ROW(m, name, tag, FIELD_EMBED, 0, SAME(MEMBER(m), struct what),        \
	    &table, NULL)
#define PTR(m, name, tag, fl, what)                                            \
	ROW(m, name, tag, FIELD_PTR, fl, SAME(MEMBER(m), struct what *),       \
	    &what##_type, NULL)
#define LIST(m, name, tag, fl, what)                                           \
	ROW(m, name, tag, FIELD_LIST, fl, SAME(MEMBER(m.v), struct what *),    \
	    &what##_type, NULL)

/* A list of "struct what" that uses a table other than what_type. */
#define LIST_AS(m, name, tag, fl, what, table)                                 \
	ROW(m, name, tag, FIELD_LIST, fl, SAME(MEMBER(m.v), struct what *),    \
	    &table, NULL)

#define LATER(name) LATER_FLAG(name, NULL)
/* clang-format off */
#define LATER_FLAG(name, what) \
	{ name, 0, 0, FIELD_LATER, OMIT, NULL, { .flag = what } }
/* clang-format on */

/* TYPE(driver, "Driver", rows...) defines the table driver_type for THIS. */
#define TYPE(what, title, ...)                                                 \
	static const struct field what##_fields[] = { __VA_ARGS__ };           \
	const struct type what##_type = { title, sizeof(THIS), what##_fields,  \
					  ARRAY_LEN(what##_fields) }

/* A table that is used only in the same file. */
#define LOCAL_TYPE(what, title, ...)                                           \
	static const struct field what##_fields[] = { __VA_ARGS__ };           \
	static const struct type what##_type = { title, sizeof(THIS),          \
						 what##_fields,                \
						 ARRAY_LEN(what##_fields) }

#define NAMES(what, ...)                                                       \
	static const char *const what##_words[] = { NULL, __VA_ARGS__ };       \
	const struct enum_names what##_names = { what##_words,                 \
						 ARRAY_LEN(what##_words), 0 }

/* Like NAMES(), with the default value for an absent FILL field. */
#define NAMES_FILL(what, fill, ...)                                            \
	static const char *const what##_words[] = { NULL, __VA_ARGS__ };       \
	const struct enum_names what##_names = { what##_words,                 \
						 ARRAY_LEN(what##_words),      \
						 fill }

#endif
