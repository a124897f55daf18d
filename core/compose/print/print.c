/* print.c - compose_print(): writes YAML that docker stack config could have
 * written. */
#include <string.h>

#include "core/base/buf.h"
#include "core/base/check.h"
#include "core/base/str.h"
#include "core/compose/compose.h"
#include "core/compose/print/normal.h"
#include "core/compose/print/normal_impl.h"
#include "core/compose/yaml/scalar.h"

#define REPLACEMENT 0xfffd

/* ---- texts ---- */

/* Whether another reader takes the text for something else, if it has no
 * quotes: a number, a date, a boolean of YAML 1.1. */
static bool
is_ambiguous(const char *s)
{
	static const char *const words[] = {
		"y", "yes", "on", "n", "no", "off"
	};
	struct doc d = { DOC_STRING, .text = s };

	scalar_type(&d);
	if (d.kind != DOC_STRING)
		return true;
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (str_cmp_nocase(s, words[i]) == 0)
			return true;
	s += *s == '-' || *s == '+';
	return *s >= '0' && *s <= '9' && s[strspn(s, "0123456789_:.-")] == '\0';
}

/* Returns the first character of s, and moves s behind it. A byte that is not
 * UTF-8 becomes U+FFFD, as it does in the JSON that deploy sends. */
static uint32_t
next_character(const char **s)
{
	const unsigned char *p = (const unsigned char *)*s;
	size_t len = str_utf8_len(*s, strnlen(*s, 4));
	uint32_t c = len > 1 ? p[0] & (0x7fU >> len) : p[0];

	for (size_t i = 1; i < len; i++)
		c = c << 6 | (p[i] & 0x3fU);
	*s += len > 0 ? len : 1;
	return len > 0 ? c : REPLACEMENT;
}

/* Whether c needs an escape: YAML 1.1 forbids it (section 5.1), or takes it for
 * a line break or a byte order mark. */
static bool
is_special(uint32_t c)
{
	return c < ' ' || (c >= 0x7f && c <= 0x9f) || c == 0x2028 ||
	       c == 0x2029 || c == 0xfeff || (c >= REPLACEMENT && c <= 0xffff);
}

/* Whether all characters can be written as they are. */
static bool
is_printable(const char *s)
{
	while (*s >= ' ' && *s <= '~')
		s++;
	while (*s != '\0') {
		uint32_t c = next_character(&s);

		if (c != '\n' && is_special(c))
			return false;
	}
	return true;
}

/* Whether YAML reads s without quotes as the same text, or as a number. */
static bool
is_plain(const char *s)
{
	size_t len = strlen(s);

	if (len == 0 || s[0] == ' ' || s[len - 1] == ' ' || s[len - 1] == ':' ||
	    strchr(",[]{}#&*!|>'\"%@`", s[0]) != NULL ||
	    (strchr("-?:", s[0]) != NULL && (s[1] == ' ' || s[1] == '\0')) ||
	    str_starts(s, "---") || str_starts(s, "..."))
		return false;
	return strstr(s, ": ") == NULL && strstr(s, " #") == NULL;
}

static void
put_double_quoted(struct buf *out, const char *s)
{
	buf_putc(out, '"');
	while (*s != '\0') {
		const char *from = s, *at = strchr("\"\\\n\t\r", *s);
		uint32_t c = next_character(&s);

		if (at != NULL)
			buf_printf(out, "\\%c", "\"\\ntr"[at - "\"\\\n\t\r"]);
		else if (is_special(c))
			buf_printf(out, c <= 0xff ? "\\x%02X" : "\\u%04X", c);
		else
			buf_put(out, from, (size_t)(s - from));
	}
	buf_putc(out, '"');
}

static void
put_single_quoted(struct buf *out, const char *s)
{
	buf_putc(out, '\'');
	for (; *s != '\0'; s++)
		buf_printf(out, *s == '\'' ? "''" : "%c", *s);
	buf_putc(out, '\'');
}

static void
put_indent(struct buf *out, uint32_t indent)
{
	for (uint32_t i = 0; i < indent; i++)
		buf_putc(out, ' ');
}

/* A text with several lines. */
static void
put_block(struct buf *out, const char *s, uint32_t indent)
{
	size_t len = strlen(s);

	buf_puts(out, "|");
	if (s[len - 1] != '\n')
		buf_putc(out, '-');
	else if (len == 1 || s[len - 2] == '\n')
		buf_putc(out, '+');
	while (*s != '\0') {
		size_t line = strcspn(s, "\n");

		buf_putc(out, '\n');
		if (line > 0)
			put_indent(out, indent);
		buf_put(out, s, line);
		s += line + (s[line] == '\n');
	}
}

