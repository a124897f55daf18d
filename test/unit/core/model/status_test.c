/* status_test.c - the reasons of tasks and updates. */
#include "core/model/status.h"

#include <errno.h>

#include "core/model/reason/old.h"
#include "test/t.h"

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
		EQ_STR(task_status_why(&t.status).awaited, "y");
		EQ(task_waits_for_data(&t), r == REASON_AWAITS_DATA);
		EQ(reason_is(t.status.reason, REASON_CANCELLED),
		   r == REASON_CANCELLED);
	}
	t.status.reason = "of-a-later-release";
	EQ(task_reason_code(&t), REASON_OTHER);
	EQ(reason_is(NULL, REASON_CANCELLED), false);
}

T(an_update_is_judged_by_its_codes)
{
	owned(arena_fini) struct arena a = { 0 };
	struct update_status u = { UPDATE_ROLLBACK_STARTED, .message = "x" };
	const struct service s = { .update_status = &u };
	struct update_failure f;

	update_status_fail(&u, "t1", "task: non-zero exit (3)", &a);
	EQ(update_why(&s).reason, REASON_NONE);
	update_status_wait(&u, why_new(&a, REASON_AWAITS_DATA, "a"), &a);
	EQ(update_is_stranded(&s), false);
	update_status_wait(&u, why_other(&a, "waiting for service x"), &a);
	EQ(update_is_stranded(&s), true);
	OK(update_failure_of(&s, &f));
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

T(a_failure_without_a_known_code_has_another_reason)
{
	static const char text[] = "the copy needs 1GB more";

	EQ(failure_reason(NULL, text), REASON_OTHER);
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
