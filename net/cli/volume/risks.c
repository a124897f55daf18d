/* risks.c - swarm volume risks. */
#include "core/base/str.h"
#include "core/base/time_text.h"
#include "core/protocol/volume.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/volume/place.h"

enum { NAME, KIND, NODE, SIZE, SERVICES, PROTECTION, TASK, HOST, ALL_HOSTS };

static const struct column columns[] = {
	[NAME] = { "Name", "NAME", NULL, 0 },
	[KIND] = { "Kind", "KIND", NULL, 0 },
	[NODE] = { "Node", "NODE", NULL, 0 },
	[SIZE] = { "Size", "SIZE", NULL, 0 },
	[SERVICES] = { "Services", "USED BY", NULL, 0 },
	[PROTECTION] = { "Protection", "PROTECTION", NULL, 0 },
	[TASK] = { "LostWithTask", "LOST WITH TASK", NULL, 0 },
	[HOST] = { "LostWithHost", "WITH HOST", NULL, 0 },
	[ALL_HOSTS] = { "LostWithAllHosts", "WITH ALL HOSTS", NULL, 0 },
};

static const char *
loss_text(int64_t ns, struct arena *a)
{
	char span[TIME_TEXT_MAX];

	if (ns == LOSS_NONE)
		return "nothing";
	if (ns < 0)
		return ns == LOSS_ALL ? "everything" : "unknown";
	duration_format(((ns - 1) / NS_PER_S + 1) * NS_PER_S, span);
	return arena_printf(a, "last %s", span);
}

static const char *
protection_text(const json_t *row, struct arena *a)
{
	const json_t *standbys = tree_get(row, "Standbys");
	const char *text = tree_get(row, "BackupAt") != NULL ? "backup" : "";

	for (size_t i = 0; i < json_array_size(standbys); i++)
		text = arena_printf(
			a, "%s%sstandby on %s", text, *text != '\0' ? ", " : "",
			str_or(json_string_value(json_array_get(standbys, i)),
			       ""));
	return str_or(text, "none");
}

static void
add_row(struct table *t, const json_t *row)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);

	for (int i = NAME; i <= NODE; i++)
		cell[i] = tree_str(row, columns[i].field);
	cell[SIZE] = tree_get(row, "Size") != NULL
			     ? text_size(a, tree_i64(row, "Size"))
			     : "N/A";
	cell[SERVICES] = volume_users(row, a);
	cell[PROTECTION] = protection_text(row, a);
	for (int i = TASK; i <= ALL_HOSTS; i++)
		cell[i] = loss_text(tree_i64(row, columns[i].field), a);
}

static int
cmd_volume_risks(struct cli *cli, const struct parsed *p)
{
	const char *format = flag_str(p, "format");
	bool in_directory = false;
	json_t *list = NULL;
	struct err e = { 0 };
	struct table t;
	int rc = table_fetch(cli, p, "/swarm/data", &list, &e);

	if (rc != 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (size_t i = 0; i < json_array_size(list); i++) {
		add_row(&t, json_array_get(list, i));
		in_directory |=
			tree_bool(json_array_get(list, i), "BackupInDirectory");
	}
	table_sort(&t, NAME);
	rc = table_print(&t, format, flag_bool(p, "quiet"));
	(void)fflush(cli->out);
	if (in_directory && str_empty(format) && !flag_bool(p, "quiet"))
		fputs("The backup target is a directory: backups only survive "
		      "the loss of a host if it is on another machine.\n",
		      cli->err);
	table_fini(&t);
	json_decref(list);
	return rc;
}

const struct command risks_commands[] = {
	{ "volume risks", NULL, "[OPTIONS]",
	  "List all data, its protection, and what a failure would lose",
	  "swarm volume risks --filter lost-with=host",
	  FLAGS(FILTER('f', "name, node, service and lost-with (task, host or "
			    "all-hosts)"),
		LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL, "Print only the names")),
	  0, 0, 0, cmd_volume_risks },
	{ 0 },
};
