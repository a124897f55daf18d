/* volume.c - swarm volume backup and restore. */
#include "core/base/str.h"
#include "net/cli/backup/jobs.h"

int
cmd_volume_backup(struct cli *cli, const struct parsed *p)
{
	if (str_empty(p->args.v[0]))
		return cli_fail(cli, BACKUP_NO_NAME);
	return backup_do(cli, p,
			 &(struct backup_request){ BACKUP_SAVE, p->args.v[0],
						   .on = flag_str(p, "on") });
}

int
cmd_volume_restore(struct cli *cli, const struct parsed *p)
{
	struct backup_request r = { BACKUP_RESTORE, p->args.v[0],
				    flag_str(p, "on"), flag_str(p, "to"),
				    .as = flag_str(p, "as") };
	struct err e;

	if (str_empty(r.volume) || (flag_given(p, "as") && str_empty(r.as)))
		return cli_fail(cli, BACKUP_NO_NAME);
	if (backup_read_at(cli, p, &r, &e) < 0)
		return cli_fail_err(cli, &e);
	if (str_empty(r.as) && cli->in_tty && !flag_bool(p, "force") &&
	    !cli_confirm(cli,
			 "Its tasks will restart with the data of the backup. "
			 "The present data is kept as a former copy."))
		return cli_fail(cli, "Nothing was changed.");
	return backup_do(cli, p, &r);
}
