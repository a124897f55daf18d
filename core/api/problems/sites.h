/*
 * sites.h - the state of each site, for the effects of problems. A site is a
 * route to a service's tasks, or else its first published port. Routes are
 * judged by core/manager/verdict.
 */
#ifndef CORE_API_PROBLEMS_SITES_H
#define CORE_API_PROBLEMS_SITES_H

#include "core/api/problems/finders.h"

/* In order of severity. */
enum site_health {
	SITE_IS_CLOSED, /* on purpose */
	SITE_WORKS,
	SITE_IS_PARTIAL, /* some addresses fail */
	SITE_HAS_ERRORS,
	SITE_IS_UNREACHED, /* all addresses fail */
	SITE_IS_DOWN,
};

struct site {
	const struct service *service;
	const char *name;
	enum site_health health;
	struct strings records; /* the addresses in DNS that fail */
};

struct sites {
	struct site *v; /* sorted by the ID of their service */
	uint32_t count;
};

/* Returns the sites that the asker may see. */
struct sites sites_find(const struct search *s);
/* Returns the service's first site among those with the worst health, or NULL.
 */
const struct site *sites_worst(struct sites all, const struct service *of);
/* Returns the names of the sites from least to most, with their failing
 * records. */
struct name_list sites_text(struct sites all, enum site_health least,
			    enum site_health most, struct arena *a);

/* Like name_list_add() for all names, but names more. They are short, and a
 * reader looks for one of them. */
struct name_list sites_list(const struct strings *names, struct arena *a);

#endif
