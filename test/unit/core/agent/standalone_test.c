/* standalone_test.c - containers without a service, which their clients start
 * and stop. */
#include "core/agent/container_impl.h"
#include "test/unit/core/agent/host.h"

static struct host h;

static void
create_as(struct standalone how)
{
	struct task *t;

	init(&h);
	t = h.task = task_new("t1", 0);
	t->service_id = t->service_name = NULL;
	t->name = "db";
	t->standalone = arena_alloc(object_arena(t), sizeof(*t->standalone));
	*t->standalone = how;
	assign(&h, t);
	report(&h, "t1", RUNNER_PREPARED);
}

static void
create(int rerun, bool auto_remove)
{
	create_as((struct standalone){ .rerun = rerun,
				       .auto_remove = auto_remove });
}

static void
command(enum agent_command what)
{
	agent_command(h.a, "t1", what, NULL, -1, h.now);
	drain(&h);
}

static const char *
state(void)
{
	return container_state(local_task_find(h.a, "t1"));
}

/* It is prepared again from its own files, and started. */
static void
runs_again(void)
{
	OK(order(&h, RUNNER_REMOVE)->keep_files);
	report(&h, "t1", RUNNER_REMOVED);
	OK(order(&h, RUNNER_PREPARE) != NULL);
	report(&h, "t1", RUNNER_PREPARED);
	OK(order(&h, RUNNER_START) != NULL);
	report(&h, "t1", RUNNER_STARTED);
	EQ_STR(state(), "running");
}

T(it_waits_to_be_started)
{
	create(RERUN_NO, false);
	OK(order(&h, RUNNER_START) == NULL);
	EQ_STR(state(), "created");
	EQ(status(&h)->state, TASK_READY);
	command(AGENT_START);
	OK(order(&h, RUNNER_START) != NULL);
	report(&h, "t1", RUNNER_STARTED);
	EQ_STR(state(), "running");
	fini(&h);
}

T(after_its_end_it_can_be_started_again)
{
	struct container_look l;

	create(RERUN_NO, false);
	command(AGENT_START);
	report(&h, "t1", RUNNER_STARTED);
	exits(&h, "t1", 3);
	EQ_STR(state(), "exited");
	EQ(status(&h)->state, TASK_RUNNING); /* it keeps its addresses */
	EQ_STR(status(&h)->message, "exited (3)");
	OK(agent_look(h.a, "t1", &l) && !l.runs);
	EQ(l.exit_code, 3);
	wait_ms(&h, 100000);
	EQ(h.count, 0);
	command(AGENT_START);
	runs_again();
	command(AGENT_RESTART);
	OK(order(&h, RUNNER_STOP) != NULL);
	exits(&h, "t1", 143);
	runs_again();
	fini(&h);
}

T(its_policy_restarts_it)
{
	static const struct {
		int rerun, code;
		bool again;
	} rows[] = {
		{ RERUN_NO, 1, false },
		{ RERUN_ON_FAILURE, 1, true },
		{ RERUN_ON_FAILURE, 0, false },
		{ RERUN_ALWAYS, 0, true },
		{ RERUN_UNLESS_STOPPED, 0, true },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		create(rows[i].rerun, false);
		command(AGENT_START);
		report(&h, "t1", RUNNER_STARTED);
		exits(&h, "t1", rows[i].code);
		EQ_STR(state(), rows[i].again ? "restarting" : "exited");
		wait_ms(&h, 100);
		EQ(order(&h, RUNNER_REMOVE) != NULL, rows[i].again);
		if (rows[i].again)
			runs_again();
		fini(&h);
	}
}

T(a_client_that_stops_it_overrides_the_policy)
{
	create(RERUN_ALWAYS, false);
	command(AGENT_START);
	report(&h, "t1", RUNNER_STARTED);
	command(AGENT_STOP);
	exits(&h, "t1", 143);
	EQ_STR(state(), "exited");
	wait_ms(&h, 100000);
	EQ(h.count, 0);
	fini(&h);
}

T(the_managers_remove_one_that_is_not_to_stay)
{
	create(RERUN_NO, true);
	command(AGENT_START);
	report(&h, "t1", RUNNER_STARTED);
	exits(&h, "t1", 0);
	EQ(status(&h)->state, TASK_COMPLETE);
	agent_unassign(h.a, "t1", h.now);
	drain(&h);
	OK(!order(&h, RUNNER_REMOVE)->keep_files);
	fini(&h);
}

T(what_does_not_start_stays_and_says_why)
{
	struct runner_report r = { .event = RUNNER_FAILED,
				   .task_id = "t1",
				   .err = "no such program" };
	struct container_look l;

	create(RERUN_NO, false);
	command(AGENT_START);
	report_full(&h, &r);
	OK(agent_look(h.a, "t1", &l));
	EQ_STR(l.err, "no such program");
	exits(&h, "t1", 137);
	EQ_STR(state(), "created");
	OK(agent_look(h.a, "t1", &l));
	EQ(l.exit_code, 127);
	fini(&h);
}

