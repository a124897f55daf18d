/* follow.c - see follow.h. */
#include "net/cli/stack/follow.h"

#include <signal.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/stack/log_excerpt.h"
#include "core/protocol/deployment.h"
#include "net/cli/service/routes.h"
#include "net/cli/service/runs.h"
#include "net/cli/stack/stack.h"
#include "net/cli/volume/warnings.h"
#include "net/cli/wait.h"

/* How long an error may last, such as a network without a subnet, before it is
 * shown. */
#define PASSING_NS NS_PER_S
/* The progress of a pull is an "error" that changes all the time. */
#define SAY_AGAIN_NS (10 * NS_PER_S)
#define OBJECTION_NS (2 * NS_PER_S)
#define REDRAW_MS 400
#define LOG_EVERY_MS 2000 /* for a container that is starting */
/* The first start of a database usually takes less, and its log is noise. */
#define LOG_AFTER_NS (10 * NS_PER_S)
#define LOG_LINES 20
#define LOGS_MAX 4    /* containers at a time */
#define SIGNAL_MS 500 /* how soon a queued change notices a signal */
#define FRAME_HEAD 8  /* bytes before each piece of a log */

/* The last output about a service, without a terminal. */
struct line {
	const char *id, *said;
	const char *schedule;
	int64_t said_at, trouble_since;
	bool said_trouble;
	int64_t slow_since; /* when the leader first named its starting task */
	char logged_until[40]; /* the timestamp of its last log line */
};

struct follower {
	struct wait wait;
	const char *stack, *record;
	struct follow_style style;
	const struct strings *warnings; /* that were printed already */
	const struct stack_changes *changes;
	struct buf *answer; /* wanted of a pending request */
	char digest[32];
	uint64_t wait_ms; /* for the next question */
	LIST_OF(struct line) lines;
	const char *said_waits;
	int64_t waits_since;
	/* After the deployment has failed, record is that of its rollback. */
	struct entry_failure *failure;
	const char *retreat; /* why that rollback was undone; or NULL */
	int64_t logged_at;
	bool is_withdrawable; /* a signal cancels the pending request */
};

/* ---- requests ------------------------------------------------------------ */

static int
ask(struct cli *cli, const char *path, struct deployment *ret, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };

	return cli_ask(cli, "GET", path, NULL, &body, e)
		       ?: model_json_read(&deployment_type, body.p, body.len,
					  &cli->arena, ret, e);
}

static const char *
progress_path(struct cli *cli, const char *stack)
{
	return arena_printf(&cli->arena, "/stacks/%s/progress",
			    cli_escape(cli, stack));
}

int
follow_ask_stack(struct cli *cli, const char *stack, struct deployment *ret,
		 struct err *e)
{
	return ask(cli, progress_path(cli, stack), ret, e);
}

struct opt_u64
follow_ask_newest(struct cli *cli, const char *stack)
{
	struct deployment d = { 0 };
	struct err ignored;
	const int r = follow_ask_stack(cli, stack, &d, &ignored);

	return (struct opt_u64){ r == 0, d.newest };
}

const char *
follow_allow_queue(struct cli *cli, int64_t timeout_ns, const char *path)
{
	return cli_path(cli, path,
			&(struct params){
				.queue = true,
				.queue_timeout_ns = { timeout_ns > 0,
						      (uint64_t)timeout_ns } });
}

/* The leader answers when there is news. */
static int
ask_news(struct follower *f, struct deployment *ret, struct err *e)
{
	struct cli *cli = f->wait.cli;
	const int64_t left_ns =
		f->wait.began_ns + f->wait.timeout_ns - cli->clock_ns(cli);
	const bool is_live = f->style.shows_progress && cli->out_tty;
	uint64_t ms = f->wait_ms;
	int r;

	if (f->wait.timeout_ns != 0)
		ms = left_ns > 0 ? min_u64(ms, (uint64_t)(left_ns / NS_PER_MS))
				 : 0;
	r = ask(cli,
		cli_path(cli, progress_path(cli, f->stack),
			 &(struct params){
				 .record = f->record,
				 .since = f->digest,
				 .wait_ms = { ms > 0, ms },
				 .brief = !is_live,
				 .answer = f->answer != NULL,
			 }),
		ret, e);
	if (r < 0)
		return r;
	(void)snprintf(f->digest, sizeof(f->digest), "%s",
		       str_or(ret->digest, ""));
	f->wait_ms = DEPLOYMENT_WAIT_MS_MAX;
	f->wait.pause_ms = is_live ? REDRAW_MS : 0;
	return 0;
}

