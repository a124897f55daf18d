/* gather.c - swarm stack gather. */
#include "core/base/str.h"
#include "net/cli/rows.h"
#include "net/cli/stack/stack.h"
#include "net/cli/tree.h"
#include "net/cli/volume/steps.h"

/* Returns enum cli_exit. */
static int
move(struct cli *cli, const json_t *volume, const char *to, const char *stack)
{
	struct arena *a = &cli->arena;
	owned(buf_fini) struct buf body = { 0 };
	json_auto_t *answer = NULL;
	struct err e;

	if (cli_ask(cli, "POST",
		    cli_path(cli, "/swarm/volumes/move",
			     &(struct params){
				     .name = tree_str(volume, "Name"),
				     .on = tree_str(volume, "NodeID"),
				     .to = to,
			     }),
		    NULL, &body, &e) < 0)
		return cli_fail_err(cli, &e);
	answer = json_loadb(buf_cstr(&body), body.len, 0, NULL);
	cli_put_warnings(cli, answer);
	if (*tree_str(answer, "Move") == '\0')
		return CLI_OK;
	return steps_wait(
		cli, &(struct steps){
			     .path = arena_printf(
				     a, "/swarm/moves/%s",
				     cli_escape(cli, tree_str(answer, "Move"))),
			     .failed = "not all tasks run",
			     .again = arena_printf(a, "swarm stack gather %s",
						   stack) });
}

static int
cmd_stack_gather(struct cli *cli, const struct parsed *p)
{
	struct arena *a = &cli->arena;
	json_auto_t *risks = NULL;
	const json_t *plan, *volumes;
	struct err e = { 0 };
	const char *name, *to;
	int rc = CLI_OK;

	if (stack_name(cli, p, &name, &e) < 0 ||
	    cli_get(cli,
		    cli_path(cli,
			     arena_printf(a, "/stacks/%s/risks",
					  cli_escape(cli, name)),
			     &(struct params){ .gather = true }),
		    &risks, &e) < 0)
		return cli_fail_err(cli, &e);
	plan = tree_get(risks, "Gather");
	to = str_or(flag_str(p, "on"), tree_str(plan, "NodeID"));
	if (*to == '\0' && *tree_str(plan, "Err") != '\0')
		return cli_fail(cli, "no node can take all volumes of %s: %s",
				cli_clean(a, name),
				cli_clean(a, tree_str(plan, "Err")));
	volumes = tree_get(plan, "Volumes");
	for (size_t i = 0;
	     i < json_array_size(volumes) && *to != '\0' && rc == CLI_OK; i++)
		rc = move(cli, json_array_get(volumes, i), to, name);
	if (rc == CLI_OK)
		fprintf(cli->out,
			json_array_size(volumes) > 0
				? "The volumes of %s are on one host\n"
				: "Stack %s has no replicated volumes to "
				  "gather\n",
			cli_clean(a, name));
	return rc;
}

const struct command gather_commands[] = {
	{ "stack gather", NULL, "[OPTIONS] [STACK]",
	  "Move a stack's volumes to one host, to fail over together",
	  "swarm stack gather shop",
	  FLAGS(ACCEPT, ON("The host that gets the volumes (default: the one "
			   "that has most of the data)")),
	  0, 1, 0, cmd_stack_gather },
	{ 0 },
};
