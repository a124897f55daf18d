/* jobs.c - see jobs.h. */
#include "net/cli/backup/jobs.h"

#include <errno.h>
#include <string.h>

#include "core/base/hash.h"
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/protocol/http_text.h"
#include "net/cli/format.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define SEE "swarm backup jobs"
#define LOOK_MS 50
#define FETCH_LOOK_MS 20
#define LOOKS_PER_SHOW 10
#define LOOKS_PER_LINE 200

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

/* Each frame is one line. Only the last line confirms that the output is
 * complete. */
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
			       "the output of restic is truncated: try again");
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
		(void)read_lines(
			cli,
			cli_path(cli, task_path(cli, job, "/logs"),
				 &(struct params){ .out = true, .tail = "10" }),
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
		       : "in progress";
}

/* ---- waiting ------------------------------------------------------------- */

struct waiting {
	struct wait wait;
	const char *path;  /* the route that is polled */
	const char *shown; /* the path of the jobs to show; or NULL */
	json_t *answer;	   /* the last one */
	unsigned looks, shown_at;
	uint64_t words; /* a hash of the text shown then, without numbers */
};

static void
waiting_fini(struct waiting *w)
{
	json_decref(w->answer);
}

static int
refresh(struct waiting *w, struct err *e)
{
	json_decref(w->answer);
	w->answer = NULL;
	return cli_get(w->wait.cli, w->path, &w->answer, e);
}

/* Without a terminal, each update prints a new line, so updates are
 * rate-limited, and more so if only the numbers have changed. */
static bool
is_worth_showing(struct waiting *w, const char *text)
{
	uint64_t words = HASH_BEGIN;

	for (; *text != '\0'; text++)
		if (strchr("0123456789.", *text) == NULL)
			words = hash_add(words, text, 1);
	if (!w->wait.cli->out_tty && w->shown_at != 0 &&
	    w->looks - w->shown_at <
		    (words == w->words ? LOOKS_PER_LINE : LOOKS_PER_LINE / 2))
		return false;
	w->words = words;
	w->shown_at = w->looks;
	return true;
}

/* Returns WAIT_RUNNING. */
static int
show(struct waiting *w)
{
	struct cli *cli = w->wait.cli;
	owned(buf_fini) struct buf text = { 0 };
	json_auto_t *jobs = NULL;
	struct err ignored;

	if (w->shown == NULL || ++w->looks % LOOKS_PER_SHOW != 0 ||
	    cli_get(cli, w->shown, &jobs, &ignored) < 0)
		return WAIT_RUNNING;
	for (size_t i = 0; i < json_array_size(jobs); i++) {
		const json_t *j = json_array_get(jobs, i);

		if (!has_ended(j))
			buf_printf(&text, "%s: %s\n", backup_word(cli, j),
				   backup_status(cli, j));
	}
	if (is_worth_showing(w, buf_cstr(&text)))
		screen_show(&w->wait.screen,
			    cli_clean(&cli->arena, buf_cstr(&text)),
			    &cli->arena);
	return WAIT_RUNNING;
}

static int
poll_run(struct wait *wait, struct err *e)
{
	struct waiting *w = container_of(wait, struct waiting, wait);
	const int r = refresh(w, e);

	for (size_t i = 0; i < json_array_size(w->answer); i++)
		if (!has_ended(json_array_get(w->answer, i)))
			return show(w);
	screen_show(&wait->screen, "", &wait->cli->arena);
	if (r == 0 && json_array_size(w->answer) == 0)
		return err_set(
			e, WAIT_FAILED,
			"the job was removed, so its result is not known");
	return r;
}

static struct waiting
waiting_for(struct cli *cli, const char *run, bool shows)
{
	const char *path = cli_path(cli, "/backups/jobs",
				    &(struct params){ .backup_run = run });

	return (struct waiting){ { cli, poll_run, SEE, .pause_ms = LOOK_MS },
				 path,
				 .shown = shows ? path : NULL };
}

static int
report_failure(struct cli *cli, const json_t *of, const char *verb)
{
	return cli_fail(cli, "%s: the %s failed: %s", backup_word(cli, of),
			verb, tree_str(of, "Err"));
}

