/*
 * sha256.h - SHA-256 (FIPS 180-4) for large data: uses the processor's SHA
 * instructions where it has them, and otherwise vector instructions. Not
 * written for secrets.
 */
#ifndef CORE_SHA256_H
#define CORE_SHA256_H

#include <stddef.h>
#include <stdint.h>

#define SHA256_LEN 32
#define SHA256_BLOCK 64

struct sha256 {
	uint32_t state[8];
	uint64_t len;
	uint8_t block[SHA256_BLOCK]; /* an incomplete block */
};

void sha256_init(struct sha256 *s);
void sha256_put(struct sha256 *s, const void *p, size_t len);
/* Returns the digest of the data so far. More data may be added afterwards. */
void sha256_get(const struct sha256 *s, uint8_t ret[SHA256_LEN]);

/* From the slowest to the fastest. */
enum sha256_way {
	SHA256_VECTORS, /* those that all processors have: SSE2, NEON */
	SHA256_AVX2,
	SHA256_AVX512,
	SHA256_INSTRUCTIONS,
	SHA256_WAYS,
};

/* For tests and benchmarks: selects the fastest implementation that the
 * processor supports, up to most. Returns the selected one. */
enum sha256_way sha256_choose(enum sha256_way most);

#endif
