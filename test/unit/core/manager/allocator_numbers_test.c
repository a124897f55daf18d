/* allocator_numbers_test.c - the allocator's pools of numbers. */
#include "core/manager/allocator/numbers.h"
#include "test/t.h"

T(numbers_are_allocated_in_order_and_wrap_around)
{
	struct numbers n;
	uint32_t v;

	numbers_init(&n, 10, 130);
	OK(numbers_next(&n, 0, &v));
	EQ(v, 10);
	OK(numbers_next(&n, 100, &v));
	EQ(v, 101);
	OK(numbers_next(&n, 139, &v));
	EQ(v, 10);
	for (uint32_t i = 10; i < 140; i++)
		if (i != 77)
			numbers_take(&n, i);
	EQ(numbers_free(&n), 1);
	for (uint32_t i = 0; i < 200; i++) {
		OK(numbers_next(&n, i, &v));
		EQ(v, 77);
	}
	numbers_take(&n, 77);
	OK(!numbers_next(&n, 0, &v));
	numbers_fini(&n);
}

T(a_number_with_two_owners_is_free_after_both_release_it)
{
	struct numbers n;

	numbers_init(&n, 1, 9);
	numbers_take(&n, 4);
	numbers_take(&n, 4);
	EQ(n.taken, 1);
	numbers_give_back(&n, 4);
	OK(numbers_has(&n, 4));
	numbers_give_back(&n, 4);
	OK(!numbers_has(&n, 4));
	numbers_take(&n, 10); /* outside the range */
	numbers_give_back(&n, 0);
	EQ(n.taken, 0);
	numbers_fini(&n);
}
