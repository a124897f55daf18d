/*
 * text.h - manifests, indexes and configurations, which are read from a
 * registry as a whole, and their digests.
 */
#ifndef NET_REGISTRY_TEXT_H
#define NET_REGISTRY_TEXT_H

#include "core/base/sha256.h"
#include "net/registry/registry_impl.h"

struct text {
	const char *p;
	size_t len;
	const char *digest; /* sha256:HEX */
	const char *media_type;
};

/* These texts need not be read from r again. */
void text_know(struct registry *r, const struct strings *texts);
/* Reads a text, whose media type stays unset. Fails with -EBADMSG if digest is
 * given and the text has another one. */
int text_read(struct registry *r, const struct session_ask *ask,
	      const char *digest, struct text *ret, struct err *e);
/* Reads a manifest or index by tag or digest. An index has manifests. If the
 * tag has the expected digest, ret->p may be NULL. */
int manifest_read(struct registry *r, const char *reference, const char *digest,
		  struct text *ret, struct oci_index *ret_index, struct err *e);

/* Returns the part after "sha256:", or NULL if it is not such a digest. */
const char *sha256_hex(const char *digest);
const char *sha256_text(const struct sha256 *sha, struct arena *a);
int sha256_check(const char *want, const char *got, struct err *e);
/* Checks the digest and the size. */
int descriptor_check(const struct oci_descriptor *d, struct err *e);

#endif
