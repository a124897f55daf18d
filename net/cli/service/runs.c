/* runs.c - "service run" and "service runs", and the flags for schedules.
 * Docker has none of these. */
#include "net/cli/service/runs.h"

#include <errno.h>

#include "core/base/str.h"
#include "core/model/schedule.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/service/progress.h"
#include "net/cli/tree.h"

#define EXIT_CODE_MAX 255

/* ---- the list ------------------------------------------------------------ */

enum { NUMBER, DUE, STARTED, AGO, DURATION, RESULT, TIMES, CODE, REASON };

static const struct column columns[] = {
	[NUMBER] = { "Number", "RUN", NULL, 0 },
	[DUE] = { "Due", "DUE", NULL, 0 },
	[STARTED] = { "Started", "STARTED", NULL, COLUMN_EXTRA },
	[AGO] = { "", "STARTED", NULL, COLUMN_SHOWN },
	[DURATION] = { "Duration", "DURATION", NULL, 0 },
	[RESULT] = { "Result", "RESULT", NULL, 0 },
	[TIMES] = { "Times", "TIMES", NULL, COLUMN_EXTRA },
	[CODE] = { "ExitCode", "EXIT CODE", NULL, COLUMN_EXTRA },
	[REASON] = { "Reason", "REASON", NULL, 0 },
};

static const char *
runs_path(struct cli *cli, struct arena *a, const char *service)
{
	return arena_printf(a, "/services/%s/runs", cli_escape(cli, service));
}

static const char *
number_text(struct arena *a, const json_t *run, const char *key)
{
	return arena_printf(a, "%lld", (long long)tree_i64(run, key));
}

/* In tenths of a second. */
static const char *
duration_text(struct arena *a, const json_t *run)
{
	const int64_t unit_ns = NS_PER_S / 10;
	char text[TIME_TEXT_MAX];

	if (tree_get(run, "Duration") == NULL)
		return "";
	duration_format(tree_i64(run, "Duration") / unit_ns * unit_ns, text);
	return arena_strdup(a, text);
}

static const char *
next_text(struct arena *a, const json_t *answer)
{
	const json_t *next = tree_get(answer, "Next");
	const char *text = "next runs at";

	if (json_is_true(tree_get(answer, "Paused")))
		return "the schedule is paused";
	if (json_array_size(next) == 0)
		return "no run is due; see: swarm problems";
	for (size_t i = 0; i < json_array_size(next); i++)
		text = arena_printf(
			a, "%s%s %s", text, i > 0 ? "," : "",
			str_or(json_string_value(json_array_get(next, i)), ""));
	return cli_clean(a, text);
}

const char *
runs_next_text(struct cli *cli, const char *service_id)
{
	struct arena *a = &cli->arena;
	json_t *answer = NULL;
	const char *text;
	struct err e;

	if (cli_get(cli, runs_path(cli, a, service_id), &answer, &e) < 0)
		return cli_clean(a, arena_printf(a,
						 "its next runs are not "
						 "known: %s",
						 e.msg));
	text = next_text(a, answer);
	json_decref(answer);
	return text;
}

static void
add_run(struct table *t, const json_t *run)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);
	int64_t started = tree_time(run, "Started");

	cell[NUMBER] = started != 0 ? number_text(a, run, "Number") : "";
	cell[DUE] = tree_str(run, "Due");
	cell[STARTED] = tree_str(run, "Started");
	cell[AGO] = started != 0 ? text_ago(t->cli, started) : "";
	cell[DURATION] = duration_text(a, run);
	cell[RESULT] = tree_str(run, "Result");
	cell[TIMES] = number_text(a, run, "Times");
	cell[CODE] = number_text(a, run, "ExitCode");
	cell[REASON] = tree_str(run, "Reason");
	if (tree_i64(run, "Times") > 1)
		cell[REASON] = arena_printf(a, "%s times: %s", cell[TIMES],
					    cell[REASON]);
}

