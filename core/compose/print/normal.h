/* normal.h - one form for each value of a compose file: that of docker stack
 * config. */
#ifndef CORE_COMPOSE_PRINT_NORMAL_H
#define CORE_COMPOSE_PRINT_NORMAL_H

#include "core/compose/doc.h"

/*
 * Sets *ret to a document that is equivalent to d, which compose_load()
 * returned: ports and volumes are maps, commands lists, durations like "1m30s";
 * services and other names are sorted, and so are keys, in Docker's order.
 * Everything new is in a.
 */
void compose_normal(const struct doc *d, struct arena *a, struct doc *ret);

#endif
