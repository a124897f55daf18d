/*
 * exposed.c - which ports the host's firewall closes to the Internet. That is
 * the owner's decision, so it is reported to deployments, and is no problem.
 */
#include <string.h>

#include "core/agent/agent.h"
#include "core/base/str.h"
#include "core/checks/checks_impl.h"
#include "core/model/port.h"
#include "core/model/proxy/proxy.h"

static void
add(struct host_check_order *o, struct exposed_port p, struct arena *a)
{
	if (o->exposed.count < HOST_CHECK_PORTS_MAX)
		*array_push(&o->exposed, a) = p;
}

void
exposed_choose(const struct feature_node *n, struct host_check_order *o)
{
	const size_t count = agent_ports(n->agent, NULL, 0);
	struct host_port *all = arena_array(n->arena, count, sizeof(*all));

	if (agent_proxy(n->agent).serves) {
		add(o, (struct exposed_port){ .number = PROXY_HTTP_PORT },
		    n->arena);
		add(o, (struct exposed_port){ .number = PROXY_HTTPS_PORT },
		    n->arena);
	}
	(void)agent_ports(n->agent, all, count);
	for (size_t i = 0; i < count; i++) {
		const struct host_port *p = &all[i];

		if (!p->bypasses_firewall && p->protocol != PROTO_SCTP &&
		    ports_accept_ipv4(p))
			add(o,
			    (struct exposed_port){
				    p->published, p->protocol == PROTO_UDP,
				    .address = ports_address(p, n->arena) },
			    n->arena);
	}
}

/* A port that is published at several addresses is open if one of them is. */
enum port_verdict
exposed_verdict(const struct checks_report *r, uint16_t port, int protocol)
{
	enum port_verdict verdict = PORT_UNKNOWN;

	for (uint32_t i = 0; r != NULL && i < r->exposed.count; i++) {
		const struct exposed_port *p = &r->exposed.v[i];

		if (p->number != port || protocol == PROTO_SCTP ||
		    p->is_udp != (protocol == PROTO_UDP))
			continue;
		if (p->verdict == PORT_OPEN)
			return PORT_OPEN;
		if (p->verdict == PORT_CLOSED)
			verdict = PORT_CLOSED;
	}
	return verdict;
}

enum port_verdict
checks_port_verdict(const struct controllers *m, const char *node_id,
		    uint16_t port, int protocol)
{
	return exposed_verdict(checks_report_of(m, node_id), port, protocol);
}
