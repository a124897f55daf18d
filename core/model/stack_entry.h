/*
 * stack_entry.h - an entry of a stack's history: one deployment, rollback or
 * other change of its specifications. core/history keeps these objects.
 */
#ifndef CORE_MODEL_STACK_ENTRY_H
#define CORE_MODEL_STACK_ENTRY_H

#include "core/model/impact.h"
#include "core/model/stack/stack_undo.h"

enum stack_action {
	STACK_UNCHANGED = 1,
	STACK_CREATE,
	STACK_UPDATE,
	STACK_REMOVE,
};
/* A changed field: "TaskTemplate.ContainerSpec.Image". The values are short
 * texts, empty if the field is absent; never those of a secret. */
struct stack_field {
	const char *path, *from, *to;
};
struct stack_change {
	const char *type; /* "service", "network", "secret", "config" */
	const char *name, *id;
	int action;			    /* enum stack_action */
	LIST_OF(struct stack_field) fields; /* of an update */
	uint64_t tasks; /* that the update replaces or the removal stops */
	struct strings replaced; /* "shop_web.1": the first of these tasks */
	bool runs;		 /* it is a job, and a run of it begins */
};
struct stack_changes {
	struct stack_change *v;
	uint32_t count;
};

enum entry_kind {
	ENTRY_DEPLOY = 1,
	ENTRY_ROLLBACK,
	ENTRY_CHANGE, /* of single objects, as by Docker's client */
	ENTRY_SCALE,  /* only of numbers of replicas */
	ENTRY_FOUND,  /* the stack is older than its history */
};
enum entry_result {
	ENTRY_RUNNING = 1,
	ENTRY_SUCCEEDED,
	ENTRY_FAILED,
	ENTRY_OVERTAKEN, /* a later entry has changed one of its services */
	ENTRY_UNTRIED,	 /* a stopped service has a version that has not run */
};

#define ENTRY_MESSAGE_MAX 1000 /* bytes */

struct stack_entry {
	struct object head;
	const char *stack;
	uint64_t number; /* from 1 */
	int kind;	 /* enum entry_kind */
	const char *author, *message;
	int result; /* enum entry_result */
	const char *why;
	int64_t ended_at;
	struct stack_changes changes;
	uint64_t more; /* changes that are not listed */
	struct impacts impacts;

	/* Internal: */
	uint64_t caller;	     /* see struct request */
	int64_t changed_at;	     /* by the last request that joined it */
	int64_t asked_at;	     /* its request may have waited since */
	struct variables *variables; /* of the newest entry; or NULL */
	struct strings awaited; /* IDs of the services that it has changed */
	/* The stack as it was when the next entry began, so with the images
	 * that its tasks had found. NULL: it is the newest entry, and the
	 * tables have that; or the stack was too large. */
	struct stack_state *state;
	bool was_settled; /* all its services worked at that time */
};

extern const struct type stack_entry_type, stack_change_type;
extern const struct enum_names stack_action_names, entry_kind_names,
	entry_result_names;

#endif
