/* cron_parse.c - reads a schedule; see cron.h. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "core/base/date.h"
#include "core/base/str.h"
#include "core/calendar/cron.h"

#define BLANKS " \t\r\n"
#define EVERY "@every"
#define LEAP_YEAR 2000

static const char *const months[] = { "january", "february", "march",
				      "april",	 "may",	     "june",
				      "july",	 "august",   "september",
				      "october", "november", "december",
				      NULL };
static const char *const weekdays[] = { "sunday",    "monday",	 "tuesday",
					"wednesday", "thursday", "friday",
					"saturday",  NULL };

static const struct field_row {
	const char *name;
	uint64_t least, most;
	const char *const *words; /* for the values from least on */
} rows[CRON_FIELDS] = {
	[CRON_SECOND] = { "second", 0, 59, NULL },
	[CRON_MINUTE] = { "minute", 0, 59, NULL },
	[CRON_HOUR] = { "hour", 0, 23, NULL },
	[CRON_DAY] = { "day", 1, 31, NULL },
	[CRON_MONTH] = { "month", 1, 12, months },
	[CRON_WEEKDAY] = { "weekday", 0, 7, weekdays },
};

static const struct {
	const char *name, *means;
} shorthands[] = {
	{ "@hourly", "0 * * * *" },   { "@daily", "0 0 * * *" },
	{ "@midnight", "0 0 * * *" }, { "@weekly", "0 0 * * 0" },
	{ "@monthly", "0 0 1 * *" },  { "@yearly", "0 0 1 1 *" },
	{ "@annually", "0 0 1 1 *" },
};

/* Ends text at the first c. Returns the rest, or NULL if there is no c. */
static char *
split(char *text, char c)
{
	char *at = strchr(text, c);

	if (at == NULL)
		return NULL;
	*at = '\0';
	return at + 1;
}

static bool
is_any(const char *text)
{
	return str_eq(text, "*") || str_eq(text, "?");
}

static int
read_value(const struct field_row *f, const char *text, uint64_t *ret,
	   struct err *e)
{
	for (size_t i = 0; f->words != NULL && f->words[i] != NULL; i++) {
		char brief[4] = { 0 };

		memcpy(brief, f->words[i], sizeof(brief) - 1);
		*ret = f->least + i;
		if (str_cmp_nocase(text, brief) == 0 ||
		    str_cmp_nocase(text, f->words[i]) == 0)
			return 0;
	}
	if (str_to_u64(text, ret) && *ret >= f->least && *ret <= f->most)
		return 0;
	return err_set(e, -EINVAL,
		       "the %s \"%.20s\" is not a number from %d to %d%s",
		       f->name, text, (int)f->least, (int)f->most,
		       f->words != NULL ? ", or an English name" : "");
}

static int
read_step(const struct field_row *f, const char *text, uint64_t *ret,
	  struct err *e)
{
	if (str_to_u64(text, ret) && *ret > 0 && *ret <= f->most - f->least + 1)
		return 0;
	return err_set(e, -EINVAL,
		       "the step \"%.20s\" of the %s is not a number from 1 to "
		       "%d; for other intervals, write \"" EVERY " 90m\"",
		       text, f->name, (int)(f->most - f->least + 1));
}

/* "*", "5" or "1-5", each with an optional step. "5/10" continues to the
 * end. */
static int
read_item(enum cron_field which, char *text, uint64_t *bits, struct err *e)
{
	const struct field_row *f = &rows[which];
	const char *step_text = split(text, '/'), *last = split(text, '-');
	uint64_t from = f->least, to = f->most - (which == CRON_WEEKDAY);
	uint64_t step = 1;

	if (step_text != NULL && read_step(f, step_text, &step, e) < 0)
		return -EINVAL;
	if (!is_any(text) || last != NULL) {
		if (read_value(f, text, &from, e) < 0 ||
		    (last != NULL && read_value(f, last, &to, e) < 0))
			return -EINVAL;
		if (last == NULL)
			to = step_text == NULL ? from : max_u64(from, to);
	}
	if (which == CRON_WEEKDAY && to == 0 && from > 0)
		to = 7; /* "fri-sun" */
	if (from > to)
		return err_set(
			e, -EINVAL,
			"the range %.20s-%.20s of the %s goes backwards: "
			"write two ranges with a comma",
			text, last, f->name);
	for (uint64_t v = from; v <= to; v += step)
		*bits |= UINT64_C(1) << (which == CRON_WEEKDAY ? v % 7 : v);
	return 0;
}

