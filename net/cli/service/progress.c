/*
 * progress.c - waits for a service and shows the progress; see progress.h.
 * progress_view.c judges what the daemon answers.
 */
#include "net/cli/service/progress.h"

#include <string.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "core/model/objects.h"
#include "core/progress/progress_view.h"
#include "net/cli/service/route_wait.h"
#include "net/cli/service/runs.h"
#include "net/cli/volume/warnings.h"
#include "net/cli/service/image_wait.h"

#define BARS_MAX 20 /* with more tasks, only the total is shown */
#define BAR_WIDTH 50
#define BAR_REST 16 /* columns besides bar and label, and an empty last one */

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
	int r = cli_ask(
		cli, "GET",
		cli_path(cli, "/tasks", &(struct params){ .filters = filters }),
		NULL, &body, e);

	if (r == 0)
		r = model_json_read_list(&task_type, body.p, body.len, a, ret,
					 e);
	buf_fini(&body);
	return r;
}

struct watch {
	struct wait wait;
	struct service service; /* in the arena of the current poll */
	const char *id;
	bool show;
	/* A restart changes nothing, so the old tasks' crashes still count. */
	bool awaits_old_tasks;
	int64_t crash_ns; /* see outcome_crash_ns() */
	struct progress_clock clock;
	struct route_wait routes;
	struct image_wait images;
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

static void
note_crashes(struct watch *w, const struct task_list *tasks)
{
	struct cli *cli = w->wait.cli;
	const int64_t ns =
		outcome_crash_ns(tasks->v, tasks->count, cli->clock_ns(cli));

	if (ns > w->crash_ns)
		w->crash_ns = ns;
}

static int
get_view(struct watch *w, struct arena *a, struct progress_view *v,
	 struct err *e)
{
	struct task_list tasks = { 0 };
	int r = ask_service(w->wait.cli, w->id, a, &w->service, e);

	if (r == 0 && w->awaits_old_tasks) {
		r = ask_tasks(w->wait.cli, w->id, "", a, &tasks, e);
		w->awaits_old_tasks = r < 0;
		if (r == 0)
			note_crashes(w, &tasks);
	}
	if (r == 0)
		r = ask_tasks(w->wait.cli, w->id,
			      ",\"_up-to-date\":{\"true\":true}", a, &tasks, e);
	if (r < 0)
		return r;
	if (w->service.job != NULL) /* its pause is meant for Docker's client */
		w->service.update_status = NULL;
	note_crashes(w, &tasks);
	progress_look(&w->service, &tasks, a, v);
	if (v->running > 0)
		v->monitor_ns += w->crash_ns;
	if (!progress_is_partial(v))
		return 0;
	r = ask_tasks(w->wait.cli, w->id, "", a, &tasks, e);
	if (r == 0)
		progress_add_outdated(&tasks, a, v);
	return r;
}

static void
show_view(struct watch *w, const struct progress_view *v, const char *verdict,
	  struct arena *a)
{
	struct cli *cli = w->wait.cli;
	owned(buf_fini) struct buf text = { 0 };
	uint32_t most = BARS_MAX;

	if (cli->out_tty && cli->height < BARS_MAX + 3)
		most = cli->height > 3 ? (uint32_t)cli->height - 3 : 0;
	buf_printf(&text, "%s\n", headline(v, a));
	for (uint32_t i = 0; i < v->bar_count && v->wanted <= most; i++)
		put_bar(cli, v, &v->bars[i], a, &text);
	if (cli->out_tty)
		buf_printf(&text, "verify: %s\n", verdict);
	screen_show(&w->wait.screen, buf_cstr(&text), a);
}

static int
poll_service(struct wait *wait, struct err *e)
{
	struct watch *w = container_of(wait, struct watch, wait);
	struct cli *cli = wait->cli;
	struct arena *a = &cli->arena;
	struct progress_view v = { 0 };
	int r = get_view(w, a, &v, e);
	enum progress_state state;
	const char *text, *why;

	if (r == 0 && v.has_schedule && w->show)
		fprintf(cli->out, "%s\n", runs_next_text(cli, w->id));
	if (r < 0 || v.has_schedule)
		return r;
	state = progress_judge(&w->clock, &v, wait->now_ns, a, &text, &why);
	if (state == PROGRESS_DONE && v.is_stopped) {
		fprintf(cli->err, "%s is stopped, so no tasks are running\n",
			cli_clean(a, v.name));
		return CLI_OK;
	}
	if (state == PROGRESS_DONE)
		r = image_wait_poll(&w->images, wait,
				    &(struct strings){ &w->service.head.id, 1 },
				    e);
	if (state == PROGRESS_DONE && r == CLI_OK &&
	    routes_of(w->service.spec.endpoint).count > 0)
		r = route_wait_poll(
			&w->routes, wait,
			&(struct strings){ &w->service.spec.name, 1 }, e);
	if (r != CLI_OK)
		return r;
	if (state == PROGRESS_DONE)
		text = v.is_job
			       ? "job complete"
			       : arena_printf(a, "Service %s converged", w->id);
	if (w->show)
		show_view(w, &v, text, a);
	if (state != PROGRESS_DONE)
		return why != NULL ? cli_fail(cli, "%s", why) : WAIT_RUNNING;
	if (w->show && !cli->out_tty)
		fprintf(cli->out, "verify: %s\n", text);
	if (!v.is_job && v.outcome.completed > 0)
		fprintf(cli->err,
			"%s: %llu of its %llu tasks have exited, and its "
			"restart policy does not restart them\n",
			cli_clean(a, v.name),
			(unsigned long long)v.outcome.completed,
			(unsigned long long)v.wanted);
	warnings_print(cli, &w->service, NULL);
	return CLI_OK;
}

static int
follow(struct cli *cli, struct watch w, int interrupt_status)
{
	w.wait = (struct wait){
		cli, poll_service,
		.see = arena_printf(&cli->arena, "swarm service ps %s", w.id)
	};
	return wait_run(&w.wait, interrupt_status);
}

int
progress_wait(struct cli *cli, const char *service_id, enum progress_mode mode,
	      int interrupt_status)
{
	return follow(cli,
		      (struct watch){ .id = service_id,
				      .show = mode == PROGRESS_SHOW },
		      interrupt_status);
}

int
progress_follow(struct cli *cli, const struct parsed *p, const char *service_id,
		int interrupt_status)
{
	if (flag_bool(p, "detach"))
		return CLI_OK;
	return follow(
		cli,
		(struct watch){ .id = service_id,
				.show = !flag_bool(p, "quiet"),
				.awaits_old_tasks =
					flag_exists(p, "force", FLAG_BOOL) &&
					flag_bool(p, "force") },
		interrupt_status);
}
