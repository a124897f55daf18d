/* commands.c - swarm upgrade and swarm node reboot. The cluster does the work;
 * the commands only begin it and watch. */
#include "exec/archive/digest.h"
#include "exec/archive/package.h"
#include "net/cli/rollout/rollout.h"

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
				"%s is the second file for %s: give only one; "
				"a .deb suits all hosts",
				path, p->arch);
	digest_of(p->file.p, p->file.len, digest);
	*array_push(&spec->files, &cli->arena) =
		(struct rollout_file){ p->machine, digest };
	return CLI_OK;
}

static int
start(struct cli *cli, const struct parsed *p, struct package *all)
{
	struct rollout_spec spec = { .timeout_ns = flag_ns(p, "timeout") };
	struct err e;

	for (uint32_t i = 0; i < p->args.count; i++)
		if (add_file(cli, p->args.v[i], &all[i], &spec) != CLI_OK)
			return CLI_FAILED;
	if (rollout_post(cli, "/rollouts/upgrade?dry-run=1", &spec) != CLI_OK)
		return CLI_FAILED;
	if (flag_bool(p, "dry-run")) {
		fputs("There is a file for each node, and the upgrade can "
		      "begin.\n",
		      cli->out);
		return CLI_OK;
	}
	for (uint32_t i = 0; i < spec.files.count; i++)
		if (rollout_send(cli, &all[i].file, spec.files.v[i].digest,
				 &e) < 0)
			return cli_fail_err(cli, &e);
	if (rollout_post(cli, "/rollouts/upgrade", &spec) != CLI_OK)
		return CLI_FAILED;
	return rollout_watch(cli, p, "upgrade");
}

int
cmd_upgrade_start(struct cli *cli, const struct parsed *p)
{
	struct package *all =
		arena_array(&cli->arena, p->args.count, sizeof(*all));
	const int rc = start(cli, p, all);

	for (uint32_t i = 0; i < p->args.count; i++)
		package_fini(&all[i]);
	return rc;
}

int
cmd_upgrade_status(struct cli *cli, const struct parsed *p)
{
	return rollout_print(cli, p, "upgrade");
}

int
cmd_upgrade_rollback(struct cli *cli, const struct parsed *p)
{
	const int rc = rollout_post(cli, "/rollouts/upgrade/rollback", NULL);

	return rc != CLI_OK ? rc : rollout_watch(cli, p, "upgrade");
}

int
cmd_upgrade_finish(struct cli *cli, const struct parsed *p)
{
	return rollout_post(cli,
			    cli_path(cli, "/rollouts/upgrade/finish", "force",
				     flag_bool(p, "force") ? "1" : NULL, NULL),
			    NULL);
}

int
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
		return rollout_post(cli, "/rollouts/reboot/finish?force=1",
				    NULL);
	rc = rollout_post(cli, "/rollouts/reboot", &spec);
	return rc != CLI_OK ? rc : rollout_watch(cli, p, "reboot");
}
