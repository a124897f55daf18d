/* encrypted.h - keeps a deployment from moving running services to an encrypted
 * network that their hosts cannot create. */
#ifndef NET_CLI_STACK_ENCRYPTED_H
#define NET_CLI_STACK_ENCRYPTED_H

#include "core/protocol/stack.h"
#include "net/cli/command.h"

/* Fails with -ENOTSUP if the doctor finds such a host. A user who may not run
 * the doctor gets a warning instead. */
int encrypted_check_hosts(struct cli *cli, const struct stack *s,
			  struct err *e);

#endif
