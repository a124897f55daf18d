/* time_text.c - see time_text.h. Uses the Gregorian calendar for all years. */
#include "core/base/time_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/date.h"
#include "core/base/str.h"

#define ZERO_TEXT "0001-01-01T00:00:00Z"

void
time_format_fixed(int64_t ns, char ret[TIME_TEXT_MAX])
{
	int64_t s = ns / NS_PER_S, frac = ns % NS_PER_S, days;
	struct date date;

	if (ns == TIME_ZERO) {
		snprintf(ret, TIME_TEXT_MAX, "0001-01-01T00:00:00.000000000Z");
		return;
	}
	if (frac < 0) {
		frac += NS_PER_S;
		s--;
	}
	days = s / S_PER_DAY;
	s %= S_PER_DAY;
	if (s < 0) {
		s += S_PER_DAY;
		days--;
	}
	date = date_of_days(days);
	snprintf(ret, TIME_TEXT_MAX, "%04d-%02d-%02dT%02d:%02d:%02d.%09dZ",
		 (int)date.year, (int)date.month, (int)date.day,
		 (int)(s / 3600), (int)(s / 60 % 60), (int)(s % 60), (int)frac);
}

void
time_format(int64_t ns, char ret[TIME_TEXT_MAX])
{
	size_t len;

	time_format_fixed(ns, ret);
	len = strlen(ret) - 1; /* without the Z */
	while (ret[len - 1] == '0')
		len--;
	if (ret[len - 1] == '.')
		len--;
	memcpy(ret + len, "Z", 2);
}

/* Reads exactly count digits at *s, with a value from min to max, and moves *s
 * behind them. */
static bool
number(const char **s, int count, int64_t min, int64_t max, int64_t *ret)
{
	int64_t v = 0;

	for (int i = 0; i < count; i++) {
		if (**s < '0' || **s > '9')
			return false;
		v = v * 10 + (*(*s)++ - '0');
	}
	*ret = v;
	return v >= min && v <= max;
}

static bool
literal(const char **s, char c)
{
	if (**s != c)
		return false;
	(*s)++;
	return true;
}

/* Reads ".123". Digits after the ninth are ignored, as in Go. */
static bool
fraction(const char **s, int64_t *ret_ns)
{
	int64_t unit = NS_PER_S / 10;

	*ret_ns = 0;
	if (!literal(s, '.'))
		return true;
	if (**s < '0' || **s > '9')
		return false;
	for (; **s >= '0' && **s <= '9'; (*s)++, unit /= 10)
		*ret_ns += unit * (**s - '0');
	return true;
}

/* Reads "Z", "z" or "+01:30" as seconds. */
static bool
offset(const char **s, int64_t *ret_s)
{
	int64_t hours, minutes, sign = 1;

	*ret_s = 0;
	if (literal(s, 'Z') || literal(s, 'z'))
		return true;
	if (literal(s, '-'))
		sign = -1;
	else if (!literal(s, '+'))
		return false;
	if (!number(s, 2, 0, 23, &hours) || !literal(s, ':') ||
	    !number(s, 2, 0, 59, &minutes))
		return false;
	*ret_s = sign * (hours * 3600 + minutes * 60);
	return true;
}

bool
time_parse(const char *s, int64_t *ret_ns)
{
	int64_t clock[3], frac, off, v;
	struct date date;

	if (s == NULL)
		return false;
	if (strcmp(s, ZERO_TEXT) == 0) {
		*ret_ns = TIME_ZERO;
		return true;
	}
	if (!number(&s, 4, 1, 9999, &date.year) || !literal(&s, '-') ||
	    !number(&s, 2, 1, 12, &date.month) || !literal(&s, '-') ||
	    !number(&s, 2, 1, date_month_len(date.year, date.month), &date.day))
		return false;
	if (!literal(&s, 'T') && !literal(&s, 't'))
		return false;
	if (!number(&s, 2, 0, 23, &clock[0]) || !literal(&s, ':') ||
	    !number(&s, 2, 0, 59, &clock[1]) || !literal(&s, ':') ||
	    !number(&s, 2, 0, 59, &clock[2]))
		return false;
	if (!fraction(&s, &frac) || !offset(&s, &off) || *s != '\0')
		return false;
	v = date_to_days(date) * S_PER_DAY + clock[0] * 3600 + clock[1] * 60 +
	    clock[2] - off;
	if (__builtin_mul_overflow(v, NS_PER_S, &v) ||
	    __builtin_add_overflow(v, frac, &v))
		return false;
	*ret_ns = v;
	return true;
}

static const struct unit {
	const char *name;
	int64_t ns;
} units[] = {
	{ "ns", 1 },
	{ "us", 1000 },
	{ "\xc2\xb5s", 1000 }, /* U+00B5, micro sign */
	{ "\xce\xbcs", 1000 }, /* U+03BC, Greek letter mu */
	{ "ms", NS_PER_MS },
	{ "s", NS_PER_S },
	{ "m", 60 * NS_PER_S },
	{ "h", 3600 * NS_PER_S },
};

