/*
 * changes.h - changes in how a release treats objects that an earlier release
 * stored, where they could break a running site or remove a protection. Two
 * tables list these changes; man/guide/releases.md describes them.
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
/* Returns the changes that affect the cluster, in a. */
struct changed_list changes_since(enum swarm_release from,
				  const struct holdings *h, struct arena *a);
/* Returns the oldest release that these nodes run. */
enum swarm_release changes_running(struct object_span nodes);
/* Returns the release since which no user has accepted the changes. */
enum swarm_release changes_unaccepted(struct object_span nodes);

/* changes_stacks.c: the parts of the first two functions for its table, which
 * is sorted by release. */
bool changes_exist_for_stacks(enum swarm_release from);
void changes_add_stacks(enum swarm_release from, const struct holdings *h,
			struct arena *a, struct changed_list *to);

#endif
