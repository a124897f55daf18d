/*
 * switchover.h - moves that the cluster begins to keep services running: before
 * a host reboots or shuts down, and when its disk is full.
 *
 * A switchover is an ordinary move (move.c) of a whole standby group, so it
 * loses no write. If it is not possible, the volumes stay where they are.
 */
#ifndef CORE_MANAGER_HOMES_SWITCHOVER_H
#define CORE_MANAGER_HOMES_SWITCHOVER_H

#include "core/manager/homes/standbys.h"

struct switchover {
	enum move_cause cause;
	struct standby_group group;
	bool skips_check; /* as in struct volume_move */
};

/* Returns why volumes should leave the node, or 0. */
enum move_cause switchover_cause(const struct node_object *n);
/* Returns false if that cause does not apply to these volumes. */
bool switchover_find(struct homes_view *v, const struct cargo *c,
		     struct switchover *ret);
/* Returns NULL if no node is ready for it. */
const struct node_object *switchover_target(struct homes_view *v,
					    const struct switchover *x);
/* Returns the node that the group has left for maintenance, if that is expected
 * back and still has its copies; otherwise NULL. */
const struct node_object *switchover_source(const struct homes_view *v,
					    const struct standby_group *g);
/* Returns whether volumes that have switched for a reboot stay on their new
 * node, although the former one takes its tasks back. */
bool switchover_is_final(struct homes_view *v, const struct cargo *c,
			 const struct node_object *former);

/* For any move. Returns whether t keeps running until other tasks of the move
 * have stopped, because their last requests may need it. */
bool switchover_stops_later(struct homes_view *v, const struct volume_move *m,
			    const struct task *t);

#endif