/* Reads the unit at *s. It ends at the next number or at the end of the
 * text. */
static int64_t
duration_unit(const char **s)
{
	size_t len = strcspn(*s, ".0123456789");

	for (size_t i = 0; i < ARRAY_LEN(units); i++)
		if (strlen(units[i].name) == len &&
		    memcmp(*s, units[i].name, len) == 0) {
			*s += len;
			return units[i].ns;
		}
	return 0;
}

/* Reads one part, such as "1.5h", and adds it to *ns. */
static bool
duration_part(const char **s, int64_t *ns)
{
	int64_t whole = 0, unit, v;
	const char *begin = *s, *frac = "";
	double part = 0, scale = 1;

	for (; **s >= '0' && **s <= '9'; (*s)++)
		if (__builtin_mul_overflow(whole, 10, &whole) ||
		    __builtin_add_overflow(whole, **s - '0', &whole))
			return false;
	if (literal(s, '.')) {
		frac = *s;
		begin++;
		while (**s >= '0' && **s <= '9')
			(*s)++;
	}
	if (*s == begin)
		return false;
	unit = duration_unit(s);
	if (unit == 0 || __builtin_mul_overflow(whole, unit, &v))
		return false;
	for (; *frac >= '0' && *frac <= '9' && scale < 1e15; frac++) {
		part = part * 10 + (*frac - '0');
		scale *= 10;
	}
	return !__builtin_add_overflow(
		       v, (int64_t)(part * ((double)unit / scale)), &v) &&
	       !__builtin_add_overflow(*ns, v, ns);
}

bool
duration_parse(const char *s, int64_t *ret_ns)
{
	int64_t ns = 0;
	bool minus;

	if (s == NULL)
		return false;
	minus = literal(&s, '-');
	if (!minus)
		/* a plus sign is allowed and has no effect */
		(void)literal(&s, '+');
	if (strcmp(s, "0") == 0) {
		*ret_ns = 0;
		return true;
	}
	if (*s == '\0')
		return false;
	while (*s != '\0')
		if (!duration_part(&s, &ns))
			return false;
	*ret_ns = minus ? -ns : ns;
	return true;
}

/* Prints v / unit as "1.5", followed by name. */
static void
put_fraction(char ret[TIME_TEXT_MAX], uint64_t v, uint64_t unit,
	     const char *name)
{
	char digits[24] = "";
	uint64_t rest = v % unit;
	int len = 0;

	if (rest != 0) {
		digits[len++] = '.';
		for (uint64_t u = unit / 10; rest != 0; u /= 10) {
			/* cppcheck-suppress zerodivcond; 10^n: rest ends first
			 */
			digits[len++] = (char)('0' + rest / u);
			rest %= u;
		}
		digits[len] = '\0';
	}
	snprintf(ret, TIME_TEXT_MAX, "%llu%s%s", (unsigned long long)(v / unit),
		 digits, name);
}

static void
format_small(uint64_t ns, char ret[TIME_TEXT_MAX])
{
	if (ns < 1000)
		put_fraction(ret, ns, 1, "ns");
	else if (ns < (uint64_t)NS_PER_MS)
		put_fraction(ret, ns, 1000, "\xc2\xb5s");
	else
		put_fraction(ret, ns, (uint64_t)NS_PER_MS, "ms");
}

void
duration_format(int64_t ns, char ret[TIME_TEXT_MAX])
{
	uint64_t v = ns < 0 ? -(uint64_t)ns : (uint64_t)ns;
	uint64_t minutes = v / (uint64_t)NS_PER_S / 60;
	char text[TIME_TEXT_MAX], seconds[TIME_TEXT_MAX];
	const char *sign = ns < 0 ? "-" : "";

	if (v != 0 && v < (uint64_t)NS_PER_S) {
		format_small(v, text);
		snprintf(ret, TIME_TEXT_MAX, "%s%.30s", sign, text);
		return;
	}
	put_fraction(seconds, v % (60 * (uint64_t)NS_PER_S), (uint64_t)NS_PER_S,
		     "s");
	if (minutes >= 60)
		snprintf(ret, TIME_TEXT_MAX, "%s%uh%um%.16s", sign,
			 (unsigned)(minutes / 60), (unsigned)(minutes % 60),
			 seconds);
	else if (minutes > 0)
		snprintf(ret, TIME_TEXT_MAX, "%s%um%.16s", sign,
			 (unsigned)minutes, seconds);
	else
		snprintf(ret, TIME_TEXT_MAX, "%s%.16s", sign, seconds);
}

