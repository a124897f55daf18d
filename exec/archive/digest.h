/* digest.h - SHA-256 of blobs and layers, and its text form. */
#ifndef EXEC_ARCHIVE_DIGEST_H
#define EXEC_ARCHIVE_DIGEST_H

#include "core/base/base.h"
#include "core/base/sha256.h"

#define DIGEST_HEX_LEN 64
#define DIGEST_PREFIX "sha256:"
#define DIGEST_TEXT_LEN (sizeof(DIGEST_PREFIX) - 1 + DIGEST_HEX_LEN)

struct digest {
	struct sha256 sha;
};

void digest_init(struct digest *d);
void digest_put(struct digest *d, const void *p, size_t len);
/* Writes 64 lower-case hex digits, NUL-terminated. More data may be added to d
 * afterwards. */
void digest_hex(const struct digest *d, char ret[DIGEST_HEX_LEN + 1]);
/* Hashes one piece of data; returns only the hex digits. */
void digest_of(const void *p, size_t len, char ret[DIGEST_HEX_LEN + 1]);

/* Returns whether s consists of exactly 64 lower-case hex digits. */
bool digest_is_hex(const char *s);
/* Returns the digits of "sha256:HEX", or NULL if s has another form. */
const char *digest_hex_part(const char *s);

#endif
