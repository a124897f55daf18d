/*
 * meaning.h - "docker stack deploy" and "docker compose" read a few keys
 * differently, so a file is read in one of two compatibility modes, called
 * meanings. This header has the rule that selects the mode. The differences are
 * listed in core/model/stack/behavior.c.
 */
#ifndef CORE_COMPOSE_MEANING_H
#define CORE_COMPOSE_MEANING_H

#include "core/compose/cursor.h"
#include "core/model/stack/behavior.h"

/* At the top of a file: "compose" or "stack". It overrides the rule. */
#define MEANING_KEY "x-swarm-meaning"

/* A project's compatibility mode, and the places where it has affected the
 * result so far. */
struct reading {
	enum meaning meaning;
	const char *why; /* "because of the file's name" */
	/* The user has not chosen, and the files may be meant for Compose. */
	bool needs_notice;
	bool is_chosen; /* by MEANING_KEY or its label */
	/* The command uses Compose mode, but found a stack in stack mode. */
	bool is_unexpected;
	bool matters[BEHAVIOR_COUNT];
	char first[160]; /* the first place: "a.yml:7: services.web" */
};

/*
 * Selects the compatibility mode of the files, whose variables need not be
 * expanded yet. deployed is the mode of the running stack, or 0. Fails with
 * -EINVAL if MEANING_KEY has an unknown value.
 */
int meaning_choose(const struct doc *files, uint32_t count,
		   enum meaning deployed, struct arena *a, struct reading *ret,
		   struct err *e);

const char *meaning_name(enum meaning m); /* as MEANING_KEY takes it */

/* Returns whether the files have a behavior that only depends on the mode. */
bool meaning_has(const struct reading *r, enum behavior b);
/* The same, and records that the two modes give different results at p. */
bool meaning_has_at(struct reading *r, const struct cursor *p, enum behavior b);

/* Returns a notice that names the mode and where it affected the result, or
 * NULL if no notice is needed. */
const char *meaning_notice(const struct reading *r, struct arena *a);
/* Returns what a stack file does instead of b, and how to get the other mode.
 */
const char *meaning_advice(enum behavior b, struct arena *a);

#endif
