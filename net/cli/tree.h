/* tree.h - accesses values in a JSON tree by a path like "Spec.Mode.Global". */
#ifndef NET_CLI_TREE_H
#define NET_CLI_TREE_H

#include <jansson.h>

#include "core/base/arena.h"
#include "core/base/base.h"
#include "core/model/objects.h"

/* Returns a borrowed value, or NULL if it is missing or null. */
json_t *tree_get(const json_t *tree, const char *path);
/* These return "", 0, false or TIME_ZERO if the value is missing or has another
 * type. */
const char *tree_str(const json_t *tree, const char *path);
int64_t tree_i64(const json_t *tree, const char *path);
/* Returns the version of an object, which an update sends back. */
struct opt_u64 tree_version(const json_t *object);
double tree_float(const json_t *tree, const char *path);
bool tree_bool(const json_t *tree, const char *path);
int64_t tree_time(const json_t *tree, const char *path); /* ns */

/* Returns the mode of a service. */
enum mode tree_mode(const json_t *service);

/* Converts "k=v" rows to an object; the value of a bare "k" is "". */
json_t *tree_of_pairs(const struct strings *rows, struct arena *a);
/* Returns an object of strings as "a=b,c=d", or "" for NULL. */
const char *tree_pairs(struct arena *a, json_t *object);

/* Sets a value, which then belongs to the tree. Creates missing objects on the
 * path. */
void tree_set(json_t *tree, const char *path, json_t *v);

/* Returns the sorted elements of an array. The caller frees the list. */
json_t **tree_sorted(const json_t *array, size_t *ret_count,
		     int (*cmp)(const void *, const void *));

/* Converts "ready" to "Ready". */
const char *text_title(struct arena *a, const char *s);
/* Returns the short form of an image's name, without the digest if it has a
 * tag. */
const char *text_image(struct arena *a, const char *image);
/* Returns how many tasks of a service run, as "2/3"; of a job also how many are
 * complete. */
bool tree_job_is_done(const json_t *service);
const char *text_replicas(struct arena *a, const json_t *service);

/* Prints the "Warnings" of a response on stderr. */
struct cli;
void cli_put_warnings(struct cli *cli, const json_t *answer);

#endif
