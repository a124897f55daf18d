/*
 * generic.h - what nodes have besides CPUs and memory, such as GPUs. A node
 * either gives a count for a kind ("gpu=4") or names each one ("gpu=GPU-1");
 * services reserve numbers.
 */
#ifndef CORE_MODEL_GENERIC_H
#define CORE_MODEL_GENERIC_H

#include "core/model/objects.h"

struct generic_list {
	const struct generic_resource *v;
	uint32_t count;
};

/* Reads "KIND=NUMBER" or "KIND=NAME" into a. Fails with -EINVAL. */
int generic_read(const char *text, struct arena *a,
		 struct generic_resource *ret, struct err *e);

const char *generic_kind(const struct generic_resource *r);
/* Returns how many of a kind are in the list; a name counts as one. */
int64_t generic_count(struct generic_list list, const char *kind);

/* Appends a variable for each kind, as Docker does: "DOCKER_RESOURCE_GPU=2", or
 * the comma-separated names. CDI kinds get no variable. */
void generic_env(struct generic_list list, struct arena *a,
		 struct strings *env);

#endif
