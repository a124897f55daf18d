/* jobs.c - see jobs.h. */
#include "net/cli/backup/jobs.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <time.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/protocol/http_text.h"
#include "net/cli/format.h"
#include "net/cli/screen.h"
#include "net/cli/tree.h"

#define LOOK_MS 50
#define LOOKS_PER_SHOW 10
/* In a row: a daemon restarts, or a leader is elected. */
#define MISSES_MAX 600

/* ---- words --------------------------------------------------------------- */

const char *
backup_word(struct cli *cli, const json_t *of)
{
	const char *kind = tree_str(of, "Of.Kind");
	const char *name = str_or(tree_str(of, "As"), tree_str(of, "Of.Name"));

	if (str_eq(kind, "state"))
		return "state";
	if (str_eq(kind, "image"))
		name = text_image(&cli->arena, name);
	return arena_printf(&cli->arena, "%s %s",
			    *name == '/' ? "folder" : kind, name);
}

const char *
backup_age(struct cli *cli, const json_t *series)
{
	const char *age = "none yet";

	if (series == NULL)
		return "";
	if (tree_time(series, "GoodAt") != TIME_ZERO)
		age = text_lower(text_ago(cli, tree_time(series, "GoodAt")),
				 &cli->arena);
	if (tree_bool(series, "Known.Damaged"))
		return arena_printf(&cli->arena, "%s, damaged", age);
	return arena_printf(&cli->arena, "%s%s", age,
			    tree_i64(series, "Failures") > 0 ? ", failing"
							     : "");
}

static bool
collect(void *ctx, const void *p, size_t len)
{
	buf_put(ctx, p, len);
	return true;
}

/* Each frame is one line. Only the last line says that none is missing. */
static int
read_lines(struct cli *cli, const char *path, const char *prefix,
	   struct strings *ret, struct err *e)
{
	owned(buf_fini) struct buf log = { 0 }, refusal = { 0 };
	const struct http_exchange x = { "GET", path, .piece = collect,
					 .ctx = &log };
	int r = cli_exchange(cli, &x, &refusal, e);
	const char *line = "";

	for (size_t at = 0, len; r == 0 && log.len - at > OUTPUT_HEAD;
	     at += len) {
		len = min_u64(output_head_len(log.p + at),
			      log.len - at - OUTPUT_HEAD);
		at += OUTPUT_HEAD;
		line = arena_strndup(&cli->arena, log.p + at, len - (len > 0));
		if (str_starts(line, prefix))
			*array_push(ret, &cli->arena) = line + strlen(prefix);
	}
	if (r == 0 && !str_starts(line, BACKUP_SAYS_DONE))
		return err_set(e, -EIO,
			       "the output of restic is cut off: try again");
	return r;
}

static const char *
task_path(struct cli *cli, const json_t *job, const char *rest)
{
	return arena_printf(&cli->arena, "/tasks/%s%s",
			    cli_escape(cli, tree_str(job, "TaskID")), rest);
}

static const char *
restic_status(struct cli *cli, const json_t *job)
{
	struct strings lines = { 0 };
	json_t *task = NULL;
	struct err ignored;
	const char *text;

	if (str_empty(tree_str(job, "TaskID")) ||
	    cli_get(cli, task_path(cli, job, ""), &task, &ignored) < 0)
		return "starting";
	text = arena_strdup(&cli->arena,
			    str_or(tree_str(task, "Status.Err"),
				   tree_str(task, "Status.Message")));
	if (str_eq(tree_str(task, "Status.State"), "running") &&
	    !tree_bool(task, "Status.Lost"))
		(void)read_lines(cli,
				 task_path(cli, job, "/logs?stdout=1&tail=10"),
				 BACKUP_SAYS_PROGRESS, &lines, &ignored);
	json_decref(task);
	return lines.count > 0 ? lines.v[lines.count - 1] : text;
}

static bool
has_ended(const json_t *job)
{
	return str_eq(tree_str(job, "Phase"), "ended");
}