/* ---- a pending request --------------------------------------------------- */

static int
poll_pending(struct wait *w, struct err *e)
{
	struct follower *f = container_of(w, struct follower, wait);
	struct cli *cli = w->cli;
	struct deployment d;
	const int r = ask_news(f, &d, e);

	if (r < 0)
		return r;
	if (f->is_withdrawable)
		f->wait_ms = SIGNAL_MS;
	if (!str_empty(d.answer)) {
		buf_clear(f->answer);
		buf_puts(f->answer, d.answer);
		return CLI_OK;
	}
	if (d.result != ENTRY_RUNNING)
		return cli_fail(cli, "%s\nNothing was changed.",
				str_or(d.why, ""));
	if (!str_empty(d.waits) && !str_eq(d.waits, f->said_waits)) {
		fprintf(cli->err, "Waiting: %s\n",
			cli_clean(&cli->arena, d.waits));
		if (f->said_waits == NULL)
			fprintf(cli->err,
				"The change is queued, and starts even if the "
				"connection is lost. To cancel it, press "
				"Ctrl-C, or run: swarm stack cancel %s\n",
				cli_clean(&cli->arena, f->stack));
		f->said_waits = arena_strdup(&w->kept, d.waits);
	}
	return WAIT_RUNNING;
}

static void
withdraw(struct follower *f)
{
	struct cli *cli = f->wait.cli;
	owned(buf_fini) struct buf body = { 0 };
	const char *path = arena_printf(&cli->arena, "/stacks/%s/queue",
					cli_escape(cli, f->stack));
	struct err e;

	if (cli_ask(cli, "DELETE",
		    cli_path(cli, path,
			     &(struct params){ .record = f->record }),
		    NULL, &body, &e) == 0)
		fputs("The queued change was cancelled. Nothing was changed.\n",
		      cli->err);
	else
		(void)cli_fail(cli,
			       "The change could not be cancelled: %s; see: %s",
			       e.msg, f->wait.see);
	(void)fflush(cli->err);
}

/* A user or a pipeline that ends the command does not expect the change to
 * start later. SIGTERM still ends the process, once it is unblocked. */
static int
await_or_withdraw(struct follower *f)
{
	struct cli *cli = f->wait.cli;
	sigset_t both, interrupt, was;
	struct err e;
	int r;

	sigemptyset(&interrupt);
	sigaddset(&interrupt, SIGINT);
	both = interrupt;
	sigaddset(&both, SIGTERM);
	(void)fflush(cli->out);
	(void)sigprocmask(SIG_BLOCK, &both, &was);
	r = wait_until(&f->wait, &e);
	if (r == -EINTR) {
		withdraw(f);
		(void)sigtimedwait(&interrupt, NULL, &(struct timespec){ 0 });
	}
	(void)sigprocmask(SIG_SETMASK, &was, NULL);
	if (r >= 0 || r == -EINTR)
		return r >= 0 ? r : CLI_INTERRUPTED;
	(void)cli_fail_err(cli, &e);
	return cli_fail(cli, "The change may still start; see: %s",
			f->wait.see);
}

/* The leader enforces the timeout of a queued request. */
static int
await_pending(struct cli *cli, const char *stack, struct buf *body,
	      bool is_withdrawable)
{
	struct follower f = { { cli, poll_pending,
				.see = arena_printf(&cli->arena,
						    "swarm stack history %s",
						    stack) },
			      stack,
			      .answer = body,
			      .is_withdrawable = is_withdrawable };
	struct stack_answer answer = { 0 };
	struct err e;

	if (stack_read_answer(cli, body, &answer, &e) < 0)
		return cli_fail_err(cli, &e);
	if (!answer.is_pending)
		return CLI_OK;
	for (uint32_t i = 0; i < answer.warnings.count; i++)
		fprintf(cli->err, "%s\n",
			cli_clean(&cli->arena, answer.warnings.v[i]));
	f.record = answer.record;
	return is_withdrawable ? await_or_withdraw(&f)
			       : wait_run(&f.wait, CLI_INTERRUPTED);
}

int
follow_pending(struct cli *cli, const char *stack, struct buf *body)
{
	return await_pending(cli, stack, body, true);
}

