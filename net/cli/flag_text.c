/*
 * flag_text.c - parses the values of flags like Go's strconv and time packages,
 * with the same error messages, because scripts may check for them.
 */
#include "net/cli/command.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/str.h"
#include "core/base/time_text.h"

#define NUMBER_TEXT_MAX 64 /* length of a number's text */

static int
refused(struct err *e, const char *fn, const char *s, const char *why)
{
	return err_set(e, -EINVAL, "strconv.%s: parsing \"%s\": %s", fn, s,
		       why);
}

int
text_to_bool(const char *s, bool *ret, struct err *e)
{
	static const char *const words[][6] = {
		{ "0", "f", "F", "false", "FALSE", "False" },
		{ "1", "t", "T", "true", "TRUE", "True" },
	};

	for (int v = 0; v < 2; v++)
		for (size_t i = 0; i < ARRAY_LEN(words[v]); i++)
			if (strcmp(s, words[v][i]) == 0) {
				*ret = v == 1;
				return 0;
			}
	return refused(e, "ParseBool", s, "invalid syntax");
}

static bool
all_digits(const char *s)
{
	return *s != '\0' && strspn(s, "0123456789") == strlen(s);
}

int
text_to_u64(const char *s, uint64_t *ret, struct err *e)
{
	if (str_to_u64(s, ret))
		return 0;
	return refused(e, "ParseUint", s,
		       all_digits(s) ? "value out of range" : "invalid syntax");
}

int
text_to_i64(const char *s, int64_t *ret, struct err *e)
{
	const char *digits = s + (*s == '-' || *s == '+');

	if (str_to_i64(*s == '+' ? digits : s, ret) &&
	    (*s != '+' || *digits != '-'))
		return 0;
	return refused(e, "ParseInt", s,
		       all_digits(digits) ? "value out of range"
					  : "invalid syntax");
}

int
text_to_float(const char *s, double *ret, struct err *e)
{
	char *end;
	double v;

	if (*s == '\0' || strlen(s) > NUMBER_TEXT_MAX ||
	    strspn(s, "0123456789.eE+-") != strlen(s))
		return refused(e, "ParseFloat", s, "invalid syntax");
	v = strtod(s, &end);
	if (*end != '\0')
		return refused(e, "ParseFloat", s, "invalid syntax");
	if (!isfinite(v))
		return refused(e, "ParseFloat", s, "value out of range");
	*ret = v;
	return 0;
}

/* ---- durations and sizes --------------------------------------------- */

/* Returns the first unknown unit in s, for example "x" in "1x", or NULL. */
static const char *
unknown_unit(const char *s, size_t *ret_len)
{
	static const char *const units[] = {
		"ns", "us", "\xc2\xb5s", "\xce\xbcs", "ms", "s", "m", "h",
	};
	size_t i;

	s += *s == '-' || *s == '+';
	while (*s != '\0') {
		size_t digits = strspn(s, "0123456789."), len;

		if (digits == 0)
			return NULL;
		s += digits;
		len = strcspn(s, "0123456789.");
		for (i = 0; i < ARRAY_LEN(units); i++)
			if (strlen(units[i]) == len &&
			    memcmp(units[i], s, len) == 0)
				break;
		if (i == ARRAY_LEN(units)) {
			*ret_len = len;
			return s;
		}
		s += len;
	}
	return NULL;
}

int
text_to_duration(const char *s, int64_t *ret_ns, struct err *e)
{
	const char *unit;
	size_t len = 0;

	if (duration_parse(s, ret_ns))
		return 0;
	unit = unknown_unit(s, &len);
	if (unit == NULL)
		return err_set(e, -EINVAL, "time: invalid duration \"%s\"", s);
	if (len == 0)
		return err_set(e, -EINVAL,
			       "time: missing unit in duration \"%s\"", s);
	return err_set(e, -EINVAL,
		       "time: unknown unit \"%.*s\" in duration \"%s\"",
		       (int)len, unit, s);
}

int
text_to_bytes(const char *s, int64_t *ret, struct err *e)
{
	size_t digits = strspn(s, "0123456789.");

	if (size_parse(s, ret))
		return 0;
	if (digits == 0)
		return err_set(e, -EINVAL, "invalid size: '%s'", s);
	return err_set(e, -EINVAL, "invalid suffix: '%s'", s + digits);
}
