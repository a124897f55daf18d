/*
 * token.h - secrets that administrators copy between nodes: join tokens,
 * "SWMTKN-1-" with the digest of the root certificate and a secret, and unlock
 * keys, "SWMKEY-1-" with 32 bytes. Error messages never contain a part of them.
 */
#ifndef CORE_MODEL_TOKEN_H
#define CORE_MODEL_TOKEN_H

#include "core/base/base.h"
#include "core/base/err.h"

#define TOKEN_DIGEST_BYTES 32 /* SHA-256 of the root certificate's PEM */
#define TOKEN_SECRET_BYTES 16
#define TOKEN_DIGEST_TEXT 50 /* in digits of base 36 */
#define TOKEN_SECRET_TEXT 25
#define TOKEN_LEN (9 + TOKEN_DIGEST_TEXT + 1 + TOKEN_SECRET_TEXT)
#define UNLOCK_KEY_BYTES 32
#define UNLOCK_KEY_LEN (9 + 43)

/* Fails with -EINVAL if s is not a join token, and leaves ret_digest
 * unchanged. */
int token_read(const char *s, char ret_digest[TOKEN_DIGEST_TEXT + 1],
	       struct err *e);
/* digest has TOKEN_DIGEST_TEXT digits. */
void token_write(const char *digest, const uint8_t secret[TOKEN_SECRET_BYTES],
		 char ret[TOKEN_LEN + 1]);
void token_digest_write(const uint8_t digest[TOKEN_DIGEST_BYTES],
			char ret[TOKEN_DIGEST_TEXT + 1]);

/* Compares two secrets in a time that depends only on the length of given. NULL
 * and "" equal nothing, not even each other. */
bool token_same(const char *expected, const char *given);

int unlock_key_read(const char *s, uint8_t ret[UNLOCK_KEY_BYTES],
		    struct err *e);
void unlock_key_write(const uint8_t key[UNLOCK_KEY_BYTES],
		      char ret[UNLOCK_KEY_LEN + 1]);

/* The key of backups has the same form, with another prefix. */
#define RECOVERY_KEY_PREFIX "SWMREC-1-"
int recovery_key_read(const char *s, uint8_t ret[UNLOCK_KEY_BYTES],
		      struct err *e);
void recovery_key_write(const uint8_t key[UNLOCK_KEY_BYTES],
			char ret[UNLOCK_KEY_LEN + 1]);

#endif
