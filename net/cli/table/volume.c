/* volume.c - the commands and flags of "swarm volume". */
#include "net/cli/service/text.h"
#include "net/cli/table/rows.h"

static const struct flag create_flags[] = {
	LATER("availability", 0, FLAG_STRING),
	PRESET("driver", 'd', FLAG_STRING, "local",
	       "No other is supported; for a file server, see --opt"),
	LATER("group", 0, FLAG_STRING),
	TYPED("label", 0, FLAG_LIST, NULL, "Set the label KEY=VALUE",
	      label_check),
	LATER("limit-bytes", 0, FLAG_STRING),
	TYPED("opt", 'o', FLAG_LIST, "map",
	      "What to mount: type=, device= and o=, as for mount(8) (default "
	      "a directory of this node)",
	      pair_check),
	LATER("required-bytes", 0, FLAG_STRING),
	LATER("scope", 0, FLAG_STRING),
	LATER("secret", 0, FLAG_LIST),
	LATER("sharing", 0, FLAG_STRING),
	LATER("topology-preferred", 0, FLAG_LIST),
	LATER("topology-required", 0, FLAG_LIST),
	LATER("type", 0, FLAG_STRING),
};

static const struct flag inspect_flags[] = { INSPECT_FORMAT };

static const struct flag ls_flags[] = {
	LATER("cluster", 0, FLAG_BOOL),
	FILTER('f', "name, label, driver and dangling; lists only this node's "
		    "volumes"),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL,
	     "Print only the names of this node's volumes"),
};

static const struct flag prune_flags[] = {
	FLAG("all", 'a', FLAG_BOOL, "Also remove volumes that have a name"),
	FILTER(0, "label and label!"),
	DO_NOT_ASK,
};

static const struct flag rm_flags[] = {
	FLAG("force", 'f', FLAG_BOOL, "Ignore volumes that do not exist"),
};

static const struct command rows[] = {
	GROUP("volume", "Keep data that outlives containers",
	      "swarm volume ls"),
	{ "volume create", NULL, "[OPTIONS] [VOLUME]",
	  "Create a volume on this node",
	  "swarm volume create -o type=nfs -o device=:/srv -o o=addr=10.0.0.9 "
	  "files",
	  FLAGS(create_flags), 0, 1, 0, cmd_volume_create },
	{ "volume inspect", NULL, "[OPTIONS] VOLUME [VOLUME...]",
	  "Print the path and options of this node's volumes",
	  "swarm volume inspect --format '{{.Mountpoint}}' data",
	  FLAGS(inspect_flags), 1, ARGS_MANY, 0, cmd_volume_inspect },
	{ "volume ls", "volume list", "[OPTIONS]",
	  "List volumes; on a manager, those of all nodes",
	  "swarm volume ls --filter dangling=true", FLAGS(ls_flags), 0, 0, 0,
	  cmd_volume_ls },
	{ "volume prune", NULL, "[OPTIONS]",
	  "Delete this node's unnamed volumes that no container uses",
	  "swarm volume prune --filter 'label!=keep'", FLAGS(prune_flags), 0, 0,
	  0, cmd_volume_prune },
	{ "volume rm", "volume remove", "[OPTIONS] VOLUME [VOLUME...]",
	  "Delete volumes of this node with their data, unless in use",
	  "swarm volume rm data", FLAGS(rm_flags), 1, ARGS_MANY, 0,
	  cmd_volume_rm },
};

const struct command_table volume_table = TABLE(rows);
