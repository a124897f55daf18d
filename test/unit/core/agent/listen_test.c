/* listen_test.c - when a node looks whether a task listens. */
#include "core/model/compose_names.h"
#include "test/unit/core/agent/host.h"

static struct host h;

static unsigned
count_looks(unsigned seconds)
{
	unsigned count = 0;

	for (unsigned i = 0; i < 4 * seconds; i++) {
		wait_ms(&h, 250);
		count += order(&h, RUNNER_LISTEN) != NULL;
	}
	return count;
}

T(the_looks_become_rare_and_end_when_it_listens)
{
	init(&h);
	h.task = task_new("t1", 1);
	h.task->service_labels =
		kvs_with(&h.task->service_labels, object_arena(h.task),
			 STACK_MEANING_LABEL, "compose");
	run(&h, h.task);
	EQ(count_looks(1), 4);
	OK(count_looks(600) < 30);
	report(&h, "t1", RUNNER_LISTENS);
	EQ(count_looks(600), 0);
	fini(&h);
}

T(stack_mode_needs_no_looks)
{
	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	EQ(count_looks(10), 0);
	fini(&h);
}

T(tasks_of_a_similar_age_share_their_looks)
{
	unsigned wakeups = 0;

	init(&h);
	for (int i = 0; i < 3; i++) {
		object_unref(h.task);
		h.task = task_new((const char *[]){ "t1", "t2", "t3" }[i], 1);
		h.task->service_labels =
			kvs_with(&h.task->service_labels, object_arena(h.task),
				 STACK_MEANING_LABEL, "compose");
		run(&h, h.task);
		wait_ms(&h, 300);
	}
	(void)count_looks(20);
	wakeups = count_looks(40);
	OK(wakeups > 0);
	OK(wakeups <= 5);
	fini(&h);
}
