/* probe.h - finds out when the program of a new task has opened its port. */
#ifndef NET_PROXY_PROBE_H
#define NET_PROXY_PROBE_H

#include "core/proxy/table.h"

/* Connects to the gates that are due, and sets is_open. Returns when to call it
 * again; UINT64_MAX: all are open. */
uint64_t probe_gates(struct proxy_table *t);

#endif
