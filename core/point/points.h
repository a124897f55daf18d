/*
 * points.h - restore points of stacks (core/model/point.h). This feature takes
 * them on request (take.c), on schedule (due.c) or before a deployment
 * (deploy.c), and fills volumes from them (fill.c): for a rollback (commit.c),
 * a clone, a preview (preview.c), or when a project's folder becomes a volume
 * (carry.c). A rollback can also take its data from backups (stored.h).
 *
 *  1. While a point is taken, no task of another version of its stack starts.
 *  2. A snapshot is deleted only with its point, or for its disk space
 *     (yield.h). A point that a user created is deleted only by a user.
 *  3. A rollback (a "return") changes nothing until all its copies are complete
 *     and all tasks have stopped. One transaction then changes the specs and
 *     volumes, and saves their previous state as a point.
 *  4. No task of the stack starts until all its data is in place.
 */
#ifndef CORE_POINT_POINTS_H
#define CORE_POINT_POINTS_H

#include "core/history/asker.h"
#include "core/history/history.h"
#include "core/manager/controllers_impl.h"
#include "core/manager/homes/jobs.h"
#include "core/model/point.h"
#include "core/model/stack/settings.h"

extern const struct feature point_feature;

/* The state of the feature's controller. */
struct point_memory {
	bool is_due;	  /* a preview has expired */
	struct map disks; /* by node ID; see freed.c */
	struct arena arena;
};
struct room_need;

/* ---- data.c: the volumes of a stack -------------------------------------- */

struct stack_data {
	struct snapshots snapshots; /* the snapshots to take */
	struct strings uncovered;
};
/* The results are in the view's arena, and point into the tables. */
struct stack_data data_of_stack(struct homes_view *v, const char *stack);
struct snapshot data_of_volume(const struct volume_object *o);
/* Omits the folders that are within another one. */
struct snapshots data_outermost(struct homes_view *v, struct snapshots all);
/* Returns whether one slot of a replicated service mounts both. */
bool data_share_use(const struct snapshot *x, const struct snapshot *y);
struct stack_settings data_settings(const struct state *s, const char *stack);
/* Returns the stacks in focus that have a service with this label. If key is
 * NULL, any service matches. */
struct strings data_stacks(struct homes_view *v, const char *key);
/* Returns the node's report of the snapshot if that is complete, or NULL. */
const struct volume_fact *data_fact(const struct homes_view *v,
				    const struct snapshot *s);
/* Returns why the snapshot cannot be read now, or NULL. */
const char *data_trouble(struct homes_view *v, const struct snapshot *s);
/* Returns whether all snapshots of p can be read now. */
bool data_point_is_usable(struct homes_view *v, const struct point *p);
/* Returns whether the snapshots of p were deleted for their disk space. */
bool data_is_deleted(const struct point *p);
/* See struct feature. */
enum point_standing data_find_point(const struct control_env *env,
				    const char *stack, uint64_t entry);
/* Returns the size of the snapshot, or else of its volume; 0: unknown. */
uint64_t data_size(const struct homes_view *v, const struct snapshot *s);
/* Fails with -ENOSPC if these bytes would leave the node's disk nearly full. */
int data_check_room(struct homes_view *v, const char *node_id, uint64_t bytes,
		    struct err *e);
enum data_way { DATA_IS_COPIED, DATA_IS_RESTORED };
/* Returns the snapshots, with the room that each needs as its size_bytes. */
struct snapshots data_sized(struct homes_view *v, const struct snapshots *all,
			    enum data_way way);
/* Like data_check_room(), for the result of data_sized(). */
int data_check_sized(struct homes_view *v, const struct snapshots *all,
		     struct err *e);
/* The same for a copy of each snapshot. */
int data_check_copies(struct homes_view *v, const struct snapshots *all,
		      struct err *e);
/* Returns the name of the volume that a slot of s has at the path, or NULL. */
const char *data_name_at(struct homes_view *v, const struct service *s,
			 const struct snapshot_use *use, const char *node_id);
/* Translates an object's name from the stack "from" to the stack "to". */
const char *data_rename(const char *name, const char *from, const char *to,
			struct arena *a);

