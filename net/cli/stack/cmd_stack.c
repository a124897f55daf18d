/* cmd_stack.c - swarm stack ls, ps, services, rm. A stack is the set of objects
 * that have its name in the label STACK_LABEL. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "net/cli/docker/docker.h"
#include "net/cli/format.h"
#include "net/cli/rows.h"
#include "net/cli/service/release.h"
#include "net/cli/stack/stack.h"
#include "net/cli/service/task.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"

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

static int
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

static int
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

static int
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

#define LOST_NS (30 * NS_PER_S) /* for a node that is down to return */

struct removal {
	struct wait wait;
	const char *name;
};

/* Waits until all tasks of the removed stack have ended. */
static int
poll_removal(struct wait *w, struct err *e)
{
	const char *name = container_of(w, struct removal, wait)->name;
	const struct strings none = { 0 };
	const char *filters = NULL;
	json_auto_t *tasks = NULL;
	struct cli *cli = w->cli;
	int rc = cli_filters(cli, stack_filters(cli, &none, name), &filters, e);

	if (rc == 0)
		rc = cli_get(cli,
			     cli_path(cli, "/tasks", "filters", filters, NULL),
			     &tasks, e);
	for (size_t i = 0; i < json_array_size(tasks); i++) {
		const json_t *t = json_array_get(tasks, i);

		if (task_state_ended(enum_from_name(
			    &task_state_names, tree_str(t, "Status.State"))))
			continue;
		if (!tree_bool(t, "Status.Lost") ||
		    w->now_ns - w->began_ns < LOST_NS)
			return WAIT_RUNNING;
		rc = err_set(
			e, WAIT_FAILED,
			"stack %s is removed, but its tasks may still run on "
			"node %s, which is down; they stop when it returns",
			name, tree_str(t, "NodeID"));
	}
	return rc;
}

static int
remove_stack(struct cli *cli, const struct parsed *p, const char *name,
	     struct err *e)
{
	const char *see = arena_printf(&cli->arena, "swarm stack ps %s", name);
	struct removal w = { { cli, poll_removal, see, .pause_ms = 200 },
			     name };
	const char *path =
		arena_printf(&cli->arena, "/stacks/%s", cli_escape(cli, name));
	struct stack_answer answer = { 0 };
	struct buf body = { 0 };
	int rc = stack_check_name(name, e);

	if (rc == 0 && flag_bool(p, "volumes")) {
		path = cli_path(cli, path, "volumes", "true", NULL);
		rc = release_check_flag(cli, "--volumes", RELEASE_0_4, e);
	}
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
	for (uint32_t i = 0; i < answer.warnings.count; i++)
		fprintf(cli->err, "%s\n",
			cli_clean(&cli->arena, answer.warnings.v[i]));
	if (rc != 0)
		return cli_fail_err(cli, e);
	return flag_bool(p, "detach") ? CLI_OK
				      : wait_run(&w.wait, WAIT_BY_SIGNAL);
}

static int
cmd_stack_rm(struct cli *cli, const struct parsed *p)
{
	int rc = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++) {
		struct err e = { 0 };

		if ((flag_given(p, "to-docker")
			     ? docker_give_back(cli, p, p->args.v[i])
			     : remove_stack(cli, p, p->args.v[i], &e)) !=
		    CLI_OK)
			rc = CLI_FAILED;
	}
	return rc;
}

const struct command stack_commands[] = {
	GROUP("stack", "Deploy the services of a compose file together",
	      "swarm stack deploy -c compose.yml shop"),
	{ "stack ls", "stack list", "[OPTIONS]",
	  "List the stacks with their number of services", "swarm stack ls",
	  FLAGS(LIST_FORMAT), 0, 0, 0, cmd_stack_ls },
	{ "stack ps", NULL, "[OPTIONS] [STACK]",
	  "Show where a stack's tasks run, and why earlier ones ended",
	  "swarm stack ps --filter desired-state=running shop",
	  FLAGS(TASK_LIST_FLAGS("id, name, label, node and desired-state")), 0,
	  1, 0, cmd_stack_ps },
	{ "stack rm", "stack remove, stack down", "[OPTIONS] STACK [STACK...]",
	  "Remove everything that stacks consist of, except volumes",
	  "swarm stack rm --detach=false shop",
	  FLAGS(PRESET("detach", 'd', FLAG_BOOL, "true",
		       "Return at once; =false waits until the tasks have "
		       "ended"),
		ALONE("to-docker", "[=hosts]",
		      "Copy the data back to Docker, here or on "
		      "ssh://HOST,..., "
		      "and start the project there"),
		FLAG("volumes", 0, FLAG_BOOL,
		     "Of a preview: delete its copies of the data, too")),
	  1, ARGS_MANY, 0, cmd_stack_rm },
	{ "stack services", NULL, "[OPTIONS] [STACK]",
	  "List a stack's services with their replicas and ports",
	  "swarm stack services shop",
	  FLAGS(FILTER('f', SERVICE_KEYS), LIST_FORMAT, IDS_ONLY), 0, 1, 0,
	  cmd_stack_services },
	{ 0 },
};