static int
read_field(enum cron_field which, char *text, struct cron *c, struct err *e)
{
	c->bits[which] = 0;
	while (text != NULL) {
		char *rest = split(text, ',');

		if (read_item(which, text, &c->bits[which], e) < 0)
			return -EINVAL;
		text = rest;
	}
	return 0;
}

static bool
has_a_date(const struct cron *c)
{
	for (int month = 1; month <= 12; month++) {
		uint64_t days =
			(UINT64_C(2) << date_month_len(LEAP_YEAR, month));

		if ((c->bits[CRON_MONTH] >> month & 1) != 0 &&
		    (c->bits[CRON_DAY] & (days - 1)) != 0)
			return true;
	}
	return c->either_day;
}

static bool
is_given(const char *field)
{
	return !is_any(field) && !str_eq(field, "*/1");
}

static int
read_fields(char *text, struct cron *c, struct err *e)
{
	char *words[CRON_FIELDS];
	size_t count = 0;

	while (*text != '\0') {
		if (count++ < CRON_FIELDS)
			words[count - 1] = text;
		text += strcspn(text, BLANKS);
		while (*text != '\0' && strchr(BLANKS, *text) != NULL)
			*text++ = '\0';
	}
	if (count != CRON_FIELDS - 1 && count != CRON_FIELDS)
		return err_set(
			e, -EINVAL,
			"want five fields (minute, hour, day, month and "
			"weekday), or six with the second first, not %zu",
			count);
	c->bits[CRON_SECOND] = 1;
	c->either_day =
		is_given(words[count - 3]) && is_given(words[count - 1]);
	for (size_t i = 0; i < count; i++)
		if (read_field((enum cron_field)(CRON_FIELDS - count + i),
			       words[i], c, e) < 0)
			return -EINVAL;
	if (!has_a_date(c))
		return err_set(e, -EINVAL,
			       "the day does not exist in the month, so the "
			       "schedule would never run");
	return 0;
}

static int
read_every(const char *text, struct cron *c, struct err *e)
{
	int64_t ns;

	text += strspn(text, BLANKS);
	if (!duration_parse(text, &ns) || ns <= 0 || ns % NS_PER_S != 0)
		return err_set(e, -EINVAL,
			       "the interval \"%.20s\" is not a duration in "
			       "whole seconds, such as 90s or 1h30m",
			       text);
	c->every_s = ns / NS_PER_S;
	return 0;
}

static int
read_any(char text[CRON_TEXT_MAX + 1], struct cron *c, struct err *e)
{
	if (str_starts(text, EVERY))
		return read_every(text + strlen(EVERY), c, e);
	for (size_t i = 0; i < ARRAY_LEN(shorthands); i++)
		if (str_cmp_nocase(text, shorthands[i].name) == 0)
			snprintf(text, CRON_TEXT_MAX, "%s",
				 shorthands[i].means);
	if (text[0] == '@')
		return err_set(e, -EINVAL,
			       "want @hourly, @daily, @weekly, @monthly, "
			       "@yearly or " EVERY " DURATION");
	return read_fields(text, c, e);
}

int
cron_parse(const char *text, struct cron *ret, struct err *e)
{
	char copy[CRON_TEXT_MAX + 1] = { 0 };
	struct cron c = { 0 };
	size_t len;

	text += strspn(text, BLANKS);
	len = strlen(text);
	while (len > 0 && strchr(BLANKS, text[len - 1]) != NULL)
		len--;
	if (len > CRON_TEXT_MAX)
		return err_set(e, -EINVAL, "it is longer than %d bytes",
			       CRON_TEXT_MAX);
	memcpy(copy, text, len);
	if (read_any(copy, &c, e) < 0)
		return -EINVAL;
	*ret = c;
	return 0;
}
