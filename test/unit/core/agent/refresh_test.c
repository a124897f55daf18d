/* refresh_test.c - a running task gets new project files. */
#include "test/unit/core/agent/host.h"

static struct host h;

static void
give_files(int64_t at)
{
	h.task->refreshed_at = at;
	assign(&h, h.task);
}

T(one_order_at_a_time_and_the_newest_files_win)
{
	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	give_files(5);
	OK(order(&h, RUNNER_REFRESH) != NULL);
	give_files(6);
	OK(order(&h, RUNNER_REFRESH) == NULL);
	report(&h, "t1", RUNNER_REFRESHED);
	OK(order(&h, RUNNER_REFRESH) != NULL);
	report(&h, "t1", RUNNER_REFRESHED);
	OK(order(&h, RUNNER_REFRESH) == NULL);
	OK(order(&h, RUNNER_STOP) == NULL);
	fini(&h);
}

T(missing_files_are_fetched_while_the_container_runs)
{
	const char *content = "c1";

	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	give_files(5);
	report_full(&h, &(struct runner_report){ RUNNER_MISSING, "t1",
						 .contents = { &content, 1 } });
	OK(agent_awaiting_contents(h.a, "t1") != NULL);
	agent_supplied(h.a, "t1", NULL, h.now);
	drain(&h);
	OK(order(&h, RUNNER_REFRESH) != NULL);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	fini(&h);
}
