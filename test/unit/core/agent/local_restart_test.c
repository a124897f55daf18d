/* local_restart_test.c - the agent without contact to a manager. */
#include "core/agent/agent_impl.h"
#include "test/unit/core/agent/host.h"

static struct host h;

static struct task *
task_with(int condition, int64_t delay_ns)
{
	struct task *t = task_new("t1", 1);
	struct restart_policy *p =
		arena_alloc(object_arena(t), sizeof(struct restart_policy));

	p->condition = condition;
	p->delay_ns = (struct opt_i64){ true, delay_ns };
	t->spec.restart = p;
	return t;
}

static void
begin(int condition, int64_t delay_ns)
{
	init(&h);
	h.task = task_with(condition, delay_ns);
}

static void
alone(bool is)
{
	agent_alone(h.a, is, h.now);
	drain(&h);
}

/* After the delay, the old container is removed and a new one started. */
static void
comes_back(void)
{
	OK(order(&h, RUNNER_REMOVE) == NULL);
	wait_ms(&h, 1999);
	OK(order(&h, RUNNER_REMOVE) == NULL);
	wait_ms(&h, 1);
	OK(order(&h, RUNNER_REMOVE) != NULL);
	report(&h, "t1", RUNNER_REMOVED);
	OK(order(&h, RUNNER_PREPARE) != NULL);
	report(&h, "t1", RUNNER_PREPARED);
	OK(order(&h, RUNNER_START) != NULL);
	report(&h, "t1", RUNNER_STARTED);
	EQ(status(&h)->state, TASK_RUNNING);
}

T(a_restarted_task_stays_running_for_the_managers)
{
	begin(RESTART_ANY, 2 * NS_PER_S);
	run(&h, h.task);
	alone(true);
	for (int i = 0; i < 5; i++) {
		exits(&h, "t1", i);
		OK(status(&h) == NULL);
		comes_back();
	}
	alone(false);
	EQ(h.count, 0);
	agent_report_all(h.a, h.now);
	drain(&h);
	EQ(status(&h)->state, TASK_RUNNING);
	fini(&h);
}

T(with_a_manager_in_reach_no_task_is_restarted_here)
{
	begin(RESTART_ANY, 2 * NS_PER_S);
	run(&h, h.task);
	alone(true);
	alone(false);
	exits(&h, "t1", 1);
	OK(order(&h, RUNNER_REMOVE) == NULL);
	EQ(status(&h)->state, TASK_FAILED);
	fini(&h);
}

