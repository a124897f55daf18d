/* layer_test.c - a container keeps its files from task to task. */
#include "core/model/compose_names.h"
#include "test/unit/core/agent/host.h"

static struct host h;

static struct task *
compose_task(const char *id)
{
	struct task *t = task_new(id, 1);

	t->service_labels = kvs_with(&t->service_labels, object_arena(t),
				     STACK_MEANING_LABEL, "compose");
	return t;
}

T(the_next_task_waits_for_the_last_one_and_takes_its_layer)
{
	struct task *next = compose_task("t2");

	init(&h);
	h.task = compose_task("t1");
	run(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	next->origin = "t1";
	assign(&h, next);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	exits(&h, "t1", 0);
	EQ_STR(order(&h, RUNNER_PREPARE)->earlier, "t1");
	object_unref(next);
	fini(&h);
}

T(the_next_task_may_arrive_before_the_order_to_stop_the_last_one)
{
	struct task *next = compose_task("t2");

	init(&h);
	h.task = compose_task("t1");
	run(&h, h.task);
	next->origin = "t1";
	assign(&h, next);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	desire(&h, h.task, TASK_SHUTDOWN);
	exits(&h, "t1", 0);
	EQ_STR(order(&h, RUNNER_PREPARE)->earlier, "t1");
	object_unref(next);
	fini(&h);
}

T(a_layer_that_is_being_deleted_is_not_taken)
{
	struct task *next = compose_task("t2");

	init(&h);
	h.task = compose_task("t1");
	run(&h, h.task);
	exits(&h, "t1", 1);
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	OK(!order(&h, RUNNER_REMOVE)->keep_files);
	next->origin = "t1";
	assign(&h, next);
	EQ_STR(order(&h, RUNNER_PREPARE)->earlier, "");
	object_unref(next);
	fini(&h);
}

T(a_restart_without_managers_keeps_the_files_and_has_dockers_delays)
{
	init(&h);
	h.task = compose_task("t1");
	run(&h, h.task);
	agent_alone(h.a, true, h.now);
	for (uint64_t ms = 100; ms <= 800; ms *= 2) {
		exits(&h, "t1", 1);
		wait_ms(&h, ms - 1);
		OK(order(&h, RUNNER_REMOVE) == NULL);
		wait_ms(&h, 1);
		OK(order(&h, RUNNER_REMOVE)->keep_files);
		report(&h, "t1", RUNNER_REMOVED);
		report(&h, "t1", RUNNER_PREPARED);
		report(&h, "t1", RUNNER_STARTED);
	}
	fini(&h);
}

T(the_files_survive_their_supervisor_but_not_their_task)
{
	init(&h);
	h.task = compose_task("t1");
	run(&h, h.task);
	die(&h);
	boot(&h);
	report_full(&h, &(struct runner_report){ .event = RUNNER_FOUND,
						 .task_id = "t1",
						 .phase = RUNNER_PHASE_GONE });
	scan_done(&h);
	OK(order(&h, RUNNER_REMOVE)->keep_files);
	report(&h, "t1", RUNNER_REMOVED);
	OK(order(&h, RUNNER_REMOVE) == NULL);
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	OK(!order(&h, RUNNER_REMOVE)->keep_files);
	fini(&h);
}
