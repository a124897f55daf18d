/* gate_test.c - which writers of a volume a new task waits for. */
#include "core/base/str.h"
#include "test/unit/core/agent/host.h"

static struct host h;

static struct task *
writer(const char *id, const char *service)
{
	struct task *t = task_new(id, 1);

	t->service_id = t->service_name = service;
	*array_add(&t->holds, object_arena(t)) =
		(struct hold){ "media", .sole = true };
	return t;
}

static bool
starts(struct task *t)
{
	assign(&h, t);
	report(&h, t->head.id, RUNNER_PREPARED);
	return order(&h, RUNNER_START) != NULL;
}

T(a_start_waits_for_its_predecessor_and_not_for_a_worker)
{
	struct task *worker = writer("w1", "worker");
	struct task *next = writer("t2", "web");

	init(&h);
	h.task = writer("t1", "web");
	run(&h, h.task);
	run(&h, worker);
	desire(&h, worker, TASK_SHUTDOWN);
	desire(&h, h.task, TASK_SHUTDOWN);
	OK(!starts(next));
	wait_ms(&h, 100);
	exits(&h, "t1", 0);
	OK(order(&h, RUNNER_START) != NULL);
	object_unref(worker);
	object_unref(next);
	fini(&h);
}

T(a_renamed_service_waits_for_the_old_one)
{
	struct task *next = writer("t2", "postgres");

	init(&h);
	h.task = writer("t1", "db");
	run(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	OK(!starts(next));
	exits(&h, "t1", 0);
	OK(order(&h, RUNNER_START) != NULL);
	object_unref(next);
	fini(&h);
}

/* The leader would stop its predecessor, although it cannot start. */
T(a_successor_is_not_prepared_while_another_service_is_in_its_way)
{
	struct task *next = writer("t2", "web");

	init(&h);
	h.task = writer("t1", "db");
	run(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	next->stands_by = true;
	desire(&h, next, TASK_READY);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	exits(&h, "t1", 0);
	OK(order(&h, RUNNER_PREPARE) != NULL);
	object_unref(next);
	fini(&h);
}
