/*
 * table.c - the topics of "swarm --help" with their tables of commands, the
 * flags of the program itself, and the commands that the help does not list.
 */
#include <errno.h>
#include <string.h>

#include "net/cli/table/rows.h"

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
	     "Remembered cluster to connect to (default $SWARM_CONTEXT, else "
	     "that of 'swarm context use')"),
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
/* A command of Docker that is refused by name. */
#define NOT_YET(path, aliases)                                                 \
	{                                                                      \
		path, aliases, "", "", NULL, NO_FLAGS, 0, ARGS_MANY,           \
			COMMAND_NOT_YET, NULL                                  \
	}

static const struct command unlisted[] = {
	ALIAS_GROUP("container",
		    "Docker's longer names of the commands for containers",
		    "swarm container ls --all"),
	ALIAS_GROUP("system",
		    "Docker's longer names of the commands for this node",
		    "swarm system df"),
	{ "system dial-stdio", NULL, "",
	  "Connect stdin and stdout to the daemon, for clients that use ssh",
	  "swarm system dial-stdio", NO_FLAGS, 0, 0,
	  COMMAND_HIDDEN | COMMAND_NO_CONTEXT, cmd_dial_stdio },
	NOT_YET("build", NULL),
	NOT_YET("builder", NULL),
	NOT_YET("buildx", NULL),
	NOT_YET("commit", "container commit"),
	NOT_YET("compose", NULL),
	NOT_YET("container update", NULL),
	NOT_YET("image build", NULL),
	NOT_YET("plugin", NULL),
	NOT_YET("search", NULL),
	NOT_YET("volume update", NULL),
};

static const struct command_table unlisted_table = TABLE(unlisted);

const struct command_topic command_topics[] = {
	{ "Set up a cluster",
	  { &cluster_table, &node_table, &context_table, &address_table,
	    &upgrade_table } },
	{ "Deploy applications",
	  { &stack_table, &service_table, &secret_table, &network_table,
	    &volume_table } },
	{ "See what is going on", { &watch_table } },
	{ "Work inside a container", { &container_table } },
	{ "Run single containers", { &run_table } },
	{ "Get and publish images", { &image_table } },
	{ "Protect the cluster", { &keys_table, &cert_table } },
	{ NULL, { &unlisted_table } },
};

const size_t command_topic_count = ARRAY_LEN(command_topics);

const struct command *
command_of_topic(const struct command_topic *t, size_t index)
{
	for (size_t i = 0; i < TOPIC_TABLES_MAX && t->tables[i] != NULL; i++) {
		if (index < t->tables[i]->count)
			return &t->tables[i]->rows[index];
		index -= t->tables[i]->count;
	}
	return NULL;
}

const struct command *
command_at(size_t index)
{
	for (size_t i = 0; i < command_topic_count; i++) {
		const struct command_topic *t = &command_topics[i];
		size_t count = 0;

		for (size_t k = 0; k < TOPIC_TABLES_MAX && t->tables[k] != NULL;
		     k++)
			count += t->tables[k]->count;
		if (index < count)
			return command_of_topic(t, index);
		index -= count;
	}
	return NULL;
}