const char *
backup_status(struct cli *cli, const json_t *job)
{
	const char *err = tree_str(job, "Err"), *waits = tree_str(job, "Waits");

	if (has_ended(job))
		return str_or(err, tree_str(job, "Result"));
	if (*waits != '\0')
		return arena_printf(&cli->arena, "waiting for %s", waits);
	if (*err != '\0')
		return "ending";
	return str_eq(tree_str(job, "Phase"), "restic")
		       ? restic_status(cli, job)
		       : "under way";
}

/* ---- waiting ------------------------------------------------------------- */

struct waiting {
	const char *path; /* the route that is polled */
	bool (*is_over)(const json_t *answer);
	const char *shown; /* the path of the jobs to show; or NULL */
};

/* A wait of hours must not fill the command's arena. */
static void
show(struct screen *s, const char *path)
{
	struct cli *cli = s->cli;
	const struct arena kept = cli->arena;
	owned(buf_fini) struct buf text = { 0 };
	json_t *jobs = NULL;
	struct err ignored;

	arena_init(&cli->arena);
	(void)cli_get(cli, path, &jobs, &ignored); /* then nothing is shown */
	for (size_t i = 0; i < json_array_size(jobs); i++) {
		const json_t *j = json_array_get(jobs, i);

		if (!has_ended(j))
			buf_printf(&text, "%s: %s\n", backup_word(cli, j),
				   backup_status(cli, j));
	}
	screen_show(s, cli_clean(&cli->arena, buf_cstr(&text)), &cli->arena);
	json_decref(jobs);
	arena_fini(&cli->arena);
	cli->arena = kept;
}

static int
rest(struct err *e)
{
	sigset_t pending;

	(void)nanosleep(&(struct timespec){ 0, LOOK_MS * NS_PER_MS }, NULL);
	sigemptyset(&pending);
	return sigpending(&pending) == 0 && !sigisemptyset(&pending)
		       ? err_set(e, -EINTR, "interrupted")
		       : 0;
}

/* Returns the last answer, which the caller releases. */
static int
wait_for(struct cli *cli, const struct waiting *w, json_t **ret, struct err *e)
{
	owned(screen_fini) struct screen s = { .cli = cli };
	int r = 0;

	for (unsigned looks = 1, misses = 0; r == 0; looks++) {
		r = cli_get(cli, w->path, ret, e);
		misses = r == 0 ? 0
				: misses + (r == -EAGAIN ? MISSES_MAX / 4 : 1);
		if (r == 0 ? w->is_over(*ret)
			   : r == -ENOENT || misses >= MISSES_MAX)
			break;
		json_decref(*ret);
		*ret = NULL;
		if (w->shown != NULL && looks % LOOKS_PER_SHOW == 0)
			show(&s, w->shown);
		r = rest(e);
	}
	screen_show(&s, "", &cli->arena);
	return r;
}

static bool
all_have_ended(const json_t *jobs)
{
	for (size_t i = 0; i < json_array_size(jobs); i++)
		if (!has_ended(json_array_get(jobs, i)))
			return false;
	return true;
}

static int
wait_for_run(struct cli *cli, const char *run, bool shows, json_t **ret,
	     struct err *e)
{
	const char *path = cli_path(cli, "/backups/jobs", "run", run, NULL);
	int r = wait_for(
		cli,
		&(struct waiting){ path, all_have_ended, shows ? path : NULL },
		ret, e);

	if (r == 0 && json_array_size(*ret) == 0)
		return err_set(
			e, -ENOENT,
			"the job was removed, so its result is not known");
	return r;
}

static int
tell_failure(struct cli *cli, const json_t *of, const char *verb)
{
	return cli_fail(cli, "%s: the %s failed: %s", backup_word(cli, of),
			verb, tree_str(of, "Err"));
}

int
backup_await(struct cli *cli, const struct parsed *p, const char *run)
{
	bool shows = !flag_bool(p, "quiet");
	json_t *jobs = NULL;
	int rc = CLI_OK;
	struct err e;

	if (!flag_bool(p, "detach") &&
	    wait_for_run(cli, run, shows, &jobs, &e) < 0)
		rc = cli_fail(cli,
			      "%s; \"swarm backup jobs\" shows what goes on",
			      e.msg);
	for (size_t i = 0; i < json_array_size(jobs); i++) {
		const json_t *j = json_array_get(jobs, i);

		if (!str_empty(tree_str(j, "Err")))
			rc = tell_failure(cli, j, tree_str(j, "Verb"));
		else if (shows)
			cli_put(cli->out, arena_printf(&cli->arena, "%s: %s\n",
						       backup_word(cli, j),
						       tree_str(j, "Result")));
	}
	json_decref(jobs);
	return rc;
}

