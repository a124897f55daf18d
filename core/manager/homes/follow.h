/*
 * follow.h - keeps a sidecar (follower) on the same node as its owner
 * (core/model/follower.h). A sidecar and its owner are called relatives, and so
 * are the sidecars of one owner.
 *
 *  1. A follower's task is placed on the node of its owner: the task in the
 *     same slot of the other service. The follower's task refers to that task,
 *     and stops with it.
 *  2. An owner is placed where its followers can run, and with their data.
 *  3. Only the owner initiates a move to another node, and only when its
 *     relatives' data moves. For that purpose, it has a hold on that data.
 *  4. Both stop first when they are replaced. Two followers would listen on the
 *     same ports, and a new owner may need its follower to become healthy.
 */
#ifndef CORE_MANAGER_HOMES_FOLLOW_H
#define CORE_MANAGER_HOMES_FOLLOW_H

#include "core/manager/homes/view.h"
#include "core/model/reason/reason.h"

struct group;
struct plan;
struct work;

/* Returns whether the service is a follower or an owner. */
bool follow_is_tied(struct homes_view *v, const char *service_name);
/* Returns whether the two are different services in the same namespaces. */
bool follow_are_relatives(const struct service *x, const struct service *y);

/* Returns the task whose namespace the sidecar task t should join, even if that
 * task was placed in this step. Returns NULL if t must wait, and sets
 * *ret_why. */
const struct task *follow_owner_of(struct plan *p, const struct task *t,
				   const struct why **ret_why);
/* Returns the node of a task of s, if s is an owner; or NULL. */
const char *follow_node_of(struct plan *p, const struct service *s);

/* The requirements of one slot's followers on its node. */
struct followers_needs {
	const char *
		*bars; /* by the node's slot; NULL: there are no followers */
	int64_t nano_cpus, memory_bytes;
};
/* No group may be open. */
struct followers_needs follow_needs(struct controllers *m, struct plan *p,
				    const struct service *owner, uint64_t slot);
void follow_add_needs(struct group *g, const struct followers_needs *n);

/* Marks the tasks that have to be replaced because of a relative. */
void follow_slots(struct work *k);

#endif
