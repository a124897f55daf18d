/* history.c - swarm image history: how an image was built. */
#include <string.h>

#include "core/base/time_text.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

#define CREATED_BY_WIDTH 45

/* With --human=false, the table shows the time instead of the age. */
#define HISTORY_COLUMNS(since_marks, at_marks)                                 \
	{                                                                      \
		{ "ID", "IMAGE", NULL, 0 },                                    \
			{ "CreatedSince", "CREATED", NULL, since_marks },      \
			{ "CreatedAt", "CREATED AT", NULL, at_marks },         \
			{ "CreatedBy", "CREATED BY", NULL, 0 },                \
			{ "Size", "SIZE", NULL, 0 },                           \
			{ "Comment", "COMMENT", NULL, 0 },                     \
	}
static const struct column human_columns[] = HISTORY_COLUMNS(0, COLUMN_EXTRA);
static const struct column exact_columns[] = HISTORY_COLUMNS(COLUMN_EXTRA, 0);

struct listing {
	struct table *table;
	bool human, no_trunc;
};

/* Docker replaces tabs only: a command keeps its other characters. */
static const char *
created_by(struct listing *l, const json_t *step)
{
	struct arena *a = &l->table->cli->arena;
	char *text = arena_strdup(a, tree_str(step, "CreatedBy"));

	for (char *p = text; (p = strchr(p, '\t')) != NULL;)
		*p = ' ';
	return l->no_trunc ? text : text_ellipsis(a, text, CREATED_BY_WIDTH);
}

static void
add_step(struct listing *l, const json_t *step)
{
	struct cli *cli = l->table->cli;
	struct arena *a = &cli->arena;
	const char **cell = table_row(l->table);
	const char *id = tree_str(step, "Id");
	int64_t created = tree_i64(step, "Created");
	int64_t size = tree_i64(step, "Size");
	char at[TIME_TEXT_MAX];

	cell[0] = l->no_trunc ? id : short_id(a, id);
	cell[1] = cell[2] = "N/A";
	if (created > 0 && created < INT64_MAX / NS_PER_S) {
		time_format(created * NS_PER_S, at);
		cell[2] = arena_strdup(a, at);
		cell[1] =
			l->human ? text_ago(cli, created * NS_PER_S) : cell[2];
	}
	cell[3] = created_by(l, step);
	cell[4] = l->human ? text_size(a, size)
			   : arena_printf(a, "%lld", (long long)size);
	cell[5] = tree_str(step, "Comment");
}

static int
cmd_image_history(struct cli *cli, const struct parsed *p)
{
	bool human = flag_bool(p, "human");
	struct table t;
	struct listing l = { &t, human, flag_bool(p, "no-trunc") };
	json_t *steps = NULL;
	struct err e = { 0 };
	int rc = cli_get(cli,
			 arena_printf(&cli->arena, "/images/%s/history",
				      cli_escape(cli, p->args.v[0])),
			 &steps, &e);

	if (rc != 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, human ? human_columns : exact_columns,
		   ARRAY_LEN(human_columns));
	for (size_t i = 0; i < json_array_size(steps); i++)
		add_step(&l, json_array_get(steps, i));
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	table_fini(&t);
	json_decref(steps);
	return rc;
}

static const struct flag history_flags[] = {
	LIST_FORMAT,
	PRESET("human", 'H', FLAG_BOOL, "true",
	       "Print ages and rounded sizes; =false prints times and bytes"),
	NO_TRUNC("IDs and commands"),
	LATER("platform", 0, FLAG_STRING),
	IDS_ONLY,
};

const struct command history_commands[] = {
	{ "image history", "history", "[OPTIONS] IMAGE",
	  "List the steps that built an image, newest first",
	  "swarm image history --no-trunc nginx:1.27",
	  FLAG_ARRAY(history_flags), 1, 1, 0, cmd_image_history },
	{ 0 },
};
