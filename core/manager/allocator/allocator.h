/*
 * allocator.h - subnets, VXLAN IDs, addresses and ports: questions that anybody
 * may ask. All answers are computed from the tables. Only the leader's
 * controllers allocate (controllers.h).
 */
#ifndef CORE_MANAGER_ALLOCATOR_ALLOCATOR_H
#define CORE_MANAGER_ALLOCATOR_ALLOCATOR_H

#include "core/base/err.h"
#include "core/base/ip.h"
#include "core/state/state.h"

/* Returns whether the cluster allocates a subnet for n. User-created networks
 * have one, even single-host ones; host, none and bridge need none. */
bool network_is_overlay(const struct network *n);

/* Counts the network's addresses that tasks, services and nodes use, and those
 * that are free; both are 0 while it has no subnet. The gateway, the auxiliary
 * addresses and everything outside ip_range count as neither. Reads all tasks,
 * so do not call it for each network of a list. */
void allocator_usage(const struct state *s, const struct network *n,
		     uint64_t *ret_used, uint64_t *ret_free);

/* Returns whether the network could assign this address now. Costs as much as
 * allocator_usage(). */
bool allocator_has_free(const struct state *s, const struct network *n,
			const struct ip *ip);

/* Returns the VXLAN ID of the cluster's first network that did not ask for a
 * specific one. */
uint32_t allocator_first_vni(const struct state *s);

/* Fails with -EEXIST if the IPv4 subnet overlaps with that of a network other
 * than network_id (may be NULL), or with the links and routes of a node. The
 * message names both: "subnet 10.1.0.0/24 overlaps with 10.1.0.0/16 of network
 * db". */
int allocator_clash(const struct state *s, const char *network_id,
		    const struct ip_net *subnet, struct err *e);

#endif
