/* login.h - reads a user name and a password for "login" and "registry add". */
#ifndef NET_CLI_IMAGE_LOGIN_H
#define NET_CLI_IMAGE_LOGIN_H

#include "core/protocol/registry.h"
#include "net/cli/command.h"

/* Takes the name and the password from the flags, from stdin, or from the user
 * at the terminal. */
int login_read(struct cli *cli, const struct parsed *p,
	       struct registry_auth *ret, struct err *e);

#endif
