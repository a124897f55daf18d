/* path_test.c - which echoes make a path cut, narrow or lossy. */
#include "core/base/rand.h"
#include "core/overlay/path.h"
#include "test/t.h"

static enum path_state
rounds(struct path *p, int count, bool has_small, bool has_large)
{
	while (count-- > 0)
		path_note_round(p, has_small, has_large);
	return path_state(p);
}

T(an_outage_of_any_length_is_no_lossy_path)
{
	for (int length = 1; length < 20; length++) {
		struct path p = { 0 };

		EQ(rounds(&p, length, false, false),
		   length < 5 ? PATH_GOOD : PATH_CUT);
		OK(!path_is_calm(&p));
		EQ(rounds(&p, 1, true, true), PATH_GOOD);
		EQ(rounds(&p, 16, true, true), PATH_GOOD);
		OK(path_is_calm(&p));
	}
}

T(a_path_is_good_as_soon_as_it_is_wide_again)
{
	struct path p = { 0 };

	EQ(rounds(&p, 6, true, false), PATH_NARROW);
	EQ(rounds(&p, 1, true, true), PATH_GOOD);
}

/* Returns after how many of 1000 rounds the path was not good. */
static int
count_bad_rounds(struct path *p, uint64_t lost_percent)
{
	uint64_t state = 1;
	int count = 0;

	for (int i = 0; i < 1000; i++) {
		const bool has_small = rand_next(&state) % 100 >= lost_percent;

		count += rounds(p, 1, has_small,
				rand_next(&state) % 100 >= lost_percent) !=
			 PATH_GOOD;
	}
	return count;
}

T(heavy_loss_is_a_steady_verdict_and_light_loss_is_none)
{
	struct path p = { 0 };

	EQ(count_bad_rounds(&p, 1), 0);
	OK(count_bad_rounds(&p, 40) > 950);
	EQ(rounds(&p, 16, true, true), PATH_GOOD);
}
