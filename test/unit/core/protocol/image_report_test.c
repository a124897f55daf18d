/* image_report_test.c - the lines for Docker's client, and the sum of a pull.
 */
#include "core/protocol/image_report.h"

#include "test/t.h"

#define A "sha256:aaaaaaaaaaaaaaaa"
#define B "sha256:bbbbbbbbbbbbbbbb"
#define MB 1000000
#define LAYER(what, layer, got, all)                                           \
	{                                                                      \
		.news = NEWS_##what, .id = (layer), .done = (got),             \
		.size = (all)                                                  \
	}

T(each_report_has_the_line_that_docker_writes)
{
	static const struct {
		struct image_report report;
		const char *line;
	} rows[] = {
		{ { .news = NEWS_STATUS, .text = "a \"b\"" },
		  "{\"status\":\"a \\\"b\\\"\"}\r\n" },
		{ LAYER(DOWNLOADING, A, 1, 2),
		  "{\"status\":\"Downloading\",\"progressDetail\":{\"current\":"
		  "1,\"total\":2},\"id\":\"aaaaaaaaaaaa\"}\r\n" },
		{ LAYER(PULLED, A, 0, 0), "{\"status\":\"Pull "
					  "complete\",\"progressDetail\":{},"
					  "\"id\":\"aaaaaaaaaaaa\"}\r\n" },
		{ { .news = NEWS_LOADED, .id = A },
		  "{\"stream\":\"Loaded image ID: " A "\\n\"}\r\n" },
		{ { .news = NEWS_FAILED, .text = "no", .status = 404 },
		  "{\"errorDetail\":{\"code\":404,\"message\":\"no\"},"
		  "\"error\":\"no\"}\r\n" },
		/* A process that was taken over may leave out anything. */
		{ { .news = NEWS_PUSHED },
		  "{\"progressDetail\":{},\"aux\":{\"Tag\":\"\",\"Digest\":"
		  "\"\",\"Size\":0}}\r\n" },
		{ { .news = NEWS_ASKS }, "" },
		{ { .news = 0 }, "" },
	};

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct buf line = { 0 };

		image_report_put(&rows[i].report, &line);
		EQ_STR(buf_cstr(&line), rows[i].line);
		buf_fini(&line);
	}
}

T(the_layers_of_a_pull_add_up)
{
	static const struct {
		struct image_report report;
		const char *text; /* NULL: as before */
	} rows[] = {
		{ { .news = NEWS_STATUS, .id = "latest" }, NULL },
		{ { .news = NEWS_WAITS }, "once another node has it" },
		{ LAYER(PLANNED, A, 0, 100 * MB), "0 of 100 MB" },
		{ LAYER(PLANNED, B, 0, 20 * MB), "0 of 120 MB" },
		{ LAYER(DOWNLOADING, A, 44 * MB - 1, 100 * MB),
		  "43 of 120 MB" },
		{ LAYER(DOWNLOADING, A, 44 * MB - 1, 100 * MB), NULL },
		{ LAYER(DOWNLOADING, B, 99 * MB, 20 * MB), "63 of 120 MB" },
		{ LAYER(PULLED, A, 0, 0), "120 of 120 MB" },
	};
	struct pull_progress p = { 0 };

	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		EQ(pull_progress_add(&p, &rows[i].report),
		   rows[i].text != NULL);
		if (rows[i].text != NULL)
			EQ_STR(p.text, rows[i].text);
	}
	pull_progress_fini(&p);
}
