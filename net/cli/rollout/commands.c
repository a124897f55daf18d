/* commands.c - swarm upgrade and swarm node reboot. The cluster does the work;
 * the commands only begin it and watch. */
#include <errno.h>

#include "exec/archive/digest.h"
#include "exec/archive/package.h"
#include "net/cli/rollout/rollout.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

static int
add_file(struct cli *cli, const char *path, struct package *p,
	 struct rollout_spec *spec)
{
	char *digest = arena_alloc(&cli->arena, DIGEST_HEX_LEN + 1);
	struct err e;

	if (package_read(path, p, &e) < 0)
		return cli_fail_err(cli, &e);
	if (rollout_digest_for(spec, p->machine) != NULL)
		return cli_fail(cli,
				"%s is the second file for %s: pass only one; "
				"a .deb works on all hosts",
				path, p->arch);
	digest_of(p->file.p, p->file.len, digest);
	*array_push(&spec->files, &cli->arena) =
		(struct rollout_file){ p->machine, digest };
	return CLI_OK;
}

/* A leader of the previous release does not check this. */
static int
check_releases(struct cli *cli, struct err *e)
{
	json_auto_t *nodes = NULL, *last = NULL;
	int r = cli_get(cli, "/nodes", &nodes, e);

	for (size_t i = 0; r == 0 && i < json_array_size(nodes); i++) {
		const json_t *n = json_array_get(nodes, i);

		r = release_require_adjacent(
			tree_str(n, "Description.Hostname"),
			tree_str(n, "Description.Engine.EngineVersion"), e);
	}
	if (r == 0)
		r = cli_get(cli, "/rollouts/upgrade", &last, e);
	if (r == 0 && !tree_bool(last, "Finished"))
		r = release_require_finished("the cluster",
					     tree_str(last, "From"), e);
	return r == -ENOENT ? 0 : r;
}

static int
start(struct cli *cli, const struct parsed *p, struct package *all)
{
	struct rollout_spec spec = { .timeout_ns = flag_ns(p, "timeout") };
	bool changes = false;
	struct err e;

	for (uint32_t i = 0; i < p->args.count; i++)
		if (add_file(cli, p->args.v[i], &all[i], &spec) != CLI_OK)
			return CLI_FAILED;
	if (check_releases(cli, &e) < 0)
		return cli_fail_err(cli, &e);
	if (rollout_post(cli,
			 cli_path(cli, "/rollouts/upgrade",
				  &(struct params){ .dry_run = true }),
			 &spec) != CLI_OK ||
	    rollout_show_changes(cli, release_changes, true, &changes) !=
		    CLI_OK)
		return CLI_FAILED;
	if (flag_bool(p, "dry-run")) {
		fputs("Dry run: the given packages cover every node, so the "
		      "upgrade can start.\n",
		      cli->out);
		return CLI_OK;
	}
	if (changes && rollout_ask(cli, p) != CLI_OK)
		return CLI_FAILED;
	for (uint32_t i = 0; i < spec.files.count; i++)
		if (rollout_send(cli, &all[i].file, spec.files.v[i].digest,
				 &e) < 0)
			return cli_fail_err(cli, &e);
	if (rollout_post(cli, "/rollouts/upgrade", &spec) != CLI_OK)
		return CLI_FAILED;
	return rollout_watch(cli, p, "upgrade");
}

static int
cmd_upgrade_start(struct cli *cli, const struct parsed *p)
{
	struct package *all =
		arena_array(&cli->arena, p->args.count, sizeof(*all));
	const int rc = start(cli, p, all);

	for (uint32_t i = 0; i < p->args.count; i++)
		package_fini(&all[i]);
	return rc;
}

static int
cmd_upgrade_status(struct cli *cli, const struct parsed *p)
{
	return rollout_print(cli, p, "upgrade");
}

static int
cmd_upgrade_rollback(struct cli *cli, const struct parsed *p)
{
	const int rc = rollout_post(cli, "/rollouts/upgrade/rollback", NULL);

	return rc != CLI_OK ? rc : rollout_watch(cli, p, "upgrade");
}

static int
cmd_upgrade_finish(struct cli *cli, const struct parsed *p)
{
	bool changes = false;

	if (rollout_show_changes(cli, release_changes, false, &changes) !=
		    CLI_OK ||
	    (changes && rollout_ask(cli, p) != CLI_OK))
		return CLI_FAILED;
	return rollout_post(
		cli,
		cli_path(cli, "/rollouts/upgrade/finish",
			 &(struct params){ .force = flag_bool(p, "force"),
					   .accept_changes = changes }),
		NULL);
}

