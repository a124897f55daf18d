/* point.c - swarm stack point create, ls and rm. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/volume/copy_wait.h"
#include "net/cli/stack/stack.h"

#define MESSAGE_SHOWN 40 /* columns */

/* Returns the time between the first and the last snapshot. Those of one node
 * are from the same instant. */
static int64_t
spread_of(const struct point *p)
{
	int64_t most = 0;

	for (uint32_t i = 0; i < p->snapshots.count; i++)
		for (uint32_t k = 0; k < i; k++) {
			const struct snapshot *x = &p->snapshots.v[i],
					      *y = &p->snapshots.v[k];

			if (!str_eq(x->node_id, y->node_id) &&
			    llabs(x->as_of - y->as_of) > most)
				most = llabs(x->as_of - y->as_of);
		}
	return p->phase == POINT_READY
		       ? (most + NS_PER_MS - 1) / NS_PER_MS * NS_PER_MS
		       : 0;
}

static const char *
spread_text(const struct point *p, struct arena *a)
{
	char text[TIME_TEXT_MAX];

	duration_format(spread_of(p), text);
	return spread_of(p) > 0 ? arena_strdup(a, text) : "";
}

void
stack_put_point(struct cli *cli, const struct point *p)
{
	struct arena *a = &cli->arena;

	for (uint32_t i = 0; i < p->uncovered.count; i++)
		fprintf(cli->err, "Restore point %s has no copy of %s.\n",
			point_name(p, a), cli_clean(a, p->uncovered.v[i]));
	if (spread_of(p) > 0)
		fprintf(cli->err,
			"The snapshots of restore point %s were taken on "
			"several nodes, %s apart.\n",
			point_name(p, a), spread_text(p, a));
}

static int
cmd_point_create(struct cli *cli, const struct parsed *p)
{
	struct copy_wait w = { .failed = "the restore point failed",
			       .see = "swarm stack point ls",
			       .is_quiet =
				       flag_bool(p, "quiet") || !cli->out_tty };
	struct point made = { 0 };
	struct err e = { 0 };
	const char *stack, *path;
	int rc;

	if (stack_name(cli, p, &stack, &e) < 0)
		return cli_fail_err(cli, &e);
	path = arena_printf(&cli->arena, "/stacks/%s/points",
			    cli_escape(cli, stack));
	path = cli_path(cli, path,
			&(struct params){ .message = flag_str(p, "message") });
	if (copy_start(cli, path, &w.id, &e) < 0)
		return cli_fail_err(cli, &e);
	if (flag_bool(p, "detach"))
		return CLI_OK;
	rc = copy_await_point(cli, &w, &made);
	if (rc != CLI_OK)
		return rc;
	stack_put_point(cli, &made);
	fprintf(cli->out, "%s\n", point_name(&made, &cli->arena));
	return CLI_OK;
}

/* ---- ls ------------------------------------------------------------------ */

enum {
	NAME,
	STACK,
	CREATED,
	AGO,
	ORIGIN,
	AUTHOR,
	SIZE,
	APART,
	STATUS,
	MESSAGE,
	SHOWN,
	VOLUMES,
	UNCOVERED
};

static const struct column columns[] = {
	[NAME] = { "Name", "NAME", NULL, 0 },
	[STACK] = { "Stack", "STACK", NULL, 0 },
	[CREATED] = { "CreatedAt", "CREATED AT", NULL, COLUMN_EXTRA },
	[AGO] = { "", "CREATED", NULL, COLUMN_SHOWN },
	[ORIGIN] = { "Origin", "ORIGIN", NULL, 0 },
	[AUTHOR] = { "Author", "AUTHOR", NULL, COLUMN_EXTRA },
	[SIZE] = { "Size", "SIZE", NULL, 0 },
	[APART] = { "Apart", "APART", NULL, COLUMN_IF_USED },
	[STATUS] = { "Status", "STATUS", NULL, 0 },
	[MESSAGE] = { "Message", "MESSAGE", NULL, COLUMN_EXTRA },
	[SHOWN] = { "", "MESSAGE", NULL, COLUMN_SHOWN | COLUMN_IF_USED },
	[VOLUMES] = { "Volumes", "VOLUMES", NULL, COLUMN_EXTRA },
	[UNCOVERED] = { "Uncovered", "WITHOUT", NULL, COLUMN_IF_USED },
};

static const char *
status_of(const struct point *p, struct arena *a)
{
	if (p->phase == POINT_FAILED)
		return arena_printf(a, "failed: %s", str_or(p->err, ""));
	for (uint32_t i = 0; i < p->snapshots.count; i++)
		if (!str_empty(p->snapshots.v[i].trouble))
			return arena_printf(a, "unusable: %s: %s",
					    p->snapshots.v[i].name,
					    p->snapshots.v[i].trouble);
	return enum_name(&point_phase_names, p->phase);
}

static const char *
joined(const char *list, const char *word, struct arena *a)
{
	return arena_printf(a, "%s%s%s", list, *list != '\0' ? "," : "", word);
}

