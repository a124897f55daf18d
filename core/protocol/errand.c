/* errand.c - see errand.h. */
#include "core/protocol/errand.h"

#include "core/codec/fields.h"

NAMES(errand_verb, "key", "root", "issue", "get", "post", "look", "alias",
      "record");

/* clang-format off */
#define THIS struct errand
TYPE(errand, "Errand",
	U64(id, "ID", 1, 0),
	ENUM(verb, "Verb", 2, 0, errand_verb),
	STRING(name, "Name", 3, 0),
	STRING(url, "URL", 4, 0),
	STRING(text, "Text", 5, 0),
	STRING(key, "Key", 6, 0),
	STRING(root, "Root", 7, 0),
	STRINGS(hosts, "Hosts", 8, 0),
	STRING(account_url, "Account", 9, 0),
	STRING(nonce, "Nonce", 10, 0),
	STRING(eab_id, "EABID", 11, 0),
	STRING(eab_key, "EABKey", 12, 0),
	STRING(pair_key, "PairKey", 13, 0));
#undef THIS

#define THIS struct errand_result
TYPE(errand_result, "ErrandResult",
	STRING(text, "Text", 3, 0),
	STRING(key, "Key", 4, 0),
	STRING(thumbprint, "Thumbprint", 5, 0),
	STRING(csr, "CSR", 6, 0),
	LIST(pairs, "Pairs", 7, 0, key_pair),
	BOOL(found, "Found", 8, 0),
	I64(status, "Status", 9, 0),
	I64(retry_after_ns, "RetryAfter", 10, 0),
	STRING(nonce, "Nonce", 11, 0),
	STRING(location, "Location", 12, 0),
	BYTES(body, "Body", 13, 0),
	STRING(finding, "Finding", 14, 0),
	STRINGS(permitted, "Permitted", 15, 0));
#undef THIS
/* clang-format on */

const struct call_kind errand_call = { "errand", &errand_type,
				       &errand_result_type, 60 };
