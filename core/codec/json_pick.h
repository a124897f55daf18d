/*
 * json_pick.h - copies the listed parts of JSON that this program has written.
 * A member that the list does not name is left out, so a new one is hidden.
 */
#ifndef CORE_CODEC_JSON_PICK_H
#define CORE_CODEC_JSON_PICK_H

#include "core/codec/type.h"

struct json_t;

struct json_pick {
	/* "ID Spec{Name Mode}": a name without braces is copied whole. Arrays
	 * have no name of their own. NULL: all. */
	const char *fields;
	/* Normally, a row is a top-level value, or an element of a top-level
	 * array. If this is set, the rows are the elements of the value's array
	 * members. */
	bool has_lists;
	/* Each of these may be NULL. */
	bool (*keeps_row)(const struct json_pick *p, const struct json_t *row);
	/* For the members of each object, whose own name is parent. */
	bool (*keeps_member)(const struct json_pick *p, const char *parent,
			     const char *name);
	size_t (*text_len)(const char *text); /* how much of it is copied */
};

/* The text may contain any number of values; each result is followed by a
 * newline. Fails with -EINVAL if it is not JSON. */
int json_pick(const struct json_pick *p, struct bytes text, struct buf *out);

/* Returns the string at a path such as "Spec/Labels/a.b" or "Tags/0", or NULL.
 */
const char *json_pick_text(const struct json_t *row, const char *path);

/* Adds one or more texts to a list of the JSON object in body. The list may be
 * null or absent, and body may be empty. */
void json_pick_append(struct buf *body, const char *name,
		      const struct strings *texts);

#endif
