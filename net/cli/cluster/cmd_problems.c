/* cmd_problems.c - swarm problems: what is wrong in the cluster now. Docker has
 * no such command. */
#include <string.h>

#include "core/base/name_list.h"
#include "core/base/str.h"
#include "net/cli/cluster/problems.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

enum {
	KEY,
	KIND,
	TYPE,
	ID,
	NAME,
	SINCE,
	AGO,
	CAUSE,
	REMEDY,
	CAUSE_KEY,
	EFFECT
};

#define CONSEQUENCES_MAX 5 /* lines below one cause */

static const struct column columns[] = {
	[KEY] = { "Key", "KEY", NULL, COLUMN_EXTRA },
	[KIND] = { "Kind", "PROBLEM", NULL, 0 },
	[TYPE] = { "Type", "TYPE", NULL, COLUMN_EXTRA },
	[ID] = { "ID", "ID", NULL, COLUMN_EXTRA },
	[NAME] = { "Name", "OF", NULL, 0 },
	[SINCE] = { "Since", "SINCE", NULL, COLUMN_EXTRA },
	[AGO] = { "", "SINCE", NULL, COLUMN_SHOWN },
	[CAUSE] = { "Cause", "CAUSE", NULL, 0 },
	[REMEDY] = { "Remedy", "REMEDY", NULL, 0 },
	[CAUSE_KEY] = { "CauseKey", "CAUSE KEY", NULL, COLUMN_EXTRA },
	[EFFECT] = { "Effect", "EFFECT", NULL, COLUMN_EXTRA },
};

static void
add_problem(struct table *t, const json_t *problem)
{
	const char **cell = table_row(t);
	int64_t since = tree_time(problem, "Since");

	for (size_t i = 0; i < ARRAY_LEN(columns); i++)
		if (i != AGO)
			cell[i] = tree_str(problem, columns[i].field);
	cell[NAME] = str_or(tree_str(problem, "ShownName"), cell[NAME]);
	cell[AGO] = since != 0 ? text_ago(t->cli, since) : "";
}

static bool
follows(const char *const *row, const char *const *cause)
{
	return row != cause && str_eq(row[CAUSE_KEY], cause[KEY]);
}

/* A filter may have left its cause out. */
static bool
has_cause(const struct table *t, const char *const *row)
{
	for (size_t i = 0; i < t->count; i++)
		if (follows(row, t->rows[i]))
			return true;
	return false;
}

/* An incident affects applications, or has a next step. problem may be NULL. */
static bool
is_incident(const json_t *problem)
{
	return problem != NULL && (*tree_str(problem, "Effect") != '\0' ||
				   *tree_str(problem, "NextStep") != '\0');
}

/* Consequences of one kind share a line. Other problems share an entry only if
 * they are volumes with the same text. */
static bool
is_alike(const struct table *t, const char *const *x, const char *const *y)
{
	if (!str_eq(x[KIND], y[KIND]) || has_cause(t, x) != has_cause(t, y))
		return false;
	if (has_cause(t, x))
		return str_eq(x[CAUSE_KEY], y[CAUSE_KEY]);
	return x == y || (str_eq(x[TYPE], "volume") && *x[EFFECT] == '\0' &&
			  *y[EFFECT] == '\0' && str_eq(x[CAUSE], y[CAUSE]) &&
			  str_eq(x[REMEDY], y[REMEDY]));
}

/* Returns the names of the rows that are like this one, or no name if an
 * earlier row stands for it. */
static struct name_list
names_like(const struct table *t, size_t at)
{
	struct name_list ret = { 0 };

	for (size_t i = 0; i < t->count; i++) {
		if (!is_alike(t, t->rows[i], t->rows[at]))
			continue;
		if (i < at)
			break;
		name_list_add(&ret, &t->cli->arena, t->rows[i][NAME]);
	}
	return ret;
}

/* Only data needs a decision of its own. */
static const char *
consequence_text(const char *const *row, const char *const *cause,
		 struct arena *a)
{
	const char *command = strstr(row[REMEDY], "swarm ");
	const bool has_remedy = str_starts(row[KIND], "data-") &&
				command != NULL &&
				strstr(cause[REMEDY], command) == NULL;

	return arena_printf(a, "%s: %s: %s%s%s", row[NAME], row[KIND],
			    row[CAUSE], has_remedy ? "; " : "",
			    has_remedy ? row[REMEDY] : "");
}

