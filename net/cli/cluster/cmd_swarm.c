/* cmd_swarm.c - swarm init, join, leave, update. */
#include <errno.h>
#include <string.h>
#include <stdlib.h>

#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/model/log_limits.h"
#include "core/model/reason/old.h"
#include "core/model/settings_table.h"
#include "net/cli/cluster/leaving.h"
#include "net/cli/cluster/backup.h"
#include "net/cli/cluster/cluster.h"
#include "net/cli/cluster/encryption.h"
#include "net/cli/rows.h"
#include "net/cli/service/route_wait.h"
#include "net/cli/tree.h"
#include "net/cli/wait.h"
#include "net/cli/machine/contexts.h"

/* ---- init ------------------------------------------------------------ */

static int
read_options(const struct parsed *p, struct join_options *ret, struct err *e)
{
	*ret = (struct join_options){
		.listen_addr = flag_str(p, "listen-addr"),
		.advertise_addr = flag_str(p, "advertise-addr"),
		.data_path_addr = flag_str(p, "data-path-addr"),
	};
	return text_to_availability(flag_str(p, "availability"),
				    &ret->availability, e);
}

static json_t *
read_pools(const struct parsed *p, struct arena *a)
{
	struct strings pools = flag_fields(p, "default-addr-pool", a);
	json_t *list = json_array();

	for (uint32_t i = 0; i < pools.count; i++)
		json_array_append_new(list,
				      json_string(text_trim(pools.v[i], a)));
	return list;
}

static int
init_body(struct cli *cli, const struct parsed *p, const char *backup,
	  const char **ret, struct err *e)
{
	struct arena *a = &cli->arena;
	struct join_options options;
	int r = read_options(p, &options, e);
	json_t *t;

	if (r < 0)
		return r;
	t = cluster_init_body(&options, a);
	r = cluster_edit(p, tree_get(t, "Spec"), e);
	tree_set(t, "DataPathPort",
		 json_integer((json_int_t)flag_u64(p, "data-path-port")));
	tree_set(t, "ForceNewCluster",
		 json_boolean(flag_bool(p, "force-new-cluster")));
	tree_set(t, "AutoLockManagers", json_boolean(flag_bool(p, "autolock")));
	tree_set(t, "DefaultAddrPool", read_pools(p, a));
	tree_set(t, "SubnetSize",
		 json_integer((json_int_t)flag_u64(
			 p, "default-addr-pool-mask-length")));
	if (backup != NULL) {
		tree_set(t, "Restore", json_string(backup));
		tree_set(t, "NewIdentity",
			 json_boolean(flag_bool(p, "new-identity")));
		tree_set(t, "RestoreTo",
			 json_integer(backup_restore_to(cli, p)));
	}
	*ret = cluster_dump(t, a);
	return r;
}

int
cluster_ask_started(struct cli *cli, const char *path, const char *body,
		    struct buf *answer, struct err *e)
{
	int rc = cli_ask(cli, "POST", path, body, answer, e);

	if (rc != -ECONNREFUSED || cli->hooks == NULL ||
	    cli->hooks->start_daemon == NULL)
		return rc;
	rc = cli->hooks->start_daemon(cli->host, e);
	if (rc != 0)
		return rc;
	return cli_ask(cli, "POST", path, body, answer, e);
}

/* Such a request makes the daemon a member of a swarm. */
static const char *
with_docker(struct cli *cli, const struct parsed *p, const char *path)
{
	return cli_path(cli, path,
			&(struct params){ .docker_socket = flag_bool(
						  p, "docker-socket") });
}

/* Adds the flag that helps, which the daemon does not know. */
static int
fail_init(struct cli *cli, const struct err *e)
{
	if (!old_says(e->msg, PHRASE_NO_ADDRESS))
		return cli_fail_err(cli, e);
	return cli_fail(cli, "%.*s - specify one with --advertise-addr",
			(int)strlen(e->msg) - str_ends(e->msg, "."), e->msg);
}

/* Warns if the node has joined but its host has a problem, for example a port
 * in use by another program. */
static void
warn_of_trouble(struct cli *cli, const json_t *info)
{
	const char *trouble = tree_str(info, "Swarm.Error");

	if (!str_empty(trouble))
		fprintf(cli->err, "warning: %s\n",
			cli_clean(&cli->arena, trouble));
}