int
follow_removal(struct cli *cli, const char *stack, struct buf *body)
{
	return await_pending(cli, stack, body, false);
}

/* ---- one line for each service ------------------------------------------- */

static struct line *
line_for(struct follower *f, const struct service_progress *p, uint32_t at)
{
	if (at < f->lines.count && str_eq(f->lines.v[at].id, p->id))
		return &f->lines.v[at];
	for (uint32_t i = 0; i < f->lines.count; i++)
		if (str_eq(f->lines.v[i].id, p->id))
			return &f->lines.v[i];
	*array_push(&f->lines, &f->wait.kept) =
		(struct line){ .id = arena_strdup(&f->wait.kept, p->id) };
	return &f->lines.v[f->lines.count - 1];
}

static const char *
activity_of(const struct follower *f, const struct service_progress *p)
{
	if (condition_is_settled(p->condition))
		return f->style.done_word;
	if (p->condition == CONDITION_FAILED)
		return "failed";
	if (!str_empty(p->detail))
		return p->detail;
	if (p->condition == CONDITION_VERIFYING)
		return "verifying that the tasks are stable";
	return p->running < p->wanted ? "waiting for tasks to run"
				      : "waiting for the update to finish";
}

static const char *
text_of(struct follower *f, const struct deployment *d, uint32_t at)
{
	const struct service_progress *p = &d->services.v[at];
	struct line *l = line_for(f, p, at);
	struct cli *cli = f->wait.cli;
	struct arena *a = &cli->arena;

	if (p->condition == CONDITION_STOPPED)
		return cli_clean(a, arena_printf(a, "%s: stopped", p->name));
	if (p->condition != CONDITION_SCHEDULED)
		return cli_clean(a, arena_printf(a, "%s: %llu/%llu %s", p->name,
						 (unsigned long long)p->running,
						 (unsigned long long)p->wanted,
						 activity_of(f, p)));
	if (l->schedule == NULL)
		l->schedule =
			arena_strdup(&f->wait.kept, runs_next_text(cli, p->id));
	return cli_clean(a, arena_printf(a, "%s: %s", p->name, l->schedule));
}

static bool
is_unremarkable(const struct follower *f, const struct service_progress *p)
{
	if (!f->style.is_brief || !condition_is_settled(p->condition) ||
	    p->condition == CONDITION_STOPPED)
		return false;
	for (uint32_t i = 0; i < f->changes->count; i++)
		if (p->condition == CONDITION_SCHEDULED &&
		    str_eq(f->changes->v[i].id, p->id))
			return f->changes->v[i].action == STACK_UNCHANGED;
	return true;
}

/* Prints a service when it has settled, or when its tasks have a persistent
 * error. It also prints the end of that error, so that a slow start is not
 * mistaken for a slow pull. */
static void
write_plain(struct follower *f, const struct deployment *d, uint32_t at)
{
	const struct service_progress *p = &d->services.v[at];
	const char *text = text_of(f, d, at);
	struct line *l = line_for(f, p, at);
	const int64_t now = f->wait.cli->clock_ns(f->wait.cli);

	l->trouble_since = str_empty(p->detail) ? 0 : l->trouble_since ?: now;
	if (str_eq(text, l->said) || p->condition == CONDITION_FAILED ||
	    (l->said == NULL && is_unremarkable(f, p)))
		return;
	if (!condition_is_settled(p->condition)) {
		if ((l->trouble_since == 0 && !l->said_trouble) ||
		    now - l->said_at < SAY_AGAIN_NS)
			return;
		if (now - l->trouble_since < PASSING_NS) {
			f->wait_ms = PASSING_NS / NS_PER_MS;
			return;
		}
	}
	l->said = arena_strdup(&f->wait.kept, text);
	l->said_at = now;
	l->said_trouble = l->trouble_since != 0;
	fprintf(f->wait.cli->out, "%s\n", text);
}

/* If the terminal is too small, the settled services come last. */
static void
draw(struct follower *f, const struct deployment *d)
{
	struct cli *cli = f->wait.cli;
	const bool fits = (int64_t)d->services.count < cli->height;
	owned(buf_fini) struct buf text = { 0 };

	for (int late = 0; late <= 1; late++)
		for (uint32_t i = 0; i < d->services.count; i++)
			if (!is_unremarkable(f, &d->services.v[i]) &&
			    late == (!fits &&
				     condition_is_settled(
					     d->services.v[i].condition)))
				buf_printf(&text, "%s\n", text_of(f, d, i));
	screen_show(&f->wait.screen, buf_cstr(&text), &cli->arena);
}

