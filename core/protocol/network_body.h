/* network_body.h - the request that creates a network, as in the Docker Engine
 * API. */
#ifndef CORE_PROTOCOL_NETWORK_BODY_H
#define CORE_PROTOCOL_NETWORK_BODY_H

#include "core/model/objects.h"

struct ipam_body {
	const char *driver;
	struct kvs options;
	LIST_OF(struct ipam_config) configs;
};
struct config_from {
	const char *network;
};
struct network_body {
	const char *name, *driver, *scope;
	int enable_ipv4; /* enum tristate */
	bool enable_ipv6;
	struct ipam_body ipam;
	bool internal, attachable, ingress, config_only;
	struct config_from config_from;
	struct kvs options, labels;
};

extern const struct type network_body_type;

#endif
