/* strings.h - uses a struct strings as a set that keeps its order. */
#ifndef CORE_CODEC_STRINGS_H
#define CORE_CODEC_STRINGS_H

#include "core/base/json.h"
#include "core/codec/type.h"

bool strings_has(const struct strings *list, const char *s);
/* The order counts. */
bool strings_equal(const struct strings *x, const struct strings *y);
/* Appends s unless it is in the list. The new array and the copy of s are in
 * a. */
void strings_add(struct strings *list, struct arena *a, const char *s);
/* Returns a copy in a. It may hold a string several times. */
struct strings strings_copy(const struct strings *list, struct arena *a);
/* Returns a copy of all keys and values in a. */
struct kvs kvs_copy(const struct kvs *m, struct arena *a);
/* Removes s in place, so the list must own its array. Returns false if s was
 * not there. */
bool strings_remove(struct strings *list, const char *s);
/* Adds "K=V", or replaces the earlier value of K in place. */
void strings_put_variable(struct strings *env, struct arena *a,
			  const char *row);

/* These write a JSON array or object; the last two with a key before it. */
void strings_json(struct json *w, const struct strings *s);
void kvs_json(struct json *w, const struct kvs *m);
void strings_json_put(struct json *w, const char *key, const struct strings *s);
void kvs_json_put(struct json *w, const char *key, const struct kvs *m);

#endif