/* Later output begins below the live lines, and is not drawn over. */
static void
say(struct follower *f, const char *text)
{
	struct cli *cli = f->wait.cli;

	(void)fflush(cli->out);
	fprintf(cli->err, "%s\n", cli_clean(&cli->arena, text));
	f->wait.screen.lines = 0;
}

static void
show(struct follower *f, const struct deployment *d)
{
	struct cli *cli = f->wait.cli;
	const int64_t now = cli->clock_ns(cli);

	if (f->style.shows_progress && cli->out_tty)
		draw(f, d);
	else if (f->style.shows_progress)
		for (uint32_t i = 0; i < d->services.count; i++)
			write_plain(f, d, i);
	if (str_empty(d->waits) || str_eq(d->waits, f->said_waits) ||
	    d->result != ENTRY_RUNNING)
		return;
	f->waits_since = f->waits_since ?: now;
	if (now - f->waits_since < OBJECTION_NS) {
		f->wait_ms = OBJECTION_NS / NS_PER_MS;
		return;
	}
	f->said_waits = arena_strdup(&f->wait.kept, d->waits);
	say(f, arena_printf(&cli->arena, "waiting: %s", d->waits));
}

/* ---- the end ------------------------------------------------------------- */

static void
put_closing_notes(struct follower *f, const struct deployment *d)
{
	struct cli *cli = f->wait.cli;

	for (uint32_t i = 0; i < d->services.count; i++)
		if (d->services.v[i].has_warnings)
			warnings_print_by_id(cli, d->services.v[i].id,
					     f->warnings);
}

static int
put_success(struct follower *f, const struct deployment *d, struct err *e)
{
	struct cli *cli = f->wait.cli;
	owned(buf_fini) struct buf body = { 0 };
	struct service_list all = { 0 };
	int r = 0;

	if (f->style.shows_routes)
		r = cli_ask(cli, "GET",
			    stack_list_path(cli, "/services", f->stack, NULL),
			    NULL, &body, e)
			    ?: model_json_read_list(&service_type, body.p,
						    body.len, &cli->arena, &all,
						    e);
	if (r < 0)
		return r;
	if (!str_empty(d->warning))
		say(f, arena_printf(&cli->arena, "Warning: %s", d->warning));
	put_closing_notes(f, d);
	for (uint32_t i = 0; i < d->services.count; i++)
		for (uint32_t k = 0; k < all.count; k++)
			if (str_eq(all.v[k].head.id, d->services.v[i].id))
				routes_print(cli, &all.v[k].spec);
	return CLI_OK;
}

/* The log of a task without a terminal comes in frames. */
static struct strings
lines_of_log(const struct buf *log, struct arena *a)
{
	const uint8_t *p = (const uint8_t *)log->p;
	owned(buf_fini) struct buf text = { 0 };
	struct strings ret = { 0 };
	size_t at = 0;

	while (log->len - at >= FRAME_HEAD && p[at] <= 2 && p[at + 1] == 0) {
		const size_t len =
			min_u64((size_t)p[at + 5] << 16 |
					(size_t)p[at + 6] << 8 | p[at + 7],
				log->len - at - FRAME_HEAD);

		buf_put(&text, p + at + FRAME_HEAD, len);
		at += FRAME_HEAD + len;
	}
	if (at < log->len)
		buf_put(&text, p + at, log->len - at);
	for (const char *s = buf_cstr(&text); *s != '\0';) {
		const size_t len = strcspn(s, "\n");

		*array_push(&ret, a) = arena_strndup(a, s, len);
		s += len + (s[len] == '\n');
	}
	return ret;
}

/* Returns no lines if the user's role may not read them. */
static struct strings
ask_log(struct cli *cli, const char *task_id, uint32_t count, bool timestamps,
	struct arena *a)
{
	const struct params params = {
		.out = true,
		.err = true,
		.timestamps = timestamps,
		.tail = arena_printf(&cli->arena, "%u", count),
	};
	owned(buf_fini) struct buf log = { 0 };
	struct err ignored;

	if (cli_ask(cli, "GET",
		    cli_path(cli,
			     arena_printf(&cli->arena, "/tasks/%s/logs",
					  cli_escape(cli, task_id)),
			     &params),
		    NULL, &log, &ignored) < 0)
		return (struct strings){ 0 };
	return lines_of_log(&log, a);
}

