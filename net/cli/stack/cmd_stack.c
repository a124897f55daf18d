/* cmd_stack.c - swarm stack ls, ps, services, rm. A stack is the set of objects
 * that have its name in the label STACK_LABEL. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/model/naming.h"
#include "net/cli/docker/docker.h"
#include "net/cli/format.h"
#include "net/cli/impacts.h"
#include "net/cli/rows.h"
#include "net/cli/stack/follow.h"
#include "net/cli/stack/stack.h"
#include "net/cli/service/task.h"
#include "net/cli/tree.h"
#include "net/cli/stack/project.h"

static const struct column columns[] = {
	{ "Name", "NAME", NULL, 0 },
	{ "Services", "SERVICES", NULL, 0 },
};

struct tally {
	unsigned all, stopped; /* services */
};
struct listing {
	struct table table;
	LIST_OF(struct tally) rows;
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

const char *
stack_services_text(unsigned all, unsigned stopped, struct arena *a)
{
	if (stopped == 0)
		return arena_printf(a, "%u", all);
	return stopped == all
		       ? arena_printf(a, "%u (stopped)", all)
		       : arena_printf(a, "%u (%u stopped)", all, stopped);
}

/* Counts the service in its stack's row. */
static void
add_service(void *ctx, const json_t *service)
{
	struct listing *l = ctx;
	struct table *t = &l->table;
	struct arena *a = &t->cli->arena;
	const char *name = json_string_value(
		json_object_get(tree_get(service, "Spec.Labels"), STACK_LABEL));
	struct tally *n;
	size_t i = 0;

	while (i < t->count && !str_eq(t->rows[i][0], str_or(name, "")))
		i++;
	if (i == t->count) {
		table_row(t)[0] = arena_strdup(a, str_or(name, ""));
		*array_push(&l->rows, a) = (struct tally){ 0 };
	}
	n = &l->rows.v[i];
	n->all++;
	n->stopped += tree_get(service, "StoppedAt") != NULL;
	t->rows[i][1] = stack_services_text(n->all, n->stopped, a);
}

static int
cmd_stack_ls(struct cli *cli, const struct parsed *p)
{
	const char *label = "label=" STACK_LABEL, *filters;
	struct err e = { 0 };
	struct listing l = { 0 };
	int rc = cli_filters(cli, &(struct strings){ &label, 1 }, &filters, &e);

	table_init(&l.table, cli, columns, ARRAY_LEN(columns));
	if (rc == 0)
		rc = cli_get_each(
			cli,
			cli_path(cli, "/services",
				 &(struct params){ .filters = filters }),
			add_service, &l, &e);
	if (rc == 0) {
		table_sort(&l.table, 0);
		rc = table_print(&l.table, flag_str(p, "format"), false);
	} else {
		rc = cli_fail_err(cli, &e);
	}
	table_fini(&l.table);
	return rc;
}

/* ---- ps, services ---------------------------------------------------- */

/* Messages name the stack by the first argument. */
static struct parsed
with_name(const struct parsed *p, const char **name)
{
	struct parsed ret = *p;

	ret.args = (struct strings){ name, 1 };
	return ret;
}

/* The filter "runtime" adds the one-off tasks. */
static int
cmd_stack_ps(struct cli *cli, const struct parsed *p)
{
	struct names names = { .cli = cli };
	const char *filters = NULL, *name = NULL, *runtime = "container";
	const struct parsed named = with_name(p, &name);
	struct err e = { 0 };
	int rc = stack_name(cli, p, &name, &e);

	if (rc == 0)
		rc = cli_filters(
			cli,
			stack_filters(
				cli,
				filters_with(cli, flag_list(p, "filter"),
					     "runtime",
					     &(struct strings){ &runtime, 1 }),
				name),
			&filters, &e);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	rc = tasks_print(cli, &named, filters, &names);
	names_fini(&names);
	return rc;
}

static int
cmd_stack_services(struct cli *cli, const struct parsed *p)
{
	struct err e = { 0 };
	const char *name = NULL;
	const struct parsed named = with_name(p, &name);

	if (stack_name(cli, p, &name, &e) != 0)
		return cli_fail_err(cli, &e);
	return services_print(cli, &named,
			      stack_filters(cli, flag_list(p, "filter"), name));
}

/* ---- rm -------------------------------------------------------------- */

int
stack_read_answer(struct cli *cli, const struct buf *body,
		  struct stack_answer *ret, struct err *e)
{
	int rc = model_json_read(&stack_answer_type, body->p, body->len,
				 &cli->arena, ret, e);

