/* project.h - the commands that act on the project in this folder: up, status,
 * down. */
#ifndef NET_CLI_STACK_PROJECT_H
#define NET_CLI_STACK_PROJECT_H

#include "net/cli/command.h"
#include "net/cli/stack/options.h"

#define TITLE_WIDTH 24 /* of the first column of the summary */

/* Finds the stack that -p or this directory names. Fails with -ENOENT outside
 * of a project. */
int project_find(struct cli *cli, const struct parsed *p, const char **ret,
		 struct err *e);
/* Asks the leader how well the stack is protected. */
int project_ask_risks(struct cli *cli, const char *stack, struct json_t **ret,
		      struct err *e);
/* risks may be NULL. */
void project_put_risks(struct cli *cli, const struct json_t *risks);
/* status.c */
int cmd_status(struct cli *cli, const struct parsed *p);
/* These two return enum cli_exit. The first ends a deployment, with the risks
 * that differ from those before it, which may be NULL. */
int project_conclude(struct cli *cli, const struct stack_options *o,
		     const char *stack, const struct json_t *before);
/* Replaces the first argument of "logs", "exec" and the like, if it names only
 * a service of the project. Replaces the aliases of volumes by their names. */
int project_complete_name(struct cli *cli, const struct parsed *p);

#endif
