/* api_proxy.h - an order to forward a request to the API of another node
 * (net/remote/api_proxy.h), or to open a tunnel to it. Only a field table. */
#ifndef CORE_PROTOCOL_API_PROXY_H
#define CORE_PROTOCOL_API_PROXY_H

#include "core/protocol/sharing.h"

struct api_proxy_order {
	struct share_identity identity;
	const char *node_id;  /* whose certificate the other side must show */
	const char *hostname; /* for messages */
	const char *addr;     /* "10.0.0.1:7946" */
	struct bytes first;   /* the request */
};
extern const struct type api_proxy_order_type;

#endif
