/*
 * witness.h - a manager that exists only to vote. It stays drained, so it gets
 * no tasks or standbys and transfers the leadership to another manager. Unlike
 * other drained nodes, it has no proxy and never holds a floating address.
 */
#ifndef CORE_MODEL_HOST_WITNESS_H
#define CORE_MODEL_HOST_WITNESS_H

#include "core/model/objects.h"

#define LABEL_WITNESS "swarm.witness"

static inline bool
witness_is(const struct node_spec *spec)
{
	return kvs_get(&spec->labels, LABEL_WITNESS) != NULL;
}

#endif
