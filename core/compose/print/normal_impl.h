/* normal_impl.h - the parts of compose_normal(). */
#ifndef CORE_COMPOSE_PRINT_NORMAL_IMPL_H
#define CORE_COMPOSE_PRINT_NORMAL_IMPL_H

#include "core/compose/cursor.h"

struct doc normal_text(const char *key, const char *text);
struct doc normal_number(const char *key, int64_t number, struct arena *a);

/* Returns lists of ports, volumes, secrets and configs with maps alone, a list
 * of networks as a map, and what is external with its name. */
struct doc normal_long_form(const struct cursor *p, struct arena *a);

#endif
