/* up.h - a deployment by a verb of "swarm compose", and what follows it. */
#ifndef NET_CLI_COMPOSE_UP_H
#define NET_CLI_COMPOSE_UP_H

#include "net/cli/compose/verb.h"

struct up {
	struct verb v;
	struct strings chosen; /* the services to deploy */
	struct strings recreated;
	struct kvs scale; /* service -> its number of replicas */
	/* Changes the service of "run" before the conversion; or NULL. */
	int (*edit_service)(struct up *u, struct doc *service, struct arena *a);
};

/* Reads the files, and the flags about images that the verb has. */
int up_begin(struct up *u, struct cli *cli, const struct parsed *p,
	     struct strings named);
void up_fini(struct up *u);
/* Limits the options of u->v to u->chosen. */
void up_select(struct up *u);
/* Deploys u->chosen and waits for the verdict. Returns enum cli_exit. */
int up_deploy(struct up *u);

/* attach.c: deploys, and then shows the services' output until they exit. */
int attach_deploy(struct up *u, int (*deploy)(struct up *u));

/* down.c: these return enum cli_exit. The last one is for services that were
 * removed. */
int down_project(struct verb *v);
int down_services(struct verb *v, const struct strings *all);
int down_anonymous_volumes(struct verb *v, const struct strings *services);

/* Fails if a deployer has given this flag, which deletes volumes. */
int down_check_role(struct verb *v, const char *flag);
/* Returns those of the services that have anonymous volumes. */
struct strings down_volume_owners(struct verb *v,
				  const struct strings *services);

int pull_policy_check(const char *value, struct err *e);

/* clang-format off */
#define BUILD_FIRST \
	FLAG("build", 0, FLAG_BOOL, \
	     "Build images first, even those that exist already")
#define PULL_POLICY \
	TYPED("pull", 0, FLAG_STRING, NULL, \
	      "When to pull images: \"always\", if they are \"missing\", or " \
	      "\"never\" (default the key pull_policy, else missing)", \
	      pull_policy_check)
#define QUIET_BUILD \
	FLAG("quiet-build", 0, FLAG_BOOL, "Hide the builder's output")
#define QUIET_PULL \
	FLAG("quiet-pull", 0, FLAG_BOOL, \
	     "Show only the results of the services, not the progress of " \
	     "their pulls")
#define REMOVE_ORPHANS \
	FLAG("remove-orphans", 0, FLAG_BOOL, \
	     "Remove the services that are no longer in the compose files " \
	     "(default $COMPOSE_REMOVE_ORPHANS)")
#define NO_DEPS \
	FLAG("no-deps", 0, FLAG_BOOL, \
	     "Do not start the services that the named ones depend on")
/* clang-format on */

#endif
