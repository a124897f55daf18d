/*
 * replace.h - how a job, such as a restore or a rollback, replaces a volume's
 * live copy with a copy that it has filled. A move has its own commit, which
 * also updates the standbys.
 *
 *  1. The job reserves an epoch, and fills an incoming copy under its own ID.
 *  2. When the node has reported that copy, one change commits it. The live
 *     copy becomes a former one.
 *  3. The node is ordered to rename the new copy, which becomes live as after a
 *     move.
 *
 * If the job fails before the commit, its copy is deleted like the copy of an
 * unknown move.
 */
#ifndef CORE_MANAGER_HOMES_REPLACE_H
#define CORE_MANAGER_HOMES_REPLACE_H

#include "core/manager/homes/view.h"

/* Rebuilt from the stored job in each step. */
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
/* Returns the volume's home if it is down and is not the node that receives the
 * new copy. Tasks may still be writing there. Otherwise returns NULL. */
const struct node_object *replace_lost_home(const struct homes_view *v,
					    const char *volume_id,
					    const char *node_id);
/* Returns the volume, and creates it if necessary. as_of is the timestamp of
 * the data. */
struct volume_object *replace_commit(struct homes_view *v, struct replacement r,
				     int64_t as_of);
/* is_marked means that the copy is already marked as complete. */
struct addressed_order replace_order(struct replacement r, bool is_marked);
enum arrival replace_arrival(const struct homes_view *v, struct replacement r);

/* Returns whether a job with this ID still needs its incoming copies. */
bool replace_is_under_way(const struct state *s, const char *job_id);

/* Notes that the edited volume o has the data of the volume with this name. A
 * copy that no service has used stands for its own original. */
void replace_note_original(struct homes_view *v, struct volume_object *o,
			   const char *name);

#endif
