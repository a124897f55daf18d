/*
 * agent_test.c - the life cycle of a task on a node, from assignment to
 * removal.
 */
#include "core/model/compose_names.h"
#include "test/unit/core/agent/host.h"

T(a_task_is_prepared_started_and_run)
{
	struct host h;
	const struct seen *o;

	init(&h);
	h.task = task_new("t1", 1);
	assign(&h, h.task);
	EQ(h.seen[0].type, AGENT_ROW); /* before the order that it records */
	o = order(&h, RUNNER_PREPARE);
	OK(o != NULL && o != &h.seen[0]);
	EQ_STR(o->address, "172.30.0.2/24");
	EQ_STR(o->name, "web.1.t1");
	EQ(strlen(o->hostname), 12);
	EQ(status(&h)->state, TASK_PREPARING);
	EQ_STR(status(&h)->message, "preparing");
	report(&h, "t1", RUNNER_PREPARED);
	OK(order(&h, RUNNER_START) != NULL);
	EQ(h.seen[0].type, AGENT_ROW);
	EQ(status(&h)->state, TASK_STARTING);
	report(&h, "t1", RUNNER_STARTED);
	EQ(status(&h)->state, TASK_RUNNING);
	EQ_STR(status(&h)->message, "started");
	exits(&h, "t1", 0);
	EQ(status(&h)->state, TASK_COMPLETE);
	EQ_STR(status(&h)->message, "finished");
	OK(order(&h, RUNNER_REMOVE) == NULL); /* its logs are kept */
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	OK(order(&h, RUNNER_REMOVE) != NULL);
	report(&h, "t1", RUNNER_REMOVED);
	OK(h.seen[0].deleted);
	OK(agent_is_empty(h.a));
	fini(&h);
}

T(a_task_with_desired_state_ready_does_not_start)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	h.task->desired_state = TASK_READY;
	assign(&h, h.task);
	report(&h, "t1", RUNNER_PREPARED);
	OK(order(&h, RUNNER_START) == NULL);
	EQ(status(&h)->state, TASK_READY);
	EQ_STR(status(&h)->message, "prepared");
	desire(&h, h.task, TASK_RUNNING);
	OK(order(&h, RUNNER_START) != NULL);
	fini(&h);
}

