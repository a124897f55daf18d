/*
 * progress.c - waits for a service and shows the progress; see progress.h.
 * progress_view.c judges what the daemon answers.
 */
#include "net/cli/service/progress.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/objects.h"
#include "net/cli/format.h"
#include "net/cli/service/progress_view.h"

#define POLL_MS 100
#define BARS_MAX 20 /* with more tasks, only the total is shown */
#define BAR_WIDTH 50
#define BAR_REST 16 /* columns besides bar and label, and an empty last one */

static volatile sig_atomic_t interrupted;

static void
on_interrupt(int signo)
{
	(void)signo;
	interrupted = 1;
}

/* ---- requests -------------------------------------------------------- */

static int
ask_service(struct cli *cli, const char *id, struct arena *a,
	    struct service *ret, struct err *e)
{
	const char *path = arena_printf(a, "/services/%s", id);
	struct buf body = { 0 };
	int r = cli_ask(cli, "GET", path, NULL, &body, e);

	if (r == 0)
		r = model_json_read(&service_type, body.p, body.len, a, ret, e);
	buf_fini(&body);
	return r;
}

/* more is another filter, after a comma, or "". */
static int
ask_tasks(struct cli *cli, const char *id, const char *more, struct arena *a,
	  struct task_list *ret, struct err *e)
{
	const char *filters =
		arena_printf(a, "{\"service\":{\"%s\":true}%s}", id, more);
	struct buf body = { 0 };
	int r = cli_ask(cli, "GET",
			cli_path(cli, "/tasks", "filters", filters, NULL), NULL,
			&body, e);

	if (r == 0)
		r = model_json_read_list(&task_type, body.p, body.len, a, ret,
					 e);
	buf_fini(&body);
	return r;
}

struct watch {
	struct cli *cli;
	const char *id;
	bool show;
	int lines;	    /* number of lines on the terminal */
	struct buf written; /* last output if it is no terminal */
	struct progress_clock clock;
	int exit_code;
};

/* ---- output ---------------------------------------------------------- */

static const char *
label_of(const struct progress_view *v, const struct progress_bar *b,
	 struct arena *a)
{
	if (b->slot == 0)
		return arena_printf(a, "%.12s", str_or(b->node_id, "-"));
	return arena_printf(a, "%llu/%llu", (unsigned long long)b->slot,
			    (unsigned long long)v->wanted);
}

/* Truncates the line, because a wrapped line could not be redrawn. */
static void
draw_text(struct cli *cli, const char *text, struct arena *a)
{
	size_t width = cli->width > 1 ? (size_t)cli->width - 1 : 1;

	fprintf(cli->out, "%s\033[K\n", text_ellipsis(a, text, width));
}

static void
draw_bar(struct cli *cli, const struct progress_view *v,
	 const struct progress_bar *b, struct arena *a)
{
	static const char fill[] =
		"==================================================";
	const char *label = label_of(v, b, a);
	int room = cli->width - (int)strlen(label) - BAR_REST;
	int step = b->state > TASK_RUNNING ? TASK_RUNNING : b->state;
	int width;

	room = room > BAR_WIDTH ? BAR_WIDTH : room > 0 ? room : 0;
	width = step * room / TASK_RUNNING;
	if (!str_empty(b->err))
		draw_text(
			cli,
			arena_printf(a, "%s: %s", label, cli_clean(a, b->err)),
			a);
	else
		draw_text(cli,
			  arena_printf(a, "%s: %-9s [%.*s>%*s]", label,
				       enum_name(&task_state_names, b->state),
				       width, fill, room - width, ""),
			  a);
}

/* Returns the next line, with its end, and moves *at behind it. */
static struct bytes
next_line(const char **at)
{
	const char *line = *at;

	*at = strchr(line, '\n') + 1;
	return (struct bytes){ (const uint8_t *)line, (size_t)(*at - line) };
}

static bool
has_line(const char *text, struct bytes line)
{
	while (*text != '\0') {
		struct bytes it = next_line(&text);

		if (it.len == line.len && memcmp(it.p, line.p, it.len) == 0)
			return true;
	}
	return false;
}

static const char *
headline(const struct progress_view *v, struct arena *a)
{
	return arena_printf(
		a,
		v->is_job ? "job progress: %llu out of %llu complete"
			  : "overall progress: %llu out of %llu "
			    "tasks",
		(unsigned long long)v->running, (unsigned long long)v->wanted);
}

