/*
 * images.h - the cluster keeps the images that it needs, so that a failover
 * needs no registry.
 *
 * - A manager records each upload in the tables before it answers (requests.c).
 * - The leader orders a second host to copy each image that a service or a
 *   feature uses, and each upload that a rollback needs (copies.c, part.c).
 * - The leader orders a pull if a backup needs an image that no node has
 *   (first_copy.c).
 * - The leader orders the nodes to remove uploads that nothing needs (sweep.c).
 *
 * Image locations are not stored in the tables; the nodes report them.
 */
#ifndef CORE_IMAGES_IMAGES_H
#define CORE_IMAGES_IMAGES_H

#include "core/manager/feature.h"

extern const struct feature images_feature;

/* Returns whether no node that is up has the image, and it is not known to be
 * an upload. */
bool images_need_pull(const struct controllers *m, const char *image);
/* Returns why the pull for a backup has failed, in a; NULL while it may still
 * succeed. */
const char *images_pull_error(const struct controllers *m, const char *image,
			      struct arena *a);

#endif
