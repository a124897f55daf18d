/* sync_pace_test.c - when a standby gets early syncs. */
#include "core/protocol/volume/sync_pace.h"

#include "test/t.h"

#define EVERY_MS 10000

T(only_a_failover_with_the_default_interval_follows_the_writes)
{
	struct volume_order o = { VOLUME_STANDBY, .every_ms = EVERY_MS };

	o.max_loss_ms = 300000;
	OK(!sync_pace_follows_writes(&o));
	o.pause_ms = 10000;
	OK(sync_pace_follows_writes(&o));
	o.max_loss_ms = 0;
	OK(!sync_pace_follows_writes(&o));
}

/* Returns the time until the next sync of data that keeps changing. */
static uint64_t
sync_once(struct sync_pace *p, uint64_t *now_ms, uint64_t pause_ms)
{
	const uint64_t began_ms = *now_ms;

	sync_pace_count(p, (struct sync_times){ began_ms, began_ms + pause_ms,
						pause_ms, EVERY_MS });
	*now_ms = min_u64(p->next_ms, began_ms + EVERY_MS);
	return *now_ms - began_ms;
}

T(the_interval_grows_with_the_pause)
{
	static const uint64_t rows[][2] = {
		{ 0, 1000 }, { 40, 1000 }, { 100, 2500 }, { 900, EVERY_MS }
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct sync_pace p = { 0 };
		uint64_t now_ms = 1;

		for (int k = 0; k < 20; k++)
			(void)sync_once(&p, &now_ms, rows[i][0]);
		EQ(sync_once(&p, &now_ms, rows[i][0]), rows[i][1]);
	}
}

T(one_long_pause_delays_at_most_one_sync)
{
	struct sync_pace p = { 0 };
	uint64_t now_ms = 1;

	EQ(sync_once(&p, &now_ms, 300), 1000);
	EQ(sync_once(&p, &now_ms, 9000), EVERY_MS);
	EQ(sync_once(&p, &now_ms, 10), 1000);
}
