/*
 * names_impl.h - shared by names.c, which builds the names, and names_ask.c,
 * which answers queries.
 */
#ifndef CORE_OVERLAY_NAMES_IMPL_H
#define CORE_OVERLAY_NAMES_IMPL_H

#include <stdatomic.h>

#include "core/base/arena.h"
#include "core/base/map.h"
#include "core/overlay/names.h"

/* The addresses of a name. None: no task with this name is running. */
struct names_entry {
	uint32_t *v;
	size_t count, cap;
	bool doubted; /* all of them are on unresponsive nodes */
	/* The first entry of a name has all addresses. Those of each stack
	 * follow. */
	const char *stack;
	struct names_entry *next;
};

struct names_zone {
	const char *id, *name; /* of the network; name in lower case */
	struct map entries;    /* name -> struct names_entry */
	struct map reverse;    /* names_reverse_key() -> name */
	/* While names_new() runs: service ID -> struct service_names. */
	struct map services;
	struct map hostnames; /* likewise: of nodes, by their IDs */
};

/* A name that leads a task to itself, or to its peers. */
struct names_own {
	const struct names_entry *entry, *answer;
};

struct names_member { /* a task of this node */
	const char *task_id, *stack;
	const struct names_zone **zones;
	size_t zone_count;
	bool forward, guest;
	struct strings nameservers;
	struct kvs links; /* in lower case, and not sorted */
	LIST_OF(struct names_own) own;
};

/* Everything is in one arena and constant after names_new(). */
struct names {
	atomic_uint refs;
	struct arena arena;
	struct names_zone *zones;
	size_t zone_count;
	struct map zones_by_id;
	struct names_member *members;
	struct map members_by_id;
};

/* Returns the part of x that is of this stack, or NULL. Both may be NULL. */
struct names_entry *names_of_stack(struct names_entry *x, const char *stack);

#define NAMES_REVERSE_KEY 9
void names_reverse_key(uint32_t ip, char ret[NAMES_REVERSE_KEY]);

#endif
