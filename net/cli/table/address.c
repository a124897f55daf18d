/* address.c - the commands for floating addresses. */
#include "net/cli/table/rows.h"

static const struct flag create_flags[] = {
	FLAG("constraint", 0, FLAG_LIST,
	     "Only nodes that match may have it, as in node.labels.edge==true"),
	FLAG("detach", 'd', FLAG_BOOL, "Do not wait until a node has it"),
	FLAG("hook-image", 0, FLAG_STRING,
	     "Image that asks a provider to route the address to a node"),
	FLAG("hook-secret", 0, FLAG_STRING,
	     "Secret that the hook gets as /run/secrets/hook"),
	FLAG("interface", 0, FLAG_STRING,
	     "Put it on this interface (default the one in its subnet, or lo "
	     "with a hook)"),
};

static const struct flag inspect_flags[] = {
	INSPECT_FORMAT,
};

static const struct flag ls_flags[] = {
	TYPED("filter", 'f', FLAG_LIST, "filter", "Select by name=PREFIX",
	      filter_check),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the names of the addresses"),
};

static const struct flag move_flags[] = {
	FLAG("detach", 'd', FLAG_BOOL, "Do not wait until the node has it"),
};

static const struct command rows[] = {
	GROUP("address", "Keep an IP address on a node that works",
	      "swarm address create web 192.168.1.50"),
	{ "address create", NULL, "[OPTIONS] NAME IP [IP...]",
	  "Create an address that moves when its node fails",
	  "swarm address create web 192.168.1.50 2001:db8::50",
	  FLAGS(create_flags), 2, ARGS_MANY, 0, cmd_address_create },
	{ "address inspect", NULL, "[OPTIONS] NAME [NAME...]",
	  "Print addresses with the state of each candidate",
	  "swarm address inspect web", FLAGS(inspect_flags), 1, ARGS_MANY, 0,
	  cmd_address_inspect },
	{ "address ls", "address list", "[OPTIONS]",
	  "List the addresses, and the nodes that have them",
	  "swarm address ls", FLAGS(ls_flags), 0, 0, 0, cmd_address_ls },
	{ "address move", NULL, "[OPTIONS] NAME NODE",
	  "Hand an address over to another node",
	  "swarm address move web host2", FLAGS(move_flags), 2, 2, 0,
	  cmd_address_move },
	{ "address rm", "address remove", "NAME [NAME...]",
	  "Remove addresses from the cluster and its nodes",
	  "swarm address rm web", NO_FLAGS, 1, ARGS_MANY, 0, cmd_address_rm },
};

const struct command_table address_table = TABLE(rows);
