/*
 * standbys.h - the leader chooses the nodes that keep standbys (standbys.c),
 * and lets one take over when the home is lost (takeover.c). Volumes that move
 * together share their standby nodes, and the strictest of their labels
 * applies. The same goes for a stack's volumes on one node.
 *
 * A takeover needs no word from the home:
 *
 *  1. The home gets a guard for the standby. From then on, it runs its
 *     containers only while it has a lease from that node
 *     (core/node/volumes/lease.h).
 *  2. Once the home has confirmed the guard, the standby is marked as armed in
 *     the tables.
 *  3. If the home is lost, the armed standby is sealed, so it grants no more
 *     leases.
 *  4. When its last lease has expired, the takeover is committed like a move.
 *
 * If the home cannot get a lease, the standby is first disarmed in the tables,
 * and then the home drops the guard. The home therefore keeps running as long
 * as it can reach either a leader or all standbys.
 */
#ifndef CORE_MANAGER_HOMES_STANDBYS_H
#define CORE_MANAGER_HOMES_STANDBYS_H

#include "core/manager/homes/cargo.h"
#include "core/protocol/volume/protection.h"

struct plan;

struct standby_group {
	struct cargo cargo;
	struct volumes volumes; /* those of the cargo that can be copied */
	const char *id;		/* the lowest of theirs */
	struct protection wants;
};
/* Returns false if o has no standbys and wants none, or has no home. */
bool standbys_group(struct homes_view *v, const struct volume_object *o,
		    struct standby_group *ret);
/* The same for a cargo, in which not every volume needs to want standbys. */
bool standbys_group_of_cargo(struct homes_view *v, const struct cargo *c,
			     struct standby_group *ret);

/* The state of a whole group's standbys on one node. */
struct standby_look {
	const struct node_object *n;
	bool follows; /* all volumes have a standby there */
	/* The timestamp of the oldest standby; 0 if one has no data or the time
	 * is unknown. */
	int64_t as_of;
	bool is_one_state, is_sealed, is_guarded, is_armed;
	/* The home is missing one lease; status.lapsed: all have expired. */
	bool halts_tasks;
	struct standby_status status;
};
struct standby_look standbys_look(const struct homes_view *v,
				  const struct volumes *all,
				  const struct node_object *n);
/* Returns the longest intended time between two syncs. */
int64_t standbys_interval_ns(const struct standby_group *g,
			     const struct standby_look *l);
/* Returns what a standby has found damaged in the live copy, or NULL. */
const char *standbys_damage(const struct homes_view *v,
			    const struct volume_object *o,
			    const struct node_object **ret_standby);
/* Returns the best node for one more standby, or NULL and a reason. */
const struct node_object *standbys_choose(struct homes_view *v,
					  const struct standby_group *g,
					  const char **ret_why);
/* Returns why the group's standbys are not armed, or NULL. */
const char *standbys_no_failover(struct homes_view *v,
				 const struct standby_group *g);
/* Returns whether the managers need both the home and this node for a majority.
 * The loss of the home then allows no failover, and the loss of the standby
 * would freeze the tasks, so that standby is not armed. */
bool standbys_lease_is_futile(const struct homes_view *v,
			      const struct standby_group *g,
			      const struct node_object *standby);
void standbys_step(struct controllers *m, struct plan *p);
/* Returns the node's standby of o, or NULL. */
const struct volume_fact *standbys_fact(const struct homes_view *v,
					const struct volume_object *o,
					const char *node_id);

/* ---- takeover.c ---------------------------------------------------------- */

/* Returns whether the home is lost, or is missing one of the volumes. */
bool takeover_is_due(const struct homes_view *v, const struct standby_group *g);
/* Returns the newest standby that is usable for a manual or an automatic
 * failover. If there is none, n is NULL and *ret_why gives the reason. on may
 * be NULL. */
enum takeover_by { TAKEOVER_BY_USER = 1, TAKEOVER_BY_LABEL };
struct standby_look takeover_choose(struct homes_view *v,
				    const struct standby_group *g,
				    enum takeover_by by,
				    const struct node_object *on,
				    const char **ret_why);
/* Returns an upper bound for the time span of the writes that the standby is
 * missing, rounded to whole seconds. */
int64_t takeover_loss_ns(const struct homes_view *v,
			 const struct standby_group *g,
			 const struct standby_look *l);
/* Returns whether o's home may still run a task that writes to o after another
 * copy has replaced it. standby has that copy, or is NULL if it is no standby.
 */
bool takeover_may_leave_writer(struct homes_view *v,
			       const struct volume_object *o,
			       const struct node_object *standby);
struct volume_move *takeover_begin(struct homes_view *v,
				   const struct standby_group *g,
				   const struct node_object *to,
				   uint64_t *rand_state);
/* Begins a takeover if the labels ask for it, and all is safe. */
void takeover_consider(struct controllers *m, struct homes_view *v,
		       const struct standby_group *g);
/* Returns whether m can be committed. May also fail the move. */
bool takeover_advance(struct homes_view *v, const struct volume_move *m);
/* Records the data loss of m in o. loser is the copy on the previous home. */
void takeover_note(const struct volume_move *m, struct volume_object *o,
		   struct volume_copy *loser);

#endif
