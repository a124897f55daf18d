/*
 * remains.h - the variables, secrets and configs of a removed stack. They are
 * kept as long as its data exists, because the data may be useless without
 * them. core/history/removal.c writes them.
 *
 * They are stored as a history entry of a finished removal, which no list
 * shows. Its state has the secrets and configs, and its changes name the
 * stack's services and volumes. A stack has at most one. If the stack gets
 * restore points, the state also has its services and networks, for the point
 * of the next deployment (core/point/recreated.c).
 */
#ifndef CORE_MANAGER_REMAINS_H
#define CORE_MANAGER_REMAINS_H

#include "core/model/stack_entry.h"
#include "core/state/state.h"

static inline bool
remains_is(const struct stack_entry *e)
{
	return e->request != NULL && e->state != NULL;
}

/* Returns NULL if the stack has none. */
const struct stack_entry *remains_of(const struct state *s, const char *stack);

enum remains_data {
	REMAINS_NO_DATA,
	REMAINS_RECOVERABLE, /* from a deleted volume, a standby or a backup */
	REMAINS_LIVE,
};
/* Returns what is left of the stack's volumes. */
enum remains_data remains_data(const struct state *s,
			       const struct stack_entry *e);
/* Returns whether e names this service or volume. */
bool remains_name(const struct stack_entry *e, enum object_type type,
		  const char *name);
/* Returns whether the service continues the removed stack: it has the name of
 * one of its services, or mounts one of its volumes. */
bool remains_fit(const struct stack_entry *e, const struct service_spec *spec);
/* Returns the kept secret or config with this name, or NULL. */
const struct content_owner *remains_owner(const struct stack_entry *e,
					  enum object_type type,
					  const char *name);

#endif