/* The record contains the last log lines only for a task that has ended. */
static void
keep_failure(struct follower *f, const struct deployment *d)
{
	const struct entry_failure plain = { .cause = d->why };
	struct cli *cli = f->wait.cli;
	struct entry_failure *x = model_dup(
		&entry_failure_type, d->failure ?: &plain, &f->wait.kept);

	if (f->failure != NULL)
		x->last_lines = f->failure->last_lines;
	else if (x->last_lines.count == 0 && !str_empty(x->task_id))
		x->last_lines = ask_log(cli, x->task_id, LOG_EXCERPT_LINES_MAX,
					false, &f->wait.kept);
	x->last_lines = log_excerpt(&x->last_lines);
	f->failure = x;
}

/* Each log line stays one indented line of text, whatever it contains. */
static void
say_log_line(struct follower *f, const char *service, const char *text)
{
	struct arena *a = &f->wait.cli->arena;
	char *line = arena_strdup(a, str_or(text, ""));

	for (char *c = strpbrk(line, "\r\n"); c != NULL; c = strpbrk(c, "\r\n"))
		*c = c[1] == '\0' ? '\0' : ' ';
	say(f, arena_printf(a, "  %s%s| %s", service,
			    *service != '\0' ? " " : "", line));
}

static void
put_log(struct follower *f)
{
	const struct entry_failure *x = f->failure;
	struct arena *a = &f->wait.cli->arena;

	if (x->last_lines.count > 0)
		say(f, arena_printf(a, "Last log lines of %s:", x->service));
	for (uint32_t i = 0; i < x->last_lines.count; i++)
		say_log_line(f, "", x->last_lines.v[i]);
}

/* Timestamps have a fixed width, so they can be compared as text. */
static void
put_new_lines(struct follower *f, const struct deployment *d, uint32_t at)
{
	const struct service_progress *p = &d->services.v[at];
	struct line *l = line_for(f, p, at);
	struct arena *a = &f->wait.cli->arena;
	const struct strings all =
		ask_log(f->wait.cli, p->task_id, LOG_LINES, true, a);

	for (uint32_t i = 0; i < all.count; i++) {
		const size_t len = strcspn(all.v[i], " ");
		const char *time = arena_strndup(a, all.v[i], len);

		if (all.v[i][len] == '\0' || len >= sizeof(l->logged_until) ||
		    strcmp(time, l->logged_until) <= 0)
			continue;
		memcpy(l->logged_until, time, len + 1);
		say_log_line(f, p->name, all.v[i] + len + 1);
	}
}

/* Shows what the containers that hold the deployment up are doing. */
static void
put_starting_logs(struct follower *f, const struct deployment *d)
{
	const int64_t now = f->wait.cli->clock_ns(f->wait.cli);
	const bool is_due = now - f->logged_at >= LOG_EVERY_MS * NS_PER_MS;
	unsigned count = 0;

	for (uint32_t i = 0; i < d->services.count && count < LOGS_MAX; i++) {
		struct line *l = line_for(f, &d->services.v[i], i);

		if (str_empty(d->services.v[i].task_id))
			continue;
		count++;
		l->slow_since = l->slow_since ?: now;
		f->wait_ms = min_u64(f->wait_ms, LOG_EVERY_MS);
		if (!is_due || now - l->slow_since < LOG_AFTER_NS)
			continue;
		f->logged_at = now;
		put_new_lines(f, d, i);
	}
}

/* outcome may be empty. */
static int
put_failure(struct follower *f, const struct deployment *d, const char *outcome)
{
	put_closing_notes(f, d);
	(void)fflush(f->wait.cli->out);
	(void)cli_fail(f->wait.cli, "%s", str_or(f->failure->cause, ""));
	put_log(f);
	if (!str_empty(outcome))
		say(f, outcome);
	if (!str_empty(d->availability))
		say(f, d->availability);
	return CLI_FAILED;
}

static const char *
blocker_of(struct follower *f, const struct deployment *d)
{
	for (uint32_t i = 0; i < d->services.count; i++)
		if (str_eq(d->services.v[i].name, d->blocker))
			return text_of(f, d, i);
	return str_or(d->waits, str_or(d->warning, "it is being verified"));
}