void
duration_human(int64_t ns, char ret[TIME_TEXT_MAX])
{
	int64_t s = ns / NS_PER_S, minutes = s / 60;
	/* rounded, as Docker does */
	int64_t hours = (ns / NS_PER_S + 1800) / 3600;
	int64_t n;
	const char *what;

	if (s < 1 || s == 1 || minutes == 1 || (minutes >= 60 && hours == 1)) {
		snprintf(ret, TIME_TEXT_MAX, "%s",
			 s < 1	   ? "Less than a second"
			 : s < 2   ? "1 second"
			 : s < 120 ? "About a minute"
				   : "About an hour");
		return;
	}
	if (s < 60)
		n = s, what = "seconds";
	else if (minutes < 60)
		n = minutes, what = "minutes";
	else if (hours < 48)
		n = hours, what = "hours";
	else if (hours < 24 * 14)
		n = hours / 24, what = "days";
	else if (hours < 24 * 60)
		n = hours / 24 / 7, what = "weeks";
	else if (hours < 24 * 365 * 2)
		n = hours / 24 / 30, what = "months";
	else
		n = s / 3600 / 24 / 365, what = "years";
	snprintf(ret, TIME_TEXT_MAX, "%d %s", (int)n, what);
}

static void
scaled(uint64_t bytes, double base, const char *const names[7],
       char ret[TIME_TEXT_MAX])
{
	double v = (double)bytes;
	int i = 0;

	for (; v >= base && i < 6; i++)
		v /= base;
	snprintf(ret, TIME_TEXT_MAX, "%.4g%s", v, names[i]);
}

void
size_human(uint64_t bytes, char ret[TIME_TEXT_MAX])
{
	static const char *const names[7] = { "B",  "kB", "MB", "GB",
					      "TB", "PB", "EB" };

	scaled(bytes, 1000, names, ret);
}

void
size_human_binary(uint64_t bytes, char ret[TIME_TEXT_MAX])
{
	static const char *const names[7] = { "B",   "KiB", "MiB", "GiB",
					      "TiB", "PiB", "EiB" };

	scaled(bytes, 1024, names, ret);
}

/* Returns the factor of a suffix: "", "b", "k", "kb", "kib" and so on, in any
 * case. 0 if it is unknown. */
static double
size_factor(const char *s)
{
	static const char letters[] = "bkmgtp";
	char first[2] = { *s, '\0' };
	double factor = 1;

	if (*s == '\0' || str_cmp_nocase(s, "b") == 0)
		return 1;
	for (int i = 0; letters[i] != '\0'; i++, factor *= 1024) {
		char letter[2] = { letters[i], '\0' };

		if (i == 0 || str_cmp_nocase(first, letter) != 0)
			continue;
		if (s[1] == '\0' || str_cmp_nocase(s + 1, "b") == 0 ||
		    str_cmp_nocase(s + 1, "ib") == 0)
			return factor;
	}
	return 0;
}

bool
size_parse(const char *s, int64_t *ret_bytes)
{
	size_t len;
	double v, factor;
	char *end;

	if (s == NULL || strspn(s, "0123456789") == 0)
		return false;
	len = strspn(s, ".0123456789");
	v = strtod(s, &end);
	if (end != s + len)
		return false;
	if (*end == ' ')
		end++;
	factor = size_factor(end);
	if (factor == 0 || v * factor >= 9223372036854775808.0)
		return false;
	*ret_bytes = (int64_t)(v * factor);
	return true;
}

/* Later times are cut to the last second that fits. */
static bool
parse_seconds(const char *s, int64_t *ret_ns)
{
	size_t whole = strspn(s, "0123456789");
	int64_t ns = 0, scale = NS_PER_S;

	if (whole == 0 || whole > 10)
		return false;
	for (size_t i = 0; i < whole; i++)
		ns = ns * 10 + (s[i] - '0');
	if (ns >= INT64_MAX / NS_PER_S)
		ns = INT64_MAX / NS_PER_S - 1;
	ns *= NS_PER_S;
	for (s += whole + (s[whole] == '.'); *s >= '0' && *s <= '9'; s++) {
		scale /= 10;
		ns += (*s - '0') * scale;
	}
	if (*s == '\0')
		*ret_ns = ns;
	return *s == '\0';
}

bool
time_parse_moment(const char *s, int64_t now_ns, int64_t *ret_ns)
{
	static const char *const tails[] = { "", "Z", ":00Z", ":00:00Z",
					     "T00:00:00Z" };
	char whole[2 * TIME_TEXT_MAX];
	int64_t ago_ns;

	if (parse_seconds(s, ret_ns))
		return true;
	if (duration_parse(s, &ago_ns))
		return !__builtin_sub_overflow(now_ns, ago_ns, ret_ns);
	for (size_t i = 0; i < ARRAY_LEN(tails); i++)
		if (snprintf(whole, sizeof(whole), "%s%s", s, tails[i]) <
			    (int)sizeof(whole) &&
		    time_parse(whole, ret_ns))
			return true;
	return false;
}

void
lead_human(int64_t ahead_ms, char ret[TIME_TEXT_MAX])
{
	const uint64_t s = (uint64_t)llabs(ahead_ms / 1000) + 30;
	size_t len;

	duration_human((int64_t)min_u64(s, INT32_MAX) * NS_PER_S, ret);
	if (ret[0] == 'A')
		ret[0] = 'a';
	len = strlen(ret);
	snprintf(ret + len, TIME_TEXT_MAX - len, " %s",
		 ahead_ms < 0 ? "behind" : "ahead of");
}
