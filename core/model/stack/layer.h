/*
 * layer.h - the files that a task has written outside of its volumes, as its
 * node has measured them (core/protect/layers.h).
 */
#ifndef CORE_MODEL_STACK_LAYER_H
#define CORE_MODEL_STACK_LAYER_H

#include "core/base/arena.h"
#include "core/model/objects.h"

#define LAYER_DIRS_MAX 8 /* of one task; the last one has the rest */
#define LAYER_PATH_MAX 200

struct layer_sum {
	uint64_t bytes, files;
	struct strings largest; /* directories */
};

/* Adds up all directories. */
struct layer_sum layer_total(const struct layer_dirs *all);
/* Most programs write a few small files, such as their process ID. Returns
 * whether there is more than that. */
bool layer_is_large(const struct layer_sum *sum);
/* Returns "20MB in 41 files (/app/uploads, /etc/panel)". */
const char *layer_text(const struct layer_sum *sum, struct arena *a);
/* Returns whether a new measurement is worth a write to the cluster state. */
bool layer_differs(const struct layer_dirs *was, const struct layer_dirs *is);
/* Returns whether all has that directory, with about as many files and bytes.
 */
bool layer_has_similar(const struct layer_dirs *all,
		       const struct layer_dir *dir);

#endif
