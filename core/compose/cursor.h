/* cursor.h - a value of a compose file together with its key, so that code that
 * walks the file knows what the value means, and messages can give its
 * location. Cursors live on the call stack. */
#ifndef CORE_COMPOSE_CURSOR_H
#define CORE_COMPOSE_CURSOR_H

#include "core/codec/type.h"
#include "core/compose/doc.h"
#include "core/compose/keys.h"

struct cursor {
	const struct cursor *up; /* NULL: the whole file */
	const struct doc *d;
	const struct key *key; /* NULL: the whole file, or an unknown key */
	/* A member of KEY_NAMED, KEY_OBJECTS, KEY_LIMITS or KEY_PARTS, which
	 * shares its parent's key. */
	bool is_member;
};

/* Returns whether the value has members that share its key. */
bool cursor_has_members(const struct key *key);
/* Returns the place of a member of up->d. */
struct cursor cursor_below(const struct cursor *up, const struct doc *member);
/* Count and return the members of a list. A single value counts as a list of
 * one. */
uint32_t cursor_count(const struct cursor *list);
struct cursor cursor_at(const struct cursor *list, uint32_t i);
/* Returns -EINVAL and sets "stack.yml:14: services.web.ports: ...". */
int cursor_fail(const struct cursor *p, struct err *e, const char *fmt, ...)
	printf_like(3, 4);
/* Appends such a line to the notices. */
void cursor_notice(const struct cursor *p, struct strings *notices,
		   struct arena *a, const char *fmt, ...) printf_like(4, 5);

#endif
