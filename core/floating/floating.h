/*
 * floating.h - the leader's controller of floating addresses. It lists their
 * candidates and records what they report (floating.c), and runs the hooks of
 * providers' addresses (provider.c).
 */
#ifndef CORE_FLOATING_FLOATING_H
#define CORE_FLOATING_FLOATING_H

#include "core/api/feature_node.h"
#include "core/model/floating.h"
#include "core/state/state.h"

#define FLOATING_FEATURE "address" /* of its system tasks */

extern const struct feature floating_feature;
extern const struct control_handler floating_handlers[];
extern const struct finder floating_problems[];
extern const struct promise floating_promises[];
extern const struct feature_part candidate_part;

/* Returns what the node must know, or NULL. It points into a and the tables. */
struct floating_list *floating_list_for(const struct state *s,
					const char *node_id, struct arena *a);
/* Returns the address that has this IP, or NULL. */
const struct floating *floating_by_ip(const struct state *s, const char *ip);

/* provider.c. f is a draft whose strings may be in the plan's arena. */
void provider_take_outcome(struct controllers *m, struct plan *p,
			   struct floating *f);
void provider_assign(struct controllers *m, struct plan *p, struct floating *f);

/* Removes the hooks' tasks except those in kept. Returns true if an abandoned
 * hook has finished in the meantime, since it may have undone the work of a
 * later hook. */
bool provider_sweep(struct plan *p, struct strings *kept, bool hook_runs);

#endif
