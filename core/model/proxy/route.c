/* route.c - see route.h. */
#include "core/model/proxy/route.h"

#include <string.h>

#include "core/base/str.h"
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
	I64(timeout_ns, "Timeout", 17, OMIT),
	BOOL(allows_cluster, "AllowCluster", 18, OMIT),
	BOOL(keeps_password, "KeepPassword", 19, OMIT),
	STRINGS(deny, "Deny", 20, OMIT),
	STRING(rate_limit, "RateLimit", 21, OMIT),
	BOOL(compress, "Compress", 22, OMIT),
	KVS(error_pages, "ErrorPages", 23, OMIT),
	STRING(redirect_path, "RedirectPath", 24, OMIT),
	U64(redirect_status, "RedirectStatus", 25, OMIT));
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

bool
route_is_redirect(const struct route_spec *r)
{
	return !str_empty(r->redirect) || !str_empty(r->redirect_path);
}

bool
route_path_within(const char *path, const char *top)
{
	size_t len = strlen(str_or(top, ""));

	path = str_or(path, "");
	return str_starts(path, str_or(top, "")) &&
	       (path[len] == '\0' || path[len] == '/');
}

const char *
route_name(const struct route_spec *r, struct arena *a)
{
	return arena_printf(a, "%s%s", str_or(r->host, ""),
			    str_or(r->path, ""));
}

const char *
route_url(const struct route_spec *r, struct arena *a)
{
	return arena_printf(a, "%s://%s",
			    r->tls == ROUTE_TLS_OFF ? "http" : "https",
			    route_name(r, a));
}

bool
route_has_name_of(const struct route_spec *x, const struct route_spec *y)
{
	return str_eq(x->host, y->host) && str_eq(x->path, y->path);
}

int
routes_find_port(struct route_specs all, uint64_t port)
{
	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].port == port)
			return (int)i;
	return -1;
}

/* Returns the lowest port above after, or 0. */
static uint64_t
next_port(const struct endpoint_spec *e, uint64_t after)
{
	struct route_specs all = routes_of(e);
	uint64_t next = 0;

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].port > after &&
		    (next == 0 || all.v[i].port < next))
			next = all.v[i].port;
	return next;
}

struct route_specs
routes_ports(const struct endpoint_spec *e, struct arena *a)
{
	struct route_specs ret = { 0 };

	for (uint64_t p = next_port(e, 0); p != 0; p = next_port(e, p))
		array_push(&ret, a)->port = p;
	return ret;
}

bool
routes_same_ports(const struct endpoint_spec *x, const struct endpoint_spec *y)
{
	for (uint64_t p = 0; next_port(x, p) == next_port(y, p);) {
		p = next_port(x, p);
		if (p == 0)
			return true;
	}
	return false;
}

bool
route_host_matches(const char *pattern, const char *host)
{
	return str_eq(pattern, host) ||
	       (*pattern == '*' && str_eq(pattern + 1, strchr(host, '.')));
}

/* A request is CLIENT HOST METHOD "PATH" and more. */
bool
route_of_log_line(const char *line, struct arena *a, struct route_spec *ret)
{
	const char *words[4];

	for (size_t i = 0; i < ARRAY_LEN(words); i++) {
		const size_t len = strcspn(line, " ");

		words[i] = arena_strndup(a, line, len);
		line += len + (line[len] == ' ');
	}
	if (*words[3] != '"')
		return false;
	*ret = (struct route_spec){ .host = words[1],
				    .path = arena_strndup(
					    a, words[3] + 1,
					    strcspn(words[3] + 1, "\"")) };
	return true;
}
