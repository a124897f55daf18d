/* user_keys.c - see user_keys.h. */
#include "core/protocol/user_keys.h"

#include "core/codec/fields.h"

/* clang-format off */
#define THIS struct user_keys_order
LOCAL_TYPE(user_keys_order, "UserKeysOrder",
	KVS(keys, "Keys", 1, 0),
	STRING(tried, "Tried", 2, 0));
#undef THIS

#define THIS struct user_keys_result
LOCAL_TYPE(user_keys_result, "UserKeysResult",
	STRING(cause, "Cause", 1, 0),
	STRING(remedy, "Remedy", 2, 0));
#undef THIS
/* clang-format on */

const struct call_kind user_keys_call = { "user-keys", &user_keys_order_type,
					  &user_keys_result_type, 30 };