T(each_way_to_end_has_its_state_and_message)
{
	static const struct {
		const char *name;
		/* the last report before the task ends */
		enum runner_event last;
		bool fails; /* ends with FAILED, not EXITED */
		int64_t code;
		int state;
		const char *err, *message;
	} rows[] = {
		{ "exit 1", RUNNER_STARTED, false, 1, TASK_FAILED,
		  "task: non-zero exit (1)", "started" },
		{ "killed", RUNNER_STARTED, false, 137, TASK_FAILED,
		  "task: non-zero exit (137)", "started" },
		{ "no command", RUNNER_STARTED, false, 127, TASK_FAILED,
		  "task: non-zero exit (127): command not found", "started" },
		{ "exit 0", RUNNER_STARTED, false, 0, TASK_COMPLETE, "",
		  "finished" },
		{ "no image", 0, true, 0, TASK_REJECTED, "No such image: x",
		  "preparing" },
		{ "start fails", RUNNER_PREPARED, true, 0, TASK_FAILED,
		  "No such image: x", "starting" },
		{ "dies while it starts", RUNNER_PREPARED, false, 2,
		  TASK_FAILED, "task: non-zero exit (2)", "starting" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct runner_report failed = { .event = RUNNER_FAILED,
						.task_id = "t1",
						.err = "No such image: x" };
		struct host h;

		T_ROW(rows[i].name);
		init(&h);
		h.task = task_new("t1", 1);
		assign(&h, h.task);
		if (rows[i].last != 0)
			report(&h, "t1", RUNNER_PREPARED);
		if (rows[i].last == RUNNER_STARTED)
			report(&h, "t1", RUNNER_STARTED);
		if (rows[i].fails)
			report_full(&h, &failed);
		else
			exits(&h, "t1", rows[i].code);
		EQ(status(&h)->state, rows[i].state);
		EQ_STR(status(&h)->err, rows[i].err);
		EQ_STR(status(&h)->message, rows[i].message);
		EQ(status(&h)->exit_code, rows[i].code);
		fini(&h);
	}
}

/* The runtime could not create the container, so there is no process. */
T(a_container_that_cannot_be_created_says_why)
{
	struct runner_report created = { .event = RUNNER_PREPARED,
					 .task_id = "t1" };
	struct runner_report failed = { .event = RUNNER_FAILED,
					.task_id = "t1",
					.err = "exec: \"/x\": no such file" };
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	assign(&h, h.task);
	report_full(&h, &created);
	OK(order(&h, RUNNER_START) != NULL);
	report_full(&h, &failed);
	EQ(status(&h)->state, TASK_FAILED);
	EQ_STR(status(&h)->err, "exec: \"/x\": no such file");
	fini(&h);
}

T(a_task_waits_if_the_host_lacks_a_resource)
{
	struct runner_report r = { .event = RUNNER_WAITS,
				   .task_id = "t1",
				   .err = "too few files" };
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	assign(&h, h.task);
	report_full(&h, &r);
	EQ(status(&h)->state, TASK_PREPARING);
	EQ_STR(status(&h)->err, "too few files");
	report(&h, "t1", RUNNER_PREPARED);
	EQ_STR(status(&h)->err, "");
	report_full(&h, &r); /* an outdated report */
	OK(status(&h) == NULL);
	fini(&h);
}

/* For example, its host port was taken while the daemon was down. */
T(a_task_that_fails_while_it_runs_is_stopped)
{
	struct runner_report r = { .event = RUNNER_PORT_LOST,
				   .task_id = "t1",
				   .err = "port 80 is taken" };
	struct task *two, *three;
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	report_full(&h, &r);
	EQ(status(&h)->state, TASK_FAILED);
	EQ_STR(status(&h)->err, "port 80 is taken");
	OK(order(&h, RUNNER_STOP) != NULL);
	/* a running task's address is not reused */
	report_full(&h, &r);
	two = task_new("t2", 2);
	assign(&h, two);
	EQ_STR(order(&h, RUNNER_PREPARE)->address, "172.30.0.3/24");
	exits(&h, "t1", 0);
	/* the task has failed, whatever its exit code */
	OK(status(&h) == NULL || status(&h)->state == TASK_FAILED);
	three = task_new("t3", 3);
	assign(&h, three);
	EQ_STR(order(&h, RUNNER_PREPARE)->address, "172.30.0.2/24");
	object_unref(two);
	object_unref(three);
	fini(&h);
}

/* The runner answers STOP for a missing container with an invented exit. */
T(a_task_that_never_ran_has_no_exit_code)
{
	struct runner_report r = { .event = RUNNER_FAILED,
				   .task_id = "t1",
				   .err = "No such image: x" };
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	assign(&h, h.task);
	report_full(&h, &r);
	EQ(status(&h)->state, TASK_REJECTED);
	OK(order(&h, RUNNER_STOP) != NULL);
	exits(&h, "t1", 137);
	OK(status(&h) == NULL);
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	OK(order(&h, RUNNER_REMOVE) != NULL);
	fini(&h);
}

T(a_shutdown_has_a_signal_and_a_grace_period)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	h.task->spec.container->stop_signal = "SIGINT";
	h.task->spec.container->stop_grace_period_ns =
		(struct opt_i64){ true, 3 * NS_PER_S };
	run(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	OK(order(&h, RUNNER_STOP) != NULL);
	EQ_STR(order(&h, RUNNER_STOP)->signal, "SIGINT");
	EQ(order(&h, RUNNER_STOP)->grace_ns, 3 * NS_PER_S);
	desire(&h, h.task, TASK_REMOVE); /* no second order */
	OK(order(&h, RUNNER_STOP) == NULL);
	exits(&h, "t1", 130);
	EQ(status(&h)->state, TASK_SHUTDOWN);
	EQ_STR(status(&h)->message, "shutdown");
	EQ_STR(status(&h)->err, "");
	fini(&h);
}

T(the_default_grace_period_is_ten_seconds_with_the_images_signal)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	EQ_STR(order(&h, RUNNER_STOP)->signal, "");
	EQ(order(&h, RUNNER_STOP)->grace_ns, 10 * NS_PER_S);
	fini(&h);
}

