/* detach_keys_test.c - the keys are found wherever the input is cut. */
#include "exec/session/detach_keys.h"

#include <errno.h>

#include "core/base/buf.h"
#include "core/base/str.h"
#include "test/t.h"

T(keys_are_read_as_docker_writes_them)
{
	static const struct {
		const char *text, *keys; /* NULL: refused */
	} rows[] = {
		{ NULL, "\x10\x11" },
		{ "", "\x10\x11" },
		{ "ctrl-a", "\x01" },
		{ "ctrl-@,x", "\0x" },
		{ "ctrl-\\,a,b", "\x1c"
				 "ab" },
		{ "ctrl-", NULL },
		{ "ctrl-1", NULL },
		{ "a,,b", NULL },
		{ "ab", NULL },
		{ "a,", NULL },
		{ "a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a,a", NULL },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct detach_keys k;
		struct err e;
		int r = detach_keys_read(rows[i].text, &k, &e);

		T_ROW(rows[i].text == NULL ? "none" : rows[i].text);
		EQ(r, rows[i].keys == NULL ? -EINVAL : 0);
		if (r == 0)
			EQ(memcmp(k.keys, rows[i].keys, k.count), 0);
	}
}

/* Passes the text in pieces of the given length. Returns true if the user
 * left. */
static bool
type(const char *text, size_t piece, struct buf *ret)
{
	struct detach_keys k;
	bool left = false;
	struct err e;

	EQ(detach_keys_read("a,b", &k, &e), 0);
	for (size_t at = 0; at < strlen(text) && !left; at += piece) {
		char room[64 + DETACH_KEYS_MAX];
		size_t len = min_u64(piece, strlen(text) - at);

		memcpy(room, text + at, len);
		left = detach_keys_take(&k, room, &len);
		buf_put(ret, room, len);
	}
	return left;
}

T(the_user_leaves_by_them_and_other_input_passes)
{
	static const struct {
		const char *typed, *passed;
		bool leaves;
	} rows[] = {
		{ "hello", "hello", false }, { "xab", "x", true },
		{ "aab", "a", true },	     { "acab", "ac", true },
		{ "xaxb", "xaxb", false },   { "aaac", "aaac", false },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		for (size_t piece = 1; piece < 6; piece++) {
			struct buf got = { 0 };

			T_ROW(rows[i].typed);
			EQ(type(rows[i].typed, piece, &got), rows[i].leaves);
			EQ_STR(buf_cstr(&got), rows[i].passed);
			buf_fini(&got);
		}
}