static void
print_consequences(const struct table *t, const char *const *cause)
{
	struct arena *a = &t->cli->arena;
	bool is_abridged = false;
	size_t lines = 0;

	for (size_t i = 0; i < t->count; i++) {
		const char *const *row = t->rows[i];
		struct name_list names;

		if (!follows(row, cause))
			continue;
		names = names_like(t, i);
		if (names.count == 0 || ++lines > CONSEQUENCES_MAX) {
			is_abridged = true;
			continue;
		}
		cli_put(t->cli->out,
			arena_printf(
				a, "  - %s\n",
				str_eq(row[KIND], cause[KIND])
					? arena_printf(
						  a, "likewise: %s",
						  name_list_text(&names, a))
					: consequence_text(row, cause, a)));
		if (names.count > 1 && !str_eq(row[KIND], cause[KIND]))
			cli_put(t->cli->out,
				arena_printf(a, "    This applies to %s.\n",
					     name_list_text(&names, a)));
	}
	if (is_abridged)
		fputs("  - to list each one: swarm problems --format table\n",
		      t->cli->out);
}

/* Returns "h1: host-down, began 2 minutes ago". */
static const char *
headline(const char *const *cell, const char *names, struct arena *a)
{
	return arena_printf(a, "%s: %s%s%s", names, cell[KIND],
			    *cell[AGO] != '\0' ? ", began " : "",
			    text_lower(cell[AGO], a));
}

/* Returns the effect as a line, or "" if the previous entry has stated it. */
static const char *
effect_line(const char *const *cell, const char **previous, struct arena *a)
{
	const bool is_new =
		*cell[EFFECT] != '\0' && !str_eq(cell[EFFECT], *previous);

	*previous = cell[EFFECT];
	return is_new ? arena_printf(a, "%s\n", cell[EFFECT]) : "";
}

/* Causes and remedies are too long for the columns of a terminal. Returns the
 * number of entries. */
static size_t
print_entries(const struct table *t, const json_t *skipped)
{
	struct arena *a = &t->cli->arena;
	const char *effect = "";
	size_t count = 0;

	if (t->count == 0)
		fputs("No problems.\n", t->cli->out);
	for (size_t i = 0; i < t->count; i++) {
		const char *const *cell = t->rows[i];
		struct name_list names;

		if (has_cause(t, cell) ||
		    is_incident(json_array_get(skipped, i)))
			continue;
		names = names_like(t, i);
		if (names.count == 0)
			continue;
		cli_put(t->cli->out,
			arena_printf(
				a, "%s%s%s\n  Cause:  %s\n  Remedy: %s\n",
				count++ > 0 ? "\n" : "",
				effect_line(cell, &effect, a),
				headline(cell, name_list_text(&names, a), a),
				cell[CAUSE], cell[REMEDY]));
		print_consequences(t, cell);
	}
	return count;
}

static void
table_of(struct table *t, struct cli *cli, const json_t *list)
{
	table_init(t, cli, columns, ARRAY_LEN(columns));
	for (size_t i = 0; i < json_array_size(list); i++)
		add_problem(t, json_array_get(list, i));
}

/* ---- for swarm status ---------------------------------------------------- */

static void
print_incident(const struct table *t, const char *const *cell, const char *next,
	       const char **effect)
{
	struct arena *a = &t->cli->arena;

	cli_put(t->cli->out,
		arena_printf(a, "%s%s: %s\nNext step: %s\n\n",
			     effect_line(cell, effect, a),
			     headline(cell, cell[NAME], a), cell[CAUSE],
			     str_or(next, cell[REMEDY])));
}

void
problems_print_incidents(struct cli *cli, const json_t *list)
{
	const char *effect = "";
	struct table t;

	table_of(&t, cli, list);
	/* Present failures come before past losses. */
	for (int is_past = 0; is_past < 2; is_past++)
		for (size_t i = 0; i < t.count; i++) {
			const json_t *p = json_array_get(list, i);

			if (is_incident(p) && !has_cause(&t, t.rows[i]) &&
			    tree_bool(p, "Acknowledgeable") == is_past)
				print_incident(&t, t.rows[i],
					       tree_str(p, "NextStep"),
					       &effect);
		}
	table_fini(&t);
}

int
problems_print_others(struct cli *cli, const json_t *list)
{
	bool has_incident = false;
	struct table t;
	size_t count;

	table_of(&t, cli, list);
	count = print_entries(&t, list);
	for (size_t i = 0; i < t.count; i++)
		has_incident |= is_incident(json_array_get(list, i));
	if (has_incident)
		fprintf(cli->out, "%sFor details: swarm problems\n",
			count > 0 ? "\n" : "");
	table_fini(&t);
	return json_array_size(list) > 0 ? CLI_FAILED : CLI_OK;
}

/* ---- promises ------------------------------------------------------------ */

enum {
	P_KEY,
	P_KIND,
	P_TYPE,
	P_ID,
	P_NAME,
	P_TEXT,
	P_STATE,
	P_AT,
	P_AGO,
	P_EVIDENCE,
	P_PROBLEM
};

