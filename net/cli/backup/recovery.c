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

/* What the tasks of a service that is missing replicas are doing. */
struct progress {
	bool is_starting;    /* one pulls its image or is not healthy yet */
	const char *failure; /* of the task that ended last; NULL: none */
};

static struct progress
progress_of(struct cli *cli, const json_t *service)
{
	const char *filters = arena_printf(
		&cli->arena, "{\"service\":[\"%s\"]}", tree_str(service, "ID"));
	struct progress p = { 0 };
	json_auto_t *tasks = NULL;
	int64_t last_end = 0;
	struct err ignored;

	if (cli_get(cli,
		    cli_path(cli, "/tasks",
			     &(struct params){ .filters = filters }),
		    &tasks, &ignored) < 0)
		return p;
	for (size_t i = 0; i < json_array_size(tasks); i++) {
		const json_t *t = json_array_get(tasks, i);
		const char *state = tree_str(t, "Status.State");
		const int64_t at = tree_time(t, "Status.Timestamp");
		const bool has_failed =
			str_eq(state, "failed") || str_eq(state, "rejected");

		p.is_starting |=
			str_eq(tree_str(t, "DesiredState"), "running") &&
			(str_eq(state, "preparing") ||
			 str_eq(state, "starting"));
		if (at < last_end || !(has_failed || str_eq(state, "shutdown")))
			continue;
		last_end = at;
		p.failure = has_failed ? cli_clean(&cli->arena,
						   tree_str(t, "Status.Err"))
				       : NULL;
	}
	return p;
}

/* Returns whether the service fails. A service that only waits for another
 * volume or a node is no failure of this restore. */
static bool
put_verdict(struct buf *text, const char *name, struct progress p)
{
	if (p.failure != NULL)
		buf_printf(text,
			   "The data is restored, but %s fails (%s): "
			   "see \"swarm service logs %s\"\n",
			   name, p.failure, name);
	else if (p.is_starting)
		buf_printf(text,
			   "The data is restored, but %s does not become "
			   "ready: see \"swarm service logs %s\"\n",
			   name, name);
	else
		buf_printf(text,
			   "%s is not running yet: see \"swarm status\"\n",
			   name);
	return p.failure != NULL || p.is_starting;
}

static int
poll_recovery(struct wait *w, struct err *e)
{
	struct comeback *c = container_of(w, struct comeback, wait);
	struct cli *cli = w->cli;
	owned(buf_fini) struct buf waits = { 0 }, late = { 0 };
	json_auto_t *all = NULL;
	bool has_failed = false;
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
		struct progress p;
		const char *name;

		if (!is_awaited(c, s))
			continue;
		p = progress_of(cli, s);
		if (p.is_starting && w->now_ns - w->began_ns < STARTING_NS)
			c->started_ns = w->now_ns;
		name = cli_clean(&cli->arena, tree_str(s, "Spec.Name"));
		buf_printf(&waits, "waiting for %s to start\n", name);
		has_failed |= put_verdict(&late, name, p);
	}
	if (waits.len > 0 &&
	    w->now_ns - (c->started_ns ?: w->began_ns) < IDLE_NS) {
		if (cli->out_tty)
			screen_show(&w->screen, buf_cstr(&waits), &cli->arena);
		return WAIT_RUNNING;
	}
	screen_show(&w->screen, "", &cli->arena);
	fputs(buf_cstr(&late), cli->err);
	return has_failed ? CLI_FAILED : r;
}

int
backup_await_services(struct cli *cli, const json_t *names)
{
	struct comeback c = { { cli, poll_recovery, "swarm status",
				.pause_ms = 250 },
			      .names = names };

	return wait_run(&c.wait, WAIT_BY_SIGNAL);
}