static int
print_how_to_join(struct cli *cli, const struct parsed *p, const char *id)
{
	const bool by_hand = !flag_given(p, "install");
	const char *key = "";
	json_t *info = NULL;
	struct err e = { 0 };
	int rc;

	fprintf(cli->out,
		"Swarm initialized: current node (%s) is now a manager.\n\n",
		id);
	rc = by_hand ? cluster_put_join(cli, id, "worker", &e) : 0;
	if (rc == 0 && by_hand)
		fputs("To add a manager to this swarm, run 'swarm join-token "
		      "manager' and follow the instructions.\n",
		      cli->out);
	if (rc == 0 && (flag_bool(p, "autolock") || flag_given(p, "restore")))
		rc = cluster_get_unlock_key(cli, &key, &e);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	cluster_put_unlock_key(cli, key);
	if (cli_get(cli, "/info", &info, &e) == 0)
		warn_of_trouble(cli, info);
	json_decref(info);
	return CLI_OK;
}

int
cluster_create(struct cli *cli, const struct parsed *p)
{
	struct arena *a = &cli->arena;
	struct buf answer = { 0 };
	struct err e = { 0 };
	const char *body, *id = NULL;
	struct backup_source backup;
	json_t *tree;
	int rc = backup_upload(cli, p, &backup, &e);

	if (rc == 0)
		rc = init_body(cli, p, backup.digest, &body, &e);
	if (rc != 0)
		return fail_init(cli, &e);
	rc = cluster_ask_started(cli, with_docker(cli, p, "/swarm/init"), body,
				 &answer, &e);
	if (rc == 0) {
		tree = json_loadb(answer.len ? answer.p : "", answer.len,
				  JSON_DECODE_ANY, NULL);
		id = cli_clean(a, str_or(json_string_value(tree), "unknown"));
		json_decref(tree);
	}
	buf_fini(&answer);
	rc = rc == 0 ? print_how_to_join(cli, p, id) : fail_init(cli, &e);
	return rc == CLI_OK && backup.digest != NULL
		       ? backup_finish(cli, p, &backup, id)
		       : rc;
}

/* The advice to use --force-new-cluster may have come through a context, which
 * "init" does not follow. */
static bool
is_meant_for_context(struct cli *cli)
{
	owned(contexts_fini) struct contexts c = { 0 };
	json_auto_t *info = NULL;
	struct err ignored;
	const char *name;

	if (cli->host_is_named || contexts_read(&c, &ignored) < 0)
		return false;
	name = str_or(getenv("SWARM_CONTEXT"), tree_str(c.file, "Current"));
	return *name != '\0' && !str_eq(name, CONTEXT_DEFAULT) &&
	       (cli_get(cli, "/info", &info, &ignored) < 0 ||
		str_eq(tree_str(info, "Swarm.LocalNodeState"), "inactive"));
}

static int
cmd_init(struct cli *cli, const struct parsed *p)
{
	if (flag_given(p, "install"))
		return cmd_init_install(cli, p);
	if (flag_bool(p, "force-new-cluster") && is_meant_for_context(cli))
		return cli_fail(
			cli,
			"no manager is running on this computer, and init "
			"ignores contexts: specify the remaining manager with "
			"\"swarm -H ssh://HOST init --force-new-cluster\"");
	if (flag_given(p, "package") || flag_given(p, "skip-checks"))
		return cli_fail(cli,
				"--package and --skip-checks need --install");
	if (flag_given(p, "open-firewall"))
		return cli_fail(cli,
				"--open-firewall needs --install; \"swarm "
				"doctor\" shows the commands for this host");
	return cluster_create(cli, p);
}

/* ---- join ------------------------------------------------------------ */

/* Joins again after the managers' addresses changed. The node has a
 * certificate, so it needs no token. */
