/* maintenance_test.c - a host's decisions about its upgrade and its reboot. */
#include "core/rollout/maintenance.h"

#include "test/t.h"

enum oddity {
	USUAL,
	FORBIDDEN,
	NO_DAEMON,
	SHARED,
	NOT_REQUIRED,
	INHIBITED,
	GOES_BACK,
	NEVER_CHANGED,
	FINISHED,
	TRIED_OUT
};

#define JOB(kind, verb, before, oddity, work, after)                           \
	{                                                                      \
#kind " " #verb " " #before " " #oddity, ROLLOUT_##kind,       \
			UPKEEP_##verb, UPKEEP_##before, UPKEEP_##after,        \
			oddity, MAINTAIN_##work                                \
	}
#define UPKEEP_NONE 0

static const struct job {
	const char *name;
	int kind, verb, before, after;
	enum oddity oddity;
	enum maintenance work;
} jobs[] = {
	JOB(UPGRADE, PREPARE, NONE, USUAL, STAGE, READY),
	JOB(UPGRADE, PREPARE, FAILED, TRIED_OUT, STAGE, READY),
	JOB(UPGRADE, PREPARE, DONE, GOES_BACK, STAGE, READY),
	JOB(UPGRADE, PREPARE, NONE, NEVER_CHANGED, NOTHING, DONE),
	JOB(UPGRADE, PREPARE, NONE, FORBIDDEN, NOTHING, SKIPPED),
	JOB(UPGRADE, RESTART, READY, USUAL, GUARD, UNDER_WAY),
	JOB(UPGRADE, RESTART, READY, FORBIDDEN, NOTHING, SKIPPED),
	JOB(UPGRADE, RESTART, READY, NO_DAEMON, NOTHING, READY),
	JOB(UPGRADE, RESTART, UNDER_WAY, TRIED_OUT, NOTHING, FAILED),
	JOB(UPGRADE, RESTART, FAILED, USUAL, NOTHING, FAILED),
	JOB(UPGRADE, RESTART, NONE, USUAL, NOTHING, NONE),
	JOB(UPGRADE, INSTALL, UNDER_WAY, USUAL, INSTALL, DONE),
	JOB(UPGRADE, INSTALL, UNDER_WAY, GOES_BACK, INSTALL, DONE),
	JOB(UPGRADE, INSTALL, UNDER_WAY, FINISHED, INSTALL, DONE),
	JOB(UPGRADE, INSTALL, UNDER_WAY, NO_DAEMON, NOTHING, UNDER_WAY),
	JOB(UPGRADE, INSTALL, FAILED, USUAL, NOTHING, FAILED),
	JOB(UPGRADE, DISMISS, DONE, FORBIDDEN, DISMISS, DONE),
	JOB(UPGRADE, FORGET, DONE, FORBIDDEN, FORGET, DONE),
	JOB(REBOOT, PREPARE, DONE, USUAL, NOTHING, READY),
	JOB(REBOOT, PREPARE, NONE, NOT_REQUIRED, NOTHING, DONE),
	JOB(REBOOT, PREPARE, NONE, SHARED, NOTHING, SKIPPED),
	JOB(REBOOT, RESTART, READY, USUAL, REBOOT, UNDER_WAY),
	JOB(REBOOT, PREPARE, NONE, INHIBITED, NOTHING, READY),
	JOB(REBOOT, RESTART, READY, INHIBITED, NOTHING, READY),
	JOB(REBOOT, RESTART, READY, FORBIDDEN, NOTHING, SKIPPED),
};

static void
check_job(const struct job *j)
{
	const enum oddity odd = j->oddity;
	const struct host_facts facts = { odd != FORBIDDEN, odd != NO_DAEMON,
					  odd != NOT_REQUIRED, odd != SHARED,
					  odd == INHIBITED ? INHIBITION_HELD
							   : 0 };
	const struct upkeep_order o = { j->kind,
					j->verb,
					"id",
					1,
					odd == GOES_BACK ||
						odd == NEVER_CHANGED,
					{ .if_required = true },
					.is_finished = odd == FINISHED };
	struct upkeep_record r = {
		{ j->kind, .state = j->before },
		.old_of = odd == NEVER_CHANGED ? "earlier" : "id",
		.trial = 7,
		.trial_count = MAINTENANCE_TRIALS_MAX - (odd != TRIED_OUT),
	};
	owned(arena_fini) struct arena a = { 0 };

	T_ROW(j->name);
	EQ(maintenance_begin(&r, &o, &facts, &a), j->work);
	EQ(r.report.state, j->after);
	EQ(r.report.inhibition, facts.inhibition);
	EQ(r.report.is_guarded, j->work == MAINTAIN_INSTALL && odd == USUAL);
	EQ(maintenance_starts_trial(&o, &r.report), j->work == MAINTAIN_GUARD);
	if (j->verb == UPKEEP_PREPARE)
		EQ(r.trial + r.trial_count, 0);
}

