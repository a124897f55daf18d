/*
 * ssh_command.h - reads the command that a user has given to ssh. No shell sees
 * it: quotes and backslashes group its words, and nothing is expanded.
 */
#ifndef CORE_MODEL_TEAM_SSH_COMMAND_H
#define CORE_MODEL_TEAM_SSH_COMMAND_H

#include "core/codec/type.h"

#define SSH_COMMAND_MAX 65536 /* bytes */

struct ssh_command {
	struct kvs variables; /* NAME=VALUE before the first word */
	struct strings words; /* without a first "swarm" or "docker" */
};

/* Fails with -EINVAL. The result is in a. */
int ssh_command_read(const char *text, struct arena *a, struct ssh_command *ret,
		     struct err *e);

#endif