static int
rejoin(struct cli *cli, const struct parsed *p)
{
	json_t *t = json_object(), *list = json_array();
	struct buf answer = { 0 };
	struct err e = { 0 };
	int rc;

	for (uint32_t i = 0; i < p->args.count; i++)
		json_array_append_new(list, json_string(p->args.v[i]));
	tree_set(t, "RemoteAddrs", list);
	tree_set(t, "Rejoin", json_true());
	rc = cli_ask(cli, "POST", "/swarm/join", cluster_dump(t, &cli->arena),
		     &answer, &e);
	buf_fini(&answer);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "This node found its swarm at %s.\n", p->args.v[0]);
	return CLI_OK;
}

static int
join_body(struct cli *cli, const struct parsed *p, const char **ret,
	  struct err *e)
{
	struct join_options options;
	const char *token;
	int rc = read_options(p, &options, e);

	options.witness = flag_bool(p, "witness");
	if (options.witness && flag_given(p, "availability"))
		rc = err_set(
			e, -EINVAL,
			"a witness is always drained: omit --availability");
	if (rc == 0)
		rc = cluster_token(p, cli->in_fd, &cli->arena, &token, e);
	if (rc == 0 && *token == '\0')
		rc = err_set(e, -EINVAL,
			     "no join token was given: run \"swarm join-token "
			     "worker\" on a manager, and pass the token with "
			     "--token, --token-file or $SWARM_TOKEN");
	if (rc == 0)
		*ret = cluster_join_body(&options, &p->args, token,
					 &cli->arena);
	return rc;
}

struct joining {
	struct wait wait;
	json_t *info;
};

/* A host behind NAT tests its data path first, which takes some seconds. */
static int
poll_data_path(struct wait *w, struct err *e)
{
	json_auto_t *info = NULL;
	const int rc = cli_get(w->cli, "/info", &info, e);

	if (tree_bool(info, "Swarm.DataPathUntested") && !w->is_late)
		return WAIT_RUNNING;
	container_of(w, struct joining, wait)->info = json_incref(info);
	return rc;
}

static const char *
role_of(const struct parsed *p, const json_t *info)
{
	if (!tree_bool(info, "Swarm.ControlAvailable"))
		return "worker";
	return flag_bool(p, "witness") ? "witness" : "manager";
}

static void
warn_of_join(struct cli *cli, struct buf *answer)
{
	json_auto_t *tree = json_loads(buf_cstr(answer), 0, NULL);

	if (!str_empty(tree_str(tree, "Warning")))
		fprintf(cli->err, JOIN_WARNING "%s\n",
			cli_clean(&cli->arena, tree_str(tree, "Warning")));
}

static int
cmd_join(struct cli *cli, const struct parsed *p)
{
	struct buf answer = { 0 };
	struct err e = { 0 };
	struct joining w = { .wait = { cli, poll_data_path,
				       .timeout_ns = 10 * NS_PER_S,
				       .pause_ms = 25 } };
	const char *body;
	int rc;

	if (flag_bool(p, "rejoin"))
		return rejoin(cli, p);
	rc = join_body(cli, p, &body, &e);
	if (rc == 0)
		rc = cluster_ask_started(cli,
					 with_docker(cli, p, "/swarm/join"),
					 body, &answer, &e);
	if (rc == 0)
		warn_of_join(cli, &answer);
	buf_fini(&answer);
	if (rc == 0)
		rc = wait_until(&w.wait, &e);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	fprintf(cli->out, "This node joined a swarm as a %s.\n",
		role_of(p, w.info));
	warn_of_trouble(cli, w.info);
	json_decref(w.info);
	return CLI_OK;
}

/* ---- leave, update --------------------------------------------------- */

static void
warn_of_kept(struct cli *cli)
{
	json_t *list = NULL;
	struct err ignored;
	size_t count;

	if (cli_get(cli,
		    cli_path(cli, "/containers/json",
			     &(struct params){ .all = true }),
		    &list, &ignored) < 0)
		return;
	count = json_array_size(list);
	json_decref(list);
	if (count > 0)
		fprintf(cli->err,
			"The files of %zu standalone container%s were kept: "
			"see \"swarm ps -a\", \"cp\", \"export\" and \"rm\".\n",
			count, count == 1 ? "" : "s");
}

static int
cmd_leave(struct cli *cli, const struct parsed *p)
{
	struct buf answer = { 0 };
	struct err e = { 0 };
	int rc = leaving_ask(
		cli, "POST",
		cli_path(cli, "/swarm/leave",
			 &(struct params){ .force = flag_bool(p, "force"),
					   .announce = true }),
		&answer, &e);

	buf_fini(&answer);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	fputs("Node left the swarm.\n", cli->out);
	warn_of_kept(cli);
	return CLI_OK;
}

