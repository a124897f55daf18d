/*
 * changes.h - changes in how this release treats objects that the previous
 * release stored, where they could break a running site or remove a protection.
 * The table in changes.c lists them; man/guide/releases.md describes them.
 *
 * Only the newer binary knows these changes. As a client, it reads the objects
 * from the older daemon, and asks for confirmation before the upgrade. As the
 * leader, it records each manager's previous version in the node object. "swarm
 * upgrade finish" then asks for confirmation. Until then, changes that take
 * effect immediately and silently are reported as a problem.
 */
#ifndef CORE_ROLLOUT_CHANGES_H
#define CORE_ROLLOUT_CHANGES_H

#include "core/state/state.h"

/* The objects of a cluster. Only the fields of the API are read. */
struct holdings {
	struct object_span nodes, services;
	/* Only the client sets these. The first: there is a backup target, and
	 * the cluster's schedule is not "off". The second: it has none. */
	bool has_backups, has_default_backups;
};

struct release_change {
	const char *what, *remedy;
	bool (*affects)(const struct service_spec *s, const struct holdings *h);
	bool is_silent; /* acts immediately, and no other problem shows it */
};
/* The table of this release. Like each table below, it ends with { 0 }. */
extern const struct release_change release_changes[];

struct changed {
	const struct release_change *change;
	struct strings objects; /* "stack shop", "service web"; at least one */
};
struct changed_list {
	struct changed *v;
	uint32_t count;
};

/* Returns whether the table has a row for an upgrade from this release. */
bool changes_exist(const struct release_change *table, enum swarm_release from);
/* Returns the changes that affect the cluster, in a. */
struct changed_list changes_since(const struct release_change *table,
				  enum swarm_release from,
				  const struct holdings *h, struct arena *a);
/* Describes the silent changes that no user has accepted, in a. Returns NULL if
 * there are none. */
const char *changes_describe_silent(const struct release_change *table,
				    const struct holdings *h, struct arena *a);
/* Returns the oldest release that these nodes run. */
enum swarm_release changes_running(struct object_span nodes);
/* Returns the release since which no user has accepted the changes. */
enum swarm_release changes_unaccepted(struct object_span nodes);

#endif
