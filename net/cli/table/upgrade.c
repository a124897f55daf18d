/* upgrade.c - the commands that upgrade all hosts. */
#include "net/cli/table/rows.h"

static const struct flag finish_flags[] = {
	FLAG("force", 'f', FLAG_BOOL,
	     "Also stop an upgrade that is under way; each node keeps what it "
	     "has"),
};

static const struct flag rollback_flags[] = {
	DETACH("all nodes have gone back"),
	NO_PROGRESS,
};

static const struct flag start_flags[] = {
	DETACH("all nodes are upgraded"),
	FLAG("dry-run", 0, FLAG_BOOL,
	     "Only check that there is a file for each node, and that an "
	     "upgrade can begin"),
	NO_PROGRESS,
	FLAG("timeout", 0, FLAG_DURATION,
	     "A node goes back if its new daemon is not in the cluster after "
	     "this time (default 10s)"),
};

static const struct flag status_flags[] = {
	FILTER('f', "name and step"),
	LIST_FORMAT,
	IDS_ONLY,
};

static const struct command rows[] = {
	{ "upgrade", NULL, "",
	  "Install another release on all nodes, while the containers go on",
	  "swarm upgrade swarm_amd64.deb swarm_arm64.deb", NO_FLAGS, 0, 0,
	  COMMAND_GROUP | COMMAND_STARTS, NULL },
	{ "upgrade finish", NULL, "[OPTIONS]",
	  "Give up the way back, and allow the release's new features",
	  "swarm upgrade finish", FLAGS(finish_flags), 0, 0, 0,
	  cmd_upgrade_finish },
	{ "upgrade rollback", NULL, "[OPTIONS]",
	  "Return all nodes to what they had before the upgrade",
	  "swarm upgrade rollback", FLAGS(rollback_flags), 0, 0, 0,
	  cmd_upgrade_rollback },
	{ "upgrade start", NULL, "[OPTIONS] FILE [FILE...]",
	  "Upgrade to these files; the word start may be left out",
	  "swarm upgrade start swarm_amd64.deb", FLAGS(start_flags), 1,
	  ARGS_MANY, 0, cmd_upgrade_start },
	{ "upgrade status", NULL, "[OPTIONS]",
	  "Show how far the last upgrade is on each node",
	  "swarm upgrade status", FLAGS(status_flags), 0, 0, 0,
	  cmd_upgrade_status },
};

const struct command_table upgrade_table = TABLE(rows);
