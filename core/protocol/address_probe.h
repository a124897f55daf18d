/*
 * address_probe.h - the call by which a host tests the public addresses of
 * other hosts. It requests the proxy's health path on port 80, and holds a
 * connection to port 443 open for a moment.
 */
#ifndef CORE_PROTOCOL_ADDRESS_PROBE_H
#define CORE_PROTOCOL_ADDRESS_PROBE_H

#include "core/protocol/call.h"

#define PROBED_ADDRESSES_MAX 32 /* by one host */
/* Probes come from these source ports, so that they do not count as visitors.
 * The range is above Linux's ephemeral ports. */
#define PROBE_SOURCE_PORT 61440
#define PROBE_SOURCE_PORTS 32

/* A set of the proxy's ports. */
enum proxy_ports { PORTS_HTTP = 1, PORTS_HTTPS = 2, PORTS_BOTH = 3 };

struct address_probe {
	const char *address;
	uint64_t generation;	 /* a change discards the earlier results */
	uint64_t passed, failed; /* enum proxy_ports */
	bool is_pending;	 /* a port has no result yet */
};

struct address_probes {
	struct address_probe *v;
	uint32_t count;
};
extern const struct type address_probe_type;

/* The request and the result. The call sets only passed. */
struct address_probe_run {
	struct address_probes all;
};
extern const struct call_kind address_probe_call;

#endif
