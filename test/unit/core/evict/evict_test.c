/* evict_test.c - which container has to leave a disk. */
#include "core/evict/evict.h"

#include "test/t.h"

/* Each has the stacks a and b, on a disk of 10,000, whose share is 1,000. */
static const struct row {
	const char *name, *goes;
	struct moment {
		uint64_t room, a, b1, b2;
	} before, now;
} rows[] = {
	{ "still room", "", { 5000, 0, 0, 0 }, { 500, 4500, 0, 0 } },
	{ "a filler", "a", { 5000, 0, 0, 0 }, { 499, 4500, 0, 0 } },
	{ "a large one rests", "", { 3000, 6000, 0, 0 }, { 0, 6000, 0, 0 } },
	{ "a volume grows more", "", { 5000, 0, 0, 0 }, { 0, 2000, 0, 0 } },
	{ "within its share", "", { 1000, 0, 0, 0 }, { 0, 1000, 0, 0 } },
	{ "replicas add up", "b2", { 1100, 0, 0, 0 }, { 0, 0, 500, 600 } },
	{ "not the largest", "b2", { 2000, 0, 5000, 0 }, { 0, 0, 5000, 2000 } },
	{ "tight for long", "", { 400, 5000, 0, 0 }, { 390, 5010, 0, 0 } },
	{ "no earlier figures", "", { 0, 0, 0, 0 }, { 0, 9000, 0, 0 } },
};

static struct scratches
measured(struct moment m, bool is_inodes, struct scratch to[3])
{
	to[0] = (struct scratch){ "a", "a", m.a, m.a };
	to[1] = (struct scratch){ "b1", "b", m.b1, m.b1 };
	to[2] = (struct scratch){ "b2", "b", m.b2, m.b2 };
	return (struct scratches){
		.all = { to, 3 },
		.space = { .total_bytes = 10000,
			   .free_bytes = is_inodes ? 9000 : m.room,
			   .total_inodes = 10000,
			   .free_inodes = is_inodes ? m.room : 9000 }
	};
}

T(only_a_container_that_has_filled_the_disk_goes)
{
	for (size_t i = 0; i < 2 * ARRAY_LEN(rows); i++) {
		const struct row *r = &rows[i / 2];
		struct scratch were[3], are[3];
		const struct scratches before =
					       measured(r->before, i % 2, were),
				       now = measured(r->now, i % 2, are);
		const struct scratch *x = evict_choose(&before, &now);

		T_ROW(r->name);
		EQ_STR(x != NULL ? x->task_id : "", r->goes);
	}
}
