/* route.c - see route.h. */
#include "core/model/proxy/route.h"

#include "core/codec/fields.h"
#include "core/model/objects.h"

NAMES(route_tls, "auto", "internal", "off", "passthrough");
NAMES(route_protocol, "http", "h2c", "https");

/* clang-format off */
#define THIS struct route_spec
TYPE(route_spec, "Route",
	STRING(host, "Host", 1, 0),
	STRING(path, "Path", 2, OMIT),
	U64(port, "Port", 3, OMIT),
	STRING(redirect, "Redirect", 4, OMIT),
	BOOL(strip, "Strip", 5, OMIT),
	ENUM(tls, "TLS", 6, OMIT, route_tls),
	ENUM(protocol, "Protocol", 7, OMIT, route_protocol),
	BOOL(proxy_protocol, "ProxyProtocol", 8, OMIT),
	STRINGS(allow, "Allow", 9, OMIT),
	STRING(users, "Users", 10, OMIT),
	STRING(forward, "Forward", 11, OMIT),
	STRINGS(forward_headers, "ForwardHeaders", 12, OMIT),
	KVS(headers, "Headers", 13, OMIT),
	KVS(request_headers, "RequestHeaders", 14, OMIT),
	BOOL(sticky, "Sticky", 15, OMIT),
	I64(max_body_bytes, "MaxBody", 16, OMIT),
	I64(timeout_ns, "Timeout", 17, OMIT));
#undef THIS
/* clang-format on */

struct route_specs
routes_of(const struct endpoint_spec *e)
{
	return e != NULL ? e->routes : (struct route_specs){ 0 };
}

bool
route_needs_cert(const struct route_spec *r)
{
	return r->tls <= ROUTE_TLS_INTERNAL;
}