/* ---- take.c -------------------------------------------------------------- */

struct points {
	const struct point **v; /* the oldest first */
	uint32_t count;
};
void take_sort(struct points *all);
struct points take_list(const struct state *s, const char *stack,
			struct arena *a);
/* Adds a point of like->stack as it is now, without snapshots. For a deployment
 * of a stack without services, like has the entry and the state. */
struct point *take_new(struct homes_view *v, const struct point *like);
/* Orders the point's nodes to take these snapshots. Fails with a reason if they
 * cannot. */
int take_begin(struct homes_view *v, uint64_t *rand_state, struct point *p,
	       const struct stack_data *data, struct err *e);
/* Like take_begin(), but p may wait until other copies have made room. Only a
 * deployment displaces the stack's last points. */
int take_begin_yielding(struct homes_view *v, uint64_t *rand_state,
			struct point *p, const struct stack_data *data,
			struct err *e);
/* Returns the need of such a point, without a node. */
struct room_need take_need(const struct point *p);
/* Calls take_new() for like->stack, unless the stack is busy. */
int take_reserve(struct homes_view *v, const struct point *like,
		 struct point **ret, struct err *e);
/* Calls take_reserve(), and take_begin() with the stack's data. */
int take_stack(struct homes_view *v, uint64_t *rand_state,
	       const struct point *like, struct point **ret, struct err *e);
void take_fail(struct point *p, const char *why);
void take_delete(struct homes_view *v, const struct point *p);
/* The point stays in the list, and says what needed its room. */
void take_delete_snapshots(struct homes_view *v, const struct point *p,
			   const char *purpose);
void take_step(struct controllers *m, struct plan *p);
void take_orders(struct homes_view *v, struct addressed_orders *to);
const struct why *take_hold(const struct state *state, const struct service *s,
			    struct arena *a);

/* ---- aside.c ------------------------------------------------------------- */

/* Returns whether deleting s, a snapshot of p, frees room for volumes. */
bool aside_takes_room(const struct homes_view *v, const struct point *p,
		      const struct snapshot *s);
/* Returns whether a node has yet to delete such files of p. */
bool aside_is_left(const struct homes_view *v, const struct point *p);
/* Returns whether it has changed p. */
bool aside_forget_deleted(struct homes_view *v, const struct point *p);
void aside_orders(struct homes_view *v, struct addressed_orders *to);

/* ---- due.c --------------------------------------------------------------- */

void due_points_step(struct controllers *m, struct plan *p);
bool due_is_automatic(const struct point *p);
bool due_is_in_use(const struct state *s, const struct point *p);
/* Returns whether a newer point makes this automatic one dispensable. */
bool due_is_superseded(struct homes_view *v, const struct point *p);
/* Returns the stack's schedule, or NULL. */
const char *due_schedule(const struct state *s, const char *stack);
/* Returns the point that p, once it is ready, would displace, if its snapshots
 * can be given up now for p to refresh; or NULL. */
const struct point *due_displaced(struct homes_view *v, const struct point *p);

/* ---- deploy.c, problems.c ------------------------------------------------ */

/* Returns whether the stack's labels ask for a point before a deployment. */
bool deploy_creates_point(const struct state *state, const char *stack);
void deploy_assess(struct assessment *w);
void deploy_amend(struct control *c, struct stack_answer *said);
extern const struct finder point_problems[];
extern const struct promise point_promises[];

/* ---- recreated.c --------------------------------------------------------- */

/* Returns whether the new service s has the version that its removed stack ran
 * last. */
bool recreated_is_unchanged(const struct control *c, const struct service *s);
/* If like->stack has no services before the request, sets the point's entry,
 * and gives it the removed stack's last version if that is known. */
void recreated_describe(const struct control *c, struct point *like);
/* Like data_of_stack(), but includes the data of the services that the request
 * creates, and that of the removed stack. The result is in c->a. */
struct stack_data recreated_data(const struct control *c, const char *stack);
/* Returns those of the snapshots for p that have a source. While a stack is
 * removed, its user may delete or replace a host's directory to start over. */
struct snapshots recreated_present(struct homes_view *v, const struct point *p,
				   const struct snapshots *all);