int
backup_await(struct cli *cli, const struct parsed *p, const char *run)
{
	bool shows = !flag_bool(p, "quiet");
	owned(waiting_fini) struct waiting w = waiting_for(cli, run, shows);
	int rc = flag_bool(p, "detach") ? CLI_OK
					: wait_run(&w.wait, WAIT_BY_SIGNAL);

	for (size_t i = 0; i < json_array_size(w.answer); i++) {
		const json_t *j = json_array_get(w.answer, i);

		if (!str_empty(tree_str(j, "Err")))
			rc = report_failure(cli, j, tree_str(j, "Verb"));
		else if (shows)
			cli_put(cli->out, arena_printf(&cli->arena, "%s: %s\n",
						       backup_word(cli, j),
						       tree_str(j, "Result")));
	}
	return rc;
}

/* Without a target, there is nothing to recover. */
static int
poll_recovery(struct wait *wait, struct err *e)
{
	struct waiting *w = container_of(wait, struct waiting, wait);
	const int r = refresh(w, e);
	const json_t *all = tree_get(w->answer, "Series");

	for (size_t i = 0; i < json_array_size(all); i++)
		if (tree_bool(json_array_get(all, i), "Lost") &&
		    tree_i64(json_array_get(all, i), "Failures") == 0)
			return show(w);
	screen_show(&wait->screen, "", &wait->cli->arena);
	return r == -ENOENT ? CLI_OK : r;
}

int
backup_await_recovery(struct cli *cli)
{
	owned(waiting_fini) struct waiting w = { { cli, poll_recovery, SEE,
						   .pause_ms = LOOK_MS },
						 "/backups/target",
						 .shown = "/backups/jobs" };
	int rc = wait_run(&w.wait, WAIT_BY_SIGNAL);
	const json_t *all = tree_get(w.answer, "Series");

	for (size_t i = 0; i < json_array_size(all); i++)
		if (tree_bool(json_array_get(all, i), "Lost"))
			rc = report_failure(
				cli, json_array_get(all, i),
				"restore (which the cluster will retry)");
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
	cli_put_warnings(cli, tree);
	json_decref(tree);
	return r;
}

static int
start(struct cli *cli, const struct backup_request *r, bool is_detached,
      const char **ret_run, struct err *e)
{
	owned(buf_fini) struct buf body = { .secret = true };

	model_json_write(&backup_request_type, r, &body);
	return backup_post(
		cli,
		cli_path(cli, "/backups/jobs",
			 &(struct params){ .detached = is_detached }),
		buf_cstr(&body), ret_run, e);
}

int
backup_do(struct cli *cli, const struct parsed *p,
	  const struct backup_request *r)
{
	const char *run = NULL;
	struct err e;

	return start(cli, r, flag_bool(p, "detach"), &run, &e) < 0
		       ? cli_fail_err(cli, &e)
		       : backup_await(cli, p, run);
}

int
backup_start(struct cli *cli, const struct backup_request *r,
	     const char **ret_run, struct err *e)
{
	return start(cli, r, false, ret_run, e);
}

/* If that fails, the leader removes the job later. */
static void
remove_job(struct cli *cli, const char *id)
{
	owned(buf_fini) struct buf answer = { 0 };
	struct err ignored;

	(void)cli_ask(cli, "DELETE",
		      arena_printf(&cli->arena, "/backups/jobs/%s",
				   cli_escape(cli, id)),
		      NULL, &answer, &ignored);
}

static int
read_output(struct cli *cli, const char *run, const char *prefix,
	    struct strings *ret, struct err *e)
{
	owned(waiting_fini) struct waiting w =
		waiting_for(cli, run, cli->out_tty);
	int code = wait_until(&w.wait, e);
	const json_t *j = json_array_get(w.answer, 0);

	if (code == 0 && !str_empty(tree_str(j, "Err")))
		code = err_set(e, -EIO, "%s: %s", backup_word(cli, j),
			       tree_str(j, "Err"));
	if (code == 0)
		code = read_lines(cli,
				  cli_path(cli, task_path(cli, j, "/logs"),
					   &(struct params){ .out = true }),
				  prefix, ret, e);
	if (code == 0)
		remove_job(cli, tree_str(j, "ID"));
	return code;
}

int
backup_query(struct cli *cli, const struct backup_request *r,
	     const char *prefix, struct strings *ret, struct err *e)
{
	const char *run = NULL;

	return backup_start(cli, r, &run, e)
		       ?: read_output(cli, run, prefix, ret, e);
}

