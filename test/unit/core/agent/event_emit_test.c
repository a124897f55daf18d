/* event_emit_test.c - container events, in Docker's terms. */
#include "test/unit/core/agent/host.h"

T(the_life_of_a_container_is_reported_in_its_order)
{
	struct host h;
	struct task *t = task_new("t1", 1);

	init(&h);
	run(&h, t);
	EQ_STR(buf_cstr(&h.reported), "create\nstart\n");
	buf_clear(&h.reported);
	desire(&h, t, TASK_SHUTDOWN);
	wait_ms(&h, AGENT_DRAIN_MS);
	EQ_STR(buf_cstr(&h.reported), "kill signal=15\n");
	exits(&h, "t1", 143);
	EQ_STR(buf_cstr(&h.reported),
	       "kill signal=15\ndie exitCode=143\nstop\n");
	buf_clear(&h.reported);
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	report(&h, "t1", RUNNER_REMOVED);
	EQ_STR(buf_cstr(&h.reported), "destroy\n");
	object_unref(t);
	fini(&h);
}

T(a_container_that_needs_too_much_memory_says_so)
{
	struct runner_report r = { .event = RUNNER_EXITED,
				   .task_id = "t1",
				   .exit_code = 137,
				   .oom_killed = true };
	struct host h;
	struct task *t = task_new("t1", 1);

	init(&h);
	run(&h, t);
	buf_clear(&h.reported);
	report_full(&h, &r);
	EQ_STR(buf_cstr(&h.reported), "oom\ndie exitCode=137\n");
	object_unref(t);
	fini(&h);
}

T(events_of_a_container_have_its_labels_image_and_name)
{
	struct api_event n = { .action = "exec_die" };
	const char *id = NULL;
	struct arena a = { 0 };
	struct host h;
	struct task *t = task_new("t1", 1);

	init(&h);
	run(&h, t);
	OK(agent_container(h.a, "t1", &id) != NULL);
	api_event_put(&n, &a, "exitCode", "3");
	OK(!agent_describe(h.a, "nope", &a, &n));
	OK(agent_describe(h.a, id, &a, &n));
	EQ_STR(n.actor.id, id);
	EQ_STR(kvs_get(&n.actor.attributes, "exitCode"), "3");
	EQ_STR(kvs_get(&n.actor.attributes, "image"), "whoami");
	EQ_STR(kvs_get(&n.actor.attributes, "name"), "web.1.t1");
	EQ_STR(kvs_get(&n.actor.attributes, "com.docker.swarm.task.id"), "t1");
	arena_fini(&a);
	object_unref(t);
	fini(&h);
}
