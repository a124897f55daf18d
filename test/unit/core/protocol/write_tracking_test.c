/* write_tracking_test.c - when a volume is tracked, and audited. */
#include "core/protocol/volume/write_tracking.h"

#include "test/t.h"

#define MIB (UINT64_C(1) << 20)
#define HOUR_MS UINT64_C(3600000)

static uint64_t
needed(uint64_t since_ms, uint64_t mib, uint64_t read_ms, uint64_t now_ms)
{
	const struct volume_order offer = { VOLUME_OFFER, .every_ms = 10000,
					    .pause_ms = 10000 };

	return write_tracking_needed_ms(
		since_ms, write_tracking_budget_ms(&offer),
		(struct write_load){ mib * MIB, read_ms }, now_ms);
}

T(only_a_volume_that_cannot_be_reread_in_time_is_tracked)
{
	EQ(needed(0, 10, 5000, 7), 0);
	EQ(needed(0, 100, 50, 7), 0);
	EQ(needed(0, 100, 100, 7), 7);
	EQ(needed(0, 400, 0, 7), 7);
	EQ(write_tracking_budget_ms(&(struct volume_order){
		   VOLUME_STILL, .every_ms = 10000, .pause_ms = 10000 }),
	   0);
}

/* Its syncs are fast then, which says nothing about the exact method. */
T(a_volume_stays_tracked_until_it_has_been_quiet_for_a_day)
{
	EQ(needed(7, 100, 1, HOUR_MS), HOUR_MS);
	EQ(needed(7, 1, 1, HOUR_MS), 7);
	OK(write_tracking_is_needed(7, 23 * HOUR_MS));
	OK(!write_tracking_is_needed(7, 25 * HOUR_MS));
}

/* Returns when a file that was relied on at the start counts as covered. */
static uint64_t
covered_after(uint64_t every_ms, uint64_t names)
{
	const uint64_t start_ms = 5 * HOUR_MS + 1234;
	uint64_t audited_ms = start_ms, now_ms = start_ms;
	bool seen[WRITE_AUDIT_SLICES] = { 0 };

	while (!write_audit_has_covered(start_ms, audited_ms)) {
		const struct write_audit a = write_audit_due(
			audited_ms, now_ms += every_ms, every_ms, names);

		for (uint64_t i = 0; i < a.count; i++)
			seen[(a.first + i) % WRITE_AUDIT_SLICES] = true;
		audited_ms = a.until_ms;
	}
	for (size_t i = 0; i < WRITE_AUDIT_SLICES; i++)
		OK(seen[i]);
	return now_ms - start_ms;
}

T(the_rolling_audit_covers_each_slice_within_a_day)
{
	OK(covered_after(1000, 1000) < 13 * HOUR_MS);
	OK(covered_after(HOUR_MS, 1000) < 24 * HOUR_MS);
	OK(covered_after(10000, 50000000) < 24 * HOUR_MS);
}

T(an_audit_that_is_behind_does_not_hold_up_a_sync)
{
	EQ(write_audit_due(HOUR_MS, 100 * HOUR_MS, 1000, 1000).count, 2);
}
