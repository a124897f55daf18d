/*
 * homes.h - the leader's controller of volumes. It keeps the tables consistent
 * with the nodes' disks (adopt.c), places tasks with their data (place.c),
 * moves volumes (move.c), keeps standbys (standbys.h), and tells the nodes what
 * to do (orders.c).
 *
 * Its rules:
 *
 *  1. A task mounts only the live copy of the current epoch, and only if
 *     that continues the newest known lineage (identity.h).
 *  2. A volume starts empty only at its first use, or at a user's request.
 *     Replicas that have same-named volumes on several hosts continue without a
 *     lost host's volume.
 *  3. Data reverts to an older state only at a user's request, or in a failover
 *     within swarm.max-loss after the home's containers were frozen.
 *  4. The epoch rises, in one transaction, when another copy becomes live.
 *  5. A replaced copy is renamed, and is kept until a user removes it, unless
 *     another copy has all its writes and was compared with it.
 *  6. All volumes of a task move together, and arrive complete.
 *  7. Nothing drops the last copy of a volume that a service needs.
 */
#ifndef CORE_MANAGER_HOMES_HOMES_H
#define CORE_MANAGER_HOMES_HOMES_H

#include "core/manager/homes/view.h"
#include "core/model/reason/reason.h"

struct draft;
struct plan;
struct slot;
struct work;

/* A node's last report. */
struct host_volumes {
	struct arena arena;
	struct volume_report report;
	struct host_orders {
		uint64_t sent_hash; /* 0: none were sent */
		struct volume_orders
			standing; /* in the standing_arena of homes */
		uint64_t standing_hash;
	} orders;
};

/* The decision for a volume whose tasks have to leave its home. */
enum verdict_kind {
	VERDICT_MOVES = 1,
	VERDICT_STAYS,	/* it cannot move; its tasks keep running */
	VERDICT_STOPS,	/* its tasks stop, and wait for the node */
	VERDICT_LEAVES, /* its replicas continue elsewhere without it */
};
struct verdict {
	enum verdict_kind kind;
	const char *why; /* why the volume does not move */
};

struct homes {
	bool due, in_flight, orders_due;
	bool users_changed; /* the services with sources need a step */
	bool put_off;	    /* a task was not placed because of due */
	uint64_t at_ms;	    /* a step is also due at this time */
	uint64_t since_ms;  /* when this node became leader */
	/* The changes since the last step, and since the last orders. */
	struct focus focus, orders_focus;
	bool has_stepped;   /* in this plan */
	bool specs_changed; /* the services in focus need a step */
	/* The standing orders, and their hashes by name: see orders.c. */
	struct arena standing_arena, hashes_arena;
	struct map hashes;
	/* From the last step with a wide focus, and from those after it: */
	struct arena arena;
	struct map verdicts; /* by the volume's ID */
	struct map asked;    /* has the paths */
	struct strings paths;
	/* asked_ms: when these paths were first requested */
	uint64_t paths_hash, asked_ms;
	struct strings returning; /* nodes with brings_back */
	struct strings owners;	  /* names of services: see follow.h */
	bool watches_tasks, has_followers;
};

void homes_init(struct controllers *m);
void homes_fini(struct controllers *m);
void homes_host_free(struct host_volumes *h); /* h may be NULL */
void homes_changed(struct controllers *m, const struct change *c);
/* Call the first before the other controllers of a step, and the second after
 * them. */
void homes_step(struct controllers *m, struct plan *p);
void homes_finish(struct controllers *m, struct plan *p);
uint64_t homes_deadline(const struct controllers *m);

/* Returns whether the leader is new, and expects the node's first report. */
bool homes_awaits_report(const struct homes_view *v, const char *node_id);

/* m may be NULL for these two. */
const struct verdict *homes_verdict(const struct controllers *m,
				    const char *volume_id);
/* Returns whether the nodes are asked about this path. */
bool homes_asks_for(const struct controllers *m, const char *path);

/* ---- place.c ------------------------------------------------------------- */

/* Returns whether t may belong on a certain node. */
bool homes_may_hold(struct controllers *m, struct plan *p,
		    const struct task *t);
/* Assigns such a task to a node, or records why it is waiting. */
void homes_place(struct controllers *m, struct plan *p, struct draft *d);
/* Returns the error of a task whose volume is on a node that is away. */
const char *homes_away_text(const struct volume_object *o,
			    const struct node_object *n, struct arena *a);

/* ---- slots.c ------------------------------------------------------------- */

/* Adopts the volumes of tasks from earlier releases, and marks the tasks that
 * have to stop for their data. */
