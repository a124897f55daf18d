/* cron_test.c - schedules: how they are read, and when they are due. */
#include "core/calendar/cron.h"

#include "core/base/buf.h"
#include "core/base/date.h"
#include "test/t.h"

static const struct zone berlin = { .rule = "CET-1CEST,M3.5.0,M10.5.0/3" };
static const struct zone santiago = {
	.rule = "<-04>4<-03>,M9.1.6/24,M4.1.6/24"
};

static int64_t
seconds_of(const char *text)
{
	int64_t ns = 0;

	OK(time_parse(text, &ns));
	return ns / NS_PER_S;
}

static const struct {
	const char *text;
	const struct zone *zone;
	const char *after, *due;
} rows[] = {
	{ "30 2 * * *", NULL, "2026-01-01T02:30:00Z",
	  "2026-01-02T02:30:00Z 2026-01-03T02:30:00Z" },
	{ " */20\t9-10 * * MON-fri\n", NULL, "2026-01-02T10:30:00Z",
	  "2026-01-02T10:40:00Z 2026-01-05T09:00:00Z" },
	{ "15,45 * * * * ?", NULL, "2026-01-01T23:59:15Z",
	  "2026-01-01T23:59:45Z 2026-01-02T00:00:15Z" },
	{ "0 0 29 February *", NULL, "2093-01-01T00:00:00Z",
	  "2096-02-29T00:00:00Z 2104-02-29T00:00:00Z" },
	{ "0 0 31 * *", NULL, "2026-01-31T00:00:00Z",
	  "2026-03-31T00:00:00Z 2026-05-31T00:00:00Z" },
	{ "0 0 13 * 5", NULL, "2026-01-08T00:00:00Z",
	  "2026-01-09T00:00:00Z 2026-01-13T00:00:00Z" },
	{ "0 0 * * sat-sun", NULL, "2026-01-01T00:00:00Z",
	  "2026-01-03T00:00:00Z 2026-01-04T00:00:00Z" },
	{ "0 0 * * 7", NULL, "2026-01-01T00:00:00Z",
	  "2026-01-04T00:00:00Z 2026-01-11T00:00:00Z" },
	{ "0 13 * * 1-5", NULL, "2022-08-19T13:00:00Z",
	  "2022-08-22T13:00:00Z 2022-08-23T13:00:00Z" },
	{ "0 0 * * 1-5", NULL, "2019-02-03T00:00:00Z",
	  "2019-02-04T00:00:00Z 2019-02-05T00:00:00Z" },
	{ "*/5 1-6 * 3 2-4", NULL, "2021-02-24T09:21:46Z",
	  "2021-03-02T01:00:00Z 2021-03-02T01:05:00Z" },
	{ "0 6 * * 2", NULL, "2015-11-27T15:15:00Z",
	  "2015-12-01T06:00:00Z 2015-12-08T06:00:00Z" },
	{ "0 * * * * 4", NULL, "2024-12-30T01:44:38Z",
	  "2025-01-02T00:00:00Z 2025-01-02T00:01:00Z" },
	{ "50/5 0 * * *", NULL, "2026-01-01T00:50:00Z",
	  "2026-01-01T00:55:00Z 2026-01-02T00:50:00Z" },
	{ "@weekly", NULL, "2026-01-01T00:00:00Z",
	  "2026-01-04T00:00:00Z 2026-01-11T00:00:00Z" },
	{ "@every 1m30s", NULL, "2026-01-01T00:00:00Z",
	  "2026-01-01T00:01:30Z 2026-01-01T00:03:00Z" },
	/* A time in the gap, and a time that comes twice. */
	{ "30 2 * * *", &berlin, "2026-03-28T12:00:00Z",
	  "2026-03-29T03:00:00+02:00 2026-03-30T02:30:00+02:00" },
	{ "30 2 * * *", &berlin, "2026-10-24T12:00:00Z",
	  "2026-10-25T02:30:00+02:00 2026-10-26T02:30:00+01:00" },
	{ "*/15 2,3 * * *", &berlin, "2026-03-28T12:00:00Z",
	  "2026-03-29T03:00:00+02:00 2026-03-29T03:15:00+02:00" },
	{ "*/15 2,3 * * *", &berlin, "2026-10-25T02:40:00+02:00",
	  "2026-10-25T02:45:00+02:00 2026-10-25T03:00:00+01:00" },
	{ "30 2 * * *", &berlin, "2026-10-25T02:10:00+01:00",
	  "2026-10-26T02:30:00+01:00 2026-10-27T02:30:00+01:00" },
	{ "@daily", &santiago, "2026-09-05T12:00:00Z",
	  "2026-09-06T01:00:00-03:00 2026-09-07T00:00:00-03:00" },
	/* All hours follow real time. */
	{ "30 * * * *", &berlin, "2026-03-29T01:00:00+01:00",
	  "2026-03-29T01:30:00+01:00 2026-03-29T03:30:00+02:00" },
	{ "30 * * * *", &berlin, "2026-10-25T02:00:00+02:00",
	  "2026-10-25T02:30:00+02:00 2026-10-25T02:30:00+01:00" },
};

