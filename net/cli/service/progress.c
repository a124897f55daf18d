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
#include "net/cli/service/progress_view.h"
#include "net/cli/screen.h"
#include "net/cli/service/runs.h"
#include "net/cli/volume/warnings.h"

#define POLL_MS 100
#define READ_BYTES_PER_MS 300 /* about one task in 5 ms */
#define DOUBLED_AT_MS 1500    /* long pauses grow faster than the answer */
#define LATE_PART 4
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
	struct service service; /* in the arena of the current poll */
	struct cli *cli;
	const char *id;
	bool show;
	struct screen screen;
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

static void
put_bar(struct cli *cli, const struct progress_view *v,
	const struct progress_bar *b, struct arena *a, struct buf *to)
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
		buf_printf(to, "%s: %s\n", label, cli_clean(a, b->err));
	else if (cli->out_tty)
		buf_printf(to, "%s: %-9s [%.*s>%*s]\n", label,
			   enum_name(&task_state_names, b->state), width, fill,
			   room - width, "");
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

/* ---- watching -------------------------------------------------------- */

static int
poll_once(struct watch *w, struct arena *a, struct progress_view *v,
	  struct err *e)
{
	struct task_list tasks = { 0 };
	int r = ask_service(w->cli, w->id, a, &w->service, e);

	if (r == 0)
		r = ask_tasks(w->cli, w->id, ",\"_up-to-date\":{\"true\":true}",
			      a, &tasks, e);
	if (r < 0)
		return r;
	progress_look(&w->service, &tasks, a, v);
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
	struct cli *cli = w->cli;
	owned(buf_fini) struct buf text = { 0 };
	uint32_t most = BARS_MAX;

	if (cli->out_tty && cli->height < BARS_MAX + 3)
		most = cli->height > 3 ? (uint32_t)cli->height - 3 : 0;
	buf_printf(&text, "%s\n", headline(v, a));
	for (uint32_t i = 0; i < v->bar_count && v->wanted <= most; i++)
		put_bar(cli, v, &v->bars[i], a, &text);
	if (cli->out_tty)
		buf_printf(&text, "verify: %s\n", verdict);
	screen_show(&w->screen, buf_cstr(&text), a);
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
	if (v.has_schedule) {
		if (w->show)
			fprintf(w->cli->out, "%s\n",
				runs_next_text(w->cli, w->id));
		return true;
	}
	state = progress_judge(&w->clock, &v, now, a, &text, &why);
	if (state == PROGRESS_DONE)
		text = v.is_job
			       ? "job complete"
			       : arena_printf(a, "Service %s converged", w->id);
	if (w->show)
		show_view(w, &v, text, a);
	if (state == PROGRESS_FAILED)
		w->exit_code = cli_fail(w->cli, "%s", cli_clean(a, why));
	if (state == PROGRESS_DONE && w->show && !w->cli->out_tty)
		fprintf(w->cli->out, "verify: %s\n", text);
	if (state == PROGRESS_DONE)
		warnings_print(w->cli, &w->service, NULL);
	return state != PROGRESS_WAITS;
}

/* Ten times the tasks take ten times as long, so polls at a fixed rate would
 * cost a hundred times as much. The pause grows with the answer instead, but
 * stays a small part of the time that the user has waited. */
static uint64_t
pause_ms(size_t read_bytes, uint64_t waited_ms)
{
	uint64_t ms = read_bytes / READ_BYTES_PER_MS;

	ms += ms * ms / DOUBLED_AT_MS;
	return max_u64(POLL_MS, min_u64(ms, waited_ms / LATE_PART));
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
	for (uint64_t waited_ms = 0; !over && !interrupted;) {
		struct arena a = { 0 };
		uint64_t ms;

		over = step(ctx, &a);
		ms = pause_ms(a.total_bytes, waited_ms);
		arena_fini(&a);
		waited_ms += ms;
		if (!over && !interrupted)
			(void)nanosleep(&(struct timespec){ (time_t)(ms / 1000),
							    (long)(ms % 1000) *
								    NS_PER_MS },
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
		.screen = { .cli = cli },
	};

	if (!progress_poll(watch_step, &w))
		fprintf(cli->out,
			"Stopped waiting; the managers continue.\n`swarm "
			"service ps %s` shows how far they are.\n",
			service_id);
	screen_fini(&w.screen);
	return w.exit_code;
}
