/* impacts.h - how each command handles a request that is blocked by its impact
 * (core/model/impact.h): it waits, prompts on a terminal, or fails. */
#ifndef NET_CLI_IMPACTS_H
#define NET_CLI_IMPACTS_H

#include "core/model/impact.h"
#include "net/cli/command.h"

/* Like cli->exchange(), for a command with the flag --accept. */
int impacts_exchange(struct cli *cli, const struct http_exchange *x,
		     struct buf *ret_body, struct err *e);
/* Prints a line for each. */
void impacts_print(struct cli *cli, FILE *to, const struct impacts *all);
/* Returns whether a value of --accept is about the project's files. The client
 * acts on it, and does not send it. */
bool accept_is_file_choice(const char *value);

#endif
