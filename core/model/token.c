/* token.c - see token.h. */
#include "core/model/token.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/base/mem.h"

#define TOKEN_PREFIX "SWMTKN-1-"
#define FIPS_PREFIX "SWMTKN-2-"
#define KEY_PREFIX "SWMKEY-1-"
_Static_assert(sizeof(RECOVERY_KEY_PREFIX) == sizeof(KEY_PREFIX), "one length");
#define DIGITS "0123456789abcdefghijklmnopqrstuvwxyz"

/* Writes the big-endian number at p in base 36 with exactly count digits and a
 * NUL byte. */
static void
base36_write(const uint8_t *p, size_t len, char *ret, size_t count)
{
	uint8_t n[TOKEN_DIGEST_BYTES];

	check(len <= sizeof(n));
	memcpy(n, p, len);
	for (size_t d = count; d > 0; d--) {
		unsigned rest = 0;

		for (size_t i = 0; i < len; i++) {
			rest = rest << 8 | n[i];
			n[i] = (uint8_t)(rest / 36);
			rest %= 36;
		}
		ret[d - 1] = DIGITS[rest];
	}
	for (size_t i = 0; i < len; i++)
		check(n[i] == 0);
	ret[count] = '\0';
}

/* Returns whether count digits in base 36 fit in len bytes. */
static bool
base36_fits(const char *s, size_t count, size_t len)
{
	uint8_t n[TOKEN_DIGEST_BYTES] = { 0 };

	check(len <= sizeof(n));
	for (size_t d = 0; d < count; d++) {
		unsigned carry = (unsigned)(strchr(DIGITS, s[d]) - DIGITS);

		for (size_t i = len; i > 0; i--) {
			carry += n[i - 1] * 36U;
			n[i - 1] = (uint8_t)carry;
			carry >>= 8;
		}
		if (carry != 0)
			return false;
	}
	return true;
}

static bool
part_valid(const char *s, size_t count, size_t bytes)
{
	return strspn(s, DIGITS) == count && base36_fits(s, count, bytes);
}

int
token_read(const char *s, char ret_digest[TOKEN_DIGEST_TEXT + 1], struct err *e)
{
	const char *digest, *secret;

	if (s != NULL && str_starts(s, FIPS_PREFIX))
		return err_set(e, -EINVAL,
			       "invalid join token: it belongs to a cluster in "
			       "FIPS mode, which swarm does not support");
	if (s == NULL || !str_starts(s, TOKEN_PREFIX))
		return err_set(e, -EINVAL,
			       "invalid join token: it does not begin "
			       "with " TOKEN_PREFIX
			       "; copy what 'swarm join-token' "
			       "prints on a manager");
	digest = s + strlen(TOKEN_PREFIX);
	secret = digest + TOKEN_DIGEST_TEXT + 1;
	if (strnlen(s, TOKEN_LEN + 1) != TOKEN_LEN || secret[-1] != '-')
		return err_set(e, -EINVAL,
			       "invalid join token: it has to be %d characters "
			       "long, in four parts; copy the whole of it",
			       TOKEN_LEN);
	if (!part_valid(digest, TOKEN_DIGEST_TEXT, TOKEN_DIGEST_BYTES) ||
	    !part_valid(secret, TOKEN_SECRET_TEXT, TOKEN_SECRET_BYTES))
		return err_set(e, -EINVAL,
			       "invalid join token: a character in it is "
			       "wrong; copy it again");
	memcpy(ret_digest, digest, TOKEN_DIGEST_TEXT);
	ret_digest[TOKEN_DIGEST_TEXT] = '\0';
	return 0;
}

void
token_digest_write(const uint8_t digest[TOKEN_DIGEST_BYTES],
		   char ret[TOKEN_DIGEST_TEXT + 1])
{
	base36_write(digest, TOKEN_DIGEST_BYTES, ret, TOKEN_DIGEST_TEXT);
}

