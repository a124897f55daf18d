/* log_excerpt_test.c - the lines that are shown with a task's failure. */
#include "core/model/stack/log_excerpt.h"

#include "core/base/arena.h"
#include "test/t.h"

static void
repeat(struct strings *log, struct arena *a, const char *line, int count)
{
	for (int i = 0; i < count; i++)
		*array_push(log, a) = line;
}

T(a_stack_trace_does_not_displace_its_error)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings log = { 0 }, shown;

	EQ(log_excerpt(&log).count, 0);
	repeat(&log, &a, "GET / 200", 30);
	EQ(log_excerpt(&log).count, LOG_EXCERPT_ENTRIES);
	repeat(&log, &a, "Error: Cannot find module 'express'", 1);
	repeat(&log, &a, "    at Module._load (node:internal/loader:986)", 10);
	repeat(&log, &a, "\tcode: 'MODULE_NOT_FOUND',", 2);
	repeat(&log, &a, "}", 1);
	repeat(&log, &a, "", 1);
	repeat(&log, &a, "Node.js v20.20.2", 1);
	shown = log_excerpt(&log);
	EQ(shown.count, LOG_EXCERPT_ENTRIES + 12);
	EQ_STR(shown.v[6], "Error: Cannot find module 'express'");
	EQ_STR(shown.v[shown.count - 1], "Node.js v20.20.2");
}

T(an_excerpt_is_bounded)
{
	owned(arena_fini) struct arena a = { 0 };
	struct strings log = { 0 };

	repeat(&log, &a, " a", 100);
	EQ(log_excerpt(&log).count, LOG_EXCERPT_LINES_MAX);
	repeat(&log, &a, arena_printf(&a, "%200s", "a"), 100);
	EQ(log_excerpt(&log).count, LOG_EXCERPT_BYTES_MAX / 200);
	repeat(&log, &a, arena_printf(&a, "%5000s", "a"), 100);
	EQ(log_excerpt(&log).count, LOG_EXCERPT_ENTRIES);
}
