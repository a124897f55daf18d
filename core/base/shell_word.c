/* shell_word.c - see shell_word.h. */
#include "core/base/shell_word.h"

#include <string.h>

#include "core/base/buf.h"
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
is_plain(char c)
{
	return str_is_alnum(c) || (unsigned char)c >= 0x80 ||
	       strchr("_@%+=:,./-", c) != NULL;
}

const char *
shell_word_show(struct arena *a, const char *name)
{
	owned(buf_fini) struct buf b = { 0 };
	bool needs_quotes = false;

	for (const char *c = name; *c != '\0'; c++)
		needs_quotes |= !is_plain(*c);
	if (!needs_quotes)
		return arena_strdup(a, name);
	for (const char *c = shell_word_quote(a, name); *c != '\0'; c++)
		if ((unsigned char)*c < ' ' || *c == 0x7f)
			buf_printf(&b, "'$'\\%03o''", (unsigned)*c);
		else
			buf_putc(&b, *c);
	return arena_strdup(a, buf_cstr(&b));
}
