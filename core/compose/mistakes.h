/* mistakes.h - several messages in one, a line for each, so that a user can
 * correct them all at once. */
#ifndef CORE_COMPOSE_MISTAKES_H
#define CORE_COMPOSE_MISTAKES_H

#include "core/base/buf.h"
#include "core/base/err.h"

#define MISTAKES_MAX 10 /* that are shown */

struct mistakes {
	struct buf lines;
	uint32_t count; /* of all */
};

void mistakes_add(struct mistakes *m, const char *line);
/* Frees m. Returns 0 if it is empty. Otherwise returns -EINVAL, and e contains
 * as many lines as fit, plus the number of omitted lines. */
int mistakes_end(struct mistakes *m, struct err *e);

#endif
