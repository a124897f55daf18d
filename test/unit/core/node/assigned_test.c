/* assigned_test.c - how a worker applies its assignments, reports task
 * statuses, and runs its tasks without a manager. */
#include <errno.h>

#include "test/t.h"
#include "test/unit/core/node/worker.h"

/* Confirms all statuses. An answer may cause another message. */
static void
know_all(void)
{
	for (size_t i = 0; i < said_count; i++)
		if (said[i].kind == MESSAGE_STATUSES)
			done(said[i].call, 0);
	EQ(node->work.status_count, 0);
}

/* ---- assignments -------------------------------------------------------- */

T(changes_are_applied_in_order)
{
	begin();
	assign(&(struct assignment){ .session = 1,
				     .number = 2,
				     .tasks = { "t1", "t2" },
				     .after = sum_of("t1", "t2") });
	EQ(orders[RUNNER_PREPARE], 2);
	run("t1");
	assign(&(struct assignment){ .session = 1,
				     .number = 3,
				     .removed = "t1",
				     .after = sum_of("t2", NULL) });
	EQ(orders[RUNNER_STOP], 1);
	OK(session_is_open(node));
	end();
}

static void
must_begin_again(void)
{
	OK(!session_is_open(node) || count(MESSAGE_SESSION) == 2);
	pass(200);
	EQ(count(MESSAGE_SESSION), 2);
	EQ(last(MESSAGE_SESSION)->assigned, ASSIGNMENT_NONE);
}

T(a_missing_message_requests_the_full_set)
{
	begin();
	assign(&(struct assignment){ .session = 1,
				     .number = 3,
				     .tasks = { "t1" },
				     .after = sum_of("t1", NULL) });
	EQ(orders[RUNNER_PREPARE], 0);
	must_begin_again();
	end();
}

T(a_wrong_checksum_requests_the_full_set)
{
	begin();
	assign(&(struct assignment){ .session = 1,
				     .number = 2,
				     .tasks = { "t1" },
				     .after = sum_of("t1", "t2") });
	must_begin_again();
	end();
}

T(assignments_of_another_session_are_ignored)
{
	begin();
	assign(&(struct assignment){ .session = 9,
				     .number = 2,
				     .tasks = { "t1" },
				     .after = sum_of("t1", NULL) });
	EQ(orders[RUNNER_PREPARE], 0);
	OK(session_is_open(node));
	end();
}

T(a_full_set_in_parts_is_applied_when_complete)
{
	start();
	open_session(1);
	assign(&(struct assignment){ .session = 1,
				     .number = 1,
				     .full = true,
				     .more = true,
				     .tasks = { "t1" } });
	EQ(orders[RUNNER_PREPARE], 0);
	assign(&(struct assignment){ .session = 1,
				     .number = 2,
				     .full = true,
				     .tasks = { "t2" },
				     .after = sum_of("t1", "t2") });
	EQ(orders[RUNNER_PREPARE], 2);
	OK(session_is_open(node));
	end();
}

T(a_full_set_stops_tasks_that_are_not_in_it)
{
	begin();
	assign(&(struct assignment){ .session = 1,
				     .number = 2,
				     .tasks = { "t1" },
				     .after = sum_of("t1", NULL) });
	run("t1");
	down(last_link());
	open_session(2);
	assign(&(struct assignment){ .session = 2, .number = 1, .full = true });
	EQ(orders[RUNNER_STOP], 1);
	end();
}

/* ---- statuses ----------------------------------------------------------- */

T(statuses_are_sent_again_until_they_are_answered)
{
	begin();
	assign(&(struct assignment){ .session = 1,
				     .number = 2,
				     .tasks = { "t1" },
				     .after = sum_of("t1", NULL) });
	EQ(count(MESSAGE_STATUSES), 1);
	EQ(last(MESSAGE_STATUSES)->state, TASK_PREPARING);
	EQ_STR(last(MESSAGE_STATUSES)->task, "t1");
	done(last(MESSAGE_STATUSES)->call, -ENOBUFS);
	EQ(count(MESSAGE_STATUSES), 1);
	pass(500);
	EQ(count(MESSAGE_STATUSES), 2);
	done(last(MESSAGE_STATUSES)->call, 0);
	pass(4000);
	EQ(count(MESSAGE_STATUSES), 2);
	EQ(node->work.status_count, 0);
	end();
}

T(a_new_session_receives_all_statuses)
{
	begin();
	assign(&(struct assignment){ .session = 1,
				     .number = 2,
				     .tasks = { "t1" },
				     .after = sum_of("t1", NULL) });
	run("t1");
	EQ(last(MESSAGE_STATUSES)->state, TASK_RUNNING);
	know_all();
	said_count = 0;
	down(last_link());
	open_session(2);
	EQ(count(MESSAGE_STATUSES), 1);
	EQ(last(MESSAGE_STATUSES)->session, 2);
	EQ(last(MESSAGE_STATUSES)->state, TASK_RUNNING);
	end();
}

/* ---- without a manager -------------------------------------------------- */

static void
exits(const char *task)
{
	struct runner_report r = { .event = RUNNER_EXITED,
				   .task_id = task,
				   .exit_code = 1,
				   .finished_at = now.wall_ns };

	give(&(struct event){ .type = EVENT_RUNNER, .report = &r });
}

/* t1 ends after the connection was lost but before that was noticed, t2
 * later. */
T(a_worker_without_managers_restarts_tasks_itself)
{
	begin();
	assign(&(struct assignment){ .session = 1,
				     .number = 2,
				     .tasks = { "t1", "t2" },
				     .after = sum_of("t1", "t2") });
	run("t1");
	run("t2");
	know_all();
	exits("t1");
	EQ(last(MESSAGE_STATUSES)->state, TASK_FAILED);
	down(last_link());
	EQ(node->work.status_count, 0);
	exits("t2");
	pass(4900);
	EQ(orders[RUNNER_REMOVE], 0);
	pass(200);
	EQ(orders[RUNNER_REMOVE], 2);
	runner(RUNNER_REMOVED, "t1");
	runner(RUNNER_REMOVED, "t2");
	EQ(orders[RUNNER_PREPARE], 4);
	run("t1");
	run("t2");
	said_count = 0;
	while (peers_find(node, last_link()) == NULL ||
	       peers_find(node, last_link())->closing)
		pass(100);
	open_session(2);
	EQ(last(MESSAGE_STATUSES)->items, 2);
	EQ(last(MESSAGE_STATUSES)->state, TASK_RUNNING);
	end();
}

T(a_manager_that_returns_in_time_restarts_ended_tasks)
{
	begin();
	assign(&(struct assignment){ .session = 1,
				     .number = 2,
				     .tasks = { "t1" },
				     .after = sum_of("t1", NULL) });
	run("t1");
	down(last_link());
	exits("t1");
	pass(1000);
	said_count = 0;
	open_session(2);
	EQ(last(MESSAGE_STATUSES)->state, TASK_FAILED);
	EQ(orders[RUNNER_REMOVE], 0);
	end();
}

T(the_end_of_a_task_is_reported_once_it_is_on_the_disk)
{
	begin();
	assign(&(struct assignment){ .session = 1,
				     .number = 2,
				     .tasks = { "a" },
				     .after = sum_of("a", NULL) });
	run("a");
	know_all();
	disk_stalls = true;
	runner(RUNNER_EXITED, "a");
	pass(100);
	EQ(last(MESSAGE_STATUSES)->state, TASK_RUNNING);
	disk_stalls = false;
	tick();
	EQ(last(MESSAGE_STATUSES)->state, TASK_COMPLETE);
	end();
}