static int
cmd_node_reboot(struct cli *cli, const struct parsed *p)
{
	const struct rollout_spec spec = {
		.nodes = p->args,
		.timeout_ns = flag_ns(p, "timeout"),
		.if_required = flag_bool(p, "if-required"),
		.force = flag_bool(p, "force"),
	};
	const int choices = (p->args.count > 0) + flag_bool(p, "all") +
			    flag_bool(p, "status") + flag_bool(p, "cancel");
	int rc;

	if (choices != 1)
		return cli_fail(
			cli,
			"expected either nodes, --all, --status or --cancel");
	if (flag_bool(p, "status"))
		return rollout_print(cli, NULL, "reboot");
	if (flag_bool(p, "cancel"))
		return rollout_post(cli,
				    cli_path(cli, "/rollouts/reboot/finish",
					     &(struct params){ .force = true }),
				    NULL);
	rc = rollout_post(cli, "/rollouts/reboot", &spec);
	return rc != CLI_OK ? rc : rollout_watch(cli, p, "reboot");
}

static const struct flag reboot_flags[] = {
	FLAG("all", 'a', FLAG_BOOL, "Reboot all nodes that are up"),
	FLAG("cancel", 0, FLAG_BOOL,
	     "Cancel the remaining reboots and the current drain"),
	DETACH("the nodes are back"),
	FLAG("force", 'f', FLAG_BOOL,
	     "Reboot a node even if the cluster would lose quorum, or a "
	     "service would lose its last working task"),
	FLAG("if-required", 0, FLAG_BOOL,
	     "Reboot only nodes that have a new kernel or the file "
	     "/run/reboot-required"),
	NO_PROGRESS,
	FLAG("status", 0, FLAG_BOOL, "Show the progress of the last reboot"),
	FLAG("timeout", 0, FLAG_DURATION,
	     "Stop if a node's drain, boot or return takes longer (default "
	     "15m)"),
};

#define ACCEPT_CHANGES                                                         \
	FLAG("accept-changes", 0, FLAG_BOOL,                                   \
	     "Accept the new version's behavior changes without prompting")

static const struct flag start_flags[] = {
	ACCEPT_CHANGES,
	DETACH("all nodes are upgraded"),
	FLAG("dry-run", 0, FLAG_BOOL,
	     "Only check that an upgrade can start, and show what it changes"),
	NO_PROGRESS,
	FLAG("timeout", 0, FLAG_DURATION,
	     "Roll a node back if its new daemon has not rejoined the cluster "
	     "after this time (default 10s)"),
};

const struct command rollout_commands[] = {
	{ "node reboot", NULL, "[OPTIONS] [NODE...]",
	  "Drain and reboot nodes one at a time", "swarm node reboot --all",
	  FLAG_ARRAY(reboot_flags), 0, ARGS_MANY, 0, cmd_node_reboot },
	{ "upgrade", NULL, "",
	  "Upgrade swarm on all nodes, without stopping containers",
	  "swarm upgrade swarm_amd64.deb swarm_arm64.deb", NO_FLAGS, 0, 0,
	  COMMAND_GROUP | COMMAND_STARTS, NULL },
	{ "upgrade finish", NULL, "[OPTIONS]",
	  "Make the upgrade permanent, and enable its new features",
	  "swarm upgrade finish",
	  FLAGS(ACCEPT_CHANGES, FLAG("force", 'f', FLAG_BOOL,
				     "Also stop a running upgrade; each node "
				     "keeps its current version")),
	  0, 0, 0, cmd_upgrade_finish },
	{ "upgrade rollback", NULL, "[OPTIONS]",
	  "Roll all nodes back to the version before the upgrade",
	  "swarm upgrade rollback",
	  FLAGS(DETACH("all nodes are rolled back"), NO_PROGRESS), 0, 0, 0,
	  cmd_upgrade_rollback },
	{ "upgrade start", NULL, "[OPTIONS] FILE [FILE...]",
	  "Upgrade to these packages; \"start\" is optional",
	  "swarm upgrade start swarm_amd64.deb", FLAG_ARRAY(start_flags), 1,
	  ARGS_MANY, 0, cmd_upgrade_start },
	{ "upgrade status", NULL, "[OPTIONS]",
	  "Show the progress of the last upgrade on each node",
	  "swarm upgrade status",
	  FLAGS(FILTER('f', "name and step"), LIST_FORMAT, IDS_ONLY), 0, 0, 0,
	  cmd_upgrade_status },
	{ 0 },
};