T(a_task_that_is_shut_down_while_it_is_prepared_never_starts)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	assign(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	OK(order(&h, RUNNER_STOP) != NULL);
	report(&h, "t1", RUNNER_PREPARED);
	OK(order(&h, RUNNER_START) == NULL);
	exits(&h, "t1", 0);
	EQ(status(&h)->state, TASK_SHUTDOWN);
	fini(&h);
}

T(a_task_that_the_managers_know_as_complete_does_not_start_again)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	assign(&h, h.task);
	h.task->status.state = TASK_COMPLETE;
	assign(&h, h.task);
	OK(order(&h, RUNNER_STOP) != NULL);
	report(&h, "t1", RUNNER_PREPARED);
	OK(order(&h, RUNNER_START) == NULL);
	fini(&h);
}

T(a_task_that_was_never_wanted_gets_no_container)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	h.task->desired_state = TASK_SHUTDOWN;
	assign(&h, h.task);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	EQ(status(&h)->state, TASK_SHUTDOWN);
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	OK(order(&h, RUNNER_REMOVE) == NULL);
	OK(agent_is_empty(h.a));
	fini(&h);
}

T(an_assigned_task_that_has_ended_is_ignored)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	h.task->status.state = TASK_FAILED;
	h.task->desired_state = TASK_SHUTDOWN;
	assign(&h, h.task);
	EQ(h.count, 0);
	fini(&h);
}

T(the_desired_state_never_goes_back)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	desire(&h, h.task, TASK_SHUTDOWN);
	exits(&h, "t1", 0);
	desire(&h, h.task, TASK_RUNNING);
	OK(order(&h, RUNNER_PREPARE) == NULL);
	OK(order(&h, RUNNER_START) == NULL);
	fini(&h);
}

T(a_status_that_the_managers_missed_is_reported_again)
{
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	h.task->status.state = TASK_RUNNING;
	assign(&h, h.task);
	OK(status(&h) == NULL);
	h.task->status.state = TASK_PREPARING;
	assign(&h, h.task);
	EQ(status(&h)->state, TASK_RUNNING);
	fini(&h);
}

T(a_failed_removal_is_retried)
{
	struct runner_report failed = { .event = RUNNER_FAILED,
					.task_id = "t1",
					.err = "busy" };
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	exits(&h, "t1", 0);
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	report_full(&h, &failed);
	EQ(agent_deadline(h.a), h.now.mono_ms + 5000);
	wait_ms(&h, 5000);
	OK(order(&h, RUNNER_REMOVE) != NULL);
	report(&h, "t1", RUNNER_REMOVED);
	OK(agent_is_empty(h.a));
	fini(&h);
}

T(leaving_stops_and_removes_all)
{
	struct task *two = task_new("t2", 2);
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	run(&h, two);
	exits(&h, "t2", 1);
	agent_leave(h.a, h.now);
	drain(&h);
	EQ_STR(order(&h, RUNNER_STOP)->task, "t1");
	EQ_STR(order(&h, RUNNER_REMOVE)->task, "t2");
	report(&h, "t2", RUNNER_REMOVED);
	exits(&h, "t1", 0);
	EQ_STR(order(&h, RUNNER_REMOVE)->task, "t1");
	OK(!agent_is_empty(h.a));
	report(&h, "t1", RUNNER_REMOVED);
	OK(agent_is_empty(h.a));
	object_unref(two);
	fini(&h);
}

T(leaving_does_not_retry_failed_removals)
{
	struct task *two = task_new("t2", 2);
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	run(&h, two);
	exits(&h, "t1", 0);
	exits(&h, "t2", 0);
	agent_leave(h.a, h.now);
	drain(&h);
	report(&h, "t1", RUNNER_FAILED);
	report(&h, "t2", RUNNER_FAILED);
	OK(!agent_is_empty(h.a));
	wait_ms(&h, 5000);
	OK(agent_is_empty(h.a));
	object_unref(two);
	fini(&h);
}

T(a_full_set_of_assignments_stops_all_other_tasks)
{
	struct task *two = task_new("t2", 2);
	const struct task *set[1];
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	run(&h, h.task);
	set[0] = two;
	agent_assign_all(h.a, set, 1, h.now);
	drain(&h);
	EQ_STR(order(&h, RUNNER_STOP)->task, "t1");
	EQ_STR(order(&h, RUNNER_PREPARE)->task, "t2");
	object_unref(two);
	fini(&h);
}

