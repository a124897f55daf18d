/* progress_test.c - how a command waits for a service, and what it shows
 * meanwhile. */
#include "net/cli/service/progress.h"

#include "test/unit/net/cli/fake.h"
#include "test/unit/net/cli/objects.h"
#include "core/progress/progress_view.h"

#define TASKS_OF_S                                                             \
	"GET /tasks?filters=%7B%22service%22%3A%7B%22s%22%3Atrue%7D%2C%22"     \
	"_up-to-date%22%3A%7B%22true%22%3Atrue%7D%7D"

#define PAUSED                                                                 \
	"{\"ID\":\"" SERVICE_ID "\",\"Version\":{\"Index\":12},\"Spec\":{"     \
	"\"Name\":\"web\",\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":"     \
	"\"x\"}},\"Mode\":{\"Replicated\":{\"Replicas\":2}}},"                 \
	"\"UpdateStatus\":{\"State\":\"paused\",\"Message\":\"too bad\"}}"

static const struct fake_answer waiting[] = {
	{ "GET /services/s", 200, PAUSED, 0 },
	{ TASKS_OF_S, 200,
	  "[{\"ID\":\"a\",\"Slot\":1,\"Status\":{\"State\":\"running\"},"
	  "\"DesiredState\":\"running\"},{\"ID\":\"b\",\"Slot\":2,"
	  "\"Status\":{\"State\":\"pending\",\"Err\":\"no suitable node "
	  "(h\u00f6her)\"},\"DesiredState\":\"running\"}]",
	  0 },
	{ NULL, 0, NULL, 0 },
};

