/* contexts_dial.c - finds the context of a command, and a manager in it. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/str.h"
#include "core/model/reason/old.h"
#include "exec/os/fs.h"
#include "net/cli/machine/contexts.h"
#include "net/cli/ssh.h"
#include "net/cli/tree.h"

int
contexts_choose(struct cli *cli, const struct command *command,
		const char *name, struct err *e)
{
	owned(contexts_fini) struct contexts c = { 0 };
	const bool is_local = (command->marks & COMMAND_NO_CONTEXT) != 0;
	json_t *context = NULL;
	int r;

	if (name == NULL && (cli->host != NULL || is_local))
		return 0;
	cli->host = NULL;
	name = str_or(name, getenv("SWARM_CONTEXT"));
	if (str_eq(name, CONTEXT_DEFAULT))
		return 0;
	if (is_local)
		return err_set(e, -EINVAL,
			       "\"swarm %s\" does not accept --context; use -H "
			       "ssh://HOST to choose a host",
			       command->path);
	r = contexts_read(&c, e);
	name = str_or(name, tree_str(c.file, "Current"));
	if (r < 0 || str_empty(name))
		return r;
	r = contexts_find(&c, name, &context, e);
	if (r < 0)
		return r;
	cli->context = arena_strdup(&cli->arena, name);
	cli->host = arena_printf(&cli->arena, "context %s", name);
	return 0;
}

static int
dial(void *ctx, const char *host, struct err *e)
{
	(void)ctx;
	return ssh_connect_soon(host, e);
}

int
contexts_greet(const char *address, json_t **ret_info, struct err *e)
{
	owned(buf_fini) struct buf body = { 0 };
	struct http_client *http = NULL;
	int r = http_client_new(address, &(struct http_dial){ dial, NULL },
				&http, e);

	if (r == 0)
		r = http_ask(http, "GET", "/info", NULL, 0, &body, e);
	if (r == 200) {
		*ret_info = json_loads(buf_cstr(&body), 0, NULL);
		r = http_client_take(http);
	} else if (r >= 0) {
		r = err_set(e, -EPROTO, "%s responded with HTTP status %d.",
			    address, r);
	}
	http_client_free(http);
	return r;
}

/* Returns why the host cannot speak for the cluster, or NULL. */
static const char *
objection(const json_t *context, const json_t *info)
{
	if (str_eq(tree_str(info, "Swarm.LocalNodeState"), "locked"))
		return "is locked: see \"swarm unlock\"";
	if (!tree_bool(info, "Swarm.ControlAvailable"))
		return "is not a manager";
	if (!str_eq(tree_str(info, "Swarm.Cluster.ID"),
		    tree_str(context, "ClusterID")))
		return "belongs to another cluster now";
	return NULL;
}

/* Returns a socket. That of a manager without a leader goes to *spare_fd. */
static int
try_host(const json_t *context, const char *address, int *spare_fd,
	 struct err *e)
{
	json_auto_t *info = NULL;
	own_fd int fd = contexts_greet(address, &info, e);
	const char *why = objection(context, info);

	if (fd < 0)
		return fd;
	if (why != NULL)
		return err_set(e, -EHOSTUNREACH, "%s %s.", address, why);
	if (!old_says(tree_str(info, "Swarm.Error"), PHRASE_NO_LEADER))
		return fs_take(&fd);
	if (*spare_fd < 0)
		*spare_fd = fs_take(&fd);
	return err_set(e, -EHOSTUNREACH, "%s has no leader.", address);
}

static void
move_to_front(const char *name, const char *address)
{
	owned(contexts_fini) struct contexts c = { 0 };
	struct err e;

	if (contexts_edit(&c, &e) < 0)
		return;
	contexts_prefer(json_object_get(c.all, name), address);
	(void)contexts_save(&c, &e); /* else the next command searches again */
}

int
contexts_connect(const struct cli *cli, struct err *e)
{
	owned(contexts_fini) struct contexts c = { 0 };
	own_fd int spare_fd = -1;
	/* A command that waits reports unavailable managers itself, and only
	 * once. */
	const bool is_polling = cli->silence_ms != 0;
	json_t *context = NULL, *host;
	const char *why = "";
	size_t i;

	if (contexts_read(&c, e) < 0 ||
	    contexts_find(&c, cli->context, &context, e) < 0)
		return -EINVAL;
	json_array_foreach(tree_get(context, "Hosts"), i, host)
	{
		const char *address = tree_str(host, "Address");
		int fd = try_host(context, address, &spare_fd, e);

		if (fd >= 0 && i > 0) {
			fprintf(cli->err, "Using %s.\n", address);
			move_to_front(cli->context, address);
		}
		if (fd >= 0)
			return fd;
		if (is_polling)
			why = arena_printf(&c.arena, " %s", e->msg);
		else
			fprintf(cli->err, "%s\n", cli_clean(&c.arena, e->msg));
	}
	if (spare_fd >= 0)
		return fs_take(&spare_fd);
	if (is_polling)
		return err_set(
			e, -EHOSTUNREACH,
			"No manager of the context %s is responding.%.350s",
			cli->context, why);
	return err_set(e, -EHOSTUNREACH,
		       "No manager of the context %s is responding: add "
		       "another with \"swarm context create %s USER@HOST\".",
		       cli->context, cli->context);
}