static void
add_point(struct table *t, const struct point *p)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);
	const char *message = str_or(p->message, "");
	char when[TIME_TEXT_MAX];
	uint64_t size = 0;

	for (uint32_t i = 0; i < p->snapshots.count; i++) {
		size += p->snapshots.v[i].size_bytes;
		cell[VOLUMES] =
			joined(cell[VOLUMES], p->snapshots.v[i].name, a);
	}
	for (uint32_t i = 0; i < p->uncovered.count; i++)
		cell[UNCOVERED] = joined(cell[UNCOVERED], p->uncovered.v[i], a);
	time_format(p->head.created_at, when);
	cell[NAME] = point_name(p, a);
	cell[STACK] = str_or(p->stack, "");
	cell[CREATED] = arena_strdup(a, when);
	cell[AGO] = text_ago(t->cli, p->head.created_at);
	cell[ORIGIN] = enum_name(&point_origin_names, p->origin);
	cell[AUTHOR] = str_or(p->author, "");
	cell[SIZE] = size > 0 ? text_size(a, (int64_t)size) : "";
	cell[APART] = spread_text(p, a);
	cell[STATUS] = status_of(p, a);
	cell[MESSAGE] = message;
	cell[SHOWN] = text_ellipsis(
		a, arena_strndup(a, message, strcspn(message, "\n")),
		MESSAGE_SHOWN);
}

static int
by_stack_and_age(const void *x, const void *y)
{
	const struct point *a = x, *b = y;

	return strcmp(str_or(a->stack, ""), str_or(b->stack, ""))
		       ?: (a->head.created_at > b->head.created_at) -
				  (a->head.created_at < b->head.created_at);
}

static int
cmd_point_ls(struct cli *cli, const struct parsed *p)
{
	struct strings filters = { 0 };
	owned(table_fini) struct table t;
	struct point_list all = { 0 };
	struct err e = { 0 };

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (uint32_t i = 0; i < flag_list(p, "filter")->count; i++)
		*array_push(&filters, &cli->arena) =
			flag_list(p, "filter")->v[i];
	if (p->args.count > 0)
		*array_push(&filters, &cli->arena) =
			arena_printf(&cli->arena, "stack=%s", p->args.v[0]);
	if (copy_ask_points(cli, &filters, &all, &e) < 0)
		return cli_fail_err(cli, &e);
	if (all.count > 1)
		qsort(all.v, all.count, sizeof(*all.v), by_stack_and_age);
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].origin != POINT_FOR_COPY)
			add_point(&t, &all.v[i]);
	return table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
}

/* ---- rm ------------------------------------------------------------------ */

/* stack is NULL for a point that has none. */
static int
remove_point(struct cli *cli, const char *stack, const char *name,
	     struct err *e)
{
	struct arena *a = &cli->arena;
	const char *rows[] = { arena_printf(a, "name=%s", name),
			       arena_printf(a, "stack=%s", str_or(stack, "")) };
	owned(buf_fini) struct buf body = { 0 };
	struct point_list all = { 0 };
	int r = copy_ask_points(cli, &(struct strings){ rows, 2 }, &all, e);

	if (r == 0 && all.count != 1)
		return err_set(
			e, -ENOENT,
			"%s%.80s has no restore point %.40s: see \"swarm stack "
			"point ls\"",
			stack != NULL ? "stack " : "the cluster",
			str_or(stack, ""), name);
	if (r == 0)
		r = cli_ask(cli, "DELETE",
			    arena_printf(a, "/points/%s",
					 cli_escape(cli, all.v->head.id)),
			    NULL, &body, e);
	for (uint32_t i = 0; r == 0 && i < all.v->snapshots.count; i++)
		if (!str_empty(all.v->snapshots.v[i].path))
			fprintf(cli->err,
				"The directory %s on %s was kept: delete it on "
				"that host.\n",
				cli_clean(a, all.v->snapshots.v[i].path),
				cli_clean(a, all.v->snapshots.v[i].hostname));
	return r;
}

static int
cmd_point_rm(struct cli *cli, const struct parsed *p)
{
	const char *stack = p->args.count > 1 ? p->args.v[0] : NULL;
	int rc = CLI_OK;

	for (uint32_t i = stack != NULL; i < p->args.count; i++) {
		struct err e = { 0 };

		if (remove_point(cli, stack, p->args.v[i], &e) < 0)
			rc = cli_fail_err(cli, &e);
		else
			fprintf(cli->out, "%s\n",
				cli_clean(&cli->arena, p->args.v[i]));
	}
	return rc;
}

const struct command point_commands[] = {
	GROUP("stack point", "Manage restore points of stacks and their data",
	      "swarm stack point create shop"),
	{ "stack point create", NULL, "[OPTIONS] [STACK]",
	  "Create a restore point of a running stack",
	  "swarm stack point create -m 'before the import' shop",
	  FLAGS(DETACH("it is complete"),
		FLAG("message", 'm', FLAG_STRING,
		     "Message to show in the list of restore points"),
		NO_PROGRESS),
	  0, 1, 0, cmd_point_create },
	{ "stack point ls", "stack point list", "[OPTIONS] [STACK]",
	  "List the restore points, and whether they can be used",
	  "swarm stack point ls shop",
	  FLAGS(FILTER('f', "name, origin and stack"), LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL, "Print only the names")),
	  0, 1, 0, cmd_point_ls },
	{ "stack point rm", "stack point remove", "[STACK] POINT [POINT...]",
	  "Delete restore points with their data",
	  "swarm stack point rm shop 41.1", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_point_rm },
	{ 0 },
};
