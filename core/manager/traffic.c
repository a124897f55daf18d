/* traffic.c - see traffic.h. */
#include "core/manager/traffic.h"

#include "core/codec/strings.h"
#include "core/model/host/encryption.h"
#include "core/model/net_item.h"

static bool
has_public_node(const struct state *s)
{
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (ip_text_is_public(node_data_addr(n)))
			return true;
	return false;
}

enum traffic
traffic_of(const struct state *s)
{
	const size_t count = state_count(s, OBJECT_NODE);
	const bool is_public = has_public_node(s);

	if (encryption_applies(encryption_of(state_cluster(s)), count,
			       is_public))
		return TRAFFIC_ENCRYPTED;
	return count > 1 && is_public ? TRAFFIC_EXPOSED : TRAFFIC_PRIVATE;
}

static bool
has_plain_route(const struct service *x)
{
	const struct route_specs all = routes_of(x->spec.endpoint);

	for (uint32_t i = 0; i < all.count; i++)
		if (all.v[i].port != 0 && all.v[i].protocol != ROUTE_HTTPS &&
		    all.v[i].tls != ROUTE_TLS_PASSTHROUGH)
			return true;
	return false;
}

struct strings
traffic_exposed_services(const struct state *s, struct arena *a)
{
	struct strings ret = { 0 };

	if (traffic_of(s) != TRAFFIC_ENCRYPTED || !has_public_node(s))
		return ret;
	state_each (struct service, x, s, OBJECT_SERVICE)
		if (endpoint_routes_to_host(x->spec.endpoint, &x->spec.task) &&
		    has_plain_route(x))
			strings_add(&ret, a, x->spec.name);
	return ret;
}