void homes_slots(struct work *k);
/* Returns why the slot's task must not be replaced yet, because its successor
 * could not start. Otherwise returns NULL, and sets *ret_stops_first if both
 * tasks would write to one volume. */
const struct why *homes_holds_update(struct work *k, const struct slot *slot,
				     bool *ret_stops_first);
/* Returns whether t stays the task of its slot for as long as its node is
 * silent. s may be NULL. */
bool homes_waits_for_host(const struct service *s, const struct task *t);
/* Returns the verdict on t's volumes, or else on its owner's; or NULL. */
const struct verdict *homes_verdict_of(struct homes_view *v,
				       const struct task *t);

/* ---- unnamed.c ----------------------------------------------------------- */

/* Returns whether such a service's anonymous volumes survive their tasks. */
bool homes_may_keep_unnamed(const struct service_spec *spec);
/* Records in the service the paths of the anonymous volumes that nodes keep. */
void homes_learn_unnamed(struct work *k);
/* Returns whether this plan adds such a path, so that the tasks of s cannot be
 * placed yet. s may be NULL. */
bool homes_gains_unnamed(struct plan *p, const struct service *s);
/* Call for a new spec. A mount that is added back must tie the service to its
 * earlier volume before a task is placed. */
void homes_recall_unnamed(const struct state *state, struct service *s);
/* Returns whether s has anonymous volumes, and its present version is known not
 * to have run with them. */
bool homes_never_ran(const struct state *state, const struct service *s);
/* Returns whether s has an anonymous volume at this path only because of a
 * mount, so that it loses the volume together with the mount. */
bool homes_is_by_mount(const struct state *state, const struct service *s,
		       const char *path);
/* Sets needs_unnamed of a new task. */
void homes_demand_unnamed(struct work *k, struct task *t);
/* Returns t's anonymous volume at this path. Returns NULL if the files are
 * deleted with the task, or if its node has not reported the volume yet. */
const struct volume_object *
homes_unnamed_of(struct homes_view *v, const struct task *t, const char *path);

/* ---- deleted.c ----------------------------------------------------------- */

/* Returns whether o has a standby or backups, or is configured to have them. */
bool homes_is_protected(const struct homes_view *v,
			const struct volume_object *o);
/* Keeps the former copy for a day. */
void homes_mark_deleted(const struct homes_view *v, struct volume_copy *c);
/* Call when a user has deleted o. Sets how long the copy that its home has set
 * aside is kept. */
void homes_keep_deleted(const struct homes_view *v, struct volume_object *o);
/* Returns whether the deleted copy had been reverted to an older state. In that
 * case, its standbys are kept. */
bool homes_deleted_outdated(const struct homes_view *v,
			    const struct volume_object *o);
/* Returns the copy with which the deletion of o can be undone, or NULL. */
const struct volume_copy *homes_deleted_copy(const struct volume_object *o);

/* ---- move.c -------------------------------------------------------------- */

/* For a move that is not committed. */
void move_fail(struct homes_view *v, const struct volume_move *m,
	       const char *why);
/* Returns whether the target has received everything that m will commit. */
bool move_has_arrived(const struct homes_view *v, const struct volume_move *m);
/* Returns whether m has failed too recently for another move to start
 * automatically. */
bool move_is_too_early(const struct homes_view *v, const struct volume_move *m);
/* Returns the volume's latest move, or NULL. */
const struct volume_move *move_last_of(const struct homes_view *v,
				       const char *volume_id);

/* ---- for the files of this folder ---------------------------------------- */

/* Has a step with a wide focus come within ms, or by a time of the wall clock.
 */
void homes_wake_in(struct controllers *m, uint64_t ms);
void homes_wake_at(struct controllers *m, struct now now, int64_t wall_ns);
const char *homes_new_id(struct homes_view *v, uint64_t *rand_state);
/* Returns false if the plan is full. */
bool homes_adopt(struct controllers *m, struct plan *p);
/* Call when another copy has all writes of the former copy at this index.
 * Has the two compared (successor.h). Then schedules the former copy for
 * deletion a day after the live copy has run, or as soon as the live copy has
 * its standbys. */
void homes_age_copy(struct controllers *m, struct homes_view *v,
		    const struct volume_object *o, uint32_t at);
void homes_move(struct controllers *m, struct plan *p);
/* Notes in t that it uses o, which may be NULL for a global service. */
void homes_hold(struct homes_view *v, struct task *t, const struct source *src,
		const struct volume_object *o);
bool homes_is_sole(struct homes_view *v, const struct service *s, uint64_t slot,
		   const struct volume_object *o);
/* Returns whether the node has reported that the source is on a local disk. */
bool homes_is_local(struct homes_view *v, const char *name,
		    const char *node_id);

#endif
