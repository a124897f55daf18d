/* cmd_ssh.c - swarm ssh: a shell or a command on a node. */

#include "core/base/str.h"
#include "net/cli/machine/contexts.h"
#include "net/cli/rows.h"
#include "net/cli/ssh.h"
#include "net/cli/tree.h"

/* Returns false unless exactly one remembered host has this name or ID. */
static bool
recall(const json_t *hosts, const char *ref, struct arena *a,
       struct ssh_address *ret)
{
	size_t count = 0;

	for (size_t i = 0; i < json_array_size(hosts); i++) {
		const json_t *host = json_array_get(hosts, i);
		struct ssh_address to;
		struct err e;

		if (ssh_address_read(tree_str(host, "Address"), a, &to, &e) ==
			    0 &&
		    (str_eq(to.host, ref) ||
		     str_eq(tree_str(host, "Hostname"), ref) ||
		     str_eq(tree_str(host, "NodeID"), ref))) {
			*ret = to;
			count++;
		}
	}
	return count == 1;
}

/* Any other node is at its address in the cluster, with the manager's user. */
static int
look_up(struct cli *cli, const json_t *hosts, const char *ref,
	struct ssh_address *ret, struct err *e)
{
	const char *via = str_or(tree_str(json_array_get(hosts, 0), "Address"),
				 cli->host);
	struct arena *a = &cli->arena;
	struct ssh_address manager;
	json_auto_t *node = NULL;
	int r = cli_get(cli, arena_printf(a, "/nodes/%s", cli_escape(cli, ref)),
			&node, e);

	if (r < 0 || recall(hosts, tree_str(node, "ID"), a, ret))
		return r;
	r = ssh_address_read(ssh_url(tree_str(node, "Status.Addr"), a), a, ret,
			     e);
	if (r == 0 && ssh_address_read(via, a, &manager, e) == 0)
		ret->user = manager.user;
	return r;
}

static int
cmd_ssh(struct cli *cli, const struct parsed *p)
{
	const uint32_t first =
		p->args.count > 1 && str_eq(p->args.v[1], "--") ? 2 : 1;
	const struct strings command = { p->args.v + first,
					 p->args.count - first };
	const char *options[3] = { 0 }, **option = options;
	owned(contexts_fini) struct contexts c = { 0 };
	const json_t *hosts;
	struct ssh_address to;
	struct err e;
	int r = cli->context != NULL ? contexts_read(&c, &e) : 0;

	if (flag_bool(p, "tty"))
		*option++ = "-t";
	if (command.count > 0)
		*option = "-oRemoteCommand=none";
	hosts = tree_get(json_object_get(c.all, cli->context), "Hosts");
	if (r == 0 && !recall(hosts, p->args.v[0], &cli->arena, &to))
		r = look_up(cli, hosts, p->args.v[0], &to, &e);
	if (r == 0)
		r = ssh_run(&to, options, &command, &e);
	return r < 0 ? cli_fail_err(cli, &e) : r;
}

const struct command ssh_commands[] = {
	{ "ssh", NULL, "[OPTIONS] NODE [COMMAND] [ARG...]",
	  "Open a shell on a node, or run a command there",
	  "swarm ssh host2 uptime",
	  FLAGS(FLAG("tty", 't', FLAG_BOOL,
		     "Allocate a terminal, which sudo needs")),
	  1, ARGS_MANY, COMMAND_FLAGS_FIRST, cmd_ssh },
	{ 0 },
};
