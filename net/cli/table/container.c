/* container.c - the commands that reach into a container, on any node. */
#include "net/cli/table/rows.h"

static const struct flag exec_flags[] = {
	DETACH("the command ends"),
	DETACH_KEYS,
	FLAG("env", 'e', FLAG_LIST, HELP_ENV),
	FLAG("env-file", 0, FLAG_LIST, HELP_ENV_FILE),
	FLAG("hang-up", 0, FLAG_BOOL,
	     "Send SIGHUP to the process if this command ends first"),
	INTERACTIVE,
	FLAG("privileged", 0, FLAG_BOOL, "Grant the process all capabilities"),
	PROCESS_FLAGS("container"),
};

static const struct flag attach_flags[] = {
	DETACH_KEYS,
	FLAG("no-stdin", 0, FLAG_BOOL,
	     "Only show the output, and pass no input"),
	PRESET("sig-proxy", 0, FLAG_BOOL, "true",
	       "Pass signals such as Ctrl-C to the container; with =false they "
	       "end this command"),
};

static const struct flag cp_flags[] = {
	FLAG("archive", 'a', FLAG_BOOL,
	     "Into a container: give the files to its user; out of one, as "
	     "root: keep their owners"),
	FLAG("follow-link", 'L', FLAG_BOOL,
	     "If the source is a symbolic link, copy its target"),
	FLAG("quiet", 'q', FLAG_BOOL, "Show no progress on the terminal"),
};

static const struct flag inspect_flags[] = {
	INSPECT_FORMAT,
	FLAG("size", 's', FLAG_BOOL,
	     "Add the bytes that the container has written (SizeRw), and these "
	     "plus its image (SizeRootFs)"),
};

static const struct flag export_flags[] = { OUTPUT };

static const struct command rows[] = {
	{ "exec", "container exec", "[OPTIONS] CONTAINER COMMAND [ARG...]",
	  "Start another process in a container, on whichever node it is",
	  "swarm exec -it web.1 sh", FLAGS(exec_flags), 2, ARGS_MANY,
	  COMMAND_FLAGS_FIRST, cmd_exec },
	{ "attach", "container attach", "[OPTIONS] CONTAINER",
	  "Connect your terminal to a container's main process",
	  "swarm attach --no-stdin --sig-proxy=false web.1",
	  FLAGS(attach_flags), 1, 1, 0, cmd_attach },
	{ "cp", "container cp",
	  "[OPTIONS] CONTAINER:SRC_PATH|SRC_PATH|- "
	  "DEST_PATH|-|CONTAINER:DEST_PATH",
	  "Copy files into or out of a container; - is a tar stream",
	  "swarm cp web.1:/etc/hosts .", FLAGS(cp_flags), 2, 2, 0, cmd_cp },
	{ "port", "container port", "CONTAINER [PORT[/PROTOCOL]]",
	  "Show where the ports of a container are published",
	  "swarm port web 80", NO_FLAGS, 1, 2, 0, cmd_port },
	{ "port-forward", NULL, "CONTAINER PORT[:PORT] [PORT[:PORT]...]",
	  "Forward ports of this computer to a container",
	  "swarm port-forward web 8080:80", NO_FLAGS, 2, ARGS_MANY, 0,
	  cmd_port_forward },
	{ "inspect", "container inspect", "[OPTIONS] CONTAINER [CONTAINER...]",
	  "Print the settings and state of containers",
	  "swarm inspect --format '{{.State.Status}}' web.1",
	  FLAGS(inspect_flags), 1, ARGS_MANY, 0, cmd_container_inspect },
	{ "diff", "container diff", "CONTAINER",
	  "List the files that a container added, changed or deleted",
	  "swarm diff web.1", NO_FLAGS, 1, 1, 0, cmd_diff },
	{ "export", "container export", "[OPTIONS] CONTAINER",
	  "Pack a container's files, without its volumes, with tar",
	  "swarm export -o web.tar web.1", FLAGS(export_flags), 1, 1, 0,
	  cmd_export },
};

const struct command_table container_table = TABLE(rows);
