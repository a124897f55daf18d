/* former.h - which previous primary copies a user can switch back to. */
#ifndef CORE_MANAGER_HOMES_FORMER_H
#define CORE_MANAGER_HOMES_FORMER_H

#include "core/manager/homes/view.h"

struct former_copy {
	const struct volume_object *o;
	const struct volume_copy *copy;
};
struct former_copies {
	struct former_copy *v;
	uint32_t count;
};

/* Returns the newest copy of o that a working node has reported, or NULL. */
const struct volume_copy *former_newest(const struct homes_view *v,
					const struct volume_object *o);

/* Returns whether y is in use, and shares tasks or fails over with x. */
bool former_belong_together(struct homes_view *v, const struct volume_object *x,
			    const struct volume_object *y);

/* Returns first, followed by the copies that must become live with it. They
 * were left on its node at the same instant, their volumes are now on other
 * nodes, and those volumes belong together. */
struct former_copies former_group(struct homes_view *v,
				  struct former_copy first);

#endif
