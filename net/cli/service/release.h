/* release.h - a leader of the previous release ignores the fields of a request
 * that it does not know, so the client refuses to send them. */
#ifndef NET_CLI_SERVICE_RELEASE_H
#define NET_CLI_SERVICE_RELEASE_H

#include "core/codec/type.h"

struct cli;

/* Fails if body, of type t, has a field that a manager's release ignores. */
int release_check(struct cli *cli, const struct type *t, const void *body,
		  struct err *e);

#endif
