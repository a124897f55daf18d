/*
 * rebalance.c - "service rebalance": moves tasks of a service to less
 * loaded nodes, at the pace of its update config. Docker has no such command.
 */
#include <jansson.h>

#include "core/base/str.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/service/flags.h"
#include "net/cli/service/progress.h"
#include "net/cli/service/task.h"
#include "net/cli/tree.h"

static const struct column columns[] = {
	{ "Task", "TASK", NULL, 0 },
	{ "From", "FROM", NULL, 0 },
	{ "To", "TO", NULL, 0 },
};

/* Prints the moves; tasks are named WEB.SLOT, as in "service ps". */
static int
put_moves(struct cli *cli, const json_t *moves, const char *service)
{
	struct arena *a = &cli->arena;
	struct names names = { .cli = cli };
	struct table t;
	int rc;

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (size_t i = 0; i < json_array_size(moves); i++) {
		const json_t *m = json_array_get(moves, i);
		const char **cell = table_row(&t);

		cell[0] = arena_printf(a, "%s.%lld", service,
				       (long long)tree_i64(m, "Slot"));
		cell[1] = arena_strdup(a,
				       names_node(&names, tree_str(m, "From")));
		cell[2] =
			arena_strdup(a, names_node(&names, tree_str(m, "To")));
	}
	rc = table_print(&t, "", false);
	table_fini(&t);
	names_fini(&names);
	return rc;
}

/* Returns the moves that were started, or would be with dry_run. The caller
 * releases the tree. */
static int
ask_moves(struct cli *cli, const char *id, bool dry_run, json_t **ret,
	  struct err *e)
{
	const char *path = arena_printf(&cli->arena, "/services/%s/rebalance",
					cli_escape(cli, id));
	struct buf answer = { 0 };
	int rc = cli_ask(
		cli, "POST",
		cli_path(cli, path, &(struct params){ .dry_run = dry_run }),
		NULL, &answer, e);

	if (rc == 0)
		*ret = json_loadb(answer.len ? answer.p : "", answer.len, 0,
				  NULL);
	buf_fini(&answer);
	return rc;
}

/* The ties only explain the result, so a failure to get them is ignored. */
static void
put_nothing_to_move(struct cli *cli, const char *id, const char *name)
{
	struct arena *a = &cli->arena;
	json_auto_t *ties = NULL;
	struct err ignored;

	fprintf(cli->out, "%s: nothing to move\n", cli_clean(a, name));
	(void)fflush(cli->out);
	(void)cli_get(cli,
		      arena_printf(a, "/services/%s/ties", cli_escape(cli, id)),
		      &ties, &ignored);
	for (size_t i = 0; i < json_array_size(ties); i++)
		fprintf(cli->err, "%s\n",
			cli_clean(a, str_or(json_string_value(
						    json_array_get(ties, i)),
					    "")));
}

static int
cmd_service_rebalance(struct cli *cli, const struct parsed *p)
{
	struct arena *a = &cli->arena;
	const char *ref = p->args.v[0], *id = "", *name = ref;
	bool dry_run = flag_bool(p, "dry-run");
	json_t *service = NULL, *answer = NULL;
	struct err e = { 0 };
	int rc = cli_get(cli,
			 arena_printf(a, "/services/%s", cli_escape(cli, ref)),
			 &service, &e);

	if (rc == 0) {
		id = arena_strdup(a, tree_str(service, "ID"));
		name = arena_strdup(a, tree_str(service, "Spec.Name"));
		rc = ask_moves(cli, id, dry_run, &answer, &e);
	}
	json_decref(service);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	if (json_array_size(tree_get(answer, "Moves")) == 0) {
		put_nothing_to_move(cli, id, name);
		rc = CLI_OK;
	} else if (dry_run) {
		rc = put_moves(cli, tree_get(answer, "Moves"), name);
	} else {
		fprintf(cli->out, "%s\n", cli_clean(a, ref));
		rc = progress_follow(cli, p, id, WAIT_BY_SIGNAL);
	}
	json_decref(answer);
	return rc;
}

const struct command rebalance_commands[] = {
	{ "service rebalance", NULL, "[OPTIONS] SERVICE",
	  "Move tasks to nodes with fewer tasks",
	  "swarm service rebalance --dry-run web",
	  FLAGS(SERVICE_CHANGE_FLAGS,
		FLAG("dry-run", 0, FLAG_BOOL,
		     "Only show which tasks would move, and where to"),
		NO_PROGRESS),
	  1, 1, 0, cmd_service_rebalance },
	{ 0 },
};
