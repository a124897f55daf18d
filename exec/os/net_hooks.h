/*
 * net_hooks.h - the functions of net/ that a container's preparation needs.
 * swarm.c passes them, because exec/ must not depend on net/. They take the
 * path of an existing network namespace.
 */
#ifndef EXEC_OS_NET_HOOKS_H
#define EXEC_OS_NET_HOOKS_H

#include "core/base/arena.h"
#include "core/base/err.h"

struct net_hooks {
	/* Adds a veth named device, with this address, to the namespace. */
	int (*attach)(const char *bridge, const char *task_id,
		      const char *netns_path, const char *device,
		      const char *address, const char *gateway, struct err *e);
	/* Enables loopback. Called for every new namespace. */
	int (*loopback)(const char *netns_path, struct err *e);
	/* Finds an address of a host. *ret is allocated in a. */
	int (*resolve)(const char *host, struct arena *a, const char **ret,
		       struct err *e);
	/* Returns a descriptor of the network namespace of a process. */
	int (*open_of)(int32_t pid, uint64_t born, struct err *e);
	/* Disables the veth that attach() has added. */
	void (*unplug)(const char *task_id);
};

#endif
