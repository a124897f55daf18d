/* load_lines_test.c - a loader's lines mean the same, wherever they are cut. */
#include "exec/image/load/load_lines.h"

#include <stdlib.h>
#include <string.h>

#include "core/protocol/sharing.h"
#include "test/t.h"

#define LAYER(id, size)                                                        \
	"{\"status\":\"Pulling fs layer\",\"progressDetail\":{},\"id\":\"" id  \
	"\",\"size\":" size "}\r\n"
#define GOT(id, current, total)                                                \
	"{\"status\":\"Downloading\",\"progressDetail\":{\"current\":" current \
	",\"total\":" total "},\"id\":\"" id "\"}\r\n"
#define STATUS(id, status)                                                     \
	"{\"status\":\"" status "\",\"progressDetail\":{},\"id\":\"" id        \
	"\"}\r\n"
#define A "aaaaaaaaaaaa"
#define B "bbbbbbbbbbbb"

static const struct {
	const char *lines, *text, *error;
} rows[] = {
	{ "", "", "" },
	{ STATUS("latest", "Pulling from box"), "", "" },
	{ LAYER(A, "100000000") LAYER(B, "20000000"), "0 of 120 MB", "" },
	{ LAYER(A, "100000000") LAYER(B, "20000000")
		  GOT(A, "43999999", "100000000"),
	  "43 of 120 MB", "" },
	{ LAYER(A, "100000000") LAYER(B, "20000000") GOT(A, "43", "100000000")
		  GOT(B, "20000000", "20000000") STATUS(A, "Pull complete"),
	  "120 of 120 MB", "" },
	{ LAYER(A, "1") STATUS(B, "Already exists"), "0 of 1 MB", "" },
	{ GOT(A, "9000000", "8000000"), "8 of 8 MB", "" },
	{ GOT(A, "9000000", "-8000000"), "", "" },
	{ "no JSON\n{}\n\n" LAYER(A, "2000000"), "0 of 2 MB", "" },
	{ LAYER(A, "2000000") "{\"errorDetail\":{\"message\":\"x\"},"
			      "\"error\":\"no such layer\"}\r\n",
	  "0 of 2 MB", "no such layer" },
	{ "{\"error\":\"half a line", "", "" },
	{ STATUS("1", SHARE_WAITS), "once another node has it", "" },
	{ STATUS("1", SHARE_WAITS) LAYER(A, "2000000"), "0 of 2 MB", "" },
};

T(lines_may_be_cut_anywhere)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		size_t len = strlen(rows[i].lines);

		for (size_t cut = 0; cut <= len; cut++) {
			struct load_lines l = { 0 };
			char text[LOAD_TEXT_MAX];

			T_ROW(rows[i].lines);
			load_lines_take(&l, rows[i].lines, cut);
			load_lines_take(&l, rows[i].lines + cut, len - cut);
			load_lines_text(&l, text);
			EQ_STR(text, rows[i].text);
			EQ_STR(l.error, rows[i].error);
			load_lines_fini(&l);
		}
	}
}

T(a_line_that_is_too_long_is_skipped)
{
	static const char error[] = "{\"error\":\"next\"}\n";
	char *x = malloc(70000);
	struct load_lines l = { 0 };

	OK(x != NULL);
	memset(x, 'x', 70000);
	load_lines_take(&l, "{\"error\":\"", 10);
	load_lines_take(&l, x, 70000);
	load_lines_take(&l, "\"}\n", 3);
	EQ_STR(l.error, "");
	load_lines_take(&l, error, strlen(error));
	EQ_STR(l.error, "next");
	load_lines_fini(&l);
	free(x);
}