T(progress_shows_errors_of_tasks)
{
	static const struct {
		const char *name;
		bool terminal;
		int width, height;
		const char *want;
	} rows[] = {
		{ "no terminal: lines", false, 80, 24,
		  "overall progress: 1 out of 2 tasks\n"
		  "2/2: no suitable node (h\u00f6her)\n" },
		{ "a narrow terminal: no line wraps", true, 24, 24,
		  "overall progress: 1 ou\u2026\x1b[K\n"
		  "1/2: running   [=====>]\x1b[K\n"
		  "2/2: no suitable node \u2026\x1b[K\n"
		  "verify: waiting for ta\u2026\x1b[K\n\x1b[J" },
		{ "a low terminal: tasks are counted", true, 80, 4,
		  "overall progress: 1 out of 2 tasks\x1b[K\n"
		  "verify: waiting for tasks to run\x1b[K\n\x1b[J" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct fake f;

		T_ROW(rows[i].name);
		EQ(fake_run(&f, waiting, "version"), 1);
		free(f.out);
		free(f.err);
		f.cli.out = open_memstream(&f.out, &f.out_len);
		f.cli.err = open_memstream(&f.err, &f.err_len);
		f.cli.out_tty = rows[i].terminal;
		f.cli.width = rows[i].width;
		f.cli.height = rows[i].height;
		EQ(progress_wait(&f.cli, "s", PROGRESS_SHOW, CLI_OK), 1);
		fclose(f.cli.out);
		fclose(f.cli.err);
		EQ_STR(f.out, rows[i].want);
		EQ_STR(f.err, "service update paused: too bad\n");
		fake_fini(&f);
	}
}

/* The service may not run on the other nodes, so nothing waits for them. */
static const struct fake_answer everywhere[] = {
	{ "GET /services/s", 200,
	  "{\"ID\":\"s\",\"Spec\":{\"Name\":\"web\",\"Mode\":{\"Global\":{}},"
	  "\"TaskTemplate\":{\"ContainerSpec\":{\"Image\":\"x\"}},"
	  "\"UpdateConfig\":{\"Monitor\":1}}}",
	  0 },
	{ TASKS_OF_S, 200, "[]", 0 },
	{ TASKS_OF_S, 200,
	  "[{\"ID\":\"a\",\"NodeID\":\"n1\",\"Status\":{\"State\":"
	  "\"running\"},\"DesiredState\":\"running\"}]",
	  0 },
	{ NULL, 0, NULL, 0 },
};

static int64_t
advancing_clock(struct cli *cli)
{
	static int64_t now = FAKE_NOW;

	(void)cli;
	return now += NS_PER_S;
}

T(a_global_service_converges_when_all_suitable_nodes_run_it)
{
	struct fake f;

	EQ(fake_run(&f, everywhere, "version"), 1);
	free(f.out);
	f.cli.out = open_memstream(&f.out, &f.out_len);
	f.cli.err = stderr;
	f.cli.clock_ns = advancing_clock;
	EQ(progress_wait(&f.cli, "s", PROGRESS_SHOW, CLI_OK), 0);
	fclose(f.cli.out);
	EQ_STR(f.out, "overall progress: 0 out of 0 tasks\n"
		      "overall progress: 1 out of 1 tasks\n"
		      "verify: Service s converged\n");
	fake_fini(&f);
}

#define ON_NODE(id, node, state, desired)                                      \
	"{\"ID\":\"" id "\",\"NodeID\":\"" node                                \
	"\",\"Status\":{\"State\":\"" state "\"},\"DesiredState\":\"" desired  \
	"\"}"

/* The new tasks of the other nodes do not exist yet. */
static const struct fake_answer one_by_one[] = {
	{ "GET /services/s", 200,
	  "{\"ID\":\"s\",\"Spec\":{\"Name\":\"web\",\"Mode\":{\"Global\":{}}},"
	  "\"UpdateStatus\":{\"State\":\"updating\"}}",
	  0 },
	{ "GET /services/s", 200,
	  "{\"ID\":\"s\",\"Spec\":{\"Name\":\"web\",\"Mode\":{\"Global\":{}}},"
	  "\"UpdateStatus\":{\"State\":\"paused\",\"Message\":\"too bad\"}}",
	  0 },
	{ TASKS_OF_S, 200, "[" ON_NODE("a", "n1", "running", "running") "]",
	  0 },
	{ "GET /tasks?filters=%7B%22service%22%3A%7B%22s%22%3Atrue%7D%7D", 200,
	  "[" ON_NODE("a", "n1", "running", "running") "," ON_NODE(
		  "b", "n1", "shutdown",
		  "shutdown") "," ON_NODE("c", "n2", "running", "running") "]",
	  0 },
	{ NULL, 0, NULL, 0 },
};

T(an_update_of_a_global_service_counts_all_nodes)
{
	struct fake f;

	EQ(fake_run(&f, one_by_one, "version"), 1);
	free(f.out);
	free(f.err);
	f.cli.out = open_memstream(&f.out, &f.out_len);
	f.cli.err = open_memstream(&f.err, &f.err_len);
	EQ(progress_wait(&f.cli, "s", PROGRESS_SHOW, CLI_OK), 1);
	fclose(f.cli.out);
	fclose(f.cli.err);
	EQ_STR(f.out, "overall progress: 1 out of 2 tasks\n");
	EQ_STR(f.err, "service update paused: too bad\n");
	fake_fini(&f);
}

#define RETRIED(status)                                                        \
	"{\"ID\":\"s\",\"UpdatedAt\":\"2023-11-14T22:00:00Z\",\"Spec\":{"      \
	"\"Name\":\"web\",\"UpdateConfig\":{\"Monitor\":1}}" status "}"
#define OF_FIRST_TRY                                                           \
	"{\"ID\":\"a\",\"CreatedAt\":\"2023-11-14T21:00:00Z\",\"Slot\":1,"     \
	"\"Status\":{\"State\":\"failed\"},\"DesiredState\":\"shutdown\"}"

/* The failed task of the first try is there before the update begins. */
static const struct fake_answer second_try[] = {
	{ "GET /services/s", 200, RETRIED(""), 0 },
	{ "GET /services/s", 200,
	  RETRIED(",\"UpdateStatus\":{\"State\":\"completed\"}"), 0 },
	{ TASKS_OF_S, 200, "[" OF_FIRST_TRY "]", 0 },
	{ TASKS_OF_S, 200,
	  "[" OF_FIRST_TRY ",{\"ID\":\"b\",\"Slot\":1,\"CreatedAt\":"
	  "\"2023-11-14T22:00:01Z\",\"Status\":{\"State\":\"running\"},"
	  "\"DesiredState\":\"running\"}]",
	  0 },
	{ NULL, 0, NULL, 0 },
};

T(an_update_can_be_tried_again)
{
	struct fake f;

	EQ(fake_run(&f, second_try, "version"), 1);
	f.cli.out = stdout;
	f.cli.err = stderr;
	f.cli.clock_ns = advancing_clock;
	EQ(progress_wait(&f.cli, "s", PROGRESS_QUIET, CLI_OK), 0);
	fake_fini(&f);
}

#define ONE_TASK(state, desired, more)                                         \
	"[{\"ID\":\"a\",\"Slot\":1,\"Status\":{\"State\":\"" state "\"" more   \
	"},\"DesiredState\":\"" desired "\"}]"

static int64_t
clock_that_leaps(struct cli *cli)
{
	static int64_t now = FAKE_NOW;

	(void)cli;
	return now += 50 * NS_PER_S;
}

/* Waiting always ends with an exit status and the reason. */
T(waiting_for_a_service_ends)
{
	static const struct {
		const char *name, *service, *tasks;
		int exit_code;
		const char *says;
	} rows[] = {
		{ "completed", "", ONE_TASK("complete", "shutdown", ""), 0,
		  "web: 1 of its 1 tasks have exited, and its restart policy "
		  "does not restart them\n" },
		{ "failed for good", "", ONE_TASK("failed", "shutdown", ""), 1,
		  "web.1 failed, and its restart policy does not replace it; "
		  "see: swarm service ps web\n" },
		{ "failed before the change",
		  ",\"UpdatedAt\":\"2023-11-14T22:00:00Z\"",
		  ONE_TASK("failed", "shutdown", ""), 1,
		  "web.1 failed, and its restart policy does not replace it; "
		  "see: swarm service ps web\n" },
		{ "no node", "",
		  ONE_TASK("pending", "running",
			   ",\"Err\":\"no suitable node\""),
		  1,
		  "web.1 is still pending: no suitable node; see: swarm "
		  "service ps web\n" },
		{ "rolled back",
		  ",\"UpdateStatus\":{\"State\":\"rollback_completed\","
		  "\"Message\":\"too bad\"}",
		  ONE_TASK("running", "running", ""), 1,
		  "service update failed: too bad\n" },
		{ "rolled back, as somebody wished",
		  ",\"PreviousSpec\":{\"Name\":\"web\"},\"UpdateStatus\":{"
		  "\"State\":\"rollback_completed\"}",
		  ONE_TASK("running", "running", ""), 0, "" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char service[400];
		const struct fake_answer ends[] = {
			{ "GET /services/s", 200, service, 0 },
			{ TASKS_OF_S, 200, rows[i].tasks, 0 },
			{ NULL, 0, NULL, 0 },
		};
		struct fake f;

		T_ROW(rows[i].name);
		snprintf(service, sizeof(service),
			 "{\"ID\":\"s\",\"Spec\":{\"Name\":\"web\","
			 "\"UpdateConfig\":{\"Monitor\":1}}%s}",
			 rows[i].service);
		EQ(fake_run(&f, ends, "version"), 1);
		free(f.err);
		f.cli.err = open_memstream(&f.err, &f.err_len);
		f.cli.out = stdout;
		f.cli.clock_ns = clock_that_leaps;
		EQ(progress_wait(&f.cli, "s", PROGRESS_QUIET, CLI_OK),
		   rows[i].exit_code);
		fclose(f.cli.err);
		EQ_STR(f.err, rows[i].says);
		fake_fini(&f);
	}
}

T(a_failure_during_an_update_counts_when_it_is_seen_twice)
{
	struct progress_view v = { .wanted = 1,
				   .update_state = UPDATE_UPDATING,
				   .outcome.failure = "it has ended" };
	owned(arena_fini) struct arena a = { 0 };
	struct progress_clock c = { 0 };
	const char *text, *why;

	EQ(progress_judge(&c, &v, 1, &a, &text, &why), PROGRESS_WAITS);
	EQ(progress_judge(&c, &v, 2, &a, &text, &why), PROGRESS_FAILED);
	EQ_STR(why, "it has ended");
}

T(an_attempt_that_began_before_the_wait_is_awaited)
{
	struct progress_view v = { .wanted = 1,
				   .version = 1,
				   .outcome.failure = "it has ended",
				   .outcome.attempt_at = 7 };
	owned(arena_fini) struct arena a = { 0 };
	struct progress_clock c = { 0 };
	const char *text, *why;

	for (int64_t now = 1; now < 4; now++)
		EQ(progress_judge(&c, &v, now, &a, &text, &why),
		   PROGRESS_WAITS);
	v.outcome.attempt_at = 8;
	EQ(progress_judge(&c, &v, 4, &a, &text, &why), PROGRESS_FAILED);
}
