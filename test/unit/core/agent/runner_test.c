/*
 * runner_test.c - the field table of orders is complete: it is used to copy
 * them.
 */
#include "core/agent/runner.h"

#include "test/t.h"
#include "test/unit/core/codec/fill.h"

T(all_fields_of_an_order_but_the_task_are_in_its_field_table)
{
	const struct type *t = &runner_order_type;
	size_t end = sizeof(const struct task *);

	EQ(offsetof(struct runner_order, task), 0);
	for (uint32_t i = 0; i < t->field_count; i++) {
		const struct field *f = &t->fields[i];

		T_ROW(f->name);
		OK(f->offset >= end && f->offset - end < sizeof(void *));
		end = f->offset + field_size(f);
	}
	OK(sizeof(struct runner_order) - end < sizeof(void *));
}

T(a_copied_order_survives_the_original)
{
	struct runner_order o = { 0 }, same = { 0 }, copy = { 0 };
	struct arena a, b;

	arena_init(&a);
	arena_init(&b);
	fill(&(struct filler){ &a, 3 }, &runner_order_type, &o);
	fill(&(struct filler){ &b, 3 }, &runner_order_type, &same);
	model_copy(&runner_order_type, &o, &b, &copy);
	arena_fini(&a);
	OK(model_equal(&runner_order_type, &copy, &same));
	arena_fini(&b);
}
