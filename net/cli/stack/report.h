/* report.h - what a deployment prints about its changes. "stack deploy" uses
 * the words of Docker's client. A project's later deployments are brief, and
 * use the names of its compose file. */
#ifndef NET_CLI_STACK_REPORT_H
#define NET_CLI_STACK_REPORT_H

#include "net/cli/stack/stack.h"

bool report_is_brief(const struct stack_options *o,
		     const struct stack_answer *answer);
/* body is the answer's text. Returns enum cli_exit. */
int report_changes(struct cli *cli, const struct stack_options *o,
		   const char *stack, const struct buf *body,
		   const struct stack_answer *answer);

#endif
