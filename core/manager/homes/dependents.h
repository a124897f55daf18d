/*
 * dependents.h - everything that depends on a copy of a volume, for commands
 * that delete, replace or revert a copy.
 */
#ifndef CORE_MANAGER_HOMES_DEPENDENTS_H
#define CORE_MANAGER_HOMES_DEPENDENTS_H

#include "core/manager/homes/view.h"

enum dependent_kind {
	/* a service whose slot has claimed the live copy */
	DEPENDS_SERVICE = 1,
	DEPENDS_TASK = 2,  /* a container, or a task of a global service */
	DEPENDS_POINT = 4, /* a restore point whose snapshot is this copy */
	DEPENDS_FILL = 8,  /* a rollback, preview or clone that reads it */
	DEPENDS_STANDBY = 16,
	DEPENDS_BACKUP = 32, /* a backup that is reading it */
};

struct dependent {
	enum dependent_kind kind;
	/* The name of the service, container or restore point, the standby's
	 * node, or the job's ID. */
	const char *name;
	const char *stack; /* or NULL */
};

struct dependents {
	struct dependent *v;
	uint32_t count;
};

struct copy_place {
	const char *node_id;
	/* NULL: all copies on the node, also its snapshots. */
	const struct volume_object *o;
	uint64_t epoch;
};

struct copy_place place_of_live(const struct volume_object *o);
struct copy_place place_of_former(const struct volume_object *o,
				  const struct volume_copy *c);

/* Returns the dependents of these kinds, without duplicates, in the view's
 * arena. */
struct dependents dependents_of(struct homes_view *v, struct copy_place at,
				unsigned kinds);
/* Returns the services and containers on the live copy that do not belong to
 * this stack, which may be NULL. */
struct dependents dependents_outside(struct homes_view *v,
				     const struct volume_object *o,
				     const char *stack);
/* Returns the names of all users of the live copy if they belong to several
 * stacks, or if there are several users and none belongs to a stack. Otherwise
 * returns NULL. */
const char *dependents_if_shared(struct homes_view *v,
				 const struct volume_object *o);

#endif