static int
cmd_service_runs(struct cli *cli, const struct parsed *p)
{
	const char *format = flag_str(p, "format");
	const char *path = runs_path(cli, &cli->arena, p->args.v[0]);
	bool quiet = flag_bool(p, "quiet");
	json_t *answer = NULL, *run;
	struct err e = { 0 };
	struct table t;
	size_t i;
	int rc = table_fetch(cli, p, path, &answer, &e);

	if (rc != 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	json_array_foreach(tree_get(answer, "Runs"), i, run)
	{
		if (!quiet || tree_i64(run, "Number") != 0)
			add_run(&t, run);
	}
	rc = table_print(&t, format, quiet);
	if (*format == '\0' && !quiet)
		fprintf(cli->out, "\n%s: %s\n",
			cli_clean(&cli->arena, p->args.v[0]),
			next_text(&cli->arena, answer));
	table_fini(&t);
	json_decref(answer);
	return rc;
}

/* ---- a run --------------------------------------------------------------- */

struct waiting {
	struct wait wait;
	const char *service;
	int64_t number;
	bool quiet;
	const char *said; /* why the run is held up */
};

static const json_t *
find_run(const json_t *answer, int64_t number)
{
	const json_t *all = tree_get(answer, "Runs");

	for (size_t i = 0; i < json_array_size(all); i++)
		if (tree_i64(json_array_get(all, i), "Number") == number)
			return json_array_get(all, i);
	return NULL;
}

static void
print_once(struct waiting *w, const char *text)
{
	if (w->quiet || str_empty(text) || str_eq(text, w->said))
		return;
	w->said = arena_strdup(&w->wait.kept, text);
	fprintf(w->wait.cli->out, "%s\n", text);
}

static int
judge(struct waiting *w, const json_t *run, struct arena *a)
{
	const char *result = tree_str(run, "Result");
	const char *reason = cli_clean(a, tree_str(run, "Reason"));
	const char *it = arena_printf(a, "run %lld of %s", (long long)w->number,
				      w->service);
	int64_t code = tree_i64(run, "ExitCode");

	if (str_eq(result, "running")) {
		print_once(w, str_empty(reason)
				      ? arena_printf(a, "%s is running", it)
				      : reason);
		return WAIT_RUNNING;
	}
	if (str_eq(result, "succeeded")) {
		print_once(w, arena_printf(a, "%s succeeded after %s", it,
					   duration_text(a, run)));
		return CLI_OK;
	}
	(void)cli_fail(w->wait.cli, "%s %s: %s; see: swarm service logs %s", it,
		       run == NULL ? "ended" : "did not succeed",
		       run == NULL ? "its result is no longer kept" : reason,
		       w->service);
	return code > 0 && code <= EXIT_CODE_MAX ? (int)code : CLI_FAILED;
}

static int
poll_run(struct wait *wait, struct err *e)
{
	struct waiting *w = container_of(wait, struct waiting, wait);
	struct cli *cli = wait->cli;
	json_auto_t *answer = NULL;
	int r = cli_get(cli, runs_path(cli, &cli->arena, w->service), &answer,
			e);

	return r < 0 ? r : judge(w, find_run(answer, w->number), &cli->arena);
}

static int
cmd_service_run(struct cli *cli, const struct parsed *p)
{
	const char *service = p->args.v[0], *ref = cli_escape(cli, service);
	struct waiting w = {
		{ cli, poll_run,
		  .see = arena_printf(&cli->arena, "swarm service runs %s",
				      service) },
		cli_clean(&cli->arena, service),
		.quiet = flag_bool(p, "quiet"),
	};
	owned(buf_fini) struct buf body = { 0 };
	json_auto_t *answer = NULL;
	struct err e;

	if (cli_ask(cli, "POST",
		    arena_printf(&cli->arena, "/services/%s/run", ref), NULL,
		    &body, &e) < 0)
		return cli_fail_err(cli, &e);
	answer = json_loads(buf_cstr(&body), 0, NULL);
	w.number = tree_i64(answer, "Number");
	if (flag_bool(p, "detach"))
		fprintf(cli->out, "%lld\n", (long long)w.number);
	else if (tree_bool(answer, "HasSchedule"))
		return wait_run(&w.wait, WAIT_BY_SIGNAL);
	return progress_follow(cli, p, ref, WAIT_BY_SIGNAL);
}

const struct command runs_commands[] = {
	{ "service run", NULL, "[OPTIONS] SERVICE",
	  "Run a job now, and wait for its result", "swarm service run backup",
	  FLAGS(DETACH("the run has finished"), NO_PROGRESS), 1, 1, 0,
	  cmd_service_run },
	{ "service runs", NULL, "[OPTIONS] SERVICE",
	  "List the past and next runs of a job with a schedule",
	  "swarm service runs --filter result=failed backup",
	  FLAGS(FILTER('f', "result"), LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL,
		     "Print only the numbers of the runs")),
	  1, 1, 0, cmd_service_runs },
	{ 0 },
};
