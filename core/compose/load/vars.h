/*
 * vars.h - the variables of compose files:
 *
 * 	$NAME ${NAME}		the value; empty if it is not set
 * 	${NAME:-text}		text, if the value is not set or empty
 * 	${NAME-text}		text, if the value is not set
 * 	${NAME:?text} ${NAME?text}	the same cases fail with text
 * 	${NAME:+text} ${NAME+text}	text in the other cases, else empty
 * 	$$			a "$"
 *
 * Each text may itself contain variables. A "$" that starts none of these forms
 * is left as it is.
 */
#ifndef CORE_COMPOSE_LOAD_VARS_H
#define CORE_COMPOSE_LOAD_VARS_H

#include "core/base/map.h"
#include "core/compose/doc.h"
#include "core/codec/type.h"
#include "core/compose/load/kept.h"

#define VARS_DEPTH_MAX 16	   /* texts with variables in each other */
#define VARS_BYTES_MAX (64U << 20) /* of all texts that have variables */

#define VARS_NAMED_MAX 10 /* unset variables that get a notice */
#define VARS_PROJECT "COMPOSE_PROJECT_NAME"

struct vars {
	struct arena *a; /* for all texts */
	/* Where names are looked up: in the including file, and in the client's
	 * environment. Each may be NULL. */
	struct vars *up;
	const struct kvs *client;
	struct map files;    /* then the values of env files */
	const char *project; /* the value of VARS_PROJECT, once it is known */
	/* Names that had neither a value nor a default. They are collected in
	 * the first file's vars, up to VARS_NAMED_MAX + 1. */
	struct strings unset;
	const char
		*unset_at[VARS_NAMED_MAX]; /* where the first ones are used */
	const char *place; /* of the text that is expanded: "a.yml:3: name" */
	size_t bytes;
	struct kept *kept;    /* NULL: no value is noted, or taken from there */
	struct kept *sources; /* notes the names of the file that is read */
};

void vars_init(struct vars *v, struct vars *up, const struct kvs *client,
	       struct arena *a);
void vars_fini(struct vars *v);
const char *vars_get(const struct vars *v, const char *name); /* or NULL */
/* The same for a value that gets into the stack: see kept.h. */
const char *vars_use(const struct vars *v, const char *name, enum kept_use use);

/* Returns text itself if it has no "$". Error messages never contain a
 * variable's value. */
int vars_expand(struct vars *v, const char *text, const char **ret,
		struct err *e);
/* A variable as the files write it. */
struct var_use {
	const char *name;
	const char *fallback, *alternate; /* the texts after "-" and "+" */
	bool is_required;
};
struct var_uses {
	LIST_OF(struct var_use) all;
};
/* Adds the variables of a document that was not expanded, each one once. */
void vars_list(const struct doc *d, struct arena *a, struct var_uses *to);

/* Expands all texts of a document in place. Fails with a line for each mistake:
 * "FILE:LINE: services.db.image: ...". */
int vars_fill(struct vars *v, struct doc *d, struct err *e);

#endif