T(a_full_set_may_have_any_order)
{
	static const char *const ids[] = { "t5", "t1", "t9", "t3" };
	struct task *v[4];
	struct host h;

	init(&h);
	for (size_t i = 0; i < 4; i++) {
		v[i] = task_new(ids[i], i + 1);
		run(&h, v[i]);
	}
	/* t1 and t9 are assigned, in reverse order; t3 and t5 are removed */
	agent_assign_all(h.a, (const struct task *const[]){ v[2], v[1] }, 2,
			 h.now);
	drain(&h);
	for (size_t i = 0; i < h.count; i++)
		if (h.seen[i].type == AGENT_ORDER)
			OK(strcmp(h.seen[i].task, "t3") == 0 ||
			   strcmp(h.seen[i].task, "t5") == 0);
	EQ_STR(order(&h, RUNNER_STOP)->task, "t5");
	agent_assign_all(h.a, NULL, 0, h.now);
	drain(&h);
	EQ_STR(order(&h, RUNNER_STOP)->task, "t9");
	for (size_t i = 0; i < 4; i++)
		object_unref(v[i]);
	fini(&h);
}

/* ---- health ------------------------------------------------------------- */

static void
probe_result(struct host *h, int64_t code)
{
	struct runner_report r = { .event = RUNNER_PROBED,
				   .task_id = "t1",
				   .exit_code = code };

	wait_ms(h, 1000);
	OK(order(h, RUNNER_PROBE) != NULL);
	r.probe_id = order(h, RUNNER_PROBE)->probe_id;
	report_full(h, &r);
}

static void
fail_check(struct host *h, const char *output, bool timed_out)
{
	struct runner_report r = { .event = RUNNER_PROBED,
				   .task_id = "t1",
				   .exit_code = 1,
				   .err = output,
				   .timed_out = timed_out };

	wait_ms(h, 1000);
	r.probe_id = order(h, RUNNER_PROBE)->probe_id;
	h->now.wall_ns += 50 * NS_PER_MS;
	h->now.mono_ms += 50;
	report_full(h, &r);
}

T(a_failed_health_check_is_shown_and_quoted)
{
	const struct runner_report found = { .event = RUNNER_FOUND,
					     .task_id = "t1",
					     .pid = 77,
					     .started_at = 5,
					     .exit_code = 143,
					     .phase = RUNNER_PHASE_EXITED };
	struct request q = { .op = OP_CONTAINER_INSPECT, .target = "web.1.t1" };
	struct buf body = { 0 };
	struct host h;

	init(&h);
	h.task = checked_task();
	h.task->spec.container->healthcheck->timeout_ns = NS_PER_S;
	run(&h, h.task);
	fail_check(&h, "half", true);
	fail_check(&h, "looking\ndisk is full\n", false);
	OK(order(&h, RUNNER_STOP) != NULL);
	EQ(agent_containers(h.a, &q, h.now, &body), 200);
	OK(strstr(buf_cstr(&body),
		  "\"Health\":{\"Status\":\"unhealthy\",\"FailingStreak\":2,"
		  "\"Log\":[{\"Start\":\"2023-11-14T22:13:21Z\",\"End\":"
		  "\"2023-11-14T22:13:21.05Z\",\"ExitCode\":-1,\"Output\":"
		  "\"Health check exceeded timeout (1s): half\"},") != NULL);
	OK(strstr(buf_cstr(&body), "\"ExitCode\":1,\"Output\":\"looking\\n"
				   "disk is full\\n\"}]}") != NULL);
	buf_fini(&body);
	die(&h); /* the reason survives a restart of the daemon */
	boot(&h);
	report_full(&h, &found);
	scan_done(&h);
	EQ_STR(status(&h)->err,
	       "task: non-zero exit (143): unhealthy: disk is full");
	fini(&h);
}

