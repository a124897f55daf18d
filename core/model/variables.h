/* variables.h - the values that a stack's compose files were read with. The
 * newest entry of its history stores them for checkouts that do not define
 * them. */
#ifndef CORE_MODEL_VARIABLES_H
#define CORE_MODEL_VARIABLES_H

#include "core/codec/type.h"

struct variable {
	const char *name, *value;
	/* The env_file of a service that has this row, relative to the project.
	 * Each such file also has a row without a name. Empty: it is used as
	 * ${NAME}. */
	const char *file;
	bool is_from_shell; /* and not from .env or --env-file */
	bool is_dropped; /* in a request: the file's default took its place */
	bool is_unset;	 /* and not merely empty; the file has no default */
	/* The .env or --env-file that set it, relative to the project. Empty
	 * for the shell, and for releases before 0.8.0. */
	const char *source;
	/* In a request: the source of the deployed value was not read. */
	bool is_source_missing;
	/* The unused default of ${NAME:-default}, as it is written; or empty.
	 */
	const char *default_text;
};
struct variables {
	LIST_OF(struct variable) all;
	/* In a response: the names of the secrets and configs whose data was
	 * kept when the stack was removed. */
	struct strings contents;
};
extern const struct type variables_type;

/* v is NULL, or a result of variables_merge(). Returns NULL if there is none.
 */
const struct variable *variables_find(const struct variables *v,
				      const char *file, const char *name);
/* Returns whether now loses the value of was only because the source of that
 * value is absent, and not because a user has deleted its line. */
bool variables_lose_source(const struct variable *was,
			   const struct variable *now);
/* Returns what a stack keeps after a deployment with used. kept may be NULL.
 * The result is in a, and points into both. */
struct variables *variables_merge(const struct variables *kept,
				  const struct variables *used,
				  struct arena *a);

#endif
