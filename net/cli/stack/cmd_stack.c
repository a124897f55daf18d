/* cmd_stack.c - swarm stack ls, ps, services, rm. A stack is the set of objects
 * that have its name in the label STACK_LABEL. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "net/cli/format.h"
#include "net/cli/stack/stack.h"
#include "net/cli/service/task.h"
#include "net/cli/tree.h"

#define POLL_MS 200

static const struct column columns[] = {
	{ "Name", "NAME", NULL, 0 },
	{ "Services", "SERVICES", NULL, 0 },
};

int
stack_check_name(const char *name, struct err *e)
{
	size_t len = strlen(name);

	if (len > 0 && strspn(name, " \t\r\n\"'") == 0 &&
	    strchr(" \t\r\n\"'", name[len - 1]) == NULL)
		return 0;
	return err_set(e, -EINVAL, "invalid stack name: \"%s\"", name);
}

const struct strings *
stack_filters(struct cli *cli, const struct strings *rows, const char *name)
{
	const char *value =
		arena_printf(&cli->arena, "%s=%s", STACK_LABEL, name);

	return filters_with(cli, rows, "label", &(struct strings){ &value, 1 });
}

/* ---- ls -------------------------------------------------------------- */

/* Counts the service in its stack's row. */
static void
add_service(void *ctx, const json_t *service)
{
	struct table *t = ctx;
	struct arena *a = &t->cli->arena;
	const char *name = json_string_value(
		json_object_get(tree_get(service, "Spec.Labels"), STACK_LABEL));
	size_t i = 0;

	while (i < t->count && !str_eq(t->rows[i][0], str_or(name, "")))
		i++;
	if (i == t->count) {
		const char **cell = table_row(t);

		cell[0] = arena_strdup(a, str_or(name, ""));
		cell[1] = "0";
	}
	t->rows[i][1] =
		arena_printf(a, "%ld", strtol(t->rows[i][1], NULL, 10) + 1);
}

int
cmd_stack_ls(struct cli *cli, const struct parsed *p)
{
	const char *label = "label=" STACK_LABEL, *filters;
	struct err e = { 0 };
	struct table t;
	int rc = cli_filters(cli, &(struct strings){ &label, 1 }, &filters, &e);

	table_init(&t, cli, columns, ARRAY_LEN(columns));
	if (rc == 0)
		rc = cli_get_each(
			cli,
			cli_path(cli, "/services", "filters", filters, NULL),
			add_service, &t, &e);
	if (rc == 0) {
		table_sort(&t, 0);
		rc = table_print(&t, flag_str(p, "format"), false);
	} else {
		rc = cli_fail_err(cli, &e);
	}
	table_fini(&t);
	return rc;
}

/* ---- ps, services ---------------------------------------------------- */

int
cmd_stack_ps(struct cli *cli, const struct parsed *p)
{
	struct names names = { .cli = cli };
	const char *filters = NULL, *name;
	struct err e = { 0 };
	int rc = stack_name(cli, p, &name, &e);

	if (rc == 0)
		rc = cli_filters(
			cli, stack_filters(cli, flag_list(p, "filter"), name),
			&filters, &e);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	rc = tasks_print(cli, p, filters, &names);
	names_fini(&names);
	return rc;
}

int
cmd_stack_services(struct cli *cli, const struct parsed *p)
{
	struct err e = { 0 };
	const char *name;

	if (stack_name(cli, p, &name, &e) != 0)
		return cli_fail_err(cli, &e);
	return services_print(cli, p,
			      stack_filters(cli, flag_list(p, "filter"), name));
}

/* ---- rm -------------------------------------------------------------- */

int
stack_read_answer(struct cli *cli, const struct buf *body,
		  struct stack_answer *ret, struct err *e)
{
	int rc = model_json_read(&stack_answer_type, body->p, body->len,
				 &cli->arena, ret, e);

	return rc == 0 ? 0 : err_wrap(e, -EPROTO, "The daemon's answer");
}

/* Waits until all tasks of the removed stack have ended. */
static int
wait_for_end(struct cli *cli, const char *name, struct err *e)
{
	const struct strings none = { 0 };
	const char *filters = NULL;
	json_t *tasks = NULL;
	bool live = true;
	int rc = cli_filters(cli, stack_filters(cli, &none, name), &filters, e);
	const char *path = cli_path(cli, "/tasks", "filters", filters, NULL);

	while (rc == 0 && live) {
		live = false;
		rc = cli_get(cli, path, &tasks, e);
		for (size_t i = 0; rc == 0 && i < json_array_size(tasks); i++)
			live |= !task_state_ended(enum_from_name(
				&task_state_names,
				tree_str(json_array_get(tasks, i),
					 "Status.State")));
		json_decref(tasks);
		tasks = NULL;
		if (live)
			(void)nanosleep(
				&(struct timespec){ 0, POLL_MS * NS_PER_MS },
				NULL);
	}
	return rc;
}

static int
remove_stack(struct cli *cli, const char *name, bool detach, struct err *e)
{
	const char *path =
		arena_printf(&cli->arena, "/stacks/%s", cli_escape(cli, name));
	struct stack_answer answer = { 0 };
	struct buf body = { 0 };
	int rc = stack_check_name(name, e);

	if (rc == 0)
		rc = cli_ask(cli, "DELETE", path, NULL, &body, e);
	if (rc == 0)
		rc = stack_read_answer(cli, &body, &answer, e);
	buf_fini(&body);
	if (rc == -ENOENT || (rc == 0 && answer.changes.count == 0)) {
		fprintf(cli->err, "Nothing found in stack: %s\n",
			cli_clean(&cli->arena, name));
		return 0;
	}
	for (uint32_t i = 0; i < answer.changes.count; i++)
		fprintf(cli->out, "Removing %s %s\n", answer.changes.v[i].type,
			cli_clean(&cli->arena, answer.changes.v[i].name));
	(void)fflush(cli->out);
	return rc != 0 || detach ? rc : wait_for_end(cli, name, e);
}

int
cmd_stack_rm(struct cli *cli, const struct parsed *p)
{
	int rc = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++) {
		struct err e = { 0 };

		if (remove_stack(cli, p->args.v[i], flag_bool(p, "detach"),
				 &e) != 0)
			rc = cli_fail_err(cli, &e);
	}
	return rc;
}
