/* login.h - see login.c. */
#ifndef NET_CLI_TEAM_LOGIN_H
#define NET_CLI_TEAM_LOGIN_H

#include "net/cli/command.h"

/* How often a session checks whether its user still exists. */
#define LOGIN_CHECK_MS 400

/* unavailable.c. Fails with -ENOTSUP and an alternative if a confined process
 * cannot run the command. */
int login_check_command(const struct parsed *p, struct arena *a, struct err *e);
/* After a confined command has failed: prints a hint if it named a file. */
void login_explain_failure(const struct parsed *p, FILE *to);

#endif