T(a_schedule_is_due_at_its_times)
{
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char first[TIME_TEXT_MAX], second[TIME_TEXT_MAX];
		owned(buf_fini) struct buf both = { 0 };
		const struct zone *z = rows[i].zone;
		int64_t first_s, second_s;
		struct cron c;
		struct err e;

		T_ROW(rows[i].due);
		EQ(cron_parse(rows[i].text, &c, &e), 0);
		first_s = cron_next(&c, z, seconds_of(rows[i].after));
		second_s = cron_next(&c, z, first_s);
		zone_format(z, first_s, first);
		zone_format(z, second_s, second);
		buf_printf(&both, "%s %s", first, second);
		EQ_STR(buf_cstr(&both), rows[i].due);
		EQ(cron_last(&c, z, first_s, second_s - 1), first_s);
		EQ(cron_last(&c, z, first_s, second_s), second_s);
	}
}

T(a_wrong_schedule_is_refused_with_its_field)
{
	static const struct kv wrong[] = {
		{ "", "want five fields" },
		{ "* * * *", "second first, not 4" },
		{ "0 0 0 * * * 2026", "second first, not 7" },
		{ "60 * * * *",
		  "the minute \"60\" is not a number from 0 to 59" },
		{ "60 * * * * *", "the second \"60\"" },
		{ "0 24 * * *", "the hour \"24\"" },
		{ "0 0 0 * *", "the day \"0\"" },
		{ "0 0 L * *", "the day \"L\"" },
		{ "0 0 1 mai *", "the month \"mai\"" },
		{ "0 0 * * 8", "the weekday \"8\"" },
		{ "1,,2 * * * *", "the minute \"\"" },
		{ "*-5 * * * *", "the minute \"*\"" },
		{ "*/0 * * * *", "the step \"0\" of the minute" },
		{ "*/90 * * * *", "@every 90m" },
		{ "0 22-2 * * *", "the range 22-2 of the hour" },
		{ "0 0 30 2 *", "the day does not exist" },
		{ "0 0 31 4,jun *", "the day does not exist" },
		{ "@reboot", "want @hourly" },
		{ "@every 1d", "the interval \"1d\"" },
		{ "@every 1.5s", "whole seconds" },
	};

	for (size_t i = 0; i < ARRAY_LEN(wrong); i++) {
		struct cron c;
		struct err e;

		T_ROW(wrong[i].key);
		OK(cron_parse(wrong[i].key, &c, &e) < 0);
		OK(strstr(e.msg, wrong[i].value) != NULL);
	}
}

T(times_end_before_nanoseconds_would_overflow)
{
	struct cron c;
	struct err e;

	EQ(cron_parse("@yearly", &c, &e), 0);
	EQ(cron_next(&c, &berlin, DATE_END_S - 1), CRON_NEVER);
	OK(cron_next(&c, &santiago, -DATE_END_S) > 0);
	EQ(cron_parse("@every 2562047h", &c, &e), 0);
	EQ(cron_next(&c, NULL, 0), CRON_NEVER);
}
