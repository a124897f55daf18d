/* text_test.c - the same text as saved by various editors. */
#include "core/base/text.h"

#include <string.h>

#include "test/t.h"

struct row {
	const char *name, *bytes;
	size_t len;
	const char *want; /* the text or the error message */
};

#define ROW(name, bytes, want)                                                 \
	{                                                                      \
		name, bytes, sizeof(bytes) - 1, want                           \
	}

static void
check_rows(const struct row *rows, size_t count, int want_rc)
{
	for (size_t i = 0; i < count; i++) {
		struct err e = { 0 };
		char *text = NULL;
		struct arena a;
		int rc;

		arena_init(&a);
		T_ROW(rows[i].name);
		rc = text_decode("f", rows[i].bytes, rows[i].len, &a, &text,
				 &e);
		EQ(rc, want_rc);
		EQ_STR(rc == 0 ? text : e.msg, rows[i].want);
		arena_fini(&a);
	}
}

T(all_encodings_give_the_same_text)
{
	static const struct row rows[] = {
		ROW("plain", "A=1\nB=\xc3\xa4\n", "A=1\nB=\xc3\xa4\n"),
		ROW("no last newline", "A=1\nB=2", "A=1\nB=2"),
		ROW("CRLF", "A=1\r\nB=2\r\n", "A=1\nB=2\n"),
		ROW("CRLF, cut", "A=1\r\nB=2\r", "A=1\nB=2"),
		ROW("one line of CRLF, cut", "A=1\r", "A=1"),
		ROW("CR in a line", "A=1\r2\n", "A=1\r2\n"),
		ROW("a mark",
		    "\xef\xbb\xbf"
		    "A=1\n",
		    "A=1\n"),
		ROW("joined files",
		    "A=1\n\xef\xbb\xbf"
		    "B=2\n",
		    "A=1\nB=2\n"),
		ROW("a mark in a line", "A=\xef\xbb\xbf\n", "A=\xef\xbb\xbf\n"),
		ROW("UTF-16, low byte first",
		    "\xff\xfe"
		    "A\0=\0\xe4\0\r\0\n\0",
		    "A=\xc3\xa4\n"),
		ROW("UTF-16, high byte first", "\xfe\xff\0A\0=\x20\xac\0\n",
		    "A=\xe2\x82\xac\n"),
		ROW("UTF-16, a pair", "\xff\xfe\x3d\xd8\x00\xde",
		    "\xf0\x9f\x98\x80"),
		ROW("only a mark", "\xff\xfe", ""),
		ROW("empty", "", ""),
	};

	check_rows(rows, ARRAY_LEN(rows), 0);
}

T(invalid_text_is_refused_with_its_line)
{
	static const struct row rows[] = {
		ROW("Latin-1", "A=1\nB=\xe4\n",
		    "f:2: not UTF-8: save the file as UTF-8"),
		ROW("a NUL", "A=1\r\n\r\nB\0\n",
		    "f:3: a NUL byte: save the file as UTF-8"),
		ROW("CR", "A=1\rB=2\r",
		    "f:1: lines end with CR alone: save the file with LF or "
		    "CR LF line endings"),
		ROW("UTF-16 that is cut",
		    "\xff\xfe"
		    "A\0\n\0B",
		    "f:2: an incomplete UTF-16 character"),
		ROW("half a pair",
		    "\xff\xfe\x3d\xd8"
		    "A\0",
		    "f:1: an incomplete UTF-16 character"),
		ROW("half a pair at the end", "\xff\xfe\x3d\xd8",
		    "f:1: an incomplete UTF-16 character"),
		ROW("the second half alone",
		    "\xff\xfe\x00\xde"
		    "A\0",
		    "f:1: an incomplete UTF-16 character"),
	};

	check_rows(rows, ARRAY_LEN(rows), -22);
}
