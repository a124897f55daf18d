/*
 * gate.h - how a node's proxy, in the host's namespace, reaches tasks: through
 * the load balancer of the ingress network. Each port of a task that has a
 * route gets a gate there, an address and port with this one backend.
 *
 * The address identifies the task's port, and the port identifies the task.
 * Nothing has to be allocated, and a gate never changes during its task's
 * lifetime.
 *
 * A gate's address may also have a FACT_SELF. Connections through it are then
 * masqueraded, so tasks see the node's address on the ingress network.
 */
#ifndef CORE_OVERLAY_GATE_H
#define CORE_OVERLAY_GATE_H

#include "core/base/ip.h"

/* The addresses are the last /29 but one of the egress network. */
#define GATE_BITS 29
#define GATE_BELOW_LEG 14

#define GATE_EGRESS_BITS 20 /* of each egress network that swarm has chosen */

/*
 * Takes an address of the egress network. Returns the address between its gates
 * and its leg, which tasks see for containers that call a published port, and
 * for relayed clients with private addresses if the proxy has the host's own
 * address there. Applications may trust that one.
 */
static inline uint32_t
gate_private_source(uint32_t address, unsigned bits)
{
	return (address | UINT32_MAX >> bits) - 2;
}

/* 192.88.99.64, which tasks see for relayed clients from the Internet. Its /24
 * is assigned to no network (RFC 7526). Unlike the other reserved ranges,
 * common lists of private addresses do not contain it. */
#define GATE_PUBLIC_SOURCE UINT32_C(0xc0586340)

/* Takes the task's address on the ingress network. Returns 0 for no gate. */
static inline uint16_t
gate_port(const struct ip *task)
{
	return ip_is_v4(task) ? (uint16_t)ip_v4(task) : 0;
}

#endif
