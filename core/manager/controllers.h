/*
 * controllers.h - the leader's controllers: orchestrators, updater, restart
 * supervisor, allocator, scheduler, constraint enforcer, task reaper.
 *
 * They read the tables, are notified of changes, and return one transaction at
 * a time. A new leader rebuilds their in-memory state from the tables:
 * controllers_new() on any state converges to the same result.
 */
#ifndef CORE_MANAGER_CONTROLLERS_H
#define CORE_MANAGER_CONTROLLERS_H

#include "core/base/base.h"
#include "core/state/state.h"

struct controllers;

/* state is borrowed and must outlive the controllers. rand_state is the node's
 * generator and makes IDs. node_id is this manager's. */
struct controllers *controllers_new(const struct state *state,
				    uint64_t *rand_state, const char *node_id,
				    struct now now);
void controllers_free(struct controllers *m); /* NULL is fine */

/* Notifies the controllers of changes that were just applied; borrowed for the
 * call. */
void controllers_changed(struct controllers *m, const struct changes *changes,
			 struct now now);

/* Appends to tx what should be done now; nothing if the cluster is as it should
 * be. Call it only while no transaction of the controllers is pending: after
 * controllers_changed(), at controllers_deadline(), and once after each of
 * their transactions, applied or not. Each put names the version that it is
 * based on, so a transaction that lost a race fails as a whole and is
 * rebuilt. */
void controllers_step(struct controllers *m, struct now now, struct tx *tx);

/* Stores which images a node has: image_key()s as uint64_t, in any order. Tasks
 * prefer nodes that are known to have their image. This is not in the tables:
 * nodes report it to each new leader. */
void controllers_images(struct controllers *m, const char *node_id,
			const struct bytes *keys);

/* Stores which images and layers a node can give to others, in the same form.
 */
void controllers_given(struct controllers *m, const char *node_id,
		       const struct bytes *keys);
/* Stores what a node reports about its volumes and paths. */
struct volume_report;
void controllers_volumes(struct controllers *m, const char *node_id,
			 const struct volume_report *report);
/* The node has a new session, and needs its orders again. */
void controllers_volume_session(struct controllers *m, const char *node_id);
/* Returns the orders of the nodes for which they have changed since the last
 * call. They are valid until a is freed, the next step, or the next call. */
struct node_orders {
	const char *node_id;
	struct volume_orders *orders;
};
struct node_orders_list {
	struct node_orders *v;
	uint32_t count;
};
struct node_orders_list controllers_volume_orders(struct controllers *m,
						  struct now now,
						  struct arena *a);

/* Store and read a node's resource usage. Reading returns false if the usage is
 * unknown. */
void controllers_usage(struct controllers *m, const char *node_id,
		       const struct node_usage *usage, struct now now);
bool controllers_usage_of(const struct controllers *m, const char *node_id,
			  struct node_usage *ret);
/* Returns how long ago the node reported its usage. */
uint64_t controllers_usage_age_ms(const struct controllers *m,
				  const char *node_id, struct now now);
/* Decides where a node should get an image; see scheduler/sharing.h. */
struct share_ask;
struct share_answer;
void controllers_share(struct controllers *m, const char *node_id,
		       const struct share_ask *ask, struct now now,
		       struct arena *a, struct share_answer *ret);
/* Returns the "ip:port" at which a node serves images to others, or "" if it
 * does not. */
const char *controllers_image_addr(const struct controllers *m,
				   const char *node_id, struct arena *a);

/* Try again to place waiting tasks, for example because an image arrived. */
void controllers_retry(struct controllers *m);

/* Returns how many tasks of the service exited and were replaced, as far as the
 * tables showed since controllers_new(). */
uint64_t controllers_restarts(const struct controllers *m,
			      const char *service_id);

/* Returns whether any network is encrypted. */
bool controllers_has_encrypted(const struct controllers *m);

/* Returns when to call controllers_step(), in mono ms; 0: now; UINT64_MAX: only
 * after a change. */
uint64_t controllers_deadline(const struct controllers *m);
/* Returns whether the deadline has passed, or the wall clock was changed. */
bool controllers_are_due_at(const struct controllers *m, struct now now);

/* Time zones: see runs/zones.h. Load each zone that controllers_next_zone()
 * returns from the host, until it returns NULL. */
struct zone_file;
void controllers_want_zone(struct controllers *m, const char *name);
const char *controllers_next_zone(struct controllers *m);
void controllers_zone(struct controllers *m, const struct zone_file *f,
		      struct now now);

/* Returns how many tasks an update replaces, and the names of the first
 * OUTDATED_NAMES_MAX, as "web.1" or "web on HOST"; none if the service also
 * gets fewer tasks. next is the changed service, which is not committed yet. */
#define OUTDATED_NAMES_MAX 20
uint64_t controllers_outdated(const struct state *s, const struct service *next,
			      struct arena *a, struct strings *ret_names);
/* Returns whether t is one of them. */
bool controllers_replaces(const struct state *state, const struct service *s,
			  const struct task *t);
/* Returns whether a task of s gets new project files while it keeps running. */
bool controllers_refresh(const struct state *state, const struct service *s);

/* Returns whether an update leaves t alone. Like task_is_current(), but also
 * true if only the placement has changed and t's node satisfies the new
 * placement. */
bool controllers_is_current(const struct state *state, const struct service *s,
			    const struct task *t);

/* Appends the status of a task that its worker reported. Ignores the report if
 * it changes nothing: states only increase, and only the task's own node may
 * report. */
void controllers_task_status(struct controllers *m, struct now now,
			     const char *from_node, const char *task_id,
			     const struct task_status *reported, struct tx *tx);

/* Returns whether a service belongs to the stack. */
bool controllers_has_stack(const struct state *s, const char *name);

#endif
