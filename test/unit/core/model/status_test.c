/* status_test.c - the reasons of tasks and updates: by their codes, and from
 * the texts of earlier releases. */
#include "core/model/status.h"

#include <errno.h>

#include "core/model/reason/old.h"
#include "test/t.h"

T(the_errors_of_earlier_releases_are_translated)
{
	static const struct {
		const char *err;
		enum reason want;
		const char *awaited;
	} rows[] = {
		{ NULL, REASON_NONE, NULL },
		{ "task: non-zero exit (1)", REASON_OTHER, NULL },
		{ "waiting for volume db to move", REASON_AWAITS_DATA, NULL },
		{ "waiting for a copy of data: restore point 1.1",
		  REASON_AWAITS_DATA, NULL },
		{ "waiting until volume db is compared with its latest backup",
		  REASON_AWAITS_DATA, NULL },
		{ "waiting for node h1, which has volume db", REASON_OTHER,
		  NULL },
		{ "waiting for service s_db to run", REASON_AWAITS_SERVICE,
		  "s_db" },
		{ "waiting for service s_db, whose update has failed",
		  REASON_SERVICE_FAILED, "s_db" },
		{ "waiting for service s_db, which is stopped",
		  REASON_SERVICE_STOPPED, "s_db" },
		{ "waiting for service s_db, which does not exist",
		  REASON_SERVICE_MISSING, "s_db" },
		{ "pulling nginx: 3 MB", REASON_PULLING, NULL },
		{ "not reached yet: the proxy", REASON_AWAITS_PROXY, NULL },
		{ "unreachable: the proxy", REASON_UNREACHABLE, NULL },
		{ "assigned node no longer meets constraints",
		  REASON_CONSTRAINTS, NULL },
	};
	owned(arena_fini) struct arena a = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const struct why w = task_status_why(
			&(struct task_status){ .err = rows[i].err }, &a);

		T_ROW(rows[i].err ?: "no error");
		EQ(w.reason, rows[i].want);
		EQ_STR(w.awaited, rows[i].awaited);
	}
}

T(a_code_decides_whatever_the_text_says)
{
	owned(arena_fini) struct arena a = { 0 };
	struct task t = { 0 };

	for (enum reason r = REASON_OTHER; r < REASON_COUNT; r++) {
		task_status_explain(
			&t.status,
			(struct why){ r, "waiting for service x to run", "y" },
			&a);
		EQ(task_reason_code(&t), r);
		EQ_STR(task_status_why(&t.status, &a).awaited, "y");
		EQ(task_waits_for_data(&t), r == REASON_AWAITS_DATA);
		EQ(reason_is(t.status.reason, "a user cancelled it",
			     REASON_CANCELLED),
		   r == REASON_CANCELLED);
	}
	t.status.reason = "of-a-later-release";
	EQ(task_reason_code(&t), REASON_OTHER);
	EQ(reason_is(NULL, "a user cancelled it", REASON_CANCELLED), true);
}

T(an_update_is_judged_by_its_codes)
{
	owned(arena_fini) struct arena a = { 0 };
	struct update_status u = { UPDATE_ROLLBACK_STARTED, .message = "x" };
	const struct service s = { .update_status = &u };
	struct update_failure f;

	update_status_fail(&u, "t1", "task: non-zero exit (3)", &a);
	EQ(update_why(&s, &a).reason, REASON_NONE);
	update_status_wait(&u, why_new(&a, REASON_AWAITS_DATA, "a"), &a);
	EQ(update_is_stranded(&s), false);
	update_status_wait(&u, why_other(&a, "waiting for service x"), &a);
	EQ(update_is_stranded(&s), true);
	OK(update_failure_of(&s, &a, &f));
	EQ_STR(f.task_id, "t1");
	EQ_STR(f.text, "non-zero exit (3)");
}

T(the_updates_of_earlier_releases_are_translated)
{
	owned(arena_fini) struct arena a = { 0 };
	struct update_status u = { UPDATE_UPDATING,
				   .message = "update in progress" };
	const struct service s = { .update_status = &u };
	struct update_failure f;

	EQ_STR(update_wait(&s), NULL);
	OK(!update_failure_of(&s, &a, &f));
	u.state = UPDATE_ROLLBACK_STARTED;
	u.message = "manually requested rollback; the rollback waits: waiting "
		    "for service db to run";
	EQ_STR(update_why(&s, &a).awaited, "db");
	u.state = UPDATE_PAUSED;
	u.message = "update paused due to failure or early termination of task "
		    "t1: task: non-zero exit (3)";
	OK(update_failure_of(&s, &a, &f));
	EQ_STR(f.task_id, "t1");
	EQ_STR(f.text, "non-zero exit (3)");
}

T(a_phrase_is_found_within_a_message)
{
	EQ_STR(old_after("remove x: " VOLUME_IN_USE "c1]",
			 PHRASE_VOLUME_IN_USE),
	       "c1]");
	EQ(old_says("the disk is full", PHRASE_VOLUME_IN_USE), false);
	EQ(old_says(NULL, PHRASE_VOLUME_IN_USE), false);
}

T(a_failures_text_counts_only_without_a_code)
{
	static const char text[] = "the copy needs 1GB more; " COPY_NEEDS_ROOM;

	EQ(failure_reason(NULL, text), REASON_NEEDS_ROOM);
	EQ(failure_reason(reason_code(REASON_NONE), text), REASON_OTHER);
	EQ(failure_reason(reason_code(REASON_NEEDS_ROOM), "?"),
	   REASON_NEEDS_ROOM);
	EQ(failure_reason("of-a-later-release", text), REASON_OTHER);
	EQ(failure_reason(NULL, NULL), REASON_NONE);
}

T(wrapping_an_error_keeps_its_reason_and_replacing_it_does_not)
{
	struct err e;

	EQ(err_because(&e, REASON_STILL_BUSY, err_set(&e, -EBUSY, "busy")),
	   -EBUSY);
	EQ(err_wrap(&e, -EIO, "volume"), -EIO);
	EQ(e.reason, REASON_STILL_BUSY);
	EQ(err_set(&e, -EIO, "another"), -EIO);
	EQ(e.reason, REASON_NONE);
}
