/* stack.c - the commands and flags of "swarm stack". */
#include "net/cli/service/image.h"
#include "net/cli/stack/stack.h"
#include "net/cli/table/rows.h"

/* clang-format off */
#define FILE_FLAGS \
	TYPED("compose-file", 'c', FLAG_LIST, "strings", \
	      "Compose file, or - for standard input; a later one overrides " \
	      "an earlier one (default compose.yaml, " \
	      "docker-compose.yml or stack.yml, with its override file)", \
	      fields_check), \
	FLAG("env-file", 0, FLAG_LIST, \
	     "File with values for the variables (default .env beside the " \
	     "first compose file)"), \
	FLAG("profile", 0, FLAG_LIST, \
	     "Include the services of this profile (default " \
	     "$COMPOSE_PROFILES)"), \
	FLAG("routes-from-labels", 0, FLAG_BOOL, \
	     "Make routes of the labels for Traefik or Caddy, and of x-ports")

#define CHANGE_FORMAT \
	FLAG("format", 0, FLAG_STRING, \
	     "Print the changes as json or by a Go template (default lines " \
	     "of text)")

#define WAIT_FLAGS \
	DETACH("the services run"), \
	FLAG("dry-run", 0, FLAG_BOOL, \
	     "Only show what would change; exit with 2 if anything would"), \
	NO_PROGRESS, \
	FLAG("timeout", 0, FLAG_DURATION, \
	     "Fail if the services do not run after this time (default no " \
	     "limit)")

#define CHANGE_FLAGS \
	FILE_FLAGS, \
	CHANGE_FORMAT, \
	FLAG("prune", 0, FLAG_BOOL, \
	     "Remove the services, networks, secrets and configs that the " \
	     "files no longer have"), \
	{ "resolve-image", 0, FLAG_STRING, NULL, "always", \
	  "When to pin images to the digest that their tag has now: " \
	  "\"always\", if the name \"changed\", or \"never\"", \
	  0, resolve_check }, \
	FLAG("with-registry-auth", 0, FLAG_BOOL, \
	     "Store your registry logins with the services, for the nodes " \
	     "that pull their images")
/* clang-format on */

static const struct flag config_flags[] = {
	FILE_FLAGS,
	FLAG("skip-interpolation", 0, FLAG_BOOL,
	     "Leave variables such as ${NAME} as they are"),
};

static const struct flag deploy_flags[] = {
	CHANGE_FLAGS,
	FLAG("build", 0, FLAG_BOOL,
	     "Build the images of services with \"build\" on this computer, "
	     "and load them into the cluster"),
	TYPED("builder", 0, FLAG_STRING, "program",
	      "What --build runs: docker, podman or buildah (default the first "
	      "one that works)",
	      stack_builder_check),
	WAIT_FLAGS,
};

static const struct flag diff_flags[] = { CHANGE_FLAGS };

static const struct flag logs_flags[] = { LOG_FLAGS, LOG_PREFIX_FLAGS };

static const struct flag ls_flags[] = { LIST_FORMAT };

static const struct flag ps_flags[] = {
	TASK_LIST_FLAGS("id, name, label, node and desired-state"),
};

static const struct flag rm_flags[] = {
	PRESET("detach", 'd', FLAG_BOOL, "true",
	       "Return at once; =false waits until the tasks have ended"),
};

static const struct flag rollback_flags[] = { CHANGE_FORMAT, WAIT_FLAGS };

static const struct flag services_flags[] = {
	FILTER('f', SERVICE_KEYS),
	LIST_FORMAT,
	IDS_ONLY,
};

static const struct command rows[] = {
	GROUP("stack", "Deploy the services of a compose file together",
	      "swarm stack deploy -c compose.yml shop"),
	{ "stack config", NULL, "[OPTIONS] [STACK]",
	  "Check compose files, and print them as one",
	  "swarm stack config -c compose.yml -c production.yml",
	  FLAGS(config_flags), 0, 1, 0, cmd_stack_config },
	{ "stack deploy", "stack up", "[OPTIONS] [STACK]",
	  "Make a stack match its compose files, and wait until it runs",
	  "swarm stack deploy -c compose.yml --prune shop", FLAGS(deploy_flags),
	  0, 1, 0, cmd_stack_deploy },
	{ "stack diff", NULL, "[OPTIONS] [STACK]",
	  "Show what a deployment would change; exit with 2 if anything",
	  "swarm stack diff -c compose.yml shop", FLAGS(diff_flags), 0, 1, 0,
	  cmd_stack_diff },
	{ "stack logs", NULL, "[OPTIONS] [STACK [SERVICE...]]",
	  "Print the output of a stack's services, in the order of time",
	  "swarm stack logs --follow --tail 20 shop web db", FLAGS(logs_flags),
	  0, ARGS_MANY, 0, cmd_stack_logs },
	{ "stack ls", "stack list", "[OPTIONS]",
	  "List the stacks with their number of services", "swarm stack ls",
	  FLAGS(ls_flags), 0, 0, 0, cmd_stack_ls },
	{ "stack ps", NULL, "[OPTIONS] [STACK]",
	  "Show where a stack's tasks run, and why earlier ones ended",
	  "swarm stack ps --filter desired-state=running shop", FLAGS(ps_flags),
	  0, 1, 0, cmd_stack_ps },
	{ "stack rm", "stack remove, stack down", "[OPTIONS] STACK [STACK...]",
	  "Remove everything that stacks consist of, except volumes",
	  "swarm stack rm --detach=false shop", FLAGS(rm_flags), 1, ARGS_MANY,
	  0, cmd_stack_rm },
	{ "stack rollback", NULL, "[OPTIONS] [STACK]",
	  "Undo the last deployment of a stack, and wait until it runs",
	  "swarm stack rollback shop", FLAGS(rollback_flags), 0, 1, 0,
	  cmd_stack_rollback },
	{ "stack services", NULL, "[OPTIONS] [STACK]",
	  "List a stack's services with their replicas and ports",
	  "swarm stack services shop", FLAGS(services_flags), 0, 1, 0,
	  cmd_stack_services },
};

const struct command_table stack_table = TABLE(rows);
