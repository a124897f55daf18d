/* run.h - the flags of "swarm run". */
#ifndef NET_CLI_CONTAINER_RUN_H
#define NET_CLI_CONTAINER_RUN_H

#include "net/cli/command.h"

/* Returns the command line of "service create" that describes the same
 * container. */
struct strings run_words(const struct parsed *p, const char *node_id,
			 struct arena *a);

#endif
