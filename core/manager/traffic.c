/* traffic.c - see traffic.h. */
#include "core/manager/traffic.h"

#include "core/base/str.h"
#include "core/model/host/encryption.h"
#include "core/model/net_item.h"

#define SERVICE_TEXT                                                           \
	"the proxies send the requests for %s between the hosts' public "      \
	"addresses unencrypted, because it uses the host's network"
#define SERVICE_REMEDY                                                         \
	"Remove its \"network_mode: host\", or let it serve TLS and give its " \
	"routes \"protocol: https\""
#define NODE_TEXT                                                              \
	"the host %s has not set up encryption: it may send unencrypted "      \
	"packets, which encrypting hosts drop"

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

/* The proxies reach a task in its host's network at the node's address, which
 * bypasses the overlay. */
static void
add_services(const struct state *s, struct arena *a, struct traffic_gaps *to)
{
	state_each (struct service, x, s, OBJECT_SERVICE)
		if (endpoint_routes_to_host(x->spec.endpoint, &x->spec.task) &&
		    has_plain_route(x))
			*array_push(to, a) = (struct traffic_gap){
				arena_printf(a, SERVICE_TEXT, x->spec.name),
				SERVICE_REMEDY
			};
}

static bool
has_ingress(const struct state *s)
{
	state_each (struct network, o, s, OBJECT_NETWORK)
		if (o->ingress)
			return true;
	return false;
}

/* Such a node has joined without a test, or was down during the switch. A node
 * has an epoch once it encrypts a network, and all are on the ingress network.
 */
static void
add_nodes(const struct state *s, struct arena *a, struct traffic_gaps *to)
{
	if (!has_ingress(s))
		return;
	state_each (struct node_object, n, s, OBJECT_NODE)
		if (n->status.state == NODE_READY && n->esp_epoch == 0)
			*array_push(to, a) = (struct traffic_gap){
				arena_printf(a, NODE_TEXT,
					     str_or(n->description.hostname,
						    n->head.id)),
				"Run \"swarm doctor\" for the cause"
			};
}

struct traffic_gaps
traffic_gaps_of(const struct state *s, struct arena *a)
{
	struct traffic_gaps ret = { 0 };

	if (traffic_of(s) != TRAFFIC_ENCRYPTED)
		return ret;
	add_nodes(s, a, &ret);
	if (has_public_node(s))
		add_services(s, a, &ret);
	return ret;
}
