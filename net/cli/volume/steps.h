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
	const char *done;   /* printed on success; a move prints its own */
	const char *failed; /* the beginning of the error */
	const char *again;  /* the command that resumes waiting */
};

/* Returns enum cli_exit. It is CLI_OK only if all steps are done. */
int steps_wait(struct cli *cli, const struct steps *s);

#endif
