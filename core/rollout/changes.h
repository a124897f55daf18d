/*
 * changes.h - what a release changes for objects that an earlier one has
 * stored, where that can harm a running site or end a protection. One table has
 * these changes; man/guide/releases.md describes them.
 *
 * Only the later program knows them. As a client, it reads the objects from the
 * earlier daemon, and asks before the upgrade. As the leader, it notes in each
 * manager's node which version that had. "swarm upgrade finish" asks then, and
 * the changes that act at once and unnoticed are a problem until it has.
 */
#ifndef CORE_ROLLOUT_CHANGES_H
#define CORE_ROLLOUT_CHANGES_H

#include "core/state/state.h"

/* The objects of a cluster. Only the fields of the API are read. */
struct holdings {
	const struct kvs *settings;
	const char *target; /* of backups; or empty */
	struct object_span nodes, services, volumes, certs, receivers,
		registries;
	/* Only the client gives these: */
	struct object_span users;
	struct strings wrong_copies; /* volumes in that state */
	struct strings
		unsaved_users; /* services with a volume without backup */
	struct strings drilled_stacks; /* on a schedule */
};

struct changed {
	const char *what, *remedy;
	bool is_silent;
	struct strings objects; /* "route shop.example.com"; at least one */
};
struct changed_list {
	struct changed *v;
	uint32_t count;
};

/* Returns whether a later release than from has any row in the table. */
bool changes_exist(enum swarm_release from);
/* Returns those that concern the cluster, in a. */
struct changed_list changes_since(enum swarm_release from,
				  const struct holdings *h, struct arena *a);
/* Returns the oldest release that these nodes run. */
enum swarm_release changes_running(struct object_span nodes);
/* Returns the release since which no user has accepted the changes. */
enum swarm_release changes_unaccepted(struct object_span nodes);

#endif
