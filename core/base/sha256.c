/* sha256.c - hashes with SHA-256; see sha256.h. */
#include "core/base/sha256.h"

void
sha256_init(struct sha256 *s)
{
	nettle_sha256_init(&s->nettle);
}

void
sha256_put(struct sha256 *s, const void *p, size_t len)
{
	if (len > 0) /* Nettle 3.8 would pass a NULL to memcpy() */
		nettle_sha256_update(&s->nettle, len, p);
}

void
sha256_get(const struct sha256 *s, uint8_t ret[SHA256_LEN])
{
	struct sha256_ctx copy = s->nettle; /* the digest resets it */

	nettle_sha256_digest(&copy, SHA256_LEN, ret);
}
