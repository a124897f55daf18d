/*
 * images.h - the cluster keeps the images that it needs, so that a failover
 * needs no registry.
 *
 * - A manager records each upload in the tables before it answers (requests.c).
 * - The leader orders a second host to copy each image that a service or a
 *   feature uses, and each upload that a rollback needs (copies.c, part.c).
 * - The leader orders the nodes to remove uploads that nothing needs (sweep.c).
 *
 * Image locations are not stored in the tables; the nodes report them.
 */
#ifndef CORE_IMAGES_IMAGES_H
#define CORE_IMAGES_IMAGES_H

#include "core/manager/feature.h"

extern const struct feature images_feature;

#endif
