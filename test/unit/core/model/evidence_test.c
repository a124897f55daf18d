/* evidence_test.c - when a check is due, and when it has failed. */
#include "core/model/evidence.h"

#include "test/t.h"

/* Returns how long a fault that begins just after a success goes unnoticed, if
 * each miss takes all of its patience. */
static uint64_t
time_to_fail_ms(enum check_kind kind, enum check_pace pace)
{
	struct evidence e = { .pace = pace };

	evidence_record(&e, kind, CHECK_PASSED, 1);
	while (!e.has_failed)
		evidence_record(&e, kind, CHECK_MISSED,
				evidence_due_ms(&e, kind) +
					evidence_timeout_ms(&e, kind));
	return e.checked_ms;
}

T(urgent_checks_leave_time_for_a_handover_within_three_seconds)
{
	static const enum check_kind kinds[] = { CHECK_HOST, CHECK_PORTS,
						 CHECK_PROXY, CHECK_TASK };

	for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
		OK(time_to_fail_ms(kinds[i], PACE_URGENT) <= 2500);
		OK(time_to_fail_ms(kinds[i], PACE_USUAL) <= 30000);
	}
}

T(one_miss_is_no_failure)
{
	for (enum check_kind kind = 0; kind < CHECK_KIND_COUNT; kind++) {
		struct evidence e = { .pace = PACE_URGENT };

		for (uint64_t at = 1; at < 10; at++) {
			evidence_record(&e, kind,
					at % 2 ? CHECK_MISSED : CHECK_PASSED,
					at);
			OK(!e.has_failed);
		}
	}
}

T(a_check_that_was_not_run_neither_fails_nor_ends_a_failure)
{
	struct evidence e = { 0 };

	for (uint64_t at = 1; at < 10; at++)
		evidence_record(&e, CHECK_PORTS, CHECK_NOT_RUN, at);
	OK(!e.has_failed);
	EQ(evidence_age_ms(&e, 10), 0);
	while (!e.has_failed)
		evidence_record(&e, CHECK_PORTS, CHECK_MISSED, 10);
	evidence_record(&e, CHECK_PORTS, CHECK_NOT_RUN, 11);
	OK(e.has_failed);
	evidence_record(&e, CHECK_PORTS, CHECK_PASSED, 12);
	OK(!e.has_failed);
	EQ(evidence_age_ms(&e, 12), 1);
}
