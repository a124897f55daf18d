/* normal_impl.h - the parts of compose_normal(). */
#ifndef CORE_COMPOSE_PRINT_NORMAL_IMPL_H
#define CORE_COMPOSE_PRINT_NORMAL_IMPL_H

#include "core/compose/cursor.h"

struct doc normal_text(const char *key, const char *text);
struct doc normal_number(const char *key, int64_t number, struct arena *a);

/* Returns the long form of a value: lists of ports, volumes, secrets and
 * configs contain only maps, a list of networks becomes a map, and external
 * objects get their name. */
struct doc normal_long_form(const struct cursor *p, struct arena *a);

#endif
