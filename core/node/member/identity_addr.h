/*
 * identity_addr.h - interprets the addresses given to swarm init and join:
 * where to listen ("0.0.0.0:2377", "eth0", "eth0:2377"), and where other nodes
 * reach this one ("10.0.0.1", "eth0", "host.example:2377"). No I/O.
 */
#ifndef CORE_NODE_MEMBER_IDENTITY_ADDR_H
#define CORE_NODE_MEMBER_IDENTITY_ADDR_H

#include "core/base/err.h"
#include "core/node/node.h"
#include "core/node/link/peers_link.h"

#define MANAGER_PORT 2377

/* The addresses that follow from the options on this host at present. */
struct addr {
	char listen[LINK_ADDR_MAX];    /* "[::]:2377": accepts IPv4, too */
	char advertise[LINK_ADDR_MAX]; /* "10.0.0.1:2377" */
	char host[LINK_ADDR_MAX];      /* advertise without the port */
	/* The address sent to other nodes: the same as advertise if the user
	 * named an address. Otherwise ":2377", and the others use the address
	 * that they see, so that they notice when it changes. */
	char announced[LINK_ADDR_MAX];
	bool guessed; /* advertise is only the first of the host's addresses */
};

/*
 * Computes ret from the options, each of which may be NULL or "". Listening at
 * 0.0.0.0 includes all IPv6 addresses. default_addr is the address at which
 * others would reach this host; if it is NULL, the first address in have is
 * used that belongs neither to loopback nor to a bridge. Returns -EINVAL with
 * Docker's message where it has one.
 */
int addr_choose(const char *listen, const char *advertise,
		const struct host_addrs *have, const char *default_addr,
		struct addr *ret, struct err *e);

/* Fails with -EINVAL, naming two addresses, if a guessed address was not the
 * only choice. */
int addr_check_sole(const struct host_addrs *have, struct err *e);

/*
 * Finds the VXLAN address of this host: an address in have, or that of an
 * interface. Sets ret to "" if given is empty. Fails with -EINVAL if given
 * names neither an address nor an interface of this host.
 */
int addr_data_path(const char *given, const struct host_addrs *have,
		   char ret[IP_TEXT_MAX], struct err *e);

/* Returns the IPv4 addresses that the host has on private networks, in a. */
#define ADDR_PRIVATE_MAX 8
struct strings addr_private(const struct host_addrs *have, struct arena *a);

/* Adds a default port to "10.0.0.1", "10.0.0.1:2377", "[::1]:2377", "::1" or
 * "host:2377" if there is none. Fails with -EINVAL if s has another form. */
int addr_with_port(const char *s, unsigned port, char ret[LINK_ADDR_MAX],
		   struct err *e);

/* Returns whether the user has given an IP address that this host does not
 * have. */
bool addr_is_foreign(const char *given, const struct host_addrs *have);

#endif