void
token_write(const char *digest, const uint8_t secret[TOKEN_SECRET_BYTES],
	    char ret[TOKEN_LEN + 1])
{
	char text[TOKEN_SECRET_TEXT + 1];

	check(strlen(digest) == TOKEN_DIGEST_TEXT);
	base36_write(secret, TOKEN_SECRET_BYTES, text, TOKEN_SECRET_TEXT);
	(void)snprintf(ret, TOKEN_LEN + 1, TOKEN_PREFIX "%s-%s", digest, text);
	check(strlen(ret) == TOKEN_LEN);
}

/* The length of a token is not secret. */
bool
token_same(const char *expected, const char *given)
{
	return !str_empty(expected) && given != NULL &&
	       strlen(expected) == strlen(given) &&
	       mem_same_secret(expected, given, strlen(given));
}

static int
digit64(char c)
{
	if (c >= 'A' && c <= 'Z')
		return c - 'A';
	if (c >= 'a' && c <= 'z')
		return c - 'a' + 26;
	if (c >= '0' && c <= '9')
		return c - '0' + 52;
	return c == '+' ? 62 : c == '/' ? 63 : -1;
}

static int
key_read(const char *what, const char *prefix, const char *s,
	 uint8_t ret[UNLOCK_KEY_BYTES], struct err *e)
{
	uint8_t key[UNLOCK_KEY_BYTES + 1];
	uint32_t bits = 0;
	size_t len = 0;
	int have = 0;

	if (s == NULL || !str_starts(s, prefix) ||
	    strnlen(s, UNLOCK_KEY_LEN + 1) != UNLOCK_KEY_LEN)
		return err_set(e, -EINVAL,
			       "invalid key string: %s begins with %s and is "
			       "%d characters long",
			       what, prefix, UNLOCK_KEY_LEN);
	for (const char *c = s + strlen(KEY_PREFIX); *c != '\0'; c++) {
		int v = digit64(*c);

		if (v < 0)
			return err_set(e, -EINVAL,
				       "invalid key string: a character in it "
				       "is wrong; copy it again");
		bits = bits << 6 | (uint32_t)v;
		have += 6;
		if (have >= 8) {
			have -= 8;
			key[len++] = (uint8_t)(bits >> have);
		}
	}
	check(len == UNLOCK_KEY_BYTES);
	/* 43 digits have two bits more than the key; they must be zero. */
	if ((bits & (BIT(have) - 1)) != 0)
		return err_set(e, -EINVAL,
			       "invalid key string: its last character is "
			       "wrong; copy it again");
	memcpy(ret, key, UNLOCK_KEY_BYTES);
	return 0;
}

static void
key_write(const char *prefix, const uint8_t key[UNLOCK_KEY_BYTES],
	  char ret[UNLOCK_KEY_LEN + 1])
{
	static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdef"
				     "ghijklmnopqrstuvwxyz0123456789+/";
	size_t at = strlen(KEY_PREFIX);
	uint32_t bits = 0;
	int have = 0;

	memcpy(ret, prefix, at);
	for (size_t i = 0; i < UNLOCK_KEY_BYTES; i++) {
		bits = bits << 8 | key[i];
		for (have += 8; have >= 6;) {
			have -= 6;
			ret[at++] = digits[bits >> have & 63];
		}
	}
	ret[at++] = digits[bits << (6 - have) & 63];
	check(at == UNLOCK_KEY_LEN);
	ret[at] = '\0';
}

int
unlock_key_read(const char *s, uint8_t ret[UNLOCK_KEY_BYTES], struct err *e)
{
	return key_read("an unlock key", KEY_PREFIX, s, ret, e);
}

void
unlock_key_write(const uint8_t key[UNLOCK_KEY_BYTES],
		 char ret[UNLOCK_KEY_LEN + 1])
{
	key_write(KEY_PREFIX, key, ret);
}

int
recovery_key_read(const char *s, uint8_t ret[UNLOCK_KEY_BYTES], struct err *e)
{
	return key_read("a recovery key", RECOVERY_KEY_PREFIX, s, ret, e);
}

void
recovery_key_write(const uint8_t key[UNLOCK_KEY_BYTES],
		   char ret[UNLOCK_KEY_LEN + 1])
{
	key_write(RECOVERY_KEY_PREFIX, key, ret);
}
