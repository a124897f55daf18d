/*
 * witness.h - a primary node that has lost only the managers keeps its tasks
 * running under its leases. A standby that it still syncs is the witness of
 * that.
 */
#ifndef CORE_MANAGER_HOMES_WITNESS_H
#define CORE_MANAGER_HOMES_WITNESS_H

#include "core/manager/homes/view.h"

/* These return the node of such a standby, or NULL if there is none, or if the
 * primary node is not down. */
const struct node_object *witness_of_volume(struct homes_view *v,
					    const struct volume_object *o);
const struct node_object *witness_of_node(struct homes_view *v,
					  const struct node_object *n);

#endif
