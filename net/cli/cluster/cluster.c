/* cluster.c - functions shared by commands that manage the swarm; see
 * cluster.h. */
#include "net/cli/cluster/cluster.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/naming.h"
#include "net/cli/setting_flags.h"
#include "net/cli/text_file.h"
#include "net/cli/tree.h"

#define TOKEN_VARIABLE "SWARM_TOKEN"

/* ---- specs ----------------------------------------------------------- */

static json_t *
value_of(const struct parsed *p, const char *flag, enum flag_kind kind)
{
	uint64_t u;

	switch (kind) {
	case FLAG_BOOL:
		return json_boolean(flag_bool(p, flag));
	case FLAG_I64:
		return json_integer(flag_i64(p, flag));
	case FLAG_DURATION:
		return json_integer(flag_ns(p, flag));
	case FLAG_U64:
		u = flag_u64(p, flag);
		return json_integer(u < INT64_MAX ? (json_int_t)u : INT64_MAX);
	case FLAG_STRING:
	case FLAG_LIST:
	case FLAG_FLOAT:
	case FLAG_BYTES:
	case FLAG_DECIMAL:
		break;
	}
	unreachable();
}

/* Sets the label without tree_set(), because the dots in its name would be
 * taken for a path. */
static void
set_label(json_t *spec, const char *name, const char *value)
{
	json_t *labels = json_object_get(spec, "Labels");

	if (!json_is_object(labels)) {
		labels = json_object();
		(void)json_object_set_new(spec, "Labels", labels);
	}
	(void)json_object_set_new(labels, name, json_string(value));
}

/* Another driver does not know the options of the previous one. */
static void
set_log_driver(json_t *spec, const char *name)
{
	if (!str_eq(tree_str(spec, "TaskDefaults.LogDriver.Name"), name))
		tree_set(spec, "TaskDefaults.LogDriver",
			 json_pack("{ss}", "Name", name));
}

/* option is KEY=VALUE; without a value, the default applies again. */
static void
set_log_option(json_t *spec, const char *option)
{
	const char *path = "TaskDefaults.LogDriver.Options";
	size_t len = strcspn(option, "=");
	const char *value = option + len + (option[len] == '=');
	owned(arena_fini) struct arena a = { 0 };
	const char *key = arena_printf(&a, "%.*s", (int)len, option);
	json_t *options;

	if (*tree_str(spec, "TaskDefaults.LogDriver.Name") == '\0')
		tree_set(spec, "TaskDefaults.LogDriver.Name",
			 json_string("json-file"));
	if (!json_is_object(tree_get(spec, path)))
		tree_set(spec, path, json_object());
	options = tree_get(spec, path);
	if (*value == '\0')
		(void)json_object_del(options, key);
	else
		(void)json_object_set_new(options, key, json_string(value));
}

void
cluster_edit_settings(const struct parsed *p, json_t *spec)
{
	static const struct {
		const char *flag, *path;
		enum flag_kind kind;
	} rows[] = {
		{ "task-history-limit",
		  "Orchestration.TaskHistoryRetentionLimit", FLAG_I64 },
		{ "snapshot-interval", "Raft.SnapshotInterval", FLAG_U64 },
		{ "max-snapshots", "Raft.KeepOldSnapshots", FLAG_U64 },
		{ "dispatcher-heartbeat", "Dispatcher.HeartbeatPeriod",
		  FLAG_DURATION },
		{ "cert-expiry", "CAConfig.NodeCertExpiry", FLAG_DURATION },
		{ "autolock", "EncryptionConfig.AutoLockManagers", FLAG_BOOL },
	};
	owned(arena_fini) struct arena a = { 0 };
	const struct kvs labels =
		setting_flags_apply(p, OF_CLUSTER, (struct kvs){ 0 }, &a);
	const struct strings *log_opts = flag_list(p, "log-opt");

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		if (flag_given(p, rows[i].flag))
			tree_set(spec, rows[i].path,
				 value_of(p, rows[i].flag, rows[i].kind));
	if (flag_given(p, "log-driver"))
		set_log_driver(spec, flag_str(p, "log-driver"));
	for (uint32_t i = 0; i < log_opts->count; i++)
		set_log_option(spec, log_opts->v[i]);
	for (uint32_t i = 0; i < labels.count; i++)
		set_label(spec, labels.v[i].key, labels.v[i].value);
}

