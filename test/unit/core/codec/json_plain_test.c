/* json_plain_test.c - the fast path never disagrees with jansson. */
#include "core/codec/json_plain.h"

#include <string.h>

#include "core/base/mem.h"
#include "test/t.h"

static const char sample[] = "{\"a\": [1,-2.5e3,true,null,\"\",[],{}],\"b\":0,"
			     "\"c\":{\"d\":\"\\n\xc3\xa4\"},\"b\":\"x y\"}\n";

/* Returns whether the fast path takes the text. */
static bool
compare(const char *text, size_t len)
{
	char *exact = mem_dup(text, len);
	json_t *got = json_plain_load(exact, len);
	json_t *want = json_loadb(exact, len, 0, NULL);
	const bool is_taken = got != NULL;

	OK(!is_taken || json_equal(got, want));
	json_decref(got);
	json_decref(want);
	mem_free(exact);
	return is_taken;
}

T(only_a_whole_text_is_taken)
{
	for (size_t len = 0; len <= strlen(sample); len++)
		EQ(compare(sample, len), len >= strlen(sample) - 1);
}

T(no_changed_byte_makes_it_disagree)
{
	char text[sizeof(sample)];

	for (size_t i = 0; i < 256 * strlen(sample); i++) {
		memcpy(text, sample, sizeof(text));
		text[i / 256] = (char)i;
		(void)compare(text, strlen(sample));
	}
}
