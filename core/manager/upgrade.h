/*
 * upgrade.h - object types that managers of older releases do not know. Such a
 * manager stops at the first log entry with one, so none is created before all
 * managers are upgraded.
 */
#ifndef CORE_MANAGER_UPGRADE_H
#define CORE_MANAGER_UPGRADE_H

#include "core/state/state.h"

/* Fails with -EAGAIN, and names the managers to upgrade. */
int upgrade_check(const struct state *s, enum object_type type, struct err *e);
/* The same if the spec has fields that an earlier release would lose
 * (FIELD_NEW, FIELD_NEWER). Then workers count as well, because they run the
 * tasks; but not those that are down. */
#define FIELDS_SINCE "0.2.0"
#define NEWER_SINCE "0.3.0"
int upgrade_check_spec(const struct state *s, const struct service_spec *spec,
		       struct err *e);
/* An older node may come back or join later. These return whether the task has
 * such a field of FIELD_NEWER, and whether the node may get it. */
bool upgrade_is_needed(const struct task *t);
bool upgrade_is_done(const struct node_object *n);
/* Fails as upgrade_check_spec() does for FIELD_NEW. */
int upgrade_check_fields(const struct state *s, struct err *e);
int upgrade_check_newer(const struct state *s, struct err *e); /* FIELD_NEWER */
/* Returns whether the node has a release that does not know the homes of
 * volumes. */
bool upgrade_is_due(const struct node_object *n);
/* Returns whether a manager is known to have such a release. */
bool upgrade_has_old_manager(const struct state *s);
/* Returns whether its release lists its volumes, as 0.1.0 does not. */
bool upgrade_lists_volumes(const char *version);
/* Returns whether all managers know networks that are leaving. */
bool upgrade_knows_leaving(const struct state *s);
/* Returns whether n keeps the files of containers that the managers forget. */
bool upgrade_keeps_containers(const struct node_object *n);
/* Fails with -EPERM if this node, which is to become a manager, does not know a
 * type that exists. */
int upgrade_check_manager(const struct state *s, const struct node_object *n,
			  struct err *e);
/* The same for a new node, which has not described itself yet. */
int upgrade_check_version(const struct state *s, const char *version,
			  const char *name, struct err *e);

#endif
