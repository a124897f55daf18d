/*
 * table.c - the topics of "swarm --help" with their tables of commands, the
 * flags of the program itself, and the commands that the help does not list.
 */
#include <errno.h>
#include <string.h>

#include "net/cli/rows.h"

int
filter_check(const char *value, struct err *e)
{
	if (strchr(value, '=') != NULL)
		return 0;
	return err_set(e, -EINVAL,
		       "bad format of filter (expected name=value)");
}

const struct flag global_flags[] = {
	TYPED("host", 'H', FLAG_STRING, "list",
	      "Daemon to connect to: unix://PATH, ssh://HOST or "
	      "tcp://HOST:PORT (default $SWARM_HOST, the context, or "
	      "unix:///run/swarm/swarm.sock)",
	      NULL),
	FLAG("debug", 'D', FLAG_BOOL, "No effect; accepted for compatibility"),
	FLAG("version", 'v', FLAG_BOOL, "Print the version of this program"),
	LATER("config", 0, FLAG_STRING),
	FLAG("context", 'c', FLAG_STRING,
	     "Context to connect to (default $SWARM_CONTEXT, else the one set "
	     "by 'swarm context use')"),
	LATER("log-level", 'l', FLAG_STRING),
	LATER("tls", 0, FLAG_BOOL),
	TLS_FLAGS("daemon"),
};

const size_t global_flag_count = ARRAY_LEN(global_flags);

/* A group whose commands are aliases: "container ls" is "ps". */
#define ALIAS_GROUP(path, help, example)                                       \
	{                                                                      \
		path, NULL, "", help, example, NO_FLAGS, 0, 0,                 \
			COMMAND_GROUP | COMMAND_HIDDEN, NULL                   \
	}

const struct command unlisted_commands[] = {
	ALIAS_GROUP("container",
		    "Manage containers, with Docker's long command names",
		    "swarm container ls --all"),
	ALIAS_GROUP("system",
		    "Manage this node, with Docker's long command names",
		    "swarm system df"),
	{ 0 },
};

/* X(name) is the array name_commands. Its commands of one word are listed under
 * the topic before it. */
/* clang-format off */
#define TABLES(TOPIC, X) \
	TOPIC("Set up a cluster") \
	X(swarm) X(join_token) X(cluster) X(daemon) X(completion) X(node) \
	X(node_update) X(node_add) X(node_replace) \
	X(context) X(ssh) X(address) X(rollout) \
	TOPIC("Deploy applications") \
	X(compose) X(compose_up) X(compose_down) X(compose_control) \
	X(compose_run) X(compose_enter) X(compose_ps) X(compose_list) \
	X(compose_fetch) X(compose_watch) X(compose_image) X(compose_config) \
	X(project) X(stack) X(deploy) X(daily) X(one_off) \
	X(stack_logs) X(stack_history) X(point) X(rollback) X(gather) \
	X(service) X(service_create) X(rebalance) X(recover) \
	X(runs) X(service_update) X(usage) X(task) X(secret) X(network) \
	X(network_create) X(routes) X(dns) X(volume) X(volume_change) \
	X(volume_backup) X(volume_clone) X(volume_list) X(risks) X(pool) \
	TOPIC("Monitor the cluster") \
	X(ui) X(top) X(ps) X(logs) X(events) X(problems) X(notify) \
	X(doctor) X(df) X(prune) X(system) \
	TOPIC("Work inside a container") \
	X(exec) X(attach) X(cp) X(port) X(forward) X(inspect) X(diff) \
	X(save) \
	TOPIC("Run single containers") \
	X(run) X(container) \
	TOPIC("Get and publish images") \
	X(image) X(history) X(load) X(pull) X(tag) X(registry) X(login) \
	X(system_image) \
	TOPIC("Protect the cluster") \
	X(backup) X(backup_list) X(backup_restore) X(backup_target) \
	X(drill) X(ca) X(unlock) X(cert) X(user) X(audit) X(ssh_login) \
	X(dial_stdio) X(unlisted)

#define NOTHING(title)
#define DECLARE(name) extern const struct command name##_commands[];
#define TOPIC(title) { title, (const struct command[]){ { 0 } } },
#define TABLE(name) { NULL, name##_commands },
TABLES(NOTHING, DECLARE)
const struct command_table command_tables[] = { TABLES(TOPIC, TABLE) { 0 } };
/* clang-format on */

const struct command *
command_at(size_t index)
{
	for (const struct command_table *t = command_tables; t->rows != NULL;
	     t++)
		for (const struct command *c = t->rows; c->path != NULL; c++)
			if (index-- == 0)
				return c;
	return NULL;
}
