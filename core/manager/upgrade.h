/*
 * upgrade.h - protects new data from the previous release, which skips unknown
 * fields and loses them when it writes the object. Therefore:
 *
 * - A request for something new is refused until the nodes are upgraded, and
 *   "swarm upgrade finish" has closed the way back.
 * - An older node that joins later gets no such task, and is not made manager.
 * - An older binary refuses such a store or log (core/node/needs.h).
 *
 * Additions are declared in the tables: by SINCE() for a field, and by the
 * column "since" for an object type or an operation. The next release deletes
 * these marks. test/unit/core/node/releases_test.c finds missing ones.
 *
 * The release 0 stands for all supported releases.
 */
#ifndef CORE_MANAGER_UPGRADE_H
#define CORE_MANAGER_UPGRADE_H

#include "core/protocol/request.h"
#include "core/state/state.h"

/* Returns the first release that keeps the object intact. */
enum swarm_release upgrade_needs(const void *object);

/* The gate for requests. Fails with -EAGAIN unless all managers, and all
 * workers that are not down, run release r, and the upgrade to it is finished.
 */
int upgrade_check(const struct state *s, enum swarm_release r, struct err *e);
/* Applies the gate to a spec that needs a later release than from, which may be
 * NULL. */
int upgrade_check_spec(const struct state *s, const struct service_spec *from,
		       const struct service_spec *spec, struct err *e);
/* The gate for data that only managers read: it ignores workers. */
bool upgrade_allows(const struct state *s, enum swarm_release r);
/* Returns whether the answer to that may be different after this change. */
bool upgrade_may_end(const struct change *c);

/* Returns false for a node that has not reported its version yet. */
bool upgrade_is_older(const struct node_object *n, enum swarm_release r);
/* Checks a request before it is sent to a leader with this release and name. */
int upgrade_check_leader(const struct request *r, enum swarm_release release,
			 const char *name, struct err *e);
/* Fails with -EPERM if a node of this version cannot become a manager of a
 * cluster that needs this release. */
int upgrade_check_manager(enum swarm_release needs, const char *version,
			  const char *name, struct err *e);

#endif
