/*
 * access.h - who can reach a published port, and which containers write through
 * a read-only mount of the API socket. The leader sends each node the
 * exceptions (core/model/proxy/access.h), and the node stores them, so that
 * they also hold after a boot without a leader.
 *
 * A Compose project is not asked about its ports while no host has a public
 * address (core/api/impact/exposure.h). Such a port is unconfirmed. If a public
 * host joins, it admits only private sources there, and the port is a problem
 * until a user decides. A host that gains a public address does the same at
 * that address only, because visitors may already reach it through NAT.
 */
#ifndef CORE_ACCESS_ACCESS_H
#define CORE_ACCESS_ACCESS_H

#include "core/manager/feature.h"
#include "core/model/proxy/access.h"

extern const struct feature access_feature;

/* Returns the orders that the part with this state applies. */
const struct access_orders *access_in_force(const void *part);

/* Lists the stack's ports that the Internet can reach, in a. Returns NULL if no
 * host has a public address. m may be NULL. */
const char *access_describe_stack(const struct state *s,
				  const struct controllers *m,
				  const char *stack, struct arena *a);

#endif