T(a_task_with_a_health_check_is_running_once_healthy)
{
	struct host h;

	init(&h);
	h.task = checked_task();
	run(&h, h.task);
	EQ(status(&h)->state, TASK_STARTING);
	EQ_STR(status(&h)->health, "starting");
	EQ(agent_deadline(h.a), h.now.mono_ms + 1000);
	probe_result(&h, 0);
	EQ(status(&h)->state, TASK_RUNNING);
	EQ_STR(status(&h)->health, "healthy");
	probe_result(&h, 1);
	OK(status(&h) == NULL);
	probe_result(&h, 1);
	EQ_STR(status(&h)->health, "unhealthy");
	OK(order(&h, RUNNER_STOP) != NULL);
	exits(&h, "t1", 143);
	EQ(status(&h)->state, TASK_FAILED);
	EQ_STR(status(&h)->err,
	       "task: non-zero exit (143): unhealthy container: its check "
	       "prints nothing, and fails with status 1");
	fini(&h);
}

/* A running task is assigned again if it gets a route, or is rescued. */
T(a_health_check_survives_the_task_object_that_it_came_from)
{
	struct task *first;
	struct host h;

	init(&h);
	h.task = checked_task();
	first = object_clone(h.task);
	agent_assign(h.a, first, h.now);
	drain(&h);
	report(&h, "t1", RUNNER_PREPARED);
	report(&h, "t1", RUNNER_STARTED);
	h.task->rescued_at = h.now.wall_ns;
	assign(&h, h.task);
	first->spec.container->healthcheck->test.v[1] = "freed memory";
	wait_ms(&h, 1000);
	EQ_STR(order(&h, RUNNER_PROBE)->command, check_cmd[1]);
	object_unref(first);
	fini(&h);
}

static void
freeze(struct host *h, bool frozen)
{
	struct runner_report r = { .event = RUNNER_FROZEN,
				   .task_id = "t1",
				   .frozen = frozen };

	agent_freeze(h->a, "t1", frozen, h->now);
	drain(h);
	OK(order(h, RUNNER_FREEZE) != NULL);
	report_full(h, &r);
}

T(a_paused_container_is_not_checked)
{
	struct container_look l;
	struct host h;

	init(&h);
	h.task = checked_task();
	run(&h, h.task);
	probe_result(&h, 0);
	buf_clear(&h.reported);
	freeze(&h, true);
	EQ_STR(buf_cstr(&h.reported), "pause\n");
	OK(agent_look(h.a, "t1", &l) && l.runs && l.frozen);
	EQ(agent_deadline(h.a), UINT64_MAX);
	wait_ms(&h, 100000);
	EQ(h.count, 0);
	freeze(&h, false);
	EQ_STR(buf_cstr(&h.reported), "pause\nunpause\n");
	OK(agent_look(h.a, "t1", &l) && !l.frozen);
	probe_result(&h, 0);
	fini(&h);
}

T(a_pause_changes_the_message_only_of_a_running_task)
{
	struct host h;

	init(&h);
	h.task = checked_task();
	run(&h, h.task);
	EQ(status(&h)->state, TASK_STARTING);
	freeze(&h, true);
	OK(status(&h) == NULL);
	freeze(&h, false);
	probe_result(&h, 0);
	EQ(status(&h)->state, TASK_RUNNING);
	freeze(&h, true);
	EQ_STR(status(&h)->message, "paused");
	fini(&h);
}

T(a_paused_container_is_resumed_to_be_stopped)
{
	struct container_look l;
	struct host h;

	init(&h);
	h.task = task_new("t1", 0);
	run(&h, h.task);
	freeze(&h, true);
	agent_command(h.a, "t1", AGENT_STOP, NULL, -1, h.now);
	drain(&h);
	OK(order(&h, RUNNER_STOP) != NULL);
	OK(order(&h, RUNNER_FREEZE) > order(&h, RUNNER_STOP));
	exits(&h, "t1", 143);
	OK(agent_look(h.a, "t1", &l) && !l.frozen);
	fini(&h);
}

