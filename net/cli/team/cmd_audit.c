/* cmd_audit.c - swarm audit lists its records. Docker has no such command. */
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/service/task.h"
#include "net/cli/time_flag.h"
#include "net/cli/tree.h"

enum {
	QUIET,
	TIME,
	SECOND,
	USER,
	SOURCE,
	NODE,
	ACTION,
	OBJECT,
	RESULT,
	RESULTS,
	REPEATS,
	DETAIL
};

static const struct column columns[] = {
	[QUIET] = { "", "USER", NULL, COLUMN_EXTRA | COLUMN_SHOWN },
	[TIME] = { "Time", "TIME", NULL, COLUMN_EXTRA },
	[SECOND] = { "", "TIME", NULL, COLUMN_SHOWN },
	[USER] = { "User", "USER", NULL, 0 },
	[SOURCE] = { "Source", "FROM", NULL, 0 },
	[NODE] = { "Node", "NODE", NULL, 0 },
	[ACTION] = { "Action", "ACTION", NULL, 0 },
	[OBJECT] = { "Object", "OBJECT", NULL, 0 },
	[RESULT] = { "Result", "RESULT", NULL, COLUMN_EXTRA },
	[RESULTS] = { "", "RESULT", NULL, COLUMN_SHOWN },
	[REPEATS] = { "Repeats", "REPEATS", NULL, COLUMN_EXTRA },
	[DETAIL] = { "Detail", "DETAIL", NULL, 0 },
};

static void
add_record(struct table *t, const json_t *record)
{
	const long long repeats = tree_i64(record, "Repeats");
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);
	char second[TIME_TEXT_MAX];

	for (size_t i = 0; i < ARRAY_LEN(columns); i++)
		if (columns[i].field[0] != '\0')
			cell[i] = tree_str(record, columns[i].field);
	time_format(tree_time(record, "Time") / NS_PER_S * NS_PER_S, second);
	cell[QUIET] = cell[USER];
	cell[SECOND] = arena_strdup(a, second);
	cell[REPEATS] = arena_printf(a, "%lld", repeats);
	cell[RESULTS] = repeats > 0 ? arena_printf(a, "%s %lld times",
						   cell[RESULT], repeats + 1)
				    : cell[RESULT];
}

static int
ask_records(struct cli *cli, const struct parsed *p, json_t **ret,
	    struct err *e)
{
	const struct strings *rows = filters_with(cli, flag_list(p, "filter"),
						  "user", flag_list(p, "user"));
	const char *filters = NULL, *since = NULL, *until = NULL;
	int r = cli_filters(cli, rows, &filters, e);

	r = r ?: time_flag_param(cli, "since", flag_str(p, "since"), &since, e);
	r = r ?: time_flag_param(cli, "until", flag_str(p, "until"), &until, e);
	return r
		       ?: cli_get(cli,
				  cli_path(cli, "/swarm/audit",
					   &(struct params){
						   .filters = filters,
						   .since = since,
						   .until = until,
					   }),
				  ret, e);
}

static int
cmd_audit(struct cli *cli, const struct parsed *p)
{
	json_auto_t *all = NULL;
	struct err e = { 0 };
	struct table t;
	int rc;

	if (ask_records(cli, p, &all, &e) < 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (size_t i = 0; i < json_array_size(all); i++)
		add_record(&t, json_array_get(all, i));
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	table_fini(&t);
	return rc;
}

const struct command audit_commands[] = {
	{ "audit", NULL, "[OPTIONS]",
	  "Show the audit log of changes, access and denied requests",
	  "swarm audit --since 7d --user ci",
	  FLAGS(FILTER('f', "action, node, object, result and user"),
		LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL, "Print only the users"),
		TYPED("since", 0, FLAG_STRING, "time",
		      "Show records since this time: a date, or a duration "
		      "such as 7d",
		      NULL),
		TYPED("until", 0, FLAG_STRING, "time",
		      "Show records until this time", NULL),
		FLAG("user", 0, FLAG_LIST,
		     "Show only the records of this user")),
	  0, 0, 0, cmd_audit },
	{ 0 },
};
