/* run_spec.h - converts the flags of "swarm run" to the spec of its task. */
#ifndef NET_CLI_CONTAINER_RUN_SPEC_H
#define NET_CLI_CONTAINER_RUN_SPEC_H

#include "core/model/objects.h"
#include "net/cli/command.h"

/* Fills ret, which must be empty, with parts that are allocated in a. node_id
 * is the node to run on, or NULL for any. Fails with -EINVAL. */
int run_spec(const struct parsed *p, const char *node_id, struct arena *a,
	     struct service_spec *ret, struct err *e);

/* A value of --restart, such as "on-failure:3". */
struct run_restart {
	const char *policy;  /* NULL: never restart */
	const char *retries; /* NULL: not given */
};

/* Accepts a value of --restart. run_restart_of() splits an accepted one. */
int run_restart_check(const char *value, struct err *e);
struct run_restart run_restart_of(const char *value, struct arena *a);

#endif
