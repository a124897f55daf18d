/* value.h - the values of a compose file, by the type of their key. */
#ifndef CORE_COMPOSE_VALUE_H
#define CORE_COMPOSE_VALUE_H

#include "core/compose/doc.h"
#include "core/compose/keys.h"
#include "core/codec/type.h"

struct value { /* the member that the type of the key needs; texts are in a */
	const char *text;
	int64_t number; /* also KEY_BOOL; ns, bytes, 1e-9 CPUs */
	double ratio;
	struct strings texts; /* KEY_WORDS, KEY_TEXTS, KEY_HOSTS */
	struct kvs pairs;     /* a value is NULL if the file has none */
};

/* Reads a scalar, texts or pairs. Fails with -EINVAL and a message without the
 * source location. */
int value_read(enum key_type type, const struct doc *d, struct arena *a,
	       struct value *ret, struct err *e);

/* Returns the text of a scalar, "true" or "false" for a boolean; NULL for a
 * list, a map, and an absent value. */
const char *scalar_text(const struct doc *d);

#endif
