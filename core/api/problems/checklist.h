/*
 * checklist.h - the items of the production checklist that a cluster does not
 * meet. An unmet item is not a problem: everything works, but a
 * failure would cost more than necessary. Like the list of problems, this list
 * is a pure function of the leader's tables.
 *
 * An item skips an object that already has a related problem, or whose label
 * turns the feature off. In both cases, the user already knows.
 */
#ifndef CORE_API_PROBLEMS_CHECKLIST_H
#define CORE_API_PROBLEMS_CHECKLIST_H

#include "core/api/problems/finders.h"

struct unmet_item {
	const char *item; /* its name in man/guide/production.md */
	const char *text, *remedy;
};
struct unmet_items {
	struct unmet_item *v;
	uint32_t count;
};

/* Returns the unmet items, in the order of the guide, allocated in a.
 * problems are all that problems_find() returns for env, which is the leader's.
 */
struct unmet_items checklist_find(const struct control_env *env,
				  struct problems problems, struct arena *a);
/* Returns the names of all items, in that order. */
struct strings checklist_names(struct arena *a);

/* ---- for the items, here and in features --------------------------------- */

struct audit {
	const struct control_env *env;
	struct arena *a; /* for the texts */
	struct homes_view *homes;
	struct problems problems;
};

/* Returns whether the cluster fails to meet the item, and if so sets text and
 * remedy. */
typedef bool unmet_fn(const struct audit *au, struct unmet_item *ret);

struct checklist_item {
	unsigned rank;	  /* its place among all items */
	const char *name; /* users' scripts rely on it */
	unmet_fn *unmet_items;
};

/* checklist_items.c */
unmet_fn is_missing_managers, is_missing_encryption, is_missing_replicas,
	is_missing_health_checks, is_missing_memory_limits, is_missing_standbys;

bool checklist_has_problem(const struct audit *au, const struct object *o);
/* Returns false for the services of drills and previews. */
bool checklist_counts(const struct service *s);
/* Returns the volumes and bind mounts whose data a deployment cannot
 * recreate. */
struct volumes checklist_data(const struct audit *au);
/* Returns whether a URL, or [USER@]HOST[:REST], names a host, a floating
 * address or a route of this cluster. Names are not resolved. */
bool checklist_is_inside(const struct audit *au, const char *url);
/* Adds name, which is borrowed, to names unless it is already there. */
void checklist_add(const struct audit *au, struct strings *names,
		   const char *name);
/* Returns "the stack a has", or "the stacks a, b have". */
const char *checklist_subject(const struct audit *au, const char *noun,
			      const struct strings *names);
/* For a command: returns the only name, or else the placeholder. */
const char *checklist_argument(const struct strings *names,
			       const char *placeholder);

#endif