static bool
is_recovered(const json_t *target)
{
	const json_t *all = tree_get(target, "Series");

	for (size_t i = 0; i < json_array_size(all); i++)
		if (tree_bool(json_array_get(all, i), "Lost") &&
		    tree_i64(json_array_get(all, i), "Failures") == 0)
			return false;
	return true;
}

int
backup_await_recovery(struct cli *cli)
{
	const struct waiting w = { "/backups/target", is_recovered,
				   "/backups/jobs" };
	json_t *target = NULL;
	struct err e;
	int r = wait_for(cli, &w, &target, &e);
	const json_t *all = tree_get(target, "Series");
	int rc = r == 0 || r == -ENOENT ? CLI_OK : cli_fail_err(cli, &e);

	for (size_t i = 0; i < json_array_size(all); i++)
		if (tree_bool(json_array_get(all, i), "Lost"))
			rc = tell_failure(
				cli, json_array_get(all, i),
				"restore, which the cluster tries again,");
	json_decref(target);
	return rc;
}

/* ---- requests ------------------------------------------------------------ */

int
backup_post(struct cli *cli, const char *path, const char *body,
	    const char **ret_run, struct err *e)
{
	owned(buf_fini) struct buf answer = { 0 };
	int r = cli_ask(cli, "POST", path, body, &answer, e);
	json_t *tree = json_loads(buf_cstr(&answer), 0, NULL);

	if (r == 0)
		*ret_run = arena_strdup(&cli->arena, tree_str(tree, "Run"));
	json_decref(tree);
	return r;
}

static int
start(struct cli *cli, const struct backup_request *r, const char **ret_run,
      struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };

	model_json_write(&backup_request_type, r, &body);
	return backup_post(cli, "/backups/jobs", buf_cstr(&body), ret_run, e);
}

int
backup_do(struct cli *cli, const struct parsed *p,
	  const struct backup_request *r)
{
	const char *run = NULL;
	struct err e;

	return start(cli, r, &run, &e) < 0 ? cli_fail_err(cli, &e)
					   : backup_await(cli, p, run);
}

int
backup_query(struct cli *cli, const struct backup_request *r,
	     const char *prefix, struct strings *ret, struct err *e)
{
	owned(buf_fini) struct buf answer = { 0 };
	json_t *jobs = NULL, *j;
	const char *run = NULL;
	struct err ignored;
	int code = start(cli, r, &run, e);

	if (code == 0)
		code = wait_for_run(cli, run, cli->out_tty, &jobs, e);
	j = json_array_get(jobs, 0);
	if (code == 0 && !str_empty(tree_str(j, "Err")))
		code = err_set(e, -EIO, "%s: %s", backup_word(cli, j),
			       tree_str(j, "Err"));
	if (code == 0)
		code = read_lines(cli, task_path(cli, j, "/logs?stdout=1"),
				  prefix, ret, e);
	if (code == 0) /* or else the leader removes it later */
		(void)cli_ask(cli, "DELETE",
			      arena_printf(&cli->arena, "/backups/jobs/%s",
					   cli_escape(cli, tree_str(j, "ID"))),
			      NULL, &answer, &ignored);
	json_decref(jobs);
	return code;
}

/* An ID has 8 or 64 digits, which no time in seconds has. */
int
backup_read_at(struct cli *cli, const struct parsed *p,
	       struct backup_request *r, struct err *e)
{
	const char *text = flag_str(p, "at");
	size_t len = strspn(text, "0123456789abcdef");

	if (text[len] == '\0' && (len == 8 || len == 64))
		r->snapshot = text;
	else if (flag_given(p, "at") &&
		 (!time_parse_moment(text, cli->clock_ns(cli), &r->at) ||
		  r->at <= 0))
		return err_set(
			e, -EINVAL,
			"invalid --at \"%.80s\": want a backup's ID, a time "
			"such as 2026-01-02T13:00, or an age such as 36h",
			text);
	return 0;
}
