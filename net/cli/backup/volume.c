/* volume.c - swarm volume backup and restore. */
#include "core/base/str.h"
#include "net/cli/backup/jobs.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

static int
cmd_volume_backup(struct cli *cli, const struct parsed *p)
{
	struct backup_request r = { BACKUP_SAVE, .on = flag_str(p, "on"),
				    .options.accepts = flag_bool(p, "accept"),
				    .options.repairs = flag_bool(p, "repair") };
	int rc = CLI_OK;

	for (uint32_t i = 0; i < p->args.count; i++)
		if (str_empty(p->args.v[i]))
			return cli_fail(cli, BACKUP_NO_NAME);
	for (uint32_t i = 0; i < p->args.count && rc == CLI_OK; i++) {
		r.volume = p->args.v[i];
		rc = backup_do(cli, p, &r);
	}
	return rc;
}

/* Waits for the services of protected stacks that use the restored volume. */
static int
await_services(struct cli *cli, const struct parsed *p)
{
	json_auto_t *found = NULL, *names = json_array();
	const json_t *rows;
	struct err ignored;

	if (flag_bool(p, "detach") || flag_given(p, "as") ||
	    cli->awaits_services ||
	    cli_get(cli,
		    cli_path(cli, "/swarm/volumes",
			     &(struct params){ .name = p->args.v[0] }),
		    &found, &ignored) < 0)
		return CLI_OK;
	rows = tree_get(found, "Volumes");
	for (size_t i = 0; i < json_array_size(rows); i++)
		(void)json_array_extend(
			names, tree_get(json_array_get(rows, i),
					"Services")); /* or it has none */
	return json_array_size(names) > 0 ? backup_await_services(cli, names)
					  : CLI_OK;
}

static int
cmd_volume_restore(struct cli *cli, const struct parsed *p)
{
	struct backup_request r = { BACKUP_RESTORE,
				    p->args.v[0],
				    flag_str(p, "on"),
				    flag_str(p, "to"),
				    .as = flag_str(p, "as"),
				    .options.salvages = flag_bool(p, "salvage"),
				    .options.path = flag_str(p, "path"),
				    .together = flag_bool(p, "together"),
				    .alone = flag_bool(p, "alone") };
	struct err e;

	if (str_empty(r.volume) || (flag_given(p, "as") && str_empty(r.as)))
		return cli_fail(cli, BACKUP_NO_NAME);
	if ((r.options.salvages || flag_given(p, "path")) && str_empty(r.as))
		return cli_fail(cli, BACKUP_PART_NEEDS_NAME);
	if (r.together && (r.alone || !str_empty(r.as)))
		return cli_fail(
			cli, "--together cannot be used with --alone or --as");
	if (backup_read_at(cli, p, &r, &e) < 0)
		return cli_fail_err(cli, &e);
	if (str_empty(r.as) && cli->in_tty && !flag_bool(p, "force") &&
	    !cli_confirm(
		    cli,
		    "Its tasks will restart with the data from the backup. The "
		    "current data is kept as the previous primary copy."))
		return cli_fail(cli, "Nothing was changed.");
	return backup_do(cli, p, &r) ?: await_services(cli, p);
}

static const struct flag backup_flags[] = {
	FLAG("accept", 0, FLAG_BOOL,
	     "Confirm that the volume's data is correct, even though it is "
	     "empty, has shrunk or was reverted"),
	DETACH("the backup is stored"),
	ON_WHICH,
	NO_PROGRESS,
	BACKUP_REPAIR,
};

static const struct flag restore_flags[] = {
	ACCEPT,
	FLAG("alone", 0, FLAG_BOOL,
	     "Restore only this volume, even if others were backed up with it"),
	FLAG("as", 0, FLAG_STRING,
	     "Restore to a new volume or directory, and leave the current one "
	     "unchanged"),
	BACKUP_AT,
	DETACH("it is restored"),
	FLAG("force", 'f', FLAG_BOOL, "Do not prompt in a terminal"),
	ON_WHICH,
	FLAG("path", 0, FLAG_STRING,
	     "With --as: restore only this file or directory of the volume"),
	NO_PROGRESS,
	FLAG("salvage", 0, FLAG_BOOL,
	     "With --as: recover the undamaged files of a damaged backup"),
	FLAG("to", 0, FLAG_STRING,
	     "Node to restore to, for a new volume or one whose node is down"),
	FLAG("together", 0, FLAG_BOOL,
	     "Also restore the volumes that were backed up with it, to the "
	     "same point in time"),
};

const struct command volume_backup_commands[] = {
	{ "volume backup", NULL, "[OPTIONS] VOLUME|FOLDER...",
	  "Back up volumes to the backup target now",
	  "swarm volume backup shop_db", FLAG_ARRAY(backup_flags), 1, ARGS_MANY,
	  0, cmd_volume_backup },
	{ "volume restore", NULL, "[OPTIONS] VOLUME|FOLDER",
	  "Restore a volume from a backup, and set its current data aside",
	  "swarm volume restore --at 24h --as yesterday shop_db",
	  FLAG_ARRAY(restore_flags), 1, 1, 0, cmd_volume_restore },
	{ 0 },
};
