/* type_impl.h - shared by the codecs. */
#ifndef CORE_CODEC_TYPE_IMPL_H
#define CORE_CODEC_TYPE_IMPL_H

#include "core/codec/type.h"

/* The common layout of LIST_OF(T), struct strings and struct kvs. */
struct any_list {
	void *v;
	uint32_t count;
};

static inline void *
field_at(const struct field *f, const void *obj)
{
	return (char *)obj + f->offset;
}

/* Returns the size of the member; 0 if the field has none. */
size_t field_size(const struct field *f);

/* Returns whether the value is absent. A struct is absent if all its fields
 * are. */
bool field_is_zero(const struct field *f, const void *p);
void field_clear(const struct field *f, void *p);
/* Sets the defaults of FIELD_FILL fields that a record was read without. */
void type_fill(const struct type *t, void *obj);
/* Clears all fields of the table; other members stay. */
void type_clear(const struct type *t, void *obj);

void kvs_sort(struct kvs *m);
void strings_sort(struct strings *s);
bool strings_are_sorted(const struct strings *s); /* and without duplicates */
bool kvs_are_sorted(const struct kvs *m);	  /* and without duplicates */

/* A position in the input, for messages: a chain of names and indexes on the
 * reader's stack. */
struct where {
	const struct where *up;
	const char *name; /* NULL: use index */
	uint32_t index;
};

/* Returns -EINVAL and sets a message with the prefix "Path.To[2].Field: ". */
int where_fail(const struct where *w, struct err *e, const char *fmt, ...)
	printf_like(3, 4);

/* Returns the length of an ASCII prefix, which is not necessarily the longest
 * one. */
static inline size_t
type_ascii_len(const char *s, size_t len)
{
	size_t at = 0;

	for (uint64_t word; at + sizeof(word) <= len; at += sizeof(word)) {
		__builtin_memcpy(&word, s + at, sizeof(word));
		if ((word & UINT64_C(0x8080808080808080)) != 0)
			break;
	}
	return at;
}

#endif
