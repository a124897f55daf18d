/* drill.c - swarm backup drill and drills. */
#include "core/model/drill.h"

#include "core/base/str.h"
#include "core/base/time_text.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

#define SEE "swarm backup drills"
#define TENTH_NS (NS_PER_S / 10)

/* Returns "" if the drill has not come so far. */
static const char *
time_between(const json_t *drill, const char *from, const char *to,
	     struct arena *a)
{
	char text[TIME_TEXT_MAX];

	if (tree_get(drill, from) == NULL || tree_get(drill, to) == NULL)
		return "";
	duration_format((tree_time(drill, to) - tree_time(drill, from)) /
				TENTH_NS * TENTH_NS,
			text);
	return arena_strdup(a, text);
}

static const char *
age_of(struct cli *cli, const json_t *drill, const char *field)
{
	return tree_get(drill, field) != NULL
		       ? text_ago(cli, tree_time(drill, field))
		       : "";
}

static bool
has_ended(const json_t *drill)
{
	return str_eq(tree_str(drill, "Phase"),
		      enum_name(&drill_phase_names, DRILL_ENDED));
}

/* ---- drill --------------------------------------------------------------- */

struct watch {
	struct wait wait;
	const char *stack, *path;
	bool is_quiet;
};

static int
conclude(struct watch *w, const json_t *drill, struct err *e)
{
	struct cli *cli = w->wait.cli;
	struct arena *a = &cli->arena;
	const json_t *notes = tree_get(drill, "Notes");

	screen_show(&w->wait.screen, "", a);
	for (size_t i = 0; i < json_array_size(notes); i++)
		fprintf(cli->err, "warning: %s\n",
			cli_clean(a, str_or(json_string_value(
						    json_array_get(notes, i)),
					    "")));
	if (!str_empty(tree_str(drill, "Err")))
		return err_set(e, WAIT_FAILED,
			       "the restore test of %s failed: %s", w->stack,
			       tree_str(drill, "Err"));
	fprintf(cli->out,
		"Stack %s passed the restore test of its backup from %s: "
		"restored in %s, healthy after another %s, and checked in "
		"%s.\n",
		cli_clean(a, w->stack),
		text_lower(age_of(cli, drill, "DataAt"), a),
		time_between(drill, "StartedAt", "RestoredAt", a),
		time_between(drill, "RestoredAt", "HealthyAt", a),
		time_between(drill, "HealthyAt", "CheckedAt", a));
	return CLI_OK;
}

static int
poll_drill(struct wait *wait, struct err *e)
{
	struct watch *w = container_of(wait, struct watch, wait);
	struct arena *a = &wait->cli->arena;
	json_auto_t *all = NULL;
	const int r = cli_get(wait->cli, w->path, &all, e);
	const json_t *drill = json_array_get(all, 0);

	if (r < 0)
		return r;
	if (drill == NULL)
		return err_set(e, WAIT_FAILED,
			       "stack %s was removed during its restore test",
			       w->stack);
	if (has_ended(drill))
		return conclude(w, drill, e);
	if (!w->is_quiet)
		screen_show(
			&wait->screen,
			cli_clean(a, arena_printf(a, "restore test of %s: %s\n",
						  w->stack,
						  tree_str(drill, "Phase"))),
			a);
	return WAIT_RUNNING;
}

/* Returns WAIT_RUNNING while any restore test runs. The cluster starts them by
 * itself, above all after a first backup, and runs one at a time. */
static int
poll_others(struct wait *wait, struct err *e)
{
	struct watch *w = container_of(wait, struct watch, wait);
	struct arena *a = &wait->cli->arena;
	json_auto_t *all = NULL;
	const int r = cli_get(wait->cli, "/drills", &all, e);
	const char *text = "";

	if (r < 0)
		return r;
	for (size_t i = 0; i < json_array_size(all); i++)
		if (!has_ended(json_array_get(all, i)))
			text = arena_printf(
				a,
				"waiting for the restore test of %s to end\n",
				tree_str(json_array_get(all, i), "Stack"));
	if (!w->is_quiet)
		screen_show(&wait->screen, cli_clean(a, text), a);
	return str_empty(text) ? CLI_OK : WAIT_RUNNING;
}

/* A misspelled name must not wait for another stack's test. */
static int
check_stack(struct cli *cli, const char *stack, struct err *e)
{
	json_auto_t *all = NULL;
	const int r = stack_get_services(cli, stack, &all, e);

	return r < 0 || json_array_size(all) > 0
		       ? r
		       : err_set(e, -ENOENT, "nothing found in stack: %s",
				 stack);
}

