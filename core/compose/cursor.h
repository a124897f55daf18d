/* cursor.h - a value of a compose file together with its key, so that code that
 * walks through the file knows what the value means, and messages say where it
 * is. Places are on the stack of the walk. */
#ifndef CORE_COMPOSE_CURSOR_H
#define CORE_COMPOSE_CURSOR_H

#include "core/codec/type.h"
#include "core/compose/doc.h"
#include "core/compose/keys.h"

struct cursor {
	const struct cursor *up; /* NULL: the whole file */
	const struct doc *d;
	const struct key *key; /* NULL: the whole file, or an unknown key */
	/* A member of KEY_NAMED, KEY_OBJECTS, KEY_LIMITS or KEY_PARTS, whose
	 * key is that of the whole. */
	bool is_member;
};

/* Returns whether the value has members whose key is that of the whole. */
bool cursor_has_members(const struct key *key);
/* Returns the place of a member of up->d. */
struct cursor cursor_below(const struct cursor *up, const struct doc *member);
/* Count and return the members of a list. One value stands for a list. */
uint32_t cursor_count(const struct cursor *list);
struct cursor cursor_at(const struct cursor *list, uint32_t i);
/* Returns -EINVAL and sets "stack.yml:14: services.web.ports: ...". */
int cursor_fail(const struct cursor *p, struct err *e, const char *fmt, ...)
	printf_like(3, 4);
/* Appends such a line to the notices. */
void cursor_notice(const struct cursor *p, struct strings *notices,
		   struct arena *a, const char *fmt, ...) printf_like(4, 5);

#endif
