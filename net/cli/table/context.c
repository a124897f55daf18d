/* context.c - the commands of "swarm context", and "swarm ssh". */
#include "net/cli/table/rows.h"

static const struct flag ls_flags[] = {
	TYPED("filter", 'f', FLAG_LIST, "filter", "Select by name=PREFIX",
	      filter_check),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the names of the contexts"),
};

static const struct flag ssh_flags[] = {
	FLAG("tty", 't', FLAG_BOOL,
	     "Give the command a terminal, as sudo needs"),
};

static const struct command rows[] = {
	GROUP("context",
	      "Choose among the clusters that this computer remembers",
	      "swarm context ls"),
	{ "context create", NULL, "NAME [USER@]MANAGER [[USER@]MANAGER...]",
	  "Remember a cluster, or more managers of it",
	  "swarm context create shop me@host1 me@host2", NO_FLAGS, 2, ARGS_MANY,
	  COMMAND_NO_CONTEXT, cmd_context_create },
	{ "context ls", "context list", "[OPTIONS]",
	  "List the remembered clusters and their hosts", "swarm context ls",
	  FLAGS(ls_flags), 0, 0, COMMAND_NO_CONTEXT, cmd_context_ls },
	{ "context rm", "context remove", "NAME [NAME...]",
	  "Forget clusters, without changing them", "swarm context rm shop",
	  NO_FLAGS, 1, ARGS_MANY, COMMAND_NO_CONTEXT, cmd_context_rm },
	{ "context show", NULL, "", "Print the name of the context in use",
	  "swarm context show", NO_FLAGS, 0, 0, 0, cmd_context_show },
	{ "context use", NULL, "NAME", "Send later commands to this cluster",
	  "swarm context use shop", NO_FLAGS, 1, 1, COMMAND_NO_CONTEXT,
	  cmd_context_use },
	{ "ssh", NULL, "[OPTIONS] NODE [COMMAND] [ARG...]",
	  "Open a shell on a node, or run a command there",
	  "swarm ssh host2 uptime", FLAGS(ssh_flags), 1, ARGS_MANY,
	  COMMAND_FLAGS_FIRST, cmd_ssh },
};

const struct command_table context_table = TABLE(rows);
