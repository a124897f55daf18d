/*
 * kept.h - records the variables that the files use. Variables that are missing
 * from this checkout are taken from the stack's last deployment
 * (core/model/variables.h).
 *
 * A stored value is only a substitute for a missing env file: if the file
 * exists or the value came from the shell, an unset variable is gone, unless
 * the user asks to keep it.
 */
#ifndef CORE_COMPOSE_LOAD_KEPT_H
#define CORE_COMPOSE_LOAD_KEPT_H

#include "core/base/map.h"
#include "core/base/name_list.h"
#include "core/compose/compose.h"

struct kept {
	const struct compose_input *in;
	struct compose_project *project;
	struct arena *a;
	bool has_dotenv;

	const struct variables *had;
	bool has_asked;
	struct map
		places; /* name -> its uint32_t index in the project's list */
	struct name_list taken, defaulted;
};

enum kept_use { KEPT_PLAIN = 1, KEPT_WITH_DEFAULT };
/* Returns the value to use. Both it and the checkout's value may be NULL. */
const char *kept_value(struct kept *k, const char *asked, const char *value,
		       enum kept_use use);

/* Notes the rows NAME=VALUE of a service's env_file. */
void kept_note_file(struct kept *k, const char *path,
		    const struct strings *rows);
/* Adds the rows that a missing env_file had. Returns false if none is kept. */
bool kept_file(struct kept *k, const char *path, struct strings *to);

/* Adds notices about the values that did not come from this checkout. */
void kept_add_notices(const struct kept *k, struct strings *notices);

#endif
