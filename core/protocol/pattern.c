/* pattern.c - see pattern.h. */
#include "core/protocol/pattern.h"

#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/str.h"

struct pattern {
	bool valid;
	regex_t re;
};

struct patterns {
	struct pattern *v;
	uint32_t count;
	bool any;
};

/* ---- translating Go's syntax to POSIX ----------------------------------- */

/* Returns a class that POSIX does not have as text for a bracket expression, or
 * NULL. */
static const char *
class_of(char c)
{
	switch (c) {
	case 'd':
		return "0-9";
	case 'w':
		return "0-9A-Za-z_";
	case 's':
		return " \t\n\r\f";
	}
	return NULL;
}

/* Translates a bracket expression. In Go's a backslash is an escape, in POSIX's
 * an ordinary character. Returns the text after it, or NULL if it has no end or
 * an escape without an equivalent. */
static const char *
take_brackets(const char *s, struct buf *out)
{
	bool dash = false;

	buf_putc(out, *s++);
	if (*s == '^')
		buf_putc(out, *s++);
	if (*s == ']')
		buf_putc(out, *s++);
	for (; *s != '\0' && *s != ']'; s++) {
		if (*s != '\\') {
			buf_putc(out, *s);
			continue;
		}
		s++;
		if (class_of(*s) != NULL)
			buf_puts(out, class_of(*s));
		else if (*s == '-')
			dash = true; /* a dash is literal at the end */
		else if (*s == '\0' || strchr("]^[", *s) != NULL)
			return NULL;
		else
			buf_putc(out, *s);
	}
	if (dash)
		buf_putc(out, '-');
	buf_putc(out, ']');
	return *s == ']' ? s + 1 : NULL;
}

/* Translates a backslash escape. Refuses back-references: Go has none, and in
 * POSIX they take exponential time. */
static const char *
take_escape(const char *s, struct buf *out)
{
	char c = s[1];

	if (c == '\0' || (c >= '0' && c <= '9'))
		return NULL;
	if (class_of(c) != NULL)
		buf_printf(out, "[%s]", class_of(c));
	else if (c == 'D')
		buf_puts(out, "[^0-9]");
	else if (c == 'A')
		buf_putc(out, '^');
	else if (c == 'z')
		buf_putc(out, '$');
	else
		buf_printf(out, "\\%c", c);
	return s + 2;
}

/* {n,m} is compiled as that many copies, and nested ones multiply, so their
 * product is limited. */
static bool
repeats_too_often(const char *s)
{
	unsigned long total = 1;

	for (; *s != '\0'; s++) {
		unsigned long most = 0;

		if (*s != '{')
			continue;
		for (; *s != '\0' && *s != '}'; s++) {
			unsigned long n = strtoul(s + 1, NULL, 10);

			most = n > most ? n : most;
		}
		if (most > PATTERN_REPEAT_MAX)
			return true;
		total *= most > 1 ? most : 1;
		if (total > PATTERN_REPEAT_MAX)
			return true;
		if (*s == '\0')
			break;
	}
	return false;
}

/* Returns false if s is invalid or has no equivalent in POSIX. */
static bool
translate(const char *s, struct buf *out)
{
	while (s != NULL && *s != '\0') {
		if (*s == '[') {
			s = take_brackets(s, out);
		} else if (*s == '\\') {
			s = take_escape(s, out);
		} else if (strncmp(s, "(?:", 3) == 0) {
			buf_putc(out, '(');
			s += 3;
		} else if (strchr("*+?}", *s) != NULL && s[1] == '?') {
			buf_putc(out, *s); /* lazy: matches the same strings */
			s += 2;
		} else {
			buf_putc(out, *s++);
		}
	}
	return s != NULL;
}

static void
compile(const char *s, struct pattern *ret)
{
	owned(buf_fini) struct buf posix = { 0 };
	int flags = REG_EXTENDED | REG_NOSUB;

	if (strlen(s) > PATTERN_MAX || repeats_too_often(s))
		return;
	if (str_starts(s, "(?i)")) {
		flags |= REG_ICASE;
		s += 4;
	}
	if (!translate(s, &posix))
		return;
	ret->valid = regcomp(&ret->re, buf_cstr(&posix), flags) == 0;
}

/* ---- lists of patterns --------------------------------------------------- */

struct patterns *
patterns_new(const struct strings *values)
{
	struct patterns *p = mem_new(sizeof(*p));

	p->any = values == NULL;
	p->count = values == NULL ? 0 : values->count;
	p->v = mem_new_array(p->count, sizeof(*p->v));
	for (uint32_t i = 0; i < p->count; i++)
		compile(str_or(values->v[i], ""), &p->v[i]);
	return p;
}

void
patterns_free(struct patterns *p)
{
	if (p == NULL)
		return;
	for (uint32_t i = 0; i < p->count; i++)
		if (p->v[i].valid)
			regfree(&p->v[i].re);
	mem_free(p->v);
	mem_free(p);
}

bool
patterns_match(const struct patterns *p, const char *text)
{
	for (uint32_t i = 0; i < p->count; i++)
		if (p->v[i].valid &&
		    regexec(&p->v[i].re, str_or(text, ""), 0, NULL, 0) == 0)
			return true;
	return p->any;
}
