/* cmd_recover.c - swarm service recover: lists the writable layers and
 * anonymous volumes of a service's containers on all nodes, and copies one to
 * this computer. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "exec/os/fs.h"
#include "net/cli/container/copy.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

enum { TASK, NODE, STATE, WRITTEN, FILES, NODE_ID };

static const struct column columns[] = {
	[TASK] = { "Task", "TASK", NULL, 0 },
	[NODE] = { "Node", "NODE", NULL, 0 },
	[STATE] = { "State", "STATE", NULL, 0 },
	[WRITTEN] = { "Written", "LAST WRITTEN", NULL, 0 },
	[FILES] = { "Files", "FILES", NULL, 0 },
	[NODE_ID] = { "NodeID", "NODE ID", NULL, COLUMN_EXTRA },
};

#define RUNNING "running"
#define ID_SHOWN 12

static const char *
path_of(struct cli *cli, const char *service, const char *node_id,
	const char *task_id)
{
	return cli_path(cli,
			arena_printf(&cli->arena, "/services/%s/layers",
				     cli_escape(cli, service)),
			&(struct params){ .node = node_id, .task = task_id });
}

/* Returns false, after a warning, if the node cannot be asked. */
static bool
add_node(struct table *t, const char *service, const json_t *node)
{
	struct arena *a = &t->cli->arena;
	const char *id = arena_strdup(a, tree_str(node, "ID"));
	const char *name = cli_clean(
		a, arena_strdup(a, tree_str(node, "Description.Hostname")));
	json_auto_t *answer = NULL;
	const json_t *it;
	struct err e;
	size_t i;
	const int r =
		str_eq(tree_str(node, "Status.State"), "down")
			? err_set(&e, -EHOSTDOWN, "it is down")
			: cli_get(t->cli, path_of(t->cli, service, id, NULL),
				  &answer, &e);

	if (r < 0 && r != -ENOENT)
		(void)cli_fail(t->cli, "cannot query %s: %s", name, e.msg);
	json_array_foreach(tree_get(answer, "Layers"), i, it)
	{
		const char **cell = table_row(t);

		cell[TASK] = arena_strndup(
			a, tree_str(it, "TaskID"),
			strnlen(tree_str(it, "TaskID"), ID_SHOWN));
		cell[NODE] = name;
		cell[STATE] = tree_bool(it, "Running") ? RUNNING : "ended";
		cell[WRITTEN] = arena_strdup(a, tree_str(it, "WrittenAt"));
		cell[FILES] = arena_strdup(a, tree_str(it, "Summary"));
		cell[NODE_ID] = id;
	}
	return r == 0 || r == -ENOENT;
}

/* Returns how many rows match, and the last of them. */
static size_t
choose(const struct table *t, const char *task, const char ***ret)
{
	size_t count = 0;

	for (size_t i = 0; i < t->count; i++) {
		const char **row = t->rows[i];

		if (*task != '\0' ? !str_starts(row[TASK], task) &&
					    !str_starts(task, row[TASK])
				  : str_eq(row[STATE], RUNNING))
			continue;
		*ret = row;
		count++;
	}
	return count;
}

static int
recover(struct cli *cli, const char *service, const char *const *row,
	const char *dir)
{
	struct copy c = { cli, .quiet = true, .archive = true };
	struct err e;

	if (mkdir(dir, 0700) < 0 && errno != EEXIST)
		return cli_fail(cli, "cannot create %s: %s", dir,
				strerror(errno));
	if (!fs_is_empty(AT_FDCWD, dir))
		return cli_fail(cli,
				"%s exists, and is not an empty directory: "
				"choose a new path",
				dir);
	if (copy_unpack(&c, path_of(cli, service, row[NODE_ID], row[TASK]), dir,
			&e) < 0)
		return cli_fail(cli, "%s; the copy in %s is incomplete", e.msg,
				dir);
	cli_put(cli->out, arena_printf(&cli->arena, "Recovered %s to %s\n",
				       row[FILES], dir));
	return CLI_OK;
}

static int
cmd_recover(struct cli *cli, const struct parsed *p)
{
	const char *service = p->args.v[0], **row = NULL;
	const char *task = str_or(flag_str(p, "task"), "");
	owned(table_fini) struct table t;
	json_auto_t *nodes = NULL;
	bool is_complete = true;
	const json_t *node;
	size_t i, count;
	struct err e;

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	if (cli_get(cli, "/nodes", &nodes, &e) < 0)
		return cli_fail_err(cli, &e);
	json_array_foreach(nodes, i, node)
	{
		is_complete &= add_node(&t, service, node);
	}
	table_sort(&t, WRITTEN);
	if (p->args.count == 1)
		return table_print(&t, flag_str(p, "format"), false)
			       ?: (is_complete ? CLI_OK : CLI_FAILED);
	count = choose(&t, task, &row);
	if (count == 1 && (is_complete || *task != '\0'))
		return recover(cli, service, row, p->args.v[1]);
	if (count == 0)
		return cli_fail(
			cli,
			"no such files of %s were found; to list what is kept: "
			"swarm service recover %s",
			service, service);
	(void)table_print(&t, "", false); /* the status is a failure anyway */
	return cli_fail(cli, "choose one of these tasks with --task");
}

const struct command recover_commands[] = {
	{ "service recover", NULL, "[OPTIONS] SERVICE [DIRECTORY]",
	  "Recover the files and anonymous volumes of old containers",
	  "swarm service recover shop_web ./recovered",
	  FLAGS(FLAG("task", 0, FLAG_STRING,
		     "ID of the task to recover files from"),
		LIST_FORMAT),
	  1, 2, 0, cmd_recover },
	{ 0 },
};
