/*
 * errand.h - one piece of work with keys or on the network, which the process
 * "swarm errand" does for core/cert. Keys and certificates are PEM.
 */
#ifndef CORE_PROTOCOL_ERRAND_H
#define CORE_PROTOCOL_ERRAND_H

#include "core/model/cert.h"
#include "core/protocol/call.h"

extern const struct call_kind errand_call;

enum errand_verb {
	/* Returns a new key and its thumbprint; for a name, also a csr. */
	ERRAND_KEY = 1,
	/* Returns the key of a CA with this name, and as text its root, which
	 * is constrained to the hosts. The key is new unless one is given. */
	ERRAND_ROOT,
	/* Returns a pair for each of the hosts, signed by key and root. */
	ERRAND_ISSUE,
	/* These return the answer of url, whose server root may certify. */
	ERRAND_GET,
	ERRAND_POST, /* sends text, signed by key */
	/* Returns the addresses of name as text. With a url, it also fetches
	 * that path from port 80 of each address, and sets found if all respond
	 * with text. The finding describes any problem. Fails if DNS does not
	 * answer. */
	ERRAND_LOOK,
	/* Returns as text where the aliases (CNAME) of name lead. */
	ERRAND_ALIAS,
	/* Sets found if the zone's servers have text as a TXT record of name.
	 */
	ERRAND_RECORD,
};

struct errand {
	uint64_t id;
	int verb; /* enum errand_verb */
	const char *name, *url, *text, *key, *root;
	struct strings hosts;
	/* POST */
	const char *account_url; /* empty: the public key is sent instead */
	const char *nonce;
	const char *eab_id, *eab_key; /* RFC 8555, 7.3.4; or empty */
	const char
		*pair_key; /* if set, the answer is its chain: returns a pair */
};
extern const struct type errand_type;

struct errand_result {
	const char *failure; /* of the call; an HTTP error status is not one */
	const char *text, *key, *thumbprint;
	const char *csr; /* base64url */
	LIST_OF(struct key_pair) pairs;
	struct strings permitted; /* ISSUE: the constraints of the root */
	bool found;
	const char *finding;
	/* GET, POST */
	int64_t status, retry_after_ns;
	const char *nonce, *location;
	struct bytes body;
};
extern const struct type errand_result_type;

#endif
