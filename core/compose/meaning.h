/*
 * meaning.h - "docker stack deploy" and "docker compose" read a few keys
 * differently, so a file has one of two meanings. This is the rule that chooses
 * it, and the list of all places where the two differ.
 */
#ifndef CORE_COMPOSE_MEANING_H
#define CORE_COMPOSE_MEANING_H

#include "core/compose/cursor.h"

/* At the top of a file: "compose" or "stack". It overrides the rule. */
#define MEANING_KEY "x-swarm-meaning"

enum meaning {
	MEANING_STACK = 1,
	MEANING_COMPOSE,
};

/* meaning.c says what each meaning does there. */
enum difference {
	DIFFERENCE_OVERRIDE_FILE,
	DIFFERENCE_MERGE,
	DIFFERENCE_ENV_FILE,
	DIFFERENCE_EMPTY_VARIABLE,
	DIFFERENCE_COMMENT,
	DIFFERENCE_TEMPLATE,
	DIFFERENCE_RESTART,
	DIFFERENCE_FIRST_HEALTH,
	DIFFERENCE_BIND_SOURCE,
	DIFFERENCE_CONTAINER_NAME,
	DIFFERENCE_SOCKET,
	DIFFERENCE_ONE_HOST,
	DIFFERENCE_COUNT,
};

/* The meaning of a project, and where it has mattered so far. */
struct reading {
	enum meaning meaning;
	const char *why; /* "because of the file's name" */
	/* The user has not chosen, and the files may be meant for Compose. */
	bool needs_notice;
	bool was_stack_file;  /* for releases before 0.5.0 */
	uint32_t differences; /* a bit for each enum difference */
	char first[160];      /* the first place: "a.yml:7: services.web" */
};

/*
 * Chooses the meaning of the files, whose variables need not be filled in.
 * deployed is the meaning of the stack that runs already, or 0. Fails with
 * -EINVAL if MEANING_KEY has an unknown value.
 */
int meaning_choose(const struct doc *files, uint32_t count,
		   enum meaning deployed, struct arena *a, struct reading *ret,
		   struct err *e);

const char *meaning_name(enum meaning m); /* as MEANING_KEY takes it */

/* Notes that the two meanings give different results at p. Returns whether the
 * file has that of Compose. */
bool meaning_is_compose_at(struct reading *r, const struct cursor *p,
			   enum difference d);

/* Returns a sentence that names the meaning and where it has mattered, or NULL
 * if the user need not know. */
const char *meaning_notice(const struct reading *r, struct arena *a);
/* Returns what a stack file does at d, and how to get the other meaning. */
const char *meaning_advice(enum difference d, struct arena *a);

#endif
