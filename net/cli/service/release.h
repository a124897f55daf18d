/* release.h - a leader of an earlier release ignores the fields of a request
 * that it does not know, and would, for example, open a private port to all. */
#ifndef NET_CLI_SERVICE_RELEASE_H
#define NET_CLI_SERVICE_RELEASE_H

#include "core/codec/type.h"

struct cli;

/* Fails if body, of type t, has a field of FIELD_NEWER and a manager has an
 * earlier release. */
int release_check(struct cli *cli, const struct type *t, const void *body,
		  struct err *e);

#endif