/* Without a terminal: prints the lines that are new. */
static void
write_plain(struct watch *w, const struct progress_view *v, struct arena *a)
{
	struct buf text = { 0 };

	buf_printf(&text, "%s\n", headline(v, a));
	for (uint32_t i = 0; i < v->bar_count && v->wanted <= BARS_MAX; i++)
		if (!str_empty(v->bars[i].err))
			buf_printf(&text, "%s: %s\n",
				   label_of(v, &v->bars[i], a),
				   cli_clean(a, v->bars[i].err));
	for (const char *at = buf_cstr(&text); *at != '\0';) {
		struct bytes line = next_line(&at);

		if (!has_line(buf_cstr(&w->written), line))
			(void)fwrite(line.p, 1, line.len, w->cli->out);
	}
	(void)fflush(w->cli->out);
	buf_clear(&w->written);
	buf_puts(&w->written, buf_cstr(&text));
	buf_fini(&text);
}

/* Redraws the progress and returns its number of lines. */
static int
draw(struct cli *cli, const struct progress_view *v, int lines,
     const char *verdict, struct arena *a)
{
	uint32_t most = cli->height > 3 ? (uint32_t)cli->height - 3 : 0;

	if (lines > 0)
		fprintf(cli->out, "\033[%dA", lines);
	draw_text(cli, headline(v, a), a);
	lines = 2;
	if (most > BARS_MAX)
		most = BARS_MAX;
	for (uint32_t i = 0; i < v->bar_count && v->wanted <= most; i++) {
		draw_bar(cli, v, &v->bars[i], a);
		lines++;
	}
	draw_text(cli, arena_printf(a, "verify: %s", verdict), a);
	fputs("\033[J", cli->out);
	(void)fflush(cli->out);
	return lines;
}

/* ---- watching -------------------------------------------------------- */

static int
poll_once(struct watch *w, struct arena *a, struct progress_view *v,
	  struct err *e)
{
	struct task_list tasks = { 0 };
	struct service s = { 0 };
	int r = ask_service(w->cli, w->id, a, &s, e);

	if (r == 0)
		r = ask_tasks(w->cli, w->id, ",\"_up-to-date\":{\"true\":true}",
			      a, &tasks, e);
	if (r < 0)
		return r;
	progress_look(&s, &tasks, a, v);
	if (!progress_is_partial(v))
		return 0;
	r = ask_tasks(w->cli, w->id, "", a, &tasks, e);
	if (r == 0)
		progress_add_outdated(&tasks, a, v);
	return r;
}

static void
show_view(struct watch *w, const struct progress_view *v, const char *verdict,
	  struct arena *a)
{
	if (w->show && w->cli->out_tty)
		w->lines = draw(w->cli, v, w->lines, verdict, a);
	else if (w->show)
		write_plain(w, v, a);
}

/* Polls once. Returns true at the end. */
static bool
watch_step(void *ctx, struct arena *a)
{
	struct watch *w = ctx;
	int64_t now = w->cli->clock_ns(w->cli);
	struct progress_view v = { 0 };
	enum progress_state state;
	const char *text, *why;
	struct err e;

	if (poll_once(w, a, &v, &e) < 0) {
		w->exit_code = cli_fail_err(w->cli, &e);
		return true;
	}
	state = progress_judge(&w->clock, &v, now, a, &text, &why);
	if (state == PROGRESS_DONE)
		text = v.is_job
			       ? "job complete"
			       : arena_printf(a, "Service %s converged", w->id);
	show_view(w, &v, text, a);
	if (state == PROGRESS_FAILED)
		w->exit_code = cli_fail(w->cli, "%s", cli_clean(a, why));
	if (state == PROGRESS_DONE && w->show && !w->cli->out_tty)
		fprintf(w->cli->out, "verify: %s\n", text);
	return state != PROGRESS_WAITS;
}

bool
progress_poll(bool (*step)(void *ctx, struct arena *a), void *ctx)
{
	struct sigaction was;
	bool over = false;

	interrupted = 0;
	(void)sigaction(SIGINT,
			&(struct sigaction){ .sa_handler = on_interrupt },
			&was);
	while (!over && !interrupted) {
		struct arena a;

		arena_init(&a);
		over = step(ctx, &a);
		arena_fini(&a);
		if (!over)
			(void)nanosleep(
				&(struct timespec){ 0, POLL_MS * NS_PER_MS },
				NULL);
	}
	(void)sigaction(SIGINT, &was, NULL);
	return over;
}

int
progress_wait(struct cli *cli, const char *service_id, enum progress_mode mode)
{
	struct watch w = {
		.cli = cli,
		.id = service_id,
		.show = mode == PROGRESS_SHOW,
	};

	if (!progress_poll(watch_step, &w))
		fprintf(cli->out,
			"Stopped waiting; the managers continue.\n`swarm "
			"service ps %s` shows how far they are.\n",
			service_id);
	buf_fini(&w.written);
	return w.exit_code;
}
