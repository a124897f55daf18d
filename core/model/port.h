/*
 * port.h - the limits of a published port: at which addresses of a host it is
 * open (host_ip), and which callers it accepts (allow).
 *
 * Both are addresses or subnets, as text. A subnet as host_ip stands for the
 * addresses that each host has in it. An empty host_ip, 0.0.0.0 and :: stand
 * for all addresses of both families.
 */
#ifndef CORE_MODEL_PORT_H
#define CORE_MODEL_PORT_H

#include "core/base/ip.h"
#include "core/model/objects.h"

#define PORT_ALLOW_MAX 64 /* subnets of one port */

/* How the routing mesh chooses a task. It is a label of the service, so
 * Docker's clients keep it, and a change replaces no task. */
#define LABEL_BALANCE "swarm.balance"
enum balance { BALANCE_ROUND_ROBIN = 1, BALANCE_SOURCE_HASH, BALANCE_LOCAL };
extern const struct enum_names balance_names;
#define BALANCE_HASHED_MAX 32 /* ports of a service: each has a large table */
/* Returns enum balance, or less than 1 for an invalid label. */
int port_balance(const struct service_spec *s);

/* Returns the port's enum port_protocol; TCP if it is unset. */
static inline int
port_protocol(const struct port_config *p)
{
	return p->protocol == 0 ? PROTO_TCP : p->protocol;
}

/* Returns the number to which a host translates a routing mesh port, and under
 * which its load balancer knows the port. That is the published port, unless
 * another service published the same port first on other addresses. */
static inline uint16_t
port_in_mesh(const struct port_config *p)
{
	return (uint16_t)(p->mesh_port != 0 ? p->mesh_port : p->published_port);
}

/* Returns whether ep, which may be NULL, has a published port or a route. */
static inline bool
endpoint_has_ports(const struct endpoint_spec *ep)
{
	return ep != NULL && ep->ports.count + ep->routes.count > 0;
}

/* Parses an address or a subnet. */
bool port_subnet(const char *text, struct ip_net *ret);
/* Returns false if host_ip is invalid, or stands for all addresses. */
bool port_address(const char *host_ip, struct ip_net *ret);
/* Returns whether x and y can both match one address of a host. */
bool port_addresses_overlap(const char *x, const char *y);

/* Returns whether p has a host_ip or allows only some callers. */
bool port_is_limited(const struct port_config *p);
/* Returns whether the host's firewall decides which other machines may connect:
 * p has no allow list, and is not only open at a loopback address. */
bool port_obeys_firewall(const struct port_config *p);
/* Returns whether p admits every source, at an address that may be public. */
bool port_is_open_to_all(const struct port_config *p);
/* Returns whether a host or the managers chose the number of a port of ep. */
bool port_is_random(const struct endpoint_spec *ep, uint64_t published,
		    int protocol);
/* Returns whether the two cannot be open on one host at the same time. */
bool port_clashes(const struct port_config *x, const struct port_config *y);
/* Fails with -EINVAL if host_ip or allow is invalid. */
int port_check_limits(const struct port_config *p, struct err *e);

/* Returns "*", "127.0.0.1" or "[::1]", to be followed by ":PORT". */
const char *port_address_text(const char *host_ip, struct arena *a);

#endif
