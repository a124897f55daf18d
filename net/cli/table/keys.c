/* keys.c - the commands for the cluster's root certificate, unlock key and
 * backups. */
#include "net/cli/table/rows.h"

static const struct flag ca_flags[] = {
	TYPED("ca-cert", 0, FLAG_STRING, "pem-file",
	      "With --rotate: the new root certificate (default a generated "
	      "one)",
	      NULL),
	TYPED("ca-key", 0, FLAG_STRING, "pem-file", "Private key of --ca-cert",
	      NULL),
	CERT_EXPIRY,
	DETACH("all nodes have new certificates"),
	EXTERNAL_CA,
	NO_PROGRESS,
	FLAG("rotate", 0, FLAG_BOOL,
	     "Replace the root, the certificates of all nodes and the join "
	     "tokens"),
};

static const struct flag unlock_key_flags[] = {
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the key"),
	FLAG("rotate", 0, FLAG_BOOL,
	     "Replace the key first; a manager that is down still needs the "
	     "old one"),
};

#define KEY_FILE                                                               \
	TYPED("key-file", 0, FLAG_STRING, "file",                              \
	      "File with the recovery key, or - (default the cluster's key)",  \
	      NULL)

static const struct flag backup_create_flags[] = {
	DETACH("it is in the target"),
	FLAG("output", 'o', FLAG_STRING,
	     "Write to this file instead of the target, or with - to standard "
	     "output"),
	FLAG("quiet", 'q', FLAG_BOOL, "Print nothing but errors"),
	BACKUP_REPAIR,
};

static const struct flag backup_key_flags[] = {
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the key"),
	FLAG("rotate", 0, FLAG_BOOL,
	     "Replace the key first; earlier backups still need the old one"),
};

static const struct flag backup_show_flags[] = {
	BACKUP_AT,
	TYPED("filter", 'f', FLAG_LIST, "filter",
	      "Select by type=PREFIX or name=PREFIX", NULL),
	LIST_FORMAT,
	KEY_FILE,
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the IDs of the objects"),
};

static const struct flag backup_verify_flags[] = { BACKUP_AT, KEY_FILE };

static const struct flag backup_jobs_flags[] = {
	FILTER('f', "name and state"),
	LIST_FORMAT,
	IDS_ONLY,
};

static const struct flag backup_ls_flags[] = {
	FILTER('f', "id and time"),
	LIST_FORMAT,
	IDS_ONLY,
};

static const struct flag target_set_flags[] = {
	BACKUP_CREDENTIALS,
	DETACH("the first backup is written"),
	FLAG("no-prune", 0, FLAG_BOOL,
	     "Never delete a backup, as for credentials that may not"),
	NO_PROGRESS,
	FLAG("secret", 0, FLAG_STRING,
	     "Secret that has the credentials, in the place of --credentials"),
};

static const struct flag target_show_flags[] = {
	FLAG("format", 0, FLAG_STRING, "Print as json or by a Go template"),
};

static const struct flag take_over_flags[] = {
	DETACH("the state is stored"),
	NO_PROGRESS,
};

static const struct command rows[] = {
	GROUP("backup", "Save the cluster's state and data while it runs",
	      "swarm backup create -o cluster.backup"),
	{ "backup cancel", NULL, "JOB [JOB...]",
	  "End backups or restores that are under way",
	  "swarm backup cancel 3kq8w1xv0c2m", NO_FLAGS, 1, ARGS_MANY, 0,
	  cmd_backup_cancel },
	{ "backup create", NULL, "[OPTIONS]",
	  "Write the cluster's state, sealed with the recovery key",
	  "swarm backup create -o cluster.backup", FLAGS(backup_create_flags),
	  0, 0, 0, cmd_backup_create },
	{ "backup jobs", NULL, "[OPTIONS]",
	  "List the backups and restores that run, or have just ended",
	  "swarm backup jobs --filter state=failed", FLAGS(backup_jobs_flags),
	  0, 0, 0, cmd_backup_jobs },
	{ "backup key", NULL, "[OPTIONS]",
	  "Print the recovery key, which is made at the first call",
	  "swarm backup key", FLAGS(backup_key_flags), 0, 0, 0,
	  cmd_backup_key },
	{ "backup ls", "backup list", "[OPTIONS]",
	  "List the backups of the cluster's state in the target",
	  "swarm backup ls", FLAGS(backup_ls_flags), 0, 0, 0, cmd_backup_ls },
	{ "backup show", NULL, "[OPTIONS] [FILE]",
	  "List the objects in a backup, without their secrets",
	  "swarm backup show --filter type=service cluster.backup",
	  FLAGS(backup_show_flags), 0, 1, 0, cmd_backup_show },
	GROUP("backup target", "Choose where backups are stored",
	      "swarm backup target show"),
	{ "backup target rm", "backup target remove", "",
	  "Make no more backups; those in the target stay",
	  "swarm backup target rm", NO_FLAGS, 0, 0, 0, cmd_backup_target_rm },
	{ "backup target set", NULL, "[OPTIONS] REPOSITORY",
	  "Store backups in a directory, or with a back end of restic",
	  "swarm backup target set --secret s3 s3:https://s3.example.com/shop",
	  FLAGS(target_set_flags), 1, 1, 0, cmd_backup_target_set },
	{ "backup target show", NULL, "[OPTIONS]",
	  "Print the target, and the age of what it has",
	  "swarm backup target show", FLAGS(target_show_flags), 0, 0, 0,
	  cmd_backup_target_show },
	{ "backup target take-over", NULL, "[OPTIONS]",
	  "Keep a target that another cluster claims since a restore",
	  "swarm backup target take-over", FLAGS(take_over_flags), 0, 0, 0,
	  cmd_backup_target_take_over },
	{ "backup verify", NULL, "[OPTIONS] [FILE]",
	  "Check that a backup is whole, and that the key opens it",
	  "swarm backup verify --key-file key.txt cluster.backup",
	  FLAGS(backup_verify_flags), 0, 1, 0, cmd_backup_verify },
	{ "ca", NULL, "[OPTIONS]",
	  "Print or replace the cluster's root certificate",
	  "swarm ca --rotate", FLAGS(ca_flags), 0, 0, 0, cmd_ca },
	{ "unlock", NULL, "", "Give a locked manager its key after a restart",
	  "swarm unlock <unlock-key.txt", NO_FLAGS, 0, 0, COMMAND_NO_CONTEXT,
	  cmd_unlock },
	{ "unlock-key", NULL, "[OPTIONS]",
	  "Print or replace the key that unlocks managers",
	  "swarm unlock-key --quiet >unlock-key.txt", FLAGS(unlock_key_flags),
	  0, 0, 0, cmd_unlock_key },
};

const struct command_table keys_table = TABLE(rows);
