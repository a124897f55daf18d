/* cursor.c - see cursor.h. */
#include "core/compose/cursor.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "core/base/check.h"
#include "core/codec/strings.h"

bool
cursor_has_members(const struct key *key)
{
	return key != NULL &&
	       (key->type == KEY_NAMED || key->type == KEY_NAMES ||
		key->type == KEY_OBJECTS || key->type == KEY_LIMITS ||
		key->type == KEY_PARTS);
}

struct cursor
cursor_below(const struct cursor *up, const struct doc *member)
{
	struct cursor p = { .up = up, .d = member };

	check(member != NULL);
	if (!up->is_member && cursor_has_members(up->key)) {
		p.key = up->key;
		p.is_member = true;
		return p;
	}
	if (member->key != NULL && (up->up == NULL || up->key != NULL))
		p.key = key_below(up->key, member->key);
	return p;
}

static bool
is_list(const struct doc *d)
{
	return d->kind == DOC_LIST || d->kind == DOC_MAP;
}

uint32_t
cursor_count(const struct cursor *list)
{
	return is_list(list->d) ? list->d->count : 1;
}

struct cursor
cursor_at(const struct cursor *list, uint32_t i)
{
	struct cursor one = *list;

	check(i < cursor_count(list));
	if (is_list(list->d))
		return cursor_below(list, &list->d->v[i]);
	one.is_member = true;
	return one;
}

/* Writes "services.web.ports". Members of lists have no name. */
static void
put_names(const struct cursor *p, char *text, size_t size)
{
	const struct cursor *chain[DOC_DEPTH_MAX + 1];
	size_t count = 0, len = 0;

	for (; p != NULL && count < ARRAY_LEN(chain); p = p->up)
		if (p->up != NULL && p->d->key != NULL)
			chain[count++] = p;
	text[0] = '\0';
	while (count-- > 0 && len + 1 < size) {
		snprintf(text + len, size - len, "%s%s", len > 0 ? "." : "",
			 chain[count]->d->key);
		len += strlen(text + len);
	}
}

/* A message that quotes the value shows it as written in the file instead. The
 * quote may have been truncated. */
static void
hide_value(const struct doc *d, struct err *e)
{
	const struct err was = *e;
	const char *at = was.msg;

	while (d->written != NULL && d->text != NULL &&
	       (at = strchr(at, '"')) != NULL) {
		const size_t len = strcspn(++at, "\"");

		if (len == 0 || strncmp(at, d->text, len) != 0)
			continue;
		(void)err_set(e, -EINVAL, "%.*s%.100s%s", (int)(at - was.msg),
			      was.msg, d->written, at + len);
		return;
	}
}

int
cursor_fail(const struct cursor *p, struct err *e, const char *fmt, ...)
{
	char names[ERR_MSG_MAX / 2];
	va_list ap;

	va_start(ap, fmt);
	e->reason = 0;
	(void)vsnprintf(e->msg, sizeof(e->msg), fmt, ap); /* may be cut off */
	va_end(ap);
	hide_value(p->d, e);
	put_names(p, names, sizeof(names));
	return err_wrap(e, -EINVAL, "%s:%u%s%s", p->d->file, p->d->line,
			names[0] != '\0' ? ": " : "", names);
}

void
cursor_notice(const struct cursor *p, struct strings *notices, struct arena *a,
	      const char *fmt, ...)
{
	struct err line;
	va_list ap;

	va_start(ap, fmt);
	(void)cursor_fail(p, &line, "%s", arena_vprintf(a, fmt, ap));
	va_end(ap);
	strings_add(notices, a, line.msg);
}
