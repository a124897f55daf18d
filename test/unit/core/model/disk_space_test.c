/* disk_space_test.c - when a disk counts as nearly full, and as full. */
#include "core/model/disk_space.h"

#include "test/t.h"

#define MB UINT64_C(1000000)
#define GB (1000 * MB)

T(the_level_follows_what_is_free)
{
	static const struct {
		enum disk_level was;
		uint64_t total, free;
		enum disk_level want;
	} rows[] = {
		{ DISK_FINE, 0, 0, DISK_FINE }, /* not measured */
		{ DISK_FINE, 100 * MB, 10 * MB, DISK_FINE },
		{ DISK_FINE, 100 * MB, 9 * MB, DISK_NEARLY_FULL },
		{ DISK_FINE, 100 * MB, 2 * MB, DISK_NEARLY_FULL },
		{ DISK_FINE, 100 * MB, 1 * MB, DISK_FULL },
		/* A large disk is not full with gigabytes free. */
		{ DISK_FINE, 4000 * GB, 11 * GB, DISK_FINE },
		{ DISK_FINE, 4000 * GB, 1 * GB, DISK_NEARLY_FULL },
		{ DISK_FINE, 4000 * GB, 260 * MB, DISK_FULL },
		/* A level is left later than it is entered. */
		{ DISK_FULL, 100 * MB, 2 * MB, DISK_FULL },
		{ DISK_FULL, 100 * MB, 3 * MB, DISK_NEARLY_FULL },
		{ DISK_NEARLY_FULL, 100 * MB, 12 * MB, DISK_NEARLY_FULL },
		{ DISK_FULL, 100 * MB, 13 * MB, DISK_FINE },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct disk_space d = { .total_bytes = rows[i].total,
					      .free_bytes = rows[i].free };

		EQ(disk_level_next(rows[i].was, &d), rows[i].want);
	}
}

T(a_disk_without_free_inodes_is_full)
{
	struct disk_space d = { .total_bytes = GB,
				.free_bytes = GB,
				.total_inodes = 10000,
				.free_inodes = 999 };

	EQ(disk_level_next(DISK_FINE, &d), DISK_NEARLY_FULL);
	d.free_inodes = 199;
	EQ(disk_level_next(DISK_FINE, &d), DISK_FULL);
}

T(what_is_reserved_for_root_does_not_count)
{
	const struct disk_space d = { .total_bytes = 100 * MB,
				      .used_bytes = 90 * MB,
				      .free_bytes = 5 * MB };

	EQ(disk_percent_used(&d), 95);
	EQ(disk_bytes_to_free(&d), 5 * MB);
	EQ(disk_percent_used(&(struct disk_space){ 0 }), 0);
}
