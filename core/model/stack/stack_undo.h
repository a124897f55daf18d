/*
 * stack_undo.h - the record that undoes changes of a stack: the objects that
 * they changed or removed, as they were before, and the names of those that
 * they added. core/api/stack/rollback.c uses it. Only 0.3.0 stored it as an
 * object: see core/migration/undo_notes.c.
 */
#ifndef CORE_MODEL_STACK_STACK_UNDO_H
#define CORE_MODEL_STACK_STACK_UNDO_H

#include "core/model/objects.h"
#include "core/model/variables.h"

struct content_owners {
	struct content_owner *v;
	uint32_t count;
};

/* The objects of a stack at one time. */
struct stack_state {
	LIST_OF(struct revision) services;
	LIST_OF(struct network) networks;
	struct content_owners secrets, configs; /* their contents are kept */
	struct variables *variables;		/* NULL: unknown */
	/* The services that listened on a port soon after their start. */
	struct strings listeners;
};

static inline const struct content_owners *
stack_owners(const struct stack_state *s, enum object_type type)
{
	return type == OBJECT_SECRET ? &s->secrets : &s->configs;
}

struct stack_undo {
	struct object head;
	const char *name; /* of the stack */
	struct stack_state was;
	struct strings new_services, new_networks;
};
extern const struct type stack_state_type, stack_undo_type;

#endif