/* Removed while its old files are kept for the next start: they go, too. */
T(a_removal_during_a_restart_leaves_no_files)
{
	create(RERUN_NO, false);
	command(AGENT_START);
	report(&h, "t1", RUNNER_STARTED);
	exits(&h, "t1", 0);
	command(AGENT_START);
	OK(order(&h, RUNNER_REMOVE)->keep_files);
	desire(&h, h.task, TASK_REMOVE);
	report(&h, "t1", RUNNER_REMOVED);
	OK(!order(&h, RUNNER_REMOVE)->keep_files);
	fini(&h);
}

T(the_host_was_restarted)
{
	static const struct {
		int rerun;
		bool runs;
	} rows[] = { { RERUN_NO, false }, { RERUN_UNLESS_STOPPED, true } };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		create(rows[i].rerun, false);
		command(AGENT_START);
		report(&h, "t1", RUNNER_STARTED);
		die(&h);
		boot(&h);
		scan_done(&h);
		EQ(order(&h, RUNNER_REMOVE) != NULL, rows[i].runs);
		EQ_STR(state(), rows[i].runs ? "restarting" : "exited");
		fini(&h);
	}
}

/* ---- containers that the managers no longer know ------------------------- */

static void
create_and_start(void)
{
	create(RERUN_ALWAYS, false);
	command(AGENT_START);
	report(&h, "t1", RUNNER_STARTED);
}

static void
becomes_kept(void)
{
	struct container_look l;

	OK(order(&h, RUNNER_STOP) != NULL);
	exits(&h, "t1", 143);
	OK(order(&h, RUNNER_REMOVE)->keep_files);
	report(&h, "t1", RUNNER_REMOVED);
	OK(agent_look(h.a, "t1", &l) && l.unknown && !l.runs);
	OK(agent_is_empty(h.a));
	wait_ms(&h, 100000);
	EQ(h.count, 0);
}

static void
is_forgotten_by_managers(void)
{
	agent_assign_all(h.a, NULL, 0, h.now);
	drain(&h);
	becomes_kept();
}

/* The daemon starts without its rows, and finds the files of the container. */
static void
boot_with_record(const struct buf *record)
{
	struct runner_report r = {
		.event = RUNNER_FOUND,
		.task_id = "t1",
		.phase = RUNNER_PHASE_FILES,
		.has_record = true,
		.record = { (const uint8_t *)record->p, record->len },
	};

	die(&h);
	for (size_t i = 0; i < ROWS_MAX; i++) {
		mem_free(h.rows[i].p);
		h.rows[i].p = NULL;
	}
	boot(&h);
	report_full(&h, &r);
	scan_done(&h);
}

T(its_files_stay_until_its_user_removes_it)
{
	create_and_start();
	is_forgotten_by_managers();
	agent_discard(h.a, "t1", h.now);
	drain(&h);
	OK(!order(&h, RUNNER_REMOVE)->keep_files);
	report(&h, "t1", RUNNER_REMOVED);
	OK(local_task_find(h.a, "t1") == NULL);
	fini(&h);
}

T(its_files_stay_when_the_node_leaves)
{
	create_and_start();
	agent_leave(h.a, h.now);
	drain(&h);
	becomes_kept();
	fini(&h);
}

T(it_can_run_again_if_the_managers_know_it_after_all)
{
	create_and_start();
	is_forgotten_by_managers();
	assign(&h, h.task);
	command(AGENT_START);
	runs_again();
	fini(&h);
}

T(its_record_replaces_its_row)
{
	owned(buf_fini) struct buf record = { 0 };

	create_and_start();
	OK(order(&h, RUNNER_RECORD) != NULL);
	kept_pack_record(local_task_find(h.a, "t1"), &record);
	boot_with_record(&record);
	OK(order(&h, RUNNER_REMOVE)->keep_files);
	report(&h, "t1", RUNNER_REMOVED);
	EQ_STR(state(), "exited");
	EQ_STR(local_task_find(h.a, "t1")->r.name, "db");
	fini(&h);
}

T(a_record_of_any_length_protects_the_files)
{
	owned(buf_fini) struct buf record = { 0 };

	create_and_start();
	kept_pack_record(local_task_find(h.a, "t1"), &record);
	while (record.len-- > 0) {
		boot_with_record(&record);
		OK(order(&h, RUNNER_REMOVE)->keep_files);
	}
	record.len = 0;
	fini(&h);
}

T(a_run_that_never_starts_it_leaves_nothing)
{
	for (int for_run = 0; for_run <= 1; for_run++) {
		create_as((struct standalone){ .for_run = for_run });
		wait_ms(&h, 59000);
		EQ(h.count, 0);
		wait_ms(&h, 1000);
		EQ(order(&h, RUNNER_STOP) != NULL, for_run);
		if (for_run) {
			exits(&h, "t1", 137);
			EQ(status(&h)->state, TASK_SHUTDOWN);
			agent_unassign(h.a, "t1", h.now);
			drain(&h);
			OK(!order(&h, RUNNER_REMOVE)->keep_files);
		}
		fini(&h);
	}
}

T(a_run_that_has_started_it_is_not_given_up)
{
	create_as((struct standalone){ .for_run = true });
	command(AGENT_START);
	report(&h, "t1", RUNNER_STARTED);
	exits(&h, "t1", 0);
	wait_ms(&h, 100000);
	EQ(h.count, 0);
	fini(&h);
}
