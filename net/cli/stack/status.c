/* status.c - swarm status: the incidents, then one row for each application or
 * the details of one, and then the other problems. The leader computes the rows
 * (core/protect/applications.c). */
#include <errno.h>

#include "core/base/printable.h"
#include "core/base/str.h"
#include "net/cli/cluster/problems.h"
#include "net/cli/format.h"
#include "net/cli/service/task.h"
#include "net/cli/stack/project.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"

/* ---- all applications ---------------------------------------------------- */

enum { NAME, SERVICES, STATE, URL, VERSION, HOST, STANDBY, BACKUP, PROBLEM };

/* The first two are those of "stack ls", which scripts rely on. */
static const struct column columns[] = {
	[NAME] = { "Name", "NAME", NULL, 0 },
	[SERVICES] = { "Services", "SERVICES", NULL, 0 },
	[STATE] = { "State", "STATE", NULL, 0 },
	[URL] = { "URL", "URL", NULL, 0 },
	[VERSION] = { "Version", "VERSION", NULL, 0 },
	[HOST] = { "Host", "HOST", NULL, 0 },
	[STANDBY] = { "Standby", "STANDBY", NULL, 0 },
	[BACKUP] = { "Backup", "BACKUP", NULL, 0 },
	[PROBLEM] = { "Problem", "PROBLEM", NULL, 0 },
};

/* Returns "a, b", or "a (+2)" if the list has more than most members. */
static const char *
joined(const json_t *list, size_t most, struct arena *a)
{
	const size_t count = json_array_size(list);
	const char *text = "";

	for (size_t i = 0; i < (count > most ? 1 : count); i++)
		text = arena_printf(
			a, "%s%s%s", text, i > 0 ? ", " : "",
			str_or(json_string_value(json_array_get(list, i)), ""));
	return count > most ? arena_printf(a, "%s (+%zu)", text, count - 1)
			    : text;
}

static void
add_application(struct table *t, const json_t *x)
{
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);

	cell[NAME] = tree_str(x, "Name");
	cell[SERVICES] = stack_services_text(
		(unsigned)tree_i64(x, "Services"),
		(unsigned)tree_i64(x, "StoppedServices"), a);
	cell[STATE] = tree_str(x, "State");
	cell[URL] = joined(tree_get(x, "URLs"), 1, a);
	cell[VERSION] = tree_str(x, "Version");
	cell[HOST] = joined(tree_get(x, "Hosts"), 2, a);
	cell[STANDBY] = tree_str(x, "Standby.Age");
	cell[BACKUP] = tree_str(x, "Backup.Age");
	cell[PROBLEM] = tree_str(x, "Problem");
}

static int
put_applications(struct cli *cli, const json_t *answer, const char *format)
{
	const json_t *all = tree_get(answer, "Applications");
	struct table t;
	int rc;

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	for (size_t i = 0; i < json_array_size(all); i++)
		add_application(&t, json_array_get(all, i));
	rc = table_print(&t, format, false);
	table_fini(&t);
	return rc;
}

/* ---- one application ----------------------------------------------------- */

static void
put_line(struct cli *cli, const char *title, const char *text)
{
	if (!str_empty(text))
		cli_put(cli->out,
			arena_printf(&cli->arena, "%-*s%s\n", TITLE_WIDTH,
				     title,
				     printable_line(&cli->arena, text, ' ')));
}

/* x is NULL if the stack has no services. */
static void
put_details(struct cli *cli, const json_t *x)
{
	struct arena *a = &cli->arena;

	if (x == NULL)
		return;
	put_line(cli, "State", tree_str(x, "State"));
	put_line(cli, "Services", tree_str(x, "Health"));
	put_line(cli, "URL", joined(tree_get(x, "URLs"), SIZE_MAX, a));
	put_line(cli, "Version", tree_str(x, "Version"));
	put_line(cli, "Host", joined(tree_get(x, "Hosts"), SIZE_MAX, a));
	put_line(cli, "Age of standby", tree_str(x, "Standby.Age"));
	put_line(cli, "Age of backup", tree_str(x, "Backup.Age"));
	put_line(cli, "Problem", tree_str(x, "Problem"));
	fputc('\n', cli->out);
}