	return rc == 0 ? 0 : err_wrap(e, -EPROTO, "The daemon's response");
}

/* A removed stack has its level only by its volumes. */
static int
check_no_data(struct cli *cli, const char *name)
{
	json_auto_t *risks = NULL;
	struct err ignored;

	if (project_ask_risks(cli, name, &risks, &ignored) < 0 ||
	    *tree_str(risks, "Protect") == '\0')
		return CLI_OK;
	return cli_fail(cli,
			"the volumes of %s were kept, because it is not a "
			"preview: delete them with \"swarm volume rm\"",
			name);
}

struct removal {
	bool with_volumes, is_detached;
	bool is_ordered; /* the services stop first, by their dependencies */
};

static int
remove_stack(struct cli *cli, const char *name, struct removal how,
	     struct err *e)
{
	const char *path =
		arena_printf(&cli->arena, "/stacks/%s", cli_escape(cli, name));
	struct stack_answer answer = { 0 };
	owned(buf_fini) struct buf body = { 0 };
	struct strings replaced = { 0 };
	int rc = stack_check_name(name, e);

	if (rc == 0 && !how.is_detached)
		replaced = stack_replaced_tasks(cli, name);
	if (how.is_ordered)
		path = cli_path(cli, path, &(struct params){ .ordered = true });
	if (how.with_volumes)
		path = cli_path(cli, path, &(struct params){ .volumes = true });
	if (rc == 0)
		rc = cli_ask(cli, "DELETE", path, NULL, &body, e);
	if (rc == 0)
		rc = stack_read_answer(cli, &body, &answer, e);
	if (rc == 0 && answer.is_pending) {
		fprintf(cli->out, "Stopping stack %s\n",
			cli_clean(&cli->arena, name));
		if (follow_removal(cli, name, &body) != CLI_OK)
			return CLI_FAILED;
		rc = stack_read_answer(cli, &body, &answer, e);
	}
	if (rc == -ENOENT || (rc == 0 && answer.changes.count == 0)) {
		fprintf(cli->err, "Nothing found in stack: %s\n",
			cli_clean(&cli->arena, name));
		return how.with_volumes ? check_no_data(cli, name) : CLI_OK;
	}
	for (uint32_t i = 0; i < answer.changes.count; i++)
		stack_put_done(cli, &answer.changes.v[i]);
	for (uint32_t i = 0; i < answer.warnings.count; i++)
		fprintf(cli->err, "%s\n",
			cli_clean(&cli->arena, answer.warnings.v[i]));
	impacts_print(cli, cli->err, &answer.impacts);
	if (rc != 0)
		return cli_fail_err(cli, e);
	return how.is_detached ? CLI_OK
			       : stack_await_removal(cli, name, replaced);
}

int
stack_take_down(struct cli *cli, const char *name)
{
	struct err e = { 0 };

	return remove_stack(cli, name, (struct removal){ .is_ordered = true },
			    &e);
}

static int
cmd_stack_rm(struct cli *cli, const struct parsed *p)
{
	const struct removal how = { flag_bool(p, "volumes"),
				     .is_detached = flag_bool(p, "detach") };
	int rc = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++) {
		struct err e = { 0 };

		if ((flag_given(p, "to-docker")
			     ? docker_move_back(cli, p->args.v[i],
						flag_str(p, "to-docker"))
			     : remove_stack(cli, p->args.v[i], how, &e)) !=
		    CLI_OK)
			rc = CLI_FAILED;
	}
	return rc;
}

const struct command stack_commands[] = {
	GROUP("stack", "Manage stacks of services from compose files",
	      "swarm stack deploy -c compose.yml shop"),
	{ "stack ls", "stack list", "[OPTIONS]",
	  "List the stacks with their number of services", "swarm stack ls",
	  FLAGS(LIST_FORMAT), 0, 0, 0, cmd_stack_ls },
	{ "stack ps", NULL, "[OPTIONS] [STACK]",
	  "Show where a stack's tasks run, and why earlier ones stopped",
	  "swarm stack ps --filter desired-state=running shop",
	  FLAGS(TASK_LIST_FLAGS("id, name, label, node and desired-state")), 0,
	  1, 0, cmd_stack_ps },
	{ "stack rm", "stack remove, stack down", "[OPTIONS] STACK [STACK...]",
	  "Remove stacks; their volumes are kept",
	  "swarm stack rm --detach=false shop",
	  FLAGS(ACCEPT,
		PRESET("detach", 'd', FLAG_BOOL, "true",
		       "Return immediately; =false waits until the tasks have "
		       "stopped"),
		ALONE("to-docker", "[=hosts]",
		      "Copy the data back to Docker, here or on "
		      "ssh://HOST,..., "
		      "and start the project there"),
		FLAG("volumes", 0, FLAG_BOOL,
		     "For a preview: also delete its copies of the data")),
	  1, ARGS_MANY, 0, cmd_stack_rm },
	{ "stack services", NULL, "[OPTIONS] [STACK]",
	  "List a stack's services with their replicas and ports",
	  "swarm stack services shop",
	  FLAGS(FILTER('f', SERVICE_KEYS), LIST_FORMAT, IDS_ONLY), 0, 1, 0,
	  cmd_stack_services },
	{ 0 },
};
