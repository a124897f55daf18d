/*
 * replace.h - the one way in which a job replaces the live copy of a volume by
 * one that it has filled, as a restore and a rollback do. A move has its own
 * commit, which takes the standbys along.
 *
 *  1. The job reserves an epoch, and fills an incoming copy under its own ID.
 *  2. When the node has reported that copy, one change commits it. The live
 *     copy becomes a former one.
 *  3. The node is ordered to rename it, and it arrives as after a move.
 *
 * If the job fails before the commit, its copy is deleted as that of an unknown
 * move.
 */
#ifndef CORE_MANAGER_HOMES_REPLACE_H
#define CORE_MANAGER_HOMES_REPLACE_H

#include "core/manager/homes/view.h"

/* It is made from the stored job in each step. */
struct replacement {
	const char *job_id, *node_id, *volume_id;
	const char *name; /* of the volume; or the folder's path */
	uint64_t next_epoch;
};

enum arrival { ARRIVAL_DONE = 1, ARRIVAL_AWAITED, ARRIVAL_LOST };

/* Returns the epoch for the new copy of o, which is NULL for a new volume. */
uint64_t replace_reserve(const struct volume_object *o);
struct copy_name replace_name(struct replacement r);
/* Returns the node's report of the new copy, or NULL. */
const struct volume_fact *replace_copy(const struct homes_view *v,
				       struct replacement r);
/* Returns the volume's home if that is down, and is not the node that is to get
 * it; or NULL. Tasks may still write there. */
const struct node_object *replace_lost_home(const struct homes_view *v,
					    const char *volume_id,
					    const char *node_id);
/* Returns the volume, which is made if necessary. The data is of as_of. */
struct volume_object *replace_commit(struct homes_view *v, struct replacement r,
				     int64_t as_of);
/* is_marked: the copy says itself that it is complete. */
struct addressed_order replace_order(struct replacement r, bool is_marked);
enum arrival replace_arrival(const struct homes_view *v, struct replacement r);

/* Returns whether a job with this ID still needs its incoming copies. */
bool replace_is_under_way(const struct state *s, const char *job_id);

#endif
