/* sha256_test.c - the examples of FIPS 180-4, and a comparison with BearSSL. */
#include "core/base/sha256.h"

#include <bearssl.h>
#include <stdio.h>
#include <string.h>

#include "core/base/base.h"
#include "core/base/mem.h"
#include "core/base/rand.h"
#include "test/t.h"

static void
hex_of(const struct sha256 *s, char ret[2 * SHA256_LEN + 1])
{
	uint8_t sum[SHA256_LEN];

	sha256_get(s, sum);
	for (size_t i = 0; i < SHA256_LEN; i++)
		snprintf(ret + 2 * i, 3, "%02x", sum[i]);
}

T(known_digests)
{
	static const struct {
		const char *text, *hex;
	} rows[] = {
		{ "", "e3b0c44298fc1c149afbf4c8996fb924"
		      "27ae41e4649b934ca495991b7852b855" },
		{ "abc", "ba7816bf8f01cfea414140de5dae2223"
			 "b00361a396177a9cb410ff61f20015ad" },
		{ "abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq",
		  "248d6a61d20638b8e5c026930c3e6039"
		  "a33ce45964ff2167f6ecedd419db06c1" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char hex[2 * SHA256_LEN + 1];
		struct sha256 s;

		T_ROW(rows[i].text);
		sha256_init(&s);
		sha256_put(&s, rows[i].text, strlen(rows[i].text));
		hex_of(&s, hex);
		EQ_STR(hex, rows[i].hex);
	}
}

T(a_million_letters_in_pieces_of_any_length)
{
	char letters[1000], hex[2 * SHA256_LEN + 1];

	memset(letters, 'a', sizeof(letters));
	for (size_t piece = 1; piece <= sizeof(letters); piece += 37) {
		struct sha256 s;

		sha256_init(&s);
		for (size_t left = 1000000; left > 0;) {
			size_t n = min_u64(piece, left);

			sha256_put(&s, letters, n);
			left -= n;
		}
		hex_of(&s, hex);
		EQ_STR(hex, "cdc76e5c9914fb9281a1c7e284d73e67"
			    "f1809a48a497200e046d39ccc7112cd0");
	}
}

#define LEN_MAX (18 * SHA256_BLOCK_SIZE)

/* The data ends with its allocation, and has every alignment in turn. */
static bool
agrees_with_bearssl(size_t len, size_t split)
{
	size_t size = len + 1 + split % 32;
	uint8_t *block = mem_new(size), *p = block + size - len;
	uint8_t ours[SHA256_LEN], theirs[SHA256_LEN];
	uint64_t seed = len;
	br_sha256_context b;
	struct sha256 s;

	for (size_t i = 0; i < len; i++)
		p[i] = (uint8_t)rand_next(&seed);
	br_sha256_init(&b);
	br_sha256_update(&b, p, len);
	br_sha256_out(&b, theirs);
	sha256_init(&s);
	sha256_put(&s, p, split);
	sha256_put(&s, p + split, len - split);
	sha256_get(&s, ours);
	mem_free(block);
	return memcmp(ours, theirs, SHA256_LEN) == 0;
}

T(it_agrees_with_bearssl_at_all_lengths_and_splits)
{
	size_t wrong = 0;

	for (size_t n = 0; n <= LEN_MAX; n++) {
		wrong += !agrees_with_bearssl(n, 0);
		wrong += !agrees_with_bearssl(LEN_MAX, n);
	}
	for (size_t len = 0; len <= 2 * SHA256_BLOCK_SIZE + 1; len++)
		for (size_t split = 1; split <= len; split++)
			wrong += !agrees_with_bearssl(len, split);
	EQ(wrong, 0);
}

T(data_may_be_added_after_a_digest)
{
	char hex[2 * SHA256_LEN + 1];
	struct sha256 s;

	sha256_init(&s);
	sha256_put(&s, "a", 1);
	sha256_put(&s, NULL, 0);
	hex_of(&s, hex);
	sha256_put(&s, "bc", 2);
	hex_of(&s, hex);
	EQ_STR(hex, "ba7816bf8f01cfea414140de5dae2223"
		    "b00361a396177a9cb410ff61f20015ad");
}
