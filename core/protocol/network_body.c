/* network_body.c - see network_body.h. */
#include "core/protocol/network_body.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct ipam_body
LOCAL_TYPE(ipam_body, "IPAM",
	STRING(driver, "Driver", 1, OMIT),
	KVS(options, "Options", 2, OMIT),
	LIST(configs, "Config", 3, OMIT, ipam_config));
#undef THIS

#define THIS struct config_from
LOCAL_TYPE(config_from, "ConfigReference",
	STRING(network, "Network", 1, 0));
#undef THIS

#define THIS struct network_body
TYPE(network_body, "NetworkCreateRequest",
	STRING(name, "Name", 1, 0),
	STRING(driver, "Driver", 2, OMIT),
	STRING(scope, "Scope", 3, OMIT),
	OPT_BOOL(enable_ipv4, "EnableIPv4", 4, OMIT),
	BOOL(enable_ipv6, "EnableIPv6", 5, OMIT),
	STRUCT(ipam, "IPAM", 6, OMIT, ipam_body),
	BOOL(internal, "Internal", 7, OMIT),
	BOOL(attachable, "Attachable", 8, OMIT),
	BOOL(ingress, "Ingress", 9, OMIT),
	BOOL(config_only, "ConfigOnly", 10, OMIT),
	STRUCT(config_from, "ConfigFrom", 11, OMIT, config_from),
	KVS(options, "Options", 12, OMIT),
	KVS(labels, "Labels", 13, OMIT));
#undef THIS
/* clang-format on */
