/* project.h - the commands that act on the project in this folder: up, status,
 * down. */
#ifndef NET_CLI_STACK_PROJECT_H
#define NET_CLI_STACK_PROJECT_H

#include "net/cli/command.h"
#include "net/cli/stack/options.h"

/* Fails with -ENOENT if the leader has an earlier release. */
int project_ask_risks(struct cli *cli, const char *stack, struct json_t **ret,
		      struct err *e);
/* These two return enum cli_exit. The first ends "swarm up". */
int project_conclude(struct cli *cli, const struct stack_options *o,
		     const char *stack);
/* Replaces the first argument of "logs", "exec" and the like, if it names only
 * a service of the project. */
int project_complete_name(struct cli *cli, const struct parsed *p);

#endif
