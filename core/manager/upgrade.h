/*
 * upgrade.h - protects new data from earlier releases, which skip unknown
 * fields and lose them when they write the object. Therefore:
 *
 * - A request for something new is refused until the nodes are upgraded, and
 *   "swarm upgrade finish" has closed the way back.
 * - An older node that joins later gets no such task, and is not made manager.
 * - An older program refuses such a store or log (core/node/needs.h).
 *
 * test/unit/core/node/releases_test.c has the decision for each field.
 */
#ifndef CORE_MANAGER_UPGRADE_H
#define CORE_MANAGER_UPGRADE_H

#include "core/protocol/request.h"
#include "core/state/state.h"

/* Returns the first release that keeps the object intact. */
enum swarm_release upgrade_needs(const void *object);
/* Returns the first release that runs the task correctly. */
enum swarm_release upgrade_task_needs(const struct task *t);

/* These fail with -EAGAIN, and name the nodes to upgrade. For a new object, all
 * managers must know its type. */
int upgrade_check(const struct state *s, enum object_type type, struct err *e);
int upgrade_check_managers(const struct state *s, enum swarm_release r,
			   struct err *e);
/* Checks a spec that needs a later release than from, which may be NULL.
 * Workers are checked too, because they run the tasks, unless they are down. */
int upgrade_check_spec(const struct state *s, const struct service_spec *from,
		       const struct service_spec *spec, struct err *e);
int upgrade_check_nodes(const struct state *s, enum swarm_release r,
			struct err *e);
/* Checks a request before it is sent to a leader with this release and name. */
int upgrade_check_leader(const struct request *r, enum swarm_release release,
			 const char *name, struct err *e);

/* Fails with -EPERM if a node of this version cannot become a manager of a
 * cluster that needs this release. */
int upgrade_check_manager(enum swarm_release needs, const char *version,
			  const char *name, struct err *e);

/*
 * For a new leader. Later releases fill in defaults when they read an object
 * (FIELD_FILL), and 0.1.0 does not. If it leads again, it would find them in
 * the tasks that were written since and not in their service, and replace those
 * tasks. So while a manager other than self_id has 0.1.0, this puts all
 * services and tasks.
 */
#define UPGRADE_REWRITES_MAX 5 /* other changes may come between */
void upgrade_rewrite(const struct state *s, const char *self_id, struct tx *tx);

/* Returns whether the tables may contain data that release r introduced: all
 * managers run r, and the upgrade can no longer be rolled back. */
bool upgrade_allows(const struct state *s, enum swarm_release r);
/* Returns whether the answer to that may be different after this change. */
bool upgrade_may_end(const struct change *c);

/* These return false for nodes that have not reported their version yet. */
bool upgrade_is_older(const struct node_object *n, enum swarm_release r);
bool upgrade_has_older_node(const struct state *s, enum swarm_release r);
bool upgrade_has_older_manager(const struct state *s, enum swarm_release r);
/* Returns whether the node has a release that does not track the primary nodes
 * of volumes. */
bool upgrade_is_due(const struct node_object *n);
/* Returns whether a manager is known to have such a release. */
bool upgrade_has_old_manager(const struct state *s);

/* Returns whether a node of this version reports its volumes. 0.1.0 does
 * not. */
bool upgrade_lists_volumes(const char *version);
/* Returns whether all managers know networks that are leaving. */
bool upgrade_knows_leaving(const struct state *s);
/* Returns whether n keeps the files of containers that the managers forget. */
bool upgrade_keeps_containers(const struct node_object *n);
/* Returns whether p, which may be NULL, sets nothing. Clients send such a block
 * with each service of a stack, and 0.1.0 stores none. */
bool upgrade_is_unprivileged(const struct privileges *p);

#endif
