/* clone.c - swarm volume clone. */
#include "core/base/str.h"
#include "net/cli/rows.h"
#include "net/cli/volume/copy_wait.h"

static int
cmd_volume_clone(struct cli *cli, const struct parsed *p)
{
	const char *path = cli_path(cli, "/swarm/volumes/clone",
				    &(struct params){
					    .name = p->args.v[0],
					    .to = p->args.v[1],
					    .on = flag_str(p, "on"),
					    .point = flag_str(p, "point"),
				    });
	struct copy_wait w = { .failed = "the copy failed",
			       .see = "swarm volume ls --all",
			       .is_quiet =
				       flag_bool(p, "quiet") || !cli->out_tty };
	struct fill done = { 0 };
	struct err e = { 0 };
	int rc;

	if (flag_given(p, "point") && str_empty(flag_str(p, "point")))
		return cli_fail(cli, "--point needs a restore point from "
				     "\"swarm stack point ls\"");
	if (copy_start(cli, path, &w.id, &e) < 0)
		return cli_fail_err(cli, &e);
	rc = flag_bool(p, "detach") ? CLI_OK : copy_await_fill(cli, &w, &done);
	if (rc == CLI_OK)
		fprintf(cli->out, "%s\n", cli_clean(&cli->arena, p->args.v[1]));
	return rc;
}

const struct command volume_clone_commands[] = {
	{ "volume clone", NULL, "[OPTIONS] VOLUME|FOLDER NEW",
	  "Copy a volume to a new one, even while it is in use",
	  "swarm volume clone shop_db trial",
	  FLAGS(DETACH("the copy is complete"), ON_WHICH,
		TYPED("point", 0, FLAG_STRING, "name",
		      "Copy the data of this restore point (default the "
		      "current data)",
		      NULL),
		NO_PROGRESS),
	  2, 2, 0, cmd_volume_clone },
	{ 0 },
};
