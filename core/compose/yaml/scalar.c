/* scalar.c - see scalar.h. */
#include "core/compose/yaml/scalar.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/check.h"

static const struct word {
	const char *text;
	enum doc_kind kind;
	int64_t number;
} words[] = {
	{ "", DOC_NULL, 0 },	   { "~", DOC_NULL, 0 },
	{ "null", DOC_NULL, 0 },   { "Null", DOC_NULL, 0 },
	{ "NULL", DOC_NULL, 0 },   { "true", DOC_BOOL, 1 },
	{ "True", DOC_BOOL, 1 },   { "TRUE", DOC_BOOL, 1 },
	{ "false", DOC_BOOL, 0 },  { "False", DOC_BOOL, 0 },
	{ "FALSE", DOC_BOOL, 0 },  { ".nan", DOC_FLOAT, 0 },
	{ ".NaN", DOC_FLOAT, 0 },  { ".NAN", DOC_FLOAT, 0 },
	{ ".inf", DOC_FLOAT, 0 },  { ".Inf", DOC_FLOAT, 0 },
	{ ".INF", DOC_FLOAT, 0 },  { "+.inf", DOC_FLOAT, 0 },
	{ "-.inf", DOC_FLOAT, 0 },
};

static int
base_of(const char **digits)
{
	const char *s = *digits;

	if (s[0] != '0' || s[1] == '\0')
		return 10;
	*digits += 2;
	switch (s[1]) {
	case 'x':
	case 'X':
		return 16;
	case 'o':
	case 'O':
		return 8;
	case 'b':
	case 'B':
		return 2;
	}
	*digits -= 1;
	return 8;
}

/* Underscores may separate digits: 1_000. */
static bool
to_int(const char *s, int64_t *ret)
{
	char digits[72], *end;
	size_t len = 0;
	int base;

	if (*s == '-' || *s == '+')
		digits[len++] = *s++;
	base = base_of(&s);
	if (*s == '_' || *s == '-' || *s == '+' || *s == '\0')
		return false;
	for (; *s != '\0' && len + 1 < sizeof(digits); s++)
		if (*s != '_')
			digits[len++] = *s;
	digits[len] = '\0';
	errno = 0;
	*ret = strtoll(digits, &end, base);
	return *s == '\0' && *end == '\0' && errno == 0;
}

/* Also accepts an integer that is too long for to_int(). */
static bool
is_float(const char *s)
{
	size_t whole, fraction = 0;

	s += *s == '-' || *s == '+';
	whole = strspn(s, "0123456789");
	s += whole;
	if (*s == '.') {
		fraction = strspn(++s, "0123456789");
		s += fraction;
	}
	if (whole + fraction == 0)
		return false;
	if (*s == 'e' || *s == 'E') {
		s++;
		s += *s == '-' || *s == '+';
		if (*s == '\0')
			return false;
		s += strspn(s, "0123456789");
	}
	return *s == '\0';
}

void
scalar_type(struct doc *d)
{
	const char *s = d->text;
	int64_t number;

	check(s != NULL);
	d->number = 0;
	d->kind = DOC_STRING;
	if (strchr("~nNtTfF.+-0123456789", *s) == NULL)
		return; /* the end of an empty string is found */
	for (size_t i = 0; i < ARRAY_LEN(words); i++) {
		if (strcmp(s, words[i].text) != 0)
			continue;
		d->kind = words[i].kind;
		d->number = words[i].number;
		return;
	}
	if (to_int(s, &number)) {
		d->kind = DOC_INT;
		d->number = number;
	} else if (is_float(s)) {
		d->kind = DOC_FLOAT;
	}
}
