/* release.h - a leader of an earlier release ignores the fields of a request
 * that it does not know, and would, for example, open a private port to all. */
#ifndef NET_CLI_SERVICE_RELEASE_H
#define NET_CLI_SERVICE_RELEASE_H

#include "core/codec/type.h"

struct cli;

/* Fails if body, of type t, has a field that a manager's release ignores. */
int release_check(struct cli *cli, const struct type *t, const void *body,
		  struct err *e);

/* The same for a parameter of a request, which is named by its flag. */
int release_check_flag(struct cli *cli, const char *flag,
		       enum swarm_release needed, struct err *e);
/* Sets *ret to whether a manager has a release before this one. */
int release_is_older(struct cli *cli, enum swarm_release release, bool *ret,
		     struct err *e);

#endif
