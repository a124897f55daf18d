/*
 * isolation.h - keeps a copy of production's data from acting as production,
 * for example by charging its customers a second time. The tasks of an isolated
 * service reach only their overlay networks.
 *
 * A preview is isolated while it shares any value with its source. A stack on
 * the volumes of a removed preview is compared with all other stacks, and one
 * on a cloned or restored volume with the users of the original (copies.h). In
 * a rehearsal, all services are isolated. LABEL_OUTSIDE exempts a service.
 */
#ifndef CORE_API_ISOLATION_H
#define CORE_API_ISOLATION_H

#include "core/api/control_impl.h"

struct isolation {
	bool is_preview;    /* and newer than isolation; see OUTSIDE_AUTO */
	const char *reason; /* why it is isolated, or NULL; names no value */
};

/* Decides for a stack that gets these specs, in addition to the services that
 * it keeps. contents has the secrets and configs as they will be. The result is
 * in c->a. */
struct isolation isolation_decide(const struct control *c, const char *stack,
				  struct object_span specs,
				  const struct state *contents);
/* Fails with -EINVAL if the service cannot be isolated. */
int isolation_apply(const struct control *c, const struct isolation *x,
		    struct service_spec *spec, struct err *e);
/* Does both for the request of a single service or container. */
int isolation_complete(const struct control *c, struct service_spec *spec,
		       struct err *e);
/* Adds to tx the changes that isolate all services of a rehearsal. */
void isolation_rehearse(const struct state *s, struct tx *tx);

#endif
