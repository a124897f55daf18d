/*
 * sha256.h - SHA-256 (FIPS 180-4) by Nettle, which uses the processor's SHA
 * instructions where it has them.
 */
#ifndef CORE_SHA256_H
#define CORE_SHA256_H

#include <nettle/sha2.h>
#include <stddef.h>
#include <stdint.h>

#undef sha256_init /* Nettle's alias of nettle_sha256_init() */

#define SHA256_LEN 32

struct sha256 {
	struct sha256_ctx nettle;
};

void sha256_init(struct sha256 *s);
/* p may be NULL if len is 0. */
void sha256_put(struct sha256 *s, const void *p, size_t len);
/* Returns the digest of the data so far. More data may be added afterwards. */
void sha256_get(const struct sha256 *s, uint8_t ret[SHA256_LEN]);

#endif
