/* scalar.h - the types of plain YAML scalars. */
#ifndef CORE_COMPOSE_YAML_SCALAR_H
#define CORE_COMPOSE_YAML_SCALAR_H

#include "core/compose/doc.h"

/*
 * Sets kind and number from d->text, which was written without quotes. Follows
 * YAML 1.2, but reads 0644 as octal; yes, no, on and off are strings, and so
 * are dates and 22:22.
 */
void scalar_type(struct doc *d);

#endif
