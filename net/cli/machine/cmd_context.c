/* cmd_context.c - swarm context create, ls, rm, show, use. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "exec/os/fs.h"
#include "net/cli/format.h"
#include "net/cli/machine/contexts.h"
#include "net/cli/rows.h"
#include "net/cli/ssh.h"
#include "net/cli/tree.h"

#define NAME_CHARS                                                             \
	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.:-"

static int
add_manager(const char *name, const char *address, struct err *e)
{
	owned(contexts_fini) struct contexts c = { 0 };
	json_auto_t *info = NULL;
	own_fd int fd = contexts_greet(address, &info, e);
	const char *id = tree_str(info, "Swarm.Cluster.ID");
	int r = fd < 0 ? fd : contexts_edit(&c, e);
	json_t *context;

	if (r < 0)
		return r;
	if (str_empty(id))
		return err_set(e, -EINVAL, "%s is not a manager", address);
	context = contexts_put(&c, name, id);
	if (!str_eq(tree_str(context, "ClusterID"), id))
		return err_set(e, -EEXIST,
			       "%s belongs to a different cluster than the "
			       "context %s: choose another name",
			       address, name);
	contexts_put_host(context, address, info);
	return contexts_save(&c, e);
}

static int
cmd_context_create(struct cli *cli, const struct parsed *p)
{
	const char *name = p->args.v[0];
	int rc = CLI_OK;
	struct err e;

	if (str_empty(name) || name[strspn(name, NAME_CHARS)] != '\0' ||
	    str_eq(name, CONTEXT_DEFAULT))
		return cli_fail(
			cli,
			"invalid context name \"%s\": expected letters, digits "
			"and _.:- but not " CONTEXT_DEFAULT,
			name);
	for (uint32_t i = 1; i < p->args.count; i++)
		if (add_manager(name, ssh_url(p->args.v[i], &cli->arena), &e) <
		    0)
			rc = cli_fail_err(cli, &e);
	if (rc == CLI_OK)
		fprintf(cli->out, "%s\n", name);
	return rc;
}

static const char *
current(const struct cli *cli, const struct contexts *c)
{
	if (cli->host_is_named)
		return CONTEXT_DEFAULT;
	return str_or(getenv("SWARM_CONTEXT"),
		      str_or(tree_str(c->file, "Current"), CONTEXT_DEFAULT));
}

static int
cmd_context_show(struct cli *cli, const struct parsed *p)
{
	(void)p;
	fprintf(cli->out, "%s\n", str_or(cli->context, CONTEXT_DEFAULT));
	return CLI_OK;
}

static int
cmd_context_use(struct cli *cli, const struct parsed *p)
{
	owned(contexts_fini) struct contexts c = { 0 };
	const char *name = p->args.v[0];
	const bool is_default = str_eq(name, CONTEXT_DEFAULT);
	json_t *context;
	struct err e;

	if (contexts_edit(&c, &e) < 0 ||
	    (!is_default && contexts_find(&c, name, &context, &e) < 0))
		return cli_fail_err(cli, &e);
	tree_set(c.file, "Current", json_string(is_default ? "" : name));
	if (contexts_save(&c, &e) < 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "%s\n", name);
	if (!str_eq(current(cli, &c), name))
		fputs(CONTEXT_OVERRIDDEN, cli->err);
	return CLI_OK;
}

static int
forget(const char *name, struct err *e)
{
	owned(contexts_fini) struct contexts c = { 0 };
	json_t *context;

	if (str_eq(name, CONTEXT_DEFAULT))
		return err_set(e, -EINVAL,
			       "the context " CONTEXT_DEFAULT
			       " cannot be removed");
	if (contexts_edit(&c, e) < 0 ||
	    contexts_find(&c, name, &context, e) < 0)
		return -EINVAL;
	json_object_del(c.all, name);
	if (str_eq(tree_str(c.file, "Current"), name))
		json_object_del(c.file, "Current");
	return contexts_save(&c, e);
}

static int
cmd_context_rm(struct cli *cli, const struct parsed *p)
{
	int rc = CLI_OK;
	struct err e;

	for (uint32_t i = 0; i < p->args.count; i++)
		if (forget(p->args.v[i], &e) < 0)
			rc = cli_fail_err(cli, &e);
		else
			fprintf(cli->out, "%s\n", p->args.v[i]);
	return rc;
}

enum { NAME, STARRED, CURRENT, CLUSTER, HOSTS };

static const struct column columns[] = {
	[NAME] = { "Name", "NAME", NULL, COLUMN_EXTRA },
	[STARRED] = { "", "NAME", NULL, COLUMN_SHOWN },
	[CURRENT] = { "Current", "CURRENT", NULL, COLUMN_EXTRA | COLUMN_BOOL },
	[CLUSTER] = { "ClusterID", "CLUSTER ID", NULL, COLUMN_EXTRA },
	[HOSTS] = { "Hosts", "HOSTS", NULL, 0 },
};

static void
add_row(struct table *t, const struct contexts *c, const char *name)
{
	const json_t *context = json_object_get(c->all, name), *host;
	const bool is_current = str_eq(name, current(t->cli, c));
	struct arena *a = &t->cli->arena;
	const char **cell = table_row(t);
	size_t i;

	cell[NAME] = name;
	cell[STARRED] = is_current ? arena_printf(a, "%s *", name) : name;
	cell[CURRENT] = is_current ? "true" : "false";
	cell[CLUSTER] = tree_str(context, "ClusterID");
	cell[HOSTS] = context == NULL ? t->cli->host : "";
	json_array_foreach(tree_get(context, "Hosts"), i, host)
	{
		cell[HOSTS] = arena_printf(a, "%s%s%s", cell[HOSTS],
					   i > 0 ? ", " : "",
					   tree_str(host, "Address"));
	}
}

static bool
is_selected(const struct strings *filters, const char *name)
{
	for (uint32_t i = 0; i < filters->count; i++)
		if (str_starts(name, filters->v[i] + strlen("name=")))
			return true;
	return filters->count == 0;
}

static int
cmd_context_ls(struct cli *cli, const struct parsed *p)
{
	const struct strings *filters = flag_list(p, "filter");
	owned(contexts_fini) struct contexts c = { 0 };
	const char *name;
	json_t *context;
	struct table t;
	struct err e;
	int rc;

	for (uint32_t i = 0; i < filters->count; i++)
		if (!str_starts(filters->v[i], "name="))
			return cli_fail(
				cli,
				"invalid filter '%s': expected name=PREFIX",
				filters->v[i]);
	if (contexts_read(&c, &e) < 0)
		return cli_fail_err(cli, &e);
	table_init(&t, cli, columns, ARRAY_LEN(columns));
	if (is_selected(filters, CONTEXT_DEFAULT))
		add_row(&t, &c, CONTEXT_DEFAULT);
	json_object_foreach(c.all, name, context)
	{
		if (is_selected(filters, name))
			add_row(&t, &c, name);
	}
	table_sort(&t, NAME);
	rc = table_print(&t, flag_str(p, "format"), flag_bool(p, "quiet"));
	table_fini(&t);
	return rc;
}

const struct command context_commands[] = {
	GROUP("context", "Manage saved connections to clusters",
	      "swarm context ls"),
	{ "context create", NULL, "NAME [USER@]MANAGER [[USER@]MANAGER...]",
	  "Save a connection to a cluster, or add managers to it",
	  "swarm context create shop me@host1 me@host2", NO_FLAGS, 2, ARGS_MANY,
	  COMMAND_NO_CONTEXT, cmd_context_create },
	{ "context ls", "context list", "[OPTIONS]",
	  "List the saved clusters and their hosts", "swarm context ls",
	  FLAGS(TYPED("filter", 'f', FLAG_LIST, "filter",
		      "Filter by name=PREFIX", filter_check),
		LIST_FORMAT,
		FLAG("quiet", 'q', FLAG_BOOL,
		     "Print only the names of the contexts")),
	  0, 0, COMMAND_NO_CONTEXT, cmd_context_ls },
	{ "context rm", "context remove", "NAME [NAME...]",
	  "Remove contexts; the clusters are not affected",
	  "swarm context rm shop", NO_FLAGS, 1, ARGS_MANY, COMMAND_NO_CONTEXT,
	  cmd_context_rm },
	{ "context show", NULL, "", "Print the name of the context in use",
	  "swarm context show", NO_FLAGS, 0, 0, 0, cmd_context_show },
	{ "context use", NULL, "NAME",
	  "Set the cluster that later commands use", "swarm context use shop",
	  NO_FLAGS, 1, 1, COMMAND_NO_CONTEXT, cmd_context_use },
	{ 0 },
};
