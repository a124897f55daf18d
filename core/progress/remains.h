/* remains.h - the services that a failed deployment has not rolled back to
 * their previous version. */
#ifndef CORE_PROGRESS_REMAINS_H
#define CORE_PROGRESS_REMAINS_H

#include "core/model/stack_entry.h"

struct remains {
	struct strings names;
	bool has_earlier; /* it was not the stack's first deployment */
};

/* s is the service as it is now, or NULL. */
void remains_add(struct remains *r, const struct stack_change *c,
		 const struct service *s, struct arena *a);
/* why is the obstacle to an automatic rollback, or NULL. */
const char *remains_text(const struct remains *r, const char *why,
			 const char *stack, struct arena *a);

#endif
