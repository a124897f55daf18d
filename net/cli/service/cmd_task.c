/* cmd_task.c - swarm task: ls, inspect and rm. */
#include <errno.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/objects.h"
#include "net/cli/container/container.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/service/task.h"
#include "net/cli/tree.h"

static int
cmd_task_ls(struct cli *cli, const struct parsed *p)
{
	const char *wanted[] = { "ready", "running" }, *filters;
	const struct strings *rows = flag_list(p, "filter");
	owned(names_fini) struct names names = { .cli = cli };
	bool all = flag_bool(p, "all");
	struct err e;

	for (uint32_t i = 0; i < rows->count; i++)
		all |= str_starts(rows->v[i], "desired-state=");
	if (!all)
		rows = filters_with(
			cli, rows, "desired-state",
			&(struct strings){ wanted, ARRAY_LEN(wanted) });
	if (cli_filters(cli, rows, &filters, &e) < 0)
		return cli_fail_err(cli, &e);
	return tasks_print(cli, p, filters, &names);
}

/* Also takes a name as the lists print it, such as web.2. */
static const char *
path_of(struct cli *cli, const char *ref)
{
	json_auto_t *container = NULL;
	struct err ignored;
	const char *id, *dot = NULL;

	if (strchr(ref, '.') != NULL &&
	    container_named(cli, ref, &id, &ignored) == 0 &&
	    cli_get(cli,
		    arena_printf(&cli->arena, "/containers/%s/json",
				 cli_escape(cli, id)),
		    &container, &ignored) == 0)
		dot = strrchr(tree_str(container, "Name"), '.');
	return arena_printf(&cli->arena, "/tasks/%s",
			    cli_escape(cli, dot != NULL ? dot + 1 : ref));
}

static int
get_task(struct cli *cli, const char *ref, struct buf *ret, struct err *e)
{
	return cli_ask(cli, "GET", path_of(cli, ref), NULL, ret, e);
}

static int
cmd_task_inspect(struct cli *cli, const struct parsed *p)
{
	return inspect_print(cli, &p->args, flag_str(p, "format"), &task_type,
			     get_task);
}

/* A restart of its container replaces a task, whatever the restart policy. */
static int
replace(struct cli *cli, const char *ref, struct err *e)
{
	owned(buf_fini) struct buf answer = { 0 };
	json_auto_t *task = NULL;
	const int r = cli_get(cli, path_of(cli, ref), &task, e);
	const char *state = tree_str(task, "Status.State");
	const char *id = tree_str(task, "Status.ContainerStatus.ContainerID");

	if (r < 0)
		return r;
	if (str_empty(tree_str(task, "ServiceID")))
		return err_set(e, -EINVAL,
			       "task %s has no service: use \"swarm rm\"", ref);
	if (!str_eq(state, "running"))
		return err_set(
			e, -EINVAL,
			"task %s is %s, not running; \"swarm service update "
			"--force\" replaces all tasks of a service",
			ref, state);
	return cli_ask(cli, "POST",
		       arena_printf(&cli->arena, "/containers/%s/restart",
				    cli_escape(cli, id)),
		       NULL, &answer, e);
}

static int
cmd_task_rm(struct cli *cli, const struct parsed *p)
{
	int rc = CLI_OK;
	struct err e;

	for (uint32_t i = 0; i < p->args.count; i++)
		if (replace(cli, p->args.v[i], &e) < 0)
			rc = cli_fail_err(cli, &e);
		else
			fprintf(cli->out, "%s\n",
				cli_clean(&cli->arena, p->args.v[i]));
	return rc;
}

const struct command task_commands[] = {
	GROUP("task", "List and replace the tasks of all services",
	      "swarm task ls"),
	{ "task inspect", NULL, "[OPTIONS] TASK [TASK...]",
	  "Print the settings and state of tasks",
	  "swarm task inspect --format '{{.Status.State}}' k3x7",
	  FLAGS(INSPECT_FORMAT), 1, ARGS_MANY, 0, cmd_task_inspect },
	{ "task ls", "task list", "[OPTIONS]",
	  "List the tasks that should be running",
	  "swarm task ls --filter node=host2",
	  FLAGS(FLAG("all", 'a', FLAG_BOOL,
		     "Include tasks that have exited or were replaced"),
		TASK_LIST_FLAGS(
			"id, name, label, node, service and desired-state")),
	  0, 0, 0, cmd_task_ls },
	{ "task rm", "task remove", "TASK [TASK...]",
	  "Stop running tasks; their services start new ones",
	  "swarm task rm k3x7", NO_FLAGS, 1, ARGS_MANY, 0, cmd_task_rm },
	{ 0 },
};
