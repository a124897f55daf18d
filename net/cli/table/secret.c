/* secret.c - the commands and flags of "swarm secret" and "swarm config". */
#include "net/cli/service/text.h"
#include "net/cli/table/rows.h"

#define LABEL(name, letter)                                                    \
	TYPED(name, letter, FLAG_LIST, NULL, "Set the label KEY=VALUE",        \
	      label_check)
#define TEMPLATE                                                               \
	FLAG("template-driver", 0, FLAG_STRING,                                \
	     "With golang, the content is a Go template that is expanded for " \
	     "each task (default none)")

static const struct flag secret_create_flags[] = {
	LATER("driver", 'd', FLAG_STRING),
	LABEL("label", 'l'),
	TEMPLATE,
};

static const struct flag config_create_flags[] = {
	LABEL("label", 'l'),
	TEMPLATE,
};

static const struct flag inspect_flags[] = { INSPECT_FORMAT, PRETTY };

static const struct flag ls_flags[] = {
	FILTER('f', "id, name and label"),
	LIST_FORMAT,
	IDS_ONLY,
};

static const struct flag update_flags[] = {
	DETACH("the services are updated"),
	LABEL("label-add", 0),
	FLAG("label-rm", 0, FLAG_LIST, "Delete the label with this key"),
	NO_PROGRESS,
	TEMPLATE,
};

static const struct command rows[] = {
	GROUP("secret", "Store passwords and keys for services",
	      "swarm secret create tls_key server.key"),
	{ "secret create", NULL, "[OPTIONS] SECRET [file|-]",
	  "Store a file, or standard input, as a secret",
	  "openssl rand -base64 32 | swarm secret create db_password -",
	  FLAGS(secret_create_flags), 1, 2, 0, cmd_secret_create },
	{ "secret inspect", NULL, "[OPTIONS] SECRET [SECRET...]",
	  "Print the labels and dates of secrets, never their content",
	  "swarm secret inspect --pretty db_password", FLAGS(inspect_flags), 1,
	  ARGS_MANY, 0, cmd_secret_inspect },
	{ "secret ls", "secret list", "[OPTIONS]",
	  "List the secrets of the cluster", "swarm secret ls --filter name=db",
	  FLAGS(ls_flags), 0, 0, 0, cmd_secret_ls },
	{ "secret rm", "secret remove", "SECRET [SECRET...]",
	  "Remove secrets that no service uses", "swarm secret rm db_password",
	  NO_FLAGS, 1, ARGS_MANY, 0, cmd_secret_rm },
	{ "secret update", NULL, "[OPTIONS] SECRET [file|-]",
	  "Replace a secret's content, also in the services that use it",
	  "swarm secret update tls_key server.key", FLAGS(update_flags), 1, 2,
	  0, cmd_secret_update },

	GROUP("config", "Store configuration files for services",
	      "swarm config create site nginx.conf"),
	{ "config create", NULL, "[OPTIONS] CONFIG file|-",
	  "Store a file, or standard input, as a config",
	  "swarm config create site nginx.conf", FLAGS(config_create_flags), 2,
	  2, 0, cmd_secret_create },
	{ "config inspect", NULL, "[OPTIONS] CONFIG [CONFIG...]",
	  "Print configs with their content",
	  "swarm config inspect --pretty site", FLAGS(inspect_flags), 1,
	  ARGS_MANY, 0, cmd_secret_inspect },
	{ "config ls", "config list", "[OPTIONS]",
	  "List the configs of the cluster", "swarm config ls", FLAGS(ls_flags),
	  0, 0, 0, cmd_secret_ls },
	{ "config rm", "config remove", "CONFIG [CONFIG...]",
	  "Remove configs that no service uses", "swarm config rm site",
	  NO_FLAGS, 1, ARGS_MANY, 0, cmd_secret_rm },
	{ "config update", NULL, "[OPTIONS] CONFIG [file|-]",
	  "Replace a config's content, also in the services that use it",
	  "swarm config update site nginx.conf", FLAGS(update_flags), 1, 2, 0,
	  cmd_secret_update },
};

const struct command_table secret_table = TABLE(rows);