T(the_restart_condition_is_respected)
{
	static const struct {
		const char *name;
		int condition;
		int64_t code;
		bool again;
	} rows[] = {
		{ "none", RESTART_NONE, 1, false },
		{ "on-failure, 0", RESTART_ON_FAILURE, 0, false },
		{ "on-failure, 1", RESTART_ON_FAILURE, 1, true },
		{ "any, 0", RESTART_ANY, 0, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		T_ROW(rows[i].name);
		begin(rows[i].condition, NS_PER_S);
		run(&h, h.task);
		alone(true);
		exits(&h, "t1", rows[i].code);
		EQ(status(&h) == NULL, rows[i].again);
		wait_ms(&h, 1000);
		EQ(order(&h, RUNNER_REMOVE) != NULL, rows[i].again);
		fini(&h);
	}
}

T(max_attempts_count_within_a_window)
{
	begin(RESTART_ANY, 2 * NS_PER_S);
	h.task->spec.restart->max_attempts = (struct opt_u64){ true, 2 };
	h.task->spec.restart->window_ns =
		(struct opt_i64){ true, 60 * NS_PER_S };
	run(&h, h.task);
	alone(true);
	for (int i = 0; i < 2; i++) {
		exits(&h, "t1", 1);
		comes_back();
	}
	wait_ms(&h, 60000);
	for (int i = 0; i < 2; i++) {
		exits(&h, "t1", 1);
		comes_back();
	}
	exits(&h, "t1", 1);
	EQ(status(&h)->state, TASK_FAILED);
	fini(&h);
}

T(a_waiting_restart_is_left_to_a_returning_manager)
{
	begin(RESTART_ANY, 60 * NS_PER_S);
	run(&h, h.task);
	alone(true);
	exits(&h, "t1", 3);
	alone(false);
	EQ(status(&h)->state, TASK_FAILED);
	EQ_STR(status(&h)->err, "task: non-zero exit (3)");
	wait_ms(&h, 60000);
	OK(order(&h, RUNNER_REMOVE) == NULL);
	fini(&h);
}

T(a_restart_that_has_begun_continues)
{
	begin(RESTART_ANY, 2 * NS_PER_S);
	run(&h, h.task);
	alone(true);
	exits(&h, "t1", 3);
	wait_ms(&h, 2000);
	alone(false);
	OK(status(&h) == NULL);
	report(&h, "t1", RUNNER_REMOVED);
	OK(order(&h, RUNNER_PREPARE) != NULL);
	report(&h, "t1", RUNNER_PREPARED);
	report(&h, "t1", RUNNER_STARTED);
	EQ(status(&h)->state, TASK_RUNNING);
	fini(&h);
}

static bool
revive(void)
{
	bool was = agent_restart_unreported(h.a, "t1", h.now);

	drain(&h);
	return was;
}

T(an_unreported_end_is_undone_by_a_restart)
{
	begin(RESTART_ANY, 2 * NS_PER_S);
	run(&h, h.task);
	OK(!revive());
	exits(&h, "t1", 3);
	EQ(status(&h)->state, TASK_FAILED);
	OK(!revive()); /* a manager is reachable */
	alone(true);
	OK(revive());
	OK(!revive());
	comes_back();
	exits(&h, "t1", 3);
	alone(false);
	EQ(status(&h)->state, TASK_FAILED);
	EQ_STR(status(&h)->err, "task: non-zero exit (3)");
	fini(&h);
}

T(an_undone_end_keeps_its_reason)
{
	struct runner_report r = { .event = RUNNER_FAILED,
				   .task_id = "t1",
				   .err = "no such thing" };

	begin(RESTART_ON_FAILURE, 2 * NS_PER_S);
	run(&h, h.task);
	report_full(&h, &r);
	exits(&h, "t1", 0);
	alone(true);
	OK(revive());
	alone(false);
	EQ(status(&h)->state, TASK_FAILED);
	EQ_STR(status(&h)->err, "no such thing");
	fini(&h);
}

T(a_stopped_task_is_not_restarted_without_managers)
{
	begin(RESTART_ANY, 2 * NS_PER_S);
	run(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	exits(&h, "t1", 0);
	alone(true);
	OK(!revive());
	fini(&h);
}

/* The daemon restarts in the meantime. */
T(a_restart_of_the_daemon_ends_a_waiting_task)
{
	struct runner_report r = { .event = RUNNER_FOUND,
				   .task_id = "t1",
				   .phase = RUNNER_PHASE_EXITED,
				   .exit_code = 3 };

	begin(RESTART_ANY, 60 * NS_PER_S);
	run(&h, h.task);
	alone(true);
	exits(&h, "t1", 3);
	die(&h);
	boot(&h);
	report_full(&h, &r);
	scan_done(&h);
	EQ(status(&h)->state, TASK_FAILED);
	fini(&h);
}

T(an_unwanted_task_is_not_restarted)
{
	begin(RESTART_ANY, 2 * NS_PER_S);
	run(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	alone(true);
	exits(&h, "t1", 0);
	EQ(status(&h)->state, TASK_SHUTDOWN);
	fini(&h);
}

T(an_unassigned_task_stops_waiting)
{
	begin(RESTART_ANY, 60 * NS_PER_S);
	run(&h, h.task);
	alone(true);
	exits(&h, "t1", 1);
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	OK(order(&h, RUNNER_REMOVE) != NULL);
	report(&h, "t1", RUNNER_REMOVED);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	OK(agent_is_empty(h.a));
	fini(&h);
}

/* Like comes_back(), with all data that the runner can report. */
static void
comes_back_in_full(void)
{
	struct kv label = { "maintainer", "somebody" };
	struct runner_image image = { .id = "sha256:1",
				      .labels = { &label, 1 } };
	struct healthcheck check = { .test = { check_cmd, 2 } };
	struct runner_report prepared = { .event = RUNNER_PREPARED,
					  .task_id = "t1",
					  .pid = 77,
					  .image = &image,
					  .image_healthcheck = &check };

	wait_ms(&h, 2000);
	report(&h, "t1", RUNNER_REMOVED);
	report_full(&h, &prepared);
	report(&h, "t1", RUNNER_STARTED);
	EQ(h.a->tasks[0]->r.phase, PHASE_RUNNING);
	EQ_STR(h.a->tasks[0]->r.image->labels.v[0].value, "somebody");
	EQ_STR(h.a->tasks[0]->r.image_check->test.v[1], "/bin/true");
	EQ_STR(h.a->tasks[0]->r.status.address, "172.30.0.2");
	EQ(h.a->tasks[0]->r.status.ports.ports.v[0].published_port, 8080);
}

T(restarts_do_not_increase_the_memory_of_a_task)
{
	size_t size = 0;

	begin(RESTART_ANY, 2 * NS_PER_S);
	publish(h.task, 8080);
	run(&h, h.task);
	alone(true);
	for (int i = 0; i < 50; i++) {
		exits(&h, "t1", 1);
		comes_back_in_full();
		if (i == 2)
			size = h.a->tasks[0]->arena.total_bytes;
	}
	EQ(h.a->tasks[0]->arena.total_bytes, size);
	fini(&h);
}