static bool
any_flag(const struct parsed *p)
{
	for (size_t i = 0; i < p->command->flag_count; i++)
		if (p->flags[i].given)
			return true;
	return false;
}

static bool
changes_rules(const struct parsed *p)
{
	static const char *const flags[] = {
		"proxy-log",	  "proxy-metrics", "proxy-protocol",
		"proxy-raw-urls", "proxy-source",  "trusted-proxy"
	};

	for (size_t i = 0; i < ARRAY_LEN(flags); i++)
		if (flag_given(p, flags[i]))
			return true;
	return false;
}

/* The setting is stored in any case. A new name may refer to an image that only
 * other hosts have. */
static void
follow_tags(struct cli *cli, const struct parsed *p)
{
	static const char *const names[] = { "proxy", "backup" };
	struct err e = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (flag_given(p, arena_printf(&cli->arena, "%s-image",
					       names[i])) &&
		    cluster_update_image(cli, names[i], &e) != 0)
			fprintf(cli->err, "WARNING: %s\n",
				cli_clean(&cli->arena, e.msg));
}

static int
cmd_update(struct cli *cli, const struct parsed *p)
{
	static const char autolock[] = "Spec.EncryptionConfig.AutoLockManagers";
	json_t *swarm = NULL;
	struct err e = { 0 };
	const char *key = "", *encryption;
	bool newly = false;
	int rc;

	if (!any_flag(p)) {
		help_print(cli->out, p->command, cli->width);
		return CLI_OK;
	}
	if (flag_bool(p, "resume") || flag_bool(p, "dry-run"))
		return backup_resume(cli, p);
	if (encryption_check_hosts(cli, p) != CLI_OK)
		return CLI_FAILED;
	rc = cli_get(cli, "/swarm", &swarm, &e);
	encryption = encryption_setting(swarm, &cli->arena);
	if (rc == 0) {
		newly = !tree_bool(swarm, autolock);
		rc = cluster_edit(p, tree_get(swarm, "Spec"), &e);
		newly = newly && tree_bool(swarm, autolock);
	}
	if (rc == 0)
		rc = cluster_update(
			cli, swarm,
			&(struct params){ .data_path_port = flag_opt_u64(
						  p, "data-path-port") },
			&e);
	json_decref(swarm);
	if (rc == 0)
		fputs("Swarm updated.\n", cli->out);
	if (rc == 0 && newly)
		rc = cluster_get_unlock_key(cli, &key, &e);
	if (rc != 0)
		return cli_fail_err(cli, &e);
	follow_tags(cli, p);
	cluster_put_unlock_key(cli, key);
	if (encryption_confirm(cli, p, encryption) != CLI_OK)
		return CLI_FAILED;
	return changes_rules(p) ? route_wait_rules(cli, NULL, NULL) : CLI_OK;
}

/* clang-format off */
#define SETTING_FLAGS \
	FLAG("autolock", 0, FLAG_BOOL, \
	     "Require the unlock key to start a manager after a restart; " \
	     "=false turns this off"), \
	CERT_EXPIRY, \
	TYPED("data-path-port", 0, FLAG_U64, "uint32", \
	      "UDP port for VXLAN traffic between nodes, from 1024 to 49151 " \
	      "(default 4789)", \
	      u32_check), \
	PRESET("dispatcher-heartbeat", 0, FLAG_DURATION, "5s", \
	       "How often each node reports to the leader"), \
	EXTERNAL_CA, \
	PRESET("log-driver", 0, FLAG_STRING, "json-file", \
	       "Default log driver for new tasks"), \
	FLAG("log-opt", 0, FLAG_LIST, \
	     "Option for that driver, or default log limits for new " \
	     "containers: max-size=" LOG_MAX_SIZE_DEFAULT ", max-file=" \
	     LOG_MAX_FILE_DEFAULT ", compress=false"), \
	FLAG("max-snapshots", 0, FLAG_U64, \
	     "No effect; stored for compatibility"), \
	PRESET("snapshot-interval", 0, FLAG_U64, "10000", \
	       "No effect; stored for compatibility"), \
	PRESET("task-history-limit", 0, FLAG_I64, "5", \
	       "Tasks to keep per replica, including the current one; -1 " \
	       "keeps all"), \
	CLUSTER_SETTINGS(SETTING_FLAG)
