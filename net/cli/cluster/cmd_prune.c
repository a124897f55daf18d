/* cmd_prune.c - swarm system prune: the four prune commands, after one
 * question. */
#include "core/base/check.h"
#include "net/cli/rows.h"

/* more is a flag, or NULL. */
static int
prune(struct cli *cli, const char *what, const char *more)
{
	const char *words[] = { "swarm", what, "prune", "--force", more };
	int count = more != NULL ? 5 : 4;
	char *argv[ARRAY_LEN(words)];
	const char *message;
	struct parsed p;
	int code;

	for (int i = 0; i < count; i++)
		argv[i] = arena_strdup(&cli->arena, words[i]);
	code = command_parse(count, argv, &cli->arena, &p, &message);
	check(code == CLI_OK);
	return p.command->run(cli, &p);
}

/* The containers go first, because they hold on to the rest. */
static int
cmd_system_prune(struct cli *cli, const struct parsed *p)
{
	bool all = flag_bool(p, "all"), volumes = flag_bool(p, "volumes");
	const char *warning = arena_printf(
		&cli->arena,
		"This deletes:\n"
		"  - all stopped containers on this host, with their files\n"
		"  - all unused networks\n"
		"%s  - this host's %simages that no task uses",
		volumes ? "  - this host's anonymous volumes that no container "
			  "uses, with their data\n"
			: "",
		all ? "" : "untagged ");
	int code;

	if (!flag_bool(p, "force") && !cli_confirm(cli, warning))
		return CLI_OK; /* declining is not an error, as in Docker */
	code = prune(cli, "container", NULL);
	if (code == CLI_OK)
		code = prune(cli, "network", NULL);
	if (code == CLI_OK && volumes)
		code = prune(cli, "volume", NULL);
	return code == CLI_OK ? prune(cli, "image", all ? "--all" : NULL)
			      : code;
}

const struct command prune_commands[] = {
	{ "prune", "system prune", "[OPTIONS]",
	  "Delete unused containers, networks and images", "swarm prune --all",
	  FLAGS(FLAG("all", 'a', FLAG_BOOL, "Also remove tagged images"),
		LATER("filter", 0, FLAG_LIST), DO_NOT_ASK,
		FLAG("volumes", 0, FLAG_BOOL, "Also delete anonymous volumes")),
	  0, 0, 0, cmd_system_prune },
	{ 0 },
};
