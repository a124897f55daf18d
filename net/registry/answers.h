/*
 * answers.h - the answers of registries: challenges to log in, tokens, errors,
 * and indexes of images for several platforms. Pure.
 */
#ifndef NET_REGISTRY_ANSWERS_H
#define NET_REGISTRY_ANSWERS_H

#include "core/base/arena.h"
#include "core/protocol/oci.h"

enum challenge_scheme {
	CHALLENGE_NONE = 0, /* or none that we know */
	CHALLENGE_BASIC,
	CHALLENGE_BEARER,
};
struct challenge {
	enum challenge_scheme scheme;
	const char *realm, *service, *scope; /* NULL: absent */
};

/* Reads WWW-Authenticate, which may have several challenges, and returns the
 * best of them: a token is preferred to a password. All data is in a. */
void challenge_read(const char *header, struct arena *a, struct challenge *ret);

/* Returns the token in the answer of a token server, or NULL. */
const char *answer_token(const char *text, size_t len, struct arena *a);

/* Returns the identity token in that answer, for later logins without the
 * password, or NULL. */
const char *answer_identity(const char *text, size_t len, struct arena *a);

/* Returns the message in the error answer of a registry, printable and not too
 * long for a message, or NULL. */
const char *answer_message(const char *text, size_t len, struct arena *a);

/* Returns any text of a registry in that form. */
const char *answer_printable(const char *s, struct arena *a);

/* Reads Retry-After, which is a number of seconds or a date (RFC 9110, 10.2.3).
 * Returns false if it is neither. A time that has passed is 0. */
bool answer_wait(const char *header, int64_t now_ns, int64_t *ret_ns);

/* Returns the best image for linux on this architecture, or NULL. */
const struct oci_descriptor *platform_choose(const struct oci_index *index,
					     const char *architecture);
/* Lists the platforms of an index: "linux/arm64, linux/s390x". */
const char *platform_list(const struct oci_index *index, struct arena *a);

#endif