/* clang-format on */
#define AVAILABILITY                                                           \
	PRESET("availability", 0, FLAG_STRING, "active",                       \
	       "Availability of this node: \"active\" accepts tasks, "         \
	       "\"pause\" and \"drain\" do not")

static const struct flag init_flags[] = {
	ADDRESS_FLAGS,
	AVAILABILITY,
	DOCKER_SOCKET,
	SETTING_FLAGS,
	TYPED("default-addr-pool", 0, FLAG_LIST, "ipNetSlice",
	      "Address range from which networks get their subnets (default "
	      "10.56.0.0/14, 172.27.0.0/16, 10.0.0.0/8)",
	      pools_check),
	{ "default-addr-pool-mask-length", 0, FLAG_U64, "uint32", "24",
	  "Prefix length of these subnets, in bits", 0, u32_check },
	FLAG("force-new-cluster", 0, FLAG_BOOL,
	     "Recover from a loss of quorum: continue as the only manager, "
	     "with the state stored on this node"),
	TYPED("install", 0, FLAG_STRING, "host",
	      "Install swarm on [USER@]HOST over ssh, create the cluster "
	      "there, and make it the current context",
	      NULL),
	PACKAGE_FLAG,
	OPEN_FIREWALL,
	SKIP_CHECKS,
	TYPED("restore", 0, FLAG_STRING, "source",
	      "Restore the cluster from this backup file or backup target; it "
	      "stays on hold until you resume it",
	      NULL),
	TYPED("key-file", 0, FLAG_STRING, "file",
	      "With --restore: file with the recovery key, or - for standard "
	      "input",
	      NULL),
	BACKUP_AT,
	BACKUP_CREDENTIALS,
	FLAG("resume", 0, FLAG_BOOL,
	     "With --restore: resume immediately, and restore the volumes on "
	     "this host"),
	FLAG("new-identity", 0, FLAG_BOOL,
	     "With --restore: create a separate cluster for a rehearsal, which "
	     "the original nodes will not join"),
};

static const struct flag join_flags[] = {
	ADDRESS_FLAGS,
	AVAILABILITY,
	DOCKER_SOCKET,
	FLAG("rejoin", 0, FLAG_BOOL,
	     "Reconnect to this node's cluster at a manager's new address; "
	     "needs no token"),
	TOKEN_FLAGS,
	FLAG("witness", 0, FLAG_BOOL,
	     "Join as a manager that votes but runs no tasks; needs the "
	     "manager token"),
};

const struct command swarm_commands[] = {
	{ "init", NULL, "[OPTIONS]",
	  "Create a cluster with this host as its first manager",
	  "swarm init --advertise-addr eth0", FLAG_ARRAY(init_flags), 0, 0,
	  COMMAND_NO_CONTEXT, cmd_init },
	{ "join", NULL, "[OPTIONS] HOST:PORT",
	  "Join this host to an existing cluster",
	  "swarm join --token-file token.txt 10.0.0.1:2377",
	  FLAG_ARRAY(join_flags), 1, 1, COMMAND_NO_CONTEXT, cmd_join },
	{ "leave", NULL, "[OPTIONS]",
	  "Leave the cluster and stop this host's tasks", "swarm leave",
	  FLAGS(FLAG("force", 'f', FLAG_BOOL,
		     "Leave even if this node is a manager or has standalone "
		     "containers")),
	  0, 0, COMMAND_NO_CONTEXT, cmd_leave },
	{ "update", NULL, "[OPTIONS]", "Change the settings of the cluster",
	  "swarm update --node-grace 30s",
	  FLAGS(SETTING_FLAGS,
		FLAG("resume", 0, FLAG_BOOL,
		     "Resume a restored cluster, after showing what will "
		     "happen"),
		FLAG("dry-run", 0, FLAG_BOOL,
		     "With --resume: only show what would happen")),
	  0, 0, 0, cmd_update },
	{ 0 },
};
