/* zone_test.c - the zones of this host's tz database, against the C library. */
#include "core/calendar/zone.h"

#include <ftw.h>
#include <time.h>

#include "core/base/date.h"
#include "core/base/str.h"
#include "core/calendar/cron.h"
#include "test/t.h"

#define DATABASE "/usr/share/zoneinfo/"
#define FROM_S INT64_C(1767225600) /* 2026 */
#define YEAR_S (INT64_C(365) * S_PER_DAY)

static uint8_t file[ZONE_FILE_MAX];

static struct bytes
file_of(const char *name)
{
	char path[200];
	FILE *f;
	size_t len;

	snprintf(path, sizeof(path), ":" DATABASE "%s", name);
	OK(setenv("TZ", path, 1) == 0);
	tzset();
	f = fopen(path + 1, "re");
	OK(f != NULL);
	len = fread(file, 1, sizeof(file), f);
	fclose(f);
	return (struct bytes){ file, len };
}

static int64_t
true_offset(int64_t at_s)
{
	struct tm tm;

	OK(localtime_r(&(time_t){ at_s }, &tm) != NULL);
	return tm.tm_gmtoff;
}

/* Each day has one run: at the first moment that shows its time or a later
 * one. */
static void
check_daily(const struct zone *z, int hour, int64_t until_s)
{
	int64_t at_s = FROM_S, day;
	char text[20];
	struct cron c;
	struct err e;

	snprintf(text, sizeof(text), "30 %d * * *", hour);
	EQ(cron_parse(text, &c, &e), 0);
	at_s = cron_next(&c, z, at_s);
	for (day = (at_s + true_offset(at_s)) / S_PER_DAY; at_s < until_s;
	     at_s = cron_next(&c, z, at_s), day++) {
		int64_t wanted = day * S_PER_DAY + INT64_C(3600) * hour + 1800;

		OK(at_s + true_offset(at_s) >= wanted);
		OK(at_s - 1 + true_offset(at_s - 1) < wanted);
		OK(at_s - 3600 + true_offset(at_s - 3600) < wanted);
	}
}

static void
check_zone(const char *name, int64_t years)
{
	static const int hours[] = { 0, 1, 2, 23 };
	owned(arena_fini) struct arena a = { 0 };
	struct zone_span span;
	struct zone z;
	struct err e;

	T_ROW(name);
	EQ(zone_read(file_of(name), FROM_S, &a, &z, &e), 0);
	for (int64_t at_s = FROM_S; at_s < FROM_S + 70 * YEAR_S;) {
		span = zone_span_at(&z, at_s);
		if (span.until_s > at_s + YEAR_S / 12)
			span.until_s = at_s + YEAR_S / 12;
		EQ(span.offset_s, true_offset(at_s));
		EQ(span.offset_s, true_offset(span.until_s - 1));
		at_s = span.until_s;
	}
	for (size_t i = 0; i < ARRAY_LEN(hours); i++)
		check_daily(&z, hours[i], FROM_S + years * YEAR_S);
}

T(unusual_zones_have_their_offsets_and_one_run_a_day)
{
	static const char *const names[] = {
		"Europe/Berlin",       "Europe/Dublin",	   "America/Santiago",
		"America/Nuuk",	       "America/Havana",   "Asia/Kathmandu",
		"Australia/Lord_Howe", "Antarctica/Troll", "Africa/Casablanca",
		"Asia/Gaza",	       "Etc/GMT-14",
	};

	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		check_zone(names[i], 2);
}

static size_t zone_count;

static int
on_file(const char *path, const struct stat *st, int type, struct FTW *at)
{
	const char *name = path + strlen(DATABASE);

	(void)st, (void)at;
	if (type == FTW_F && name[0] >= 'A' && name[0] <= 'Z' &&
	    strchr(name, '/') != NULL) {
		check_zone(name, 4);
		zone_count++;
	}
	return 0;
}

T_LONG(all_zones_have_their_offsets_and_one_run_a_day)
{
	EQ(nftw(DATABASE, on_file, 8, FTW_PHYS), 0);
	OK(zone_count > 300);
}

T(a_zone_needs_only_its_rule_if_that_tells_all)
{
	owned(arena_fini) struct arena a = { 0 };
	struct zone z;
	struct err e;

	EQ(zone_read(file_of("Europe/Berlin"), FROM_S, &a, &z, &e), 0);
	EQ(z.changes.count, 0);
	EQ_STR(z.rule, "CET-1CEST,M3.5.0,M10.5.0/3");
}

T(summer_time_may_never_end)
{
	const struct zone z = { .rule = "EST5EDT,0/0,J365/25" };

	for (int64_t h = -48; h < 48; h++)
		EQ(zone_span_at(&z, FROM_S + h * 3600).offset_s, -4 * 3600);
}

T(a_file_that_is_cut_is_refused)
{
	owned(arena_fini) struct arena a = { 0 };
	struct bytes whole = file_of("Asia/Tokyo");
	struct zone z;
	struct err e;

	for (size_t len = 0; len < whole.len; len++)
		OK(zone_read((struct bytes){ whole.p, len }, FROM_S, &a, &z,
			     &e) < 0);
}

T(a_name_stays_within_the_database)
{
	OK(zone_is_name("America/Argentina/Buenos_Aires"));
	OK(zone_is_name("Etc/GMT+1"));
	OK(!zone_is_name(""));
	OK(!zone_is_name("/etc/shadow"));
	OK(!zone_is_name("Europe/../../x"));
}
