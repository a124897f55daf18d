/* zone_rule.c - see zone_rule.h. */
#include "core/calendar/zone_rule.h"

#include <string.h>

#include "core/base/date.h"

#define HOURS_MAX 167
#define LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

/* When the clocks change in each year, by their time before the change. */
struct turn {
	char kind; /* 'M'; 'J': a day from 1, without 29 February; 0: from 0 */
	int64_t month, week, day;
	int64_t time_s;
};

struct rule {
	int64_t standard_s, summer_s;
	bool has_summer;
	struct turn begin, end;
};

/* ---- reading ------------------------------------------------------------- */

static bool
take(const char **p, char c)
{
	if (**p != c)
		return false;
	++*p;
	return true;
}

static bool
take_number(const char **p, int64_t least, int64_t most, int64_t *ret)
{
	const char *from = *p;

	for (*ret = 0; **p >= '0' && **p <= '9' && *ret <= most; ++*p)
		*ret = *ret * 10 + (**p - '0');
	return *p != from && *ret >= least && *ret <= most;
}

static bool
take_name(const char **p)
{
	bool quoted = take(p, '<');
	size_t len = quoted ? strcspn(*p, ">") : strspn(*p, LETTERS);

	*p += len;
	return len > 0 && (!quoted || take(p, '>'));
}

static bool
take_time(const char **p, int64_t *ret_s)
{
	int64_t sign = !take(p, '+') && take(p, '-') ? -1 : 1;
	int64_t hours, minutes = 0, seconds = 0;

	if (!take_number(p, 0, HOURS_MAX, &hours) ||
	    (take(p, ':') && !take_number(p, 0, 59, &minutes)) ||
	    (take(p, ':') && !take_number(p, 0, 59, &seconds)))
		return false;
	*ret_s = sign * (hours * 3600 + minutes * 60 + seconds);
	return true;
}

static bool
take_day(const char **p, struct turn *t)
{
	if (take(p, 'M')) {
		t->kind = 'M';
		return take_number(p, 1, 12, &t->month) && take(p, '.') &&
		       take_number(p, 1, 5, &t->week) && take(p, '.') &&
		       take_number(p, 0, 6, &t->day);
	}
	t->kind = take(p, 'J') ? 'J' : 0;
	return take_number(p, t->kind == 'J', 365, &t->day);
}

static bool
take_turn(const char **p, struct turn *ret)
{
	ret->time_s = INT64_C(2) * 3600;
	return take(p, ',') && take_day(p, ret) &&
	       (!take(p, '/') || take_time(p, &ret->time_s));
}

/* The offsets in a rule count westwards. */
static bool
parse(const char *p, struct rule *ret)
{
	int64_t west_s;

	if (!take_name(&p) || !take_time(&p, &west_s))
		return false;
	*ret = (struct rule){ .standard_s = -west_s, .has_summer = *p != '\0' };
	if (!ret->has_summer)
		return true;
	west_s -= 3600;
	if (!take_name(&p) || (*p != ',' && !take_time(&p, &west_s)))
		return false;
	ret->summer_s = -west_s;
	return take_turn(&p, &ret->begin) && take_turn(&p, &ret->end) &&
	       *p == '\0';
}

/* ---- applying ------------------------------------------------------------ */

static int64_t
local_time_of(const struct turn *t, int64_t year)
{
	int64_t days = date_to_days((struct date){ year, 1, 1 }) + t->day;

	if (t->kind == 'J')
		days -= t->day < 60 || date_month_len(year, 2) == 28;
	if (t->kind == 'M') {
		int64_t first =
			date_to_days((struct date){ year, t->month, 1 });
		int64_t in = (t->day + 7 - date_weekday(first)) % 7 +
			     7 * (t->week - 1);

		days = first + in -
		       (in < date_month_len(year, t->month) ? 0 : 7);
	}
	return days * S_PER_DAY + t->time_s;
}

/* Of two changes at one time, the later year's counts: that is how a rule says
 * that summer time never ends. */
static void
narrow(struct zone_span *span, int64_t at_s, struct zone_change c)
{
	if (c.at_s > at_s && c.at_s < span->until_s)
		span->until_s = c.at_s;
	if (c.at_s > at_s || c.at_s < span->from_s)
		return;
	span->from_s = c.at_s;
	span->offset_s = c.offset_s;
}

bool
zone_rule_span(const char *rule, int64_t at_s, struct zone_span *ret)
{
	const int64_t now = date_of_days(at_s / S_PER_DAY).year;
	struct rule r;

	if (!parse(rule, &r))
		return false;
	*ret = (struct zone_span){ INT64_MIN, INT64_MAX, r.standard_s };
	for (int64_t y = now - 2; r.has_summer && y <= now + 2; y++) {
		int64_t begin_s = local_time_of(&r.begin, y) - r.standard_s;
		int64_t end_s = local_time_of(&r.end, y) - r.summer_s;

		narrow(ret, at_s, (struct zone_change){ begin_s, r.summer_s });
		narrow(ret, at_s, (struct zone_change){ end_s, r.standard_s });
	}
	return true;
}
