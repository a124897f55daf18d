/* volume.c - swarm volume backup and restore. */
#include "core/base/str.h"
#include "net/cli/backup/jobs.h"

int
cmd_volume_backup(struct cli *cli, const struct parsed *p)
{
	if (str_empty(p->args.v[0]))
		return cli_fail(cli, BACKUP_NO_NAME);
	return backup_do(cli, p,
			 &(struct backup_request){
				 BACKUP_SAVE, p->args.v[0],
				 .on = flag_str(p, "on"),
				 .options.accepts = flag_bool(p, "accept"),
				 .options.repairs = flag_bool(p, "repair") });
}

int
cmd_volume_restore(struct cli *cli, const struct parsed *p)
{
	struct backup_request r = { BACKUP_RESTORE,
				    p->args.v[0],
				    flag_str(p, "on"),
				    flag_str(p, "to"),
				    .as = flag_str(p, "as"),
				    .options.salvages = flag_bool(p, "salvage"),
				    .options.path = flag_str(p, "path") };
	struct err e;

	if (str_empty(r.volume) || (flag_given(p, "as") && str_empty(r.as)))
		return cli_fail(cli, BACKUP_NO_NAME);
	/* A leader of 0.3.0 would ignore these, and replace the whole volume.
	 */
	if ((r.options.salvages || flag_given(p, "path")) && str_empty(r.as))
		return cli_fail(cli, BACKUP_PART_NEEDS_NAME);
	if (backup_read_at(cli, p, &r, &e) < 0)
		return cli_fail_err(cli, &e);
	if (str_empty(r.as) && cli->in_tty && !flag_bool(p, "force") &&
	    !cli_confirm(cli,
			 "Its tasks will restart with the data of the backup. "
			 "The present data is kept as a former copy."))
		return cli_fail(cli, "Nothing was changed.");
	return backup_do(cli, p, &r);
}
