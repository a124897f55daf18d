/*
 * cargo.h - a group of volumes that must move together (a cargo), and the nodes
 * that it can move to. The group consists of the volumes on one node that are
 * connected by tasks, plus those tasks.
 */
#ifndef CORE_MANAGER_HOMES_CARGO_H
#define CORE_MANAGER_HOMES_CARGO_H

#include "core/manager/homes/jobs.h"
#include "core/manager/homes/view.h"

struct passenger {
	const struct service *s;
	uint64_t slot;
};
struct cargo {
	const struct node_object *from;
	struct volumes volumes;
	LIST_OF(struct passenger) passengers;
};

/* o must have a home that is a node. The view needs the controllers. */
void cargo_find(struct homes_view *v, const struct volume_object *o,
		struct cargo *ret);
/* Adds another volume on the same node, with everything that must move with
 * it. */
void cargo_add(struct homes_view *v, struct cargo *c,
	       const struct volume_object *o);
/* Finds the cargo for all volumes of a move, even if tasks no longer connect
 * them. Returns false if one of them is gone or has no home. */
bool cargo_of_move(struct homes_view *v, const struct volume_move *m,
		   struct cargo *ret);
/* These return NULL if nothing is in the way, otherwise the reason: of any
 * move; and of one to that node. */
const char *cargo_obstacle(struct homes_view *v, const struct cargo *c);
const char *cargo_refusal(struct homes_view *v, const struct cargo *c,
			  const struct node_object *to);
/* As cargo_refusal(), but also refuses a node on which an update would leave a
 * service unable to run. */
const char *cargo_bar(struct homes_view *v, const struct cargo *c,
		      const struct node_object *to);
/* Returns the size of its volumes, as far as their node has measured it. */
uint64_t cargo_bytes(const struct homes_view *v, const struct cargo *c);
/* Returns a job on one of the cargo's volumes that blocks a new job of this
 * kind, or NULL. */
const struct job *cargo_awaits(struct homes_view *v, const struct cargo *c,
			       enum job_kind kind);
/* Returns why one of its volumes can never leave its node, or NULL. */
const char *cargo_fixture(struct homes_view *v, const struct cargo *c);
/* Returns the name of a volume in the cargo that also exists on the node, or
 * NULL. The node must have sent a report. */
const char *cargo_namesake(struct homes_view *v, const struct cargo *c,
			   const char *node_id);
/* Returns whether the node satisfies the constraints of all its services. */
bool cargo_suits(const struct cargo *c, const struct node_object *n);
/* The lowest is the best. Bit 31 is free for the caller. */
uint64_t cargo_rank(const struct homes_view *v, const struct cargo *c,
		    const struct node_object *n);
/* Returns the best node for the cargo, or NULL and the reason in *ret_why. The
 * node with the ID last_choice is taken only if there is no other. */
const struct node_object *cargo_target(struct homes_view *v,
				       const struct cargo *c,
				       const char *last_choice,
				       const char **ret_why);
struct volume_move *cargo_send(struct homes_view *v, const struct cargo *c,
			       const struct node_object *to,
			       uint64_t *rand_state);
/* Returns the image of x that is missing on the target, or NULL. The result
 * includes the service's pin, because the tag may refer to another image there,
 * or to none. */
const char *cargo_image_for(struct homes_view *v, const struct passenger *x,
			    const char *node_id);

#endif
