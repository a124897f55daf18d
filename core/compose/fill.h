/* fill.h - sets the fields of a record from the keys of a compose file, as the
 * table of keys says (struct key.to). */
#ifndef CORE_COMPOSE_FILL_H
#define CORE_COMPOSE_FILL_H

#include "core/compose/cursor.h"
#include "core/compose/value.h"
#include "core/codec/type.h"

/* Sets the fields of obj, which is of type t, from the map p->d and the records
 * in it. Keys that have no field are left to the caller. */
int fill_record(const struct cursor *p, struct arena *a, const struct type *t,
		void *obj, struct err *e);

/* The same for a member of a list of t, such as "Placement.Preferences". */
int fill_part(const struct cursor *p, struct arena *a, void *part,
	      const struct type *t, const char *list, struct err *e);

/* Finds the member key of the map p->d. Returns false if it is absent or
 * null. */
bool fill_get(const struct cursor *p, const char *key, struct cursor *ret);
/* The same, with the value. Returns 1, 0 or -EINVAL. */
int fill_value(const struct cursor *p, const char *key, struct arena *a,
	       struct cursor *ret, struct value *ret_value, struct err *e);
/* Reads one of several words. */
int place_word(const struct cursor *p, const struct enum_names *names, int *ret,
	       struct err *e);

#endif
