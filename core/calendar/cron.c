/* cron.c - the due times of a schedule; see cron.h. A local time is the number
 * of seconds that a clock on the wall has shown since 1970. */
#include "core/calendar/cron.h"

#include "core/base/check.h"
#include "core/base/date.h"

#define ALL_HOURS ((UINT64_C(1) << 24) - 1)
#define NO_TIME (-1)

static bool
has(const struct cron *c, enum cron_field f, int64_t value)
{
	return (c->bits[f] >> value & 1) != 0;
}

static bool
has_day(const struct cron *c, struct date d, int64_t days)
{
	bool day = has(c, CRON_DAY, d.day);
	bool weekday = has(c, CRON_WEEKDAY, date_weekday(days));

	return c->either_day ? day || weekday : day && weekday;
}

/* Returns the first second of a day that matches, from s on, or NO_TIME. */
static int64_t
first_in_day(const struct cron *c, int64_t s)
{
	while (s < S_PER_DAY) {
		if (!has(c, CRON_HOUR, s / 3600))
			s += 3600 - s % 3600;
		else if (!has(c, CRON_MINUTE, s / 60 % 60))
			s += 60 - s % 60;
		else if (!has(c, CRON_SECOND, s % 60))
			s++;
		else
			return s;
	}
	return NO_TIME;
}

/* A date that cron_parse() accepts comes within eight years. */
static int64_t
first_local(const struct cron *c, int64_t from)
{
	int64_t s = from % S_PER_DAY;

	for (int64_t days = from / S_PER_DAY;; days++, s = 0) {
		const struct date d = date_of_days(days);

		if (!has(c, CRON_MONTH, d.month)) {
			days += date_month_len(d.year, d.month) - d.day;
			continue;
		}
		s = has_day(c, d, days) ? first_in_day(c, s) : NO_TIME;
		if (s != NO_TIME)
			return days * S_PER_DAY + s;
	}
}

/* Returns the local time at which a search from at_s begins. For certain hours,
 * it continues from what the clock showed before its last change: this covers
 * skipped times, and omits repeated ones. */
static int64_t
local_begin(const struct cron *c, const struct zone *z, struct zone_span span,
	    int64_t at_s)
{
	int64_t local = at_s + span.offset_s, shown;

	if (c->bits[CRON_HOUR] == ALL_HOURS || span.from_s <= 0)
		return local;
	shown = span.from_s + zone_span_at(z, span.from_s - 1).offset_s;
	return at_s == span.from_s || shown > local ? shown : local;
}

int64_t
cron_next(const struct cron *c, const struct zone *z, int64_t after_s)
{
	/* Earlier, local times could be negative. */
	int64_t at_s = after_s < 7 * S_PER_DAY ? 7 * S_PER_DAY : after_s + 1;

	if (c->every_s != 0)
		at_s += (c->every_s - at_s % c->every_s) % c->every_s;
	while (c->every_s == 0 && at_s <= DATE_END_S) {
		struct zone_span span = zone_span_at(z, at_s);
		int64_t due_s = first_local(c, local_begin(c, z, span, at_s)) -
				span.offset_s;

		if (due_s < span.until_s) {
			at_s = due_s > at_s ? due_s : at_s;
			break;
		}
		at_s = span.until_s;
	}
	return at_s <= DATE_END_S ? at_s : CRON_NEVER;
}

int64_t
cron_last(const struct cron *c, const struct zone *z, int64_t first_s,
	  int64_t until_s)
{
	check(first_s <= until_s);
	while (first_s < until_s) {
		int64_t middle = first_s + (until_s - first_s) / 2;
		int64_t due_s = cron_next(c, z, middle);

		if (due_s <= until_s)
			first_s = due_s;
		else
			until_s = middle;
	}
	return first_s;
}
