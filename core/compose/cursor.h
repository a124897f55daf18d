/* cursor.h - a value of a compose file together with its key, so that code that
 * walks through the file knows what the value means, and messages say where it
 * is. Places are on the stack of the walk. */
#ifndef CORE_COMPOSE_CURSOR_H
#define CORE_COMPOSE_CURSOR_H

#include "core/compose/doc.h"
#include "core/compose/keys.h"

struct place {
	const struct place *up; /* NULL: the whole file */
	const struct doc *d;
	const struct key *key; /* NULL: the whole file, or an unknown key */
	/* A member of KEY_NAMED, KEY_OBJECTS, KEY_LIMITS or KEY_PARTS, whose
	 * key is that of the whole. */
	bool is_member;
};

/* Returns whether the value has members whose key is that of the whole. */
bool place_has_members(const struct key *key);
/* Returns the place of a member of up->d. */
struct place place_below(const struct place *up, const struct doc *member);
/* Count and return the members of a list. One value stands for a list. */
uint32_t place_count(const struct place *list);
struct place place_at(const struct place *list, uint32_t i);
/* Returns -EINVAL and sets "stack.yml:14: services.web.ports: ...". */
int place_fail(const struct place *p, struct err *e, const char *fmt, ...)
	printf_like(3, 4);

#endif