/* ---- the command --------------------------------------------------------- */

/* Scripts rely on the columns of "stack services". */
static int
put_services(struct cli *cli, const struct parsed *p, const char *stack)
{
	const struct command *c = command_find("stack services");

	return services_print_status(
		cli,
		&(struct parsed){ c, p->global,
				  arena_array(&cli->arena, c->flag_count,
					      sizeof(*p->flags)),
				  .args = { &stack, 1 } },
		stack_filters(cli, &(struct strings){ 0 }, stack));
}

/* Each response is NULL if it does not apply. */
struct status {
	const char *stack; /* NULL: all */
	json_t *applications, *risks, *problems;
};

static void
status_fini(struct status *s)
{
	json_decref(s->applications);
	json_decref(s->risks);
	json_decref(s->problems);
}

static json_t *
only_application(const struct status *s)
{
	return json_array_get(tree_get(s->applications, "Applications"), 0);
}

static int
fetch(struct cli *cli, const struct parsed *p, struct status *s, struct err *e)
{
	const bool has_format = flag_given(p, "format");
	int r = p->args.count > 0 ? stack_name(cli, p, &s->stack, e)
				  : project_find(cli, p, &s->stack, e);

	if (r < 0 && r != -ENOENT)
		return r;
	r = r == 0 ? project_ask_risks(cli, s->stack, &s->risks, e) : 0;
	if (r < 0)
		return r;
	if (s->risks != NULL && tree_get(s->risks, "IfHostDies") == NULL)
		return err_set(
			e, -ENOENT,
			"%s is not deployed: run \"swarm compose up -d\"",
			s->stack);
	r = cli_get(cli,
		    cli_path(cli, "/swarm/applications",
			     &(struct params){ .name = s->stack }),
		    &s->applications, e);
	if (r < 0)
		return r;
	return has_format ? 0
			  : cli_get(cli, "/swarm/problems", &s->problems, e);
}

static int
put_formatted(struct cli *cli, const struct status *s, const char *format)
{
	if (s->stack == NULL)
		return put_applications(cli, s->applications, format);
	if (only_application(s) != NULL)
		(void)json_object_set(s->risks, "Application",
				      only_application(s));
	return format_value(cli, format, s->risks);
}

static int
put_text(struct cli *cli, const struct parsed *p, const struct status *s)
{
	const char *advice = tree_str(s->applications, "Advice");
	int rc;

	problems_print_incidents(cli, s->problems);
	rc = s->stack != NULL ? put_services(cli, p, s->stack)
			      : put_applications(cli, s->applications, "");
	if (rc != CLI_OK)
		return rc;
	fputc('\n', cli->out);
	if (s->stack != NULL) {
		put_details(cli, only_application(s));
		project_put_risks(cli, s->risks);
	}
	if (*advice != '\0')
		cli_put(cli->out, arena_printf(&cli->arena, "%s\n\n", advice));
	fputs(s->risks != NULL ? "\n" : "", cli->out);
	return problems_print_others(cli, s->problems);
}

int
cmd_status(struct cli *cli, const struct parsed *p)
{
	owned(status_fini) struct status s = { 0 };
	struct err e;

	if (p->args.count > 0 && flag_given(p, "project-name"))
		return cli_fail(cli, "specify the stack either as an argument "
				     "or with -p, but not both");
	if (fetch(cli, p, &s, &e) < 0)
		return cli_fail_err(cli, &e);
	return flag_given(p, "format")
		       ? put_formatted(cli, &s, flag_str(p, "format"))
		       : put_text(cli, p, &s);
}