/* ---- lists --------------------------------------------------------------- */

/* Returns the next word of the text, and advances it. */
static const char *
next_word(const char **text, struct arena *a)
{
	const size_t len = strcspn(*text, " ");
	const char *word = arena_strndup(a, *text, len);

	*text += len + ((*text)[len] == ' ');
	return word;
}

/* A number or time that cannot be read stays unknown. */
static void
read_listed(const char *line, struct backup_listing *to, struct arena *a)
{
	struct backup_listed *b = to->count > 0 ? &to->v[to->count - 1] : NULL;
	const char *rest = line;

	(void)next_word(&rest, a);
	if (str_starts(line, BACKUP_SAYS_SNAPSHOT)) {
		b = array_push(to, a);
		*b = (struct backup_listed){ next_word(&rest, a),
					     .origin = "" };
		(void)time_parse(rest, &b->time);
	} else if (b != NULL && str_starts(line, BACKUP_SAYS_ORIGIN)) {
		b->origin = rest;
	} else if (b != NULL && str_starts(line, BACKUP_SAYS_RUN)) {
		(void)str_to_u64(next_word(&rest, a), &b->writer);
		(void)str_to_u64(next_word(&rest, a), &b->revision);
		b->run = rest;
	}
}

int
backup_read_listing(struct cli *cli, const char *run,
		    struct backup_listing *ret, struct err *e)
{
	struct strings lines = { 0 };
	const int r = read_output(cli, run, "", &lines, e);

	for (uint32_t i = 0; r == 0 && i < lines.count; i++)
		read_listed(lines.v[i], ret, &cli->arena);
	return r;
}

/* ---- files --------------------------------------------------------------- */

struct fetching {
	struct waiting w;
	struct backup_fetcher *ret;
};

static bool
has_fetched(struct cli *cli, const json_t *job)
{
	struct strings lines = { 0 };
	struct err ignored;

	(void)read_lines(cli,
			 cli_path(cli, task_path(cli, job, "/logs"),
				  &(struct params){ .out = true, .tail = "1" }),
			 BACKUP_SAYS_READY, &lines, &ignored); /* it runs */
	return lines.count > 0;
}

static int
poll_fetch(struct wait *wait, struct err *e)
{
	struct fetching *f = container_of(wait, struct fetching, w.wait);
	struct cli *cli = wait->cli;
	const int r = poll_run(wait, e);
	const json_t *job = json_array_get(f->w.answer, 0);
	json_auto_t *task = NULL;
	const char *id;

	if (job != NULL && f->ret->job_id == NULL)
		f->ret->job_id = arena_strdup(&wait->kept, tree_str(job, "ID"));
	if (r == 0)
		return err_set(
			e, WAIT_FAILED, "%s",
			str_or(tree_str(job, "Err"),
			       "the job has ended too early: try again"));
	if (r != WAIT_RUNNING || str_empty(tree_str(job, "TaskID")) ||
	    !has_fetched(cli, job) ||
	    cli_get(cli, task_path(cli, job, ""), &task, e) < 0)
		return r;
	id = tree_str(task, "Status.ContainerStatus.ContainerID");
	if (str_empty(id))
		return r;
	f->ret->container_id = arena_strdup(&wait->kept, id);
	screen_show(&wait->screen, "", &cli->arena);
	return CLI_OK;
}

/* Ctrl-C takes effect after the job was removed. */
int
backup_fetcher_start(struct cli *cli, const struct backup_request *r,
		     struct backup_fetcher *ret, struct err *e)
{
	const char *run = NULL;
	struct fetching f;
	sigset_t before;
	int code;

	wait_block_signals(&before);
	code = backup_start(cli, r, &run, e);
	f = (struct fetching){ waiting_for(cli, run, cli->out_tty), ret };
	f.w.wait.poll = poll_fetch;
	f.w.wait.pause_ms = FETCH_LOOK_MS;
	code = code ?: wait_until(&f.w.wait, e);
	waiting_fini(&f.w);
	if (code < 0)
		backup_fetcher_end(cli, ret);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	return code;
}

void
backup_fetcher_end(struct cli *cli, const struct backup_fetcher *f)
{
	if (f->job_id != NULL)
		remove_job(cli, f->job_id);
}

/* ---- flags --------------------------------------------------------------- */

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
