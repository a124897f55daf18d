/*
 * steps.h - waits for a move, a drain, or the return from a drain, and shows
 * the steps that are not done.
 */
#ifndef NET_CLI_VOLUME_STEPS_H
#define NET_CLI_VOLUME_STEPS_H

#include "net/cli/command.h"

struct steps {
	const char *path;   /* of the API's progress */
	int64_t timeout_ns; /* 0: none */
	const char *done; /* printed after a success; a move says that itself */
	const char *failed; /* the beginning of the error */
	const char *again;  /* the command that goes on waiting */
};

/* Returns enum cli_exit. It is CLI_OK only if all steps are done. */
int steps_wait(struct cli *cli, const struct steps *s);

#endif