/* Returns the point with the removed stack's version if the stack's last change
 * has created it again, or NULL. */
const struct point *recreated_point(struct homes_view *v, const char *stack);

/* ---- fill.c, fill_orders.c ----------------------------------------------- */

/* Returns the fill of the stack that has not ended, or NULL. */
const struct fill *fill_of(const struct state *s, const char *stack);
/* Adds a job without items, with the other members of like. */
struct fill *fill_new(struct homes_view *v, uint64_t *rand_state,
		      const struct fill *like);
/* o is the volume that the item replaces. If it is NULL, a volume with this
 * name is created. */
struct fill_item *fill_add(struct homes_view *v, struct fill *f,
			   const struct snapshot *from, const char *name,
			   const struct volume_object *o);
/* Makes the copies the live ones. */
void fill_switch(struct homes_view *v, const struct fill *f);
/* Returns why f cannot be committed, or NULL. */
const char *fill_obstacle(struct homes_view *v, const struct fill *f);
/* Returns where the folder of an item goes when it is replaced. */
const char *fill_aside(struct homes_view *v, const struct fill *f,
		       const struct fill_item *item);
/* Returns the need of a return, without a node. */
struct room_need fill_need(const struct fill *f);
/* Returns whether all copies are complete, and no other job has to go first. */
bool fill_is_ready(struct homes_view *v, const struct fill *f);
/* Makes a return take the snapshots of its point instead of copies. */
void fill_use_up(struct fill *f);
void fill_fail(struct fill *f, const char *why);
void fill_step(struct controllers *m, struct plan *p);
void fill_orders(struct homes_view *v, struct addressed_orders *to);
const struct why *fill_hold(const struct state *state, const struct service *s,
			    struct arena *a);

/* ---- carry.c ------------------------------------------------------------- */

void carry_amend(struct control *c, struct stack_answer *said);
/* Returns whether p belongs to a data migration (carry) whose tasks may still
 * be writing. Makes w final if its data is being migrated. */
struct snapshot_request;
bool carry_delays(const struct state *s, const struct point *p,
		  struct snapshot_request *w);
/* Returns whether a service still mounts the new place. */
bool carry_is_wanted(struct homes_view *v, const struct fill_item *item);
/* Names data that f, whose point is p, would leave behind; NULL if none. */
const char *carry_obstacle(struct homes_view *v, const struct fill *f,
			   const struct point *p);
/* Returns whether the nodes have reported that all writers have stopped. */
bool carry_may_copy(const struct homes_view *v, const struct fill *f);
/* The item's source is kept, but no service uses it any more. */
void carry_switch(struct homes_view *v, const struct fill_item *item);
/* Rolls back the change for which f has failed. */
void carry_give_up(struct homes_view *v, const struct fill *f);

/* ---- commit.c ------------------------------------------------------------ */

extern const struct feature_part commit_part;

/* ---- expiry.c ------------------------------------------------------------ */

void expiry_step(struct controllers *m, struct plan *p);
/* Renews the expiry of all services on a deployment, even if it changes
 * nothing. */
void expiry_renew(struct control *c);
void expiry_ask(struct feature_node *n);

/* ---- requests.c, return.c, preview.c ------------------------------------- */

extern const struct control_handler point_handlers[];
/* Finds a point of the stack that is ready: "41.2", or the newest of entry 41.
 */
int point_find(struct homes_view *v, const char *stack, const char *name,
	       const struct point **ret, struct err *e);
/* Returns whether p has the same services as this state, apart from events. */
bool point_has_version(const struct point *p, const struct stack_state *state);
/* Returns the point of the revision that a rollback goes to, or NULL. */
const struct point *point_for_rollback(struct homes_view *v, const char *stack);
/* Sets the reply for an error from a function of core/point. */
void point_refuse(struct control *c, int code, const struct err *e);
void return_request(struct control *c);
int preview_complete(struct control *c, struct service_spec *spec,
		     struct err *e);
void preview_amend(struct control *c, struct stack_answer *said);
/* Gives a copy of a service no standbys, backups or points. */
void preview_unprotect(struct service_spec *spec, struct arena *a);

#endif
