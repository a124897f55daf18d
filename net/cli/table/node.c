/* node.c - the commands and flags of "swarm node". */
#include "net/cli/service/text.h"
#include "net/cli/table/rows.h"

#define TIMEOUT                                                                \
	FLAG("timeout", 0, FLAG_DURATION,                                      \
	     "Stop waiting after this time, and fail (default no limit)")

static const struct flag activate_flags[] = {
	FLAG("bring-back", 0, FLAG_BOOL,
	     "Return the tasks and volumes that the last drain took away, and "
	     "wait for them"),
	TIMEOUT,
};

static const struct flag add_flags[] = {
	FLAG("advertise-addr", 0, FLAG_STRING,
	     "Interface at which other nodes reach each host, or the address "
	     "of a single host"),
	PRESET("availability", 0, FLAG_STRING, "active",
	       "Whether new nodes get tasks: \"active\" does, \"pause\" and "
	       "\"drain\" do not"),
	FLAG("data-path-addr", 0, FLAG_STRING,
	     "Interface for traffic between containers (default "
	     "--advertise-addr)"),
	TYPED("label", 0, FLAG_LIST, NULL, "Give the nodes the label KEY=VALUE",
	      label_check),
	FLAG("manager", 0, FLAG_BOOL, "Make the hosts managers"),
	PACKAGE_FLAG,
	SKIP_CHECKS,
	FLAG("witness", 0, FLAG_BOOL,
	     "Make the hosts managers that only vote, and run nothing"),
};

static const struct flag drain_flags[] = {
	FLAG("keep-volumes", 0, FLAG_BOOL,
	     "For a reboot: tasks with data stop and wait, and their volumes "
	     "stay"),
	TIMEOUT,
};

static const struct flag inspect_flags[] = { INSPECT_FORMAT, PRETTY };

static const struct flag ls_flags[] = {
	FILTER('f', "id, name, role, membership, node.label and label (of the "
		    "daemon)"),
	LIST_FORMAT,
	IDS_ONLY,
};

static const struct flag ps_flags[] = {
	TASK_LIST_FLAGS("id, name, label, service and desired-state"),
};

static const struct flag reboot_flags[] = {
	FLAG("all", 'a', FLAG_BOOL, "Reboot all nodes that are up"),
	FLAG("cancel", 0, FLAG_BOOL,
	     "Reboot no further node, and end the current drain"),
	DETACH("the nodes are back"),
	FLAG("force", 'f', FLAG_BOOL,
	     "Also reboot one of only one or two managers, and a node with a "
	     "service's last working task"),
	FLAG("if-required", 0, FLAG_BOOL,
	     "Only nodes that have the file /run/reboot-required"),
	NO_PROGRESS,
	FLAG("status", 0, FLAG_BOOL, "Show how far the last reboot is"),
	FLAG("timeout", 0, FLAG_DURATION,
	     "Stop if a node's drain, boot or return takes longer (default "
	     "15m)"),
};

static const struct flag rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL, "Remove the node even if it is up"),
};

static const struct flag update_flags[] = {
	FLAG("availability", 0, FLAG_STRING,
	     "\"active\" gets tasks, \"pause\" gets no new ones, \"drain\" "
	     "also moves its tasks and their volumes away"),
	TYPED("label-add", 0, FLAG_LIST, NULL,
	      "Set the label KEY=VALUE, which constraints match as "
	      "node.labels.KEY",
	      label_check),
	FLAG("label-rm", 0, FLAG_LIST, "Delete the label with this key"),
	FLAG("role", 0, FLAG_STRING,
	     "Make the node a \"manager\" or a \"worker\""),
};

static const struct command rows[] = {
	GROUP("node", "Add, list, drain and remove the hosts of the cluster",
	      "swarm node ls"),
	{ "node activate", NULL, "[OPTIONS] NODE",
	  "Let a drained or paused node get tasks again",
	  "swarm node activate --bring-back host2", FLAGS(activate_flags), 1, 1,
	  0, cmd_node_activate },
	{ "node add", NULL, "[OPTIONS] [USER@]HOST [[USER@]HOST...]",
	  "Install swarm on hosts over ssh, and join them",
	  "swarm node add --manager me@host2 me@host3", FLAGS(add_flags), 1,
	  ARGS_MANY, 0, cmd_node_add },
	{ "node demote", NULL, "NODE [NODE...]", "Turn managers into workers",
	  "swarm node demote host3", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_node_demote },
	{ "node drain", NULL, "[OPTIONS] NODE",
	  "Move all tasks and their volumes off a node, and wait for that",
	  "swarm node drain host2", FLAGS(drain_flags), 1, 1, 0,
	  cmd_node_drain },
	{ "node inspect", NULL, "[OPTIONS] self|NODE [NODE...]",
	  "Print the settings, resources and state of nodes",
	  "swarm node inspect --pretty self", FLAGS(inspect_flags), 1,
	  ARGS_MANY, 0, cmd_node_inspect },
	{ "node ls", "node list", "[OPTIONS]",
	  "List the nodes with their state and role",
	  "swarm node ls --filter role=manager", FLAGS(ls_flags), 0, 0, 0,
	  cmd_node_ls },
	{ "node pause", NULL, "NODE",
	  "Give a node no new tasks; those that it has go on",
	  "swarm node pause host2", NO_FLAGS, 1, 1, 0, cmd_node_pause },
	{ "node promote", NULL, "NODE [NODE...]", "Turn workers into managers",
	  "swarm node promote host2 host3", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_node_promote },
	{ "node ps", NULL, "[OPTIONS] [NODE...]",
	  "List the tasks of the given nodes, or of this one",
	  "swarm node ps --filter desired-state=running host2", FLAGS(ps_flags),
	  0, ARGS_MANY, 0, cmd_node_ps },
	{ "node reboot", NULL, "[OPTIONS] [NODE...]",
	  "Drain and reboot one node after the other",
	  "swarm node reboot --all", FLAGS(reboot_flags), 0, ARGS_MANY, 0,
	  cmd_node_reboot },
	{ "node rm", "node remove", "[OPTIONS] NODE [NODE...]",
	  "Remove workers that have left or are lost", "swarm node rm host3",
	  FLAGS(rm_flags), 1, ARGS_MANY, 0, cmd_node_rm },
	{ "node update", NULL, "[OPTIONS] NODE",
	  "Change the availability, labels or role of a node",
	  "swarm node update --availability drain host2", FLAGS(update_flags),
	  1, 1, 0, cmd_node_update },
};

const struct command_table node_table = TABLE(rows);
