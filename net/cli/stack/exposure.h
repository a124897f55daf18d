/*
 * exposure.h - the ports that a stack opens to the Internet. Published ports
 * are forwarded, so they bypass the rules of a host's firewall for its own
 * ports. Both functions do nothing unless a node has a public address.
 */
#ifndef NET_CLI_STACK_EXPOSURE_H
#define NET_CLI_STACK_EXPOSURE_H

#include "core/protocol/stack.h"
#include "net/cli/command.h"

/* Asks before a service first publishes a port other than 80 and 443 that has
 * neither an address nor x-allow. Fails with -ECANCELED if the user declines,
 * or has no terminal. */
int exposure_confirm(struct cli *cli, struct strings only,
		     const struct stack *s, struct err *e);
/* Prints the lines of the summary; titles are title_width columns wide. */
void exposure_print(struct cli *cli, const char *stack, int title_width);

#endif
