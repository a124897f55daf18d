/* calendar_fuzz.c - a schedule on the first line, then a zone's file or rule:
 * due times go forward. */
#include <string.h>

#include "core/base/check.h"
#include "core/calendar/cron.h"

#define NOW_S INT64_C(1774700000) /* shortly before clocks change in Europe */

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	const uint8_t *end = len > 0 ? memchr(p, '\n', len) : NULL;
	owned(arena_fini) struct arena a = { 0 };
	char text[TIME_TEXT_MAX];
	struct zone z = { 0 };
	int64_t at_s = NOW_S;
	struct bytes rest;
	struct cron c;
	struct err e;

	if (end == NULL)
		return 0;
	rest = (struct bytes){ end + 1, len - (size_t)(end + 1 - p) };
	if (zone_read(rest, NOW_S, &a, &z, &e) < 0)
		z.rule = arena_strndup(&a, (const char *)rest.p, rest.len);
	if (cron_parse(arena_strndup(&a, (const char *)p, (size_t)(end - p)),
		       &c, &e) < 0)
		return 0;
	for (int i = 0; i < 4; i++) {
		int64_t next_s = cron_next(&c, &z, at_s);

		if (next_s == CRON_NEVER)
			break;
		check(next_s > at_s);
		check(cron_last(&c, &z, next_s, next_s) == next_s);
		zone_format(&z, next_s, text);
		at_s = next_s;
	}
	return 0;
}
