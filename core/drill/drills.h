/*
 * drills.h - a drill restores the latest backups of a stack under other names
 * (steps.c), and starts a copy of the stack on them (copy.c). All of its
 * progress is in the tables (core/model/drill.h), so a new leader continues it,
 * and removes what it has created.
 *
 *  1. The copy has no ports, routes or schedules, writes to no path of a host,
 *     and has only networks without outside access.
 *  2. The copy uses only free memory and disk space.
 *  3. A drill deletes only the volumes that it has created.
 */
#ifndef CORE_DRILL_DRILLS_H
#define CORE_DRILL_DRILLS_H

#include "core/model/drill.h"
#include "core/point/points.h"

extern const struct feature drill_feature;

/* Returns the name of the stack's test copy. */
const char *drill_stack_name(const char *stack, struct arena *a);
/* Returns the stack's drill object for modification, and creates it if
 * necessary. */
struct drill *drill_edit(struct homes_view *v, const char *stack);

/* Returns why the last completed drill failed, or NULL. */
const char *drill_failure(const struct drill *d);

/* ---- steps.c ------------------------------------------------------------- */

/* Fails with the reason why no drill can begin. */
int steps_check(struct homes_view *v, const struct drill *d, struct err *e);
/* Begins a drill. After a failure, d must be dropped or ended. */
int steps_begin(struct homes_view *v, struct drill *d, struct err *e);
/* The first reason stays. */
void steps_fail(struct drill *d, const char *why);
void steps_take(struct plan *p, const struct drill *d);
/* Deletes the volumes of ended drills, which a host brings along if it was
 * removed during one and joins again. No drill may be under way. */
void steps_remove_returned(struct homes_view *v);

/* ---- proofs.c ------------------------------------------------------------ */

/* Fails if a part of the stack, other than the volumes to restore, is in no
 * backup. */
int proofs_check(struct homes_view *v, const char *stack,
		 const struct snapshots *restored, struct err *e);
/* Adds the jobs that read those parts to the run of the restores. */
void proofs_begin(struct homes_view *v, const char *stack,
		  const struct snapshots *restored, const char *run);
/* Returns why one of those jobs has failed; "" if none has, NULL while they
 * run. */
const char *proofs_outcome(struct homes_view *v, const char *run);

/* ---- copy.c -------------------------------------------------------------- */

/* Makes the copy of d's stack, and the pins of its images as a query; in the
 * view's arena. Fails with -ENOMEM if a node has too little memory for it. */
int copy_make(struct homes_view *v, const struct drill *d, struct stack *ret,
	      struct kvs *ret_pins, struct err *e);
/* Deploys and removes the copies. */
extern const struct feature_part copy_part;

#endif
