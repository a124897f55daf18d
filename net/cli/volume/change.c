/*
 * change.c - swarm volume move, abandon, promote, undelete: they change where
 * services find their data.
 */

#include "core/base/shell_word.h"
#include "core/base/str.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"
#include "net/cli/volume/steps.h"

/* Adds the volume to params. Prints what the managers say, and waits for the
 * move that they name. */
static int
change(struct cli *cli, const struct parsed *p, const char *verb,
       struct params *params)
{
	struct arena *a = &cli->arena;
	const char *name = p->args.v[0], *move;
	const bool promotes = str_eq(verb, "promote");
	owned(buf_fini) struct buf body = { 0 };
	json_t *answer;
	struct err e;

	params->name = name;
	params->on = flag_str(p, "on");
	if (cli_ask(cli, "POST",
		    cli_path(cli, arena_printf(a, "/swarm/volumes/%s", verb),
			     params),
		    NULL, &body, &e) < 0)
		return cli_fail_err(cli, &e);
	answer = json_loadb(buf_cstr(&body), body.len, 0, NULL);
	move = arena_strdup(a, tree_str(answer, "Move"));
	if (*tree_str(answer, "Message") != '\0')
		fprintf(cli->out, "%s\n",
			cli_clean(a, tree_str(answer, "Message")));
	cli_put_warnings(cli, answer);
	json_decref(answer);
	if (*move == '\0')
		return CLI_OK;
	if (!promotes && flag_bool(p, "detach")) {
		fprintf(cli->out, "%s\n", cli_clean(a, name));
		return CLI_OK;
	}
	return steps_wait(
		cli,
		&(struct steps){
			.path = arena_printf(a, "/swarm/moves/%s",
					     cli_escape(cli, move)),
			.failed = "not all tasks are running",
			.again = promotes
					 ? arena_printf(
						   a, "swarm volume promote %s",
						   shell_word_show(a, name))
					 : arena_printf(
						   a, "swarm volume move %s %s",
						   name,
						   str_or(params->to, "NODE")),
		});
}

static int
cmd_volume_move(struct cli *cli, const struct parsed *p)
{
	if (flag_bool(p, "cancel"))
		return change(cli, p, "move",
			      &(struct params){ .cancel = true });
	if (p->args.count < 2)
		return cli_fail(cli, "specify the destination node: swarm "
				     "volume move VOLUME NODE");
	return change(cli, p, "move", &(struct params){ .to = p->args.v[1] });
}

static int
cmd_volume_abandon(struct cli *cli, const struct parsed *p)
{
	return change(cli, p, "abandon", &(struct params){ 0 });
}

static int
cmd_volume_promote(struct cli *cli, const struct parsed *p)
{
	return change(cli, p, "promote",
		      &(struct params){
			      .epoch = flag_opt_u64(p, "epoch"),
			      .dry_run = flag_bool(p, "dry-run"),
		      });
}

static int
cmd_volume_undelete(struct cli *cli, const struct parsed *p)
{
	return change(cli, p, "undelete", &(struct params){ 0 });
}

const struct command volume_change_commands[] = {
	{ "volume abandon", NULL, "[OPTIONS] VOLUME|FOLDER",
	  "Let services continue without the data of a lost node",
	  "swarm volume abandon shop_db --on host3", FLAGS(ACCEPT, ON_WHICH), 1,
	  1, 0, cmd_volume_abandon },
	{ "volume move", NULL, "[OPTIONS] VOLUME NODE",
	  "Move a volume to another node, with the tasks that use it",
	  "swarm volume move shop_db host2",
	  FLAGS(ACCEPT,
		FLAG("cancel", 0, FLAG_BOOL,
		     "Cancel the move; the volume stays where it is"),
		FLAG("detach", 'd', FLAG_BOOL,
		     "Start the move, and do not wait"),
		ON_WHICH),
	  1, 2, 0, cmd_volume_move },
	{ "volume promote", NULL, "[OPTIONS] VOLUME",
	  "Switch services to a standby or another copy of a volume",
	  "swarm volume promote shop_db --on host3",
	  FLAGS(ACCEPT,
		FLAG("dry-run", 0, FLAG_BOOL,
		     "Only show which copy would be used, and its age"),
		EPOCH,
		ON("Node whose copy to use (default: the newest standby)")),
	  1, 1, 0, cmd_volume_promote },
	{ "volume undelete", NULL, "[OPTIONS] VOLUME",
	  "Recover a deleted volume that had a standby or backups",
	  "swarm volume undelete shop_db", FLAGS(ON_WHICH), 1, 1, 0,
	  cmd_volume_undelete },
	{ 0 },
};
