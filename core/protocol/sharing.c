/* sharing.c - the field tables of sharing.h. */
#include "core/protocol/sharing.h"

#include "core/codec/fields.h"

/* clang-format off */
NAMES(share_about, "image", "holders", "goes-on", "gave-up", "needed");

#define THIS struct share_ask
TYPE(share_ask, "question for an image",
	BYTES(want, "want", 1, 0),
	ENUM(about, "about", 2, 0, share_about),
	STRINGS(failed, "failed", 3, OMIT));
#undef THIS

#define THIS struct share_sources
LOCAL_TYPE(share_sources, "sources",
	STRINGS(addrs, "addrs", 1, OMIT));
#undef THIS

#define THIS struct share_answer
TYPE(share_answer, "sources of an image",
	LIST(keys, "keys", 1, 0, share_sources),
	I64(wait_ms, "wait", 2, OMIT),
	BOOL(loaded, "loaded", 3, OMIT),
	BYTES(needed, "needed", 4, OMIT),
	STRING(keeper, "keeper", 5, OMIT),
	KVS(features, "features", 85, OMIT),
	BYTES(expendable, "expendable", 86, OMIT),
	BYTES(scarce, "scarce", 87, OMIT));
#undef THIS

#define THIS struct share_identity
TYPE(share_identity, "identity of a node",
	STRING(chain, "chain", 1, OMIT),
	STRING(roots, "roots", 2, OMIT),
	BYTES(key, "key", 3, OMIT),
	STRINGS(tokens, "tokens", 4, OMIT));
#undef THIS
/* clang-format on */
