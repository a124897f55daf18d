/* host_flags.h - the flags for a container's access to its host
 * (core/model/host/config.h), in "service create", "service update" and
 * "run". */
#ifndef NET_CLI_SERVICE_HOST_FLAGS_H
#define NET_CLI_SERVICE_HOST_FLAGS_H

#include "core/model/objects.h"
#include "net/cli/command.h"

/* These fail with -EINVAL. The first applies the flags that all three commands
 * have, the second those of a new container, the third --NAME-add and -rm. */
int host_flags_edit(const struct parsed *p, struct container_spec *c,
		    struct arena *a, struct err *e);
int host_flags_new(const struct parsed *p, struct container_spec *c,
		   struct arena *a, struct err *e);
int host_flags_update(const struct parsed *p, struct container_spec *c,
		      struct arena *a, struct err *e);

#endif
