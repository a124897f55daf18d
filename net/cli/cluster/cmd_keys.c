/* cmd_keys.c - swarm join-token, unlock, unlock-key. */
#include <errno.h>

#include "core/base/str.h"
#include "net/cli/prompt.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/rows.h"
#include "net/cli/tree.h"

/* ---- join-token ------------------------------------------------------ */

static int
rotate_token(struct cli *cli, bool manager, struct err *e)
{
	json_t *swarm = NULL;
	int rc = cli_get(cli, "/swarm", &swarm, e);

	if (rc == 0)
		rc = cluster_update(cli, swarm,
				    &(struct params){
					    .rotate_manager_token = manager,
					    .rotate_worker_token = !manager,
				    },
				    e);
	json_decref(swarm);
	return rc;
}

static int
put_token(struct cli *cli, bool manager, struct err *e)
{
	json_t *swarm = NULL;
	int rc = cli_get(cli, "/swarm", &swarm, e);

	if (rc == 0)
		fprintf(cli->out, "%s\n",
			cli_clean(&cli->arena,
				  tree_str(swarm,
					   manager ? "JoinTokens.Manager"
						   : "JoinTokens.Worker")));
	json_decref(swarm);
	return rc;
}

static int
put_command(struct cli *cli, const char *role, struct err *e)
{
	json_t *info = NULL;
	int rc = cli_get(cli, "/info", &info, e);

	if (rc == 0)
		rc = cluster_put_join(cli, tree_str(info, "Swarm.NodeID"), role,
				      e);
	json_decref(info);
	return rc;
}

static int
cmd_join_token(struct cli *cli, const struct parsed *p)
{
	const char *role = p->args.v[0];
	bool manager = str_eq(role, "manager"), quiet = flag_bool(p, "quiet");
	struct err e = { 0 };
	int rc = 0;

	if (!manager && !str_eq(role, "worker"))
		return cli_fail(cli, "unknown role %s", role);
	if (flag_given(p, "expires") || flag_given(p, "uses") ||
	    flag_bool(p, "cloud-init") || flag_given(p, "url") ||
	    flag_given(p, "package"))
		return cmd_join_token_limited(cli, p);
	if (flag_bool(p, "rotate")) {
		rc = rotate_token(cli, manager, &e);
		if (rc == 0 && !quiet)
			fprintf(cli->out,
				"Successfully rotated %s join token.\n\n",
				role);
	}
	if (rc == 0)
		rc = quiet ? put_token(cli, manager, &e)
			   : put_command(cli, role, &e);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

/* ---- unlock-key ------------------------------------------------------ */

static int
rotate_key(struct cli *cli, struct err *e)
{
	json_t *swarm = NULL;
	int rc = cli_get(cli, "/swarm", &swarm, e);

	if (rc == 0 &&
	    !tree_bool(swarm, "Spec.EncryptionConfig.AutoLockManagers"))
		rc = err_set(e, -EINVAL,
			     "cannot rotate because autolock is not turned on");
	if (rc == 0)
		rc = cluster_update(
			cli, swarm,
			&(struct params){ .rotate_unlock_key = true }, e);
	json_decref(swarm);
	return rc;
}

static int
cmd_unlock_key(struct cli *cli, const struct parsed *p)
{
	bool quiet = flag_bool(p, "quiet"), rotate = flag_bool(p, "rotate");
	const char *key = "";
	struct err e = { 0 };
	int rc = rotate ? rotate_key(cli, &e) : 0;

	if (rc == 0 && rotate && !quiet)
		fputs("Successfully rotated manager unlock key.\n", cli->out);
	if (rc == 0)
		rc = cluster_get_unlock_key(cli, &key, &e);
	if (rc == 0 && *key == '\0')
		rc = err_set(&e, -ENOENT, "no unlock key is set");
	if (rc != 0)
		return cli_fail_err(cli, &e);
	if (quiet)
		fprintf(cli->out, "%s\n", key);
	else
		cluster_put_unlock_key(cli, key);
	return CLI_OK;
}

/* ---- unlock ---------------------------------------------------------- */

static int
check_locked(struct cli *cli, struct err *e)
{
	json_t *info = NULL;
	int rc = cli_get(cli, "/info", &info, e);
	const char *state = tree_str(info, "Swarm.LocalNodeState");

	if (rc == 0 && str_eq(state, "inactive"))
		rc = err_set(e, -EINVAL,
			     "Error: This node is not part of a swarm");
	else if (rc == 0 && !str_eq(state, "locked"))
		rc = err_set(e, -EINVAL, "Error: swarm is not locked");
	json_decref(info);
	return rc;
}

static int
cmd_unlock(struct cli *cli, const struct parsed *p)
{
	static const struct prompt line = { .what = "unlock key",
					    .prompt = "Enter unlock key: ",
					    .echo = PROMPT_HIDDEN };
	char *key = NULL;
	struct buf answer = { 0 };
	struct err e = { 0 };
	int rc = check_locked(cli, &e);

	(void)p;
	if (rc == 0)
		rc = prompt_text(cli, &line, TOKEN_TEXT_MAX, &key, &e);
	if (rc == 0) {
		json_t *t = json_object();

		tree_set(t, "UnlockKey",
			 json_string(text_trim(key, &cli->arena)));
		rc = cli_ask(cli, "POST", "/swarm/unlock",
			     cluster_dump(t, &cli->arena), &answer, &e);
	}
	buf_fini(&answer);
	return rc == 0 ? CLI_OK : cli_fail_err(cli, &e);
}

static const struct flag join_token_flags[] = {
	FLAG("cloud-init", 0, FLAG_BOOL,
	     "Print cloud-init user data that installs swarm on a new host and "
	     "joins it"),
	FLAG("expires", 0, FLAG_DURATION,
	     "Create an additional token that expires after this time (with "
	     "--cloud-init, default 1h)"),
	PACKAGE_FLAG,
	FLAG("url", 0, FLAG_STRING,
	     "With --cloud-init: base URL from which hosts download the files "
	     "of --package"),
	TYPED("uses", 0, FLAG_U64, "uint32",
	      "Create an additional token that can be used this many times "
	      "(with --cloud-init, default 1)",
	      u32_check),
	FLAG("quiet", 'q', FLAG_BOOL, "Print only the token"),
	FLAG("rotate", 0, FLAG_BOOL,
	     "Replace the token first; nodes that have already joined are not "
	     "affected"),
};

const struct command join_token_commands[] = {
	{ "join-token", NULL, "[OPTIONS] (worker|manager)",
	  "Print the command that adds a worker or a manager",
	  "swarm join-token worker", FLAG_ARRAY(join_token_flags), 1, 1, 0,
	  cmd_join_token },
	{ 0 },
};

const struct command unlock_commands[] = {
	{ "unlock", NULL, "", "Unlock a manager after a restart",
	  "swarm unlock <unlock-key.txt", NO_FLAGS, 0, 0, COMMAND_NO_CONTEXT,
	  cmd_unlock },
	{ "unlock-key", NULL, "[OPTIONS]",
	  "Print or replace the key that unlocks managers",
	  "swarm unlock-key --quiet >unlock-key.txt",
	  FLAGS(FLAG("quiet", 'q', FLAG_BOOL, "Print only the key"),
		FLAG("rotate", 0, FLAG_BOOL,
		     "Replace the key first; a manager that is down still "
		     "needs the old one")),
	  0, 0, 0, cmd_unlock_key },
	{ 0 },
};
