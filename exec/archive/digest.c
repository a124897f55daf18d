/* digest.c - computes and parses SHA-256 digests; see digest.h. */
#include "exec/archive/digest.h"

#include <string.h>

#include "core/base/str.h"

void
digest_init(struct digest *d)
{
	sha256_init(&d->sha);
}

void
digest_put(struct digest *d, const void *p, size_t len)
{
	sha256_put(&d->sha, p, len);
}

void
digest_hex(const struct digest *d, char ret[DIGEST_HEX_LEN + 1])
{
	unsigned char raw[SHA256_LEN];

	sha256_get(&d->sha, raw);
	str_hex(raw, sizeof(raw), ret);
}

void
digest_of(const void *p, size_t len, char ret[DIGEST_HEX_LEN + 1])
{
	struct digest d;

	digest_init(&d);
	digest_put(&d, p, len);
	digest_hex(&d, ret);
}

bool
digest_is_hex(const char *s)
{
	return s != NULL && strlen(s) == DIGEST_HEX_LEN &&
	       strspn(s, "0123456789abcdef") == DIGEST_HEX_LEN;
}

const char *
digest_hex_part(const char *s)
{
	size_t prefix = sizeof(DIGEST_PREFIX) - 1;

	if (s == NULL || strncmp(s, DIGEST_PREFIX, prefix) != 0)
		return NULL;
	return digest_is_hex(s + prefix) ? s + prefix : NULL;
}