static void
put_text(struct buf *out, const char *s, uint32_t indent)
{
	if (!is_printable(s))
		put_double_quoted(out, s);
	else if (strchr(s, '\n') == NULL && is_ambiguous(s))
		put_double_quoted(out, s);
	else if (strchr(s, '\n') == NULL && is_plain(s))
		buf_puts(out, s);
	else if (strchr(s, '\n') == NULL)
		put_single_quoted(out, s);
	else if (*s == ' ' || *s == '\n' || strstr(s, " \n") != NULL)
		put_double_quoted(out, s);
	else
		put_block(out, s, indent);
}

/* ---- documents ---- */

static void
put_scalar(struct buf *out, const struct doc *d, uint32_t indent)
{
	switch (d->kind) {
	case DOC_NULL:
		buf_puts(out, "null");
		return;
	case DOC_BOOL:
		buf_puts(out, d->number != 0 ? "true" : "false");
		return;
	case DOC_INT:
		buf_printf(out, "%lld", (long long)d->number);
		return;
	case DOC_FLOAT:
		buf_printf(out, "%s", d->text);
		return;
	case DOC_STRING:
		put_text(out, d->text, indent);
		return;
	case DOC_LIST:
	case DOC_MAP:
		buf_puts(out, d->kind == DOC_LIST ? "[]" : "{}");
		return;
	}
	unreachable();
}

static void
put_key(struct buf *out, const char *key)
{
	if (strchr(key, '\n') != NULL)
		put_double_quoted(out, key);
	else
		put_text(out, key, 0);
	buf_putc(out, ':');
}

/* Writes the members of a list or a map, each with a line end. The first one
 * follows on the same line, if at is that of a list. The recursion is limited
 * by DOC_DEPTH_MAX. */
static void
put_members(struct buf *out, const struct doc *d, uint32_t indent,
	    bool inline_first)
{
	for (uint32_t i = 0; i < d->count; i++) {
		const struct doc *m = &d->v[i];
		bool is_list = d->kind == DOC_LIST;

		if (i > 0 || !inline_first)
			put_indent(out, indent);
		if (is_list) {
			buf_puts(out, "- ");
		} else {
			put_key(out, m->key);
		}
		if (m->count > 0) {
			if (!is_list)
				buf_putc(out, '\n');
			put_members(out, m, indent + 2, is_list);
			continue;
		}
		if (!is_list)
			buf_putc(out, ' ');
		put_scalar(out, m, indent + 2);
		buf_putc(out, '\n');
	}
}

/* Writes "$$" for each "$". The recursion is limited by DOC_DEPTH_MAX. */
static void
quote_dollars(struct doc *d, struct arena *a)
{
	owned(buf_fini) struct buf b = { 0 };

	for (uint32_t i = 0; i < d->count; i++)
		quote_dollars(&d->v[i], a);
	if (d->kind != DOC_STRING || strchr(d->text, '$') == NULL)
		return;
	for (const char *s = d->text; *s != '\0'; s++)
		buf_put(&b, *s == '$' ? "$$" : s, *s == '$' ? 2 : 1);
	d->text = arena_strdup(a, buf_cstr(&b));
}

/* The output for a stack file is that of docker stack config, which leaves a
 * "$" as it is. */
void
compose_detach(const struct compose_input *in, struct doc *d, struct arena *a)
{
	const struct reading *r = &in->project->reading;
	struct doc name = normal_text("name", in->project->name);
	struct doc meaning = normal_text(MEANING_KEY, meaning_name(r->meaning));

	if (r->meaning == MEANING_COMPOSE && !in->keep_variables) {
		quote_dollars(d, a);
		doc_put(d, &name, a);
	}
	if (r->meaning == MEANING_COMPOSE || r->needs_notice)
		doc_put(d, &meaning, a);
}

void
compose_write(const struct doc *d, struct buf *out)
{
	put_members(out, d, 0, false);
}

void
compose_print(const struct doc *d, struct buf *out)
{
	struct arena a;
	struct doc all;

	arena_init(&a);
	compose_normal(d, &a, &all);
	compose_write(&all, out);
	arena_fini(&a);
}
