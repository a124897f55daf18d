/* logs.h - the logs of a stack in the format of Compose. */
#ifndef NET_CLI_SERVICE_LOGS_H
#define NET_CLI_SERVICE_LOGS_H

#include "net/cli/command.h"

struct project_logs {
	const char *stack;
	bool has_prefix; /* "web-1  | " */
	uint64_t index;	 /* of the replica; 0: all */
	/* The writing end of a pipe. Once the other end is closed, the rest of
	 * the logs is printed, and following ends. 0: none. */
	int stop_fd;
};

/* p is of the command "stack logs", with only services as arguments. All lines
 * go to standard output. Returns enum cli_exit. */
int logs_of_project(struct cli *cli, const struct parsed *p,
		    const struct project_logs *o);

#endif
