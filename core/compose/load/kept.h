/*
 * kept.h - records the variables that the files use. Variables that are missing
 * from this checkout are taken from the stack's last deployment
 * (core/model/variables.h).
 *
 * A stored value is only a substitute for a missing env file: if the file
 * exists or the value came from the shell, an unset variable is gone, unless
 * the user asks to keep it. The leader refuses that unless the variable's line
 * was deleted from its file.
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
	struct name_list taken;
	struct strings files_read; /* .env and the like, as keys */
	struct map sources;	   /* name -> the last of these that sets it */
	struct strings changed;	   /* names whose default is a new value */
};

void kept_init(struct kept *k, const struct compose_input *in,
	       struct compose_project *project, struct arena *a);
void kept_fini(struct kept *k);

enum kept_use { KEPT_PLAIN = 1, KEPT_WITH_DEFAULT };
/* Returns the value to use. Both it and the checkout's value may be NULL. */
const char *kept_value(struct kept *k, const char *asked, const char *value,
		       enum kept_use use);

/* Notes the default that has taken the place of an unset variable. */
void kept_note_default(struct kept *k, const char *name, const char *text);
/* Notes the default of a variable that is set. */
void kept_note_unused_default(struct kept *k, const char *name,
			      const char *text, size_t len);
/* Notes a file of variables that is being read, and then each name in it. */
void kept_note_source(struct kept *k, const char *path);
void kept_note_name(struct kept *k, const char *name);

/* Notes the rows NAME=VALUE of a service's env_file. */
void kept_note_file(struct kept *k, const char *path,
		    const struct strings *rows);
/* Adds the rows that a missing env_file had. Returns false if none is kept. */
bool kept_file(struct kept *k, const char *path, struct strings *to);

/* Adds notices about the values that did not come from this checkout. */
void kept_add_notices(const struct kept *k, struct strings *notices);

#endif