int
cluster_edit(const struct parsed *p, json_t *spec, struct err *e)
{
	cluster_edit_settings(p, spec);
	return flag_given(p, "external-ca") ? cluster_edit_external(p, spec, e)
					    : 0;
}

const char *
cluster_dump(json_t *tree, struct arena *a)
{
	char *text = json_dumps(tree, JSON_COMPACT | JSON_REAL_PRECISION(15));
	const char *copy = arena_strdup(a, str_or(text, ""));

	free(text); /* allocated by jansson */
	json_decref(tree);
	return copy;
}

int
cluster_update(struct cli *cli, const json_t *swarm,
	       const struct params *params, struct err *e)
{
	const char *path = cli_path(
		cli,
		cli_path(cli, "/swarm/update",
			 &(struct params){ .version = tree_version(swarm) }),
		params);
	json_t *spec = tree_get(swarm, "Spec");
	struct buf answer = { 0 };
	int r;

	if (!json_is_object(spec))
		return err_set(e, -EPROTO,
			       "the daemon returned a swarm without a spec");
	r = cli_ask(cli, "POST", path,
		    cluster_dump(json_incref(spec), &cli->arena), &answer, e);
	buf_fini(&answer);
	return r;
}

int
cluster_get_self(struct cli *cli, json_t **ret, struct err *e)
{
	json_auto_t *info = NULL;
	int r = cli_get(cli, "/info", &info, e);
	const char *id = cli_escape(cli, tree_str(info, "Swarm.NodeID"));

	if (r < 0)
		return r;
	return cli_get(cli, arena_printf(&cli->arena, "/nodes/%s", id), ret, e);
}

/* ---- bodies ---------------------------------------------------------- */

static json_t *
options_body(const struct join_options *options, struct arena *a)
{
	const char *on = str_or(options->listen_addr, CLUSTER_LISTEN_ADDR);
	json_t *t = json_object();

	tree_set(t, "ListenAddr", json_string(text_to_node_addr(on, a)));
	tree_set(t, "AdvertiseAddr",
		 json_string(str_or(options->advertise_addr, "")));
	tree_set(t, "DataPathAddr",
		 json_string(str_or(options->data_path_addr, "")));
	tree_set(t, "Availability",
		 json_string(str_or(options->availability, "active")));
	if (options->witness)
		tree_set(t, "Witness", json_true());
	return t;
}

json_t *
cluster_init_body(const struct join_options *options, struct arena *a)
{
	json_t *t = options_body(options, a);

	tree_set(t, "Spec.Name", json_string("default"));
	return t;
}

const char *
cluster_join_body(const struct join_options *options,
		  const struct strings *addrs, const char *token,
		  struct arena *a)
{
	json_t *t = options_body(options, a), *list = json_array();

	for (uint32_t i = 0; i < addrs->count; i++)
		json_array_append_new(list, json_string(addrs->v[i]));
	tree_set(t, "RemoteAddrs", list);
	tree_set(t, "JoinToken", json_string(token));
	return cluster_dump(t, a);
}

/* ---- tokens ---------------------------------------------------------- */

/* Trims white space, which a token never contains. */
static const char *
first_word(const char *text, struct arena *a)
{
	size_t len = 0;

	while (*text != '\0' && (unsigned char)*text <= ' ')
		text++;
	while ((unsigned char)text[len] > ' ')
		len++;
	return arena_strndup(a, text, len);
}

/*
 * Finds the token in a text that may also contain a comment, quotes, or the
 * whole command that "join-token" prints. name identifies the text in error
 * messages.
 */
