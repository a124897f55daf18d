/* port_claims.c - see port_claims.h. */
#include "core/protocol/port_claims.h"

#include <string.h>

#include "core/base/str.h"
#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct port_claim
LOCAL_TYPE(port_claim, "PortClaim",
	U64(key, "Key", 1, 0),
	STRING(why, "Why", 2, 0));
#undef THIS

#define THIS struct port_claims
TYPE(port_claims, "PortClaims",
	LIST(all, "All", 1, 0, port_claim));
#undef THIS
/* clang-format on */

bool
port_claims_are_valid(const struct port_claims *c)
{
	for (uint32_t i = 0; i < c->all.count; i++)
		if (strlen(str_or(c->all.v[i].why, "")) > PORT_CLAIM_WHY_MAX)
			return false;
	return c->all.count <= PORT_CLAIMS_MAX;
}