T(an_order_and_the_record_decide_the_work)
{
	for (size_t i = 0; i < ARRAY_LEN(jobs); i++)
		check_job(&jobs[i]);
}

T(a_daemon_that_starts_finds_out_how_far_the_host_got)
{
	static const int rows[][4] = {
		{ ROLLOUT_UPGRADE, UPKEEP_UNDER_WAY, true, UPKEEP_READY },
		{ ROLLOUT_UPGRADE, UPKEEP_UNDER_WAY, false, UPKEEP_DONE },
		{ ROLLOUT_UPGRADE, UPKEEP_FAILED, true, UPKEEP_FAILED },
		{ ROLLOUT_REBOOT, UPKEEP_UNDER_WAY, true, UPKEEP_UNDER_WAY },
		{ ROLLOUT_REBOOT, UPKEEP_UNDER_WAY, false, UPKEEP_DONE },
		{ ROLLOUT_REBOOT, UPKEEP_READY, false, UPKEEP_READY },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct upkeep_report r = { rows[i][0], .state = rows[i][1] };

		maintenance_resume(&r, rows[i][2]);
		EQ(r.state, rows[i][3]);
	}
}

T(the_guard_ends_a_program_that_exits_or_is_late)
{
	static const struct {
		const char *name;
		struct trial trial;
		int state;
		enum trial_verdict want;
	} rows[] = {
		{ "in time",
		  { 7, 10, 9, false, 0 },
		  UPKEEP_UNDER_WAY,
		  TRIAL_RUNS },
		{ "late",
		  { 7, 10, 10, false, 0 },
		  UPKEEP_UNDER_WAY,
		  TRIAL_FAILED },
		{ "exits",
		  { 7, 10, 1, true, 0 },
		  UPKEEP_UNDER_WAY,
		  TRIAL_FAILED },
		{ "dpkg fails",
		  { 7, 10, 1, false, 0 },
		  UPKEEP_FAILED,
		  TRIAL_FAILED },
		{ "installed",
		  { 7, 10, 11, false, 0 },
		  UPKEEP_DONE,
		  TRIAL_PASSED },
		{ "exits later",
		  { 7, 10, 11, true, 0 },
		  UPKEEP_DONE,
		  TRIAL_REVOKED },
		{ "lasts",
		  { 7, 10, 10 + MAINTENANCE_WATCH_MS, false, 0 },
		  UPKEEP_DONE,
		  TRIAL_OVER },
		{ "hangs",
		  { 7, 10, 11, false, MAINTENANCE_SILENCE_MS },
		  UPKEEP_DONE,
		  TRIAL_REVOKED },
		{ "is silent at the end",
		  { 7, 10, 10 + MAINTENANCE_WATCH_MS, false, 1 },
		  UPKEEP_DONE,
		  TRIAL_PASSED },
		{ "dismissed", { 6, 10, 1, true, 0 }, UPKEEP_DONE, TRIAL_OVER },
	};
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct upkeep_record r = { .report.state = rows[i].state,
					   .trial = 7 };

		T_ROW(rows[i].name);
		EQ(maintenance_judge(&rows[i].trial, &r, &a), rows[i].want);
		EQ(r.report.state,
		   rows[i].want > TRIAL_OVER ? UPKEEP_FAILED : rows[i].state);
	}
}

T(a_slow_or_suspended_host_is_no_hang)
{
	static const struct {
		const char *name;
		struct trial_look look;
		uint64_t want_ms;
	} rows[] = {
		{ "silent", { false, 4000, 4100, 0, false }, 14000 },
		{ "answers", { true, 4000, 4100, 0, false }, 0 },
		{ "suspended", { false, 4000, 900000, 0, false }, 10000 },
		{ "little processor",
		  { false, 4000, 4100, 3900, false },
		  10100 },
		{ "no processor", { false, 4000, 4100, 9000, false }, 10000 },
		{ "slow disk", { false, 4000, 4100, 0, true }, 10000 },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		EQ(maintenance_silence(10000, &rows[i].look), rows[i].want_ms);
	}
}
