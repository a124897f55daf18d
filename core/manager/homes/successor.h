/*
 * successor.h - the comparison that precedes the automatic deletion of a copy.
 *
 * A lineage shows that another copy, the successor, has received all writes of
 * a copy. It does not show that the successor's disk has kept them. So the
 * node of the old copy compares each of its blocks with the successor's.
 *
 * A file that was written since cannot be verified, because a write and a bad
 * block look alike. A file that differs although its size and time are the same
 * is damaged on one side. The old copy is then kept for a user to decide.
 *
 * The source of a move needs no comparison if the move has verified its target.
 */
#ifndef CORE_MANAGER_HOMES_SUCCESSOR_H
#define CORE_MANAGER_HOMES_SUCCESSOR_H

#include "core/manager/homes/view.h"

struct successor {
	const char *node_id; /* NULL: there is none */
	struct copy_name copy;
};

/* Returns the copy that is known to have all writes of c. */
struct successor successor_of_former(const struct homes_view *v,
				     const struct volume_object *o,
				     const struct volume_copy *c);

/* Returns the orders that compare a former copy. */
struct addressed_orders successor_order_former(struct homes_view *v,
					       const struct volume_object *o,
					       const struct volume_copy *c);
/* Returns the orders that remove the standby f. If another one has replaced it,
 * it is compared first, and becomes a former copy if a file is damaged. */
struct addressed_orders successor_order_expired(struct homes_view *v,
						const struct volume_object *o,
						const char *node_id,
						const struct volume_fact *f);

/* Requests the comparison of the former copy at this index, and records its
 * result. Returns whether the result allows the copy's deletion. */
bool successor_confirms(struct homes_view *v, const struct volume_object *o,
			uint32_t at);

#endif
