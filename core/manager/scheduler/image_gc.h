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

/* Returns the disk usage, in percent, to which a node with this usage should
 * shrink by removing images. Returns 0 if it should remove none. */
unsigned image_gc_goal(const struct state *state, uint64_t used);

/* Appends the image_key()s of the images that any object needs
 * (core/manager/references.h), as uint64_t, sorted. */
void image_gc_needed(const struct state *state, struct buf *ret);

/*
 * Appends in the same way the keys of the node's uploaded images that another
 * node keeps. Of the nodes that are up and have an image, the one with the
 * lowest ID keeps it. So nodes that remove images concurrently never rely on
 * each other.
 */
struct controllers;
void image_gc_elsewhere(const struct controllers *m, const char *node_id,
			struct buf *ret);

/* Returns the only node that is up and has the image with this key, provided
 * that it can serve the image. Returns NULL otherwise. */
struct sched_node;
const struct sched_node *image_gc_only_holder(const struct controllers *m,
					      uint64_t key);
/* Returns the only holder of the image of s, or NULL. *ret_is_upload says
 * whether no registry is known to have that image. */
const struct node_object *image_gc_only_host(const struct controllers *m,
					     const struct service *s,
					     bool *ret_is_upload);
/* Appends, as image_gc_needed() does, the keys of the images in use that have
 * no copy to spare. */
void image_gc_scarce(const struct controllers *m, struct buf *ret);

/*
 * Appends the keys of the images that only old revisions need, the oldest
 * first. A host without room gives them up (core/agent/spare_images.h). An
 * upload is among them only after a later upload to its repository.
 */
void image_gc_expendable(const struct controllers *m, struct buf *ret);

/* Returns whether s runs an uploaded image that only this node can serve. */
bool image_gc_is_only_on(const struct controllers *m, const char *node_id,
			 const struct service *s);
/* Returns whether all nodes that are up have reported their images, and none
 * has this one. */
bool image_gc_is_nowhere(const struct controllers *m, const char *image);

/* Returns whether a node has reported this digest, tag or REPOSITORY@DIGEST. */
bool image_gc_is_listed(const struct controllers *m, const char *text);
/* Returns whether the image was uploaded to any node. */
bool image_gc_is_loaded(const struct controllers *m, const char *image);

#endif
