/* session.c - gives the web console the cluster's name, its user, and what that
 * user may do; see ui.h. */
#include <errno.h>

#include "core/base/str.h"
#include "net/cli/machine/contexts.h"
#include "net/cli/tree.h"
#include "net/cli/ui/ui.h"
#include "net/ui/ui.h"

/* A daemon without users has no such route. */
static int
ask_user(struct cli *cli, json_t **ret, struct err *e)
{
	const int r = cli_get(cli, "/swarm/user", ret, e);

	if (r != -ENOENT)
		return r;
	*ret = json_pack("{s:s}", "Role", "admin");
	return 0;
}

static enum user_role
role_of(const json_t *user)
{
	const int role =
		enum_from_name(&user_role_names, tree_str(user, "Role"));

	return role > 0 ? (enum user_role)role : USER_READER;
}

/* The most frequent requests are for every user, and need no question. */
int
ui_check_role(struct cli *cli, enum op op, struct err *e)
{
	json_auto_t *user = NULL;
	int r;

	if (ui_allows(USER_VIEWER, op))
		return 0;
	r = ask_user(cli, &user, e);
	if (r < 0 || ui_allows(role_of(user), op))
		return r;
	return err_set(e, -EACCES,
		       "The role %.40s does not allow this: ask an admin.",
		       tree_str(user, "Role"));
}

/* A cluster has no name of its own. Returns the name of its context on this
 * computer, or else the manager's name. */
static const char *
cluster_name(struct cli *cli)
{
	owned(contexts_fini) struct contexts all = { 0 };
	json_auto_t *info = NULL;
	const char *id, *name = NULL;
	struct err ignored;

	if (cli->context != NULL)
		return cli->context;
	if (cli_get(cli, "/info", &info, &ignored) < 0)
		return "";
	id = tree_str(info, "Swarm.Cluster.ID");
	if (*id != '\0' && contexts_read(&all, &ignored) == 0)
		name = contexts_name_of(&all, id);
	return arena_strdup(&cli->arena, str_or(name, tree_str(info, "Name")));
}

static void
put_user(struct json *w, const json_t *user)
{
	const json_t *stacks = tree_get(user, "Stacks");

	json_put_open(w, "User", '{');
	json_put_str(w, "Name", tree_str(user, "Name"));
	json_put_str(w, "Role", tree_str(user, "Role"));
	json_put_open(w, "Stacks", '[');
	for (size_t i = 0; i < json_array_size(stacks); i++)
		json_str(w, str_or(json_string_value(json_array_get(stacks, i)),
				   ""));
	json_close(w, ']');
	json_close(w, '}');
}

int
ui_session(struct cli *cli, struct buf *out, struct err *e)
{
	struct json w = { .out = out };
	json_auto_t *user = NULL;
	const int r = ask_user(cli, &user, e);

	if (r < 0)
		return r;
	json_open(&w, '{');
	json_put_str(&w, "Cluster", cluster_name(cli));
	put_user(&w, user);
	json_put_open(&w, "May", '[');
	ui_put_requests(&w, role_of(user));
	ui_put_commands(&w, role_of(user));
	json_close(&w, ']');
	json_close(&w, '}');
	return 0;
}
