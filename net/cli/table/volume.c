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

#define ON(help) TYPED("on", 0, FLAG_STRING, "node", help, NULL)
#define ON_WHICH                                                               \
	ON("The node whose volume is meant, if several have one of this name")
#define EPOCH                                                                  \
	FLAG("epoch", 0, FLAG_U64, "Which former copy, if the node has several")
#define PURGE                                                                  \
	FLAG("purge", 0, FLAG_BOOL,                                            \
	     "Free the space now, although a volume has a standby or backups")

static const struct flag abandon_flags[] = { ON_WHICH };

static const struct flag export_flags[] = {
	ON_WHICH,
	FLAG("output", 'o', FLAG_STRING,
	     "Write to this file (default standard output)"),
};

static const struct flag import_flags[] = {
	ON("The node that gets the files (default the one that has the volume, "
	   "or this one)"),
};

static const struct flag inspect_flags[] = { INSPECT_FORMAT, ON_WHICH };

static const struct flag move_flags[] = {
	FLAG("cancel", 0, FLAG_BOOL,
	     "End the volume's move; it stays where it is"),
	FLAG("detach", 'd', FLAG_BOOL, "Begin the move, and do not wait"),
	ON_WHICH,
};

static const struct flag promote_flags[] = {
	FLAG("dry-run", 0, FLAG_BOOL, "Only say how much the standby lacks"),
	EPOCH,
	ON("The node whose copy is to be used (default: the newest standby)"),
};

static const struct flag ls_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "Also list the copies that moves have left, and the folders that "
	     "hold services"),
	LATER("cluster", 0, FLAG_BOOL),
	FILTER('f', "name, label, driver and dangling; lists only this node's "
		    "volumes"),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL,
	     "Print only the names of this node's volumes"),
};

static const struct flag prune_flags[] = {
	FLAG("all", 'a', FLAG_BOOL,
	     "Also remove volumes that have a name, unless a service needs "
	     "them"),
	FILTER(0, "label and label!"),
	DO_NOT_ASK,
	PURGE,
};

static const struct flag rm_flags[] = {
	FLAG("deleted", 0, FLAG_BOOL,
	     "Delete the copy that an earlier deletion has kept"),
	EPOCH,
	FLAG("force", 'f', FLAG_BOOL,
	     "Ignore volumes that do not exist; other nodes then need --on"),
	FLAG("former", 0, FLAG_BOOL,
	     "Delete a former copy, not the one in use"),
	ON_WHICH,
	PURGE,
};

static const struct flag risks_flags[] = {
	FILTER('f',
	       "name, node, service and lost-with (task, host or all-hosts)"),
	LIST_FORMAT,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the names"),
};

static const struct flag undelete_flags[] = { ON_WHICH };

static const struct flag backup_flags[] = {
	FLAG("accept", 0, FLAG_BOOL,
	     "The data is right, though it is empty, has shrunk or was set "
	     "back"),
	DETACH("it is in the target"),
	ON_WHICH,
	NO_PROGRESS,
	BACKUP_REPAIR,
};

static const struct flag backups_flags[] = {
	FILTER('f', "id and time"),
	LIST_FORMAT,
	ON_WHICH,
	IDS_ONLY,
};

static const struct flag restore_flags[] = {
	FLAG("as", 0, FLAG_STRING,
	     "Make a new volume or folder, and leave the present one alone"),
	BACKUP_AT,
	DETACH("it is restored"),
	FLAG("force", 'f', FLAG_BOOL, "Do not ask on a terminal"),
	ON_WHICH,
	FLAG("path", 0, FLAG_STRING,
	     "With --as: only this file or directory of the volume"),
	NO_PROGRESS,
	FLAG("salvage", 0, FLAG_BOOL,
	     "With --as: keep the sound files of a damaged backup"),
	FLAG("to", 0, FLAG_STRING,
	     "Node for a new volume, or for one whose node is down"),
};

