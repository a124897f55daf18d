/*
 * ssh_command_fuzz.c - the command that a user gives to ssh, and the first line
 * of its connection. Words that are quoted again must be read as the same.
 */
#include <string.h>

#include "core/base/check.h"
#include "core/base/str.h"
#include "core/model/team/ssh_command.h"
#include "net/http/caller.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static void
read_again(const struct strings *words, struct arena *a)
{
	owned(buf_fini) struct buf text = { 0 };
	struct ssh_command c;
	struct err e;

	buf_printf(&text, "swarm");
	for (uint32_t i = 0; i < words->count; i++) {
		buf_printf(&text, " '");
		for (const char *s = words->v[i]; *s != '\0'; s++)
			buf_printf(&text, *s == '\'' ? "'\\%c'" : "%c", *s);
		buf_putc(&text, '\'');
	}
	if (ssh_command_read(buf_cstr(&text), a, &c, &e) < 0) {
		check(strstr(e.msg, "longer") != NULL || words->count > 100);
		return;
	}
	check(c.variables.count == 0 && c.words.count == words->count);
	for (uint32_t i = 0; i < words->count; i++)
		check(str_eq(c.words.v[i], words->v[i]));
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	owned(arena_fini) struct arena a = { 0 };
	const char *text = arena_strndup(&a, (const char *)p, len);
	struct caller_line line;
	const int taken = caller_read_line((const char *)p, len, &line);
	struct ssh_command c;
	struct err e;

	check(taken <= 0 || ((size_t)taken <= len && id_valid(line.id) &&
			     strchr(line.address, '\n') == NULL));
	if (ssh_command_read(text, &a, &c, &e) < 0)
		return 0;
	for (uint32_t i = 0; i < c.variables.count; i++)
		check(!str_empty(c.variables.v[i].key) &&
		      strchr(c.variables.v[i].key, '=') == NULL);
	read_again(&c.words, &a);
	return 0;
}
