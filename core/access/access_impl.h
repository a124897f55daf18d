/* access_impl.h - shared by the files of core/access. */
#ifndef CORE_ACCESS_ACCESS_IMPL_H
#define CORE_ACCESS_ACCESS_IMPL_H

#include "core/access/access.h"
#include "core/api/feature_node.h"

/* part.c */
extern const struct feature_part access_part;

/* access.c: returns whether n joined after the service's unconfirmed ports were
 * published. */
bool access_joined_later(const struct node_object *n, const struct service *s);
void *access_orders_for(struct feature_node *leader, const char *node_id);

/* expiry.c */
struct access_expiry {
	struct arena arena;
	struct kept_access unused; /* at the last check */
	uint64_t due_ms;
};
void access_expiry_step(struct access_expiry *x, struct plan *p);
/* Does one check, and returns the exceptions that remain. They are in a, or
 * borrowed from s. */
struct kept_access access_expire(struct access_expiry *x, const struct state *s,
				 struct arena *a);

/* report.c */
extern const struct finder access_problems[];
void access_warn_of_service(const struct control_env *env,
			    const struct service *s, struct arena *a,
			    struct strings *to);

#endif
