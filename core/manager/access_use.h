/* access_use.h - the ports and sockets that would depend on an exception of
 * core/model/proxy/access.h. */
#ifndef CORE_MANAGER_ACCESS_USE_H
#define CORE_MANAGER_ACCESS_USE_H

#include "core/model/proxy/access.h"
#include "core/state/state.h"

/* Lists the published ports that a firewall could close, and the read-only
 * mounts of the API socket. The entries are in a, or borrowed from s. */
struct kept_access access_in_use(const struct state *s, struct arena *a);

#endif