/* The rollback has failed, and the managers return to the new version. */
static int
follow_retreat(struct follower *f, const struct deployment *d)
{
	struct arena *a = &f->wait.kept;

	f->retreat = arena_printf(a, "The rollback has not succeeded: %s\n%s",
				  str_or(d->failure->cause, ""),
				  str_or(d->failure->outcome, ""));
	if (f->wait.is_late)
		return put_failure(f, d, f->retreat);
	f->record = f->failure->rollback_id =
		arena_strdup(a, d->failure->rollback_id);
	f->digest[0] = '\0';
	f->lines.count = 0;
	return WAIT_RUNNING;
}

/* d is the record of the automatic rollback. */
static int
poll_rollback(struct follower *f, const struct deployment *d)
{
	struct arena *a = &f->wait.cli->arena;

	if (d->result == ENTRY_RUNNING && !f->wait.is_late)
		return WAIT_RUNNING;
	if (d->result == ENTRY_RUNNING && f->retreat == NULL)
		return put_failure(
			f, d,
			arena_printf(a,
				     "The automatic rollback is still running: "
				     "%s",
				     blocker_of(f, d)));
	if (f->retreat != NULL)
		return put_failure(f, d, f->retreat);
	if (d->result == ENTRY_SUCCEEDED || d->result == ENTRY_UNTRIED)
		return put_failure(f, d, f->failure->outcome);
	if (d->failure != NULL && d->failure->is_rollback_due &&
	    !f->wait.is_late)
		return WAIT_RUNNING;
	if (d->failure != NULL && !str_empty(d->failure->rollback_id))
		return follow_retreat(f, d);
	return put_failure(
		f, d,
		arena_printf(a, "%s\nThe rollback has not succeeded: %s",
			     f->failure->outcome, str_or(d->why, "")));
}

static int
poll_failure(struct follower *f, const struct deployment *d)
{
	const bool is_news = f->failure == NULL;

	keep_failure(f, d);
	if (!f->failure->is_rollback_due && str_empty(f->failure->rollback_id))
		return put_failure(f, d, f->failure->outcome);
	if (f->wait.is_late)
		return put_failure(f, d, "The managers are rolling it back.");
	if (is_news && f->style.shows_progress)
		say(f, arena_printf(&f->wait.cli->arena,
				    "%s has failed; rolling back",
				    f->failure->service));
	if (!f->failure->is_rollback_due) {
		f->record = f->failure->rollback_id;
		f->digest[0] = '\0';
		f->lines.count = 0;
	}
	return WAIT_RUNNING;
}

static int
poll_record(struct wait *w, struct err *e)
{
	struct follower *f = container_of(w, struct follower, wait);
	struct deployment d;
	const int r = ask_news(f, &d, e);

	if (r < 0)
		return r;
	show(f, &d);
	if (f->style.shows_progress && d.result == ENTRY_RUNNING)
		put_starting_logs(f, &d);
	if (f->failure != NULL && str_eq(f->record, f->failure->rollback_id))
		return poll_rollback(f, &d);
	if (d.result == ENTRY_FAILED)
		return poll_failure(f, &d);
	if (d.result == ENTRY_SUCCEEDED || d.result == ENTRY_UNTRIED)
		return put_success(f, &d, e);
	if (d.result == ENTRY_RUNNING && !w->is_late)
		return WAIT_RUNNING;
	put_closing_notes(f, &d);
	if (d.result == ENTRY_OVERTAKEN)
		return cli_fail(w->cli,
				"a newer change superseded this one before it "
				"completed: %s",
				str_or(d.why, ""));
	(void)cli_fail(w->cli, "the stack is not ready after %lld seconds: %s",
		       (long long)(w->timeout_ns / NS_PER_S),
		       blocker_of(f, &d));
	if (!str_empty(d.way_back))
		say(f, arena_printf(&w->cli->arena,
				    "The deployment continues. To give it up, "
				    "and roll back: %s",
				    d.way_back));
	return CLI_FAILED;
}

int
follow_record(struct cli *cli, const char *stack,
	      const struct stack_answer *answer, struct follow_style style)
{
	struct follower f = { { cli, poll_record,
				arena_printf(&cli->arena, "swarm stack ps %s",
					     stack),
				.timeout_ns = style.timeout_ns },
			      stack,
			      answer->record,
			      style,
			      .warnings = &answer->warnings,
			      .changes = &answer->changes };

	return wait_run(&f.wait, CLI_INTERRUPTED);
}
