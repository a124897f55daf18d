/* recovery.c - waits until the services of protected stacks run again after
 * their volumes were restored. */
#include "core/base/str.h"
#include "core/model/stack/protect.h"
#include "net/cli/backup/jobs.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define IDLE_NS (20 * NS_PER_S) /* for a service whose task has not begun */
#define STARTING_NS (600 * NS_PER_S) /* for one whose task is starting */

struct comeback {
	struct wait wait;
	const json_t *names; /* NULL: all services */
	int64_t started_ns;  /* when a task was last seen starting */
};

static bool
is_awaited(const struct comeback *c, const json_t *s)
{
	bool uses = c->names == NULL;

	for (size_t i = 0; i < json_array_size(c->names); i++)
		uses |= str_eq(json_string_value(json_array_get(c->names, i)),
			       tree_str(s, "Spec.Name"));
	return uses && tree_get(s, "StoppedAt") == NULL &&
	       tree_get(s, "JobStatus") == NULL &&
	       tree_i64(s, "ServiceStatus.RunningTasks") <
		       tree_i64(s, "ServiceStatus.DesiredTasks");
}

/* A task is starting while it pulls its image or is not healthy yet. */
static bool
is_starting(struct cli *cli, const json_t *service)
{
	const char *filters = arena_printf(
		&cli->arena,
		"{\"service\":[\"%s\"],\"desired-state\":[\"running\"]}",
		tree_str(service, "ID"));
	json_auto_t *tasks = NULL;
	struct err ignored;

	if (cli_get(cli,
		    cli_path(cli, "/tasks",
			     &(struct params){ .filters = filters }),
		    &tasks, &ignored) < 0)
		return false;
	for (size_t i = 0; i < json_array_size(tasks); i++) {
		const char *state =
			tree_str(json_array_get(tasks, i), "Status.State");

		if (str_eq(state, "preparing") || str_eq(state, "starting"))
			return true;
	}
	return false;
}

/* A service may also be missing another volume or a node. That is no failure of
 * this restore. */
static int
poll_recovery(struct wait *w, struct err *e)
{
	struct comeback *c = container_of(w, struct comeback, wait);
	struct cli *cli = w->cli;
	owned(buf_fini) struct buf waits = { 0 }, late = { 0 };
	json_auto_t *all = NULL;
	const int r = cli_get(
		cli,
		cli_path(cli, "/services",
			 &(struct params){
				 .status = true,
				 .filters = "{\"label\":[\"" LABEL_PROTECT
					    "\"]}" }),
		&all, e);

	for (size_t i = 0; i < json_array_size(all); i++) {
		const json_t *s = json_array_get(all, i);
		const char *name;

		if (!is_awaited(c, s))
			continue;
		if (w->now_ns - w->began_ns < STARTING_NS &&
		    is_starting(cli, s))
			c->started_ns = w->now_ns;
		name = cli_clean(&cli->arena, tree_str(s, "Spec.Name"));
		buf_printf(&waits, "waiting for %s to start\n", name);
		buf_printf(&late,
			   "%s is not running yet: see \"swarm status\"\n",
			   name);
	}
	if (waits.len > 0 &&
	    w->now_ns - (c->started_ns ?: w->began_ns) < IDLE_NS) {
		if (cli->out_tty)
			screen_show(&w->screen, buf_cstr(&waits), &cli->arena);
		return WAIT_RUNNING;
	}
	screen_show(&w->screen, "", &cli->arena);
	fputs(buf_cstr(&late), cli->err);
	return r;
}

int
backup_await_services(struct cli *cli, const json_t *names)
{
	struct comeback c = { { cli, poll_recovery, "swarm status",
				.pause_ms = 250 },
			      .names = names };

	return wait_run(&c.wait, WAIT_BY_SIGNAL);
}