static const struct column promise_columns[] = {
	[P_KEY] = { "Key", "KEY", NULL, COLUMN_EXTRA },
	[P_KIND] = { "Kind", "KIND", NULL, COLUMN_EXTRA },
	[P_TYPE] = { "Type", "TYPE", NULL, 0 },
	[P_ID] = { "ID", "ID", NULL, COLUMN_EXTRA },
	[P_NAME] = { "Name", "OF", NULL, 0 },
	[P_TEXT] = { "Promise", "PROMISE", NULL, 0 },
	[P_STATE] = { "State", "STATE", NULL, 0 },
	[P_AT] = { "ProvedAt", "PROVED AT", NULL, COLUMN_EXTRA },
	[P_AGO] = { "", "LAST PROVED", NULL, COLUMN_SHOWN },
	[P_EVIDENCE] = { "Evidence", "BY", NULL, 0 },
	[P_PROBLEM] = { "Problem", "PROBLEM", NULL, COLUMN_EXTRA },
};

static void
add_promise(struct table *t, const json_t *promise)
{
	const char **cell = table_row(t);
	const int64_t at = tree_time(promise, "ProvedAt");

	for (size_t i = 0; i < ARRAY_LEN(promise_columns); i++)
		if (i != P_AGO)
			cell[i] = tree_str(promise, promise_columns[i].field);
	cell[P_AGO] = at != 0 ? text_ago(t->cli, at) : "never";
}

static const struct table_source promises = { "/swarm/promises",
					      promise_columns,
					      ARRAY_LEN(promise_columns),
					      add_promise, P_KEY };

/* A manager without a leader has no check results, but knows why. */
static bool
is_leaderless(const json_t *problems)
{
	return str_eq(tree_str(json_array_get(problems, 0), "Kind"),
		      "no-leader");
}

/* ---- the command --------------------------------------------------------- */

/* With --all, a filter selects promises, and so the problems that break them.
 */
static int
fetch_for_promises(struct cli *cli, const struct parsed *p, json_t **ret,
		   struct err *e)
{
	json_auto_t *rows = NULL;
	int rc = cli_get(cli, "/swarm/problems", ret, e);

	if (rc != 0 || !flag_given(p, "filter") || is_leaderless(*ret))
		return rc;
	rc = table_fetch(cli, p, promises.path, &rows, e);
	for (size_t i = json_array_size(*ret); i-- > 0;) {
		bool breaks = false;

		for (size_t k = 0; k < json_array_size(rows); k++)
			breaks |= str_eq(
				tree_str(json_array_get(rows, k), "Problem"),
				tree_str(json_array_get(*ret, i), "Key"));
		if (!breaks)
			(void)json_array_remove(*ret, i);
	}
	return rc;
}

static int
list_problems(struct cli *cli, const struct parsed *p)
{
	const char *format = flag_str(p, "format");
	bool quiet = flag_bool(p, "quiet");
	json_auto_t *list = NULL;
	struct err e = { 0 };
	struct table t;
	const bool all = flag_bool(p, "all");
	int rc = all ? fetch_for_promises(cli, p, &list, &e)
		     : table_fetch(cli, p, "/swarm/problems", &list, &e);

	if (rc != 0)
		return cli_fail_err(cli, &e);
	table_of(&t, cli, list);
	if (all && !is_leaderless(list))
		rc = table_list(cli, p, &promises);
	if (all && *format == '\0' && !quiet)
		fputc('\n', cli->out);
	if (*format == '\0' && !quiet)
		(void)print_entries(&t, NULL); /* their number */
	else if (!all)
		rc = table_print(&t, format, quiet);
	if (t.count > 0)
		rc = CLI_FAILED;
	table_fini(&t);
	return rc;
}

static int
cmd_problems(struct cli *cli, const struct parsed *p)
{
	owned(buf_fini) struct buf body = { 0 };
	struct err e = { 0 };

	if (!flag_given(p, "acknowledge"))
		return list_problems(cli, p);
	return cli_ask(cli, "POST",
		       cli_path(cli, "/swarm/problems/acknowledge",
				&(struct params){
					.name = flag_str(p, "acknowledge") }),
		       NULL, &body, &e) < 0
		       ? cli_fail_err(cli, &e)
		       : CLI_OK;
}

const struct command problems_commands[] = {
	{ "problems", NULL, "[OPTIONS]",
	  "List current problems, with their causes and fixes",
	  "swarm problems --filter type=node",
	  FLAGS(TYPED("acknowledge", 0, FLAG_STRING, "name",
		      "Acknowledge the data loss of this host, stack or "
		      "volume, so that it is no longer listed",
		      NULL),
		FLAG("all", 'a', FLAG_BOOL,
		     "List each check, and when it last passed"),
		FILTER('f', "kind, type, name and id"),
		FLAG("format", 0, FLAG_STRING,
		     "Output format: table, json or a Go template (default "
		     "text)"),
		FLAG("quiet", 'q', FLAG_BOOL, "Print only the keys")),
	  0, 0, 0, cmd_problems },
	{ 0 },
};
