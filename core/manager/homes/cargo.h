/*
 * cargo.h - what has to move together, and where it can go: the volumes of one
 * node that tasks connect, and those tasks.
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
/* Adds another volume of its node, with all that belongs to that. */
void cargo_add(struct homes_view *v, struct cargo *c,
	       const struct volume_object *o);
/* The same for all volumes of a move, which tasks may no longer connect.
 * Returns false if one of them is gone, or has no home. */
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
/* Returns a job on one of its volumes that keeps this kind from beginning, or
 * NULL. */
const struct job *cargo_awaits(struct homes_view *v, const struct cargo *c,
			       enum job_kind kind);
/* Returns why one of its volumes can never leave its node, or NULL. */
const char *cargo_fixture(struct homes_view *v, const struct cargo *c);
/* Returns the name of one of its volumes that the node has, too; or NULL. The
 * node must have reported. */
const char *cargo_namesake(struct homes_view *v, const struct cargo *c,
			   const char *node_id);
/* Returns whether the node satisfies the constraints of all its services. */
bool cargo_suits(const struct cargo *c, const struct node_object *n);
/* The lowest is the best. Bit 31 is free for the caller. */
uint64_t cargo_rank(const struct homes_view *v, const struct cargo *c,
		    const struct node_object *n);
/* Returns the best node for it, or NULL and the reason in *ret_why. The node
 * with the ID last_choice is taken only if there is no other. */
const struct node_object *cargo_target(struct homes_view *v,
				       const struct cargo *c,
				       const char *last_choice,
				       const char **ret_why);
struct volume_move *cargo_send(struct homes_view *v, const struct cargo *c,
			       const struct node_object *to,
			       uint64_t *rand_state);
/* Returns the image that a passenger lacks on the target, or NULL. It has the
 * service's pin: the tag may mean another image there, or none. */
const char *cargo_image_for(struct homes_view *v, const struct passenger *x,
			    const char *node_id);

#endif
