/* evict_test.c - which container has to leave a disk. */
#include "core/evict/evict.h"

#include "test/t.h"

T(only_the_largest_of_a_stack_beyond_its_share_goes_and_only_at_the_end)
{
	struct scratch all[] = { { "a1", "a", 900, 1 },
				 { "b1", "b", 500, 1 },
				 { "b2", "b", 600, 1 },
				 { "c1", "c", 1, 101 } };
	const struct {
		uint64_t free_bytes, free_inodes;
		uint32_t count;
		const char *goes;
	} rows[] = { { 500, 50, 4, "" },
		     { 499, 50, 4, "b2" },
		     { 0, 50, 2, "" },
		     { 500, 49, 4, "c1" },
		     { 500, 0, 3, "" } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct disk_space d = { .total_bytes = 10000,
					      .free_bytes = rows[i].free_bytes,
					      .total_inodes = 1000,
					      .free_inodes =
						      rows[i].free_inodes };
		const struct scratch *x = evict_choose(
			&(struct scratches){ .all = { all, rows[i].count } },
			&d);

		EQ_STR(x != NULL ? x->task_id : "", rows[i].goes);
	}
}