static int
cmd_backup_drill(struct cli *cli, const struct parsed *p)
{
	struct watch w = { { cli, poll_drill, .see = SEE },
			   .is_quiet = flag_bool(p, "quiet") };
	struct watch others = { { cli, .poll = poll_others },
				.is_quiet = w.is_quiet };
	const bool cancels = flag_bool(p, "cancel");
	const bool waits = !cancels && !flag_bool(p, "detach");
	owned(buf_fini) struct buf body = { 0 };
	const char *filter, *filters = NULL;
	struct err e = { 0 };

	if (stack_name(cli, p, &w.stack, &e) < 0 ||
	    (waits && (check_stack(cli, w.stack, &e) < 0 ||
		       wait_until(&others.wait, &e) < 0)))
		return cli_fail_err(cli, &e);
	filter = arena_printf(&cli->arena, "stack=%s", w.stack);
	if (cli_filters(cli, &(struct strings){ &filter, 1 }, &filters, &e) <
		    0 ||
	    cli_ask(cli, cancels ? "DELETE" : "POST",
		    arena_printf(&cli->arena, "/stacks/%s/drill",
				 cli_escape(cli, w.stack)),
		    NULL, &body, &e) < 0)
		return cli_fail_err(cli, &e);
	w.path = cli_path(cli, "/drills",
			  &(struct params){ .filters = filters });
	return waits ? wait_run(&w.wait, WAIT_BY_SIGNAL) : CLI_OK;
}

/* ---- drills -------------------------------------------------------------- */

enum { STACK, STARTED, AGO, RESTORE, START, CHECK, GOOD, GOOD_AGO, STATUS };

static const struct column columns[] = {
	[STACK] = { "Stack", "STACK", NULL, 0 },
	[STARTED] = { "StartedAt", "STARTED AT", NULL, COLUMN_EXTRA },
	[AGO] = { "", "STARTED", NULL, COLUMN_SHOWN },
	[RESTORE] = { "Restore", "RESTORE", NULL, 0 },
	[START] = { "Start", "START", NULL, 0 },
	[CHECK] = { "Check", "CHECK", NULL, 0 },
	[GOOD] = { "GoodAt", "PASSED AT", NULL, COLUMN_EXTRA },
	[GOOD_AGO] = { "", "LAST PASSED", NULL, COLUMN_SHOWN },
	[STATUS] = { "Status", "STATUS", NULL, 0 },
};

static const char *
status_of(const json_t *drill, struct arena *a)
{
	const json_t *notes = tree_get(drill, "Notes");
	const char *text = "passed";

	if (!str_empty(tree_str(drill, "Err")))
		return arena_printf(a, "failed: %s", tree_str(drill, "Err"));
	if (!has_ended(drill))
		return tree_str(drill, "Phase");
	if (tree_get(drill, "GoodAt") == NULL)
		return "none yet";
	for (size_t i = 0; i < json_array_size(notes); i++)
		text = arena_printf(
			a, "%s%s%s", text, i > 0 ? "; " : " (partial): ",
			str_or(json_string_value(json_array_get(notes, i)),
			       ""));
	return text;
}

static void
add_drill(struct table *t, const json_t *drill)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);

	cell[STACK] = tree_str(drill, "Stack");
	cell[STARTED] = tree_str(drill, "StartedAt");
	cell[AGO] = age_of(t->cli, drill, "StartedAt");
	cell[RESTORE] = time_between(drill, "StartedAt", "RestoredAt", a);
	cell[START] = time_between(drill, "RestoredAt", "HealthyAt", a);
	cell[CHECK] = time_between(drill, "HealthyAt", "CheckedAt", a);
	cell[GOOD] = tree_str(drill, "GoodAt");
	cell[GOOD_AGO] = str_or(age_of(t->cli, drill, "GoodAt"), "never");
	cell[STATUS] = status_of(drill, a);
}

static int
cmd_backup_drills(struct cli *cli, const struct parsed *p)
{
	return table_list(cli, p,
			  &(struct table_source){ "/drills", columns,
						  ARRAY_LEN(columns), add_drill,
						  STACK });
}

const struct command drill_commands[] = {
	{ "backup drill", NULL, "[OPTIONS] [STACK]",
	  "Test that a copy of a stack starts from its latest backup",
	  "swarm backup drill shop",
	  FLAGS(FLAG("cancel", 0, FLAG_BOOL, "Cancel the running restore test"),
		DETACH("it has exited"), NO_PROGRESS),
	  0, 1, 0, cmd_backup_drill },
	{ "backup drills", NULL, "[OPTIONS]",
	  "Show each stack's last restore test, with its timings",
	  "swarm backup drills",
	  FLAGS(FILTER('f', "stack"), LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL,
		     "Print only the names of the stacks")),
	  0, 0, 0, cmd_backup_drills },
	{ 0 },
};
