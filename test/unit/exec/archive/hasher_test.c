/* hasher_test.c - the thread computes what digest_of() computes. */
#include "exec/archive/hasher.h"

#include "core/base/mem.h"
#include "core/base/rand.h"
#include "test/t.h"

#define SLOT 131072 /* as in hasher.c, which has 8 of them */
#define DATA_LEN (20 * SLOT + 5)

static void
compare(const char *data, size_t len, size_t piece)
{
	char got[DIGEST_HEX_LEN + 1], want[DIGEST_HEX_LEN + 1];
	struct hasher *h = hasher_new();

	hasher_put(h, NULL, 0);
	for (size_t at = 0; at < len; at += piece)
		hasher_put(h, data + at, min_u64(piece, len - at));
	hasher_end(h, got);
	digest_of(data, len, want);
	EQ_STR(got, want);
}

T(a_stream_may_end_anywhere_in_the_ring)
{
	static const size_t lens[] = { 0,	 1,	   SLOT - 1, SLOT,
				       SLOT + 1, 8 * SLOT, DATA_LEN };
	char *data = mem_new(DATA_LEN);
	uint64_t seed = 1;

	for (size_t i = 0; i < DATA_LEN; i++)
		data[i] = (char)rand_next(&seed);
	for (size_t i = 0; i < ARRAY_LEN(lens); i++) {
		compare(data, lens[i], 1000);
		compare(data, lens[i], DATA_LEN);
	}
	mem_free(data);
}
