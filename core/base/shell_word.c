/* shell_word.c - see shell_word.h. */
#include "core/base/shell_word.h"

#include <string.h>

#include "core/base/buf.h"
#include "core/base/printable.h"
#include "core/base/str.h"

const char *
shell_word_quote(struct arena *a, const char *text)
{
	owned(buf_fini) struct buf b = { .secret = true };

	for (; *text != '\0'; text++)
		if (*text == '\'')
			buf_puts(&b, "'\\''");
		else
			buf_putc(&b, *text);
	return arena_printf(a, "'%s'", buf_cstr(&b));
}

static bool
is_plain(const char *c)
{
	return str_is_alnum(*c) || strchr("_@%+=:,./-", *c) != NULL ||
	       ((unsigned char)*c >= 0x80 && printable_control_len(c) == 0);
}

const char *
shell_word_show(struct arena *a, const char *name)
{
	owned(buf_fini) struct buf b = { 0 };
	bool needs_quotes = false;

	for (const char *c = name; *c != '\0'; c++)
		needs_quotes |= !is_plain(c);
	if (!needs_quotes)
		return arena_strdup(a, name);
	for (const char *c = shell_word_quote(a, name); *c != '\0';) {
		size_t len = printable_control_len(c);

		if (len == 0)
			buf_putc(&b, *c++);
		for (; len > 0; len--)
			buf_printf(&b, "'$'\\%03o''", (unsigned char)*c++);
	}
	return arena_strdup(a, buf_cstr(&b));
}

const char *
shell_word_plain(struct arena *a, const char *name)
{
	char *ret;

	if (name == NULL)
		return NULL;
	ret = arena_strdup(a, printable_line(a, name, '_'));
	for (char *c = ret; *c != '\0'; c++)
		if (!is_plain(c) || (c == ret && *c == '-'))
			*c = '_';
	return ret;
}
