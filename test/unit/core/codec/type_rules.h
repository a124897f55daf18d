/*
 * type_rules.h - properties of every field table, for the tests of all folders
 * that define some.
 */
#ifndef TEST_UNIT_CORE_CODEC_TYPE_RULES_H
#define TEST_UNIT_CORE_CODEC_TYPE_RULES_H

#include "core/base/str.h"
#include "test/unit/core/codec/fill.h"

#define SEEDS 20

/* Calls fn for t and every table below it. */
static inline void
each_table(const struct type *t, void (*fn)(const struct type *))
{
	fn(t);
	for (uint32_t i = 0; i < t->field_count; i++)
		if (t->fields[i].type != NULL)
			each_table(t->fields[i].type, fn);
}

static inline void
has_unique_tags(const struct type *t)
{
	T_ROW(t->name);
	OK(t->field_count <= 64);
	for (uint32_t i = 0; i < t->field_count; i++) {
		if (t->fields[i].kind == FIELD_LATER)
			continue;
		OK(t->fields[i].tag != 0);
		for (uint32_t k = 0; k < i; k++)
			OK(t->fields[i].tag != t->fields[k].tag);
	}
}

static inline void
has_unique_names(const struct type *t)
{
	T_ROW(t->name);
	for (uint32_t i = 0; i < t->field_count; i++) {
		OK(!str_empty(t->fields[i].name));
		for (uint32_t k = 0; k < i; k++)
			OK(str_cmp_nocase(t->fields[i].name,
					  t->fields[k].name) != 0);
	}
}

static inline void
fits_its_struct(const struct type *t)
{
	T_ROW(t->name);
	for (uint32_t i = 0; i < t->field_count; i++) {
		const struct field *f = &t->fields[i];

		OK(f->offset < t->size);
		if (f->kind == FIELD_STRUCT || f->kind == FIELD_EMBED)
			OK(f->offset + f->type->size <= t->size);
		EQ(f->type != NULL,
		   f->kind == FIELD_STRUCT || f->kind == FIELD_EMBED ||
			   f->kind == FIELD_PTR || f->kind == FIELD_LIST);
		if (f->kind != FIELD_LATER)
			EQ(f->names != NULL, f->kind == FIELD_ENUM);
	}
}

/* Returns the largest padding before the field. */
static inline size_t
alignment(const struct field *f)
{
	switch ((enum field_kind)f->kind) {
	case FIELD_BOOL:
		return _Alignof(bool);
	case FIELD_ENUM:
	case FIELD_OPT_BOOL:
		return _Alignof(int);
	default: /* all others contain 64-bit members */
		return _Alignof(void *);
	}
}

/* Returns the first field at or after that offset, or NULL. */
static inline const struct field *
next_field(const struct type *t, size_t offset)
{
	const struct field *next = NULL;

	for (uint32_t i = 0; i < t->field_count; i++) {
		const struct field *f = &t->fields[i];

		if (field_size(f) > 0 && f->offset >= offset &&
		    (next == NULL || f->offset < next->offset))
			next = f;
	}
	return next;
}

/* A member without a row would be a gap, two rows for one member an overlap. */
static inline void
has_no_gap(const struct type *t)
{
	const struct field *f;
	size_t end = 0, total = 0, sum = 0;

	T_ROW(t->name);
	if (t == &object_head_type || t->field_count == 0)
		return; /* it has members without rows */
	for (; (f = next_field(t, end)) != NULL; end = f->offset + sum) {
		T_ROW(f->name);
		OK(f->offset - end < alignment(f));
		sum = field_size(f);
		total += sum;
	}
	OK(t->size - end < _Alignof(void *));
	for (uint32_t i = 0; i < t->field_count; i++)
		total -= field_size(&t->fields[i]);
	EQ(total, 0);
}

static inline void
survives_msgpack(const struct type *t)
{
	struct buf b = { 0 }, again = { 0 };
	struct arena a;
	struct err e = { 0 };

	arena_init(&a);
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		struct filler r = { &a, seed };
		void *obj = arena_alloc(&a, t->size);
		void *back = arena_alloc(&a, t->size);

		T_ROW(t->name);
		fill(&r, t, obj);
		buf_clear(&b);
		model_pack(t, obj, &b);
		T_ROW(e.msg);
		EQ(model_unpack(t, b.p, b.len, &a, back, &e), 0);
		T_ROW(t->name);
		OK(model_equal(t, obj, back));
		buf_clear(&again);
		model_pack(t, back, &again);
		EQ(again.len, b.len);
		OK(memcmp(again.p, b.p, b.len) == 0);
	}
	buf_fini(&b);
	buf_fini(&again);
	arena_fini(&a);
}

#endif