T(compose_mode_stops_an_unhealthy_task_only_to_replace_it)
{
	static const struct {
		const char *mode;
		struct restart_policy policy;
		bool is_stopped;
	} rows[] = {
		{ "compose", { .condition = RESTART_NONE }, false },
		{ "compose",
		  { .condition = RESTART_ON_FAILURE,
		    .max_attempts = { .set = true, .v = 2 } },
		  false },
		{ "compose", { .condition = RESTART_ON_FAILURE }, true },
		{ NULL, { .condition = RESTART_NONE }, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct host h;
		struct arena *a;

		init(&h);
		h.task = checked_task();
		a = object_arena(h.task);
		h.task->service_labels =
			kvs_with(&h.task->service_labels, a,
				 STACK_MEANING_LABEL, rows[i].mode);
		h.task->spec.restart =
			arena_dup(a, &rows[i].policy, sizeof(rows[i].policy));
		run(&h, h.task);
		probe_result(&h, 0);
		probe_result(&h, 1);
		probe_result(&h, 1);
		EQ(order(&h, RUNNER_STOP) != NULL, rows[i].is_stopped);
		EQ_STR(status(&h)->health, "unhealthy");
		if (!rows[i].is_stopped) {
			probe_result(&h, 0);
			EQ_STR(status(&h)->health, "healthy");
		}
		fini(&h);
	}
}

T(an_unhealthy_task_that_exits_with_0_has_failed)
{
	struct host h;

	init(&h);
	h.task = checked_task();
	run(&h, h.task);
	probe_result(&h, 1);
	probe_result(&h, 1);
	exits(&h, "t1", 0);
	EQ(status(&h)->state, TASK_FAILED);
	OK(str_starts(status(&h)->err, "task: unhealthy"));
	fini(&h);
}

/* It would count as running, and an update would continue. */
T(the_end_of_a_task_that_was_never_healthy_is_not_undone)
{
	struct host h;

	init(&h);
	h.task = checked_task();
	run(&h, h.task);
	exits(&h, "t1", 1);
	agent_alone(h.a, true, h.now);
	drain(&h);
	OK(!agent_restart_unreported(h.a, "t1", h.now));
	fini(&h);
}

T(the_images_health_check_is_the_default)
{
	struct healthcheck image = { .test = { check_cmd, 2 } };
	struct runner_report r = { .event = RUNNER_PREPARED,
				   .task_id = "t1",
				   .pid = 77,
				   .image_healthcheck = &image };
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	assign(&h, h.task);
	report_full(&h, &r);
	report(&h, "t1", RUNNER_STARTED);
	EQ(status(&h)->state, TASK_STARTING);
	EQ(agent_deadline(h.a), h.now.mono_ms + 30000);
	fini(&h);
}

T(an_image_is_in_use_by_name_and_id_until_the_task_ends)
{
	struct runner_image image = { .id = "sha256:01d" };
	struct runner_report r = { .event = RUNNER_PREPARED,
				   .task_id = "t1",
				   .pid = 77,
				   .image = &image };
	struct strings used;
	struct arena a = { 0 };
	struct host h;

	init(&h);
	h.task = task_new("t1", 1);
	assign(&h, h.task);
	agent_images(h.a, &a, &used);
	EQ(used.count, 1);
	EQ_STR(used.v[0], "whoami");
	report_full(&h, &r);
	report(&h, "t1", RUNNER_STARTED);
	agent_images(h.a, &a, &used);
	EQ(used.count, 2);
	EQ_STR(used.v[1], "sha256:01d");
	exits(&h, "t1", 0);
	agent_images(h.a, &a, &used);
	EQ(used.count, 0);
	arena_fini(&a);
	fini(&h);
}

T(a_volume_is_in_use_by_its_expanded_name)
{
	static struct mount mounts[] = {
		{ .type = MOUNT_VOLUME, .source = "d-{{.Task.Slot}}" },
		{ .type = MOUNT_BIND, .source = "/srv" },
		{ .type = MOUNT_VOLUME, .target = "/without/a/name" },
	};
	struct arena a = { 0 };
	struct kvs used;
	struct host h;

	init(&h);
	h.task = task_new("t1", 7);
	h.task->spec.container->mounts.v = mounts;
	h.task->spec.container->mounts.count = ARRAY_LEN(mounts);
	assign(&h, h.task);
	agent_volumes(h.a, &a, &used);
	EQ(used.count, 1);
	EQ_STR(used.v[0].key, "d-7");
	EQ_STR(used.v[0].value, "web.7.t1");
	arena_fini(&a);
	fini(&h);
}

T(a_late_probe_result_is_ignored)
{
	struct runner_report r = { .event = RUNNER_PROBED,
				   .task_id = "t1",
				   .probe_id = 99 };
	struct host h;

	init(&h);
	h.task = checked_task();
	run(&h, h.task);
	report_full(&h, &r);
	EQ(h.count, 0);
	fini(&h);
}
