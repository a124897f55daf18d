/*
 * image_gc.h - when a node has to remove images from its disk, and which ones
 * it must keep. The limits are a label of the cluster, for the reasons given in
 * node_grace.h.
 */
#ifndef CORE_MANAGER_SCHEDULER_IMAGE_GC_H
#define CORE_MANAGER_SCHEDULER_IMAGE_GC_H

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/model/image/limits.h"
#include "core/state/state.h"

/* Returns down to which percentage a node whose disk is used per cent full is
 * to remove images, or 0: none. */
unsigned image_gc_goal(const struct state *state, uint64_t used);

/* Appends the image_key()s of the images that any object needs
 * (core/manager/references.h), as uint64_t, sorted. */
void image_gc_needed(const struct state *state, struct buf *ret);

/*
 * Appends in the same way the keys of the node's loaded images that another
 * node keeps. Of the nodes that are up and have an image, that with the lowest
 * ID keeps it. So nodes that remove images at once never rely on each other.
 */
struct controllers;
void image_gc_elsewhere(const struct controllers *m, const char *node_id,
			struct buf *ret);

/* Returns whether s runs a loaded image that only this node can give. */
bool image_gc_is_only_on(const struct controllers *m, const char *node_id,
			 const struct service *s);
/* Returns whether no node has the image, as far as all that are up have said
 * which they have. */
bool image_gc_is_nowhere(const struct controllers *m, const char *image);

/* Returns whether a node has reported this digest, tag or REPOSITORY@DIGEST. */
bool image_gc_is_listed(const struct controllers *m, const char *text);
/* Returns whether a node has the image by a load. */
bool image_gc_is_loaded(const struct controllers *m, const char *image);

#endif
