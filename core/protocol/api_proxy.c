/* api_proxy.c - the field table of api_proxy.h. */
#include "core/protocol/api_proxy.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct api_proxy_order
TYPE(api_proxy_order, "order to reach a node",
	STRUCT(identity, "identity", 1, 0, share_identity),
	STRING(node_id, "node", 2, 0),
	STRING(hostname, "hostname", 3, 0),
	STRING(addr, "addr", 4, 0),
	BYTES(first, "first", 5, 0));
#undef THIS
/* clang-format on */
