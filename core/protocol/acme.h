/* acme.h - reads the answers of an ACME server (RFC 8555, 7.1; RFC 9773). One
 * record has the members of all kinds that a client needs. */
#ifndef CORE_PROTOCOL_ACME_H
#define CORE_PROTOCOL_ACME_H

#include "core/codec/type.h"

#define ACME_ERROR "urn:ietf:params:acme:error:"
#define ACME_DETAIL_MAX 1500 /* a link that ends a pause is long */

struct acme_problem {
	const char *type, *detail;
};
struct acme_challenge {
	const char *type, *url, *status, *token;
	struct acme_problem error;
};
struct acme_meta {
	bool needs_eab;
};
struct acme_directory {
	const char *new_nonce, *new_account, *new_order, *renewal_info;
	struct acme_meta meta;
};
extern const struct type acme_directory_type;
struct acme_window {
	int64_t start, end;
};

struct acme_answer {
	struct acme_directory directory;
	const char *status;
	struct acme_problem error; /* of an order, or of the request */
	struct strings authorizations;
	const char *finalize, *certificate;
	LIST_OF(struct acme_challenge) challenges;
	struct acme_window window;
};

/* With an HTTP status other than 2xx, only error is read, and may be empty.
 * Fails with -EINVAL. */
int acme_read(int64_t status, struct bytes body, struct arena *a,
	      struct acme_answer *ret, struct err *e);
/* Returns one line of printable ASCII; empty if there is no problem. */
const char *acme_problem_text(const struct acme_problem *p, struct arena *a);
/* Returns whether token, which may be NULL, is base64url of a sane length. */
bool acme_token_is_valid(const char *token);

#endif