static const struct command rows[] = {
	GROUP("volume", "Keep data that outlives containers",
	      "swarm volume ls"),
	{ "volume abandon", NULL, "[OPTIONS] VOLUME|FOLDER",
	  "Let services go on without the data of a node that is lost",
	  "swarm volume abandon shop_db --on host3", FLAGS(abandon_flags), 1, 1,
	  0, cmd_volume_abandon },
	{ "volume backup", NULL, "[OPTIONS] VOLUME|FOLDER",
	  "Store a consistent copy in the target of backups now",
	  "swarm volume backup shop_db", FLAGS(backup_flags), 1, 1, 0,
	  cmd_volume_backup },
	{ "volume backups", NULL, "[OPTIONS] VOLUME|FOLDER",
	  "List the backups of a volume", "swarm volume backups shop_db",
	  FLAGS(backups_flags), 1, 1, 0, cmd_volume_backups },
	{ "volume create", NULL, "[OPTIONS] [VOLUME]",
	  "Create a volume on this node",
	  "swarm volume create -o type=nfs -o device=:/srv -o o=addr=10.0.0.9 "
	  "files",
	  FLAGS(create_flags), 0, 1, 0, cmd_volume_create },
	{ "volume export", NULL, "[OPTIONS] VOLUME",
	  "Write the files of a volume as a tar archive",
	  "swarm volume export -o uploads.tar shop_uploads",
	  FLAGS(export_flags), 1, 1, 0, cmd_volume_export },
	{ "volume import", NULL, "[OPTIONS] VOLUME [FILE|DIRECTORY|-]",
	  "Fill a new or empty volume from a tar archive or a directory",
	  "swarm volume import --on host2 shop_uploads uploads.tar",
	  FLAGS(import_flags), 1, 2, 0, cmd_volume_import },
	{ "volume inspect", NULL, "[OPTIONS] VOLUME [VOLUME...]",
	  "Print the node, path and options of volumes",
	  "swarm volume inspect --format '{{.Mountpoint}}' data",
	  FLAGS(inspect_flags), 1, ARGS_MANY, 0, cmd_volume_inspect },
	{ "volume ls", "volume list", "[OPTIONS]",
	  "List volumes; on a manager, those of all nodes",
	  "swarm volume ls --filter dangling=true", FLAGS(ls_flags), 0, 0, 0,
	  cmd_volume_ls },
	{ "volume move", NULL, "[OPTIONS] VOLUME NODE",
	  "Move a volume to another node, with the tasks that use it",
	  "swarm volume move shop_db host2", FLAGS(move_flags), 1, 2, 0,
	  cmd_volume_move },
	{ "volume promote", NULL, "[OPTIONS] VOLUME",
	  "Let services use a standby or another copy of a volume",
	  "swarm volume promote shop_db --on host3", FLAGS(promote_flags), 1, 1,
	  0, cmd_volume_promote },
	{ "volume prune", NULL, "[OPTIONS]",
	  "Delete this node's unnamed volumes that no container uses",
	  "swarm volume prune --filter 'label!=keep'", FLAGS(prune_flags), 0, 0,
	  0, cmd_volume_prune },
	{ "volume restore", NULL, "[OPTIONS] VOLUME|FOLDER",
	  "Bring back a volume from a backup, and keep its present data",
	  "swarm volume restore --at 24h --as yesterday shop_db",
	  FLAGS(restore_flags), 1, 1, 0, cmd_volume_restore },
	{ "volume risks", NULL, "[OPTIONS]",
	  "List all data, its protection, and what a failure would lose",
	  "swarm volume risks --filter lost-with=host", FLAGS(risks_flags), 0,
	  0, 0, cmd_volume_risks },
	{ "volume rm", "volume remove", "[OPTIONS] VOLUME [VOLUME...]",
	  "Delete volumes with their data, unless in use",
	  "swarm volume rm data", FLAGS(rm_flags), 1, ARGS_MANY, 0,
	  cmd_volume_rm },
	{ "volume undelete", NULL, "[OPTIONS] VOLUME",
	  "Bring back a deleted volume that had a standby or backups",
	  "swarm volume undelete shop_db", FLAGS(undelete_flags), 1, 1, 0,
	  cmd_volume_undelete },
};

const struct command_table volume_table = TABLE(rows);