static int
find_token(const char *text, const char *name, struct arena *a,
	   const char **ret, struct err *e)
{
	static const char begin[] = "SWMTKN-";
	const char *at = strstr(text, begin), *next = at;
	size_t len;

	if (at == NULL) {
		*ret = first_word(text, a);
		return 0;
	}
	len = strspn(at, "SWMTKN-0123456789abcdefghijklmnopqrstuvwxyz");
	while ((next = strstr(next + 1, begin)) != NULL)
		if (strncmp(next, at, len) != 0)
			return err_set(e, -EINVAL,
				       "there is more than one token in %.150s",
				       name);
	*ret = arena_strndup(a, at, len);
	return 0;
}

static int
read_token(const char *path, int in_fd, struct arena *a, const char **ret,
	   struct err *e)
{
	bool is_stdin = str_eq(path, "-");
	char *text;
	int rc = text_file_read(is_stdin ? "standard input" : path,
				is_stdin ? in_fd : -1, TOKEN_TEXT_MAX, a, &text,
				e);

	if (rc < 0)
		return err_wrap(e, rc, "read the token");
	rc = find_token(text, path, a, ret, e);
	if (rc == 0 && **ret == '\0')
		return err_set(e, -EINVAL, "there is no token in %.150s", path);
	return rc;
}

/* Removes the variable from the environment, so that child processes do not
 * inherit it. */
static const char *
take_variable(struct arena *a)
{
	char *value = getenv(TOKEN_VARIABLE);
	const char *copy;

	if (value == NULL)
		return "";
	copy = arena_strdup(a, value);
	memset(value, '*', strlen(value));
	(void)unsetenv(TOKEN_VARIABLE);
	return copy;
}

int
cluster_token(const struct parsed *p, int in_fd, struct arena *a,
	      const char **ret, struct err *e)
{
	bool named = flag_given(p, "token"),
	     filed = flag_given(p, "token-file");

	if (named && filed)
		return err_set(e, -EINVAL,
			       "--token and --token-file cannot be used "
			       "together");
	if (filed)
		return read_token(flag_str(p, "token-file"), in_fd, a, ret, e);
	if (named)
		return find_token(flag_str(p, "token"), "--token", a, ret, e);
	return find_token(take_variable(a), "$" TOKEN_VARIABLE, a, ret, e);
}

/* ---- output ---------------------------------------------------------- */

void
cluster_put_command(struct cli *cli, const char *role, const char *token,
		    const json_t *manager)
{
	const char *addr = tree_str(manager, "ManagerStatus.Addr");

	fprintf(cli->out,
		"To add a %s to this swarm, run the following "
		"command:\n\n    swarm join --token %s %s\n\n",
		role, cli_clean(&cli->arena, token),
		cli_clean(&cli->arena, str_or(addr, "HOST:" CLUSTER_PORT)));
}

int
cluster_put_join(struct cli *cli, const char *node_id, const char *role,
		 struct err *e)
{
	bool manager = str_eq(role, "manager");
	json_t *node = NULL, *swarm = NULL;
	int r = cli_get(cli, "/swarm", &swarm, e);

	/* Only a manager can look up its own node. */
	if (r == 0)
		r = cli_get(cli,
			    arena_printf(&cli->arena, "/nodes/%s",
					 cli_escape(cli, node_id)),
			    &node, e);
	if (r == 0)
		cluster_put_command(
			cli, role,
			tree_str(swarm, manager ? "JoinTokens.Manager"
						: "JoinTokens.Worker"),
			node);
	json_decref(node);
	json_decref(swarm);
	return r;
}

int
cluster_get_unlock_key(struct cli *cli, const char **ret, struct err *e)
{
	json_t *answer = NULL;
	int r = cli_get(cli, "/swarm/unlockkey", &answer, e);

	if (r == 0)
		*ret = cli_clean(&cli->arena, tree_str(answer, "UnlockKey"));
	json_decref(answer);
	return r;
}

void
cluster_put_unlock_key(struct cli *cli, const char *key)
{
	if (str_empty(key))
		return;
	fprintf(cli->out,
		"A manager that restarts is locked until `swarm unlock` is run "
		"on it\nwith this key:\n\n    %s\n\nKeep a copy outside the "
		"cluster: without the key, the state of a\nlocked manager "
		"cannot be recovered.\n",
		key);
}
